#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A host that has moved keeps no stale private addresses, and one that has stayed keeps them.

h1 and h2 are the servers of an office, and h3 is a laptop. A cafe has the same private range.
"""

from pathlib import Path

import harness  # noqa: F401
from internet import Internet
from lab import BOUND_S, becomes_true, check, run, scene, until, wait_for
from nat import HOME, HOME_6, Member, form

CONF = "[timing]\nprobe-interval = 300ms\nprobe-timeout = 100ms\nrelay-timeout = 150ms\n"
STALE, CURRENT = {"h1": True, "h2": True}, {"h1": False, "h2": False}
CALM_S = 2  # kithd follows its addresses within that time


class FullMember(Member):
    settings = ()


def answer(host):
    """Returns whether each host's instance in the answer is stale."""
    rows = host.kith("services", "web").get("services", [])
    return {row["node"]: row.get("stale", False) for row in rows}


def is_alone(host):
    return [m["state"] for m in host.kith("members").get("members", [])].count("failed") == 2


def expect(host, wanted, claim):
    until(lambda: is_alone(host))
    wait_for(lambda: answer(host) == wanted, BOUND_S, claim)
    check("and that lasts", becomes_true(lambda: answer(host) != wanted, CALM_S) is None, answer(host))


def return_to_office(lab):
    laptop = lab.hosts[2]
    home = Path(laptop.state, "home")
    laptop.enter(lab.office, 30)
    until(lambda: answer(laptop) == CURRENT)
    until(lambda: home.exists() and home.read_text("ascii").strip() == laptop.address("4"))


def office(lab):
    *servers, laptop = lab.hosts
    lab.office, lab.cafe = lab.net.home(HOME, HOME_6), lab.net.home(HOME)
    for host in lab.hosts:
        host.enter(lab.office, host.index)
    form(lab, lab.hosts, servers, [host.seed("4") for host in servers])
    for host in servers:
        host.kith("register", "web:80")
    wait_for(lambda: answer(laptop) == CURRENT, BOUND_S, "the laptop finds both servers")
    return_to_office(lab)


def stays(lab):
    laptop = lab.hosts[2]
    laptop.disconnect()
    expect(laptop, STALE, "a host that has a new lease since its start keeps its answers")
    laptop.run("ip", "addr", "add", f"{HOME_6}99/64", "dev", "kith0", "nodad")
    laptop.run("ip", "addr", "del", f"{HOME_6}30/64", "dev", "kith0")
    expect(laptop, STALE, "also with another IPv6 address")
    laptop.stop()
    laptop.run("ip", "-4", "addr", "flush", "dev", "kith0")
    laptop.start()
    expect(laptop, STALE, "and while it waits for its lease after a restart")
    laptop.run("ip", "addr", "add", f"{HOME}30/24", "dev", "kith0")
    expect(laptop, STALE, "and with that lease")
    return_to_office(lab)


def moves(lab):
    laptop = lab.hosts[2]
    laptop.enter(lab.cafe, 77)
    expect(laptop, {}, "in the cafe, the laptop names no server")
    laptop.stop()
    laptop.start()
    expect(laptop, {}, "nor does it after a restart there")
    return_to_office(lab)


def moves_while_off(lab):
    laptop = lab.hosts[2]
    laptop.stop()
    laptop.enter(lab.cafe, 77)
    laptop.start()
    expect(laptop, {}, "a laptop that boots in the cafe names no server")
    return_to_office(lab)


run(scene([office, stays, moves, moves_while_off], hosts=3, cluster=False, network=Internet,
          host=FullMember, conf=CONF),
    scene([office, moves, moves_while_off], hosts=3, cluster=False, network=Internet, host=Member,
          conf=CONF))
