#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures the traffic and the memory of idle stars of kithd and of Nebula, and prints one table.

Each star has three hubs, which are Nebula's lighthouses, and each branch is behind its own NAT with random
ports. Bytes are the IP packets on a host's line, in both directions, and a month has 30 days.
Nebula has the timers of its example configuration. Nebula carries traffic, and knows no services.
"""

import argparse
import errno
import json
import os
import re
import shutil
import signal
import socket
import statistics
import sys
import time
from pathlib import Path

import harness  # noqa: F401
import nat
from compare_serf import number
from internet import Internet
from lab import BOUND_S, KITH, Lab, Unavailable, _ready, becomes_true
from networks.wiring import inside, nft

HUBS, BRANCHES_MAX = 3, 60
NEBULA_PORT, CLOSED_PORT = 4242, 9
MONTH_S = 30 * 24 * 3600


class Star:
    def __init__(self, lab, name, hosts):
        self.lab, self.name, self.hosts = lab, name, hosts
        self.hubs, self.branches = hosts[:HUBS], hosts[HUBS:]
        self.folder = Path(lab.directory.name, f"star-{hosts[0].index}")
        self.folder.mkdir()
        # No two homes share a subnet, so pings to another home's address cross the line too.
        for host in hosts:
            host.enter(lab.net.routed(f"10.0.{host.index}.") if host in self.hubs else
                       lab.net.home(f"192.168.{host.index}.", has_random_ports=True), 1)
            with inside(host.site.namespace):
                nft("filter", "prerouting", "iifname wan meta nfproto ipv4 counter")
                nft("filter", "postrouting", "oifname wan meta nfproto ipv4 counter")


class KithStar(Star):
    def __init__(self, lab, name, hosts, branch_settings=()):
        super().__init__(lab, name, hosts)
        authority = ("--authority", self.folder / "star.authority")
        run = hosts[0].run
        run(KITH, "init", "star", "--no-member", "--mesh", "partial", *authority,
            *(f"--seed={hub.address()}" for hub in self.hubs))
        for host in hosts:
            run(KITH, "join", "-", "--state", host.state, input=run(KITH, "admit", host.name, *authority))
            host.settings = branch_settings if host in self.branches else ()
            host.start()

    def is_whole(self):
        return all([member["state"] for member in view.values()] == ["alive"] * len(self.hosts)
                   for view in self.lab.views(self.hosts).values())


class NebulaStar(Star):
    def __init__(self, lab, name, hosts):
        super().__init__(lab, name, hosts)
        hosts[0].run("nebula-cert", "ca", "-name", "star", cwd=self.folder)
        for host in hosts:
            host.run("nebula-cert", "sign", "-name", host.name, "-ip", f"{self.tunnel(host)}/24",
                     cwd=self.folder)
            file = self.folder / f"{host.name}.yml"
            file.write_text(json.dumps(self.configuration(host)))
            host.launch("nebula", "-config", file)

    @staticmethod
    def tunnel(host):
        return f"10.99.0.{host.index}"

    def configuration(self, host):
        lighthouses = [] if host in self.hubs else self.hubs
        anything = [{"port": "any", "proto": "any", "host": "any"}]
        return {"pki": {"ca": f"{self.folder}/ca.crt", "cert": f"{self.folder}/{host.name}.crt",
                        "key": f"{self.folder}/{host.name}.key"},
                "static_host_map": {self.tunnel(hub): [f"{hub.address()}:{NEBULA_PORT}"]
                                    for hub in lighthouses},
                "lighthouse": {"am_lighthouse": host in self.hubs, "interval": 60,
                               "hosts": [self.tunnel(hub) for hub in lighthouses]},
                "listen": {"host": "0.0.0.0", "port": NEBULA_PORT},
                "punchy": {"punch": True},
                "firewall": {"outbound": anything, "inbound": anything}}

    def reaches(self, hub, branch):
        with inside(hub.namespace), socket.socket() as probe:
            probe.settimeout(2)
            return probe.connect_ex((self.tunnel(branch), CLOSED_PORT)) == errno.ECONNREFUSED

    def is_whole(self):
        return all(self.reaches(hub, branch) for hub in self.hubs for branch in self.branches)


def line_bytes(host):
    """Returns the bytes so far, and the time of that reading."""
    counters = re.findall(r"bytes (\d+)", host.site.run("nft", "list", "table", "inet", "lab"))
    return sum(map(int, counters)), time.monotonic()


def private_mb(host):
    status = Path(f"/proc/{host.process.pid}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+)", status)[1]) * 1024 / 1e6


def require_whole(stars, when):
    for star in stars:
        if becomes_true(star.is_whole, BOUND_S, gap_s=1) is None:
            sys.exit(f"compare-nebula: the star '{star.name}' lacks a host {when}; "
                     f"the last branch logs:\n{star.hosts[-1].log_tail()}")


def summary(values, decimals=0):
    values = list(values)
    return f"{statistics.median(values):,.{decimals}f} ({max(values):,.{decimals}f})"


def measure(lab, options):
    size = HUBS + options.branches
    stars = [KithStar(lab, "kith", lab.hosts[:size]),
             KithStar(lab, "kith, metered", lab.hosts[size:-size], ("network.metered=yes",)),
             NebulaStar(lab, "Nebula", lab.hosts[-size:])]
    require_whole(stars, "at the start")
    time.sleep(options.settle)
    before = {host: line_bytes(host) for host in lab.hosts}
    time.sleep(options.seconds)
    month_mb = {}
    for host, (first_bytes, first_at) in before.items():
        last_bytes, last_at = line_bytes(host)
        month_mb[host] = (last_bytes - first_bytes) / (last_at - first_at) * MONTH_S / 1e6
    require_whole(stars, "at the end")
    rows = [("median (worst)", "branch, MB/month", "hub, MB/month", "branch's private MB")]
    rows += [(star.name, summary(map(month_mb.get, star.branches)),
              summary(map(month_mb.get, star.hubs)), summary(map(private_mb, star.branches), 1))
             for star in stars]
    for name, *cells in rows:
        print(name.ljust(20), *(cell.rjust(20) for cell in cells), sep="")
    return "\n".join(sorted(nat.failures(lab))) or 0


def main():
    parser = argparse.ArgumentParser(prog="sh contrib/compare-nebula", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--branches", type=number(1), default=20, metavar="N", help="branches of each star (20)")
    add("--settle", type=number(0), default=120, metavar="SECONDS", help="pause after the start (120)")
    add("--seconds", type=number(1), default=600, metavar="SECONDS", help="length of the measurement (600)")
    add("--check", action="store_true", help="only validate the options")
    options = parser.parse_args()
    if options.branches > BRANCHES_MAX:
        parser.error(f"{options.branches} branches are too many for the lab: use at most {BRANCHES_MAX}")
    if options.check:
        return 0
    if not shutil.which("nebula"):
        return "compare-nebula: nebula is missing: install Debian's package nebula"
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        return "compare-nebula: /dev/net/tun is not usable: load the module tun, and run as root"
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        _ready()
        with Lab(hosts=3 * (HUBS + options.branches), cluster=False, network=Internet,
                 host=nat.Member) as lab:
            return measure(lab, options)
    except Unavailable as reason:
        return f"compare-nebula: cannot run on this machine: {reason}"


if __name__ == "__main__":
    sys.exit(main())
