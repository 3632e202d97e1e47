#!/usr/bin/env bash
# aetcd 1.0.0, an asyncio client for etcd, returns the error of watch_once() instead of raising it.
#
# The method is documented to return an Event. If its start revision has been compacted, it returns an instance of
# RevisionCompactedError, whereas iterating over watch() raises that error. A handler that reads the key again after a
# compaction therefore never runs, and a caller that only waits for a change proceeds although nothing has changed.
# Check the type of the result, or use watch().
#
# Requires micromamba, and Python 3.10 or newer with venv. Exits with 0 if aetcd still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait; }; rm -rf "$dir"' EXIT
cd "$dir"

micromamba create -q -y -p "$dir/conda" -c conda-forge etcd=3.4.16
python3 -m venv venv
venv/bin/pip -q install --disable-pip-version-check aetcd==1.0.0 grpcio==1.86.1 protobuf==7.37.1
venv/bin/pip list 2>/dev/null | grep aetcd

url=http://127.0.0.1:32379
conda/bin/etcd --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:32380 >etcd.log 2>&1 &
server=$!
timeout 60 sh -c 'until grep -qs "serving insecure client requests" etcd.log; do sleep 0.2; done'

cat >finding.py <<'PY'
import asyncio
import aetcd

async def report(name, call):
    try:
        print(name, "returned", type(await asyncio.wait_for(call, 30)).__name__)
    except aetcd.RevisionCompactedError as error:
        print(name, "raised", type(error).__name__)

async def main():
    async with aetcd.Client("127.0.0.1", 32379) as client:
        for value in b"a", b"b", b"c":
            await client.put(b"other", value)
        await client.compact(4)
        await report("watch", anext(aiter(await client.watch(b"key", start_revision=2))))
        await report("watch_once", client.watch_once(b"key", start_revision=2))

asyncio.run(main())
PY
no_grpc_proxy=127.0.0.1 venv/bin/python finding.py | tee out.txt

# Observed:
#   watch raised RevisionCompactedError
#   watch_once returned RevisionCompactedError
[ "$(cat out.txt)" = $'watch raised RevisionCompactedError\nwatch_once returned RevisionCompactedError' ]
