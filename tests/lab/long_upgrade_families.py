#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Upgrades a dual-stack cluster of 1.3.0 ($OLD_KITHD) host by host, under steady requests.

1.3.0 puts IPv6 first and always gives both families. Each pair of client and server that worked then
must work throughout. An answer that lacks an instance counts as a failed request, as it would be for a
service of one instance. The exception is an instance that missed a probe on a loaded machine, because
kithd never omits the last instance for that.

A host's clients pause from the stop of its kithd to the first answer.
"""

import collections
import os
import threading

import lab as programs
from lab import BOUND_S, becomes_true, check, run, say, scene, skip, wait_for
from networks import answers
from networks.job import until
from networks.web import IPV6_ONLY, Server, fetch
from networks.wiring import isolate

NEW, OLD = programs.KITHD, os.environ["OLD_KITHD"]
programs.KITH = os.environ["OLD_KITH"]
PORT = 8080
ROUNDS = 3  # probe rounds of each restarted host before the next one stops
GAP_S = 0.02  # between the lookups of one host
FIRST_ADDRESS = [answers.native_services, answers.consul_health, answers.prometheus_services,
                 answers.kith_pick]
GETADDRINFO = [] if answers.why_no_nss() else [answers.getaddrinfo]


def first_addresses(lookup, host):
    """Returns the first address of each instance, or all addresses if the answer names no members."""
    first = {}
    for target in lookup(host):
        first.setdefault(target.node or target.address, target.address)
    return list(first.values())


class Client:
    """Sends the requests of one host."""

    def __init__(self, lab, host, lookups):
        self.host, self.lookups, self.names = host, lookups, {h.name for h in lab.hosts}
        self.release, self.count, self.doubts, self.failures = "old", 0, 0, []
        self.stopping, self.thread = threading.Event(), None

    def silent(self):
        return {row["node"] for row in answers.api(self.host, "/kith/v1/services").get("silent", [])}

    def request(self, lookup):
        silent = self.silent()
        addresses = first_addresses(lookup, self.host)
        silent |= self.silent()
        self.doubts += bool(silent)
        reached = [fetch(self.host, address, PORT) for address in addresses]
        self.count += len(reached)
        # A caller of getaddrinfo needs the later addresses only if the first fails.
        used = addresses[:1] if lookup is answers.getaddrinfo else addresses
        dead = [f"{address} leads to {name}" for address, name in zip(used, reached)
                if name not in self.names]
        return dead or [f"{name} is missing" for name in self.names - set(reached) - silent]

    def work(self):
        while not self.stopping.is_set():
            for lookup in self.lookups:
                try:
                    faults = self.request(lookup)
                except Exception as error:  # the thread must not end unnoticed
                    faults = [repr(error)]
                self.failures += [f"{lookup.__name__} on {self.release} {self.host.name}: {fault}"
                                  for fault in faults]
                self.stopping.wait(GAP_S)

    def start(self):
        until(answers.a_records, self.host, gap_s=0.002)
        self.stopping.clear()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()

    def stop(self):
        self.stopping.set()
        self.thread.join()


def require(condition):
    assert becomes_true(condition, BOUND_S) is not None


def families(lab, table):
    """Returns every order of families that any host gives for a row of the table, such as "46"."""
    return {"".join("4" if "." in address else "6" for address in row["addrs"])
            for host in lab.hosts for row in answers.api(host, f"/kith/v1/{table}")[table]}


def start_old_cluster(lab, address):
    programs.KITHD = OLD
    lab.admit(lab.hosts)
    lab.start(lab.hosts)
    require(lab.all_see_all)
    for host in lab.hosts:
        Server(host, host.name, address, PORT)
        target = f"[::1]:{PORT}" if address == IPV6_ONLY else str(PORT)
        checked = ["--check-tcp", target] if host.index % 2 else []
        assert host.kith("register", f"web:{PORT}", *checked)["ok"]
    require(lambda: all(host.stats("node.rounds") >= ROUNDS for host in lab.hosts))
    require(lambda: all(len(list(answers.a_records(host))) == len(lab.hosts) for host in lab.hosts))
    check("the old cluster puts IPv6 first", families(lab, "services") == {"64"})


def upgrade(lab, address, lookups, final):
    isolate()
    start_old_cluster(lab, address)
    programs.KITHD = NEW
    clients = [Client(lab, host, lookups) for host in lab.hosts]
    for client in clients:
        client.start()
    try:
        for client in clients:
            client.stop()
            assert client.host.stop() == 0
            client.host.start()
            client.release = "new"
            client.start()
            require(lambda: client.host.stats("node.rounds") >= ROUNDS and lab.all_see_all())
        wait_for(lambda: families(lab, "members") == {"46"}, BOUND_S, "the members end with IPv4 first")
        wait_for(lambda: families(lab, "services") == {final}, BOUND_S,
                 f"the instances end with the families '{final}'")
    finally:
        for client in clients:
            client.stop()
    failures = collections.Counter(failure for client in clients for failure in client.failures)
    total = sum(client.count for client in clients)
    check(f"{sum(failures.values())} of {total} requests to servers on {address} fail",
          not failures, "\n".join(f"{count} times: {failure}" for failure, count in failures.items()))
    say(f"    {sum(client.doubts for client in clients)} lookups followed a missed probe")


def dual_stack_servers(lab):
    if reason := answers.why_no_nss():
        skip("requests through getaddrinfo", reason)
    upgrade(lab, "::", [answers.aaaa_records, answers.a_records, *FIRST_ADDRESS, *GETADDRINFO], "46")


def ipv6_servers(lab):
    upgrade(lab, IPV6_ONLY, [*FIRST_ADDRESS, answers.aaaa_records, *GETADDRINFO], "6")


def ipv4_servers(lab):
    upgrade(lab, "0.0.0.0", [answers.a_records], "4")


run(*(scene([story], cluster=False) for story in (dual_stack_servers, ipv6_servers, ipv4_servers)))
