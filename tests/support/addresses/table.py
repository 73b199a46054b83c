# SPDX-License-Identifier: ISC
"""The set-ups, their clients, and the failures that kith accepts, each with its reason."""

import collections

from addresses.setup import CONTAINER, MEMBER_PORT, SERVICE_PORTS
from networks.table import GOSSIP, REPLIES, SEED4, SEED6
from networks.web import IPV6_ONLY, Server
from networks.wiring import feed, inside

Row = collections.namedtuple("Row", "build clients families may_fail reason")
ROWS = {}

# Clients start in this order. An SRV answer can change the member's name, so the client that depends
# most on that name gets the first such answer.
PLAIN = ("haproxy-unbound haproxy prometheus-srv prometheus-http nginx nginx-watcher "
         "go go-srv java java-srv python python-srv pick consul")
LOCAL = f"{PLAIN} tls"
IPV4 = "v4-unbound v4-command v4-http v4-kithd"
IPV6 = "v6-unbound v6-srv-unbound v6-command v6-http v6-kithd"
IPV6_UDP = "v6-udp-unbound v6-udp-kithd"

OWN_FAMILY_CLOSED = ("A starting container looks the same, and is commoner than a port that is closed in "
                     "the cluster's own family. Register the working address with --addr.")
TLS_IS_COMMONER = "TLS needs the member's name as the target, and is commoner. --addr IP gives HEX.addr."
PLAIN_IS_COMMONER = ("Clients without TLS need HEX.addr here, and are commoner. Put the server's family "
                     "first in network.advertise.")
AT_AN_ADDRESS = "A service that is registered at an IP address has the target HEX.addr. Omit --addr."
ONE_FAMILY_SERVER = "A server of one family looks the same, and is commoner. Give --addr twice."
SHARED_RESOLVER = ("The resolver's IPv6-only clients need the member's AAAA record, which other clients "
                   "try first. Make those prefer IPv4, as with HAProxy's resolve-prefer.")
OPEN_FOR_IPV4 = "A port that is open only for IPv4 looks the same. Set answers.families = all."


def row(*clients, families="46", may_fail="", reason="", name=None):
    """`families` carry TCP from the neighbours to the services. CLIENT:first may fail only at first."""
    assert bool(may_fail) == bool(reason)

    def add(build):
        ROWS[name or build.__name__] = Row(build, " ".join(clients).split(), families, may_fail.split(),
                                           reason)
        return build

    return add


def cluster(setup, seed=SEED4):
    setup.wire()
    setup.start([seed])


def use_other_services(setup, count):
    services = {f"other-{port}": port for port in range(7000, 7000 + count)}
    setup.serve("::", setup.other, services.values())
    setup.register(host=setup.other, services=services)
    setup.look_up(services)


def reserve_ports(setup):
    """podman holds an IPv4 socket on each port that it publishes by DNAT."""
    for port in setup.ports.values():
        Server(setup.server, "conmon", "0.0.0.0", port)


# ---- families of servers


@row(LOCAL, "etcd", IPV4, IPV6, "v6-member-unbound v6-member-kithd")
def dual_stack(setup):
    cluster(setup)
    setup.offer("::")


@row(LOCAL, "etcd", IPV4, "v6-member-kithd", families="4")
def ipv4_server(setup):
    cluster(setup)
    setup.offer("0.0.0.0")


@row(LOCAL, "etcd", IPV6, families="6", may_fail="tls etcd", reason=PLAIN_IS_COMMONER)
def ipv6_server(setup):
    cluster(setup)
    setup.offer(IPV6_ONLY)


@row(LOCAL, "etcd", IPV4, families="4", may_fail="tls etcd", reason=PLAIN_IS_COMMONER)
def ipv6_seeds_ipv4_server(setup):
    cluster(setup, SEED6)
    setup.offer("0.0.0.0")


@row(LOCAL, "etcd", IPV6, "v4-member-unbound", families="6", may_fail="java-srv", reason=TLS_IS_COMMONER)
def ipv6_seeds_ipv6_server(setup):
    cluster(setup, SEED6)
    setup.offer(IPV6_ONLY)


# ---- firewalls


@row(LOCAL, "etcd", IPV4, "v6-member-kithd", families="4")
def ipv6_dropped(setup):
    setup.drop("6")
    dual_stack(setup)


@row(LOCAL, "etcd", IPV6, families="6", reason=OWN_FAMILY_CLOSED, may_fail="java java-srv nginx")
def ipv4_dropped(setup):
    setup.drop("4")
    dual_stack(setup)


@row(LOCAL, "etcd", IPV4, families="4", may_fail="tls etcd haproxy-unbound:first python-srv:first",
     reason="The target stays the member's name until the first test ends, because a late packet looks the "
            "same. Register the working address with --addr.")
def ipv6_seeds_ipv6_dropped(setup):
    setup.drop("6")
    cluster(setup, SEED6)
    setup.offer("::")


@row(IPV4, LOCAL)
def ipv4_opened_late(setup):
    """The other services take most of h1's routine tests."""
    setup.drop("4")
    cluster(setup)
    use_other_services(setup, 30)
    setup.offer("::")
    setup.look_up(setup.ports)
    setup.wait_rounds(20)
    setup.server.run("nft", "delete table inet lab")


@row(IPV4, "v4-srv-unbound")
def ipv4_open_to_others(setup):
    setup.servers.firewall(f"ip saddr 10.9.0.1 {SERVICE_PORTS} drop")
    dual_stack(setup)


@row("logins")
def ufw_limit(setup):
    """Refuses the sixth connection of one address in 30 seconds."""
    match = f"-A INPUT -i lan -p tcp --dport {setup.ports['logins']} -m conntrack --ctstate NEW -m recent"
    for program in "iptables", "ip6tables":
        for action in "--set", "--update --seconds 30 --hitcount 6 -j REJECT":
            setup.server.run(program, *match.split(), *action.split())
    setup.wire()
    setup.start(hosts=setup.hosts.only(1, 2))  # a third member would take a share of h1's tests
    setup.offer("::")


def guard_databases(setup):
    """h2 bans an address after 20 packets a minute to closed ports. Returns three closed services."""
    databases = {"mysql": 3306, "postgres": 5432, "redis": 6379}
    with inside(setup.server.namespace):
        feed(["nft", "-f", "-"], ["add table inet lab"] + [
            f"add set inet lab {name}{family} {{ type ipv{family}_addr; flags dynamic; }}"
            for name in ("seen", "banned") for family in "46"])
    limit = "limit rate over 20/minute burst 20 packets"
    setup.hosts.only(2).firewall(
        "ip saddr @banned4 drop", "ip6 saddr @banned6 drop", REPLIES,
        f"{GOSSIP} accept", f"{SERVICE_PORTS} accept", f"tcp dport {MEMBER_PORT} accept",
        f"add @seen4 {{ ip saddr {limit} }} add @banned4 {{ ip saddr }}",
        f"add @seen6 {{ ip6 saddr {limit} }} add @banned6 {{ ip6 saddr }}", "drop")
    dual_stack(setup)
    setup.serve("::", ports=databases.values())
    setup.register(services=databases)
    return databases


@row("go python pick")
def scan_guard(setup):
    guard_databases(setup)
    setup.wait_rounds(30)


@row("go python pick")
def scan_guard_after_lookups(setup):
    setup.look_up(guard_databases(setup))
    setup.wait_rounds(30)


@row("member", LOCAL, families="4")
def ipv6_dropped_many_ports(setup):
    """h2 joins when h1 already uses 70 ports of h3. No host admits IPv6."""
    setup.wire()
    setup.members.firewall(REPLIES, "meta nfproto ipv6 drop")
    setup.start(hosts=setup.hosts.only(1, 3))
    use_other_services(setup, 70)
    setup.join(setup.members)
    setup.offer("::")


@row("udp v4-udp-unbound", IPV6_UDP, families="", may_fail=IPV6_UDP, reason=OPEN_FOR_IPV4)
def udp_with_ipv6_tcp_dropped(setup):
    setup.drop("6")
    cluster(setup)
    setup.offer_udp()


@row(IPV4, IPV6, may_fail=IPV6, reason=OPEN_FOR_IPV4)
def ipv4_syn_proxy(setup):
    """The firewall completes IPv4 handshakes itself, also before the server starts."""
    match = f"iif lan meta nfproto ipv4 {SERVICE_PORTS}"
    cluster(setup)
    setup.server.run("sysctl", "net.netfilter.nf_conntrack_tcp_loose=0")
    setup.server.run("nft", "table inet lab { chain early { type filter hook prerouting priority raw; "
                            f"{match} tcp flags syn notrack; }}; }}")
    setup.hosts.only(2).firewall(f"{match} ct state invalid,untracked synproxy mss 1460",
                                 f"{match} ct state invalid drop")
    setup.register()
    setup.look_up(setup.ports)
    setup.wait_rounds(10)
    setup.serve("::")


# ---- containers


@row(LOCAL, IPV4, "v6-member-kithd", families="4")
def ipv4_dnat(setup):
    cluster(setup)
    setup.publish_container("4")
    setup.serve("0.0.0.0", setup.container)
    setup.register()


@row(IPV4, LOCAL)
def container_starting(setup):
    """Docker forwards IPv4 by DNAT. Its proxy accepts IPv6, also before the container listens."""
    cluster(setup)
    setup.publish_container("4")
    setup.offer("::", f"--check-tcp {CONTAINER['4']}:80 --check-interval 1s")
    setup.look_up(setup.ports)
    setup.wait_rounds(10)
    setup.serve("0.0.0.0", setup.container, [*setup.ports.values(), 80])


@row(LOCAL, IPV4, families="4", may_fail="tls", reason=AT_AN_ADDRESS)
def compose_bridge(setup):
    setup.servers.ip("link add br-0123456789ab up type bridge",
                     "addr add 172.18.0.1/16 dev br-0123456789ab")
    setup.wire(("4", "4", "4"))
    setup.start()
    setup.offer("0.0.0.0", "--addr 172.18.0.1")


@row(LOCAL, IPV6, families="6")
def podman_ipv6_cluster(setup):
    setup.wire(("6", "6", "6"))
    setup.start([SEED6])
    setup.publish_container("6")
    reserve_ports(setup)
    setup.serve("::", setup.container)
    setup.register()


@row(LOCAL, IPV4, IPV6, may_fail=IPV6, reason=ONE_FAMILY_SERVER)
def podman_dual_stack(setup):
    cluster(setup)
    setup.publish_container("46")
    reserve_ports(setup)
    setup.serve("::", setup.container)
    setup.register()


# ---- addresses of hosts


@row(PLAIN, IPV4, families="")
def second_address(setup):
    cluster(setup)
    setup.servers.ip("addr add 10.9.0.10#/24 dev lan")
    setup.offer("10.9.0.102", "--addr 10.9.0.102")


@row(LOCAL, "etcd", IPV4, IPV6)
def beside_floating_address(setup):
    dual_stack(setup)
    setup.hosts.only(2).ip("addr add 10.9.0.100/32 dev lan")
    setup.serve("10.9.0.100", ports=[443])
    setup.register("--addr 10.9.0.100", services={"floating": 443})


@row(LOCAL, "etcd", IPV4, IPV6)
def registered_at_member_name(setup):
    cluster(setup)
    setup.offer("::", "--addr h#.node.kith.internal")


@row("consul-nodes consul-members serf-members member", LOCAL)
def ipv6_only_member(setup):
    setup.wire(("6", "46", "46"))
    setup.start(["10.9.0.2", "[2001:db8:9::2]", SEED6])
    setup.offer("::")


@row(LOCAL, families="4")
def ipv4_lease_missing(setup):
    """h3 runs the same IPv4 servers as h2, and has lost its IPv4 address."""
    ipv4_server(setup)
    setup.serve("0.0.0.0", setup.other)
    setup.register(host=setup.other)
    setup.hosts.only(3).ip("addr del 10.9.0.3/24 dev lan")


# ---- a resolver on h1 that also serves an IPv6-only neighbour


SHARING = "haproxy-unbound haproxy-ipv4 haproxy tls"
for way in "unbound", "dnsmasq":
    row(SHARING, f"v6-member-{way}", name=f"ipv4_server_shared_{way}", families="4",
        may_fail="haproxy-unbound", reason=SHARED_RESOLVER)(ipv4_server)
row(SHARING, "v6-member-unbound", name="ipv6_dropped_shared_unbound", families="4",
    may_fail="haproxy-unbound tls", reason=SHARED_RESOLVER)(ipv6_dropped)


# ---- a client of the second family, alone in its cluster, so that kithd has seen no other lookup


def silent_port(setup, seed=SEED4):
    setup.drop("4")
    setup.drop("6")
    cluster(setup, seed)
    setup.offer_udp()


def ipv6_seeds(setup):
    cluster(setup, SEED6)
    setup.offer("::")


for way in "http", "command", "list":
    row(f"v6-{way}", name=f"first_ipv6_{way}")(dual_stack)
for way in "kithd", "unbound":
    row(f"v6-udp-{way}", families="", name=f"first_ipv6_silent_{way}")(silent_port)
row("v4-command", name="first_ipv4_command")(ipv6_seeds)


@row("v4-udp-unbound", families="")
def first_ipv4_silent_unbound(setup):
    silent_port(setup, SEED6)
