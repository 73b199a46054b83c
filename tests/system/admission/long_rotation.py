#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""long_rotation.py COUNT: one command replaces the key of COUNT daemons under lookups and changes."""

import concurrent.futures
import itertools
import signal
import sys
import time
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

COUNT = int(sys.argv.pop(1))
FORMATION_S = 120


def instances(host):
    return len(host.ask("services", "web").get("services", ()))


def rotation():
    clock = Clock("all")
    first = found(clock, "first")
    first.kith("authority", "seeds", first.listen)
    hosts = [first] + [Host(f"n{i}", clock) for i in range(1, COUNT)]
    away, new = Host("away", clock), Host("new", clock)
    Path("none.conf").write_text("[service.web]\nport = 80\n")
    for host in *hosts, away, new:
        del host.env["LD_PRELOAD"]  # the clock stays as it is
    for host in *hosts[1:], away:
        host.install(first.kith("admit", host.name).stdout)
    for host in hosts:
        host.launch()
    until(lambda: all("node.started" in host.log.read_text() for host in hosts), FORMATION_S)
    Path("none.conf").write_text("")
    away.start()
    for host in *hosts, away:
        until(lambda: instances(host) == COUNT, FORMATION_S)
    new.install(first.kith("ticket").stdout, "-n", "new")
    away.stop(signal.SIGTERM)
    logged = [len(host.log.read_text()) for host in hosts]

    answers, began = [], time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        command = pool.submit(first.ask, "key", "rotate")
        for host in itertools.takewhile(lambda _: not command.done(), itertools.cycle(hosts)):
            answers.append(instances(host))
            if len(answers) % 11 == 0:
                host.kith("register", f"job:{1 + len(answers)}")
    took_s, result = time.monotonic() - began, command.result()
    print(f"# {took_s:.1f} s, with {len(answers)} lookups and {len(answers) // 11} registrations")
    check(f"{COUNT} daemons confirm within a minute",
          result.get("confirmed") == COUNT and took_s < 60, result)
    check("every answer lists every instance", set(answers) == {COUNT}, set(answers))
    doubts = [line for host, at in zip(hosts, logged) for line in host.log.read_text()[at:].splitlines()
              if ("member.suspect" in line or "member.failed" in line) and "away" not in line]
    check("no member is suspected", not doubts, doubts[:5])
    for host in away, new:
        host.start()
        check(f"{host.name} joins with the former key",
              until(lambda: hosts[-1].sees(host) and instances(host) == COUNT))
    check("every daemon accepts only the new key",
          all(host.ask("authority", "list")["cluster_keys"] == [result["id"]]
              for host in (*hosts, away, new)))


run(rotation)
