#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A main site, offices of three and of two hosts, and a lone host work while some run 1.3.0 ($KITHD_OLD).

Zones of two or three hosts are groups of their own. 1.3.0 merges them with each other, or with the largest
zone while they have fewer than four hosts together. The two releases therefore disagree about the groups.
"""

import concurrent.futures
import time

from agents import Client
from compare_answers import enter
from lab import BOUND_S, becomes_true, check, figures, run, say, scene, wait_for
from sites import Cluster, Kith, Old, counters, deregister, offices, register

SIZES = 8, 3, 2, 1
RPC_PORT = 7373


def start(lab, is_old):
    class Program(Kith):
        @staticmethod
        def start(host):
            (Old if is_old(host) else Kith).start(host)

    cluster = Cluster(lab, Program, conf=f"[rpc]\nlisten = 127.0.0.1:{RPC_PORT}\n")
    lab.members = lab.hosts
    lab.net.shape(mbit=1, delay_ms=20)
    return cluster


def names(cluster, askers, service, instances):
    return all(cluster.resolve(host, service) == set(instances) for host in askers)


def sees_only(hosts):
    return all(Kith.alive(host) == {h.name for h in hosts} for host in hosts)


def is_cluster(cluster, hosts):
    """Whether these hosts see exactly each other, as members and in their answers."""
    return sees_only(hosts) and names(cluster, hosts, "web", hosts)


# ---- delivery


def connect(host):
    enter(host)
    return Client(RPC_PORT)


def send_event(sender, hosts):
    """Returns the seconds until the last host has the event, or None."""
    listeners = [connect(host) for host in hosts]
    for listener in listeners:
        assert listener.call("stream", Type="user") == ""
    began = time.monotonic()
    assert connect(sender).call("event", Name="note", Payload=sender.name) == ""

    def receives(listener):
        try:
            return listener.record()["Payload"] == sender.name
        except TimeoutError:
            return False

    with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
        return time.monotonic() - began if all(list(pool.map(receives, listeners))) else None


def deliver(cluster, when):
    """Each running host in turn registers, deregisters and sends an event."""
    hosts = cluster.lab.running()

    def change(action, host, instances):
        began = time.monotonic()
        action(host, "job")
        took = becomes_true(lambda: names(cluster, hosts, "job", instances), BOUND_S)
        return None if took is None else time.monotonic() - began

    rows = {host.name: (change(register, host, [host]), change(deregister, host, []),
                        send_event(host, hosts)) for host in hosts}
    for what, seconds in zip(("registration", "deregistration", "event"), zip(*rows.values())):
        if check(f"{when}: each host's {what} reaches all hosts", None not in seconds,
                 dict(zip(rows, seconds))):
            figures(f"    {what}", seconds)
            say("        by sender: " + " ".join(f"{name} {s:.2f}" for name, s in zip(rows, seconds)))


# ---- faults


def lose(cluster, victims, what, is_dark=False):
    """Kills the daemons. A dark office also sends no ICMP errors."""
    lab = cluster.lab
    others = [host for host in lab.hosts if host not in victims]
    before = counters(others, "members_failed")
    if is_dark:
        lab.net.cut(victims)
    for host in victims:
        host.kill()
    wait_for(lambda: is_cluster(cluster, others), BOUND_S, f"{what}: all others detect it")
    if is_dark:
        deliver(cluster, what)
    failures = (counters(others, "members_failed") - before)["members_failed"]
    check(f"{what}: no other member fails", failures == len(others) * len(victims), failures)
    lab.net.heal()
    cluster.start(victims)
    wait_for(lambda: is_cluster(cluster, lab.hosts), BOUND_S, f"{what}: all see all after the restart")


def cut(cluster):
    """Cuts all uplinks. Each site replaces an instance meanwhile."""
    lab = cluster.lab
    first, last = ([site[i] for site in cluster.sites] for i in (0, -1))
    for host in first:
        register(host, "blue")
    wait_for(lambda: names(cluster, lab.hosts, "blue", first), BOUND_S, "each site has an instance")
    for site in cluster.sites:
        lab.net.split(site, [host for host in lab.hosts if host not in site])
    began = time.monotonic()
    for site in cluster.sites:
        took = becomes_true(lambda: sees_only(site), 2 * BOUND_S)
        if check(f"all uplinks are cut: the site of {len(site)} sees only itself", took is not None):
            say(f"    by {time.monotonic() - began:.1f} s")
    for old, new in zip(first, last):
        deregister(old, "blue")
        register(new, "green")
    lab.net.heal()
    wait_for(lambda: is_cluster(cluster, lab.hosts) and names(cluster, lab.hosts, "blue", [])
             and names(cluster, lab.hosts, "green", last),
             BOUND_S, "the uplinks return: all see all, and the changes of every site")


def work(lab, is_old):
    cluster = start(lab, is_old)
    main, three, two, lone = cluster.sites
    deliver(cluster, "at rest")
    check("no member has failed", counters(lab.hosts, "members_failed")["members_failed"] == 0)
    for host in (*main[-2:], three[0], two[0], *lone):
        lose(cluster, [host], f"{'old' if is_old(host) else 'new'} {host.name} is killed")
    lose(cluster, three, "the office of three is dark", is_dark=True)
    lose(cluster, two, "the office of two is dark", is_dark=True)
    cut(cluster)
    deliver(cluster, "after the cut")


def both_in_each_site(lab):
    """LAB_SEED decides whether the odd or the even hosts are old, and so the lone host's release."""
    work(lab, lambda host: (host.index + lab.seed) % 2 == 0)


def old_offices(lab):
    work(lab, lambda host: host.index > SIZES[0])


def old_main_site(lab):
    work(lab, lambda host: host.index <= SIZES[0])


run(*(scene([story], **offices(*SIZES)) for story in (both_in_each_site, old_offices, old_main_site)))
