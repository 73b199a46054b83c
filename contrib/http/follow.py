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
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

SOCKET = os.environ.get("KITH_HTTP_SOCKET", "/run/kith/http-app.sock")
CURE = "kithd must run, with a group of this user in control.app-group"


def events(method: str, path: str, body: object = None) -> Iterator[Any]:
    """Yields the events of a stream, and repeats the request whenever that stream ends."""
    while True:
        try:
            with socket.socket(socket.AF_UNIX) as sock:
                sock.settimeout(45)  # three of kithd's heartbeats
                if code := sock.connect_ex(SOCKET):
                    raise OSError(f"{SOCKET}: {os.strerror(code)}; {CURE}")
                kithd = http.client.HTTPConnection("kith")
                kithd.sock = sock
                kithd.request(method, "/kith/v1" + path, json.dumps(body) if body else None)
                with kithd.getresponse() as response:
                    if response.status != 200:
                        raise OSError(response.read().decode())
                    yield from (json.loads(line[5:]) for line in response if line.startswith(b"data:"))
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(error, file=sys.stderr)
        time.sleep(1)


def register(name: str, port: int) -> None:
    """The service lasts as long as the connection, so it ends with this program."""
    path = "/services/" + quote(f"{name}-{port}", safe="")
    for event in events("PUT", path, {"name": name, "port": port, "session": True}):
        if event["session"] == "removed":
            print(name, "was deregistered", file=sys.stderr)
            return


def follow(name: str) -> None:
    instances: dict[str, str] = {}
    for batch in events("GET", "/watch/services?name=" + quote(name)):
        if batch["snapshot"]:
            instances.clear()
        for key in batch["removed"]:
            instances.pop(key, None)
        for key, s in batch["services"].items():
            instances[key] = f"{s['addrs'][0]}:{s['port']}"
        if not batch["more"]:
            print(*sorted(instances.values()), flush=True)


name, port, other = sys.argv[1:]
stop = {signal.SIGINT, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, stop)
threading.Thread(target=register, args=[name, int(port)], daemon=True).start()
threading.Thread(target=follow, args=[other], daemon=True).start()
signal.sigwait(stop)
