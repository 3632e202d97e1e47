#!/usr/bin/env bash
# Installs Debian's Chromium with its driver, in which the tests of the console run. That takes root. Elsewhere
# name a browser and a driver of your own by CHROMIUM and CHROMEDRIVER.
set -euo pipefail

if [ -x "${CHROMIUM:-/usr/bin/chromium}" ] && [ -x "${CHROMEDRIVER:-/usr/bin/chromedriver}" ]; then exit; fi
if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo "chromium: cannot install it; install chromium and chromium-driver, or set CHROMIUM and CHROMEDRIVER" >&2
    exit
fi
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends \
    chromium chromium-driver fonts-inter fonts-dejavu-core >&2
