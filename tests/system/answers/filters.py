#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""What a filter adds to a list, and how long a wait for a filter or for other hosts lasts."""

import concurrent.futures
import json
import os
import signal
import subprocess
import time
import urllib.parse
import urllib.request
from pathlib import Path

from harness import Process
from shifted import BUILD, Clock, Host, check, found, run, until

NO = 1
os.umask(0o077)


def start(host, *seeds):
    host.http = host.listen.replace(":15", ":16")
    host.start(*seeds, options=("-o", "timing.profile=local", "-o", "http.listen=" + host.http))
    host.kith("wait", "ready")


def cluster(*names):
    clock = Clock("all")
    hosts = [found(clock, "a"), *(Host(name, clock) for name in names)]
    start(hosts[0])
    for host in hosts[1:]:
        host.install(hosts[0].kith("admit", host.name).stdout)
        start(host, hosts[0])
    for host in hosts:
        host.kith("wait", f"members>={len(hosts)}")
    return hosts


def get(host, path, **query):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return opener.open(f"http://{host.http}/kith/v1/{path}?{urllib.parse.urlencode(query)}", timeout=90)


def ids(document):
    return " ".join(sorted(service["id"] for service in document["services"]))


def follow(host, *words):
    """Returns a function that gives the ids of the last list of --on-change."""
    Process([BUILD / "kith", "services", *words, "--on-change", "cat >new.json && mv new.json list.json"],
            env=host.env)
    until(Path("list.json").exists)
    return lambda: ids(json.loads(Path("list.json").read_text()))


def added_instances():
    a, b = cluster("b")
    for host, name, health, is_drained in [
            (a, "good", "pass", False), (a, "warned", "warn", False), (a, "bad", "fail", False),
            (a, "resting", "pass", True), (a, "both", "fail", True),
            (b, "dead", "pass", False), (b, "dead-bad", "fail", False), (b, "parked", "pass", True)]:
        host.kith("register", "web:80", "--id", name, "--check-ttl", "1h")
        host.kith("check", name, health)
        if is_drained:
            host.kith("drain", name)
    until(lambda: ids(a.ask("services", "--all", "drained=true")) == "both parked resting")
    listed = follow(a, "web", "health=passing")
    b.stop()
    a.kith("wait", "member b failed")
    for text, expected in [("health=passing", "good"), ("health != critical", "good warned"),
                           ("drained=false", "good warned"), ("health=critical", "bad both"),
                           ("health != passing", "bad both warned"),
                           ("drained=true", "both parked resting"),
                           ("health=critical drained=false", "bad"),
                           ("state=failed", "dead dead-bad parked")]:
        got = ids(a.ask("services", text)), ids(json.load(get(a, "services", filter=text)))
        check(f"{text} lists {expected}", got == (expected, expected), got)
    check("--all adds dead hosts",
          ids(a.ask("services", "--all", "health=critical")) == "bad both dead-bad")
    check("--on-change gets only the usable instance", until(lambda: listed() == "good"))
    check("a wait counts no added instance",
          a.ask("wait", "service web>=1 where health=critical", "--for", "0s")["value"] == 0)


def round_trips():
    """A member that does not answer has no round-trip time, and its first one causes no event."""
    a, b = cluster("b")
    b.kith("register", "web:80")
    a.kith("wait", "service web>=1")
    b.process.send_signal(signal.SIGSTOP)
    a.stop(signal.SIGTERM)
    # Slow probes keep b alive meanwhile.
    a.start(options=("-o", "timing.profile=wan", "-o", "http.listen=" + a.http))
    near = "rtt < 1h"
    listed = follow(a, "web", near)
    stream = get(a, "watch/services", filter=near)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        def poll(path):
            first = json.load(get(a, path, filter=near))
            return pool.submit(lambda: (first, json.load(
                get(a, path, filter=near, index=first["index"], wait_ms=60000))))

        polls = poll("members"), poll("services")
        waits = [Process([BUILD / "kith", "wait", f"{count} where {near}", "--for", "60s"], env=a.env,
                         stderr=subprocess.DEVNULL) for count in ("members>=2", "service web>=1")]
        assert listed() == ""
        b.process.send_signal(signal.SIGCONT)
        until(lambda: a.member("b")["rtt_us"] is not None)
        true_at = time.monotonic()
        check("kith wait ends", [wait.wait() for wait in waits] == [0, 0])
        for first, second in (each.result() for each in polls):
            check("a long poll gets a new index and list",
                  second["index"] > first["index"] and second["total"] == first["total"] + 1, second)
    check("a stream gets the instance", any(b'"id":"web"' in line for line in stream))
    check("and so does --on-change", until(lambda: listed() == "web"))
    check("all of them long before their limits", time.monotonic() - true_at < 5)
    # The restart of a is over for b too, so nothing else moves the index.
    index = json.load(get(a, "services", filter=near))["index"]
    began = time.monotonic()
    again = json.load(get(a, "services", filter=near, index=index, wait_ms=1200))
    check("a long poll sleeps while its matches stay", time.monotonic() - began >= 1.2, again)


def power_cut():
    a, b, db = cluster("b", "db")
    db.kith("register", "db:5432")
    a.kith("register", "own:80")
    for host in a, b:
        host.kith("wait", "service db>=1")
        host.stop(signal.SIGTERM)  # this writes the snapshot
        start(host, db)
        check(f"after a restart of {host.name} alone, a wait succeeds",
              host.ask("wait", "service db>=1")["reached"] and "unproven" not in host.ask("status"))
    db.process.send_signal(signal.SIGSTOP)  # it is as silent as a host without power
    a.stop()
    b.stop()
    slow = "-o", "timing.profile=wan"
    a.start(options=(*slow, "-o", "http.listen=" + a.http))
    check("a lone host does not yet rule out an instance",
          "before its start" in a.ask("wait", "service new==0", "--for", "100ms").get("cause", ""))
    check("but counts its own", a.ask("wait", "service own>=1", "--for", "0s")["reached"])
    page = json.load(get(a, "services", name="db"))
    check("a lookup uses the snapshot, and marks it", (page["total"], page["unproven"]) == (1, 1), page)
    b.start(a, options=slow)
    check("a host that has returned counts", a.ask("wait", "member b alive")["reached"])
    for condition in "service db>=1", "members>=3", "members>=1 where name=db", "member db alive":
        said = a.kith("wait", condition, "--for", "100ms", code=None)
        check(f"'{condition}' waits for the host that is off", said.returncode == NO, said.stderr)
    db.process.send_signal(signal.SIGCONT)
    check("and succeeds once it answers", a.ask("wait", "service db>=1")["reached"])


run(added_instances, round_trips, power_cut)
