#!/usr/bin/env bash
# Installs `ip`, which tests use to connect network namespaces. Without it, those tests are skipped.
set -euo pipefail

if PATH=$PATH:/usr/sbin:/sbin command -v ip >/dev/null; then exit; fi
if [ "$(id -u)" = 0 ] && apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y iproute2; then exit; fi
echo "iproute: ip not found; install the package iproute2" >&2
