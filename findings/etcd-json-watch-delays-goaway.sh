#!/usr/bin/env bash
# On SIGTERM, etcd 3.7.3 sends GOAWAY to its gRPC clients at once, so that they move to other members. If any client has
# a watch open through the JSON API, it does not: it first waits for its HTTP requests, which uses up the whole grace
# period of 7 seconds, and then closes the gRPC connections. Their calls in progress fail, writes included.
#
# Workaround: close JSON watches before stopping a member, or retry calls that fail with UNAVAILABLE.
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
import http.client, socket, subprocess, time

GOAWAY = 7

def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]

for watching in False, True:
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    etcd = subprocess.Popen(
        ["./etcd", f"--data-dir=data-{watching}", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
         f"--listen-peer-urls=http://127.0.0.1:{free_port()}"], stderr=subprocess.PIPE)
    try:
        next(line for line in etcd.stderr if b"serving client traffic" in line)
        if watching:
            watch = http.client.HTTPConnection("127.0.0.1", port)
            watch.request("POST", "/v3/watch", '{"create_request": {"key": "YQ=="}}')
            response = watch.getresponse()
        with socket.create_connection(("127.0.0.1", port)) as grpc, grpc.makefile("rb") as frames:
            grpc.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
            time.sleep(1)
            etcd.terminate()
            start = time.monotonic()
            while (head := frames.read(9)) and head[3] != GOAWAY:
                frames.read(int.from_bytes(head[:3], "big"))
            print(f"JSON watch open: {watching}; the gRPC client is told after {time.monotonic() - start:.0f} s")
    finally:
        etcd.kill()
        etcd.wait()
PYTHON

# Observed:
#   JSON watch open: False; the gRPC client is told after 0 s
#   JSON watch open: True; the gRPC client is told after 7 s
grep -qx 'JSON watch open: False; the gRPC client is told after 0 s' out.txt
grep -qx 'JSON watch open: True; the gRPC client is told after 7 s' out.txt
