# SPDX-License-Identifier: ISC
"""Hosts around one router, which has a bridge for each link. The kernel carries the packets, not switch.c.

In every text that a Group takes, # stands for the number of the host.
"""

import contextlib
import ctypes
import os
import pathlib
import subprocess

from lab import BOUND_S, Host, Unavailable

CLONE_NEWNET = 0x40000000
OWN_NAMESPACE = "/proc/thread-self/ns/net"
LIBC = ctypes.CDLL(None, use_errno=True)


@contextlib.contextmanager
def inside(namespace):
    """Moves this thread to the namespace. Its new sockets and children stay there."""
    with open(OWN_NAMESPACE, "rb") as home, open(namespace, "rb") as target:
        assert LIBC.setns(target.fileno(), CLONE_NEWNET) == 0
        try:
            yield
        finally:
            assert LIBC.setns(home.fileno(), CLONE_NEWNET) == 0


def isolate():
    """Moves this thread to a new namespace. In a user namespace, inside() cannot return to the first."""
    if LIBC.unshare(CLONE_NEWNET) != 0:
        raise Unavailable(f"no network namespaces: {os.strerror(ctypes.get_errno())}")


def sysctl(name, value):
    pathlib.Path("/proc/sys/net", name).write_text(str(value), encoding="ascii")


def feed(command, lines):
    done = subprocess.run(command, input="\n".join(lines) + "\n", text=True, capture_output=True,
                          timeout=BOUND_S, check=False)
    if done.returncode != 0:
        raise OSError(f"{command[0]}: {done.stderr.strip()}")


def ip(*lines):
    feed(["ip", "-batch", "-"], lines)


def nft(kind, hook, *rules):
    feed(["nft", "-f", "-"],
         [f"table inet lab {{ chain {kind}_{hook} {{ type {kind} hook {hook} priority 0;", *rules, "}; }"])


def link(name, *addresses):
    """Adds a link, on which the router has these addresses."""
    ip(f"link add {name} address 02:00:00:00:00:fe up type bridge mcast_snooping 0",
       *(f"addr add {address} dev {name}" for address in addresses))


def try_kernel():
    """Raises Unavailable unless this machine has all that the networks use."""
    try:
        Router(0).close()
        link("lan", "2001:db8::1/64")
        ip("link add type veth", "rule add from 10.9.0.1 table 9")
        nft("nat", "postrouting", "ct state new masquerade")
        nft("filter", "input", "reject")
    except OSError as error:
        raise Unavailable("needs IPv6, bridges, veth, policy routing and nft with NAT (Debian: nftables): "
                          + str(error).splitlines()[0]) from error


class Router:
    """A network for Lab(network=Router, host=Machine). The caller moves to the router's namespace."""

    def __init__(self, count, _seed=None):
        self.descriptors = []
        for _ in range(count + 1):
            isolate()
            sysctl("ipv6/conf/default/accept_dad", 0)
            for cards in "all", "default":  # a namespace inherits this setting from the machine
                sysctl(f"ipv4/conf/{cards}/rp_filter", 0)
            ip("link set lo up")
            self.descriptors.append(os.open(OWN_NAMESPACE, os.O_RDONLY))
        sysctl("ipv4/ip_forward", 1)
        sysctl("ipv6/conf/all/forwarding", 1)
        self.namespaces = [f"/proc/{os.getpid()}/fd/{fd}" for fd in self.descriptors[:count]]

    def close(self):
        for descriptor in self.descriptors:
            os.close(descriptor)


class Machine(Host):
    """A host that begins without a card, and has a configuration file of its own."""

    def plug_in(self):
        self.cables = {}  # the link of each port of the router
        self.conf = self.state + ".conf"
        pathlib.Path(self.conf).touch()

    def fill(self, text):
        return text.replace("#", str(self.index))

    def disconnect(self):
        ip(*(f"link set {port} nomaster" for port in self.cables))

    def reconnect(self):
        ip(*(f"link set {port} master {name}" for port, name in self.cables.items()))


class Group(list):
    """Machines that are set up alike."""

    def only(self, *numbers):
        return Group(host for host in self if host.index in numbers)

    def card(self, name, *addresses, via=()):
        """Plugs a card into the link of that name. `via` has the default gateways."""
        for host in self:
            card = host.fill(name)
            port = f"{card}-{host.name}"
            host.cables[port] = card
            ip(f"link add {port} master {card} type veth peer name {card} netns {host.namespace}",
               f"link set {port} addrgenmode none", f"link set {port} up")
        self.ip(f"link set {name} up", *(f"addr add {address} dev {name}" for address in addresses),
                *(f"route add default via {gateway}" for gateway in via))

    def ip(self, *lines):
        for host in self:
            with inside(host.namespace):
                ip(*map(host.fill, lines))

    def firewall(self, *rules):
        for host in self:
            with inside(host.namespace):
                nft("filter", "input", "iif lo accept", *map(host.fill, rules))

    def translate(self, hook, *rules):
        """Gives the router these NAT rules for each host."""
        nft("nat", hook, *(host.fill(rule) for host in self for rule in rules))

    def configure(self, *settings):
        for host in self:
            with open(host.conf, "a", encoding="utf-8") as file:
                print("[network]", *map(host.fill, settings), sep="\n", file=file)
