#!/bin/bash
# Writes the fixture format-FORMAT-PLUGIN.zip of DataDirectoryFormatTest with the programs in BIN_DIR. The member is
# killed, so that some writes are only in its log. Needs python3, and the ports 23790 and 23800.
#   make-format-fixture.sh BIN_DIR FORMAT PLUGIN
set -euo pipefail
bin=$(cd "$1" && pwd) format=$2 plugin=$3
output=$(cd "$(dirname "$0")/../resources" && pwd)/format-$format-$plugin.zip
dir=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$dir"' EXIT

ctl() { "$bin/etcdctl" --endpoints 127.0.0.1:23790 --dial-timeout 60s --command-timeout 60s "$@"; }
start() {
  "$bin/etcd" --name a --data-dir "$dir/data" --storage-log "$plugin" --storage-state "$plugin" \
    --listen-client-urls http://127.0.0.1:23790 --advertise-client-urls http://127.0.0.1:23790 \
    --listen-peer-urls http://127.0.0.1:23800 --initial-advertise-peer-urls http://127.0.0.1:2380 \
    --initial-cluster a=http://127.0.0.1:2380 2>"$dir/log" &
  until grep -qs 'ready to serve client requests' "$dir/log"; do kill -0 $!; sleep 0.2; done
}

start
ctl put in-state 1
ctl put in-state 2
ctl put deleted 1
ctl compact 3
ctl put leased 1 --lease "$(ctl lease grant 3600 | cut -d' ' -f2)"
kill $!
wait $! || true
rm "$dir/log"

start
ctl del deleted
ctl put in-log 3
ctl endpoint hashkv | cut -d' ' -f2 | tr -d , >"$dir/data/hash"
kill -9 $!
wait $! || true
cd "$dir/data"
python3 -m zipfile -c "$output" hash member
