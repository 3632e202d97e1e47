#!/usr/bin/env bash
# Creates src/test/resources/etcd-VERSION.zip: the data directory of upstream etcd after a mix of v2 operations.
#
#   make-datadir.sh ETCD VERSION [FLAG...]     example: make-datadir.sh /usr/bin/etcd 3.4.23 --enable-v2
#
# etcd 2.3.8 is built by: go get github.com/coreos/etcd@v2.3.8+incompatible && go build github.com/coreos/etcd
set -euo pipefail

etcd=$1 version=$2
shift 2
resources=$(cd "$(dirname "$0")/../resources" && pwd)
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

free_port() {
    local port
    while port=$((RANDOM % 10000 + 20000)) && (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
    echo "$port"
}
client=http://127.0.0.1:$(free_port) peer=http://127.0.0.1:$(free_port)

"$etcd" --name m1 --data-dir "$dir/data" --snapshot-count 20 --listen-client-urls $client --advertise-client-urls $client \
    --listen-peer-urls $peer --initial-advertise-peer-urls $peer --initial-cluster m1=$peer "$@" >"$dir/log" 2>&1 &
server=$!
trap 'kill $server 2>/dev/null || true; rm -rf "$dir"' EXIT
until curl -fs $client/health | grep -q true; do sleep 0.2; done
sleep 1

request() { # METHOD PATH [FORM FIELD...]
    local method=$1 path=$2 fields=()
    shift 2
    for field in "$@"; do fields+=(--data-urlencode "$field"); done
    curl -sS -o "$dir/response" -X "$method" "$client$path" "${fields[@]}"
}

curl -sS -o "$dir/response" -X PUT -d '{"user":"root","password":"pw"}' $client/v2/auth/users/root
request PUT /v2/keys/message value=Hello
request PUT '/v2/keys/message?prevValue=Hello' 'value=<b> & "ü" 😀'
request PUT '/v2/keys/message?prevValue=Hello' value=lost
request PUT /v2/keys/dir/a value=1
request PUT /v2/keys/dir/b value=2
request PUT /v2/keys/_hidden/c value=3
request PUT /v2/keys/lives value=long ttl=3155760000
request PUT /v2/keys/dies value=soon ttl=1
request PUT /v2/keys/empty dir=true
for i in 1 2 3; do request POST /v2/keys/queue value=job$i; done
request DELETE '/v2/keys/queue/nothing'
for i in $(seq 25); do request PUT /v2/keys/count value=$i; done
curl -sS -o "$dir/response" -X PUT -H 'Content-Type: application/json' -d "{\"peerURLs\":[\"$peer\"]}" \
    "$client/v2/members/$(curl -sS $client/v2/members | sed 's/.*"id":"\([0-9a-f]*\)".*/\1/')"
sleep 2
request DELETE '/v2/keys/dir/b'
index=$(curl -sS -D - -o "$dir/response" "$client/v2/keys/count?prevIndex=1" | tr -d '\r' | sed -n 's/^X-Etcd-Index: //ip')
modified=$(sed 's/.*"modifiedIndex":\([0-9]*\).*/\1/' "$dir/response")
request PUT "/v2/keys/count?prevIndex=$modified" value=end
request PUT '/v2/keys/lives?prevExist=true' refresh=true ttl=3155760000
echo "expected index: $((index + 2))"

kill $server
wait $server || true
# Trims the preallocated space, which would dominate the archive.
for file in "$dir"/data/member/wal/*.wal; do perl -0777 -pi -e 's/\0+\z/"\0" x 64/e' "$file"; done
rm -f "$dir"/data/member/wal/*.tmp
rm -f "$resources/etcd-$version.zip"
"${JAVA_HOME:+$JAVA_HOME/bin/}jar" --create --no-manifest --file "$resources/etcd-$version.zip" -C "$dir/data" member
