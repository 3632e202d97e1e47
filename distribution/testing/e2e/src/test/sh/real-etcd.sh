#!/usr/bin/env bash
# Builds a release of etcd with Go, once, into ~/.cache/quorate/etcd-VERSION, and prints the path of the server.
#
#   real-etcd.sh           etcd, etcdctl and etcdutl 3.7.5, the reference of the compatibility tests
#   real-etcd.sh 3.5.37    only the server of another release
set -euo pipefail

version=${1:-3.7.5}
cache=$HOME/.cache/quorate/etcd-$version
tools=(etcdctl etcdutl)
[ $# = 0 ] || tools=()

# `go install PACKAGE@VERSION` rejects modules with replace directives, so build from a temporary module that requires
# the package.
build() {
    local program=$cache/$1 package=go.etcd.io/etcd/$2/v3 module
    if [ -x "$program" ]; then return; fi
    command -v go >/dev/null || { echo "real-etcd: go not found; install Go to build etcd $version" >&2; exit 1; }
    module=$(mktemp -d)
    go -C "$module" mod init real-etcd
    go -C "$module" get "$package@v$version"
    go -C "$module" build -o "$program" "$package"
    rm -rf "$module"
} >&2

build etcd server
for tool in "${tools[@]}"; do build "$tool" "$tool"; done
echo "$cache/etcd"
