#!/usr/bin/env bash
# etcd 3.7.3 sends a watch that is catching up at most 1,000 revisions per response, but puts the store's current revision in
# the header of each. Nothing in such a response says that more events follow. In every other response with events, the watch
# has all its events up to the header's revision.
#
# A client that resumes a broken watch after the last header therefore works until it falls more than 1,000 revisions behind,
# and then silently skips events.
#
# Workaround: resume after the `mod_revision` of the last event. Quorate's header is never ahead of an event that follows.
#
# Requires Go and Python. Exits with 0 if etcd still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
member=
finish() {
    for process in $member; do kill "$process" && wait "$process" || true; done 2>/dev/null
    chmod -R u+w "$dir"
    rm -rf "$dir"
}
trap finish EXIT
cd "$dir"

# `go install` rejects modules with replace directives, so build from a temporary module that requires them.
go mod init finding >go.txt 2>&1
go get go.etcd.io/etcd/server/v3@v3.7.3 >>go.txt 2>&1 || { cat go.txt; exit 1; }
go build -o etcd go.etcd.io/etcd/server/v3

read -r client peer < <(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
print(*(s.getsockname()[1] for s in sockets))')
etcd=http://127.0.0.1:$client
./etcd --data-dir data --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls "http://127.0.0.1:$peer" \
    --initial-advertise-peer-urls "http://127.0.0.1:$peer" --initial-cluster "default=http://127.0.0.1:$peer" 2>etcd.txt &
member=$!
for _ in $(seq 60); do grep -q 'serving client traffic' etcd.txt && break || sleep 1; done

python3 - "$etcd" <<'PY' | tee out.txt
import json, sys, urllib.request
def post(path, request): return urllib.request.urlopen(sys.argv[1] + path, json.dumps(request).encode(), 30)
for _ in range(1200): post("/v3/kv/put", {"key": "aw=="}).read()
with post("/v3/watch", {"create_request": {"key": "aw==", "start_revision": 1}}) as stream:
    stream.readline()
    for _ in range(2):
        result = json.loads(stream.readline())["result"]
        revisions = [event["kv"]["mod_revision"] for event in result["events"]]
        print(f"header {result['header']['revision']}, events {revisions[0]} to {revisions[-1]}, fields {' '.join(result)}")
PY

# Observed:
#   header 1201, events 2 to 1001, fields header events
#   header 1201, events 1002 to 1201, fields header events
grep -qx 'header 1201, events 2 to 1001, fields header events' out.txt
grep -qx 'header 1201, events 1002 to 1201, fields header events' out.txt
