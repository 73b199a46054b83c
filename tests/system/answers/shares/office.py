# SPDX-License-Identifier: ISC
"""One subnet, in which h1 calls three servers by their service's name, through libnss_kith alone.

Each server shares another number of bits with h1, so glibc alone would always choose h2. That host is the
canary of kith-operations(7).
"""

import collections
import contextlib
import math
import os
import pathlib
import shlex
import signal
import sys

from addresses.programs import DOMAIN, Shell, Workspace, need, require
from clients import recipe
from harness import case, check, finish, skip_all
from lab import Lab, Unavailable, _ready
from networks import answers
from networks.job import command, has_started, sees, until
from networks.web import Server
from networks.wiring import Group, Machine, Router, inside, link, sysctl, try_kernel

SOURCES = pathlib.Path(__file__).resolve().parent
MODULE = os.path.abspath(f"{answers.NSS_DIRECTORY}/libnss_kith.so.2")
NUMBERS = {"h1": 1, "h2": 2, "h3": 20, "h4": 70}
WEB, PORT = f"web.service.{DOMAIN}", 8080
CANARY = {"h2": 0.05, "h3": 0.475, "h4": 0.475}
CALLS = 400  # the canary gets none of these once in 300 million runs
RARE = 1e-8
PYTHON = [sys.executable, "-IS", SOURCES / "calls.py"]
# Keeps an instance in the answers although its port is closed, as just after a crash.
SETTINGS = "[answers]", "families = all", "[dns]", f"domain = {DOMAIN}", "domain = node.service.test"


def ipv4(host):
    return f"10.9.0.{NUMBERS[host.name]}"


def ipv6(host):
    return f"2001:db8:9::{NUMBERS[host.name]}"


def curl(program="curl", *options):
    """curl keeps a name for a minute, so each request needs a process."""
    return ["sh", "-c", f'for _ in $(seq $0); do {shlex.join([program, "-qsS", *options])} '
                        '--noproxy "*" -w "\\n" "$1:$2" 2>&1; done; :']


def printed(title):
    """Returns the words after "kith" in the first command of that section, without the way over ssh."""
    line = recipe("kith-operations.7", title).replace("\\\n", "").splitlines()[0]
    words = line.split(" --via")[0].split()
    return words[words.index("kith") + 1:]


def is_likely(count, calls, share):
    chances = [math.comb(calls, k) * share**k * (1 - share)**(calls - k) for k in range(calls + 1)]
    return min(sum(chances[:count + 1]), sum(chances[count:])) > RARE


def check_shares(claim, names, shares=CANARY):
    seen = collections.Counter(names)
    check(f"{claim}: {dict(sorted(seen.items()))}", len(names) == CALLS and seen.keys() <= shares.keys()
          and all(is_likely(seen[name], CALLS, share) for name, share in shares.items()))


class Office(Workspace):
    def __init__(self, lab, families):
        super().__init__(lab)
        self.lab, self.title = lab, {"4": "IPv4", "46": "dual-stack"}[families]
        self.client, self.servers = lab.hosts[0], Group(lab.hosts[1:])
        link("lan")
        for host in lab.hosts:
            Group([host]).card("lan", *[f"{ipv4(host)}/24", f"{ipv6(host)}/64"][:len(families)])
        Group([self.client]).configure(*SETTINGS)
        lab.admit(lab.hosts, [ipv4(self.client)], zones=dict(zip(lab.hosts, "aabb")))
        lab.start(lab.hosts)
        for host in lab.hosts:
            until(has_started, host)
            until(sees, host, lab.hosts, "alive")
            self.callback(Server(host, host.name, "::", PORT).stop)
        self.shell = Shell(self, self.client)
        nsswitch = self.shell.write("nsswitch.conf", "hosts: kith\npasswd: files\ngroup: files\n")
        # A wrapper of a program may replace LD_LIBRARY_PATH.
        self.shell.prefix += ["sh", "-c", 'mount --bind "$0" /etc/nsswitch.conf && exec "$@"', nsswitch,
                              "env", f"LD_PRELOAD={MODULE}", f"KITH_DNS_SOCKET={self.client.socket}.dns"]
        for host in self.servers:
            command(host, *printed("With a drain"))
        require(lambda: self.weights("web") == [100] * 3, "h1 knows the servers")
        words = [word.replace("web-1", "h2") for word in printed("A canary") if word != "--everywhere"]
        command(self.servers[0], *words)
        require(lambda: self.weights("web") == [11, 100, 100], "h1 knows the canary")

    def weights(self, service):
        rows = answers.api(self.client, f"/kith/v1/services?name={service}")["services"]
        return sorted(row["weight"] for row in rows)

    def register(self, service, addresses, *options):
        """Takes the addresses of each host's instance."""
        for host, own in addresses.items():
            command(host, "register", f"{service}:{PORT}", *options, *(f"--addr={each}" for each in own))
        require(lambda: len(self.weights(service)) == len(addresses), f"h1 knows {service}")

    def call(self, program, count=CALLS, name=WEB):
        return self.shell.run(*program, count, name, PORT).splitlines()

    def lists(self, name, *way, count=50):
        lines = self.shell.run(sys.executable, "-IS", SOURCES / "lists.py", count, name, *way).splitlines()
        return [line.split() for line in lines]

    @contextlib.contextmanager
    def crashed(self, hosts, verdict="reject with tcp reset"):
        Group(hosts).firewall(f"tcp dport {PORT} {verdict}")
        try:
            yield
        finally:
            for host in hosts:
                host.run("nft", "flush", "ruleset")

    @contextlib.contextmanager
    def setting(self, name):
        with inside(self.client.namespace):
            sysctl(name, 1)
        try:
            yield
        finally:
            with inside(self.client.namespace):
                sysctl(name, 0)

    def check_fallback(self, title, program, count=10):
        for survivor in self.servers:
            with self.crashed([host for host in self.servers if host is not survivor]):
                names = self.call(program, count)
                check(f"{self.title}: {title} falls back to {survivor.name}",
                      names == [survivor.name] * count and len(self.weights("web")) == 3, names)


def prepare(*programs):
    """Skips the whole test if this machine lacks something."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        if reason := answers.why_no_nss():
            raise Unavailable(reason)
        need(*programs)
        _ready()
        try_kernel()
    except Unavailable as reason:
        skip_all(f"{reason}")


def run(stories):
    """Takes the story for each set of families, and exits."""
    for families, story in stories.items():
        with case(story), Lab(len(NUMBERS), cluster=False, network=Router, host=Machine) as lab, \
                Office(lab, families) as office:
            story(office)
            assert not lab.casualties(), lab.casualties()
    finish()
