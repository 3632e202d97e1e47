#!/usr/bin/env bash
# In S3, the keys a and a/b are unrelated. MinIO (RELEASE.2025-01-20) accepts both and returns both on GET, but a listing
# of the bucket omits a/b for as long as a exists. A tool that copies or cleans up a bucket by listing it misses that object.
#
# Workaround: never use the name of an object as the prefix of a directory.
#
# Requires micromamba and curl. Exits with 0 if MinIO still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 "${server-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"

micromamba create -q -y -p ./env -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
MINIO_ROOT_USER=test MINIO_ROOT_PASSWORD=testsecret MINIO_UPDATE=off MINIO_BROWSER=off \
    env/bin/minio server --address=127.0.0.1:4830 --certs-dir=certs data >server.log 2>&1 &
server=$!

s3() { curl -sSf --aws-sigv4 aws:amz:us-east-1:s3 -u test:testsecret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }
bucket=http://127.0.0.1:4830/bucket
curl -sf --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:4830/minio/health/cluster
s3 -X PUT $bucket
put() { s3 -X PUT -H 'Content-Type: text/plain' -d "content of $1" "$bucket/$1"; }
keys() { s3 "$bucket?list-type=2" | grep -o '<Key>[^<]*' | cut -c 6- | xargs; }
{
    put a/b
    echo "after put a/b: $(keys)"
    put a
    echo "after put a: $(keys)"
    echo "get a/b: $(s3 $bucket/a/b)"
} | tee out.txt

# Observed:
#   after put a/b: a/b
#   after put a: a
#   get a/b: content of a/b
grep -qx 'after put a/b: a/b' out.txt
grep -qx 'after put a: a' out.txt
grep -qx 'get a/b: content of a/b' out.txt
