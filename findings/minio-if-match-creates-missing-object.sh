#!/usr/bin/env bash
# A PUT with If-Match must fail if the object does not exist (RFC 9110, section 13.1.1). MinIO (RELEASE.2025-01-20) checks the
# header only for an object that exists, and otherwise creates it. A compare-and-set with the ETag of a deleted object succeeds.
#
# Workaround: check that the object exists first. That narrows the window to a deletion between the two requests.
#
# Requires micromamba and curl. Exits with 0 if MinIO still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 "${server-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"

micromamba create -q -y -p ./env -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
MINIO_ROOT_USER=test MINIO_ROOT_PASSWORD=testsecret MINIO_UPDATE=off MINIO_BROWSER=off \
    env/bin/minio server --address=127.0.0.1:4832 --certs-dir=certs data >server.log 2>&1 &
server=$!

s3() { curl -sS --aws-sigv4 aws:amz:us-east-1:s3 -u test:testsecret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }
bucket=http://127.0.0.1:4832/bucket
curl -sf --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:4832/minio/health/cluster
s3 -f -X PUT $bucket
put() { s3 -o /dev/null -w '%{http_code}' -X PUT -H 'Content-Type: text/plain' -d "$@" $bucket/key; }
first="If-Match: \"$(printf first | md5sum | cut -c -32)\""
{
    echo "create: $(put first)"
    echo "current ETag: $(put second -H "$first")"
    echo "old ETag: $(put third -H "$first")"
    s3 -f -X DELETE $bucket/key
    echo "old ETag after delete: $(put fourth -H "$first"), content $(s3 $bucket/key)"
} | tee out.txt

# Observed:
diff - out.txt <<'EOF'
create: 200
current ETag: 200
old ETag: 412
old ETag after delete: 200, content fourth
EOF
