#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A restart or a crash of kithd costs neither the host's tags nor a handler's leaves."""

import json
import os
import signal
import socket
import time
import urllib.request
from pathlib import Path

from harness import Process
from shifted import BUILD, DAY_S, Clock, Host, check, found, run, until

# Release 1.7.0 wrote this after `kith tag set --persist kind=db` and `kith drain`.
OLD_SERVICES = (b"kith-services 1\n\x0c\x00\x19\x1d\xa0A\x81\xa7entries\xcd\x00\x01'\x00\x88\x82}\xd4"
                b"\x83\xa9node_tags\xc4\t\x81\xa4kind\xa2db\xa7drained\xc3\xa6reason\xa0")
os.umask(0o077)


def set_over_serf(host):
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(host.env["KITH_SOCKET"])
        client.sendall(b"\x82\xa7Command\xa9handshake\xa3Seq\x01\x81\xa7Version\x01"
                       b"\x82\xa7Command\xa4tags\xa3Seq\x02\x81\xa4Tags\x81\xa4serf\xa11")
        replies = b""
        while replies.count(b"\xa5Error\xa0") < 2:
            assert (more := client.recv(999)), replies
            replies += more


def tags():
    clock = Clock("all")
    a = found(clock, "a", "--days", "3650")
    http = a.listen.replace(":15", ":16")

    def restart(how, rack=None):
        if how is not None:
            a.stop(how)
        if rack is not None:
            Path("none.conf").write_text(f"[node]\ntag = rack={rack}\ntag = row=1\n")
        a.start(options=("-o", "http.listen=" + http, "-o", "http.local-changes=yes"))

    def has(claim, **expected):
        got = a.member("a")["tags"]
        check(claim, got == {"kind": "db", **expected}, got)

    Path("a/services").write_bytes(OLD_SERVICES)
    restart(None, rack=1)
    has("the file of 1.7.0 opens", rack="1", row="1")
    a.kith("tag", "set", "--persist", "row=9")
    said = a.kith("tag", "unset", "--persist", "row").stderr
    check("the end of an override names node.tag", "row=1, was 9" in said and "node.tag" in said, said)
    said = a.kith("tag", "unset", "--persist", "row", code=None)
    check("so does the refusal to remove that tag", said.returncode and "node.tag" in said.stderr, said)
    restart(signal.SIGTERM)
    has("a configured tag returns after its override", rack="1", row="1")
    a.kith("tag", "set", "role=web")
    restart(signal.SIGKILL)
    has("a tag of the command survives a crash", rack="1", row="1", role="web")
    set_over_serf(a)
    restart(signal.SIGKILL)
    has("so does one of Serf's call", rack="1", row="1", role="web", serf="1")
    change = json.dumps({"set": {"rack": "9"}, "unset": ["row", "serf"]}).encode()
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{http}/kith/v1/tags", change)
    restart(signal.SIGKILL)
    has("and a change of configured tags over HTTP", rack="9", role="web")
    a.kith("reload")
    restart(signal.SIGTERM)
    has("a reload and a restart keep them", rack="9", role="web")
    check("and the drain in the same entry", "host_drained" in a.problems())

    restart(signal.SIGTERM, rack=2)
    has("an edit of node.tag ends them", rack="2", row="1")
    restart(signal.SIGTERM, rack=1)
    has("even if it is undone", rack="1", row="1")
    a.kith("tag", "set", "role=web")
    Path("none.conf").write_text("[node]\ntag = rack=3\n")
    a.kith("reload")
    has("so does an edit with a reload", rack="3")
    restart(signal.SIGKILL)
    has("also after a crash", rack="3")

    a.kith("tag", "set", "role=web")
    a.stop()
    clock.set(time.clock_gettime(time.CLOCK_BOOTTIME) / DAY_S + 0.01)  # the file is older than the boot
    restart(None)
    has("a reboot ends them, but not a persistent tag", rack="3")


class Handler:
    def __init__(self, host, name, types):
        self.host, self.name, self.types, self.output = host, name, types, Path(name + ".out")
        self.output.touch()
        self.start()

    def start(self):
        log = Path(self.name + ".log")
        script = f"{self.types},user:end=sed \"s/\t.*//; s/^/$SERF_EVENT:/\" >>{self.output}"
        with log.open("w") as file:
            self.process = Process([BUILD / "kith", "handle", "--state", self.name, script],
                                   env=self.host.env, stderr=file)
        until(lambda: "listening" in log.read_text())

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def signal(self, number):
        """Signals the worker, which holds the connection."""
        pid = self.process.pid
        for worker in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            os.kill(int(worker), number)

    def lines(self):
        return self.output.read_text().split()

    def departures(self):
        """Sends an event behind all that kithd has queued, and returns the runs before it."""
        mark = str(time.monotonic_ns())
        self.host.kith("event", "end", mark)
        until(lambda: "user:" + mark in self.lines())
        return [line for line in self.lines() if line.startswith(("member-leave", "member-failed"))]


def handlers():
    clock, fast = Clock("all"), ("-o", "timing.profile=local")
    a = found(clock, "a")
    a.start(options=fast)
    stay, early, b, c, d, e = others = [Host(name, clock) for name in ("stay", "early", *"bcde")]
    for host in others:
        host.install(a.kith("admit", host.name).stdout)
        host.start(a, options=fast)
        host.kith("wait", "ready")
    a.kith("wait", "members>=7")
    early.kith("leave")
    a.kith("wait", "member early left")
    handler = Handler(a, "all", "member-join,member-leave,member-failed")
    expected = []

    def gets(claim, *lines):
        expected.extend(lines)
        got = handler.departures()
        check(claim, got == expected, got)

    gets("a new handler gets no earlier leave")
    for how, host in (signal.SIGTERM, b), (signal.SIGKILL, c):
        handler.signal(signal.SIGSTOP)  # or it might connect before kithd learns of the leave
        a.stop(how)
        host.kith("leave")
        a.start(stay, options=fast)
        a.kith("wait", f"member {host.name} left")
        handler.signal(signal.SIGCONT)
        gets(f"a handler gets a leave from the time after {how.name}, once", "member-leave:" + host.name)

    a.stop(signal.SIGTERM)
    snapshot = Path("a/kept").read_bytes()
    a.start(stay, options=fast)
    d.kith("leave")
    until(lambda: "member-leave:d" in handler.lines())
    gets("it gets a leave while kithd runs", "member-leave:d")
    a.stop()
    Path("a/kept").write_bytes(snapshot)  # as if the crash had come before the next write
    seen = len(handler.lines())
    for host in stay, e:
        host.process.send_signal(signal.SIGSTOP)
    a.start(stay, options=("-o", "timing.profile=wan"))
    until(lambda: "member-join:a" in handler.lines()[seen:])
    for host in stay, e:
        host.process.send_signal(signal.SIGCONT)
    a.kith("wait", "member d left")
    Handler(a, "flush", "member-update").stop()  # a new stream makes kithd send the pending events
    gets("a crash does not repeat that leave")
    check("nor the member's join", "member-join:d" not in handler.lines()[seen:], handler.lines())

    handler.stop()
    a.stop(signal.SIGTERM)
    a.start(stay, options=fast)
    e.stop()
    a.kith("wait", "member e failed")
    for claim, *lines in ("a stopped handler gets a failure later", "member-failed:e"), ("but once",):
        handler.start()
        gets(claim, *lines)
        handler.stop()


run(tags, handlers)
