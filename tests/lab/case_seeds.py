#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Hosts with a common seed name become one cluster, however the name changes."""

from datacenter import SEED_NAME, NameServer, problems, start
from lab import BOUND_S, check, run, scene, wait_for


def islands(lab):
    *hosts, server = lab.hosts
    lab.admit(hosts, [SEED_NAME])
    with NameServer(lab, server) as dns:
        dns.use("127.0.0.1")
        for host in hosts:
            start(host)
        wait_for(lambda: "resolve.failed" in hosts[1].log_tail(), BOUND_S, "the name does not resolve")
        check("the host is degraded, and names the seed", hosts[1].kith("status")["state"] == "degraded"
              and SEED_NAME in problems(hosts[1])["seed_unresolved"]["message"])
        check("two islands form", all(hosts[i].kith("join", hosts[i + 1].seed())["ok"] for i in (0, 2)))
        dns.publish(hosts)
        dns.use(server.address())
        lab.start(hosts)
        lab.wait_all(30, "they merge once resolv.conf names a server")


def join_by_name(lab):
    first, second, server = lab.hosts
    lab.admit([first, second], ["127.0.0.1"])
    with NameServer(lab, server) as dns:
        start(first)
        start(second)
        check("kith join reports an empty name", not first.kith("join", SEED_NAME)["ok"])
        dns.publish([first, second])
        lab.start([first, second])
        lab.wait_all(30, "kithd follows the name, and the second host leaves loopback")
        check("a name that lists the host itself can be joined", second.kith("join", SEED_NAME)["ok"])


run(scene([islands], hosts=5, cluster=False), scene([join_by_name], hosts=3, cluster=False))
