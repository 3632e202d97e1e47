#!/usr/bin/env bash
# Builds h2spec, the HTTP/2 conformance suite that H2specIT runs, and prints its path as the environment variable that
# the test reads:
#
#   eval "$(distribution/testing/e2e/src/test/sh/h2spec.sh)"; export H2SPEC
#
# It is built once, into ~/.cache/quorate. A failure is reported on standard error, and nothing is printed.
set -euo pipefail

version=2.2.1
program=$HOME/.cache/quorate/h2spec-$version/h2spec

build() {
    if [ -x "$program" ]; then return; fi
    if ! command -v go >/dev/null; then
        echo "h2spec: Go is not installed; install it, or set H2SPEC to an h2spec $version binary" >&2
        return
    fi
    local module
    module=$(mktemp -d)
    mkdir -p "$(dirname "$program")"
    # This release has no go.mod, so its dependencies are pinned here.
    {
        go -C "$module" mod init h2spec &&
            go -C "$module" get "github.com/summerwind/h2spec/cmd/h2spec@v$version+incompatible" \
                golang.org/x/net@v0.62.0 github.com/spf13/cobra@v1.10.2 github.com/fatih/color@v1.19.0 &&
            go -C "$module" build -o "$program" github.com/summerwind/h2spec/cmd/h2spec
    } >&2 || echo "h2spec: the build failed" >&2
    rm -rf "$module"
}

build
if [ -x "$program" ]; then echo "H2SPEC=$program"; fi
