#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Server-sent events, read by an application."""

import random
import resource

import harness  # noqa: F401
import http_lib
from interop import PATIENCE_S, until


class Daemon(http_lib.Daemon):
    options = [*http_lib.Daemon.options, "control.app-group=*"]
    socket_name = "http-app.sock"


class Stream:
    """By default no heartbeat comes in time to make up for a lost change."""

    def __init__(self, d, kind, query="", heartbeat_ms=600000):
        self.d, self.kind, self.rows = d, kind, {}
        self.response = d.request("GET", f"watch/{kind}?heartbeat_ms={heartbeat_ms}&{query}").getresponse()
        assert self.response.status == 200, self.response.read()

    def next(self):
        line = self.response.readline()
        assert len(line) < 65536, "common line readers stop at 64 KiB"
        assert line.startswith(b"data: ") and self.response.readline() == b"\n", line
        batch = self.d.checked("GET", f"watch/{self.kind}", self.response, line[6:])
        kept = {} if batch["snapshot"] else self.rows
        self.rows = {**{k: row for k, row in kept.items() if k not in batch["removed"]}, **batch[self.kind]}
        return batch

    def reach(self, ports):
        batches = 0
        while {s["id"]: s["port"] for s in self.rows.values()} != ports:
            self.next()
            batches += 1
        return batches


def a_snapshot_comes_first_and_then_only_changes(d):
    d.kith("register", "web:1", "--id", "one")
    s = Stream(d, "services", "name=web")
    assert s.next()["snapshot"] and len(s.rows) == 1
    d.kith("register", "db:9")
    d.kith("register", "web:2", "--id", "two")
    batch = s.next()
    assert not batch["snapshot"] and [row["id"] for row in batch["services"].values()] == ["two"]
    d.kith("reload")
    d.kith("drain", "one")
    s.reach({"two": 2})
    members = Stream(d, "members", "all&filter=a&filter=tag.role=db")
    assert members.next()["members"] == {}
    d.kith("tag", "set", "role=db")
    assert [m["name"] for m in members.next()["members"].values()] == ["a"]


def many_streams_miss_no_change(d):
    dice, ports, streams = random.Random(1), {}, []
    for port in range(1, 81):
        streams.append(Stream(d, "services"))
        name = f"w{dice.randrange(30)}"
        if ports.pop(name, None) and dice.random() < .5:
            d.call("DELETE", f"services/{name}")
        else:
            d.call("PUT", f"services/{name}", {"name": "web", "port": port})
            ports[name] = port
        dice.choice(streams).reach(ports)
    for s in streams:
        s.reach(ports)


def an_idle_stream_has_heartbeats(d):
    s = Stream(d, "services", heartbeat_ms=100)
    assert [s.next()["snapshot"] for _ in range(3)] == [True, False, False]


def a_slow_client_gets_fewer_batches(d):
    d.socket_name = "http.sock"  # an application may not make so many changes
    slow, fast, stuck = [Stream(d, "services") for _ in range(3)]
    ports = {}
    for port in range(1, 301):
        d.call("PUT", f"services/w{port}", {"name": "web", "port": port, "meta": {"k": "x" * 500}})
        ports[f"w{port}"] = port
        fast.reach(ports)
    assert slow.reach(ports) < 300
    d.process.terminate()
    assert d.process.wait(PATIENCE_S) == 0 and not stuck.response.closed


def a_stop_ends_the_stream_cleanly(d):
    s = Stream(d, "services")
    s.next()
    d.process.terminate()
    assert s.response.read() == b""  # this raises an error if the last chunk is missing
    assert d.process.wait(PATIENCE_S) == 0


def the_largest_rows_fit_a_line(d):
    d.socket_name = "http.sock"
    ports = {f"w{port}": port for port in range(1, 31)}
    for name, port in ports.items():
        meta = {f"k{i}": "\1" * 500 for i in range(16 if port % 2 else 0)}
        d.call("PUT", f"services/{name}", {"name": "web", "port": port, "meta": meta})
    until(lambda: d.call("GET", "services?limit=1")["total"] == len(ports))
    s = Stream(d, "services")
    while s.next()["more"]:
        pass
    assert len(s.rows) == len(ports)


def head_gets_no_body(d):
    with d.connect() as client:
        client.sendall(b"HEAD /kith/v1/watch/members HTTP/1.1\r\n"
                       b"Host: localhost\r\nConnection: close\r\n\r\n")
        head, body = client.makefile("rb").read().split(b"\r\n\r\n", 1)
    assert b" 200 " in head and b"Content-Length" not in head and body == b"", (head, body)


def mistakes_and_limits_are_reported(d):
    for query in "filter=(", "filter=" + "a" * 3000, "heartbeat_ms=99", "nam=web":
        d.call("GET", "watch/services?" + query, status=400)
    d.socket_name = "http.sock"
    operator = Stream(d, "members")
    d.socket_name = Daemon.socket_name
    streams = [Stream(d, "services", f"name=s{i % 64}") for i in range(70)]
    assert "64 different" in d.call("GET", "watch/services", status=409)["error"]["message"]
    for s in *streams, operator:
        s.response.close()
    until(lambda: d.counter("http", "waiting") == 0)
    assert Stream(d, "services").next()["snapshot"]


if __name__ == "__main__":
    # A user may open one connection for each 64 descriptors of kithd, which inherits this limit.
    resource.setrlimit(resource.RLIMIT_NOFILE, (8192, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    http_lib.main(Daemon, [a_snapshot_comes_first_and_then_only_changes, many_streams_miss_no_change,
                           an_idle_stream_has_heartbeats, a_slow_client_gets_fewer_batches,
                           a_stop_ends_the_stream_cleanly, the_largest_rows_fit_a_line, head_gets_no_body,
                           mistakes_and_limits_are_reported])
