# SPDX-License-Identifier: ISC
"""The axis "network". Each function builds the sites of one lab, and adds its seeds."""

import dataclasses
import typing

NETWORKS = {}


@dataclasses.dataclass
class Network:
    build: typing.Callable
    remote: tuple = ()  # the askers in other sites
    has_tunnel: bool = False
    has_public_addresses: bool = False  # each owner has one, behind one-to-one NAT


def network(**traits):
    def add(build):
        NETWORKS[build.__name__.replace("_", "-")] = Network(build, **traits)
        return build
    return add


@network()
def lan(world, prefixes=("192.0.2.",)):
    world.owners_site = world.net.routed(*prefixes)
    world.seeds = [world.add("seed", world.owners_site)]


@network()
def lan_drop(world):
    lan(world)
    world.is_firewalled = True


@network()
def lan_reject(world):
    lan_drop(world)
    world.refusal = "reject"


@network()
def dual_stack(world):
    lan(world, ("192.0.2.", "2001:db8:1::"))


def two_clouds(world, has_ipv6=False):
    east = world.cloud("10.1.0.", "203.0.113.", *has_ipv6 * ["2001:db8:1::"])
    west = world.cloud("10.2.0.", "198.51.100.", *has_ipv6 * ["2001:db8:2::"])
    world.owners_site, world.devices_site = west, world.net.routed("192.0.2.")
    world.seeds = [world.add("seed", east)]
    world.remote["site"] = [east]
    return east, west


@network(remote=("site",), has_public_addresses=True)
def clouds(world, has_ipv6=False):
    """A full mesh, with a seed in each cloud and no setting."""
    _, west = two_clouds(world, has_ipv6)
    world.seeds.append(world.add("seed-2", west))


@network(remote=("site",), has_public_addresses=True)
def clouds_ipv6(world):
    clouds(world, has_ipv6=True)


@network(remote=("site",))
def ipv6_between(world):
    """Two sites share only IPv6. Each has private IPv4 addresses, whose packets to the other get lost."""
    east = world.net.routed("2001:db8:1::", "10.1.0.")
    world.owners_site = world.net.routed("2001:db8:2::", "10.2.0.")
    east.filter("meta nfproto ipv4 iifname wan drop", "meta nfproto ipv4 oifname wan drop")
    world.seeds = [world.add("seed", east)]
    world.remote["site"] = [east]


@network(remote=("site",))
def office_ipv6(world):
    """A full mesh whose owners have open IPv6, and IPv4 behind NAT. Each family has a seed."""
    east = world.net.routed("2001:db8:1::", "192.0.2.")
    west = world.net.routed("198.51.100.", "2001:db8:3::")
    world.owners_site = world.net.home("192.168.1.", "2001:db8:2::")
    world.owners_site.let_in("meta nfproto ipv6")
    world.seeds = [world.add("seed", east), world.add("seed-2", west)]
    world.remote["site"] = [east]


@network(remote=("site",), has_tunnel=True, has_public_addresses=True)
def tunnel(world):
    """The owners' public addresses admit only kith, so their services need the tunnel."""
    east, west = two_clouds(world)
    world.tunnel(east, west)
    west.filter("ct state new ct status dnat meta l4proto { tcp, udp } th dport != 5484 drop")


@network(remote=("site",), has_tunnel=True, has_public_addresses=True)
def quiet_tunnel(world):
    """The same in a lab of its own, where no other event can keep a host from using the tunnel."""
    tunnel(world)


@network(remote=("site", "laptop"), has_public_addresses=True)
def hubs(world):
    """A partial mesh. The owners are cloud servers, and the other site is a metered branch."""
    centre = world.net.routed("192.0.2.")
    world.init_options = ["--mesh", "partial"]
    world.seeds = [world.add("hub", centre), world.add("hub-2", centre)]
    world.owners_site, world.devices_site = world.cloud("10.2.0.", "198.51.100."), centre
    world.remote["site"] = [world.net.home("192.168.2."), "--metered", "yes"]
    world.remote["laptop"] = [world.net.home("192.168.1."), "--absence", "sleep"]


@network(remote=("site", "laptop"))
def hubs_office(world):
    """The same, but the owners are behind the NAT of an office, whose range the laptop's home uses too."""
    hubs(world)
    world.owners_site = world.net.home("192.168.1.")


@network(remote=("site",))
def shops(world):
    """A partial mesh with two shops in one range. The other shop forwards its ports to its asker."""
    world.init_options = ["--mesh", "partial"]
    world.devices_site = world.net.routed("192.0.2.")
    world.seeds = [world.add("hub", world.devices_site)]
    world.owners_site, other = (world.net.home("192.168.1.", has_random_ports=True) for _ in range(2))
    other.forward_ports("192.168.1.1")
    world.remote["site"] = [other]


@network(remote=("laptop",))
def no_udp(world):
    """A partial mesh whose owners are public servers. The laptop is in a hotel that drops all UDP."""
    centre, hotel = world.net.routed("192.0.2."), world.net.home("192.168.1.")
    hotel.drop("meta l4proto udp")
    world.init_options = ["--mesh", "partial"]
    world.seeds = [world.add("hub", centre), world.add("hub-2", centre)]
    world.owners_site = world.net.routed("203.0.113.")
    world.remote["laptop"] = [hotel, "--absence", "sleep"]
