# SPDX-License-Identifier: ISC
"""The clients, by the names that the table uses. A client is a lookup and a program that connects.

Each client has a service and a port of its own, so that no other client has looked them up before it.
"""

import json
import os
import pathlib
import subprocess
import sys
import time
from functools import partial

import lab
from addresses import proxies, resolvers
from addresses.programs import DOMAIN, LOOPBACK, PATIENCE_S, Failed, Shell, member_name
from addresses.proxies import expect_greeting, get
from addresses.setup import ADDRESSES, HTTP_PORT, MEMBER_PORT, name_server
from networks.answers import parse_target

SOURCES = pathlib.Path(__file__).resolve().parent
LOGINS, LOGIN_GAP_S = 5, 8


def compile_programs(directory):
    subprocess.run(["go", "build", "-o", f"{directory}/fetch", SOURCES / "fetch.go"], check=True,
                   env={**os.environ, "CGO_ENABLED": "0", "GOTOOLCHAIN": "local"})
    subprocess.run(["javac", "-d", directory, SOURCES / "Fetch.java"], check=True)


class Caller:
    """Runs on h1, or on the neighbour with only this family. It must reach every target of its lookup."""

    def __init__(self, lookup, connect, setup, service, family=None, resolver="unbound"):
        self.lookup, self.connect, self.setup, self.family = lookup, connect, setup, family
        self.service, self.port = service, setup.ports[service]
        self.shell = (Shell(setup, setup.neighbours[family], name_server(family, resolver)) if family else
                      Shell(setup, setup.client))

    def start(self):
        pass

    def request(self):
        if not (targets := self.lookup(self)):
            raise Failed("the answer is empty")
        for target in targets:
            expect_greeting(self.connect(self, *target))

    def api(self, path):
        address = self.setup.client.fill(ADDRESSES[self.family]) if self.family else LOOPBACK
        body = get(self.shell.host, address, HTTP_PORT, path)
        try:
            return json.loads(body)
        except ValueError as error:
            raise Failed(f"kithd answers {path} with {body[:100]!r}") from error

    def kith(self, *words):
        """A neighbour uses h1's control socket, like a container that has mounted it."""
        return self.shell.run(lab.KITH, "-s", self.setup.client.socket, *words)

    def in_family(self, addresses):
        return [(address, self.port) for address in addresses if (":" in address) == (self.family == "6")]

    def instances(self, answer):
        return self.in_family(address for row in answer["services"] if row["name"] == self.service
                              for address in row["addrs"])


class Logins(Caller):
    """Connects at a rate that `ufw limit` allows."""

    def request(self):
        super().request()
        for _ in range(LOGINS - 1):
            time.sleep(LOGIN_GAP_S)
            super().request()


class NewEtcd:
    def __init__(self, setup, _service):
        self.setup, self.shell = setup, Shell(setup, setup.client)

    def start(self):
        """Members never start at the same moment, so each finds the sockets of the earlier ones."""
        for host in self.setup.servers:
            resolvers.start_unbound(self.setup, host)
            self.setup.etcd.start(host)
            self.setup.wait_rounds(3)
        self.setup.etcd.wait_serving()

    def request(self):
        self.setup.etcd.request(self.shell)


# ---- lookups, which return pairs of a name or address and a port


def by_name(caller):
    return [(f"{caller.service}.service.{DOMAIN}", caller.port)]


def by_a_record(caller):
    return caller.in_family(caller.shell.run("dig", "+short", f"{caller.service}.service.{DOMAIN}").split())


def by_srv(caller):
    records = caller.shell.run("dig", "+short", f"_{caller.service}._tcp.{DOMAIN}", "SRV").splitlines()
    return [(target.rstrip("."), port) for _, _, port, target in map(str.split, records)]


def by_member(caller):
    return [(member_name(caller.setup.server), MEMBER_PORT)]


def by_member_after_srv(caller):
    return by_srv(caller) and by_member(caller)


def by_pick(caller):
    picked = caller.kith("pick", "key", "--of", caller.service, "-n", "2")
    return [parse_target(text, None)[:2] for text in picked.split()]


def by_consul(caller):
    return [(row["Service"]["Address"] or row["Node"]["Address"], row["Service"]["Port"])
            for row in caller.api(f"/v1/health/service/{caller.service}?passing")]


def by_http(caller):
    return caller.instances(caller.api(f"/kith/v1/services?name={caller.service}"))


def by_command(caller):
    return caller.instances(json.loads(caller.kith("services", caller.service, "--json")))


def by_whole_list(caller):
    return caller.instances(json.loads(caller.kith("services", "--json")))


def by_consul_nodes(caller):
    return [(row["Address"], MEMBER_PORT) for row in caller.api("/v1/catalog/nodes") if row["Node"] == "h2"]


def by_consul_members(caller):
    return [(row["Addr"], MEMBER_PORT) for row in caller.api("/v1/agent/members") if row["Name"] == "h2"]


def by_serf_members(caller):
    members = json.loads(caller.shell.run("serf", "members", "-format=json", "-name=h2"))["members"]
    return [(parse_target(member["addr"], None).address, MEMBER_PORT) for member in members]


# ---- programs, which return the server's answer


def direct(caller, address, port):
    return get(caller.shell.host, address, port)


def python(caller, name, port, protocol="tcp"):
    return caller.shell.run(sys.executable, "-IS", SOURCES / "fetch.py", PATIENCE_S, protocol, name, port,
                            caller.setup.certificates.trusted)


def go(caller, name, port):
    return caller.shell.run(f"{caller.setup.compiled}/fetch", PATIENCE_S, name, port)


def java(caller, name, port):
    return caller.shell.run("java", "-Xint", "-XX:+UseSerialGC", "-XX:-UsePerfData",
                            "-cp", caller.setup.compiled, "Fetch", PATIENCE_S, name, port)


tls = partial(python, protocol="tls")
udp = partial(python, protocol="udp")


# ---- clients, each a function of the set-up and its service


def proxy(kind):
    return lambda setup, service: kind(Shell(setup, setup.client), service, setup.ports[service])


def neighbours(family):
    def client(lookup, connect, resolver="kithd"):
        return partial(Caller, lookup, connect, family=family, resolver=resolver)

    clients = {"http": client(by_http, direct), "command": client(by_command, direct),
               "list": client(by_whole_list, direct)}
    for resolver in resolvers.PORTS:
        clients[resolver] = client(by_name, python, resolver)
        clients[f"srv-{resolver}"] = client(by_srv, python, resolver)
        clients[f"udp-{resolver}"] = client(by_name, udp, resolver)
        clients[f"member-{resolver}"] = client(by_member_after_srv, python, resolver)
    return {f"v{family}-{name}": make for name, make in clients.items()}


CLIENTS = {
    "haproxy": proxy(proxies.HAProxy),
    "haproxy-ipv4": proxy(proxies.HAProxyPreferringIPv4),
    "haproxy-unbound": proxy(proxies.HAProxyBehindUnbound),
    "nginx": proxy(proxies.Nginx),
    "nginx-watcher": proxy(proxies.NginxWithWatcher),
    "prometheus-srv": proxy(proxies.Prometheus),
    "prometheus-http": proxy(proxies.PrometheusByHttp),
    "go": partial(Caller, by_name, go),
    "go-srv": partial(Caller, by_srv, go),
    "java": partial(Caller, by_name, java),
    "java-srv": partial(Caller, by_srv, java),
    "python": partial(Caller, by_name, python),
    "python-srv": partial(Caller, by_srv, python),
    "tls": partial(Caller, by_srv, tls),
    "udp": partial(Caller, by_name, udp),
    "member": partial(Caller, by_member, python),
    "pick": partial(Caller, by_pick, direct),
    "consul": partial(Caller, by_consul, direct),
    "consul-nodes": partial(Caller, by_consul_nodes, direct),
    "consul-members": partial(Caller, by_consul_members, direct),
    "serf-members": partial(Caller, by_serf_members, direct),
    "logins": partial(Logins, by_a_record, direct),
    "etcd": NewEtcd,
    **neighbours("4"),
    **neighbours("6"),
}
