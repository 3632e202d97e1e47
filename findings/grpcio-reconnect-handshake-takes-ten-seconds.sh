#!/usr/bin/env bash
# Python's grpcio 1.62.2, which the etcd client etcetra pins, takes up to about ten seconds for the TLS handshake of a
# reconnection on loopback, if its synchronous calls fail fast meanwhile. The handshake then advances only with the
# channel's backup poll, every five seconds. etcd allows a handshake ten seconds, so either side can win.
#
# Workaround: pass wait_for_ready=True, or lower GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS.
#
# Requires Python 3.8 to 3.12 and OpenSSL. Exits with 0 if grpcio still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
python3 -m venv venv
venv/bin/pip install -q --disable-pip-version-check grpcio==1.62.2
openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=server -addext subjectAltName=IP:127.0.0.1 2>/dev/null

cat >handshake.py <<'PYTHON'
import grpc, os, socket, ssl, threading, time

listener = socket.socket()
listener.bind(("127.0.0.1", 0))
credentials = grpc.ssl_channel_credentials(open("cert.pem", "rb").read())
channel = grpc.secure_channel("127.0.0.1:%d" % listener.getsockname()[1], credentials)
refused = threading.Event()

def call():
    while True:
        try:
            channel.unary_unary("/example.Service/Method")(b"", timeout=5)
        except grpc.RpcError:
            refused.set()
            time.sleep(0.5)

threading.Thread(target=call, daemon=True).start()
refused.wait()
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("cert.pem", "key.pem")
context.set_alpn_protocols(["h2"])
listener.listen()
connection, _ = listener.accept()
start = time.monotonic()
context.wrap_socket(connection, server_side=True)
print(round(time.monotonic() - start), flush=True)
os._exit(0)
PYTHON

default=$(timeout 60 venv/bin/python handshake.py)
frequent=$(GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS=500 timeout 60 venv/bin/python handshake.py)
echo "default: $default s; with a poll every 500 ms: $frequent s"

# Observed:
#   default: 9 s; with a poll every 500 ms: 1 s
[ "$default" -ge 8 ] && [ "$frequent" -le 2 ]
