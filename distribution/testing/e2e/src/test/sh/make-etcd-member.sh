#!/usr/bin/env bash
# Creates src/test/resources/takeover/etcd-VERSION.zip for TakeoverIT: the data directory of a killed etcd member, and
# the responses that the member gave before it was killed.
#
#   make-etcd-member.sh ETCD ETCDCTL VERSION [FLAG...]     example: make-etcd-member.sh ./etcd ./etcdctl 3.5.37 --enable-v2
set -euo pipefail

etcd=$1 etcdctl=$2 version=$3
shift 3
archive=$(cd "$(dirname "$0")/../resources" && pwd)/takeover/etcd-$version.zip
dir=$(mktemp -d)
client=http://127.0.0.1:12379 peer=http://127.0.0.1:12380

# The long batch interval keeps the last writes out of the database.
"$etcd" --name m1 --data-dir "$dir/data" --snapshot-count 20 --backend-batch-interval 1h --listen-client-urls $client \
    --advertise-client-urls $client --listen-peer-urls $peer --initial-advertise-peer-urls $peer --initial-cluster m1=$peer \
    "$@" >"$dir/log" 2>&1 &
server=$!
trap 'kill $server 2>/dev/null || true; rm -rf "$dir"' EXIT
until curl -fs $client/health | grep -q true; do sleep 0.2; done

ctl() { "$etcdctl" --endpoints $client "$@"; }
write() { # NAME; the v2 request fails without --enable-v2
    ctl put "$1" "value of $1"
    curl -s -X PUT "$client/v2/keys/$1" -d "value=$1"
}
add_learner() { ctl member add "$1" --learner --peer-urls "http://127.0.0.1:$2" | awk '/ added / {print $2}'; }
grant() { ctl lease grant 3155760000 | awk '{print $2}'; }

{
    ctl user add alice:secret
    ctl role add reader
    ctl role grant-permission reader read a b
    ctl user grant-role alice reader
    ctl put leased 1 --lease "$(grant)"
    while [ -z "$(find "$dir/data/member/snap" -name '*.snap')" ]; do write in-snapshot; done
    ctl member remove "$(add_learner removed 1)"
    add_learner learner 2
    write in-database
    ctl compact 3 --physical
    write in-wal
} >/dev/null

cd "$dir/data"
{
    for command in 'get a z' 'lease list' 'member list' 'user get alice' 'role get reader'; do
        echo "\$ $command"
        # shellcheck disable=SC2086
        ctl $command
    done
} >transcript
ctl endpoint hashkv | cut -d' ' -f2- >hashkv
curl -fs "$client/v2/keys/?sorted=true" >v2-keys || rm v2-keys
kill -9 $server
wait $server || true

# Trims the preallocated space, which would dominate the archive.
for file in member/wal/*.wal; do perl -0777 -pi -e 's/\0+\z/"\0" x 64/e' "$file"; done
rm -f member/wal/*.tmp "$archive"
mkdir -p "$(dirname "$archive")"
"${JAVA_HOME:+$JAVA_HOME/bin/}jar" --create --no-manifest --file "$archive" ./*
