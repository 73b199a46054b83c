# SPDX-License-Identifier: ISC
"""Chooses the cases, so that each possible pair of values occurs. Every asker and interface asks each."""

import collections
import hashlib
import itertools

from grid.events import EVENTS
from grid.interfaces import ASKERS, INTERFACES
from grid.networks import NETWORKS
from grid.servers import REGISTRATIONS, SERVERS

Case = collections.namedtuple("Case", "network server registration event")
Cell = collections.namedtuple("Cell", "case asker interface")


def parse(*lines):
    return [Case(*line.split()) for line in lines]


# The set-ups of known faults, which need more than a pair of values.
PINNED = parse(
    "lan-drop wildcard register none",
    "lan wildcard register firewall-closes-all",
    "lan wildcard register server-dies",
    "lan other-address check none",
    "lan redirect warning none",
    "clouds-ipv6 ipv4 register none",
    "tunnel wildcard register tunnel-comes-late",
    "lan wildcard register kithd-is-denied",
    "lan-reject wildcard check kithd-is-denied",
    "lan udp-and-tcp register firewall-opens-only-udp",
    "lan udp register firewall-opens-only-udp",
    "lan metrics-only check none",
    "lan metrics-only warning none",
    "ipv6-between ipv4 check none",
    "ipv6-between wildcard register none",
    "hubs wildcard register public-address-changes",
    "hubs wildcard register nat-has-two-uplinks",
    "hubs wildcard register nat-has-a-pool",
    "shops wildcard register nat-forwards-ports",
    "shops wildcard register none",
    "office-ipv6 wildcard register none",
    "office-ipv6 ipv4 register none",
    "quiet-tunnel wildcard register tunnel-comes-late",
    "quiet-tunnel udp embedded tunnel-comes-late",
    "no-udp wildcard register none",
    "no-udp wildcard embedded none",
    "no-udp wildcard register nat-is-one-to-one",
    "no-udp wildcard register firewall-bars-laptop",
    "lan forwarded register none",
    "lan forwarded register server-dies",
    "lan forwarded embedded firewall-closes",
    "lan forwarded check server-restarts",
    "lan written-address run none",
    "lan written-address register server-dies",
    "lan written-address check firewall-closes",
)

# These values occur only in PINNED, because a case for each of their pairs would cost more than it shows.
UNPAIRED = {"ipv6-between", "office-ipv6", "quiet-tunnel", "shops", "udp-and-tcp", "kithd-is-denied",
            "firewall-opens-only-udp", "nat-has-two-uplinks", "nat-has-a-pool", "nat-forwards-ports",
            "no-udp", "nat-is-one-to-one", "firewall-bars-laptop", "forwarded", "written-address"}

# The quick tests run these, which settle within seconds.
SLICE = parse(
    "lan wildcard register none",
    "lan loopback register none",
    "lan udp register none",
    "lan published run none",
    "lan external check none",
    "lan ipv4 embedded none",
    "lan wildcard run server-dies",
    "lan activated run server-restarts",
)


def is_possible(case):
    network = NETWORKS[case.network]
    return not any((SERVERS[case.server].is_external and case.registration not in ("check", "warning"),
                    case.event == "tunnel-comes-late" and not network.has_tunnel,
                    case.event == "public-address-changes" and not network.has_public_addresses))


def pairs(case):
    return set(itertools.combinations(enumerate(case), 2))


def possible_cases():
    axes = ([value for value in axis if value not in UNPAIRED]
            for axis in (NETWORKS, SERVERS, REGISTRATIONS, EVENTS))
    return list(filter(is_possible, itertools.starmap(Case, itertools.product(*axes))))


def choose_cases():
    """Each pair gets its case of the lowest hash, so a new value displaces only few of the other cases."""
    cases, covered = set(PINNED + SLICE), set()
    for case in sorted(possible_cases(), key=lambda case: hashlib.sha256(" ".join(case).encode()).digest()):
        if not pairs(case) <= covered:
            cases.add(case)
            covered |= pairs(case)
    return sorted(cases)


def interfaces_of(case, asker):
    if asker not in ("host", "container"):
        return list(INTERFACES) if asker in ("neighbour", *NETWORKS[case.network].remote) else []
    if case.registration != "embedded":
        return [name for name in INTERFACES if name != "agent"]
    # Such a host has no kithd, so only the member itself can ask, while it lives.
    return ["agent"] if asker == "host" and case.event != "server-dies" else []


def cells_of(cases):
    return [Cell(case, asker, name) for case in cases for asker in ASKERS
            for name in interfaces_of(case, asker) if name != "proxy" or not SERVERS[case.server].is_udp]
