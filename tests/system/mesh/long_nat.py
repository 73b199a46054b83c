#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A partial mesh through the timeouts of its NATs, outages of its hubs, and the change from a full mesh."""

import re
import time

from harness import check_none
import nat
from lab import BOUND_S, KITHD, run
from nat import (HOME, SHORT_TIMEOUT_S, STAR_HUBS, answers, events_and_queries, nat_scene, no_failure,
                 restart_each, status, stays_whole)

PAUSE_S = 5


def rest(lab):
    with no_failure(lab):
        stays_whole(lab, 3 * SHORT_TIMEOUT_S + 10)
        events_and_queries(lab)


def routers_reboot(lab):
    with no_failure(lab):
        for site in {host.site for host in lab.running() if not host.is_public}:
            site.forget_flows()
        stays_whole(lab, 15)
        events_and_queries(lab)


def laptop_moves_and_keeps_its_address(lab):
    laptop = lab.hosts[2]
    with no_failure(lab):
        laptop.enter(lab.hosts[4].site, laptop.number)
        answers(lab)
        status(lab)


def laptop_pauses(lab):
    laptop = lab.hosts[2]
    with no_failure(lab):
        laptop.pause()
        time.sleep(PAUSE_S)
        laptop.resume()
        lab.wait_seen(laptop, "alive", BOUND_S, f"a laptop is alive after a pause of {PAUSE_S} s")
        answers(lab)


def laptop_wakes_elsewhere(lab):
    laptop = lab.hosts[2]
    with no_failure(lab, laptop):
        laptop.pause()
        laptop.disconnect()
        lab.wait_seen(laptop, "failed", BOUND_S, "all notice that a laptop sleeps")
        laptop.enter(lab.hosts[5].site, 33)
        laptop.resume()
        lab.wait_all(BOUND_S, "it returns from another home")
        answers(lab)


def each_hub_dies(lab):
    for hub in lab.hosts[:2]:
        with no_failure(lab, hub):
            hub.disconnect()
            hub.kill()
            lab.wait_seen(hub, "failed", BOUND_S, f"all notice the death of {hub.name}")
            events_and_queries(lab)
            hub.reconnect()
            hub.start()
            lab.wait_all(BOUND_S, "it returns")
            stays_whole(lab, 25)
            answers(lab)
            status(lab)


def only_hub_is_away(lab):
    """The outage outlasts the NAT's flows, and the source addresses that members remember."""
    hub = lab.hosts[0]
    with no_failure(lab, hub):
        hub.disconnect()
        hub.kill()
        lab.wait_seen(hub, "failed", BOUND_S, "all notice the hub's death")
        stays_whole(lab, 70)
        hub.reconnect()
        hub.start()
        lab.wait_all(BOUND_S, "all find the hub again")
        stays_whole(lab, 25)
        answers(lab)
        status(lab)


def full_mesh(lab):
    """All hosts are in one network, except for the laptop h3, which does not run yet."""
    centre, laptop = lab.net.routed("192.0.2."), lab.hosts[2]
    servers = [host for host in lab.hosts if host is not laptop]
    laptop.enter(lab.net.home(HOME, has_random_ports=True), 3)
    for host in servers:
        host.enter(centre, host.index)
        host.settings, host.is_public = (), True
    nat.form(lab, servers, servers[:2])


def setting_comes_host_by_host(lab):
    with no_failure(lab):
        restart_each(lab, lab.running(), KITHD, nat.Member.settings)
        answers(lab)


def laptop_joins(lab):
    with no_failure(lab):
        lab.start(lab.hosts)
        lab.wait_all(BOUND_S, "a laptop joins")
        answers(lab)
        events_and_queries(lab)
        status(lab)


def back_to_a_full_mesh(lab):
    laptop = lab.hosts[2]
    with no_failure(lab):
        laptop.succeeds("the laptop leaves", "leave")
        laptop.end()
        restart_each(lab, lab.running(), KITHD, ())
        answers(lab)


def large_star(lab):
    nat.star(lab, KITHD)


def third_is_cut_off_and_returns(lab):
    lost = lab.hosts[-((len(lab.hosts) - STAR_HUBS) // 3):]
    others = [host for host in lab.hosts if host not in lost]
    before = nat.failures(lab)
    for host in lost:
        host.disconnect()
    lab.wait_seen(lost, "failed", BOUND_S, f"all others notice the loss of {len(lost)} branches", by=others)
    for host in lost:
        host.reconnect()
    lab.wait_all(2 * BOUND_S, "all see each other again")
    stays_whole(lab, 15)
    names = {host.name for host in others}
    check_none("the connected hosts declared none of each other failed",
               sorted(line for line in nat.failures(lab) - before
                      if line.split(":")[0] in names and re.search(r" node=(\S+)", line)[1] in names))


run(nat_scene([nat.homes_and_clouds, rest, routers_reboot, laptop_moves_and_keeps_its_address,
               laptop_pauses, laptop_wakes_elsewhere, each_hub_dies], hosts=7),
    nat_scene([nat.one_hub_and_ipv6, only_hub_is_away, nat.renewal, nat.key_rotation, nat.revocation],
              hosts=5),
    nat_scene([full_mesh, setting_comes_host_by_host, laptop_joins, back_to_a_full_mesh], hosts=6),
    nat_scene([large_star, third_is_cut_off_and_returns], hosts=STAR_HUBS + 100))
