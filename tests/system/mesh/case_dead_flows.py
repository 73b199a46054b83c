#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A NAT keeps a flow that leads nowhere, and kith's own datagrams keep that flow alive.

kith leaves the flow through a spare port. If that fails in a full mesh, a hint deletes the flow.
"""

import os
import re
import shutil
from pathlib import Path

from harness import skip, skip_all
import nat
from agents import SOURCE, build
from lab import BOUND_S, BUILD, PORT, check, run, until, wait_for
from nat import HOME, nat_scene, wait_none
from networks.wiring import ip

INNER = "10.88.0."


def publish(container, number):
    """Gives the container this inner address, and forwards the engine's port to it."""
    container.enter(container.site, number)
    container.site.translate("prerouting", "fib daddr type local meta l4proto { tcp, udp } "
                             f"th dport {PORT} dnat to {container.address()}")


def contain(lab, host):
    """Puts the host behind a container engine's NAT, and returns its outer address."""
    engine = lab.net.routed(INNER)
    ip(f"route del {INNER}0/24")
    engine.translate("postrouting", "oifname wan masquerade")
    host.enter(engine, 2)
    publish(host, 2)
    outer = engine.outer(INNER)
    host.settings += (f"network.advertise={outer}",)
    host.is_public = True
    return outer


def returns_elsewhere(container):
    container.stop()
    publish(container, container.number + 1)
    container.start()


def reaches(host):
    return {m["name"]: m.get("reach") for m in host.kith("members").get("members", [])}


def problem(host, code):
    return next((p for p in host.kith("status").get("problems", []) if p["code"] == code), None)


def wait_pings(hub, laptops, claim):
    """A member that has only TCP can be alive too."""
    wait_none(lambda: [h.name for h in laptops if reaches(hub).get(h.name) != "nat" or
                       "direct no answer" in hub.command("ping", h.name).stdout], claim)


# ---- a hub in a container


def contained_hub(lab):
    hub, *laptops = lab.hosts
    outer = contain(lab, hub)
    for laptop in laptops:
        laptop.enter(lab.net.home(HOME), laptop.index)
    nat.form(lab, lab.hosts[:-1], [hub], [outer])


def container_of_the_hub_returns(lab):
    hub, laptop, agent = lab.hosts
    laptops = [laptop]
    if Path(BUILD, ".libs/libkith.so").exists():
        laptops.append(agent)
        agent.launch(build(lab, "tests/support/nat_member.c"), agent.state)
    else:
        skip("an embedded member", "by design: no shared library was built")
    wait_pings(hub, laptops, "the hub reaches a kithd and an embedded member")
    for time in "once", "again, while the members use their spare ports":
        returns_elsewhere(hub)
        wait_pings(hub, laptops, f"both are back after the hub has moved {time}")
    if agent.process is not None:
        agent.kill()
    lab.wait_all(BOUND_S, "and the two daemons see each other")


def host_of_the_hub_reboots(lab):
    """Datagrams from both ports arrive before the engine has its rules."""
    hub, laptop, _ = lab.hosts
    hub.kill()
    hub.site.translate("prerouting")
    hub.site.run("conntrack", "-F")
    until(lambda: hub.site.run("conntrack", "-L", "-p", "udp").count(f"src={laptop.site.outer(HOME)} ") > 1)
    publish(hub, hub.number)
    hub.start()
    wait_pings(hub, [laptop], "the laptop is back")


# ---- routers


def two_homes(lab):
    hub, *laptops = lab.hosts
    hub.enter(lab.net.routed("192.0.2."), 1)
    for laptop in laptops:
        laptop.enter(lab.net.home(HOME), laptop.index)
        laptop.site.translate("postrouting", f"oifname wan snat to {laptop.site.outer(HOME)}")
    nat.form(lab, lab.hosts, [hub])
    wait_pings(hub, laptops, "the hub reaches both laptops")


def router_changes_its_uplink(lab):
    hub, laptop, _ = lab.hosts
    old = laptop.site.outer(HOME)
    laptop.site.run("ip", "addr", "add", f"{old}0/24", "dev", "wan")
    laptop.site.translate("postrouting", f"oifname wan snat to {old}0")
    hub.site.filter(f"ip saddr {old} drop", f"ip daddr {old} drop")
    wait_pings(hub, [laptop], "the laptop is back on the new uplink")
    nat.status(lab)


def only_hub_is_out_of_reach(lab):
    hub, _, laptop = lab.hosts
    laptop.site.run("nft", "insert rule inet lab filter_forward meta l4proto udp drop")
    wait_for(lambda: (found := problem(laptop, "udp_blocked")) and found["note"], BOUND_S,
             "a laptop without UDP reports its fallback as a note")
    laptop.site.run("nft", "insert rule inet lab filter_forward meta l4proto tcp drop")
    lab.wait_seen(laptop, "failed", BOUND_S, "the hub loses it without TCP", by=[hub])
    lab.wait_seen(hub, "failed", BOUND_S, "it loses the hub", by=[laptop])
    check("and is not healthy", laptop.command("status").returncode != 0)


def box_boots_before_its_router(lab):
    """The router forwards before it translates. So the box's datagrams arrive, and no answer returns."""
    hub, server, box = lab.hosts
    hub.enter(lab.net.routed("192.0.2."), 1)
    server.enter(hub.site, 2)
    server.is_public = True
    box.enter(lab.net.home(HOME), 3)
    nat.form(lab, [hub, server], [hub])
    lab.members = lab.hosts
    for story in "which it has never reached", "after a power cut, behind a provider's filter":
        box.site.translate("postrouting", f"meta l4proto udp snat to {box.address()}")
        box.site.run("conntrack", "-F")
        box.start()
        until(lambda: reaches(box).get(server.name) in ("relayed", "none") and
              f"dst={server.address()} " in box.site.run("conntrack", "-L", "-p", "udp"))
        box.site.translate("postrouting")
        wait_for(lambda: box.named() == {host.name for host in lab.hosts}, BOUND_S,
                 f"the box finds its hub and a server, {story}")
        lab.wait_all(BOUND_S, "and all see each other")
        isolations = Path(box.log).read_text().count("node.isolated")
        lab.wait_rounds(4, BOUND_S, "the probes go on")
        check("without a relapse", Path(box.log).read_text().count("node.isolated") == isolations)
        box.stop()
        hub.site.filter(f"ip saddr {box.address()} drop")


# ---- public peers


def public_peers(lab):
    """h1 is the seed, and h3 is a container. h2 has the rules of `ufw allow 5484`."""
    seed, server, container = lab.hosts
    for host in seed, server:
        host.enter(lab.net.routed(f"192.0.{host.index + 1}."), 1)
        host.is_public = True
    server.site.filter("ct state established,related accept",
                       f"meta l4proto {{ tcp, udp }} th dport {PORT} accept", "iifname wan drop")
    contain(lab, container)
    nat.form(lab, lab.hosts, [seed])
    nat.answers(lab)


def is_direct(lab):
    return all(set(reaches(host).values()) == {"direct"} for host in lab.hosts)


def gossip_port_returns(lab):
    """Either end may be the first to use a spare port."""
    hub, server, _ = lab.hosts
    usual = f"udp sport {PORT} udp dport {PORT}"

    def counts():
        return [int(n) for n in re.findall(r"packets (\d+)", hub.site.run("nft", "list", "ruleset"))]

    def next_datagrams():
        """Returns how many of them pass between the gossip ports, and how many do not."""
        before = counts()
        until(lambda: sum(counts()) >= sum(before) + 5)
        return [now - then for now, then in zip(counts(), before)]

    hub.site.filter(*(f"ip saddr {server.address()} {match} counter accept"
                      for match in (usual, "meta l4proto udp")))
    with nat.no_failure(lab):
        server.site.run("nft", "table ip loss { chain c { type filter hook forward priority -1; "
                        f"{usual} drop; }}; }}")
        wait_for(lambda: next_datagrams()[0] == 0, BOUND_S, "a spare port carries the datagrams")
        server.site.run("nft", "delete table ip loss")
        wait_for(lambda: next_datagrams()[1] == 0, BOUND_S, "until the loss ends")
        wait_for(lambda: is_direct(lab), BOUND_S, "all reach each other")


def container_returns_among_public_peers(lab):
    """Its own datagrams get through, so only a greeting shows whether its address answers."""
    returns_elsewhere(lab.hosts[2])
    lab.wait_all(BOUND_S, "all see the container")
    lab.hosts[0].stop()
    lab.hosts[0].start()
    wait_for(lambda: is_direct(lab), BOUND_S, "a peer that has restarted since reaches its address")
    nat.answers(lab)


def full_mesh(lab):
    for host in lab.hosts:
        host.settings = ()
    public_peers(lab)


def hint_deletes_the_flows(lab):
    seed, _, container = lab.hosts
    lab.wait_rounds(4, BOUND_S, "each pair has a flow")
    container.site.filter(f"iifname wan udp sport != {PORT} drop")
    returns_elsewhere(container)
    until(lambda: problem(container, "udp_blocked") or problem(seed, "udp_blocked"))
    hint = (problem(container, "udp_blocked") or problem(seed, "udp_blocked"))["hint"]
    command = re.search(r"conntrack [^;]*", hint)[0]
    check("kith-containers(7) has the command of the hint",
          command in (SOURCE / "man/kith-containers.7").read_text(), hint)
    container.site.run("sh", "-c", command)
    wait_none(lambda: [h.name for h in lab.hosts if problem(h, "udp_blocked")], "which ends the problem")
    nat.status(lab)
    container.site.run("nft", "flush chain inet lab filter_forward")


def container_returns_in_a_full_mesh(lab):
    *peers, container = lab.hosts

    def has_udp(peer):
        return all(source.command("ping", target.name).returncode == 0
                   for source, target in ((peer, container), (container, peer)))

    for time in "once", "again, while its peers use spare ports":
        returns_elsewhere(container)
        with nat.no_failure(lab):
            wait_none(lambda: [h.name for h in peers if not has_udp(h)],
                      f"UDP works after the container has moved {time}")
            nat.status(lab)
    nat.events_and_queries(lab)


if not shutil.which("conntrack", path=os.environ["PATH"] + ":/usr/sbin:/sbin"):
    skip_all("conntrack is missing (Debian: conntrack)")
run(nat_scene([contained_hub, container_of_the_hub_returns, host_of_the_hub_reboots], hosts=3),
    nat_scene([two_homes, router_changes_its_uplink, only_hub_is_out_of_reach], hosts=3),
    nat_scene([box_boots_before_its_router], hosts=3),
    nat_scene([public_peers, gossip_port_returns, container_returns_among_public_peers], hosts=3),
    nat_scene([full_mesh, hint_deletes_the_flows, container_returns_in_a_full_mesh], hosts=3))
