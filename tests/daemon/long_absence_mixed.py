#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""1.6.0, which is built in $OLD_BUILD, opens files with node.absence and joins members that declare it."""

import os
import signal
import subprocess
from pathlib import Path

from shifted import BUILD, Clock, Host, check, found, run, until

OLD = Path(os.environ["OLD_BUILD"]).resolve()
os.umask(0o077)


def old_kith(host, *words, stdin=""):
    return subprocess.run([OLD / "kith", *words], env=host.env, input=stdin, text=True, check=True,
                          capture_output=True).stdout


def mixed():
    clock = Clock("all")
    first = found(clock, "first")
    first.start()
    hosts = {}
    for build in OLD, BUILD:
        for mode, verb in ("sleep", "admit"), ("failure", "ticket"):
            host = Host(f"{'old' if build is OLD else 'new'}-{mode}", clock, build / "kithd")
            words, name = ((host.name,), ()) if verb == "admit" else ((), ("--name", host.name))
            text = first.kith(verb, *words, "--absence", mode).stdout
            if build is OLD:
                old_kith(host, "join", "-", "--state", host.name, *name, stdin=text)
            else:
                host.install(text, *name)
            host.start(first)
            hosts[host.name] = host
    everyone = [first, *hosts.values()]
    until(lambda: all(one.sees(other) for one in everyone for other in everyone))
    until(lambda: len({host.ask("status")["sync"]["root"] for host in everyone}) == 1)
    check("1.6.0 installs both kinds of file, and all five members agree on their view", True)
    check("1.6.0 declares nothing", [first.member(name).get("absence_mode") for name in hosts]
          == [None, None, "sleep", "failure"])

    old, laptop, shop = hosts["old-sleep"], hosts["new-sleep"], hosts["new-failure"]
    for build, mode in (OLD, None), (BUILD, "sleep"):
        laptop.stop(signal.SIGTERM)
        laptop.kithd = build / "kithd"
        laptop.start(first)
        until(lambda: first.sees(laptop) and first.member(laptop.name).get("absence_mode") == mode)
    check("a state directory goes back to 1.6.0 and forward again", True)

    laptop.stop()
    shop.stop()
    until(lambda: all(one.sees(other, "failed") for one in (first, old) for other in (laptop, shop)))
    check("1.6.0 counts a sleeper as failed", old.member(laptop.name)["absence"] == "failed")
    check("and its command reads the new answers", "failed" in old_kith(first, "members"))
    first.stop(signal.SIGTERM)
    late = Host("late", clock)
    late.install(first.kith("admit", "late").stdout)
    late.start(old)
    until(lambda: late.member(laptop.name).get("absence_mode") == "sleep")
    check("a declaration passes through 1.6.0", True)


run(mixed)
