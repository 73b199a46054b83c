# SPDX-License-Identifier: ISC
"""The networks. In every text, # stands for the number of the host.

h1 is the seed, h2 to h5 run the servers, and h1 and h5 are the clients.
"""

import dataclasses
import typing

from networks.web import IPV6_ONLY
from networks.wiring import ip, link, nft

V4, V6 = "10.9.0.#/24", "2001:db8:9::#/64"
SEED4, SEED6 = "10.9.0.1", "[2001:db8:9::1]"
GOSSIP = "meta l4proto { tcp, udp } th dport 5484"
REPLIES = "ct state established,related accept; meta l4proto ipv6-icmp accept"
NETWORKS = {}


@dataclasses.dataclass
class Network:
    build: typing.Callable
    # The families of an instance, in order, such as "46"; or a function of the client's and its number.
    gives: typing.Union[str, typing.Callable]
    prefixes: tuple = ("",)  # every address of an instance begins with one of these
    seeds: tuple = (SEED4,)
    join: str = ""  # an address for kith join, if the seeds lead nowhere
    server: str = "::"  # the web server's listen address
    other_server: str = ""  # the address of another server on the same port
    flags: str = ""  # for kith register
    port: str = "8080"  # the registered port
    inner_port: int = 8080  # the web server's port, behind any NAT
    exporter: str = "0.0.0.0"  # the listen address of each member's Prometheus target
    exporter_port: str = "9100"

    def families(self, client, server):
        return self.gives(client, server) if callable(self.gives) else self.gives


def network(gives, **options):
    def add(build):
        NETWORKS[build.__name__] = Network(build, gives, **options)
        return build

    return add


def remote_ipv4(client, server):
    """No firewall stands between a host and its own server."""
    return "46" if client == server else "4"


def lan(hosts, *addresses):
    link("lan")
    hosts.card("lan", *addresses)


# ---- families of hosts, seeds and servers


@network("4", server="0.0.0.0")
def ipv4(hosts):
    lan(hosts, V4)


@network("6", seeds=(SEED6,), exporter="::")
def ipv6(hosts):
    lan(hosts, V6)


@network("46")
def dual_stack(hosts):
    lan(hosts, V4, V6)


@network("64", seeds=(SEED6,), exporter=IPV6_ONLY)
def ipv6_seed(hosts):
    dual_stack(hosts)


@network("46", seeds=(SEED6, SEED4))
def seeds_of_both_families(hosts):
    dual_stack(hosts)


@network("4", server="0.0.0.0")
def ipv4_server(hosts):
    dual_stack(hosts)


@network("6", server=IPV6_ONLY)
def ipv6_server(hosts):
    dual_stack(hosts)


@network("4", seeds=(SEED6,), server="0.0.0.0", exporter=IPV6_ONLY)
def ipv6_seed_ipv4_server(hosts):
    dual_stack(hosts)


@network("4", server="0.0.0.0", other_server=IPV6_ONLY, flags="--addr 10.9.0.#")
def other_server_on_ipv6(hosts):
    dual_stack(hosts)


@network(lambda *pair: "4" if {3, 5} & set(pair) else "46")
def some_ipv4_only_hosts(hosts):
    lan(hosts, V4)
    hosts.only(1, 2, 4).ip(f"addr add {V6} dev lan")


@network(lambda *pair: "6" if {3, 5} & set(pair) else "46", seeds=(SEED4, SEED6), exporter="::")
def some_ipv6_only_hosts(hosts):
    lan(hosts, V6)
    hosts.only(1, 2, 4).ip(f"addr add {V4} dev lan")


# ---- firewalls


@network("46")
def firewall_drops_by_default(hosts):
    dual_stack(hosts)
    hosts.firewall(REPLIES, f"{GOSSIP} accept", "tcp dport { 8080, 9100 } accept", "drop")


@network(remote_ipv4)
def firewall_admits_ipv4(hosts):
    dual_stack(hosts)
    hosts.firewall(REPLIES, "ip saddr 10.9.0.0/24 accept", "drop")


@network(lambda client, server: "64" if client == server else "6", seeds=(SEED6,), exporter="::")
def firewall_admits_ipv6(hosts):
    dual_stack(hosts)
    hosts.firewall(REPLIES, "ip6 saddr 2001:db8:9::/64 accept", "reject")


@network(lambda client, server: "64" if client == server else "6", seeds=(SEED4, SEED6), exporter="::")
def firewall_admits_ipv6_seed_of_two(hosts):
    firewall_admits_ipv6(hosts)


@network("46")
def firewall_closes_ipv6_gossip(hosts):
    dual_stack(hosts)
    hosts.firewall(f"meta nfproto ipv6 {GOSSIP} drop")


@network(remote_ipv4)
def firewall_closes_ipv6_service(hosts):
    dual_stack(hosts)
    hosts.firewall("meta nfproto ipv6 tcp dport 8080 drop")


@network("6", flags="--addr 2001:db8:9::#")
def firewall_closes_ipv4_service(hosts):
    """Without --addr, IPv6 comes first, but the dead A record stays."""
    dual_stack(hosts)
    hosts.firewall("meta nfproto ipv4 tcp dport 8080 reject with tcp reset")


# ---- routers


@network("46")
def two_sites(hosts):
    for name, net, site in ("east", 9, hosts.only(1, 2, 3)), ("west", 8, hosts.only(4, 5)):
        link(name, f"10.{net}.0.254/24", f"2001:db8:{net}::fe/64")
        site.card(name, f"10.{net}.0.#/24", f"2001:db8:{net}::#/64",
                  via=[f"10.{net}.0.254", f"2001:db8:{net}::fe"])


@network(lambda client, server: "46" if (client <= 3) == (server <= 3) else "4")
def ipv6_not_routed(hosts):
    two_sites(hosts)
    nft("filter", "forward", "ip6 saddr 2001:db8:9::/64 ip6 daddr 2001:db8:8::/64 drop",
        "ip6 saddr 2001:db8:8::/64 ip6 daddr 2001:db8:9::/64 drop")


@network("46")
def small_mtu_between_sites(hosts):
    two_sites(hosts)
    ip("link set east mtu 1280", "link set west mtu 1280")


@network("4")
def small_mtu(hosts):
    ipv4(hosts)
    hosts.ip("link set lan mtu 576")


# ---- several cards and addresses


@network("4", prefixes=("10.9.",))
def public_and_private_card(hosts):
    link("public", "192.0.2.254/24", "2001:db8:2::fe/64")
    hosts.card("public", "192.0.2.#/24", "2001:db8:2::#/64", via=["192.0.2.254", "2001:db8:2::fe"])
    hosts.firewall(REPLIES, "iif public drop")
    lan(hosts, V4)


@network("4", prefixes=("10.9.",), seeds=("10.9.1.1",))
def policy_routing(hosts):
    """Only packets from the second card's address take the route that leads to the cluster."""
    link("public")
    hosts.card("public", "192.0.2.#/24", via=["192.0.2.254"])
    for host in hosts:
        link(host.fill("lan#"), host.fill("10.9.#.254/24"))
    hosts.card("lan#", "10.9.#.1/24")
    hosts.ip("rule add from 10.9.#.1 table 9", "route add default via 10.9.#.254 table 9",
             "rule add ipproto tcp dport 8080-9100 table 9")  # for the clients, which bind no address
    hosts.configure("listen = 10.9.#.1")


@network("4", server="10.9.0.10#", other_server="10.9.0.#", flags="--addr 10.9.0.10#")
def second_address(hosts):
    lan(hosts, V4, "10.9.0.10#/24", V6)


@network("4", server="0.0.0.0", flags="--addr 127.0.0.1")
def registered_at_loopback(hosts):
    dual_stack(hosts)


@network("4", seeds=("100.64.0.1",))
def two_listen_addresses(hosts):
    link("vpn")
    hosts.card("vpn", "100.64.0.#/24")
    office = hosts.only(1, 2, 4, 5)
    lan(office, V4)
    office.configure("listen = 10.9.0.#", "listen = 100.64.0.#")


@network("4", seeds=("10.0.2.15",), join=SEED4)
def vagrant(hosts):
    """Every machine has the same address on its first card, and kith init makes that address the seed."""
    for host in hosts:
        link(host.fill("nat#"))
    hosts.card("nat#", "10.0.2.15/24", via=["10.0.2.2"])
    lan(hosts, V4)


# ---- one configuration file for all hosts


def second_card(hosts, setting):
    dual_stack(hosts)
    link("back")
    hosts.card("back", "10.8.0.#/24", "2001:db8:8::#/64")
    hosts.configure(setting)


@network("46", prefixes=("10.8.", "2001:db8:8:"))
def advertise_interface(hosts):
    second_card(hosts, "advertise = back")


@network("4", prefixes=("10.8.",))
def advertise_subnet(hosts):
    second_card(hosts, "advertise = 10.8.0.0/24")


@network("46", prefixes=("10.8.", "2001:db8:8:"), seeds=("10.8.0.1",))
def listen_interface(hosts):
    second_card(hosts, "listen = back")


@network("4", prefixes=("10.8.",), seeds=("10.8.0.1",))
def listen_subnet(hosts):
    second_card(hosts, "listen = 10.8.0.0/24")


# ---- NAT


def hairpin(hosts):
    """Lets a host reach its own outer address, also if the kernel translates packets inside a bridge."""
    ip(*(f"link set {port} type bridge_slave hairpin on" for host in hosts for port in host.cables))


@network("4", server="172.17.#.2", flags="--addr 172.17.#.2")
def one_to_one_nat(hosts):
    for host in hosts:
        link(host.fill("inner#"), host.fill("172.17.#.1/24"))
    hosts.card("inner#", "172.17.#.2/24", via=["172.17.#.1"])
    hairpin(hosts)
    nft("filter", "forward", "ct status dnat accept", "drop")
    hosts.translate("prerouting", "ip daddr 10.9.0.# dnat ip to 172.17.#.2")
    hosts.translate("postrouting", "ip saddr 172.17.#.2 snat ip to 10.9.0.#")
    hosts.configure("advertise = 10.9.0.#")


@network("4", seeds=("10.9.0.1:6001",), server="0.0.0.0", port="808#", inner_port=80, exporter_port="910#")
def published_ports(hosts):
    """Containers on one machine, which masquerades their packets to its own ports, as Docker does."""
    link("dock", "172.17.0.1/16", "10.9.0.1/32")
    hosts.card("dock", "172.17.0.1#/16", via=["172.17.0.1"])
    hairpin(hosts)
    for outer, inner in ("600#", 5484), ("808#", 80), ("910#", 9100):
        hosts.translate("prerouting", f"ip daddr 10.9.0.1 meta l4proto {{ tcp, udp }} th dport {outer} "
                                      f"dnat ip to 172.17.0.1#:{inner}")
    nft("nat", "postrouting", "ip saddr 172.17.0.0/16 masquerade")
    hosts.configure("advertise = 10.9.0.1:600#")
