# SPDX-License-Identifier: ISC
"""The hosts of one row, and the steps that build its set-up. In every text, # is the host's number."""

import fnmatch

from addresses import etcd, resolvers
from addresses.programs import LOOPBACK, Workspace, endpoint, require
from addresses.servers import Certificates, WebServer, serve_udp
from networks import answers
from networks.job import command, has_started, sees, until
from networks.table import SEED4, V4, V6
from networks.web import IPV6_ONLY
from networks.wiring import Group, inside, link, nft, sysctl

HOSTS = 6
ADDRESSES = {"4": "10.9.0.#", "6": "2001:db8:9::#"}
CARDS = {"4": V4, "6": V6}
NFT_FAMILIES = {"4": "ip", "6": "ip6"}
CONTAINER = {"4": "172.17.0.2", "6": "fd00:88::2"}
HTTP_PORT = 8500
MEMBER_PORT = 9100  # a dual-stack server on h2 that nobody registers
FIRST_PORT = 8000
SERVICE_PORTS = f"tcp dport {{ {etcd.CLIENT_PORT}, {etcd.PEER_PORT}, {FIRST_PORT}-{FIRST_PORT + 99} }}"


def name_server(family, resolver):
    """resolv.conf takes no port, so a neighbour translates this address to h1 and the resolver's port."""
    return ADDRESSES[family].replace("#", str(200 + list(resolvers.PORTS).index(resolver)))


class Setup(Workspace):
    def __init__(self, lab, clients, compiled):
        super().__init__(lab)
        self.lab, self.compiled, self.hosts = lab, compiled, Group(lab.hosts)
        self.client, self.server, self.other, ipv4_only, ipv6_only, self.container = lab.hosts
        self.members, self.servers = self.hosts.only(1, 2, 3), self.hosts.only(2, 3)
        self.neighbours = {"4": ipv4_only, "6": ipv6_only}
        self.ports = {name: port for port, name in enumerate(clients, FIRST_PORT)}
        self.certificates = Certificates(self.directory, self.servers)
        self.etcd = None

    # ---- the network

    def wire(self, families=("46", "46", "46")):
        """Gives h1, h2 and h3 these families, and connects the neighbours."""
        link("lan")
        for host, own in zip(self.hosts, (*families, "4", "6")):
            Group([host]).card("lan", *(CARDS[family] for family in own))
        served = {family: self.client.fill(ADDRESSES[family]) for family in families[0]}
        for family, address in served.items():
            word = NFT_FAMILIES[family]
            with inside(self.neighbours[family].namespace):
                nft("nat", "output", *(f"{word} daddr {name_server(family, name)} udp dport 53 "
                                       f"dnat {word} to {endpoint(address, port)}"
                                       for name, port in resolvers.PORTS.items()))
        self.hosts.only(1).configure(
            "[dns]", *(f"listen = {endpoint(address, 5486)}" for address in (LOOPBACK, *served.values())),
            "[http]", f"listen = [::]:{HTTP_PORT}", "monitor = 10.9.0.0/24", "monitor = 2001:db8:9::/64",
            "[rpc]", f"listen = {LOOPBACK}:7373")

    def publish_container(self, families):
        """Puts the container behind h2, which forwards the services' ports to it in these families."""
        with inside(self.server.namespace):
            sysctl("ipv4/ip_forward", 1)
            sysctl("ipv6/conf/all/forwarding", 1)
            link("docker0", "172.17.0.1/16", "fd00:88::1/64")
            Group([self.container]).card("docker0", f"{CONTAINER['4']}/16", f"{CONTAINER['6']}/64",
                                         via=["172.17.0.1", "fd00:88::1"])
            for family in families:
                word, address = NFT_FAMILIES[family], self.server.fill(ADDRESSES[family])
                rule = f"{word} daddr {address} {SERVICE_PORTS} dnat {word} to {CONTAINER[family]}"
                nft("nat", "prerouting", rule)
                nft("nat", "output", rule)

    def drop(self, family):
        self.servers.firewall(f"meta nfproto ipv{family} {SERVICE_PORTS} drop")

    # ---- the cluster

    def shared_addresses(self, resolver):
        """A resolver listens outside loopback only in the families of the neighbours that use it."""
        return [self.client.fill(address) for family, address in ADDRESSES.items()
                if fnmatch.filter(self.ports, f"v{family}*-{resolver}")]

    def start(self, seeds=(SEED4,), hosts=None):
        self.lab.admit(self.members, seeds)
        self.join(hosts or self.members)
        resolvers.start_unbound(self, self.client, self.shared_addresses("unbound"))
        if addresses := self.shared_addresses("dnsmasq"):
            resolvers.start_dnsmasq(self, self.client, addresses)
        self.serve("::", ports=[MEMBER_PORT])

    def join(self, hosts):
        self.lab.start(hosts)
        for host in hosts:
            until(has_started, host)
            until(sees, host, hosts, "alive")
            until(answers.resolve, host, "ns.kith.internal", answers.A)

    def wait_rounds(self, count):
        """Waits for h1's probe rounds, because a wait for an answer would be a lookup."""
        def rounds():
            return answers.api(self.client, "/kith/v1/stats")["stats"]["node"]["rounds"]

        goal = rounds() + count
        require(lambda: rounds() >= goal, f"h1 completes {count} probe rounds", 60 + 2 * count)

    def wait_known(self, owner, names):
        """Reads only the list of all services, which is no lookup."""
        def known(host):
            rows = answers.api(host, "/kith/v1/services?all=true")["services"]
            return {row["name"] for row in rows if row["node"] == owner.name}

        require(lambda: all(known(host) >= set(names) for host in self.lab.running()),
                f"all members know the services of {owner.name}")

    def look_up(self, names):
        for name in names:
            answers.resolve(self.client, f"{name}.service.kith.internal", answers.A)

    # ---- the services; by default those of the clients, on h2

    def serve(self, address, host=None, ports=None):
        for port in ports or self.ports.values():
            WebServer(host or self.server, address, port, self.certificates.files(self.server))

    def register(self, flags="", host=None, services=None):
        host, services = host or self.server, services or self.ports
        for name, port in services.items():
            command(host, "register", f"{name}:{port}", *host.fill(flags).split())
        self.wait_known(host, services)

    def offer(self, address, flags=""):
        """Serves and registers. If the row has etcd, registers a cluster that will listen alike."""
        self.serve(address)
        self.register(flags)
        if "etcd" in self.ports:
            address = {"0.0.0.0": ADDRESSES["4"], IPV6_ONLY: ADDRESSES["6"]}.get(address, address)
            self.etcd = etcd.Etcd(self, self.servers, address, self.certificates)
            self.etcd.register(flags)
            for host in self.servers:
                self.wait_known(host, etcd.SERVICES)

    def offer_udp(self):
        for port in self.ports.values():
            serve_udp(self.server, port)
        self.register()
