#!/usr/bin/env bash
# Patroni 4.1.6 stops using a healthy etcd 3.7.5 that was restored from a snapshot with its original name, URL and token.
#
# etcd derives the cluster ID from those flags, but a restore starts again at Raft term 1. Patroni remembers the highest term
# of each cluster ID, and takes a member with a lower one to be stale. Retries do not help.
#
# Workaround: restore with a new --initial-cluster-token, or restart Patroni.
#
# Requires Go, curl and Python 3 with venv. Exits with 0 if the two still behave this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

go mod init finding 2>go.txt
go get go.etcd.io/etcd/{server,etcdctl,etcdutl}/v3@v3.7.5 >>go.txt 2>&1 || { cat go.txt; exit 1; }
go build -o bin/ go.etcd.io/etcd/{server,etcdctl,etcdutl}/v3
mv bin/server bin/etcd
python3 -m venv venv
venv/bin/pip -q install 'patroni[etcd3,psycopg2-binary]==4.1.6'
PATH=$dir/bin:$PATH
etcd --version | sed -n 1p

cat >finding.py <<'PY'
import contextlib, logging, subprocess
from patroni.dcs.etcd import DnsCachingResolver
from patroni.dcs.etcd3 import Etcd3Client

logging.disable()
URL, PEER = "http://127.0.0.1:4879", "http://127.0.0.1:4880"
MEMBER = f"--initial-cluster=default={PEER} --initial-advertise-peer-urls={PEER}"

def run(command):
    subprocess.run(command.split(), check=True, capture_output=True)

@contextlib.contextmanager
def etcd(data):
    flags = f"--data-dir={data} {MEMBER} --listen-peer-urls={PEER} --listen-client-urls={URL} --advertise-client-urls={URL}"
    with subprocess.Popen(["etcd", *flags.split()], stderr=subprocess.DEVNULL) as server:
        try:
            run(f"curl -f --retry 30 --retry-delay 1 --retry-all-errors {URL}/health")
            yield
        finally:
            server.terminate()

def connect():
    return Etcd3Client({"host": "127.0.0.1", "port": 4879, "protocol": "http", "retry_timeout": 3}, DnsCachingResolver())

def read(client):
    for _ in range(3):
        with contextlib.suppress(Exception):
            return "term " + client.range("key")["header"]["raft_term"]
    return "fails"

with etcd("original"):
    run(f"etcdctl --endpoints={URL} snapshot save snapshot.db")
with etcd("original"):
    client = connect()
    print("after a restart:", read(client))
for token in "etcd-cluster", "new":
    run(f"etcdutl snapshot restore snapshot.db --data-dir={token} {MEMBER} --initial-cluster-token={token}")
    with etcd(token):
        print(f"restored with the token {token}: {read(client)}; a new client: {read(connect())}")
PY
env -u http_proxy -u HTTP_PROXY venv/bin/python finding.py 2>&1 | tee out.txt

# Observed:
diff - out.txt <<'EOF'
after a restart: term 3
restored with the token etcd-cluster: fails; a new client: term 2
restored with the token new: term 2; a new client: term 2
EOF
