# SPDX-License-Identifier: ISC
"""The axes "asker" and "interface". An interface yields the places that its answer gives."""

import contextlib
import dataclasses
import json
import os
import socket
import threading
import time

from grid.judge import Reply, Spare, call
from grid.machines import BRIDGE, PROXY_OFFSET, Machine, Program
from grid.servers import COMPANION, TRIED
from harness import until
from networks import answers

ASKERS = ("host", "container", "neighbour", "site", "laptop")
INTERFACES = {}
KEYS = 32  # so many keys all go to one of two instances once in four billion runs
RECONNECT_S = 0.2
PROXY_CALLS = 4  # two rounds of two instances


@dataclasses.dataclass
class Asker:
    """The programs on `place` ask the kithd of `daemon`, and call from `place`."""
    place: Machine
    daemon: Machine
    client: Program = None

    def start(self):
        if not self.daemon.is_embedded:
            sockets = {"KITH_SOCKET": self.daemon.socket, "KITH_DNS_SOCKET": self.daemon.socket + ".dns"}
            self.client = Program(self.place, self.place.world.release.client, env=os.environ | sockets)

    def resolve(self, name, kind):
        server = "127.0.0.1" if self.place is self.daemon else BRIDGE
        return answers.resolve(self.place, name, kind, server=server)[name]

    def addresses(self, name):
        return self.resolve(name, answers.A) + self.resolve(name, answers.AAAA)


class Watch(threading.Thread):
    """Follows one service over HTTP, from before the event and through restarts of kithd."""

    def __init__(self, daemon, service):
        super().__init__(daemon=True)
        self.path, self.rows = daemon.socket + ".http", None
        self.request = f"GET /kith/v1/watch/services?name={service} HTTP/1.0\r\n\r\n"
        self.start()

    def run(self):
        while True:
            with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
                connection.connect(self.path)
                connection.sendall(self.request.encode())
                for line in connection.makefile("rb"):
                    if line.startswith(b"data:") and line.endswith(b"\n"):
                        self.apply(json.loads(line[5:]))
            time.sleep(RECONNECT_S)

    def apply(self, batch):
        kept = {} if batch.get("snapshot") else self.rows or {}
        self.rows = {key: row for key, row in kept.items() if key not in batch.get("removed", ())} | \
            batch.get("services", {})


def interface(function):
    INTERFACES[function.__name__.replace("_", "-")] = function
    return function


def domain(instance):
    return f"{instance.service}.service.kith.internal"


def of_rows(rows):
    for row in rows:
        families = [":" in address for address in row["addrs"]]
        for rank, address in enumerate(row["addrs"]):
            yield (Spare if families[rank] in families[:rank] else tuple)((address, row["port"]))


def of_words(words):
    return of_rows({"addrs": [address.strip("[]") for address in addresses], "port": int(port)}
                   for *addresses, port in (word.split(",") for word in words))


@interface
def dns(asker, instance):
    return ((address, instance.port) for address in asker.addresses(domain(instance)))


@interface
def srv(asker, instance):
    for target, port in asker.resolve(domain(instance), answers.SRV):
        yield from ((address, port) for address in asker.addresses(target))


@interface
def nss(asker, instance):
    return ((address, instance.port) for address in asker.client.ask("resolve", instance.service))


@interface
def http(asker, instance):
    return of_rows(answers.api(asker.daemon, f"/kith/v1/services?name={instance.service}")["services"])


@interface
def consul(asker, instance):
    for row in answers.api(asker.daemon, f"/v1/health/service/{instance.service}"):
        if all(check["Status"] != "critical" for check in row["Checks"]):
            service = row["Service"]
            yield service["Address"] or row["Node"]["Address"], service["Port"]
            for tagged in service.get("TaggedAddresses", {}).values():
                yield tagged["Address"], tagged["Port"]


@interface
def watch(asker, instance):
    watches = asker.daemon.watches
    if instance.service not in watches:
        watches[instance.service] = Watch(asker.daemon, instance.service)
    until(lambda: watches[instance.service].rows is not None)
    return of_rows(watches[instance.service].rows.values())


@interface
def pick(asker, instance):
    picked = {}
    for key in range(KEYS):
        rows = answers.api(asker.daemon, f"/kith/v1/pick/{instance.service}?key={key}")["picked"]
        picked.update((row["node"], row) for row in rows)
        if len(picked) == 2:
            break
    return of_rows(picked.values())


@interface
def wait(asker, instance):
    """A wait gives no address, so this yields the names of the instances that satisfy it."""
    for name in TRIED, COMPANION:
        if asker.daemon.succeeds("wait", f"service {instance.service}>=1 where tag={name}", "--for", "0s"):
            yield name


@interface
def failover(asker, instance):
    """The list prefers the tried instance, and then takes the companion."""
    return of_rows(answers.api(asker.daemon, f"/kith/v1/failover/{instance.service}")["services"])


@interface
def client(asker, instance):
    return of_words(asker.client.ask("services", instance.service))


@interface
def client_pick(asker, instance):
    return of_words(asker.client.ask("pick", instance.service))


@interface
def proxy(asker, instance):
    """The proxy hides the places, so this makes the calls and yields their replies."""
    place = "127.0.0.1" if asker.place is asker.daemon else BRIDGE, instance.port + PROXY_OFFSET
    return (Reply(call(asker.place, place, False) or "") for _ in range(PROXY_CALLS))


@interface
def agent(asker, instance):
    return of_words(asker.daemon.member.ask("pick", instance.service))
