#!/usr/bin/env bash
# S3 lists keys in byte order, so a-b, a.b, a/b and a0 come in that order. SeaweedFS 4.18 walks a directory tree instead,
# and lists a/b first, because the directory "a" sorts before the other names. A listing with start-after=a-b therefore omits
# a/b, although that key is greater. A client that resumes from the last key it has seen can miss objects.
#
# Workaround: page with continuation tokens only, and sort the result in the client.
#
# Requires micromamba and curl. Exits with 0 if SeaweedFS still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 "${server-}" 2>/dev/null || true; rm -rf "$dir" /tmp/seaweedfs-*-{,1}482[0-3].sock' EXIT
cd "$dir"

micromamba create -q -y -p ./env -c conda-forge seaweedfs=4.18 >/dev/null
mkdir data
AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=testsecret \
    env/bin/weed server -dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false \
    -master.volumeSizeLimitMB=64 -volume.max=100 -s3 -s3.port.iceberg=0 \
    -master.port=4820 -volume.port=4821 -filer.port=4822 -s3.port=4823 >server.log 2>&1 &
server=$!

s3() { curl -sSf --aws-sigv4 aws:amz:us-east-1:s3 -u test:testsecret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }
bucket=http://127.0.0.1:4823/bucket
curl -s -o /dev/null --retry 60 --retry-delay 1 --retry-connrefused $bucket
s3 -o /dev/null -X PUT $bucket
for key in a-b a.b a/b a0; do s3 -o /dev/null -X PUT -H 'Content-Type: text/plain' -d x "$bucket/$key"; done

keys() { s3 "$bucket?list-type=2$1" | grep -o '<Key>[^<]*' | cut -c 6- | xargs; }
{
    echo "all: $(keys '')"
    echo "after a-b: $(keys '&start-after=a-b')"
} | tee out.txt

# Observed:
#   all: a/b a-b a.b a0
#   after a-b: a.b a0
grep -qx 'all: a/b a-b a.b a0' out.txt
grep -qx 'after a-b: a.b a0' out.txt
