#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The status of a partial mesh explains a missing public address, and its hints cure the fault."""

import json
import re
from pathlib import Path

import harness  # noqa: F401
from internet import Computer, Internet
from lab import BOUND_S, PORT, check, run, scene, until, wait_for
from networks.wiring import inside, nft

PRIVATE, PUBLIC, HOME = "10.1.0.", "198.51.100.", "192.168.1."
WEB = ("[service.web]", "port = 80")
AT_ONCE_S = 5  # less than the shortest gap between two tests of an address


def configure(host, *lines):
    host.conf = host.state + ".conf"
    Path(host.conf).write_text("\n".join(["[network]", "mesh = partial", *lines, ""]), encoding="ascii")


def problem(host, code):
    return next((each for each in host.kith("status").get("problems", []) if each["code"] == code), {})


def public(host):
    return f"{PUBLIC}{host.number}"


def names(asker, server):
    return f'"{public(server)}"' in json.dumps(asker.kith("dns", "web.service", "A"))


def close_firewall(host, hub):
    """It refuses the hub's connections, so that each call-back counts as one packet."""
    with inside(host.namespace):
        nft("filter", "input", "iif lo accept", "ct state established,related accept",
            f"ip saddr {hub.address()} tcp dport {PORT} counter reject with tcp reset", "drop")


def refused_calls(host):
    return int(re.search(r"counter packets (\d+)", host.run("nft", "list", "ruleset"))[1])


def firewall_opens_late(lab):
    """After its second test, the metered server waits an hour, so only the reload can end its wait."""
    hub, plain, metered, laptop, sleeper = lab.hosts
    servers, cloud, home = (plain, metered), lab.net.cloud(PRIVATE, PUBLIC), lab.net.home(HOME)
    for host, site in zip(lab.hosts, (lab.net.routed("192.0.2."), cloud, cloud, home, home)):
        host.enter(site, host.index)
    configure(hub)
    configure(plain, *WEB)
    configure(metered, "metered = yes", *WEB)
    configure(laptop)
    configure(sleeper, "[node]", "absence = sleep", *WEB)
    for server in servers:
        close_firewall(server, hub)
    lab.admit(lab.hosts)
    lab.start(lab.hosts)
    until(lab.all_see_all)
    until(lambda: all(refused_calls(server) >= 2 for server in servers))

    for server in servers:
        note = problem(server, "behind_nat")
        check(f"the status of {server.name} names its closed public address and port",
              f"{public(server)}:{PORT}" in note.get("message", ""), note)
        check("its hint names the reload", "kith reload" in note.get("hint", ""), note)
        check("the note does not degrade the status", server.kith("status")["state"] == "healthy")
        check("the answers omit the server", not names(hub, server))
    check("a laptop without services has no such note", not problem(laptop, "behind_nat"))
    check("nor has a laptop that may sleep, despite its service", not problem(sleeper, "behind_nat"))

    for server in servers:
        server.run("nft", "flush", "ruleset")
    wait_for(lambda: names(hub, plain), BOUND_S, "a server enters the answers once its firewall opens")
    check("a metered server still waits", not names(hub, metered))
    metered.kith("reload")
    wait_for(lambda: names(hub, metered), AT_ONCE_S, "it enters the answers at once after kith reload")
    wait_for(lambda: not any(problem(server, "behind_nat") for server in servers), BOUND_S,
             "then neither server has the note")


def split_dns(lab):
    """The private seeds of the cloud's hosts stand for names that resolve differently there."""
    first, second, laptop = lab.hosts
    hubs, cloud = (first, second), lab.net.cloud(PRIVATE, PUBLIC)
    for hub in hubs:
        hub.enter(cloud, hub.index)
        hub.allow_hairpin()
    laptop.enter(lab.net.home(HOME), laptop.index)
    seeds = ["[cluster]", *(f"seed = {hub.address()}" for hub in hubs)]
    for hub in hubs:
        configure(hub, *WEB, *seeds)
    configure(laptop, "[cluster]", f"seed = {public(first)}")
    lab.admit(lab.hosts, [hub.seed() for hub in hubs])
    lab.start(hubs)
    until(lab.all_see_all)
    lab.start(lab.hosts)
    until(lambda: problem(laptop, "seed_unadvertised"))
    hint = problem(laptop, "seed_unadvertised")["hint"]
    check("the hint for a seed that lacks its dialled address names cluster.seed",
          f"add {public(first)}:{PORT} to cluster.seed" in hint, hint)

    first.stop()
    configure(first, *WEB, *seeds, f"seed = {public(first)}:{PORT}")
    first.start()
    wait_for(lambda: names(laptop, first) and not problem(laptop, "seed_unadvertised"), BOUND_S,
             "after that change the laptop gets the hub's public address, and the problem ends")
    lab.wait_all(BOUND_S, "and the other hub is not isolated")


run(*(scene([story], hosts=hosts, cluster=False, network=Internet, host=Computer)
      for story, hosts in ((firewall_opens_late, 5), (split_dns, 3))))
