#!/usr/bin/env bash
# etcd 3.7.3 sorts a range that has a sort target and no sort order in ascending order, but fetches its keys as if it
# were not sorted. With a limit, it sorts only the first limit + 1 keys, and so returns the wrong ones. RangeStream, which
# rejects custom orders, accepts the request, sorts each chunk, and resumes after the last key of the sorted chunk.
#
# Neither reports an error.
#
# Workaround: always set the sort order. Quorate treats the missing order as ascending.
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
go get go.etcd.io/etcd/server/v3@v3.7.3 go.etcd.io/etcd/etcdctl/v3@v3.7.3 >>go.txt 2>&1 || { cat go.txt; exit 1; }
go build -o etcd go.etcd.io/etcd/server/v3
go build -o etcdctl go.etcd.io/etcd/etcdctl/v3

read -r client peer < <(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
print(*(s.getsockname()[1] for s in sockets))')
etcd=http://127.0.0.1:$client
./etcd --data-dir data --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls "http://127.0.0.1:$peer" \
    --initial-advertise-peer-urls "http://127.0.0.1:$peer" --initial-cluster "default=http://127.0.0.1:$peer" 2>etcd.txt &
member=$!
ctl() { ./etcdctl --endpoints "$etcd" "$@"; }
for _ in $(seq 60); do ctl endpoint health >/dev/null 2>&1 && break || sleep 1; done

# The keys are written in descending order, so k39 has the lowest mod revision.
for i in $(seq 39 -1 10); do ctl put "k$i" value >/dev/null; done
keys() { ctl get k --prefix --keys-only --sort-by MODIFY "$@" | sed '/^$/d'; }
{
    echo "oldest, ascending: $(keys --limit 1 --order ASCEND)"
    echo "oldest, no order: $(keys --limit 1)"
    keys --stream >stream.txt
    echo "stream of 30 keys: $(wc -l <stream.txt) returned, $(sort -u stream.txt | wc -l) distinct"
} | tee out.txt

# Observed:
#   oldest, ascending: k39
#   oldest, no order: k11
#   stream of 30 keys: 56 returned, 29 distinct
grep -qx 'oldest, ascending: k39' out.txt
grep -qx 'oldest, no order: k11' out.txt
grep -qx 'stream of 30 keys: 56 returned, 29 distinct' out.txt
