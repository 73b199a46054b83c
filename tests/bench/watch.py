#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures the share of a core that kithd needs with one Consul watcher, while 1 % of the instances
change each minute. The other members are passive (see sizing.py) and relay nothing, so the measured
kithd also makes, signs and stores the changes.
"""

import argparse
import contextlib
import http.client
import json
import pathlib
import socket
import tempfile
import threading
import time

from measure import Kithd, await_true, cpu_s, enter_namespace, init_cluster
from sizing import start_crowd


def connect(host: Kithd) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(str(host.http_socket))
    return connection


def ask(connection: http.client.HTTPConnection, method: str, target: str, body: str = "") -> str:
    """Returns the answer's index."""
    connection.request(method, target, body)
    response = connection.getresponse()
    text = response.read()
    if response.status != 200:
        raise RuntimeError(f"{target}: {response.status} {text!r}")
    return response.getheader("X-Consul-Index", "")


def watch(host: Kithd, target: str, indexes: list[str], done: threading.Event) -> None:
    connection, separator = connect(host), "&" if "?" in target else "?"
    while not done.is_set():
        indexes.append(ask(connection, "GET", f"{target}{separator}wait=2s&index={indexes[-1]}"))


def churn(host: Kithd, changes: int, length_s: int, has_tags: bool) -> None:
    connection, began = connect(host), time.monotonic()
    for i in range(changes):
        instance = f"{began}-{i // 2}"
        if i % 2:
            ask(connection, "PUT", f"/v1/agent/service/deregister/{instance}")
        else:
            ask(connection, "PUT", "/v1/agent/service/register",
                json.dumps({"Name": "s1", "ID": instance, "Port": 80, "Tags": [instance] * has_tags}))
        time.sleep(max(0, began + (i + 1) * length_s / changes - time.monotonic()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("targets", nargs="*", default=["/v1/catalog/services"], metavar="PATH")
    parser.add_argument("--members", type=int, default=1000)
    parser.add_argument("--instances", type=int, default=100000)
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--new-tags", action="store_true", help="each change alters the list of tags")
    options = parser.parse_args()
    changes = options.instances * options.seconds // 6000
    enter_namespace()
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kith-watch.")))
        host = Kithd(directory, "h", "127.0.0.1")
        authority = init_cluster(directory, [host])
        process = start_crowd(stack, authority, host, options.members, options.instances)
        await_true(lambda: host.knows(options.members + 1, options.instances), "the catalogue", 1)
        for target in options.targets:
            indexes, done = [ask(connect(host), "GET", target)], threading.Event()
            watcher = threading.Thread(target=watch, args=(host, target, indexes, done), daemon=True)
            began, used_s = time.monotonic(), cpu_s(process)
            watcher.start()
            churn(host, changes, options.seconds, options.new_tags)
            share = (cpu_s(process) - used_s) / (time.monotonic() - began)
            done.set()
            watcher.join()
            print(f"{share:6.1%} of a core, {changes} changes, {len(indexes) - 1} answers: {target}",
                  flush=True)


if __name__ == "__main__":
    main()
