#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Five hosts offer one service, and every application asks its own host: over DNS, over HTTP, as a client
of Consul. What each answers while hosts crash, are drained, restart, and are cut apart; and what the programs of
clients.py make of it, which all run on the first host."""

import collections
import json
import subprocess
import tempfile
import threading
import time

import harness  # noqa: F401
from clients import CLIENTS, ConsulLibrary, HAProxy, Prometheus, Resolver
from lab import Unavailable, check, run, say, scene, skip, until, wait_for


def http(host, path):
    return json.loads(host.run("curl", "-sS", "--unix-socket", host.socket + ".http", "http://kith" + path))


def by_dns(host):
    told = host.run("dig", "+short", "+tries=1", "+time=2", "@127.0.0.1", "-p", "5486",
                    "web.service.kith.internal", "A")
    return set(told.split())


def by_http(host):
    return {s["addrs"][0] for s in http(host, "/kith/v1/services?name=web")["services"]}


def by_consul(host):
    return {entry["Node"]["Address"] for entry in http(host, "/v1/health/service/web?passing")}


WAYS = {"DNS": by_dns, "HTTP": by_http, "Consul's API": by_consul}


clients = []


def named(ask):
    """What a way or a program names; one that has just started may not answer yet."""
    try:
        return ask()
    except (OSError, subprocess.CalledProcessError) as error:
        return error


def ways(host):
    """Each that there is at this host, the slowest first."""
    yield from ((type(client).__name__, client.named) for client in reversed(clients) if client.host is host)
    yield from ((way, lambda ask=ask: ask(host)) for way, ask in WAYS.items())


def answers(lab, wanted, claim, at=None):
    """Each of these hosts comes to name exactly the instances of the wanted ones."""
    addresses, wrong = {h.address() for h in wanted}, []

    def all_do():
        wrong[:] = [next(((host.name, way, found) for host in at or lab.running() for way, ask in ways(host)
                          if (found := named(ask)) != addresses), None)]
        return wrong == [None]

    if wait_for(all_do, 60, claim) is None:
        say(f"    but: {wrong}")


def offer(lab):
    for host in lab.hosts:
        host.kith("register", "web", "--port", "80")
    answers(lab, lab.hosts, "all five are named at all five, over " + ", ".join(WAYS))


def programs(lab):
    for program in CLIENTS:
        try:
            clients.append(program(lab.hosts[0], TOKEN.name, lab.directory.name))
        except Unavailable as reason:
            skip(f"{program.__name__} is served", reason)
    told = ", ".join(type(client).__name__ for client in clients)
    answers(lab, lab.hosts, f"all five are named by {told}")


def resolvers(lab):
    host = lab.hosts[1]
    for client in those(Resolver):
        name = type(client).__name__
        srv = client.ask("_web._tcp.kith.internal", "SRV")
        check(f"{name}: SRV", sorted(srv) == [f"1 1 80 {h.name}.node.kith.internal." for h in lab.hosts], srv)
        check(f"{name}: a node", client.ask(f"{host.name}.node.kith.internal", "A") == [host.address()])
        check(f"{name}: no address of a family is no answer",
              client.status("web.service.kith.internal", "AAAA") == "NOERROR")
        check(f"{name}: a service that is not there",
              client.status("none.service.kith.internal", "A") == "NXDOMAIN")


def weights(lab):
    for haproxy in those(HAProxy):
        for host, weight in zip(lab.hosts[1:], (0, 256, 257, 768)):
            host.kith("register", "web", "--port", "80", "--weight", str(weight))
        wanted = {host.address(): weight for host, weight in zip(lab.hosts, (1, 0, 1, 2, 3))}
        wait_for(lambda: haproxy.weights() == wanted, 60, "HAProxy divides weights by 256 and rounds up")


def libraries(lab):
    """They registered when they began."""
    def offered(service):
        return bool(http(lab.hosts[4], f"/v1/health/service/{service}?passing"))

    for client in those(ConsulLibrary):
        name = type(client).__name__
        wait_for(lambda service=client.service: offered(service), 60, f"{name} registers")
        check(f"{name} withdraws", client.end() == 0, client.read("said"))
        wait_for(lambda service=client.service: not offered(service), 60, "which others learn")
        clients.remove(client)


def those(kind):
    return [client for client in clients if isinstance(client, kind)]


def crash(lab):
    victim = lab.hosts[2]
    target = f"{victim.address()}:5485"
    for prometheus in those(Prometheus):
        wait_for(lambda: prometheus.targets("kith")[target]["health"] == "up", 60, "Prometheus has its metrics")
    victim.kill()
    answers(lab, [h for h in lab.hosts if h is not victim], "one that crashed is named nowhere")
    for prometheus in those(Prometheus):
        wait_for(lambda: prometheus.targets("kith")[target]["health"] == "down", 60, "Prometheus tells that it is down")


def drain(lab):
    drained = lab.hosts[1]
    drained.kith("drain", "--reason", "new disk")
    answers(lab, [h for h in lab.hosts if h is not drained], "one that is drained is named nowhere")
    drained.kith("undrain")
    answers(lab, lab.hosts, "and is back with its host")


class Looker(threading.Thread):
    """Looks up all the time, at those whose kithd runs; and what programs have that keep what they were told,
    also at the host whose kithd does not."""

    def __init__(self, lab):
        super().__init__(daemon=True)
        self.addresses = {h.address() for h in lab.hosts}
        self.asked = [(h, "DNS", lambda h=h: by_dns(h), False) for h in lab.hosts]
        self.asked += [(c.host, type(c).__name__, c.named, c.keeps) for c in clients]
        self.count, self.wrong = collections.Counter({way: 0 for _, way, _, _ in self.asked}), []
        self.busy, self.restarts, self.is_over = set(), [], False

    def run(self):
        while not self.is_over:
            for one in self.asked:
                self.look_up(*one)
            time.sleep(0.1)

    def look_up(self, host, way, ask, keeps):
        before, was_busy, began = self.restarts.count(host), host in self.busy, time.monotonic()
        found = named(ask)
        if not keeps and (was_busy or self.restarts.count(host) > before):
            return  # the look-up overlapped a restart, and a daemon that exits answers no waiting query
        self.count[way] += 1
        if found != self.addresses:
            self.wrong.append((host.name, way, found, f"after {time.monotonic() - began:.2f} s"))


def rolling_restart(lab):
    looker = Looker(lab)
    looker.start()
    for host in lab.hosts:
        looker.busy.add(host)
        looker.restarts.append(host)
        host.stop()
        host.start()
        answers(lab, lab.hosts, f"{host.name} restarted, and names all", at=[host])
        looker.busy.discard(host)
    until(lambda: min(looker.count.values()) >= 15)  # Prometheus takes over what is new every 5 s
    looker.is_over = True
    looker.join()
    check(f"no look-up lacked an instance, of {dict(looker.count)}",
          min(looker.count.values()) > 0 and not looker.wrong, looker.wrong[:5])


def partition(lab):
    few, many = lab.hosts[:2], lab.hosts[2:]
    lab.net.split(few, many)
    answers(lab, few, "cut apart: the two name their own", at=few)
    answers(lab, many, "and the three theirs", at=many)
    # Tests of the ports can narrow the answers before the members fail.
    wait_for(lambda: all(http(h, "/kith/v1/status")["isolated"] for h in lab.hosts), 30,
             "both sides say that they may be cut off")
    lab.net.heal()
    answers(lab, lab.hosts, "healed: all name all")


def age(lab):
    """Who is cut off goes on answering, and says how old that is."""
    alone = lab.hosts[4]
    lab.net.cut(alone)
    began = time.monotonic()
    answers(lab, [alone], "alone it names itself", at=[alone])
    elapsed = time.monotonic() - began
    told = http(alone, "/kith/v1/services")["age_ms"] / 1000
    late = time.monotonic() - began
    # Whoever was heard last was heard within the period before the cut.
    check("and tells since when it has heard nobody", elapsed - 0.5 <= told <= late + 3, (elapsed, told, late))
    lab.net.heal()
    answers(lab, lab.hosts, "back among the others it names all")
    wait_for(lambda: http(alone, "/kith/v1/services")["age_ms"] < 3000, 60, "of just now")


with tempfile.NamedTemporaryFile("w", prefix="kith-token.") as TOKEN:
    TOKEN.write("secret\n")
    TOKEN.flush()
    run(scene([offer, programs, resolvers, crash, drain, rolling_restart, partition, age, libraries, weights],
              hosts=5, families="4", conf=f"""
[http]
listen = 0.0.0.0:5485
listen = 127.0.0.1:8500
token-file = {TOKEN.name}
monitor = 10.77.0.0/16
monitor = fd77::/16
"""))
