#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Converts a running full mesh of 100 daemons in two zones. Prints the duration and the traffic.

A watcher on every host sees each change of an answer, and lookups go from host to host besides.
"""

import concurrent.futures
import contextlib
import itertools
import os
import subprocess
import time
from pathlib import Path

from harness import check_none, end_all
from lab import KITH, check, run, say, scene, wait_for

HOSTS = int(os.environ.get("LAB_HOSTS", "100"))
FORMATION_S, ONE_WAY_MS = 300, 10
WATCHED_ROUNDS = 40  # outlasts the 15 s in which a host excuses silence, and a suspicion after them


def sites(lab):
    return lab.hosts[::2], lab.hosts[1::2]


def usable(host):
    return sum(instance["usable"] for instance in host.kith("services", "web").get("services", ()))


def crossed_bytes(lab):
    return lab.stats("node.zone_bytes_sent")


def two_zones(lab):
    east, west = sites(lab)
    lab.net.set(east, west, "delay", ONE_WAY_MS)
    lab.net.set(west, east, "delay", ONE_WAY_MS)
    lab.admit(lab.hosts, [east[0].seed(), west[0].seed()],
              zones={**dict.fromkeys(east, "east"), **dict.fromkeys(west, "west")})
    lab.start(lab.hosts)
    wait_for(lambda: all(usable(host) == HOSTS for host in lab.hosts), FORMATION_S,
             f"{HOSTS} daemons name all instances")


@contextlib.contextmanager
def watchers(lab):
    """Yields a function that returns each host's changes so far."""
    def changes():
        return {host: Path(host.state + ".watch").read_text().splitlines() for host in lab.hosts}

    running = []
    try:
        for host in lab.hosts:
            with open(host.state + ".watch", "wb") as output:
                running.append(host.spawn(KITH, "-s", host.socket, "watch", "services", "--json",
                                          stdout=output, stderr=subprocess.DEVNULL))
        ports = itertools.count(1)

        def have_begun():
            lab.hosts[0].kith("register", f"marker:{next(ports)}")
            return all(changes().values())

        wait_for(have_begun, FORMATION_S, "each watcher follows its host")
        yield changes
    finally:
        end_all(running)


def while_looking_up(lab, work, answers):
    """Returns the result of work() and its duration, and appends to the answers meanwhile."""
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        future = pool.submit(work)
        for host in itertools.takewhile(lambda _: not future.done(), itertools.cycle(lab.hosts)):
            answers.append(usable(host))
            concurrent.futures.wait([future], timeout=0.05)
    return future.result(), time.monotonic() - began


def about_web(lines):
    return [line for line in lines if '"web"' in line]


def conversion(lab):
    def rest():
        lab.wait_rounds(WATCHED_ROUNDS, FORMATION_S, f"each host probes {WATCHED_ROUNDS} times")

    def measure(what, work):
        before = crossed_bytes(lab)
        result, took_s = while_looking_up(lab, work, answers)
        say(f"{what}: {took_s:.1f} s, {(crossed_bytes(lab) - before) / 1000:.0f} kB between the zones")
        return result

    answers, command = [], ("authority", "seeds", "--mesh", "partial", "-a", lab.authority)
    with watchers(lab) as changes:
        measure("the full mesh at rest", rest)
        logged = {host: len(Path(host.log).read_text()) for host in lab.hosts}
        watched = {host: len(lines) for host, lines in changes().items()}
        answers.clear()
        result = measure("the command", lambda: lab.hosts[-1].kith(*command))
        check("the command reports that no member lags", result.get("lagging_count") == 0, result)
        measure("the partial mesh at rest", rest)

        say(f"{len(answers)} lookups")
        check("every lookup has named every instance", set(answers) == {HOSTS}, set(answers))
        check_none("no watcher has seen an instance change",
                   [f"{host.name}: {line}" for host, lines in changes().items()
                    for line in about_web(lines[watched[host]:])][:5])
        lines = [f"{host.name}: {line}" for host in lab.hosts
                 for line in Path(host.log).read_text()[logged[host]:].splitlines()]
        say(f"{sum(' member.suspect ' in line for line in lines)} suspicions in the logs")
        check_none("no member was declared failed", [line for line in lines if " member.failed " in line])
        check_none("each host reaches every member directly",
                   [f"{host.name}: {name}" for host, view in lab.views().items()
                    for name, member in view.items() if member.get("reach") != "direct"][:5])

        viewer, other = lab.hosts[2], lab.hosts[4]
        lab.net.split(viewer, other)
        wait_for(lambda: usable(viewer) < HOSTS and about_web(changes()[viewer][watched[viewer]:]),
                 FORMATION_S, "a lookup and a watcher would have noticed a lost path")


run(scene([two_zones, conversion], hosts=HOSTS, families="4", cluster=False,
          conf="[service.web]\nport = 80\n"))
