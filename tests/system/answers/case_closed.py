#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""An instance behind a firewall leaves the answers, unless it works or is the last."""

import contextlib
import shutil
import subprocess
import sys
from pathlib import Path

import harness  # noqa: F401
from lab import BOUND_S, BUILD, PORT, Unavailable, check, run, scene, until, wait_for

SERVER = """
import socket, sys
s = socket.create_server(("0.0.0.0", int(sys.argv[1])))
print(flush=True)
sys.stdin.read()
"""
CALLER = "import socket, sys; socket.create_connection(sys.argv[1:])"
RETEST_S = 30


@contextlib.contextmanager
def service(name, port, *hosts):
    with contextlib.ExitStack() as servers:
        for host in hosts:
            server = servers.enter_context(host.spawn(sys.executable, "-c", SERVER, str(port), text=True,
                                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            assert server.stdout.readline()
            host.kith("register", f"{name}:{port}")
        yield


def firewall(host, *rules):
    """Gossip over UDP passes. Of new TCP connections, only those that a rule accepts come in."""
    if shutil.which("nft") is None:
        raise Unavailable("nft is not installed (Debian: nftables)")
    host.run("nft", "-f", "-", input="flush ruleset\ntable inet f {\nchain i {\n"
             "type filter hook input priority 0\niif lo accept\n" + "".join(f"{r}\n" for r in rules) +
             "tcp flags & (syn | ack) == syn drop\n}\n}\n")


def named(viewer, name):
    return sorted(r["data"] for r in viewer.kith("dns", f"{name}.service", "A")["answers"])


def reasons(viewer, name):
    return {s["node"]: s["reason"] for s in viewer.kith("services", name, "--all")["services"]}


def note(viewer):
    return "".join(p["message"] for p in viewer.kith("status")["problems"] if p["code"] == "port_closed")


def addresses(*hosts):
    return sorted(h.address("4") for h in hosts)


def a_forgotten_firewall(lab):
    viewer, good, walled = lab.hosts
    firewall(walled, f"tcp dport {{ 81, {PORT} }} accept")
    with service("web", 80, good, walled), service("api", 81, good, walled):
        for host in good, walled:
            host.kith("register", "syslog:514")
        until(lambda: all(len(reasons(viewer, name)) == 2 for name in ("web", "api", "syslog")))
        both = addresses(good, walled)
        check("the first answers name both hosts", named(viewer, "syslog") == named(viewer, "api") == both)
        wait_for(lambda: named(viewer, "web") == addresses(good), BOUND_S, "the closed instance leaves")
        check("its reason is closed",
              reasons(viewer, "web") == {good.name: "passing", walled.name: "closed"})
        whys = viewer.kith("dns", "-v", "web.service")
        check("kith dns explains it", "'why': 'closed'" in str(whys), whys)
        check("and so does kith why", viewer.kith("why", walled.name)["verdict"] == "closed")
        wait_for(lambda: f"port 80 of {walled.name}" in note(viewer), BOUND_S,
                 "the status names the host and the port")
        check("an open port stays in the answers", named(viewer, "api") == both)
        check("and so does a service that has never accepted TCP", named(viewer, "syslog") == both)
        check("picks omit it", {viewer.kith("pick", "--of", "web", f"k{i}")["picked"][0]["node"]
                                for i in range(8)} == {good.name})
        with viewer.ask("wait", "service web>=2", "--for", "0s") as wait:
            wait.communicate(timeout=BOUND_S)
            check("and waits do not count it", wait.returncode == 1)
        good.kith("drain", "web")
        wait_for(lambda: named(viewer, "web") == addresses(walled), BOUND_S, "the last instance is kept")
        good.kith("undrain", "web")
        until(lambda: named(viewer, "web") == addresses(good))
        firewall(walled, f"tcp dport {{ 80, 81, {PORT} }} accept")
        wait_for(lambda: named(viewer, "web") == both and not note(viewer), RETEST_S + BOUND_S,
                 "it returns when the firewall opens")


def a_firewall_that_comes_later(lab):
    viewer, good, walled = lab.hosts
    firewall(walled, "tcp dport 83 counter accept")
    with service("shop", 83, good, walled):
        until(lambda: named(viewer, "shop") == addresses(good, walled))
        until(lambda: "packets 0 " not in walled.run("nft", "list", "ruleset"))
        firewall(walled, f"tcp dport {PORT} accept")
        with viewer.spawn(sys.executable, "-c", CALLER, walled.address("4"), "83") as caller:
            wait_for(lambda: named(viewer, "shop") == addresses(good), BOUND_S,
                     "a call that hangs takes the instance out")
            caller.kill()


def a_deployment_waits_for_its_new_instance(lab):
    def closed_host_has(count):
        condition = f"service cart{count} where node={walled.name}"
        return viewer.kith("wait", condition, "--for", "0s").get("reached", False)

    viewer, good, walled = lab.hosts
    firewall(walled, f"tcp dport {{ 85, {PORT} }} accept")
    with service("cart", 84, good, walled), service("till", 85, good, walled):
        until(lambda: all(len(reasons(viewer, name)) == 2 for name in ("cart", "till")))
        for condition, status in (("cart>=2", 1), (f"cart>=1 where node={walled.name}", 1), ("till>=2", 0)):
            with viewer.ask("wait", f"service {condition}", "--for", "15s") as wait:
                wait.communicate(timeout=BOUND_S)
                check(f"a wait for {condition} exits with {status}", wait.returncode == status)
        until(lambda: named(viewer, "cart") == addresses(good))
        check("a wait does not take the closed instance for one that is gone", not closed_host_has("==0"))
        check("a list counts the omitted instance", viewer.kith("services", "cart").get("closed") == 1)
        for name, is_noted in ("cart", True), ("till", False):
            listed = viewer.spawn(f"{BUILD}/kith", "--socket", viewer.socket, "--plain", "services", name,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
            message = listed.communicate(timeout=BOUND_S)[1]
            check(f"the plain list of {name} has {'a' if is_noted else 'no'} message about a closed port",
                  ("closed" in message) == is_noted, message)
        with service("cart", 84, viewer):
            until(lambda: named(viewer, "cart") == addresses(viewer, good))
            check("on a host with an instance, a wait counts the closed one", closed_host_has(">=1"))


def a_job_that_looks_up_once(lab):
    viewer, good, walled = lab.hosts
    firewall(walled, f"tcp dport {{ 87, {PORT} }} accept")
    with service("batch", 86, good, walled):
        until(lambda: named(viewer, "batch") == addresses(good))
        until(lambda: (path := Path(viewer.state, "lookups")).exists() and b"batch" in path.read_bytes())
        for event, end in ("restart", viewer.stop), ("crash", viewer.kill):
            end()
            viewer.start()
            until(lab.recover)
            wait_for(lambda: reasons(viewer, "batch").get(walled.name) == "closed", BOUND_S,
                     f"after a {event}, kithd finds the closed port without a lookup")


def an_own_server_that_never_started(lab):
    """The test's source port is the tested port, so its socket connects to itself."""
    viewer, good, _ = lab.hosts
    viewer.run("sh", "-c", "echo 40000 40001 >/proc/sys/net/ipv4/ip_local_port_range")
    viewer.kith("register", "late:40000")
    with service("late", 40000, good):
        wait_for(lambda: named(viewer, "late") == addresses(good), BOUND_S, "its own host omits it too")


def a_client_on_another_host(lab):
    viewer, good, walled = lab.hosts

    def dig(client, name, *options):
        return sorted(client.run("dig", f"@{viewer.address('4')}", "-p5486", "+short", *options,
                                 f"{name}.kith.internal").split())

    viewer.stop()
    with open(viewer.conf, "a", encoding="utf-8") as conf:
        conf.write("[failover.site]\ntry = pages tag=near\ntry = pages\n"
                   f"[network]\nlocal = {walled.address('4')}/32\n")
    viewer.start("-o", "dns.listen=0.0.0.0:5486")
    until(lab.recover)
    firewall(walled, f"ip saddr {good.address('4')} accept")
    with service("pages", 82, good, walled):
        walled.kith("register", "pages:82", "--tag", "near")
        wait_for(lambda: dig(viewer, "pages.service") == addresses(good), BOUND_S,
                 "the name server's own programs lose the instance that is closed to it")
        check("and their failover list moves on", dig(viewer, "site.query") == addresses(good))
        for transport in "+notcp", "+tcp":
            check(f"a client on another host keeps that instance, with {transport}",
                  dig(good, "pages.service", transport) == addresses(good, walled))
        check("and its failover list stays there", dig(good, "site.query") == addresses(walled))
        for transport in "+notcp", "+tcp":
            check(f"a client in network.local shares the paths of the name server, with {transport}",
                  dig(walled, "pages.service", transport) == addresses(good))


def a_list_over_a_slow_and_lossy_path(lab):
    viewer, good, walled = lab.hosts
    firewall(good, "tcp dport 80 accept")
    firewall(walled)
    with service("web", 80, good, walled):
        until(lambda: len(reasons(viewer, "web")) == 2)
        lab.net.delay(1000)
        lab.net.loss(10)
        seen = set()

        def is_closed():
            viewer.kith("services", "web")
            now = reasons(viewer, "web")
            seen.add(now[good.name])
            return now[walled.name] == "closed"

        wait_for(is_closed, RETEST_S + BOUND_S, "the closed port is found with a round trip of 2 s")
        check("the open port is never taken for closed", "closed" not in seen, seen)
        lab.net.heal()


run(scene([a_forgotten_firewall], hosts=3),
    scene([a_firewall_that_comes_later, a_client_on_another_host], hosts=3, families="4"),
    scene([a_deployment_waits_for_its_new_instance, a_job_that_looks_up_once,
           an_own_server_that_never_started], hosts=3, families="4"),
    scene([a_list_over_a_slow_and_lossy_path], hosts=3, families="4"))
