# SPDX-License-Identifier: ISC
"""The main job, and the rules for its answers.

A wrong address fails the job at once. A missing instance fails it only after a wait, because news takes
time, and because kithd omits an instance that misses a probe on a loaded machine.
"""

import collections
import contextlib
import os
import subprocess
import time

from lab import BOUND_S, KITH
from networks import answers
from networks.web import IPV6_ONLY, Server, fetch

# families     the families that the lookup must give if they work; empty if it gives one address
# is_ordered   kith chooses the first address of an instance
# has_unusable the lookup also lists drained and failed instances
Source = collections.namedtuple("Source", "lookup families is_ordered has_unusable", defaults=[False] * 2)
NATIVE = Source(answers.native_services, "46", is_ordered=True)
QUICK = [NATIVE, Source(answers.aaaa_records, "6"), Source(answers.a_records, "4")]
SOURCES = [
    *QUICK,
    Source(answers.srv_targets, "46"),
    Source(answers.srv_additional, "46"),
    Source(answers.native_pick, "46", is_ordered=True),
    Source(answers.consul_health, "", is_ordered=True),
    Source(answers.consul_catalog, "", is_ordered=True, has_unusable=True),
    Source(answers.prometheus_services, "", is_ordered=True, has_unusable=True),
    Source(answers.kith_pick, "", is_ordered=True),
    *([] if answers.why_no_nss() else [Source(answers.getaddrinfo, "46")]),
]


class Wrong(Exception):
    """The job has failed."""


class Pending(Exception):
    """A state that may still come right."""


def until(attempt, *arguments, gap_s=0.25):
    deadline = time.monotonic() + BOUND_S
    while True:
        try:
            return attempt(*arguments)
        except (Pending, answers.NotReady) as reason:
            if time.monotonic() > deadline:
                raise Wrong(f"after {BOUND_S} s, {reason}") from reason
        time.sleep(gap_s)


def command(host, *words):
    if not (answer := host.kith(*words))["ok"]:
        raise Wrong(f"{host.name}: kith {' '.join(words)}: {answer}")


def has_started(host):
    if host.process.poll() is not None:
        raise Wrong(f"kithd on {host.name} does not start")
    answers.api(host, "/kith/v1/version")


def sees(viewer, hosts, state):
    states = {m["name"]: m["state"] for m in answers.api(viewer, "/kith/v1/members")["members"]}
    if others := [host.name for host in hosts if states.get(host.name) != state]:
        raise Pending(f"{viewer.name} does not see {others} {state}: {states}")


class Job:
    def __init__(self, lab, network):
        self.lab, self.network = lab, network
        self.hosts = {host.name: host for host in lab.hosts}
        self.clients, self.backends = [lab.hosts[0], lab.hosts[-1]], lab.hosts[1:]
        self.servers = {}  # the running web servers, by member name
        self.usable = set()  # the members that answers must name
        self.settled = set()  # pairs of client and member, whose families must not change any more
        self.reached = {}  # the connections of one round of lookups

    # ---- answers

    def reach(self, *way):
        if way not in self.reached:
            self.reached[way] = fetch(*way)
        return self.reached[way]

    def connect(self, client, source, targets):
        """Connects to every target. Returns the families of each member, in the answer's order."""
        found = collections.defaultdict(str)
        known_ports = {int(self.hosts[name].fill(self.network.port)) for name in self.usable}
        for address, given_port, node in targets:
            if source.has_unusable and node not in self.usable:
                continue
            for port in [given_port] if given_port else known_ports:
                gives = f"{source.lookup.__name__} on {client.name} gives {address} port {port}"
                name = self.reach(client, address, port)
                if name not in self.servers or node not in (None, name):
                    raise Wrong(f"{gives} for {node or 'web'}, which leads to {name}")
                if not address.startswith(self.network.prefixes):
                    raise Wrong(f"{gives}, which is outside {self.network.prefixes}")
                found[name] += "6" if ":" in address else "4"
        return found

    def judge(self, client, source, targets):
        found = self.connect(client, source, targets)
        where = f"{source.lookup.__name__} on {client.name}"
        if unusable := found.keys() - self.usable:
            raise Pending(f"{where} still gives {sorted(unusable)}")
        for name in sorted(self.usable):
            working, given = self.network.families(client.index, self.hosts[name].index), found[name]
            wanted = set(working) & set(source.families or working[0])
            is_misordered = source.is_ordered and given[:1] != working[0]
            if is_misordered or not wanted <= set(given) <= set(working):
                has_changed = source is NATIVE and given and (client, name) in self.settled
                raise (Wrong if has_changed else Pending)(
                    f"{where} gives {name} in the families '{given}', where '{working}' work")

    def scrape(self, client):
        for name in sorted(self.usable | {"h1"}):
            port = self.hosts[name].fill(self.network.exporter_port)
            targets = [t for t in answers.prometheus(client, f"members?port={port}") if t.node == name]
            if (found := [self.reach(client, t.address, t.port) for t in targets]) != [f"exporter {name}"]:
                raise Wrong(f"the Prometheus members on {client.name} have {targets}, leading to {found}")

    def survey(self, client):
        self.reached.clear()
        for source in SOURCES:
            self.judge(client, source, source.lookup(client))
        self.scrape(client)

    def settle(self):
        for client in self.clients:
            until(self.survey, client)
        self.settled = {(client, name) for client in self.clients for name in self.usable}

    # ---- hosts

    def serve(self, host):
        self.servers[host.name] = Server(host, host.name, host.fill(self.network.server),
                                         self.network.inner_port)
        self.usable.add(host.name)

    def stop(self, host):
        if (status := host.stop()) != 0:
            raise Wrong(f"kithd on {host.name} ends with {status}")

    def all_see_all(self):
        for host in self.lab.hosts:
            until(sees, host, self.lab.hosts, "alive")
            until(answers.a_records, host)

    # ---- steps

    def join(self):
        self.lab.admit(self.lab.hosts, self.network.seeds)
        for host in self.lab.hosts:
            Server(host, f"exporter {host.name}", self.network.exporter, 9100)
            host.start()
            until(has_started, host, gap_s=0.05)
            if self.network.join and host in self.backends:
                command(host, "join", self.network.join)
        self.all_see_all()

    def register(self):
        network = self.network
        local = {"0.0.0.0": "127.0.0.1", "::": "127.0.0.1", IPV6_ONLY: "[::1]"}
        check = f"{local.get(network.server, network.server)}:{network.inner_port}"
        for host in self.backends:
            self.serve(host)
            if network.other_server:
                Server(host, "another server", host.fill(network.other_server), network.inner_port)
            words = f"register web:{network.port} --check-tcp {check} --check-interval 1s {network.flags}"
            command(host, *host.fill(words).split())
        self.settle()

    def drain(self):
        """Replaces a server, as a deployment does."""
        host = self.hosts["h2"]
        command(host, "drain", "web")
        self.usable.remove(host.name)
        self.settle()
        self.servers.pop(host.name).stop()

        def is_critical():
            rows = answers.api(host, "/kith/v1/services?all=true")["services"]
            if not any(row["self"] and row["health"] == "critical" for row in rows):
                raise Pending("the check of a stopped server passes")

        until(is_critical)
        self.serve(host)
        command(host, "undrain", "web")
        self.settle()

    def restart_server(self):
        host = self.hosts["h3"]
        self.stop(host)
        self.settle()
        host.start()
        self.all_see_all()
        self.settle()

    def restart_client(self):
        """The first answers get no second try."""
        client = self.clients[0]
        self.stop(client)
        client.start()
        first = [until(source.lookup, client, gap_s=0.005) for source in QUICK]
        self.reached.clear()
        for source, targets in zip(QUICK, first):
            self.judge(client, source, targets)
        self.all_see_all()
        self.settle()

    def power_cut(self):
        host = self.hosts["h4"]
        host.disconnect()
        host.kill()
        self.servers.pop(host.name).stop()
        self.usable.remove(host.name)
        for client in self.clients:
            until(sees, client, [host], "failed")
        self.settle()

    def power_on(self):
        host = self.hosts["h4"]
        host.reconnect()
        self.serve(host)
        host.start()
        self.all_see_all()
        self.settle()

    def event(self):
        """The payload is larger than the smallest MTU of the table."""
        def is_handled(host):
            if not os.path.exists(host.state + ".event"):
                raise Pending(f"{host.name} has not handled the event")

        command(self.clients[0], "event", "deploy", "x" * 1000)
        with contextlib.ExitStack() as handlers:
            for host in self.lab.hosts:
                handler = host.spawn(KITH, "-q", "-s", host.socket, "handle", "--replay",
                                     f"user:deploy=: >'{host.state}.event'", stdout=subprocess.DEVNULL)
                handlers.callback(handlers.enter_context(handler).kill)
            for host in self.lab.hosts:
                until(is_handled, host)

    def status(self):
        """Every problem and note advises a change. Only congestion is true of a loaded machine."""
        def is_healthy():
            for host in self.lab.hosts:
                problems = answers.api(host, "/kith/v1/status")["problems"]
                if any("network." in (problem["hint"] or "") for problem in problems):
                    raise Wrong(f"{host.name} works, but reports {problems}")
                if any(problem["code"] != "congestion" for problem in problems):
                    raise Pending(f"{host.name} reports {problems}")
            fleet = self.clients[0].kith("status", "--all")
            if fleet.get("state") != "healthy" or fleet["healthy"] != len(self.hosts) or fleet["causes"]:
                raise Pending(f"kith status --all gives {fleet}")

        until(is_healthy, gap_s=1)
        self.settle()

    # The client restarts once while kithd still waits for a silent family, and once after its verdict.
    STEPS = (join, register, restart_client, drain, status, restart_server, power_cut, power_on,
             restart_client, event, status)
