#!/usr/bin/env bash
# Finds or builds the etcd binaries for the compatibility tests, and prints their paths as the environment variables
# that the tests read, one NAME=FILE per line:
#
#   eval "$(distribution/testing/e2e/src/test/sh/real-etcd.sh)"; export ETCD37 ETCDCTL37 ...
#
# 3.4 comes from Debian's packages, which are installed when run as root. 3.7 is built with Go into ~/.cache/quorate. A
# binary that is unavailable is reported on standard error and omitted.
#
# With a release as its argument, such as 3.5.37, the script builds only that server and prints its path.
set -euo pipefail

version=${1:-3.7.3}
cache=$HOME/.cache/quorate/etcd-$version

install_34() {
    if [ -x /usr/bin/etcd ] && [ -x /usr/bin/etcdctl ]; then return; fi
    if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
        echo "real-etcd: etcd 3.4 not found; install the packages etcd-server and etcd-client" >&2
        return
    fi
    apt-get update -q >&2
    DEBIAN_FRONTEND=noninteractive apt-get install -q -y etcd-server etcd-client >&2
}

build_37() {
    if [ -x "$cache/etcd" ] && [ -x "$cache/etcdctl" ] && [ -x "$cache/etcdutl" ]; then return; fi
    if ! command -v go >/dev/null; then
        echo "real-etcd: Go is required to build etcd $version; install it, or set ETCD37 and ETCDCTL37" >&2
        return
    fi
    # `go install PACKAGE@VERSION` rejects modules with replace directives, so build from a temporary module that
    # requires them.
    local module
    module=$(mktemp -d)
    mkdir -p "$cache"
    (
        cd "$module"
        go mod init real-etcd
        go get "go.etcd.io/etcd/server/v3@v$version" "go.etcd.io/etcd/etcdctl/v3@v$version" \
            "go.etcd.io/etcd/etcdutl/v3@v$version"
        go build -o "$cache/etcdctl" go.etcd.io/etcd/etcdctl/v3
        go build -o "$cache/etcdutl" go.etcd.io/etcd/etcdutl/v3
        go build -o "$cache/etcd" go.etcd.io/etcd/server/v3
    ) >&2
    chmod -R u+w "$module"
    rm -rf "$module"
}

show() {
    if [ -x "$2" ]; then echo "$1=$2"; fi
}

if [ $# -gt 0 ]; then
    if [ ! -x "$cache/etcd" ]; then
        module=$(mktemp -d)
        trap 'rm -rf "$module"' EXIT
        go -C "$module" mod init real-etcd >&2
        go -C "$module" get "go.etcd.io/etcd/server/v3@v$version" >&2
        go -C "$module" build -o "$cache/etcd" go.etcd.io/etcd/server/v3 >&2
    fi
    echo "$cache/etcd"
    exit
fi

install_34
build_37
show ETCD34 /usr/bin/etcd
show ETCDCTL34 /usr/bin/etcdctl
show ETCD37 "$cache/etcd"
show ETCDCTL37 "$cache/etcdctl"
show ETCDUTL37 "$cache/etcdutl"
