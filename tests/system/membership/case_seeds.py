#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Hosts with a common seed name become one cluster, however the name changes."""

import ctypes
import os

import harness  # noqa: F401
from datacenter import SEED_NAME, NameServer, advertised, ip, problems, start
from lab import BOUND_S, BUILD, check, run, scene, skip, wait_for


def islands(lab):
    *hosts, server = lab.hosts
    lab.admit(hosts, [SEED_NAME])
    with NameServer(lab, server) as dns:
        dns.use("127.0.0.1")
        for host in hosts:
            start(host, "-o", f"cluster.seed={SEED_NAME}")
        wait_for(lambda: "resolve.failed" in hosts[1].log_tail(), BOUND_S, "the name does not resolve")
        check("the host is degraded, and names the seed", hosts[1].kith("status")["state"] == "degraded"
              and SEED_NAME in problems(hosts[1])["seed_unresolved"]["message"])
        check("it is not ready", not is_ready(hosts[1]))
        check("but the host that created the cluster is", is_ready(hosts[0], 10))
        check("two islands form", all(hosts[i].kith("join", hosts[i + 1].seed())["ok"] for i in (0, 2)))
        check("the island of newcomers is not ready", not is_ready(hosts[2]) and not is_ready(hosts[3]))
        dns.publish(hosts)
        dns.use(server.address())
        lab.start(hosts)
        lab.wait_all(30, "they merge once resolv.conf names a server")


def join_by_name(lab):
    first, second, server = lab.hosts
    lab.admit([first, second], ["127.0.0.1"])
    with NameServer(lab, server) as dns:
        start(first, "-o", "cluster.seed=127.0.0.1:1")
        check("the first host is ready although its only seed is silent", is_ready(first, 10))
        start(second)
        check("kith join reports an empty name", not first.kith("join", SEED_NAME)["ok"])
        dns.publish([first, second])
        lab.start([first, second])
        lab.wait_all(30, "kithd follows the name, and the second host leaves loopback")
        check("a name that lists the host itself can be joined", second.kith("join", SEED_NAME)["ok"])


def is_ready(host, within_s=0):
    return host.kith("wait", "ready", "--for", f"{within_s}s")["reached"]


def check_client(host, make_ready):
    """libkith-client fails, and its wait ends when the host is ready."""
    if os.environ.get("SANITIZER"):
        skip("the C client waits for readiness", "by design: Python cannot load a sanitized library")
        make_ready()
        return
    library = ctypes.CDLL(os.path.join(BUILD, ".libs", "libkith-client.so"))
    library.kith_client_why.restype = ctypes.c_char_p
    client, answer = ctypes.c_void_p(), ctypes.byref(ctypes.c_void_p())
    library.kith_client_new(ctypes.byref(client), host.socket.encode())
    check("the C client lists no members", library.kith_client_members(client, 9000, answer) < 0)
    check("and no services, and says why", library.kith_client_services(client, b"x", 9000, answer) < 0
          and b"joining too" in library.kith_client_why(client))
    check("its wait does not end at once", library.kith_client_wait(client, b"x", 50) == 0)
    make_ready()
    check("but with readiness", library.kith_client_wait(client, b"x", BOUND_S * 1000) == 1
          and library.kith_client_services(client, b"x", 9000, answer) == 0)
    library.kith_client_free(ctypes.byref(client))


def two_newcomers(lab):
    first, one, other, third = lab.hosts
    lab.admit(lab.hosts)
    start(one)
    start(other)
    check("a host without its seed is not ready", not is_ready(one)
          and one.kith("services", "db")["error"]["code"] == "not_ready")
    check("so no service counts as absent", not one.kith("wait", "service db==0", "--for", "0s")["reached"])
    check("two such hosts can join each other", one.kith("join", other.seed())["ok"])
    check("which makes neither ready", not is_ready(one) and not is_ready(other))
    start(third)
    check("nor a third that joins them", third.kith("join", other.seed())["ok"] and not is_ready(third))

    def start_seed():
        start(first)
        check("the first host is ready at once", is_ready(first))
        first.kith("register", "db:5432")
        one.kith("join", first.seed())

    check_client(one, start_seed)
    check("the first list is complete", one.kith("services", "db")["total"] == 1)


def cold_start(lab):
    """The founder never runs, and every other host is a seed."""
    _, *hosts = lab.hosts
    lab.admit(lab.hosts, [host.seed() for host in hosts])
    lab.start(hosts)
    check("new hosts that start together become ready without the wait for a silent seed",
          all(is_ready(host, 20) for host in hosts))


def balanced_seed(lab):
    """IPVS puts the address of a load balancer on an interface that is down, on every host."""
    first, host = lab.hosts
    lab.admit(lab.hosts, ["10.77.9.1"])
    ip(host, "link add ipvs0 type bridge", "addr add 10.77.9.1/32 dev ipvs0")
    ip(first, "addr add 10.77.9.1/32 dev kith0")
    start(first, "-o", f"network.advertise={first.seed()}")
    first.kith("register", "db:5432")
    start(host)
    check("a host does not advertise its load balancer", advertised(host, host) == {host.seed()})
    check("it is not ready while the balancer leads back to it", not is_ready(host, 1))
    host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/accept_local")
    ip(host, "route del table local 10.77.9.1")
    check("it joins when the balancer leads to a member",
          is_ready(host, BOUND_S) and host.kith("services", "db")["total"] == 1)


run(scene([cold_start], hosts=6, cluster=False),
    scene([balanced_seed], hosts=2, families="4", cluster=False),
    scene([islands], hosts=5, cluster=False), scene([join_by_name], hosts=3, cluster=False),
    scene([two_newcomers], hosts=4, cluster=False))
