#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A sharded cache of embedded members, without any kithd: connected members agree on every key."""

import json
import shutil
import subprocess
from pathlib import Path

from harness import skip_all
from agents import build, kith
from lab import BOUND_S, BUILD, check, run, say, scene, wait_for

RETURNS_TO_QUARANTINE = 4


class Cache:
    """Runs cache.c on the hosts of a lab."""

    def __init__(self, lab):
        self.hosts, self.program = lab.hosts, build(lab, "tests/system/services/cache.c")
        self.ticket = Path(lab.directory.name, "ticket")
        authority = ("--authority", Path(lab.directory.name, "cache.authority"))
        kith("init", "cache", "--no-member", *authority, *(f"--seed={h.seed()}" for h in self.hosts),
             check=True)
        self.ticket.touch(0o600)
        self.ticket.write_text(kith("ticket", "--name", "h*", *authority, check=True).stdout)

    def start(self, host):
        with open(host.log, "wb") as log:
            host.process = host.spawn(self.program, self.ticket, host.state, host.name,
                                      stdin=subprocess.PIPE, stdout=log, stderr=log)


def lines(host):
    """Returns the complete lines of the member's present run."""
    return Path(host.log).read_text().split("\n")[:-1]


def view(host):
    views = [line for line in lines(host) if line.startswith("{")]
    return json.loads(views[-1]) if views else {"id": "", "informed": 0, "quarantined": 0, "owners": []}


def restarts(hosts):
    return [line for host in hosts for line in lines(host) if line.endswith(" restarted")]


def agree(hosts):
    """Returns whether these members give each key the same owner, and share all keys among themselves."""
    views = [view(host) for host in hosts]
    instances = {f"{v['id']} {host.address()}:11211" for host, v in zip(hosts, views)}
    return all(v["owners"] == views[0]["owners"] for v in views) and set(views[0]["owners"]) == instances


def wait_agreed(hosts, claim):
    if wait_for(lambda: agree(hosts), BOUND_S, claim) is None:
        for host in hosts:
            say(f"--- {host.name}\n{host.log_tail(8)}")


def cold_start(cache):
    for host in cache.hosts:
        cache.start(host)
    wait_agreed(cache.hosts, "after a cold start, all agree")
    wait_for(lambda: all(view(host)["informed"] and " informed" in lines(host) for host in cache.hosts),
             BOUND_S, "all are informed, and have an event for that")


def quick_restart(cache):
    victim, *peers = cache.hosts
    owners = view(victim)["owners"]
    victim.kill()
    cache.start(victim)
    wait_for(lambda: all(f"{victim.name} restarted" in lines(peer) for peer in peers), BOUND_S,
             "a crash with a quick restart gives each peer an event")
    wait_agreed(cache.hosts, "all agree again")
    check("every key has its former owner", view(victim)["owners"] == owners)


def crash_loop(cache):
    *peers, victim = cache.hosts
    for crash in range(1, RETURNS_TO_QUARANTINE + 1):
        victim.kill()
        wait_agreed(peers, f"crash {crash}: the peers take over the keys")
        cache.start(victim)
        wait_agreed(cache.hosts, f"return {crash}: all agree")
    check("the peers have quarantined the member", all(view(peer)["quarantined"] for peer in peers))
    check("they got an event for each restart",
          all(lines(peer).count(f"{victim.name} restarted") == RETURNS_TO_QUARANTINE for peer in peers))


def partition(cache, net):
    """The member that is cut off is still quarantined, so its peers get no event."""
    *peers, lone = cache.hosts
    before = restarts(cache.hosts)
    net.cut(lone)
    wait_agreed(peers, "in a partition, the larger side shares all keys")
    wait_agreed([lone], "and the other side owns them too")
    net.heal()
    wait_agreed(cache.hosts, "after the partition, all agree")
    check("the partition is not reported as a restart", restarts(cache.hosts) == before)


def replacement(cache):
    """The old container announces a restart, but a new identity takes its name and address."""
    host = cache.hosts[1]
    host.process.stdin.close()
    host.end()
    shutil.rmtree(host.state)
    cache.start(host)
    wait_agreed(cache.hosts, "after a replacement, all agree, and the old member owns no key")


def sharded_cache(lab):
    cache = Cache(lab)
    cold_start(cache)
    quick_restart(cache)
    crash_loop(cache)
    partition(cache, lab.net)
    replacement(cache)


if Path(BUILD, ".libs/libkith.so").exists():
    run(scene([sharded_cache], hosts=3, families="4", cluster=False))
skip_all("by design: no shared library was built")
