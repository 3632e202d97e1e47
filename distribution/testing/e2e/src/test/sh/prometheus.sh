#!/usr/bin/env bash
# Downloads the Prometheus server and promtool, with which the tests check the metrics, alerting rules and dashboard.
#
# They are extracted from Debian's package "prometheus" into ~/.cache/quorate, where the tests look for them; nothing is
# installed and no service is started. A failure is reported on standard error.
set -euo pipefail

cache=$HOME/.cache/quorate/prometheus

if [ -x "$cache/prometheus" ] && [ -x "$cache/promtool" ]; then exit 0; fi
if ! command -v apt-get >/dev/null || ! command -v dpkg-deb >/dev/null; then
    echo "prometheus: apt-get not found; set PROMETHEUS and PROMTOOL to existing binaries" >&2
    exit 0
fi
package=$(mktemp -d)
trap 'rm -rf "$package"' EXIT
cd "$package"
# Only root can refresh the package lists; other users need current ones.
if [ "$(id -u)" = 0 ]; then apt-get update -q >&2 || true; fi
if ! apt-get download -q prometheus >&2; then
    echo "prometheus: cannot download Debian's package" >&2
    exit 0
fi
dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/prometheus ./usr/bin/promtool
mkdir -p "$cache"
mv usr/bin/prometheus usr/bin/promtool "$cache"
