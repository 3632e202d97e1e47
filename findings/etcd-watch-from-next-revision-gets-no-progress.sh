#!/usr/bin/env bash
# The usual way to follow a read at revision R is a watch from R + 1. Until the next write, etcd 3.7.3 does not answer a
# progress request on the stream of such a watch. A watch without a start revision begins at R + 1 too, and gets an
# answer. A client that uses progress requests to check that its watch is alive takes an idle cluster for a dead one.
#
# Workaround: compare the revision in the header of the "created" response, and request progress only if it is newer.
#
# Requires Go and Python. Exits with 0 if etcd still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'chmod -R u+w "$dir"; rm -rf "$dir"' EXIT
cd "$dir"

# `go install` rejects modules with replace directives, so build from a temporary module that requires them.
go mod init finding >go.txt 2>&1
go get go.etcd.io/etcd/server/v3@v3.7.3 >>go.txt 2>&1 || { cat go.txt; exit 1; }
go build -o etcd go.etcd.io/etcd/server/v3

python3 - <<'PYTHON' | tee out.txt
import base64, http.client, json, socket, subprocess

def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]

def encode(text):
    return base64.b64encode(text.encode()).decode()

def post(path, *messages, token=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    connection.request("POST", "/v3/" + path, "".join(map(json.dumps, messages)), {"Authorization": token} if token else {})
    return connection.getresponse()

port = free_port()
url = f"http://127.0.0.1:{port}"
etcd = subprocess.Popen(
    ["./etcd", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
     f"--listen-peer-urls=http://127.0.0.1:{free_port()}"], stderr=subprocess.PIPE)
try:
    next(line for line in etcd.stderr if b"serving client traffic" in line)
    revision = int(json.load(post("kv/put", {"key": encode("a")}))["header"]["revision"])
    for name, start in ("no start revision", 0), ("start at R + 1", revision + 1):
        create = {"create_request": {"key": encode("a"), "start_revision": start}}
        stream = post("watch", create, {"progress_request": {}})
        assert json.loads(stream.readline())["result"]["created"]
        try:
            print(f"{name}: progress at revision", json.loads(stream.readline())["result"]["header"]["revision"])
        except TimeoutError:
            print(f"{name}: no answer within 5 s")
finally:
    etcd.kill()
    etcd.wait()
PYTHON

# Observed:
#   no start revision: progress at revision 2
#   start at R + 1: no answer within 5 s
grep -qx 'no start revision: progress at revision 2' out.txt
grep -qx 'start at R + 1: no answer within 5 s' out.txt
