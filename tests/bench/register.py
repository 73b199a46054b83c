#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""register.py KITHD: the time and kithd's CPU time to register services one by one over HTTP."""

import http.client
import json
import pathlib
import re
import socket
import subprocess
import sys
import time

COUNTS = (100, 512)
KINDS = {"no check": {}, "TTL check": {"checks": [{"kind": "ttl", "interval_ms": 600000}]}}


def connect(daemon):
    for line in daemon.stdout:
        if control := re.search(r"--socket (\S+)", line):
            connection = http.client.HTTPConnection("kith")
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(str(pathlib.Path(control[1]).with_name("http.sock")))
            return connection
    sys.exit(f"kithd exited with status {daemon.wait()}")


def cpu_s(daemon):
    tasks = pathlib.Path(f"/proc/{daemon.pid}/task").glob("*/schedstat")
    return sum(int(task.read_text().split()[0]) for task in tasks) / 1e9


def measure(kind, daemon, connection):
    since, cpu_before_s = time.monotonic(), cpu_s(daemon)
    for count in range(1, max(COUNTS) + 1):
        connection.request("PUT", f"/kith/v1/services/s{count}",
                           json.dumps({"name": f"s{count}", "port": count, **KINDS[kind]}),
                           {"Content-Type": "application/json"})
        response = connection.getresponse()
        body = response.read()
        if response.status != 200:
            sys.exit(body.decode())
        if count in COUNTS:
            print(f"{count} services, {kind}: {1000 * (time.monotonic() - since):.0f} ms, "
                  f"{1000 * (cpu_s(daemon) - cpu_before_s):.0f} ms of CPU", flush=True)


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    for kind in KINDS:
        with subprocess.Popen([sys.argv[1], "--dev", "-q"], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True) as daemon:
            try:
                measure(kind, daemon, connect(daemon))
            finally:
                daemon.terminate()


if __name__ == "__main__":
    main()
