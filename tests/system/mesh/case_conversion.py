#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""One command converts a running full mesh of two zones, which a laptop behind NAT has joined."""

from harness import check_none
import nat
from lab import BOUND_S, KITHD, check, run, until, wait_for
from nat import HOME, nat_scene, no_failure

CURE = "kith authority seeds --mesh partial"


def is_partial(host):
    return any("reach" in member for member in host.kith("members").get("members", ()))


def servers_and_a_laptop(lab):
    """h1 and h2 are the seeds, and h3 is the laptop. No host has a setting."""
    east, west, laptop = lab.net.routed("192.0.2."), lab.net.routed("198.51.100."), lab.hosts[2]
    servers = [host for host in lab.hosts if host is not laptop]
    zones = {laptop: "home"}
    laptop.enter(lab.net.home(HOME, has_random_ports=True), 3)
    laptop.settings = ()
    for host, (site, zone) in zip(servers, [(east, "east"), (west, "west")] * 2):
        host.enter(site, host.index)
        host.settings, host.is_public, zones[host] = (), True, zone
    nat.form(lab, servers, servers[:2], zones=zones)


def conversion(lab):
    laptop, servers = lab.hosts[2], lab.running()
    laptop.start()
    lab.members = lab.hosts
    for host in laptop, servers[-1]:
        wait_for(lambda: CURE in host.command("status").stdout, BOUND_S,
                 f"the status of {host.name} names the command")
    servers[-1].succeeds("the command succeeds on a server that is no seed",
                         *CURE.split()[1:], "-a", lab.authority)
    lab.wait_all(BOUND_S, "all see the laptop, and it sees all")
    check("every host has a partial mesh", all(map(is_partial, lab.hosts)))
    check_none("no server has declared another failed",
               [line for line in lab.convicted(laptop) if not line.startswith(laptop.name)])
    with no_failure(lab):
        nat.answers(lab)
        nat.events_and_queries(lab)
        nat.status(lab)


def all_crash(lab):
    for host in lab.hosts:
        host.kill()
    for host in lab.hosts:
        host.start()
        until(lambda: host.kith("members").get("members"))
        check(f"{host.name} starts with a partial mesh", is_partial(host))
        host.kill()
    lab.start(lab.hosts)
    lab.wait_all(BOUND_S, "all return")
    nat.answers(lab)


def way_back(lab):
    laptop = lab.hosts[2]
    with no_failure(lab):
        laptop.succeeds("the laptop leaves", "leave")
        laptop.end()
        lab.hosts[0].succeeds("the authority file drops its list",
                              "authority", "seeds", "--mesh", "full", "-a", lab.authority)
        nat.restart_each(lab, lab.running(), KITHD, ("network.mesh=full",))
        check("every host has a full mesh", not any(map(is_partial, lab.running())))
        nat.answers(lab)


run(nat_scene([servers_and_a_laptop, conversion, all_crash, way_back], hosts=5))
