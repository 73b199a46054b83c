#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Drains beside members of the previous release, whose daemon is $OLD_KITHD, and across a downgrade."""

import os
import signal
from pathlib import Path

import harness  # noqa: F401
from shifted import BUILD, Clock, Host, check, found, run, until

OLD = Path(os.environ["OLD_KITHD"]).resolve()
NEW = BUILD / "kithd"
FAST = ("-o", "timing.profile=local", "-o", "timing.restart-grace=1s")
os.umask(0o077)


def mixed():
    clock = Clock("all")
    first = found(clock, "first")
    first.start(options=FAST)

    def admit(name, kithd):
        host = Host(name, clock, kithd)
        host.install(first.kith("admit", name).stdout)
        return host

    late, relay = admit("late", NEW), admit("relay", OLD)
    away = [admit("new-off", NEW), admit("old-off", OLD), admit("old-stopped", OLD)]
    brief = admit("brief", NEW)
    for host in relay, brief, *away:
        host.start(first, options=FAST)
    until(lambda: all(one.sees(other) for one in (first, relay) for other in away))
    until(lambda: first.sees(brief) and relay.sees(brief))
    brief.kith("drain", "--duration", "30m", "--reason", "new disk")
    away[2].kith("register", "db:5432")
    for host in away:
        host.kith("drain")
    until(lambda: first.member("new-off").get("drained"))
    until(lambda: len({host.ask("status")["sync"]["root"] for host in (first, relay, *away)}) == 1)
    check("both releases agree on their view with the drained record", True)
    first.kith("wait", "service db==0")
    for host in away[:2]:
        host.process.send_signal(signal.SIGPWR)
        until(lambda: "daemon.shutdown" in host.log.read_text())
    for host in brief, *away:
        host.stop(signal.SIGTERM)
    until(lambda: all(one.sees(other, "failed") for one in (first, relay) for other in (brief, *away)))

    for host in first, relay:
        host.stop(signal.SIGTERM)
    relay.start(options=FAST)
    late.start(relay, options=FAST)
    until(lambda: all(late.sees(host, "failed") for host in (brief, *away)))
    check("the older release stores a drain, and passes it on", late.member("new-off").get("drained"))
    check("also its reason", late.member("brief").get("drain_reason") == "new disk")
    check("both releases excuse a host during its timed drain",
          {viewer.member("brief")["absence"] for viewer in (late, relay)} == {"offline"})
    late.stop(signal.SIGTERM)
    clock.set(1 / 24)
    late.start(relay, options=FAST)
    absences = [(viewer.name, host.name, viewer.member(host.name)["absence"])
                for viewer in (late, relay) for host in away]
    check("an hour later, no drained host is a fault in either release",
          {absence for _, _, absence in absences} == {"offline"}, absences)
    check("but the excuse of the timed drain has ended", late.member("brief")["absence"] == "overdue")


def timed():
    clock = Clock("all")
    host = found(clock, "first")
    host.start()
    host.kith("register", "db:5432")
    host.kith("drain", "db", "--duration", "2h")

    def instances():
        return host.ask("services", "db", "--all").get("services")

    def restart(kithd, hours):
        host.stop(signal.SIGTERM)
        clock.set(hours / 24)
        host.kithd = kithd
        host.start()
        until(instances)
        return instances()[0]

    check("a timed drain outlasts a downgrade", restart(OLD, 0)["maintenance"])
    check("and the next upgrade", restart(NEW, 0)["maintenance"])
    restart(OLD, 0)
    restart(NEW, 3)
    check("it still ends in time", host.kith("wait", "service db==1", code=None).returncode == 0)


run(mixed, timed)
