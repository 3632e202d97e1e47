#!/usr/bin/env bash
# Builds the release from which UpgradeIT upgrades, once, and links ~/.cache/quorate/quorate-previous to it. A shallow
# clone fetches that commit from its origin.
#
#   previous-release.sh [TAG_OR_COMMIT]
set -euo pipefail
cd "$(dirname "$0")/../../../../../.."

# Change this after each release. Only a full hash or a tag can be fetched.
release=${1:-eec4052915f930024009973d84e1c684503c7f64}
if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
    git fetch --quiet origin "$release" ||
        { echo "previous-release: cannot fetch $release; use a clone with the full history" >&2; exit 1; }
    release=FETCH_HEAD
fi
commit=$(git rev-parse --verify --short=9 "$release^{commit}")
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
