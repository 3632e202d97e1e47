#!/usr/bin/env bash
# Builds the program that KubernetesStorageIT runs, which exercises a store through the storage packages of
# kube-apiserver. Prints its path as the environment variable that the test reads:
#
#   eval "$(distribution/testing/e2e/src/test/sh/kubernetes-storage.sh)"; export KUBERNETES_STORAGE
#
# The build compiles about a thousand packages and takes about ten minutes of CPU time. It runs once, into
# ~/.cache/quorate. A failure is reported on standard error, and nothing is printed.
set -euo pipefail

version=0.37.4
source=$(cd "$(dirname "$0")/../go" && pwd)/storage.go
program=$HOME/.cache/quorate/kubernetes-$version/storage

build() {
    if [ "$program" -nt "$source" ]; then return; fi
    if ! command -v go >/dev/null; then
        echo "kubernetes-storage: Go is not installed" >&2
        return
    fi
    local module
    module=$(mktemp -d)
    mkdir -p "$(dirname "$program")"
    (
        cd "$module"
        cp "$source" .
        go mod init storage
        go get "k8s.io/apiserver@v$version"
        go mod tidy
        go build -o "$program" .
    ) >&2 || echo "kubernetes-storage: the build failed" >&2
    rm -rf "$module"
}

build
if [ -x "$program" ]; then echo "KUBERNETES_STORAGE=$program"; fi
