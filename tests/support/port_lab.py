# SPDX-License-Identifier: ISC
"""A cluster on a routed IPv4 network, for case_ports.py and tests/bench/ports.py."""

import os
import socket

from grid.machines import HOSTS_PER_SITE, World, nft
from harness import becomes_true, end_all
from lab import BOUND_S, PORT
from networks import answers
from networks.wiring import inside


class PortLab(World):
    def __init__(self, release):
        super().__init__(release)
        self.site, self.sockets, self.instances = None, [], 0
        os.environ["LD_LIBRARY_PATH"] = str(release.libs)
        self.seeds = [self.host("seed")]

    def close(self):
        end_all()
        for each in self.sockets:
            each.close()
        super().close()

    def host(self, name):
        if self.site is None or self.site.used == HOSTS_PER_SITE:
            self.site = self.net.routed(f"10.1.{len(self.net.sites)}.")
        return self.add(name, self.site)

    def several(self, name, count):
        return [self.host(f"{name}-{number}") for number in range(count)]

    def offer(self, host, port):
        """Defines an instance without a check. Each port is a service."""
        host.configure(f"[service.{service(port)}]", f"port = {port}")
        self.instances += 1

    def listen(self, host, port, backlog=None):
        """Opens a port that accepts nothing, so only its kernel completes the handshakes."""
        with inside(host.namespace):
            self.sockets.append(socket.create_server(("", port), backlog=backlog))
        return self.sockets[-1]

    def boot(self, members=None):
        """Returns once all members have all instances. It looks no service up."""
        members = members or self.hosts
        self.found(members)
        for host in members:
            host.start()
        for host in members:
            assert host.succeeds("wait", "ready", "--for", f"{BOUND_S - 1}s"), f"{host.name} is not ready"
        for host in members:
            assert becomes_true(lambda: counts(host) == (len(members), self.instances), 2 * BOUND_S, 0.2) \
                is not None, f"{host.name} has only {counts(host)} members and instances"


def counts(host):
    status = answers.api(host, "/kith/v1/status")
    return status["members"]["alive"], status["services"]["instances"]


def service(port):
    return f"s{port}"


def domain(port):
    return f"{service(port)}.service.kith.internal"


def named(host, port, server="127.0.0.1"):
    return set(answers.resolve(host, domain(port), answers.A, server=server)[domain(port)])


def firewall(host, *rules):
    """Drops new TCP connections from outside, unless they are for gossip or a rule decides."""
    nft(host.namespace, "\n".join([
        "table ip firewall { chain c { type filter hook input priority 0; iif lo accept", *rules,
        f"tcp dport != {PORT} tcp flags & (syn | ack) == syn drop", "}; }"]))
