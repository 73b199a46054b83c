#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Upgrades a dual-stack cluster of $OLD_KITHD host by host, under requests to etcd and through proxies.

h1 runs the clients, and h2 to h4 run etcd with TLS and a web server. A proxy hides a wrong address by
trying another server, so each kind of proxy also follows a service with one instance.

The proxies get requests throughout. etcdctl pauses while h1's kithd restarts, because the lab has no socket
activation to hold its DNS queries.
"""

import collections
import os
import threading

import lab as programs
from addresses import etcd, proxies
from addresses.programs import DOMAIN, Shell, Workspace, member_name, need, require
from addresses.resolvers import start_unbound
from addresses.servers import Certificates, WebServer
from clients import dig
from lab import BOUND_S, check, run, scene, wait_for
from networks import answers
from networks.job import command, until
from networks.wiring import isolate

NEW, OLD = programs.KITHD, os.environ["OLD_KITHD"]
programs.KITH = os.environ["OLD_KITH"]
IPV4 = "10.77.0.#"
PROXIES = proxies.HAProxy, proxies.HAProxyBehindUnbound, proxies.NginxWithWatcher
ROUNDS = 8  # probe rounds after each restart, which outlast HAProxy's holds and checks


class Load:
    """Repeats a request in a thread."""

    def __init__(self, name, request, gap_s):
        self.name, self.request, self.gap_s = name, request, gap_s
        self.phase, self.count, self.failures = "before the upgrade", 0, collections.Counter()
        self.pause, self.stopping = threading.Lock(), threading.Event()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()

    def work(self):
        while not self.stopping.wait(self.gap_s):
            with self.pause:
                self.count += 1
                try:
                    self.request()
                except Exception as error:  # the thread must not end unnoticed
                    self.failures[f"{self.phase}: {error}"] += 1

    def stop(self):
        self.stopping.set()
        self.thread.join()

    def finish(self):
        self.stop()
        check(f"{self.name}: {sum(self.failures.values())} of {self.count} attempts fail",
              self.count and not self.failures,
              "\n".join(f"{count} times {failure}" for failure, count in self.failures.items()))


class Cluster(Workspace):
    def __init__(self, lab):
        super().__init__(lab)
        self.lab, self.client, self.servers = lab, lab.hosts[0], lab.hosts[1:]
        self.services = {"web": self.servers, "single": self.servers[:1]}
        self.certificates = Certificates(self.directory, self.servers)
        self.etcd, self.etcdctl, self.proxies, self.loads = None, None, [], []

    def wait_rounds(self, host, count):
        goal = host.stats("node.rounds") + count
        require(lambda: host.stats("node.rounds") >= goal, f"{host.name} probes")

    def settle(self, host):
        self.wait_rounds(host, ROUNDS)
        require(self.lab.all_see_all, "all see all")

    def start(self, etcd_address, web_address, web_flags):
        programs.KITHD = OLD
        self.lab.admit(self.lab.hosts)
        self.lab.start(self.lab.hosts)
        for host in self.lab.hosts:
            until(answers.a_records, host)
            start_unbound(self, host)
        for port, (service, hosts) in enumerate(self.services.items(), 8080):
            for host in hosts:
                WebServer(host, web_address, port, self.certificates.files(host))
                flags = web_flags.format(name=member_name(host)).split()
                command(host, "register", f"{service}:{port}", *flags)
        self.etcd = etcd.Etcd(self, self.servers, etcd_address, self.certificates)
        self.etcd.register()
        self.settle(self.client)
        for host in self.servers:
            self.etcd.start(host)
        self.etcd.wait_serving()

    def add_load(self, *arguments):
        self.loads.append(load := Load(*arguments))
        self.callback(load.finish)
        return load

    def start_clients(self):
        for kind in PROXIES:
            for service in self.services:
                self.proxies.append(kind(Shell(self, self.client), service, 8000 + len(self.proxies)))
                self.proxies[-1].start()
        for proxy in self.proxies:
            self.add_load(f"{type(proxy).__name__} to {proxy.service}", proxy.request, 0.1)
        shell = Shell(self, self.client)
        self.etcdctl = self.add_load("etcdctl", lambda: self.etcd.request(shell), 0.3)
        self.settle(self.client)

    def restart(self, host):
        assert host.stop() == 0
        if host is self.client:  # a slow restart, which outlasts HAProxy's hold of a former target
            self.wait_rounds(self.servers[0], 3)
        programs.KITHD = NEW
        host.start()
        until(answers.a_records, host, gap_s=0.01)
        require(lambda: dig(host, 53, f"web.service.{DOMAIN}", "A", "+short", "+tries=5"),
                "unbound answers")

    def upgrade(self, host):
        for load in self.loads:
            load.phase = f"after the stop of {host.name}"
        if host is self.client:
            with self.etcdctl.pause:
                self.restart(host)
        else:
            self.restart(host)
        self.settle(host)


def upgrade(lab, hosts, etcd_address="::", web_address="::", web_flags=""):
    need("etcd", "etcdctl", "haproxy", "nginx", "unbound", "dig", "jq", "openssl")
    isolate()
    with Cluster(lab) as cluster:
        cluster.start(etcd_address, web_address, web_flags)
        cluster.start_clients()
        for host in hosts:
            cluster.upgrade(host)
        wait_for(lambda: cluster.proxies[0].targets() == set(map(member_name, cluster.servers)), BOUND_S,
                 "HAProxy's targets end as the members' names")
        cluster.settle(cluster.client)
        # etcd resolves its peers only for new connections. Its own recovery may lose a request.
        cluster.etcdctl.stop()
        cluster.etcd.restart(cluster.servers[0])
        wait_for(cluster.etcd.is_serving, BOUND_S, "a restarted etcd member finds its peers")


def client_first(lab):
    upgrade(lab, lab.hosts)


def client_last(lab):
    upgrade(lab, lab.hosts[::-1])


def ipv4_etcd(lab):
    """Only from 1.3.0: with 1.4.0, such an etcd forms no cluster. The clients' host must come first."""
    upgrade(lab, lab.hosts, etcd_address=IPV4)


def ipv4_web_client_first(lab):
    """Only from 1.4.0: with 1.3.0, the proxies reach no such server."""
    upgrade(lab, lab.hosts, web_address="0.0.0.0")


def ipv4_web_client_last(lab):
    upgrade(lab, lab.hosts[::-1], web_address="0.0.0.0")


def named_web_client_first(lab):
    """Each target changes at its server's upgrade, while the clients' kithd keeps answering."""
    upgrade(lab, lab.hosts, web_flags="--addr {name}")


STORIES = (client_first, client_last, ipv4_etcd, ipv4_web_client_first, ipv4_web_client_last,
           named_web_client_first)
run(*(scene([story], hosts=4, cluster=False) for story in STORIES))
