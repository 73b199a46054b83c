#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""answers.private-zones on dual-stack hosts, in a full and in a partial mesh.

h1 runs the server. h2 shares its private network, and h3 has only the public network in common with them.
In the partial mesh, h3 is behind NAT.
"""

import os
import pathlib
import signal
import subprocess
import sys

from harness import end_all, skip_all
from lab import BOUND_S, KITH, Lab, Unavailable, _ready, becomes_true, check, finish, skip, until
from networks import answers
from networks.job import SOURCES, command
from networks.web import Server, fetch
from networks.wiring import Group, Machine, Router, link, try_kernel

PRIVATE, PUBLIC = {"4": "10.1.0.1", "6": "fd00:1::1"}, {"4": "192.0.2.1", "6": "2001:db8::1"}
PORT = 8080


def set_zones(host, *patterns):
    conf = pathlib.Path(host.conf)
    lines = "".join(f"private-zones = {pattern}\n" for pattern in patterns)
    conf.write_text(conf.read_text().partition("[answers]")[0] + "[answers]\n" + lines)
    if host.process is not None:
        command(host, "reload")


def build(lab, mesh):
    hosts = Group(lab.hosts)
    east, west = hosts.only(1, 2), hosts.only(3)
    link("wan", "192.0.2.254/24", "2001:db8::fe/64")
    link("east")
    east.card("east", "10.1.0.#/24", "fd00:1::#/64")
    (hosts if mesh == "full" else east).card("wan", "192.0.2.#/24", "2001:db8::#/64")
    if mesh == "partial":
        link("west", "10.2.0.254/24", "fd00:2::fe/64")
        west.card("west", "10.2.0.#/24", "fd00:2::#/64", via=("10.2.0.254", "fd00:2::fe"))
        west.translate("postrouting", "iifname west masquerade")
    hosts.configure(f"mesh = {mesh}")
    east.configure(*(f"advertise = {a}" for a in ("10.1.0.#", "fd00:1::#", "192.0.2.#", "2001:db8::#")))
    for host in hosts:
        set_zones(host, "east-*" if host in east else "west-*")
    lab.admit(hosts, seeds=[PUBLIC["4"]], zones=dict(zip(hosts, ("east-a", "east-b", "west-a"))))
    lab.start(hosts)
    lab.wait_all(BOUND_S, f"two regions form a {mesh} mesh")
    for host in hosts:
        command(host, "wait", "ready")


def wrong_answers(client, chosen, families):
    """An ordered list may name the other addresses, but only behind the chosen ones."""
    wrong = {}
    for source in SOURCES:
        wanted = {chosen[family] for family in source.families or "4" if family in families}
        given = [target.address for target in source.lookup(client)]
        used = set(given[:len(wanted)] if source.is_ordered else given)
        if not wanted <= used <= set(chosen.values()):
            wrong[source.lookup.__name__] = given
    return wrong


def member_addresses(client):
    yield answers.api(client, "/kith/v1/members/h1")["member"]["addrs"][0].partition(":")[0]
    yield next(m["Addr"] for m in answers.api(client, "/v1/agent/members") if m["Name"] == "h1")
    yield answers.api(client, "/v1/catalog/node/h1")["Node"]["Address"]
    yield next(t.address for t in answers.prometheus(client, "members?port=9100") if t.node == "h1")


def expect(client, chosen, families="46"):
    check(f"every lookup on {client.name} gives {' and '.join(chosen[f] for f in families)}",
          becomes_true(lambda: not wrong_answers(client, chosen, families), BOUND_S),
          wrong_answers(client, chosen, families))
    listed = list(member_addresses(client))
    check("the member lists agree", set(listed) == {chosen["4"]}, listed)
    check("the server answers there", all(fetch(client, chosen[f], PORT) == "h1" for f in families))


def explains(client, name, text):
    def output():
        return subprocess.run([KITH, "-s", client.socket, "dns", "-v", name], text=True, timeout=BOUND_S,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout

    check(f"kith dns -v {name}: {text}", becomes_true(lambda: text in output(), BOUND_S), output())


def reloads(host):
    seen = pathlib.Path(host.state + ".seen")
    seen.touch()
    handler = host.spawn(KITH, "-s", host.socket, "handle", "--state", host.state + ".cursors",
                         f"member-join,member-update=grep ^h1 >>{seen}", stderr=subprocess.DEVNULL)

    def has_address(address):
        return f"\t{address}\t" in seen.read_text().rpartition("h1")[2]

    try:
        until(lambda: has_address(PRIVATE["4"]))
        for patterns, chosen in (["north"], PUBLIC), (["north", "east-?"], PRIVATE):
            index = answers.api(host, "/kith/v1/services?name=web")["index"]
            set_zones(host, *patterns)
            check("a reload gives a running handler the new address",
                  becomes_true(lambda: has_address(chosen["4"]), BOUND_S), seen.read_text())
            check("and raises the index", answers.api(host, "/kith/v1/services?name=web")["index"] > index)
            expect(host, chosen)
    finally:
        end_all([handler])


def regions(lab, mesh):
    owner, near, far = lab.hosts
    build(lab, mesh)
    server = Server(owner, "h1", "::", PORT)
    command(owner, "register", f"web:{PORT}")
    expect(near, PRIVATE)
    expect(far, PUBLIC)
    explains(near, "web.service", "10.1.0.1 is given instead of 192.0.2.1, because zone east-a is on")
    explains(far, "h1.node", "192.0.2.1 is given instead of 10.1.0.1, because zone east-a is not on")
    check("an address that misses pings is no update", " member.updated " not in far.log_tail(1000),
          far.log_tail())
    reloads(near)
    if mesh == "partial":
        set_zones(far, "east-*")
        expect(far, PUBLIC)
        explains(far, "h1.node", "because that address does not answer this host's pings")
        set_zones(far, "west-*")

    # A server without IPv6 gets an address list of its own.
    command(owner, "deregister", "web")
    server.stop()
    server = Server(owner, "h1", "0.0.0.0", PORT)
    command(owner, "register", f"web:{PORT}")
    explains(far, "web.service", "no IPv6 socket")
    expect(far, PUBLIC, "4")
    explains(near, "web.service", "no IPv6 socket")
    expect(near, PRIVATE, "4")
    command(owner, "register", f"fixed:{PORT}", "--addr", PRIVATE["4"])
    explains(far, "fixed.service", "192.0.2.1 is given instead of 10.1.0.1, because zone east-a is not on")
    command(owner, "register", f"public:{PORT}", "--addr", PUBLIC["4"])
    explains(near, "public.service", "192.0.2.1 is given instead of 10.1.0.1, because the instance")
    server.stop()


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    try:
        _ready()
        try_kernel()
    except Unavailable as reason:
        skip_all(f"{reason}")
    if no_nss := answers.why_no_nss():
        skip("getaddrinfo gives the chosen addresses", no_nss)
    for mesh in "full", "partial":
        with Lab(hosts=3, cluster=False, network=Router, host=Machine) as lab:
            regions(lab, mesh)
            check("no kithd fell", not lab.casualties(), lab.casualties())
    finish()


main()
