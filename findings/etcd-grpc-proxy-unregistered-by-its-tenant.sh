#!/usr/bin/env bash
# `etcd grpc-proxy` 3.7.3 with `--namespace` writes its resolver registration inside that namespace. A client that
# deletes all its keys through the proxy (`del "" --prefix`) therefore deletes the registration too. The proxy never
# rewrites it, although it keeps its lease alive.
#
# The client also sees a key that it did not write. Clients that look for proxies under `--resolver-prefix` in etcd
# itself find none, either before (the key has the namespace prefix) or after the deletion.
#
# Workaround: register through a proxy without `--namespace`, or use roles to confine clients to a prefix within the
# namespace.
#
# Requires Go and Python. Exits with 0 if etcd still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
member= proxy=
finish() {
    for process in $proxy $member; do kill "$process" && wait "$process" || true; done 2>/dev/null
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

read -r client peer front < <(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(s.getsockname()[1] for s in sockets))')
etcd=http://127.0.0.1:$client
./etcd --data-dir data --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls "http://127.0.0.1:$peer" \
    --initial-advertise-peer-urls "http://127.0.0.1:$peer" --initial-cluster "default=http://127.0.0.1:$peer" 2>etcd.txt &
member=$!
./etcd grpc-proxy start --endpoints="127.0.0.1:$client" --listen-addr="127.0.0.1:$front" --advertise-client-url="127.0.0.1:$front" \
    --namespace=tenant/ --resolver-prefix=proxies --resolver-ttl=2 2>proxy.txt &
proxy=$!

keys() { ./etcdctl --endpoints "$1" get "" --prefix --keys-only | sed "/^$/d; s/$front/PORT/"; }
registered() { [ -n "$(keys "$etcd" 2>/dev/null)" ]; }
for _ in $(seq 60); do registered && break || sleep 1; done

{
    echo "in etcd: $(keys "$etcd")"
    echo "the tenant sees: $(keys "127.0.0.1:$front")"
    echo "the tenant deletes all its keys: $(./etcdctl --endpoints "127.0.0.1:$front" del "" --prefix)"
    sleep 8 # four times the registration's time to live
    echo "in etcd, 8 s later: $(keys "$etcd")"
    echo "leases kept alive: $(./etcdctl --endpoints "$etcd" lease list | grep -c -E '^[0-9a-f]{10,}$')"
} | tee out.txt

# Observed:
#   in etcd: tenant/proxies/127.0.0.1:PORT
#   the tenant sees: proxies/127.0.0.1:PORT
#   the tenant deletes all its keys: 1
#   in etcd, 8 s later:
#   leases kept alive: 1
grep -qx 'in etcd: tenant/proxies/127.0.0.1:PORT' out.txt
grep -qx 'the tenant sees: proxies/127.0.0.1:PORT' out.txt
grep -qx 'the tenant deletes all its keys: 1' out.txt
grep -qx 'in etcd, 8 s later: ' out.txt
grep -qx 'leases kept alive: 1' out.txt
