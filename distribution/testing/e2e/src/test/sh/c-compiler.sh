#!/usr/bin/env bash
# Installs `cc`, with which InterruptedCommandIT builds its fault injection library.
set -euo pipefail

if command -v cc >/dev/null && [ -e /usr/include/dlfcn.h ]; then exit; fi
if [ "$(id -u)" = 0 ] && apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y gcc libc6-dev; then exit; fi
echo "c-compiler: cc not found; install the packages gcc and libc6-dev" >&2
