#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A host advertises only addresses that its peers can reach."""

import pathlib
import resource
import socket
import subprocess
import time

import harness  # noqa: F401
from datacenter import add_other_cards, advertised, ip, kith, plug, problems, reaches, start, unplug
from lab import BOUND_S, KITH, KITHD, check, run, say, scene, until, wait_for

SETTLE_S = 0.25  # delay_us in host/netwatch.c
FAST = "[timing]\nprofile = local\n"


def wait_right(viewer, host, claim):
    right = {host.seed(family).replace("::0:", "::") for family in host.families}
    if wait_for(lambda: advertised(viewer, host) == right, BOUND_S, claim) is None:
        say(f"{advertised(viewer, host)}\n{host.log_tail()}")


def late_and_changing_network(lab):
    seed, late, fixed = lab.hosts
    lab.admit(lab.hosts)
    unplug(late)
    pinned = fixed.seed()
    start(seed)
    start(late)
    start(fixed, "-o", f"network.advertise={pinned}")
    plug(late)
    wait_right(seed, late, "a host that started before its network advertises its address")
    check("its peers never saw loopback", "addr=127." not in seed.log_tail(1000).split("node.started")[1])
    ip(fixed, "addr add 10.77.9.3/16 dev kith0", f"route add {seed.address()} dev kith0 src 10.77.9.3")
    late.move()
    wait_right(seed, late, "a new address reaches the peers")
    ip(late, "addr add 10.77.9.2/16 dev kith0", f"route add {seed.address()} dev kith0 src 10.77.9.2")
    wait_for(lambda: "10.77.9.2:5484" in advertised(seed, late), BOUND_S, "so does a new route")
    check("network.advertise wins over the route", advertised(seed, fixed) == {pinned})
    check("no member failed", seed.stats("node.members_failed") == 0)


def two_cards(lab):
    first, second = lab.hosts
    authority = f"{lab.directory.name}/x.authority"
    for host in lab.hosts:
        add_other_cards(host)
    first.run(KITH, "init", "x", "--name", first.name, "--state", first.state, "-a", authority)
    kith("join", "-", "--state", second.state,
         input=kith("admit", second.name, "--seed", first.seed(), "-a", authority))
    start(first)
    check("without seeds or members the default route decides",
          "192.168.0.1:5484" in advertised(first, first))
    start(second)
    wait_right(second, first, "a host without seeds advertises the card that leads to its member")
    wait_right(first, second, "the member advertises the card that leads to its seed")


def first_family(viewer, host):
    addrs = viewer.kith("why", host.name).get("member", {}).get("addrs", [])
    return len(addrs) == 2 and ("6" if addrs[0].startswith("[") else "4")


def found_with_defaults(lab):
    first, *others = lab.hosts
    authority = f"{lab.directory.name}/x.authority"
    first.run(KITH, "init", "x", "--name", first.name, "--state", first.state, "-a", authority)
    for host in others:
        kith("join", "-", "--state", host.state, input=kith("admit", host.name, "-a", authority))


def order_of_families(lab):
    first, six, four, both, blocked, written = lab.hosts
    found_with_defaults(lab)

    def joins(host, families, family, claim, *settings):
        settings += tuple(f"cluster.seed={first.seed(f)}" for f in families)
        start(host, *(word for setting in settings for word in ("-o", setting)))
        wait_for(lambda: first_family(first, host) == family, BOUND_S, claim)

    joins(first, "", "4", "IPv4 wins a tie")
    joins(six, "6", "6", "an IPv6 seed puts IPv6 first")
    wait_for(lambda: first_family(six, first) == "6", BOUND_S, "a host without seeds follows its member")
    joins(four, "4", "4", "an IPv4 seed puts IPv4 first, whatever the members list")
    wait_for(lambda: first_family(six, first) == "4", BOUND_S, "IPv4 wins a tie of the members")
    ip(blocked, f"route add unreachable {first.address('4')}")
    joins(blocked, "46", "6", "IPv6 is first if only the IPv6 seed works")
    joins(written, "4", "6", "a written order stays", *(f"network.listen={written.seed(f)}" for f in "64"))
    joins(both, "64", "4", "IPv4 is first if both seeds work")
    changes = [host.log_tail(1000).count("advertise.changed") for host in lab.hosts]
    check("no order flaps", changes == [2, 0, 0, 0, 1, 0], changes)


def default_seeds(lab):
    """On a dual-stack host, kith init makes both addresses seeds."""
    first, second = lab.hosts
    ip(first, "route add default dev kith0", "route add ::/0 dev kith0")
    found_with_defaults(lab)
    unplug(second)
    start(first)
    start(second)
    check("IPv4 is first on loopback", first_family(second, second) == "4")
    ip(second, f"addr add {second.address('6')}/64 dev kith0")
    wait_for(lambda: second.stats("node.joins"), BOUND_S, "a host joins before it has its IPv4 address")
    ip(second, f"addr add {second.address('4')}/16 dev kith0")
    wait_for(lambda: all(first_family(first, host) == "4" for host in lab.hosts), BOUND_S,
             "IPv4 is first on both hosts")


def a_seed_that_every_host_has(lab):
    """Vagrant gives all machines one NAT address, and kith init makes that the seed."""
    first, second = lab.hosts
    lab.admit(lab.hosts, ["10.0.2.15"])
    for host in lab.hosts:
        ip(host, "link add nat0 up type bridge", "addr add 10.0.2.15/24 dev nat0",
           "route add default via 10.0.2.2")
        start(host)
    second.kith("join", first.seed())
    wait_right(second, first, "a member outweighs the host's own address among the seeds")
    wait_right(first, second, "so does a seed that answered")
    second.stop()
    lab.wait_seen(second, "failed", BOUND_S, "the cluster stops host by host", by=[first])
    first.stop()
    for host in lab.hosts:
        start(host)
        wait_right(host, host, "an absent member outweighs that address too")
    lab.start(lab.hosts)
    lab.wait_all(BOUND_S, "the cluster forms again")


def a_change_in_two_steps(lab):
    """The choice that an earlier change scheduled is due just when the host's address is deleted."""
    host, seed = lab.hosts
    lab.admit([host])
    add_other_cards(host)
    start(host, "-o", f"cluster.seed={seed.seed()}")
    wait_right(host, host, "the card that leads to the seed is advertised")
    ip(host, "route add 198.51.100.0/24 dev out0")
    advertised(host, host)
    host.pause()
    time.sleep(SETTLE_S)
    unplug(host)
    since = time.monotonic()
    host.resume()
    wait_for(lambda: "192.168.0.1:5484" in advertised(host, host), BOUND_S, "another card takes over")
    check("but the next step had time to add an address", time.monotonic() - since >= SETTLE_S)


def a_join_before_the_next_choice(lab):
    """The network comes, and the host greets its seed before the delay of the choice is over."""
    host, seed = lab.hosts
    lab.admit([seed, host], [seed.seed()])
    unplug(host)
    start(host, "-o", "cluster.seed=192.0.2.1")
    start(seed)
    for port in (seed, host):  # block TCP: a connection would correct the address at once
        ip(port, "rule add ipproto 6 to 10.77.0.0/16 blackhole")
    host.pause()
    plug(host)
    with host.ask("join", seed.seed()) as join:
        host.resume()
        wait_right(seed, host, "the seed learns of the host")
        join.kill()
    check("and never of its provisional address",
          f"member.joined node={host.name} addr={host.seed()}" in seed.log_tail(), seed.log_tail())


def ipv6_states(lab):
    host, other = lab.hosts
    lab.admit([host])
    ip(host, f"link add v0 type veth peer name v1 netns {other.namespace}")
    ip(other, "addr add fd05::9/64 dev v1 nodad", "link set v1 up")
    host.run("sh", "-c", "cd /proc/sys/net/ipv6/conf/v0; echo 2 >use_tempaddr; echo 999 >dad_transmits")
    ip(host, "link set v0 up", "addr add 10.5.0.1/24 dev v0", "addr add fd05::9/64 dev v0",
       "addr add fd05::2/64 dev v0", "addr add fd05::3/64 dev v0 nodad preferred_lft 0")

    def has(state):
        return host.run("ip", "-6", "addr", "show", "dev", "v0", "scope", "global", *state.split())

    def wait_advertised(claim, *addresses):
        wanted = {f"{address}:5484" for address in addresses}
        if wait_for(lambda: advertised(host, host) == wanted, BOUND_S, claim) is None:
            say(f"{advertised(host, host)}\n{has('')}")

    wait_for(lambda: has("dadfailed"), BOUND_S, "the kernel finds a duplicate")
    start(host, "-o", "cluster.seed=[fd05::9]")
    wait_advertised("no duplicate, tentative or deprecated address is advertised", "10.5.0.1")
    host.run("sh", "-c", "echo 0 >/proc/sys/net/ipv6/conf/v0/dad_transmits")
    ip(host, "addr add fd05::4/64 dev v0 mngtmpaddr")
    wait_for(lambda: has("temporary -tentative"), BOUND_S, "the kernel adds a temporary address")
    ip(host, "addr del 10.5.0.1/24 dev v0", "addr add 10.5.0.2/24 dev v0")
    wait_advertised("the public address is advertised instead", "10.5.0.2", "[fd05::4]")
    ip(host, "addr del fd05::4/64 dev v0 mngtmpaddr", "addr del 10.5.0.2/24 dev v0")
    wait_advertised("a deprecated address is the last resort", "[fd05::3]")


def a_floating_address(lab):
    seed, host = lab.hosts
    lab.admit([seed, host])
    ip(host, f"link add v0 type veth peer name v1 netns {seed.namespace}")
    ip(seed, "addr add 10.5.0.1/16 dev v1", "addr add fd05::1/64 dev v1 nodad", "link set v1 up")
    ip(host, "addr add 10.5.1.2/16 dev v0", "addr add fd05::2/64 dev v0 nodad", "link set v0 up",
       "link set kith0 down")
    start(seed, "-o", "network.advertise=10.5.0.1", "-o", "network.advertise=[fd05::1]")
    start(host, "-o", "cluster.seed=10.5.0.1")
    wait_for(lambda: advertised(seed, host) == {"10.5.1.2:5484", "[fd05::2]:5484"}, BOUND_S, "it joins")
    host.kith("register", "db:5432", "--addr", "fd05::2")

    def has_db_beside(address):
        return (advertised(seed, host) == {f"{address}:5484", "[fd05::2]:5484"}
                and [s["addrs"] for s in seed.kith("services", "db")["services"]] == [["fd05::2"]])

    ip(host, "addr add fd05::100/64 dev v0 nodad", "addr add 10.5.0.100/24 dev v0")
    wait_for(lambda: has_db_beside("10.5.0.100"), BOUND_S, "only the address without a service moves")
    host.stop()
    ip(host, "addr del 10.5.0.100/24 dev v0")
    start(host, "-o", "cluster.seed=10.5.0.1")
    wait_for(lambda: has_db_beside("10.5.1.2"), BOUND_S, "a restart keeps the service's address")
    host.kith("register", "web:80", "--addr", "10.5.1.2")
    ip(host, "addr add 10.5.0.100/24 dev v0", "addr del fd05::2/64 dev v0")
    wait_for(lambda: advertised(seed, host) == {"10.5.1.2:5484", "[fd05::100]:5484"}, BOUND_S,
             "an IPv4 address stays too, and a deleted address does not")


def thousands_of_addresses(lab):
    """As under IPVS. The unit of cost is one listing of the addresses by ip(8), on the same machine."""
    host, = lab.hosts
    lab.admit([host])
    many = [f"10.96.{n // 250}.{n % 250 + 1}" for n in range(6000)]
    ip(host, "link add ipvs0 type bridge", *(f"addr add {address}/32 dev ipvs0" for address in many))
    start(host, "-o", "cluster.seed=10.77.8.1")
    check("services may use them", all(
        host.kith("register", f"web{n}", "--port", "80", "--addr", many[-n])["ok"] for n in range(30)))

    def used_s():
        return int(pathlib.Path(f"/proc/{host.process.pid}/schedstat").read_text().split()[0]) / 1e9

    def children_used_s():
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

    before_s = children_used_s()
    host.run("ip", "addr")
    listing_s, costs_s = children_used_s() - before_s, []
    for source in "10.77.9.1", "10.77.9.2", "10.77.9.3":
        before_s = used_s()
        ip(host, f"addr add {source}/16 dev kith0", f"route replace 10.77.8.1 dev kith0 src {source}")
        wait_for(lambda: f"changed addr={source}" in host.log_tail(200), BOUND_S, "kithd follows a route")
        advertised(host, host)  # the answer follows the work
        costs_s.append(used_s() - before_s)
    say(f"a change costs {min(costs_s) * 1000:.0f} ms, and a listing {listing_s * 1000:.0f} ms")
    check("a change costs only a few listings", min(costs_s) < 5 * listing_s)


def source_addresses(lab):
    """The peer's firewall admits only the right source."""
    peer, host = lab.hosts
    lab.admit(lab.hosts)
    add_other_cards(host)
    ip(host, "addr add 10.77.9.2/16 dev kith0", "addr add 10.77.8.2/16 dev kith0")
    start(peer)

    def sends_from(source, claim, *listens):
        peer.run("/usr/sbin/nft", "-f", "-", input=f"""flush ruleset
            table ip t {{ chain c {{ type filter hook input priority 0; ip saddr != {source} drop; }}; }}
        """)
        if listens and host.process:
            host.stop()
        if listens:
            start(host, *(f"--set=network.listen={address}" for address in listens))
        wait_for(lambda: reaches(host, peer), BOUND_S, f"UDP and TCP leave from {claim}")

    sends_from("10.77.9.2", "a card's second address", "10.77.9.2")
    sends_from("10.77.9.2", "the card that leads to the peer", "192.168.0.2", "10.77.9.2", "10.77.8.2")
    ip(host, f"route add {peer.address()} dev kith0 src 10.77.8.2")
    sends_from("10.77.8.2", "the source of a new route")
    ip(host, "route flush table main", "route add default dev kith0 table 7",
       "rule add from 10.77.9.2 table 7")
    sends_from("10.77.9.2", "the only address with a policy route")


def check_settings(host, *options):
    with host.spawn(KITHD, "--check", "-c", host.conf, "--state", host.state, "--socket", host.socket,
                    *options, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        return process.communicate(timeout=BOUND_S)[0], process.returncode


def interfaces_and_subnets(lab):
    """Until the match appears, the seed is in reach through an address that does not match."""
    seed, *hosts = lab.hosts
    lab.admit(lab.hosts)
    start(seed)
    for host, (key, value, port) in zip(hosts, (
            ("advertise", "lan0", ""), ("advertise", "10.77.8.0/23", ":5484"),
            ("listen", "lan0", ":7000"), ("listen", "10.77.8.0/23", ""))):
        option, n = f"--set=network.{key}={value}{port}", host.index
        text = f"network.{key} = {value} matches no usable address; this host has {host.address()} on kith0"

        def moves_to(address, claim):
            addrs = [address] + [f"[fd77::8:{n}]"] * (value == "lan0")
            wait_for(lambda: seed.kith("why", host.name).get("member", {}).get("addrs")
                     == [a + (port or ":5484") for a in addrs] and reaches(seed, host), BOUND_S, claim)

        said, code = check_settings(host, option)
        check(f"{key} = {value}: kithd --check warns", code == 0 and text in said, said)
        start(host, option)
        wait_for(lambda: host.stats("node.joins_failed"), BOUND_S, "kithd starts, and does not join")
        found = problems(host)["address_unmatched"]
        check("the status lists the addresses", text in found["message"] and not found["note"], found)
        ip(host, "link add lan0 up type bridge", f"addr add 10.77.8.{n}/32 dev lan0",
           f"addr add fd77::8:{n}/128 dev lan0 nodad")
        moves_to(f"10.77.8.{n}", "it takes a late address")
        ip(host, f"addr del 10.77.8.{n}/32 dev lan0", f"addr add 10.77.9.{n}/32 dev lan0")
        moves_to(f"10.77.9.{n}", "it follows a change")
        check("the problem has ended", "address_unmatched" not in problems(host))
        check("a reload works", host.kith("reload")["ok"])
    check("the seed never saw loopback", "addr=127." not in seed.log_tail(1000).split("node.started")[1])


def listeners_of_patterns(lab):
    host, = lab.hosts
    lab.admit([host])
    options = [f"--set=network.listen={value}" for value in ("kith0", "10.77.0.0/24", "10.5.0.0/24")]
    said, code = check_settings(host, *options, "--set=network.listen=0.0.0.0")
    check("kithd --check finds a clash with a wildcard", code == 78, said)
    start(host, *options)
    check("two values may match one address", advertised(host, host) == {host.seed()})
    check("a spare value is only a note", problems(host)["address_unmatched"]["note"])
    host.pause()
    ip(host, "addr add 10.5.0.1/24 dev kith0")
    with host.spawn("python3", "-uc",
                    "import socket; s = socket.create_server(('10.5.0.1', 5484)); input('\\n')",
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE) as squatter:
        squatter.stdout.readline()
        host.resume()
        wait_for(lambda: "another program has the port" in problems(host)["address_unmatched"]["message"],
                 BOUND_S, "the status reports a port in use")
        squatter.kill()
    wait_for(lambda: advertised(host, host) == {host.seed(), "10.5.0.1:5484"}, BOUND_S, "kithd tries again")


def publish_ports(inner):
    """Puts the host behind a NAT that forwards its ports, like a container."""
    unplug(inner)
    ip(inner, "addr add 172.17.0.2/32 dev kith0", "route add default dev kith0")
    inner.run("/usr/sbin/nft", "-f", "-", input=f"""table ip nat {{
        chain inbound {{ type nat hook prerouting priority -100; iif kith0 dnat to 172.17.0.2; }}
        chain outbound {{ type nat hook postrouting priority 100; oif kith0 snat to {inner.address()}; }}
    }}\n""")


def container_finds_its_address(lab):
    seed, inner = lab.hosts
    lab.admit(lab.hosts)
    publish_ports(inner)
    start(seed)
    start(inner)
    inner.kith("register", "web:18080")
    wait_for(lambda: advertised(seed, inner) == {inner.seed()}, BOUND_S, "it advertises the outer address")
    wait_for(lambda: [s["addrs"] for s in seed.kith("services", "web").get("services", [])]
             == [[inner.address()]], BOUND_S, "its service has that address")
    wait_for(lambda: not problems(seed) and not problems(inner), BOUND_S, "and nobody reports a problem")
    lab.wait_kept()
    until(lambda: socket.inet_aton(inner.address()) in pathlib.Path(inner.state, "kept").read_bytes())
    seed.stop()
    inner.kill()
    start(inner)
    until(lambda: advertised(inner, inner))
    check("it has the address after a crash, without a seed", advertised(inner, inner) == {inner.seed()})


def behind_nat(lab):
    seed, inner = lab.hosts
    lab.admit(lab.hosts)
    publish_ports(inner)
    start(seed)
    start(inner, "-o", "network.advertise=172.17.0.2")
    wait_for(lambda: inner.stats("node.rounds_stream") >= 3, BOUND_S, "only TCP is answered")
    found = problems(inner)
    check("the status blames no firewall", "udp_blocked" not in found, found)
    differs = found["address_differs"]
    check("it names the outer address, and keeps the written one", not differs["note"]
          and f"at {inner.address()}, but it advertises 172.17.0.2" in differs["message"], found)
    inner.stop()
    start(inner, "-o", f"network.advertise={inner.address()}")
    wait_for(lambda: all(h.kith("status")["state"] == "healthy" for h in lab.hosts)
             and not problems(inner), BOUND_S, "with that setting both hosts are healthy")


def another_source_address(lab):
    """As with published ports: the host is reached at one address, and its packets come from another."""
    seed, host = lab.hosts
    lab.admit(lab.hosts)
    ip(host, "addr add 10.77.9.2/16 dev kith0")
    start(seed)
    start(host, "-o", "network.advertise=10.77.9.2")
    wait_for(lambda: host.stats("node.joins"), BOUND_S, "the host joins")
    check("the status advises no change", "address_differs" not in problems(host), problems(host))
    lab.net.block_udp()
    wait_for(lambda: "address_differs" in problems(host), BOUND_S, "without UDP it shows the difference")
    check("but asks only for a check of the port",
          "UDP to 10.77.9.2:5484" in problems(host)["address_differs"]["hint"], problems(host))


run(scene([late_and_changing_network], hosts=3, cluster=False),
    *(scene([two_cards], hosts=2, cluster=False, families=families) for families in ("4", "6", "46")),
    scene([default_seeds], hosts=2, cluster=False),
    scene([order_of_families], hosts=6, cluster=False),
    scene([a_seed_that_every_host_has], hosts=2, cluster=False, families="4",
          conf=FAST + "restart-grace = 1s\n"),
    scene([a_change_in_two_steps], hosts=2, cluster=False, families="4"),
    scene([a_join_before_the_next_choice], hosts=2, cluster=False, families="4"),
    scene([ipv6_states], hosts=2, cluster=False, families="4"),
    scene([a_floating_address], hosts=2, cluster=False, families="4"),
    scene([thousands_of_addresses], hosts=1, cluster=False, families="4"),
    scene([source_addresses], hosts=2, cluster=False, families="4", conf=FAST),
    scene([interfaces_and_subnets], hosts=5, cluster=False, conf=FAST),
    scene([listeners_of_patterns], hosts=1, cluster=False, families="4"),
    scene([another_source_address], hosts=2, cluster=False, families="4", conf=FAST),
    scene([container_finds_its_address], hosts=2, cluster=False, families="4", conf=FAST),
    scene([behind_nat], hosts=2, cluster=False, families="4", conf=FAST))
