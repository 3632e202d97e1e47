#!/usr/bin/env bash
# If a user may not read an election, etcd 3.7.3 fails the Leader RPC with "permission denied", but ends the Observe RPC
# successfully and without a message. An observer cannot tell a missing permission from a normal end of the stream.
#
# Workaround: watch the keys under the election's name, or call Leader when Observe ends.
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
    election = {"name": encode("job")}
    post("election/campaign", election | {"value": encode("a")}).read()
    for user in "root", "reader":
        post("auth/user/add", {"name": user, "password": "example"}).read()
    post("auth/user/grant", {"user": "root", "role": "root"}).read()
    post("auth/enable", {}).read()
    token = json.load(post("auth/authenticate", {"name": "reader", "password": "example"}))["token"]
    print("Leader:", json.load(post("election/leader", election, token=token))["message"])
    response = post("election/observe", election, token=token)
    print(f"Observe: HTTP {response.status} with {len(response.read())} bytes")
finally:
    etcd.kill()
    etcd.wait()
PYTHON

# Observed:
#   Leader: etcdserver: permission denied
#   Observe: HTTP 200 with 0 bytes
grep -qx 'Leader: etcdserver: permission denied' out.txt
grep -qx 'Observe: HTTP 200 with 0 bytes' out.txt
