#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Eight hosts with three interfaces and one seed name are all replaced under a running application."""

import concurrent.futures
import ctypes
import itertools
import socket
import threading

import harness  # noqa: F401
from datacenter import SEED_NAME, NameServer, add_other_cards, advertised, plug, start, unplug
from lab import BOUND_S, becomes_true, check, run, say, scene, wait_for

HOSTS = 8
WEB_PORT = 8080
CLONE_NEWNET = 0x40000000


def socket_on(host):
    """Returns a TCP socket in the host's namespace. Only a short-lived thread enters it."""
    def make():
        with open(host.namespace, "rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
        return socket.socket()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(make).result()


class Application(threading.Thread):
    """Looks up the service on each host in turn, and connects as clients do: address by address."""

    def __init__(self, hosts):
        super().__init__(daemon=True)
        self.hosts, self.lock, self.done = list(hosts), threading.Lock(), threading.Event()
        self.lookups, self.retries, self.errors = 0, 0, []

    def connects(self, host, address):
        with socket_on(host) as client:
            client.settimeout(1)
            failed = client.connect_ex((address, WEB_PORT)) != 0
        self.retries += failed
        return not failed

    def run(self):
        for turn in itertools.count():
            if self.done.wait(0.02):
                return
            with self.lock:
                host = self.hosts[turn % len(self.hosts)]
                answer = host.run("dig", "+short", "@127.0.0.1", "-p", "5486",
                                  "web.service.kith.internal").split()
                if not (all(address.startswith("10.77.") for address in answer)
                        and any(self.connects(host, address) for address in answer)):
                    self.errors.append((host.name, answer))
                self.lookups += 1


def boot(host):
    """Starts the web server and kithd without any network. Returns the server's socket."""
    unplug(host)
    server = socket_on(host)
    server.bind(("", WEB_PORT))
    server.listen(4096)
    start(host)
    add_other_cards(host)
    return server


def settles(lab, hosts, application):
    def is_settled():
        return application.lookups >= enough and lab.all_see_all() and all(
            advertised(hosts[0], host) == {host.seed()} for host in hosts)

    enough = application.lookups + HOSTS
    lab.members = hosts
    return becomes_true(is_settled, BOUND_S) is not None


def rolling_replacement(lab):
    hosts, spares = lab.hosts[:HOSTS], lab.hosts[HOSTS:-1]
    lab.admit(hosts + spares, [SEED_NAME])
    with NameServer(lab, lab.hosts[-1]) as dns:
        servers = {host: boot(host) for host in hosts}
        for host in hosts:
            plug(host)
        dns.publish(hosts)
        lab.start(hosts)
        lab.wait_all(BOUND_S, "eight hosts that started before their network form one cluster")
        wait_for(lambda: all(advertised(viewer, host) == {host.seed()}
                             for viewer in hosts for host in hosts),
                 BOUND_S, "each has switched to its cluster address")
        wait_for(lambda: all(host.kith("status")["sync"]["ready"] for host in hosts), BOUND_S,
                 "each is ready to answer")
        application = Application(hosts)
        application.start()
        for step, new in enumerate(spares):
            old = hosts.pop(0)
            with application.lock:
                application.hosts.remove(old)
            if step % 2 == 0:
                old.kith("leave")
                old.end()
            else:
                old.kill()
            servers.pop(old).close()
            servers[new] = boot(new)
            if step in (2, 5):
                with application.lock:
                    hosts[-1].move()
            hosts.append(new)
            dns.publish(hosts)
            plug(new)
            if not check(f"{new.name} replaces {old.name}", settles(lab, hosts, application)):
                lab.tell()
                break
            application.hosts.append(new)
        application.done.set()
        application.join()
    say(f"{application.lookups} lookups, {application.retries} addresses did not connect")
    check("every lookup gave a reachable instance, and only cluster addresses",
          not application.errors, application.errors)
    wait_for(lambda: all(
        {s["node"] for s in host.kith("services", "web")["services"]} == {h.name for h in hosts}
        for host in hosts), BOUND_S, "every host lists exactly the eight new instances")


run(scene([rolling_replacement], hosts=2 * HOSTS + 1, cluster=False, families="4",
          conf=f"[service.web]\nport = {WEB_PORT}\n"))
