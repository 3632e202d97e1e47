#!/usr/bin/env bash
# Installs Debian's OpenLDAP server, and OpenSSL for its certificates, for the tests of the ldap plugin. Requires root. The tests
# start their own instances, so the installation neither creates a directory nor starts the service.
set -euo pipefail

if [ -x /usr/sbin/slapd ] && command -v openssl >/dev/null; then exit; fi
if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo "slapd: automatic installation requires root and apt-get; install slapd and openssl" >&2
    exit
fi
apt-get -qq update
echo 'slapd slapd/no_configuration boolean true' | debconf-set-selections
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends slapd openssl >&2
