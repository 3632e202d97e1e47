"""The etcd3gw client of RollingRestartIT. RestartClient describes the workload and the output.

etcd3gw connects to one member and never resumes a watch. This program does what its users do: it moves to the next
member when a connection is refused, and starts a new watch after the last event.

Usage: restart.py NAME ENDPOINT...
"""

import base64
import itertools
import os
import sys
import threading
import time

import etcd3gw
from etcd3gw.exceptions import ConnectionFailedError, Etcd3Exception
from etcd3gw.watch import Watcher

INTERVAL = 0.02
LEASE_TTL = 20
NAME, *ENDPOINTS = sys.argv[1:]
OUTPUT_LOCK = threading.Lock()


def report(kind, detail=""):
    with OUTPUT_LOCK:
        print(kind, " ".join(str(detail).split()), flush=True)


def encode(text):
    return base64.b64encode(text.encode()).decode()


def describe(error):
    return f"{type(error).__name__}: {getattr(error, 'detail_text', error)}"


def clients():
    for endpoint in itertools.cycle(ENDPOINTS):
        host, port = endpoint.split(":")
        client = etcd3gw.client(host=host, port=int(port), api_path="/v3/")
        client.session.trust_env = False
        yield client


class Connection:
    """The connection of one thread."""

    def __init__(self):
        self.clients = clients()
        self.client = next(self.clients)

    def post(self, path, **request):
        while True:
            try:
                return self.client.post(self.client.get_url(path), json=request)
            except ConnectionFailedError as error:
                if "Connection refused" not in describe(error):
                    raise
                self.client = next(self.clients)

    def post_until_successful(self, failure, path, is_expected=lambda _: False, **request):
        while True:
            try:
                return self.post(path, **request)
            except (Etcd3Exception, OSError) as error:
                if not is_expected(error):
                    report(failure, describe(error))
                time.sleep(INTERVAL)


def write():
    connection = Connection()
    for i in itertools.count():
        size = 1 << 20 if i % 64 == 63 else (0, 100, 4 << 10, 40 << 10)[i % 4]
        response = connection.post_until_successful(
            "REQUEST_FAILED", "/kv/put", key=encode(f"data/{NAME}/{size}"), value=encode("x" * size))
        report("WRITTEN", response["header"]["revision"])
        time.sleep(INTERVAL)


def watch():
    revision = 0

    def on_event(event):
        nonlocal revision
        kv = event["kv"]
        revision = int(kv["mod_revision"])
        if kv["key"].decode() == f"data/{NAME}/{len(kv.get('value', ''))}":
            report("EVENT", revision)

    for client in clients():
        try:
            watcher = Watcher(
                client, f"data/{NAME}/", on_event, range_end=f"data/{NAME}0", start_revision=revision + 1)
            # The only way to learn that the stream has ended.
            watcher._executor.shutdown(wait=True)
            watcher.stop()
        except OSError:
            pass
        time.sleep(10 * INTERVAL)


def renew(leases):
    connection = Connection()
    for lease in itertools.cycle(leases):
        response = connection.post_until_successful("REQUEST_FAILED", "/lease/keepalive", ID=lease)
        if "result" not in response:
            report("REQUEST_FAILED", response)
        elif "TTL" in response["result"]:
            report("RENEWED")
        time.sleep(10 * INTERVAL)


def is_unavailable(error):
    return isinstance(error, ConnectionFailedError) or '"code":14' in describe(error).replace(" ", "")


def pass_gate(lease):
    connection = Connection()
    lock = connection.post_until_successful(
        "LOCK_FAILED", "/lock/lock", is_unavailable, name=encode("gate"), lease=lease)
    report("PASSED_GATE")
    connection.post_until_successful("REQUEST_FAILED", "/lock/unlock", key=lock["key"])


def contend(lease):
    connection = Connection()
    while True:
        lock = connection.post_until_successful("LOCK_FAILED", "/lock/lock", name=encode(f"locks/{NAME}"), lease=lease)
        time.sleep(5 * INTERVAL)
        report("LOCKED")
        connection.post_until_successful("REQUEST_FAILED", "/lock/unlock", key=lock["key"])


def exit_on_failure(failure):
    sys.excepthook(failure.exc_type, failure.exc_value, failure.exc_traceback)
    os._exit(1)


def main():
    threading.excepthook = exit_on_failure
    client = next(clients())
    leases = []
    for i in range(3):
        lease = client.lease(LEASE_TTL)
        client.put(f"leases/{NAME}/{i}", "", lease=lease)
        leases.append(lease.id)
    for task, *args in (watch,), (renew, leases), (pass_gate, leases[0]), (contend, leases[1]), (contend, leases[2]):
        threading.Thread(target=task, args=args, daemon=True).start()
    write()


main()
