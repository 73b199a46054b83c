#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Times weights, tags, closed ports, overrides, drains and warm-ups through each interface of kithd.

One service has an instance on each passive member (see sizing.py). Their weights, tags and ports
vary, and a twentieth each is drained, warns or has a closed port. Every request draws its tags or its
key anew. A time is the caller's wait, so that of a command includes its start. Only the last rows are
processor time: that of kithd and of kith proxy, while the proxy follows the replacement of one instance.
Everything runs on loopback in a network namespace. A registration searches the host's sockets, and
there each member has one.
"""

import argparse
import contextlib
import ctypes
import http.client
import itertools
import json
import os
import pathlib
import random
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
from typing import Callable, Optional

from measure import BUILD, LIBS, Kithd, Process, await_true, cpu_s, enter_namespace, init_cluster

DNS_PORT, OPEN_PORT, TAGS = 8600, 80, 8
A, SRV = 1, 33
SERVICE = "web.service.kith.internal"
JSON = {"Content-Type": "application/json"}
PROXY_PORT = 8100
HOLDERS = {"role": "check.tag.primary = true\nsole-tag = primary", "share": "share = 5%"}
Action = Callable[[], object]


class Client:
    """Asks one kithd, and fails on any answer but a success."""

    def __init__(self, host: Kithd) -> None:
        self.host, self.random, self.numbers = host, random.Random(1), itertools.count(1)
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.settimeout(30)
        self.udp.connect((host.address, DNS_PORT))
        self.kept, self.own_id = self.connect(), ""
        os.environ["KITH_DNS_SOCKET"] = f"{host.state}/kith.sock.dns"

    def connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(str(self.host.http_socket))
        return connection

    def tags(self) -> list[str]:
        return [f"t{tag}" for tag in self.random.sample(range(TAGS), 2)]

    def dns(self, name: str, kind: int = A) -> None:
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        self.udp.send(struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!B2H", 0, kind, 1))
        _, flags, _, count = struct.unpack_from("!4H", self.udp.recv(4096))
        if flags & 15 != 0 or count == 0:
            sys.exit(f"{name} has no answer; the flags are {flags:#x}")

    def get(self, path: str) -> None:
        self.http("GET", path)

    def http(self, method: str, path: str, body: Optional[dict[str, object]] = None) -> None:
        self.kept.request(method, path, json.dumps(body) if body else None, JSON)
        response = self.kept.getresponse()
        answer = response.read()
        if response.status != 200:
            sys.exit(f"{path}: {response.status} {answer[:200]!r}")

    def session(self) -> None:
        with contextlib.closing(self.connect()) as connection:
            connection.request("PUT", f"/kith/v1/services/{self.own_id}-held",
                               json.dumps({"name": "web", "port": OPEN_PORT, "session": True}), JSON)
            if connection.getresponse().status != 200:
                sys.exit("a session was refused")

    def kith(self, *words: object) -> None:
        subprocess.run([BUILD / "kith", "-q", *map(str, words)],
                       check=True, stdout=subprocess.DEVNULL,
                       env={"KITH_SOCKET": f"{self.host.state}/kith.sock"})

    def replace_own(self) -> None:
        """Each change gets a new id, because one id gets only one record a second."""
        former_id, self.own_id = self.own_id, f"own-{next(self.numbers)}"
        self.register(tags=[f"t{tag}" for tag in range(TAGS)])
        if former_id:
            self.http("DELETE", f"/kith/v1/services/{former_id}")

    def register(self, **fields: object) -> None:
        self.http("PUT", f"/kith/v1/services/{self.own_id}", {"name": "web", "port": OPEN_PORT} | fields)


def reads(c: Client) -> dict[str, Action]:
    return {
        "weights, DNS A": lambda: c.dns(SERVICE),
        "weights, DNS SRV": lambda: c.dns(SERVICE, SRV),
        "weights, getaddrinfo": lambda: socket.getaddrinfo(SERVICE, 80, type=socket.SOCK_STREAM),
        "two tags, DNS A": lambda: c.dns(".".join([*c.tags(), SERVICE])),
        "pick, HTTP": lambda: c.get(f"/kith/v1/pick/web?key={c.random.random()}"),
        "pick, command": lambda: c.kith("pick", "--of", "web", c.random.random()),
        "first page, HTTP": lambda: c.get("/kith/v1/services?name=web"),
        "list, Consul": lambda: c.get("/v1/health/service/web?passing"),
        "two tags, Consul": lambda: c.get("/v1/health/service/web?passing&tag={}&tag={}".format(*c.tags())),
        "list, Prometheus": lambda: c.get("/kith/v1/prometheus/services"),
        "list, command": lambda: c.kith("services", "web", "--all"),
        "counts, HTTP": lambda: c.get("/kith/v1/counts"),
        "status, HTTP": lambda: c.get("/kith/v1/status"),
        "members, command": lambda: c.kith("members"),
        "why, command": lambda: c.kith("why", "m3"),
    }


def role_reads(c: Client) -> dict[str, Action]:
    return {
        "role, DNS A": lambda: c.dns(f"primary.{SERVICE}"),
        "role, Consul": lambda: c.get("/v1/health/service/web?passing&tag=primary"),
        "role, pick": lambda: c.get(f"/kith/v1/pick/web?key={c.random.random()}&filter=tag=primary"),
        "role, command": lambda: c.kith("services", "web", "tag=primary"),
    }


def changes(c: Client) -> dict[str, Action]:
    return {
        "override, HTTP": lambda: c.http("POST", "/kith/v1/override", {"id": c.own_id, "weight": 7}),
        "override, command": lambda: c.kith("override", c.own_id, "--weight", 7),
        "timed drain, HTTP": lambda: c.http("POST", "/kith/v1/maintenance",
                                            {"id": c.own_id, "on": True, "duration_ms": 3600_000}),
        "timed drain, command": lambda: c.kith("drain", c.own_id, "--duration", "1h"),
        "warm-up, HTTP": lambda: c.register(warm_up_ms=3600_000),
        "warm-up, command": lambda: c.kith("register", f"web:{OPEN_PORT}", "--id", c.own_id,
                                           "--warm-up", "1h"),
        "session, HTTP": c.session,
    }


def summary(times_ms: list[float]) -> str:
    return f"{statistics.median(times_ms):.2f} ({max(times_ms):.2f})"


def timed(action: Action, runs: int, before: Action = lambda: None) -> str:
    times_ms = []
    for _ in range(runs):
        before()
        began = time.perf_counter()
        action()
        times_ms.append((time.perf_counter() - began) * 1000)
    return summary(times_ms)


def proxy_rows(c: Client, daemon: Process, options: argparse.Namespace) -> dict[str, list[str]]:
    def call() -> None:
        with socket.create_connection(("127.0.0.1", PROXY_PORT)) as connection:
            connection.recv(1)

    def change_ms(process: Process) -> float:
        before_s = cpu_s(process)
        c.replace_own()
        time.sleep(0.3)  # for the work that follows the answer
        return (cpu_s(process) - before_s) * 1000

    log, name = c.host.state.with_name("proxy.log"), "primary.web" if options.holder == "role" else "web"
    with Process([f"{BUILD}/kith", "--socket", f"{c.host.state}/kith.sock", "proxy",
                  f"{PROXY_PORT}={name}"], log) as proxy:
        await_true(lambda: "instances are usable" in log.read_text(), "the proxy", 0.2)
        rows = {"proxy, a call": [timed(call, options.runs), timed(call, options.runs, c.replace_own)]}
        for label, process in ("proxy, its time", proxy), ("proxy, kithd's time", daemon):
            rows[label] = ["-", summary([change_ms(process) for _ in range(options.runs)])]
        return rows


def accept_all(server: socket.socket) -> None:
    while True:
        server.accept()[0].close()


def measure(directory: pathlib.Path, instances: int, options: argparse.Namespace) -> dict[str, list[str]]:
    host, log = Kithd(directory, "h", "127.0.0.1"), directory / "crowd.log"
    authority = init_cluster(directory, [host])
    with Process([str(BUILD / "tests/support/crowd"), str(authority), str(host.state), str(instances - 1),
                  "0", "6000", "passive", "web", "varied"], log):
        await_true(lambda: log.read_text() != "", "the crowd", 0.2)
        if log.read_text() != "ready\n":
            sys.exit(log.read_text())
        settings = f"[dns]\nlisten = {host.address}:{DNS_PORT}\n"
        if options.holder:
            settings += f"[checks]\nexec = yes\n[service.web]\nport = 80\n{HOLDERS[options.holder]}\n"
        with host.start(settings) as daemon:
            await_true(lambda: host.knows(instances, instances - (not options.holder)), "the catalogue",
                       0.2)
            c = Client(host)
            c.replace_own()
            if options.holder == "role":
                c.kith("wait", "service web>=1 where tag=primary", "--for", "1m")
            actions = reads(c) | (role_reads(c) if options.holder == "role" else {})
            rows = {name: [timed(action, options.runs), timed(action, options.runs, c.replace_own)]
                    for name, action in actions.items() if options.rows in name}
            rows |= {name: ["-", timed(action, options.runs, c.replace_own)]
                     for name, action in changes(c).items() if options.rows in name}
            return rows | (proxy_rows(c, daemon, options) if options.rows in "proxy" else {})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sizes", nargs="*", type=int, default=[10, 10000], metavar="INSTANCES",
                        help="the columns (10 10000)")
    parser.add_argument("--rows", default="", metavar="TEXT", help="only the rows that contain this")
    parser.add_argument("--holder", choices=HOLDERS, help="add a local instance with a role or a share")
    parser.add_argument("--runs", type=int, default=9, choices=range(1, 101), metavar="N",
                        help="requests of each cell (9)")
    options = parser.parse_args()
    if not all(2 <= size <= 10000 for size in options.sizes):
        parser.error("a column needs 2 to 10000 instances")
    enter_namespace()
    ctypes.CDLL(str(LIBS / "libnss_kith.so.2"))
    getattr(ctypes.CDLL(None), "__nss_configure_lookup")(b"hosts", b"kith")
    threading.Thread(target=accept_all, args=[socket.create_server(("", OPEN_PORT), backlog=4096)],
                     daemon=True).start()
    columns = []
    for size in options.sizes:
        with tempfile.TemporaryDirectory(prefix="kith-features.") as directory:
            columns.append(measure(pathlib.Path(directory), size, options))
    print(f"Milliseconds: the median and the worst of {options.runs} requests")
    print(" " * 22 + "".join(f"{size:>18,}{'after a change':>18}" for size in options.sizes))
    for name in columns[0]:
        print(f"{name:22}" + "".join(f"{cell:>18}" for column in columns for cell in column[name]))


if __name__ == "__main__":
    main()
