#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Calls through libnss_kith follow the weights, and its lists keep every instance.

long_shares.py has further programs.
"""

import ctypes.util
import pathlib

from harness import check, skip
from addresses.programs import DOMAIN
from networks.job import command
from networks.wiring import Group
from shares.office import CALLS, PYTHON, WEB, check_shares, curl, ipv4, ipv6, prepare, run

MAPPED = "::ffff:"


def owners(office, addresses):
    names = {address(host): host.name for host in office.lab.hosts for address in (ipv4, ipv6)}
    return [names[address.removeprefix(MAPPED)] for address in addresses]


def check_plain(office, claim, addresses, *lookup):
    odd = [each for each in office.lists(*lookup) if sorted(each) != sorted(addresses)]
    check(f"{office.title}: {claim}", not odd, odd[:3])


def check_choice(office, name):
    lists = office.lists(name, count=CALLS)
    check_shares(f"{office.title}: {name} begins by weight", owners(office, [each[0] for each in lists]))
    check("with a plain address, and has all instances",
          all(MAPPED not in each[0] and len(set(owners(office, each))) == 3 for each in lists))


def check_canary(office, title, program):
    check_shares(f"{office.title}: the canary gets its share from {title}", office.call(program))
    office.check_fallback(title, program)


def check_without(office, family, addresses):
    claim = f"a unit without {family} gets the plain list"
    if ctypes.util.find_library("seccomp"):
        check_plain(office, claim, addresses, WEB, "without", family)
    else:
        skip(claim, "libseccomp is missing (Debian: libseccomp2)")


def check_names(office, plain):
    for host in office.servers:
        command(host, "override", "web", *(f"--tag={tag}" for tag in ("service", "peers", "node")))
    office.register("peers", {host: [ipv4(host)] for host in office.servers})
    for name in f"service.peers.node.web.Service.lab.{DOMAIN}.", "web.service.node.service.test":
        check_choice(office, name)
    check("a service may be called peers",
          {each[0] for each in office.lists(f"peers.service.{DOMAIN}")} == set(plain))
    for name in f"web.service.peers.{DOMAIN}", f"node.web.SERVICE.Peers.{DOMAIN}", \
            "web.service.peers.node.service.test":
        check_plain(office, f"{name} stays plain", plain, name)


def check_preference(office):
    """The step for a host whose calls must stay near."""
    office.register("near", {host: [ipv4(host)] for host in office.lab.hosts})
    conf = pathlib.Path(office.client.conf)
    settings = conf.read_text(encoding="utf-8")
    for prefer, names in ("any", "h1 h2 h3 h4"), ("same-host", "h1"), ("zone", "h1 h2"), ("any", ""):
        conf.write_text(f"{settings}prefer = {prefer}\n", encoding="utf-8")
        command(office.client, "reload")
        if names:
            check_shares(f"dns.prefer = {prefer}", office.call(PYTHON, CALLS, f"near.service.{DOMAIN}"),
                         dict.fromkeys(names.split(), 1 / len(names.split())))


def check_prefixes(office, plain):
    """glibc takes the subnet from the caller's address, whatever the routes are."""
    client, own = Group([office.client]), ipv4(office.client)
    client.ip("link add vip up type bridge", f"addr add {own}/32 dev vip", f"addr add {own}/32 dev lan")
    check("glibc may take any prefix of the caller's address, so the shortest one decides",
          any(MAPPED in address for each in office.lists(WEB) for address in each))
    client.ip("link del vip", f"addr del {own}/24 dev lan", "route add 10.9.0.0/24 dev lan")
    check_plain(office, "a caller with a /32 address gets the plain list", plain, WEB)
    client.ip("route del 10.9.0.0/24", f"addr add {own} peer 10.9.0.0/24 dev lan",
              f"addr del {own}/32 dev lan")
    check_plain(office, "so does one on a point-to-point link", plain, WEB)
    client.ip(f"addr del {own} peer 10.9.0.0/24 dev lan", f"addr add {own}/24 dev lan noprefixroute",
              f"route add 10.9.0.0/24 via {plain[0]} dev lan onlink")
    office.title += ", through a gateway"
    check_choice(office, WEB)


def ipv4_subnet(office):
    plain = [ipv4(host) for host in office.servers]
    check_canary(office, "Python", PYTHON)
    check_canary(office, "curl", curl())
    check_names(office, plain)
    check_plain(office, "a lookup of IPv4 alone has all instances", plain, WEB, "ipv4")
    check_plain(office, "a cache gets the plain list", plain, WEB, "nscd")
    check_without(office, "AF_INET6", plain)
    with office.setting("ipv6/bindv6only"):
        check_plain(office, "bindv6only gets the plain list", plain, WEB)
    check_without(office, "AF_NETLINK", plain)
    check_preference(office)

    near = f"near.service.{DOMAIN}"
    with office.setting("ipv6/conf/all/disable_ipv6"):
        check_plain(office, "without IPv6, AI_ADDRCONFIG has all instances", plain, WEB, "addrconfig")
        check_plain(office, "without IPv6, other hosts stay plain", plain, WEB)
        check_shares("without IPv6, the own host gets only its share", office.call(PYTHON, CALLS, near),
                     {host.name: 1 / 4 for host in office.lab.hosts})
        with office.crashed(office.servers):
            check("and is the fallback", set(office.call(PYTHON, 20, near)) == {"h1"})

    # Java takes the first plain address, so a mapped one is no fallback there.
    Group([office.client]).ip(f"route add unreachable {plain[2]}")
    check("an address without a route is never the first plain one",
          all([a for a in each if MAPPED not in a][0] != plain[2] for each in office.lists(near)))
    Group([office.client]).ip(f"route del unreachable {plain[2]}")
    check_prefixes(office, plain)


def check_many(office):
    """Their list outgrows glibc's first buffer."""
    numbers, name = range(100, 132), f"many.service.{DOMAIN}"
    command(office.client, "renew", "h1", "--service", "*", "--external", "-a", office.lab.authority)
    for number in numbers:
        command(office.client, "register", "many:80", "--id", f"many-{number}",
                f"--addr=10.9.0.{number}", f"--addr=2001:db8:9::{number}")
    command(office.client, "wait", f"service many=={len(numbers)}", "--for", "60s")
    lists = office.lists(name, count=CALLS)
    check("each of 32 instances is in every list",
          all({int(address[-3:]) for address in each} == set(numbers) for each in lists))
    check_shares("and comes first as often as the others", [each[0][-3:] for each in lists],
                 dict.fromkeys(map(str, numbers), 1 / len(numbers)))


def dual_stack_subnet(office):
    first, second, third = office.servers
    four, six = ([address(host) for host in office.servers] for address in (ipv4, ipv6))
    check_canary(office, "Python", PYTHON)
    check_choice(office, WEB)
    check_plain(office, "peers stay plain", four + six, f"web.service.peers.{DOMAIN}")
    check_plain(office, "a member stays plain", [four[0], six[0]], "h2.node.node.service.test")
    check_plain(office, "a lookup of IPv6 alone has all instances", six, WEB, "ipv6")
    check_without(office, "AF_INET6", four + six)
    if ctypes.util.find_library("seccomp"):
        check("a unit without AF_INET keeps all IPv6 addresses",
              all(set(six) <= set(each) for each in office.lists(WEB, "without", "AF_INET")))
    office.register("mixed", {first: [six[0]], second: [four[1], six[1]], third: [four[2]]})
    check("an instance with only IPv6 stays in the list",
          all(len(set(owners(office, each))) == 3 for each in office.lists(f"mixed.service.{DOMAIN}")))
    check_many(office)


prepare("curl")
run({"4": ipv4_subnet, "46": dual_stack_subnet})
