#!/usr/bin/env bash
# Finds or downloads Prometheus's promtool, which validates the output of /metrics, and prints its path as the
# environment variable that the tests read:
#
#   eval "$(distribution/testing/e2e/src/test/sh/promtool.sh)"; export PROMTOOL
#
# It is extracted from Debian's package "prometheus" into ~/.cache/quorate; nothing is installed and no service is
# started. A failure is reported on standard error, and nothing is printed.
set -euo pipefail

cache=$HOME/.cache/quorate/prometheus

fetch() {
    if [ -x "$cache/promtool" ]; then return; fi
    if ! command -v apt-get >/dev/null || ! command -v dpkg-deb >/dev/null; then
        echo "promtool: apt-get not found; set PROMTOOL to an existing binary" >&2
        return
    fi
    local package
    package=$(mktemp -d)
    (
        cd "$package"
        # Only root can refresh the package lists; other users need current ones.
        if [ "$(id -u)" = 0 ]; then apt-get update -q; fi
        apt-get download -q prometheus
        dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/promtool
        mkdir -p "$cache"
        mv usr/bin/promtool "$cache/promtool"
    ) >&2 || echo "promtool: cannot download Debian's package prometheus" >&2
    rm -rf "$package"
}

if [ -x /usr/bin/promtool ]; then
    echo PROMTOOL=/usr/bin/promtool
else
    fetch
    if [ -x "$cache/promtool" ]; then echo "PROMTOOL=$cache/promtool"; fi
fi
