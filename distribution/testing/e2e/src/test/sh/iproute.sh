#!/usr/bin/env bash
# Installs `ip`, with which tests join network namespaces to a network; without it they are skipped.
set -euo pipefail

if PATH=$PATH:/usr/sbin:/sbin command -v ip >/dev/null; then exit; fi
if [ "$(id -u)" = 0 ] && apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y iproute2; then exit; fi
echo "iproute: no ip; install the package iproute2" >&2
