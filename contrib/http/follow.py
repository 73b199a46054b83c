#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""follow.py NAME PORT OTHER: registers the service NAME, and prints the instances of OTHER."""

import http.client
import json
import os
import signal
import socket
import sys
import threading
import time
from urllib.parse import quote

SOCKET = os.environ.get("KITH_HTTP_SOCKET", "/run/kith/http-app.sock")
CURE = "kithd must run, with a group of this user in control.app-group"


def call(method: str, path: str, body: object = None) -> http.client.HTTPResponse:
    kithd = http.client.HTTPConnection("kith")
    kithd.sock = socket.socket(socket.AF_UNIX)
    kithd.sock.settimeout(45)  # three of kithd's heartbeats
    if error := kithd.sock.connect_ex(SOCKET):
        raise OSError(f"{SOCKET}: {os.strerror(error)}; {CURE}")
    kithd.request(method, "/kith/v1" + path, json.dumps(body) if body else None)
    response = kithd.getresponse()
    if response.status != 200:
        raise OSError(response.read().decode())
    return response


def follow(name: str) -> None:
    instances: dict[str, str] = {}
    while True:
        try:
            for line in call("GET", "/watch/services?name=" + quote(name)):
                if not line.startswith(b"data:"):
                    continue
                batch = json.loads(line[5:])
                if batch["snapshot"]:
                    instances.clear()
                for key in batch["removed"]:
                    instances.pop(key, None)
                for key, s in batch["services"].items():
                    instances[key] = f"{s['addrs'][0]}:{s['port']}"
                if not batch["more"]:
                    print(*sorted(instances.values()), flush=True)
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(error, file=sys.stderr)
        time.sleep(1)


name, port, other = sys.argv[1:]
own = quote(f"{name}-{port}", safe="")
stop = {signal.SIGINT, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, stop)
threading.Thread(target=follow, args=[other], daemon=True).start()
# Python's sigtimedwait() can report a signal after a mere pause of the process.
waiter = threading.Thread(target=signal.sigwait, args=[stop], daemon=True)
waiter.start()
is_registered = False
while waiter.is_alive():
    try:
        if not is_registered:  # the TTL takes a killed program out of the answers
            call("PUT", "/services/" + own, {"name": name, "port": int(port), "checks": [{"kind": "ttl"}],
                                             "deregister_after_ms": 60000}).close()
        call("POST", "/checks/" + own, {"health": "passing"}).close()
        is_registered = True
    except (OSError, http.client.HTTPException) as error:
        print(error, file=sys.stderr)
        is_registered = False
    waiter.join(3)
call("DELETE", "/services/" + own).close()
