# SPDX-License-Identifier: ISC
"""Sites around a small internet. Each site has a router, whose nftables translate or filter.

    host -- bridge -- the site's router -- the internet, which is the caller's namespace

A host's addresses end in its number. Every host, router and the internet is a network namespace.
"""

import os
import subprocess

from lab import Host
from networks.wiring import OWN_NAMESPACE, Router, feed, inside, ip, link, nft, sysctl, try_kernel

REPLIES = "ct state established,related accept"


class Internet(Router):
    """A network for Lab(network=Internet, host=Computer)."""

    def __init__(self, count, _seed=None):
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        try_kernel()
        super().__init__(count)
        self.sites = []
        ip("route add blackhole 0.0.0.0/0", "route add blackhole ::/0")

    def routed(self, *prefixes):
        """Adds a site with public addresses. Its prefixes are like "192.0.2." and "2001:db8:1::"."""
        site = Site(self, prefixes)
        ip(*(f"route add {with_length(prefix + '0')} via {site.outer(prefix)}" for prefix in prefixes))
        return site

    def home(self, *prefixes, has_random_ports=False, timeout_s=None):
        """Adds a site behind NAT, which forgets an idle UDP flow after timeout_s.

        A public IPv6 prefix is not translated, and has only the router's stateful firewall."""
        site = Site(self, prefixes)
        ip(*(f"route add {p}/64 via {site.outer(p)}" for p in prefixes if p.startswith("2001:db8:")))
        with inside(site.namespace):
            nft("nat", "postrouting", "ip6 saddr 2001:db8::/32 accept",
                "oifname wan masquerade" + " fully-random" * has_random_ports)
            nft("filter", "input", "iifname wan meta l4proto { tcp, udp } drop")
            for name in ("timeout", "timeout_stream") if timeout_s else ():
                sysctl(f"netfilter/nf_conntrack_udp_{name}", timeout_s)
        site.filter(REPLIES, "iifname wan drop")
        return site

    def cloud(self, private, public, *ipv6):
        """Adds a site whose router maps a public IPv4 address to each private one, and routes IPv6."""
        site = Site(self, [private, *ipv6])
        ip(*(f"route add {with_length(p + '0')} via {site.outer(p)}" for p in (public, *ipv6)))
        with inside(site.namespace):
            feed(["nft", "-f", "-"], [
                "table ip cloud { chain inward { type nat hook prerouting priority -100;",
                f"dnat ip prefix to ip daddr map {{ {public}0/24 : {private}0/24 }}",
                "}; chain outward { type nat hook postrouting priority 100;",
                *(f"{match} snat ip prefix to ip saddr map {{ {private}0/24 : {public}0/24 }}"
                  for match in ("oifname wan", "ct status dnat")), "}; }"])
        return site

    def branch(self, prefix, centre):
        """Adds an IPv4 site that exchanges packets only with the prefix `centre`."""
        site = self.routed(prefix)
        site.filter(f"ip saddr != {centre}0/24 ip daddr != {centre}0/24 oifname wan drop")
        return site

    def heal(self):
        """A story undoes its own faults."""


def with_length(address):
    return f"{address}/{64 if ':' in address else 24}"


class Site:
    def __init__(self, internet, prefixes):
        internet.sites.append(self)
        self.prefixes, self.number = prefixes, len(internet.sites)
        with inside(OWN_NAMESPACE):
            internet.descriptors += Router(0).descriptors
        self.namespace = f"/proc/{os.getpid()}/fd/{internet.descriptors[-1]}"
        port, uplinks = f"site{self.number}", [self._uplink(prefix) for prefix in prefixes]
        ip(f"link add {port} up type veth peer name wan netns {self.namespace}",
           *(f"addr add {with_length(uplink + '254')} dev {port}" for uplink in uplinks))
        with inside(self.namespace):
            link("lan", *(with_length(prefix + "254") for prefix in prefixes))
            ip("link set wan up", *(f"addr add {with_length(uplink + '1')} dev wan" for uplink in uplinks),
               *(f"route add default via {uplink}254" for uplink in uplinks))

    def _uplink(self, prefix):
        return f"2001:db8:ffff:{self.number}::" if ":" in prefix else f"198.18.{self.number}."

    def outer(self, prefix):
        """Returns the router's address on the internet, in the family of that prefix."""
        return self._uplink(prefix) + "1"

    def forget_flows(self):
        """Acts like a reboot of the router: Linux drops the masqueraded flows of a card that goes down."""
        with inside(self.namespace):
            sysctl("ipv6/conf/wan/keep_addr_on_down", 1)
            ip("link set wan down", "link set wan up",
               *(f"route add default via {self._uplink(prefix)}254" for prefix in self.prefixes))

    def translate(self, hook, *rules):
        """Replaces the IPv4 rules of a NAT hook that precede the site's own. Old flows stay."""
        with inside(self.namespace):
            feed(["nft", "-f", "-"], [f"table ip {hook}", f"flush table ip {hook}",
                                      f"table ip {hook} {{ chain c {{ type nat hook {hook} priority -100;",
                                      *rules, "}; }"])

    def run(self, *command):
        """Runs a command on the router, and returns its output."""
        with inside(self.namespace):
            return subprocess.run(command, check=True, text=True, capture_output=True).stdout

    def filter(self, *rules):
        """Adds rules for the packets that the router forwards."""
        with inside(self.namespace):
            nft("filter", "forward", *rules)

    def drop(self, *matches):
        """Drops these forwarded packets, even those of old flows. Each call replaces the previous one."""
        with inside(self.namespace):
            feed(["nft", "-f", "-"], ["table inet line", "flush table inet line",
                                      "table inet line { chain c { type filter hook forward priority -10;",
                                      *(f"{match} drop" for match in matches), "}; }"])

    def let_in(self, match):
        """Exempts these packets from the filter of a home."""
        self.run("nft", f"insert rule inet lab filter_forward {match} accept")

    def forward_ports(self, address):
        """Leads all IPv4 ports of a home's router to that address, but only for callers outside."""
        self.translate("prerouting", f"iifname wan dnat to {address}")
        self.let_in("ct status dnat")


class Computer(Host):
    """A host that begins in no site."""

    def plug_in(self):
        self.site, self.number = None, None

    def address(self, family=None):
        return next(f"{prefix}{self.number}" for prefix in self.site.prefixes
                    if family in (None, "6" if ":" in prefix else "4"))

    def allow_hairpin(self):
        """With br_netfilter, the bridge would drop what the host sends to its own public address."""
        with inside(self.site.namespace):
            ip(f"link set port{self.index} type bridge_slave hairpin on", "link set lan promisc on")

    def enter(self, site, number):
        """Leaves its site, if it has one, and gets a card in this one."""
        if self.site is not None:
            self._ip("link del kith0")
        self.site, self.number = site, number
        with inside(site.namespace):
            ip(f"link add port{self.index} up master lan type veth peer name kith0 netns {self.namespace}")
        self._ip("link set kith0 up",
                 *(f"addr add {with_length(f'{prefix}{number}')} dev kith0" for prefix in site.prefixes),
                 *(f"route add default via {prefix}254" for prefix in site.prefixes))

    def disconnect(self):
        """The host goes silent, and keeps its link and addresses."""
        with inside(self.site.namespace):
            ip(f"link set port{self.index} nomaster")

    def reconnect(self):
        with inside(self.site.namespace):
            ip(f"link set port{self.index} master lan")
