#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Signed hubs over IPv6, with loss. case_networks_page.py has them behind NAT."""

import os

import harness  # noqa: F401
from lab import BOUND_S, KITH, check, run, scene, wait_for


def ten_hosts_change_their_hubs(lab):
    old, new = lab.hosts[:2], lab.hosts[2:4]
    authority = ("--authority", os.path.join(lab.directory.name, "prod.authority"))
    old[0].run(KITH, "init", "prod", "--no-member", "--mesh", "partial", *authority,
               *(word for hub in old for word in ("--seed", hub.seed())))
    for host in lab.hosts:
        host.run(KITH, "join", "-", "--state", host.state,
                 input=host.kith("admit", host.name, *authority)["join_file"])
    lab.start(lab.hosts)
    lab.wait_all(BOUND_S, "all see all")
    lab.net.loss(5)
    result = lab.hosts[-1].kith("authority", "seeds", *(hub.seed() for hub in new), *authority)
    check("all follow at 5 % loss", result["former_hubs_may_stop"], result)
    wanted = {address for hub in new for address in hub.kith("status")["self"]["addrs"]}
    wait_for(lambda: all({seed["addr"] for seed in host.kith("status")["seeds"]} == wanted
                         for host in lab.hosts), BOUND_S, "all drop the old hubs")
    check("nobody has failed", not lab.failures(), lab.failures())


run(scene([ten_hosts_change_their_hubs], hosts=10, families="6", cluster=False))
