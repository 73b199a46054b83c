#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The conversion of a full mesh beside members of the previous release, whose daemon is $OLD_KITHD."""

import os
import signal
from pathlib import Path

from shifted import BUILD, Clock, Host, check, found, run, until

OLD = Path(os.environ["OLD_KITHD"]).resolve()
NEW = BUILD / "kithd"
CONVERT = ("authority", "seeds", "--mesh", "partial")
NO, REFUSED = 1, 6
os.umask(0o077)


def is_partial(host):
    return "reach" in host.member(host.name)


def restart(host, kithd):
    host.stop(signal.SIGTERM)
    host.kithd = kithd
    host.start()


def mixed():
    clock = Clock("all")
    first = found(clock, "first")
    first.kith("authority", "seeds", first.listen)
    old, late = Host("old", clock, OLD), Host("late", clock, OLD)
    for host in old, late:
        host.install(first.kith("admit", host.name).stdout)
    first.start()
    old.start()
    until(lambda: first.sees(old) and old.sees(first))
    before = Path("prod.authority").read_text()

    done = first.kith(*CONVERT, code=REFUSED)
    check("the command names a member that cannot convert", "old is too old" in done.stderr, done)
    done = old.kith(*CONVERT, code=REFUSED)
    check("it also refuses on that member", "upgrade kithd" in done.stderr, done)
    check("and nothing has changed", Path("prod.authority").read_text() == before and not is_partial(first))

    restart(old, NEW)
    until(lambda: len({host.ask("status")["sync"]["root"] for host in (first, old)}) == 1)
    done = first.kith(*CONVERT)
    check("after the upgrade, it converts the cluster", is_partial(first) and is_partial(old), done)

    late.start()
    until(lambda: first.sees(late) and late.sees(old))
    done = first.kith(*CONVERT, code=NO)
    check("a repeat names an old host that has joined with an older file",
          "in a full mesh: late" in done.stderr and not is_partial(late), done)
    check("so does the status", "no signed hubs: late" in first.problems()["hubs_differ"]["message"])
    restart(late, NEW)
    check("that host converts with its upgrade", until(lambda: is_partial(late)))

    restart(old, OLD)
    until(lambda: first.sees(old) and old.sees(late))
    check("a downgrade keeps the partial mesh", is_partial(old))
    check("no member was declared failed",
          not any("member.failed" in host.log.read_text() for host in (first, old, late)))


run(mixed)
