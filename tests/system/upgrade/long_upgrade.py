#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Upgrades a cluster of $OLD_KITHD host by host, and downgrades it again, under DNS lookups.

Every lookup must list every instance, and all hosts must be healthy after each step.
A host is not asked while its own kithd is down.
"""

import ctypes
import os
import socket
from concurrent.futures import ThreadPoolExecutor

import harness  # noqa: F401
import lab as programs
from lab import BOUND_S, becomes_true, check, run, scene

NEW, OLD = programs.KITHD, os.environ["OLD_KITHD"]
programs.KITH, programs.KITHD = os.environ["OLD_KITH"], OLD
QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\4kith\10internal\0\0\1\0\1"
ROUNDS = 3  # probe rounds of each restarted host before the next one stops


def dns_socket(host):
    """Enters the host's namespace, so call it in a thread of its own."""
    with open(host.namespace, "rb") as namespace:
        assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
    client = socket.socket(type=socket.SOCK_DGRAM)
    client.settimeout(BOUND_S)
    client.connect(("127.0.0.1", 5486))
    return client


class Lookups:
    def __init__(self, hosts):
        with ThreadPoolExecutor(1) as thread:
            self.sockets = dict(zip(hosts, thread.map(dns_socket, hosts)))
        self.count, self.failures = 0, []

    def missing(self, viewer):
        self.sockets[viewer].send(QUERY)
        answer = self.sockets[viewer].recv(4096)
        return [host.name for host in self.sockets if socket.inet_aton(host.address()) not in answer]

    def until(self, condition, down=None):
        def step():
            for viewer in list(self.sockets.keys() - {down}) * 10:
                self.count += 1
                if missing := self.missing(viewer):
                    self.failures.append(f"{viewer.name} lacks {missing}")
            return condition()

        assert becomes_true(step, BOUND_S) is not None


def replace(lab, host, lookups):
    host.process.terminate()
    lookups.until(lambda: host.process.poll() is not None, down=host)
    assert host.end() == 0
    host.start()
    lookups.until(lambda: host.name in lab.views([host])[host], down=host)
    lookups.until(lambda: host.stats("node.rounds") >= ROUNDS and lab.all_see_all())
    states = {other.name: other.kith("status")["state"] for other in lab.hosts}
    check(f"after {host.name}, all hosts are healthy", set(states.values()) == {"healthy"}, states)


def upgrade_and_back(lab):
    lookups = Lookups(lab.hosts)
    for host in lab.hosts:
        assert host.kith("register", "web:80")["ok"]
    assert becomes_true(lambda: not any(map(lookups.missing, lab.hosts)), BOUND_S) is not None
    # An old snapshot from before the first answered probe has no date, so its host would not be ready.
    lookups.until(lambda: all(host.stats("node.rounds") >= ROUNDS for host in lab.hosts))
    for name, kithd in ("upgrade", NEW), ("downgrade", OLD):
        programs.KITHD = kithd
        lookups.count, lookups.failures = 0, []
        for host in lab.hosts:
            replace(lab, host, lookups)
        check(f"{name}: {len(lookups.failures)} of {lookups.count} lookups fail", not lookups.failures,
              "\n".join(sorted(set(lookups.failures))))
    logs = "\n".join(host.log_tail(10000) for host in lab.hosts)
    check("no member failed and no file was ignored",
          not any(word in logs for word in ("member.failed", "file.ignored", "kept.refused")), logs)


run(scene([upgrade_and_back], hosts=5))
