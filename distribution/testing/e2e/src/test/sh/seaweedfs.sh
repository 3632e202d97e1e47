#!/usr/bin/env bash
# Installs SeaweedFS, the S3 server that the backup tests run, and prints its path as the environment variable that the
# tests read:
#
#   eval "$(distribution/testing/e2e/src/test/sh/seaweedfs.sh)"; export WEED
#
# It is installed once from conda-forge into ~/.cache/quorate, where the tests also look for it. A failure is
# reported on standard error, and nothing is printed.
set -euo pipefail

version=4.18
prefix=$HOME/.cache/quorate/seaweedfs-$version

install() {
    if [ -x "$prefix/bin/weed" ]; then return; fi
    if ! command -v micromamba >/dev/null; then
        echo "seaweedfs: micromamba is not installed; install it, or set WEED to a weed $version binary" >&2
        return
    fi
    rm -rf "$prefix"
    micromamba create -q -y -p "$prefix" -c conda-forge "seaweedfs=$version" >&2 ||
        echo "seaweedfs: cannot install conda-forge's package" >&2
}

install
if [ -x "$prefix/bin/weed" ]; then echo "WEED=$prefix/bin/weed"; fi
