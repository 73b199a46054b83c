#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Members behind NAT call a host at an address that the host's kernel would not send from."""

import harness  # noqa: F401
import nat
from lab import BOUND_S, check, run, wait_for
from nat import HOME, HOME_6, nat_scene, wait_none
from networks.wiring import inside, ip

PREFIXES = {"4": ("192.0.2.", HOME), "6": ("2001:db8:1::", HOME_6)}


def add_floating(host, number):
    """Returns a further address that is never the kernel's choice."""
    address = f"{host.site.prefixes[0]}{number}"
    host._ip(f"addr add {address}/128 dev kith0 preferred_lft 0" if ":" in address
             else f"addr add {address}/32 dev kith0")
    return address


def wait_pings(pairs, claim):
    """A member that has only TCP can be alive too."""
    wait_none(lambda: [(source.name, target.name) for source, target in pairs
                       if "direct no answer" in (done := source.command("ping", target.name)).stdout
                       or "direct" not in done.stdout], claim)


def floating_addresses(family, listens_at_each=False):
    def hub_and_server(lab):
        """An IPv6 home has NAT, and the second one has only a stateful firewall."""
        public, private = PREFIXES[family]
        hub, server, first, second = lab.hosts
        hub.enter(lab.net.routed(public), 1)
        server.enter(hub.site, 2)
        server.is_public = True
        for host in hub, server:
            host.floating = add_floating(host, 100 + host.index)
            host.settings += (f"network.advertise={host.floating}",)
            if listens_at_each:
                host.settings += tuple(f"network.listen={a}" for a in (host.address(), host.floating))
        first.enter(lab.net.home(private, has_random_ports=True), 3)
        second.enter(lab.net.home("2001:db8:4::" if family == "6" else private), 4)
        nat.form(lab, lab.hosts, [hub], [hub.floating])
        wait_pings([(hub, first), (hub, second), (first, server), (second, server)],
                   f"a hub and a server at floating IPv{family} addresses exchange pings with both homes")
        wait_none(lambda: [h.name for h in (first, second) if not {hub.name, server.name} <= h.named()],
                  "which name both")
        nat.events_and_queries(lab)
    return hub_and_server


def floating_address_goes(lab):
    hub, server, *_ = lab.hosts

    def unsent():
        return hub.kith("stats")["stats"]["host"]["datagrams_unsent"]

    wait_pings([(server, hub)], "the server calls the hub's floating address")
    before = unsent()
    hub._ip(f"addr del {hub.floating}/{128 if ':' in hub.floating else 32} dev kith0")
    wait_pings([(hub, server)], "without that address, the hub reaches the server from its own")
    check("and no datagram stayed unsent", unsent() == before)


def laptop_docks(lab):
    """The hub's datagrams still arrive at the first card, whose address the new route does not carry."""
    hub, laptop = lab.hosts
    hub.enter(lab.net.routed("192.0.2."), 1)
    laptop.enter(lab.net.home(HOME), 2)
    nat.form(lab, lab.hosts, [hub])
    wait_pings([(hub, laptop)], "the hub reaches the laptop")
    dock = lab.net.home("192.168.2.")
    dock.filter(f"ip saddr {laptop.address()} drop")
    with inside(dock.namespace):
        ip(f"link add dock up master lan type veth peer name dock netns {laptop.namespace}")
    with nat.no_failure(lab):
        laptop._ip("link set dock up", "addr add 192.168.2.2/24 dev dock",
                   "route replace default via 192.168.2.254")
        wait_for(lambda: dock.outer(HOME) in hub.command("ping", laptop.name).stdout, BOUND_S,
                 "also through its dock")


run(nat_scene([floating_addresses("4"), floating_address_goes], hosts=4),
    nat_scene([floating_addresses("6"), floating_address_goes], hosts=4),
    nat_scene([floating_addresses("4", listens_at_each=True)], hosts=4),
    nat_scene([laptop_docks], hosts=2))
