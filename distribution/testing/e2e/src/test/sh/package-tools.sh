#!/bin/sh
# Installs the tools that build the .rpm and that inspect and run the image without a container engine. Requires root
# and apt-get.
set -eu
missing=
for pair in rpmbuild:rpm skopeo:skopeo umoci:umoci ip:iproute2; do
  command -v "${pair%:*}" >/dev/null || missing="$missing ${pair#*:}"
done
[ -n "$missing" ] || exit 0
if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
  apt-get -qq update
  DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends $missing
else
  echo "package-tools: install$missing" >&2
fi
