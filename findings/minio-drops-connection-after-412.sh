#!/usr/bin/env bash
# After it rejects a conditional PUT with status 412, MinIO (RELEASE.2025-01-20) closes the connection, although the response has
# no "Connection: close" header. A client with a connection pool keeps the dead connection, and an unrelated later request fails
# on it. With the AWS SDK for Java, the error is "The target server failed to respond" once its retries are used up.
#
# Workaround: send "Connection: close" with conditional PUTs.
#
# Requires micromamba, curl and Python 3. Exits with 0 if MinIO still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 "${server-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"

micromamba create -q -y -p ./env -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
MINIO_ROOT_USER=test MINIO_ROOT_PASSWORD=testsecret MINIO_UPDATE=off MINIO_BROWSER=off \
    env/bin/minio server --address=127.0.0.1:4833 --certs-dir=certs data >server.log 2>&1 &
server=$!

s3() { curl -sSf --aws-sigv4 aws:amz:us-east-1:s3 -u test:testsecret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }
bucket=http://127.0.0.1:4833/bucket
curl -sf --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:4833/minio/health/cluster
s3 -X PUT $bucket
# Lets the client below work without signatures.
s3 -X PUT -H 'Content-Type: application/json' "$bucket?policy=" -d '{"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject", "s3:PutObject"], "Resource": "arn:aws:s3:::bucket/*"}]}'

python3 - <<'PY' | tee out.txt
import http.client

connection = http.client.HTTPConnection("127.0.0.1", 4833, timeout=60)
for _ in range(2):
    connection.request("PUT", "/bucket/key", b"value", {"If-None-Match": "*"})
    response = connection.getresponse()
    response.read()
    try:
        connection.request("GET", "/bucket/key")
        result = connection.getresponse().read().decode()
    except ConnectionError:
        result = "connection closed"
    print(f"PUT: {response.status}, Connection header: {response.getheader('Connection')}, next GET: {result}")
PY

# Observed:
diff - out.txt <<'EOF'
PUT: 200, Connection header: None, next GET: value
PUT: 412, Connection header: None, next GET: connection closed
EOF
