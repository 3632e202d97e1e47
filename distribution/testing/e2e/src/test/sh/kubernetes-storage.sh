#!/usr/bin/env bash
# Builds the program with which KubernetesStorageIT asks a store what a kube-apiserver asks of it, by the same packages,
# and prints where it is, by the environment variable that the test reads:
#
#   eval "$(distribution/testing/e2e/src/test/sh/kubernetes-storage.sh)"; export KUBERNETES_STORAGE
#
# Go compiles a thousand packages for it, for some ten minutes of processor time and once only: it goes into
# ~/.cache/quorate. What cannot be had is said on standard error and left out.
set -euo pipefail

version=0.37.4
source=$(cd "$(dirname "$0")/../go" && pwd)/storage.go
program=$HOME/.cache/quorate/kubernetes-$version/storage

build() {
    if [ "$program" -nt "$source" ]; then return; fi
    if ! command -v go >/dev/null; then
        echo "kubernetes-storage: no Go to build it with" >&2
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
    ) >&2 || echo "kubernetes-storage: Go could not build it" >&2
    rm -rf "$module"
}

build
if [ -x "$program" ]; then echo "KUBERNETES_STORAGE=$program"; fi
