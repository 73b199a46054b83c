# SPDX-License-Identifier: ISC
"""The axes "server" and "registration", and an instance that has a value of each."""

import dataclasses
import os
import signal
import socket
import subprocess
from pathlib import Path

from grid.machines import BRIDGE, CONTAINER, SECOND_CARD, nft
from lab import BOUND_S
from networks.wiring import inside

TRIED, COMPANION, STRANGER = "tried", "companion", "stranger"  # the names with which servers reply
INNER_OFFSET = 1000


@dataclasses.dataclass
class Server:
    """In its texts, {port} is the registered port, and {inner} another one."""
    steps: str  # for server.c
    check: str = "{port}"  # the target of its TCP check; without one, a command checks its process
    rule: str = ""  # for the NAT of its host
    is_udp: bool = False  # its clients call over UDP
    companion: str = "tcp :: {port}"  # the steps of the service's other servers
    is_forwarded: bool = False  # its companion has the rule too, and both apply it to their own calls
    has_address: bool = False  # it and its companion are registered with their host's address
    is_activated: bool = False
    is_external: bool = False  # such a server needs a check


SERVERS = {
    "wildcard": Server("tcp :: {port}"),
    "ipv4": Server("tcp 0.0.0.0 {port}"),
    "ipv6": Server("tcp6 :: {port}", check="[::1]:{port}"),
    "loopback": Server("tcp 127.0.0.1 {port}"),
    "other-address": Server(f"tcp 127.0.0.1 {{port}} tcp {BRIDGE} {{port}} tcp {SECOND_CARD} {{port}}"),
    "redirect": Server("tcp :: {inner}", check="{inner}", rule="tcp dport {port} redirect to :{inner}"),
    # As under Docker, a proxy on the host serves the calls that the rule misses.
    "published": Server("enter {container} tcp :: {inner} enter {host} tcp :: {port}",
                        rule=f"iifname != docker0 tcp dport {{port}} dnat ip to {CONTAINER}:{{inner}}"),
    "forwarded": Server("tcp :: {inner}", check="{inner}", rule="tcp dport {port} redirect to :{inner}",
                        companion="tcp :: {inner}", is_forwarded=True),
    "written-address": Server("tcp :: {port}", has_address=True),
    "udp": Server("udp :: {port}", check="", is_udp=True, companion="udp :: {port}"),
    "udp-and-tcp": Server("udp :: {port} tcp :: {port}", is_udp=True,
                          companion="udp :: {port} tcp :: {port}"),
    "activated": Server("inherit 3", is_activated=True),
    "metrics-first": Server("tcp :: {inner} pause 3 tcp :: {port}"),
    "metrics-only": Server("tcp :: {inner}"),
    "external": Server("tcp :: {port}", check="{device}:{port}", is_external=True),
}


class Instance:
    """The instance that a case tries. Each subclass is a way to register it."""

    def __init__(self, case, service, port, owner, device):
        self.case, self.service, self.port, self.owner = case, service, port, owner
        self.server = SERVERS[case.server]
        self.host = device if self.server.is_external else owner
        self.marker = Path(f"{owner.state}.{service}.runs")
        self.process = self.pid = self.listener = None
        if self.server.is_external and "--external" not in owner.admission:
            owner.admission.append("--external")
        if self.server.rule:
            self.add_rule(owner)

    def add_rule(self, host):
        for hook in ["prerouting"] + ["output"] * self.server.is_forwarded:
            nft(host.namespace, f"table inet ports {{ chain nat_{hook} {{ type nat hook {hook} "
                f"priority -100; fib daddr type local {self.fill(self.server.rule)}; }}; }}")

    def fill(self, text):
        return text.format(port=self.port, inner=self.port + INNER_OFFSET, device=self.host.address(),
                           host=self.owner.namespace, container=self.owner.container.namespace)

    def define(self):
        """Runs before the owner starts."""

    def define_companion(self, host):
        host.configure(f"[service.{self.service}]", f"port = {self.port}", f"tag = {COMPANION}",
                       *[f"address = {host.address()}"] * self.server.has_address)
        if self.server.is_forwarded:
            self.add_rule(host)

    def register(self):
        """Runs once the owner is ready."""

    def flags(self):
        return ["--tag", TRIED, *["--addr", self.host.address()] * self.server.has_address]

    def wrapper(self):
        return []

    def start(self):
        command = [*self.wrapper(), self.host.world.release.server, TRIED,
                   *self.fill(self.server.steps).split()]
        if self.server.is_activated:
            with inside(self.host.namespace):
                self.listener = self.listener or socket.create_server(
                    ("::", self.port), family=socket.AF_INET6, dualstack_ipv6=True)
            command = ["sh", "-c", 'LISTEN_PID=$$ LISTEN_FDS=1 exec "$@" 3<&0 </dev/null', "sh", *command]
        with open(self.owner.log, "ab") as log:
            self.process = self.host.spawn(*command, stdin=self.listener or subprocess.DEVNULL,
                                           stdout=subprocess.PIPE, stderr=log)
        self.pid = int(self.process.stdout.readline())
        self.marker.touch()

    def crash(self):
        """The service manager keeps the socket of an activated server."""
        self.marker.unlink()
        os.kill(self.pid, signal.SIGKILL)
        self.process.wait(BOUND_S)

    def die(self):
        self.crash()
        if self.listener:
            self.listener.close()


class Registered(Instance):
    def register(self):
        assert self.owner.succeeds("register", f"{self.service}:{self.port}", *self.flags())


class Checked(Instance):
    def check(self):
        if self.server.check:
            return f"check.tcp = {self.fill(self.server.check)}"
        return f"check.exec = test -e {self.marker} || exit 2"

    def define(self):
        has_address = self.server.is_external or self.server.has_address
        self.owner.configure(f"[service.{self.service}]", f"port = {self.port}", f"tag = {TRIED}",
                             self.check(), *["external = yes"] * self.server.is_external,
                             *[f"address = {self.host.address()}"] * has_address)


class Warned(Checked):
    """Its command warns while the server runs, as for a certificate that ends soon."""

    def check(self):
        return f"check.exec = test -e {self.marker} || exit 2; exit 1"


class Run(Instance):
    def wrapper(self):
        return self.owner.command("run", "--service", f"{self.service}:{self.port}", *self.flags(), "--")


class Embedded(Instance):
    def define(self):
        self.owner.offers += [self.service, str(self.port)]


REGISTRATIONS = {"register": Registered, "check": Checked, "warning": Warned, "run": Run,
                 "embedded": Embedded}
