#!/usr/bin/env bash
# etcd 3.7.3 omits the lease of each key from a keys-only range, unless the range is sorted by value. It answers such a
# range from its index, which has no leases. etcd 3.6 returned them, and the API describes `keys_only` as omitting values.
#
# A client that recognizes a held lock by its lease, such as `TryLock` in Vitess, takes the lock for free and then waits.
#
# Workaround: read the values too. Quorate returns the lease.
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

ctl put key value --lease "$(ctl lease grant 600 | awk '{ print $2 }')" >/dev/null
lease() { ctl get key -w fields "$@" | awk '$1 == "\"Lease\"" { print ($3 == 0 ? "no lease" : "lease") }'; }
{
    echo "plain: $(lease)"
    echo "keys only: $(lease --keys-only)"
    echo "keys only, sorted by value: $(lease --keys-only --sort-by VALUE)"
} | tee out.txt

# Observed:
#   plain: lease
#   keys only: no lease
#   keys only, sorted by value: lease
grep -qx 'plain: lease' out.txt
grep -qx 'keys only: no lease' out.txt
grep -qx 'keys only, sorted by value: lease' out.txt
