#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A registration over HTTP that lasts as long as its connection."""

import http.client
import json
import resource
import socket
import subprocess
import sys
import urllib.request

import harness  # noqa: F401
import http_lib
from http_watch import Stream
from interop import PATIENCE_S, until

LIMIT = 16
SOCKETS = "http.sock", "http-app.sock", "tcp"
# Prints each state. After the end of a stream, it connects again when it has read a line.
WORKER = """
import http.client, json, socket, sys
while True:
    c = http.client.HTTPConnection("kith")
    c.sock = socket.socket(socket.AF_UNIX)
    c.sock.connect(sys.argv[1])
    c.request("PUT", "/kith/v1/services/web", sys.argv[2])
    try:
        for line in c.getresponse():
            if line.strip():
                print(json.loads(line[5:])["session"], flush=True)
    except http.client.IncompleteRead:
        pass
    c.close()
    print("closed", flush=True)
    input()
"""


class Daemon(http_lib.Daemon):
    options = [*http_lib.Daemon.options, "control.app-group=*", "http.local-changes=yes"]

    def ports(self):
        return [s["port"] for s in self.call("GET", "services?name=web")["services"]]


def definition(port, **more):
    """By default no heartbeat comes in time to make up for a lost event."""
    return {"name": "web", "port": port, "session": True, "heartbeat_ms": 600000, **more}


class Session:
    def __init__(self, d, port, via="http.sock", path="services/web", **more):
        self.d, self.connection = d, http.client.HTTPConnection("localhost")
        self.connection.sock = self.sock = d.connect() if via == "tcp" else socket.socket(socket.AF_UNIX)
        if via != "tcp":
            self.sock.settimeout(PATIENCE_S)
            self.sock.connect(str(d.home / via))
        self.connection.request("PUT", "/kith/v1/" + path, json.dumps(definition(port, **more)))
        self.response = self.connection.getresponse()
        assert self.response.status == 200, self.response.read()

    def event(self):
        line = self.response.readline()
        assert line.startswith(b"data: ") and self.response.readline() == b"\n", line
        return self.d.checked("PUT", "services/web", self.response, line[6:])

    def next(self):
        return self.event()["session"]

    def close(self):
        self.connection.close()


class Worker(subprocess.Popen):
    def __init__(self, d, port, via="http-app.sock"):
        super().__init__([sys.executable, "-c", WORKER, d.home / via, json.dumps(definition(port))],
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)

    def next(self):
        return self.stdout.readline().strip()

    def reconnect(self):
        assert self.next() == "closed"
        self.stdin.write("\n")
        return self.next()

    def __exit__(self, *error):
        self.kill()
        return super().__exit__(*error)


def the_service_ends_with_the_connection(d):
    watch = Stream(d, "services")
    for via in SOCKETS:
        for end in Session.close, lambda s: s.sock.shutdown(socket.SHUT_WR):
            s = Session(d, 1, via)
            first = s.event()
            assert first["session"] == "active" and first["registered"]["change"] == "added"
            assert first["kept"]
            assert d.call("GET", "services")["services"][0]["origin"] == "session"
            watch.reach({"web": 1})
            end(s)
            watch.reach({})
    request = urllib.request.Request("http://%s:%d/kith/v1/services/web" % d.connect().getpeername(),
                                     json.dumps(definition(2)).encode(), method="PUT")
    with urllib.request.urlopen(request):  # it sends Connection: close
        watch.reach({"web": 2})
    watch.reach({})


def a_successor_takes_over_without_a_gap(d):
    for via in SOCKETS:
        watch = Stream(d, "services")
        first, second, third = [Session(d, port, via) for port in (1, 2, 3)]
        assert [s.next() for s in (first, second, third)] == ["active", "queued", "queued"]
        watch.reach({"web": 1})
        second.close()
        first.close()
        assert third.next() == "active"
        while [row["port"] for row in watch.rows.values()] != [3]:
            watch.next()
            assert watch.rows
        third.close()
        watch.reach({})


def a_holder_that_drains_itself_is_queued(d):
    holder = Session(d, 1, "http-app.sock")
    d.socket_name = "http-app.sock"
    with Worker(d, 2) as successor:
        assert (holder.next(), successor.next()) == ("active", "queued")
        d.call("POST", "maintenance", {"id": "web", "on": True})
        assert (holder.next(), successor.next(), d.ports()) == ("queued", "active", [2])


def the_client_learns_of_a_removal(d):
    first, second = Session(d, 1), Session(d, 2)
    assert (first.next(), second.next()) == ("active", "queued")
    d.call("PUT", "services/web", {"name": "web", "port": 9}, status=409)
    d.kith("deregister", "web")
    assert (first.next(), first.response.read(), second.next()) == ("removed", b"", "active")
    first.close()
    assert d.ports() == [2]
    d.conf.write_text("[service.web]\nport = 3\n")
    d.kith("reload")
    assert (second.next(), second.response.read()) == ("removed", b"")
    second.close()
    assert d.ports() == [3]


def the_holder_and_the_queue_survive_kithd(d):
    with Worker(d, 1) as holder:
        assert holder.next() == "active"
        with Worker(d, 2) as successor:
            assert successor.next() == "queued"
            for restart in d.kill_and_restart, d.restart:
                restart()
                assert d.ports() == [1]
                assert (successor.reconnect(), holder.reconnect()) == ("queued", "active")
            d.restart()
            assert successor.reconnect() == "queued"
            holder.kill()
            holder.wait()
            assert (successor.next(), d.ports()) == ("active", [2])
    until(lambda: d.ports() == [])


def a_session_over_tcp_survives_a_crash(d):
    old = Session(d, 1, "tcp")
    d.kill_and_restart()
    old.close()
    assert d.ports() == [1]
    new = Session(d, 1, "tcp")
    assert new.next() == "active"
    new.close()
    until(lambda: d.ports() == [])


def heartbeats_are_no_changes(d):
    s = Session(d, 1, "http-app.sock", heartbeat_ms=100)
    assert [s.next() for _ in range(4)] == ["active"] * 4
    assert d.kith("history").count("register") == 1, d.kith("history")


def mistakes_change_nothing(d):
    key = {"Idempotency-Key": "k"}
    for wrong in ({"heartbeat_ms": 99}, {"session": False}, {"session": "yes"}, {"lasting": True},
                  {"inherited": True}, {"port": 70000}):
        d.call("PUT", "services/web", {**definition(1), **wrong}, status=400)
    refusal = d.call("PUT", "services/web", definition(1), status=400, headers=key)
    assert "no idempotency key" in refusal["error"]["message"]
    assert d.request("HEAD", "services/web?name=web&session").getresponse().status == 405
    assert d.request("PUT", "services/", definition(1)).getresponse().status in (400, 404, 405)
    assert d.call("GET", "services?all")["total"] == 0
    d.call("PUT", "services/web", {"name": "web", "port": 2}, headers=key)
    assert "persistently" in d.call("PUT", "services/web", definition(1), status=409)["error"]["message"]
    assert d.ports() == [2]


def an_application_cannot_wait_for_a_foreign_id(d):
    operator = Session(d, 1)
    d.socket_name = "http-app.sock"
    d.call("PUT", "services/web", definition(2), status=403)
    operator.close()
    until(lambda: d.ports() == [])


def a_session_counts_as_a_connection(d):
    sessions = [Session(d, 1, "http-app.sock", f"services/w{i}") for i in range(LIMIT)]
    d.socket_name = "http-app.sock"
    assert d.request("PUT", "services/more", definition(2)).getresponse().status == 429
    d.socket_name = "http.sock"
    assert d.ports() == [1] * LIMIT
    for s in sessions:
        s.close()
    until(lambda: d.ports() == [])


if __name__ == "__main__":
    # A user may open one connection for each 64 descriptors of kithd, which inherits this limit.
    resource.setrlimit(resource.RLIMIT_NOFILE, (64 * LIMIT, 64 * LIMIT))
    http_lib.main(Daemon, [the_service_ends_with_the_connection, a_successor_takes_over_without_a_gap,
                           a_holder_that_drains_itself_is_queued, the_client_learns_of_a_removal,
                           the_holder_and_the_queue_survive_kithd, a_session_over_tcp_survives_a_crash,
                           heartbeats_are_no_changes, mistakes_change_nothing,
                           an_application_cannot_wait_for_a_foreign_id, a_session_counts_as_a_connection])
