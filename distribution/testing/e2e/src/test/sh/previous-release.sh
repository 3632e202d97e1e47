#!/usr/bin/env bash
# Builds the release from which UpgradeIT upgrades, once, and links ~/.cache/quorate/quorate-previous to it. Needs the
# history of this repository.
#
#   previous-release.sh [TAG_OR_COMMIT]
set -euo pipefail
cd "$(dirname "$0")/../../../../../.."

# Change this after each release.
commit=$(git rev-parse --verify --short=9 "${1:-d3ddc1b75}^{commit}")
installation=$HOME/.cache/quorate/quorate-$commit

if [ ! -d "$installation" ]; then
    mkdir -p "${installation%/*}"
    sources=$(mktemp -d "$installation.XXXXXX")
    trap 'rm -rf "$sources"' EXIT
    git archive "$commit" | tar -x -C "$sources"
    (cd "$sources" && .build/mvn -B -ntp -q -Dquick package)
    mv "$sources/distribution/packaging/tarball/target/quorate" "$installation"
fi
ln -sfn "$installation" "${installation%/*}/quorate-previous"
