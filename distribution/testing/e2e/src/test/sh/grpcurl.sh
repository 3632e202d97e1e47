#!/usr/bin/env bash
# Builds grpcurl, the gRPC client that ServicePluginIT runs, and prints its path as the environment variable that
# the test reads:
#
#   eval "$(distribution/testing/e2e/src/test/sh/grpcurl.sh)"; export GRPCURL
#
# It is built once, into ~/.cache/quorate. A failure is reported on standard error, and nothing is printed.
set -euo pipefail

version=1.9.3
program=$HOME/.cache/quorate/grpcurl-$version/grpcurl

build() {
    if [ -x "$program" ]; then return; fi
    if ! command -v go >/dev/null; then
        echo "grpcurl: Go is not installed; install it, or set GRPCURL to a grpcurl $version binary" >&2
        return
    fi
    GOBIN=$(dirname "$program") go install "github.com/fullstorydev/grpcurl/cmd/grpcurl@v$version" >&2 ||
        echo "grpcurl: the build failed" >&2
}

build
if [ -x "$program" ]; then echo "GRPCURL=$program"; fi
