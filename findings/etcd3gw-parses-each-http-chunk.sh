#!/usr/bin/env bash
# etcd3gw 2.8.0, OpenStack's client for etcd's JSON API, parses each HTTP/1.1 chunk of a watch as one JSON message.
#
# Chunk boundaries have no meaning in HTTP (RFC 9112, section 7.1), and the messages are delimited by newlines. Yet if a
# server or a proxy splits one message, or joins two, the parser's exception ends the thread that reads the watch. The
# application sees no error, and neither those events nor any later one. A server must send each message as one chunk.
#
# Requires Python 3.10 or newer with venv. Exits with 0 if etcd3gw still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

python3 -m venv venv
venv/bin/pip -q install etcd3gw==2.8.0
venv/bin/pip list 2>/dev/null | grep etcd3gw

cat >finding.py <<'PY'
import base64, http.server, json, threading
import etcd3gw, etcd3gw.watch

def message(key):
    event = {"kv": {"key": base64.b64encode(key).decode()}}
    return json.dumps({"result": {"events": [event]}}).encode() + b"\n"

a, b, c, d = map(message, [b"a", b"b", b"c", b"d"])
# The same body in three ways.
FRAMINGS = {"whole": [a, b, c, d], "split": [a, b[:20], b[20:], c, d], "joined": [a, b + c, d]}

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        chunks = FRAMINGS[self.path.split("/")[1]] + [b""]
        self.wfile.write(b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks))
        self.close_connection = True

    def log_message(self, *args):
        pass

server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
for name in FRAMINGS:
    client = etcd3gw.client(host="127.0.0.1", port=server.server_port, api_path=f"/{name}/")
    keys = []
    watcher = etcd3gw.watch.Watcher(client, "key", lambda event: keys.append(event["kv"]["key"].decode()))
    watcher._executor.shutdown()  # waits for the thread; the API does not tell that it has ended
    print(f"{name}:", *keys)
PY
env -u http_proxy -u HTTP_PROXY venv/bin/python finding.py 2>&1 | tee out.txt

# Observed:
#   whole: a b c d
#   split: a
#   joined: a
[ "$(cat out.txt)" = $'whole: a b c d\nsplit: a\njoined: a' ]
