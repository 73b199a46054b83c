# SPDX-License-Identifier: ISC
"""The hosts of one lab: their cards, firewalls and containers, and the members that run on them."""

import os
import subprocess
from pathlib import Path

from internet import Computer, Internet
from lab import BOUND_S, PORT, Lab
from networks.wiring import OWN_NAMESPACE, Router, feed, inside, ip, sysctl

HOSTS_PER_SITE = 32
DNS_PORT = 5486
BRIDGE, CONTAINER = "172.17.0.1", "172.17.0.2"
SECOND_CARD = "10.250.0.1"
PROXY_OFFSET, MAPPINGS_MAX = 20000, 128


def mac(number):
    return f"02:00:00:00:00:{number:02x}"


def nft(namespace, text):
    with inside(namespace):
        feed(["nft", "-f", "-"], [text])


def route_only(namespace):
    """Keeps br_netfilter and redirects from changing what a router forwards within one link."""
    with inside(namespace):
        for path in Path("/proc/sys/net").glob("bridge/bridge-nf-call-ip*"):
            path.write_text("0", encoding="ascii")
        for path in Path("/proc/sys/net").glob("ipv4/conf/*/send_redirects"):
            path.write_text("0", encoding="ascii")


class Program:
    """client.c or member.c, which answer each line of their input with a line of addresses."""

    def __init__(self, host, *command, **more):
        with open(host.log, "ab") as log:
            self.process = host.spawn(*command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                      text=True, **more)

    def ask(self, call, service):
        print(call, service, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, f"{self.process.args} has ended"
        return set(line.split())

    def stop(self):
        self.process.stdin.close()
        self.process.wait(BOUND_S)


class Machine(Computer):
    """A host. It runs kithd, an embedded member, or neither."""

    def __init__(self, world, name):
        super().__init__(len(world.hosts) + 1, world.new_namespace(), world.directory.name, "")
        self.world, self.name = world, name
        self.state = os.path.join(world.directory.name, name)
        self.socket, self.log, self.conf = (self.state + end for end in (".sock", ".log", ".conf"))
        Path(self.conf).touch()
        self.public = None  # the address that its router maps to it
        self.container = None
        self.admission = []  # further options of kith admit
        self.is_embedded, self.offers, self.member = False, [], None
        self.watches = {}
        world.hosts.append(self)

    def join_site(self, site):
        """Gets the site's next address. Static neighbours do not count towards the kernel's 1024."""
        site.used = getattr(site, "used", 0) + 1
        assert site.used <= HOSTS_PER_SITE
        self.take_address(site, site.used)

    def take_address(self, site, number):
        self.enter(site, number)
        self._ip(f"link set kith0 address {mac(number)}",
                 *(f"neigh replace {prefix}{other} lladdr {mac(other)} dev kith0 nud permanent"
                   for prefix in site.prefixes for other in range(1, HOSTS_PER_SITE + 1)))
        self.public = f"{site.public}{number}" if hasattr(site, "public") else None

    def addresses(self):
        own = [f"{prefix}{self.number}" for prefix in self.site.prefixes]
        return own + [self.public] if self.public else own

    def add_container(self):
        """Adds a bridge like Docker's with one container, and a second card that leads to no peer."""
        self.container = Machine(self.world, self.name + "-container")
        both = any(":" in prefix for prefix in self.site.prefixes)
        route_only(self.namespace)
        self._ip("link add docker0 up type bridge", f"addr add {BRIDGE}/16 dev docker0",
                 f"link add up master docker0 type veth peer name eth0 netns {self.container.namespace}",
                 "link add eth1 up type bridge", f"addr add {SECOND_CARD}/24 dev eth1",
                 *both * ["addr add fd00:d0c::1/64 dev docker0"])
        self.container._ip(
            "link set eth0 up", f"addr add {CONTAINER}/16 dev eth0", f"route add default via {BRIDGE}",
            *both * ["addr add fd00:d0c::2/64 dev eth0", "route add default via fd00:d0c::1"])
        nft(self.namespace, """table inet docker { chain c { type nat hook postrouting priority 100
            iifname docker0 oifname != docker0 masquerade; }; }""")
        self.configure("[network]", "local = 172.17.0.0/16",
                       "[dns]", f"listen = 127.0.0.1:{DNS_PORT}", f"listen = {BRIDGE}:{DNS_PORT}")

    def close_firewall(self, gossip="tcp, udp", udp_ports=()):
        """Sets the default rules of ufw, and opens the gossip port for these protocols."""
        nft(self.namespace, f"""table inet firewall {{ chain c {{ type filter hook input priority 0
            iif lo accept; ct state established,related accept; meta l4proto {{ icmp, ipv6-icmp }} accept
            iifname docker0 udp dport {DNS_PORT} accept; iifname docker0 tcp dport >= {PROXY_OFFSET} accept
            meta l4proto {{ {gossip} }} th dport {PORT} accept
            {"; ".join(f"udp dport {port} accept" for port in udp_ports)}
            {self.world.refusal}; }}; }}""")

    def open_firewall(self):
        nft(self.namespace, "table inet firewall; delete table inet firewall")

    def configure(self, *lines):
        with open(self.conf, "a", encoding="utf-8") as file:
            print(*lines, sep="\n", file=file)

    def start_proxies(self, instances):
        """The mark makes a proxy one of the host's programs, as the judge's calls are."""
        mappings = [f"0.0.0.0:{each.port + PROXY_OFFSET}={each.service}" for each in instances]
        with open(self.log, "ab") as log:
            for first in range(0, len(mappings), MAPPINGS_MAX):
                self.spawn(*self.command("proxy", *mappings[first:first + MAPPINGS_MAX]), stderr=log,
                           env=os.environ | {"LD_PRELOAD": str(self.world.release.mark)})

    def command(self, *words):
        return [self.world.release.kith, "--socket", self.socket, *words]

    def succeeds(self, *words):
        return subprocess.run(self.command(*words), capture_output=True, timeout=BOUND_S).returncode == 0

    def kithd_command(self):
        return [*self.wrapper, self.world.release.kithd, "-c", self.conf, "--state", self.state,
                "--socket", self.socket, "--log", "text"]

    def start(self):
        if self.is_embedded:
            self.member = Program(self, self.world.release.member, self.state, *self.offers)
            self.process = self.member.process
            return
        with open(self.log, "ab") as log:
            self.process = self.spawn(*self.kithd_command(), stdout=log, stderr=log)

    def restart(self):
        if self.is_embedded:
            self.member.stop()
        else:
            self.stop()
        self.start()


class World(Lab):
    """A lab whose hosts come one by one. A function of networks.py sets the attributes below."""

    def __init__(self, release):
        super().__init__(hosts=0, cluster=False, network=Internet)
        self.release = release
        self.seeds, self.init_options = [], []  # the first seed also runs each service's companion
        self.owners_site = None
        self.devices_site = None  # for external servers; by default that of the owners
        self.remote = {}  # the site and the options of kith admit of each asker in another site
        self.refusal = "drop"  # how a closed firewall answers
        self.is_firewalled = False  # the owners open only the gossip port
        sysctl("ipv4/conf/all/send_redirects", 0)

    def new_namespace(self):
        with inside(OWN_NAMESPACE):
            self.net.descriptors += Router(0).descriptors
        return f"/proc/{os.getpid()}/fd/{self.net.descriptors[-1]}"

    def add(self, name, site, *admission):
        host = Machine(self, name)
        host.admission += admission
        host.join_site(site)
        return host

    def cloud(self, private, public, *ipv6):
        """Returns a site behind one-to-one NAT. An IPv6 prefix is public, and not translated."""
        site = self.net.cloud(private, public, *ipv6)
        site.public = public
        route_only(site.namespace)
        return site

    def tunnel(self, one, other):
        """Routes the private IPv4 networks of two sites to each other."""
        with inside(one.namespace):
            ip(f"link add tun type veth peer name tun netns {other.namespace}")
        for end, (site, peer) in enumerate([(one, other), (other, one)], 1):
            with inside(site.namespace):
                ip("link set tun up", f"addr add 10.9.0.{end}/30 dev tun",
                   f"route add {peer.prefixes[0]}0/24 via 10.9.0.{3 - end}")

    def kith(self, *words, **more):
        done = subprocess.run([self.release.kith, *words], text=True, capture_output=True, timeout=BOUND_S,
                              cwd=self.directory.name, **more)
        assert done.returncode == 0, f"kith {words}: {done.stderr}"
        return done.stdout

    def found(self, members):
        """Creates the cluster, and admits these hosts."""
        self.kith("init", "grid", "--no-member", *self.init_options,
                  *(f"--seed={seed.public or seed.address()}" for seed in self.seeds))
        for host in members:
            self.kith("join", "-", "--state", host.state, *["--first"] * (host is self.seeds[0]),
                      input=self.kith("admit", host.name, *host.admission))
