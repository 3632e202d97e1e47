#!/usr/bin/env bash
# Installs Debian's Chromium and ChromeDriver for the console tests. Requires root. Alternatively, set CHROMIUM and
# CHROMEDRIVER to an existing browser and driver.
set -euo pipefail

if [ -x "${CHROMIUM:-/usr/bin/chromium}" ] && [ -x "${CHROMEDRIVER:-/usr/bin/chromedriver}" ]; then exit; fi
if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo "chromium: automatic installation requires root and apt-get; install chromium and chromium-driver, or set CHROMIUM and CHROMEDRIVER" >&2
    exit
fi
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends \
    chromium chromium-driver fonts-inter fonts-dejavu-core >&2
