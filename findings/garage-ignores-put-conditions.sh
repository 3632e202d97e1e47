#!/usr/bin/env bash
# Garage 2.2.0 evaluates If-Match and If-None-Match on GET, but ignores both on PUT. Instead of rejecting what it does not
# support, it answers 200 and overwrites the object. Every contender for a lock that is built on conditional writes acquires it.
#
# Workaround: before relying on a server, check that a write with a false condition fails.
#
# Requires micromamba and curl. Exits with 0 if Garage still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 "${server-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"

micromamba create -q -y -p ./env -c conda-forge garage=2.2.0 >/dev/null
id=GK$(printf '%024d' 1)
secret=$(printf '%064d' 1)
cat >garage.toml <<EOF
metadata_dir = "$dir/meta"
data_dir = "$dir/data"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:4835"
rpc_public_addr = "127.0.0.1:4835"
rpc_secret = "$secret"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:4834"
EOF
env/bin/garage -c garage.toml server >server.log 2>&1 &
server=$!
object=http://127.0.0.1:4834/bucket/key
curl -s -o /dev/null --retry 60 --retry-delay 1 --retry-connrefused $object
garage() { env/bin/garage -c garage.toml "$@" 2>>setup.log; }
{
    garage layout assign -z zone -c 1G "$(garage node id -q | cut -c -16)"
    garage layout apply --version 1
    garage key import --yes "$id" "$secret"
    garage bucket create bucket
    garage bucket allow bucket --read --write --key "$id"
} >/dev/null

s3() { curl -sS --aws-sigv4 aws:amz:us-east-1:s3 -u "$id:$secret" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@" $object; }
status() { s3 -o /dev/null -w '%{http_code}' "$@"; }
put() { status -X PUT -H 'Content-Type: text/plain' -d "$@"; }
other="If-Match: \"$(printf other | md5sum | cut -c -32)\""
{
    echo "create: $(put first)"
    echo "GET with another ETag: $(status -H "$other")"
    echo "PUT with another ETag: $(put second -H "$other"), content $(s3)"
    echo "PUT if absent: $(put third -H 'If-None-Match: *'), content $(s3)"
} | tee out.txt

# Observed:
diff - out.txt <<'EOF'
create: 200
GET with another ETag: 412
PUT with another ETag: 200, content second
PUT if absent: 200, content third
EOF
