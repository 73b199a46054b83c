#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""An instance's addresses follow its server's sockets, the firewall, and the host's further addresses."""

import contextlib
import os
import pathlib
import subprocess
import sys

import harness  # noqa: F401
from datacenter import advertised, ip, problems, start
from lab import BOUND_S, KITH, check, run, say, scene, skip, wait_for
from networks.answers import NSS_DIRECTORY, SRV, api, output, resolve, why_no_nss

V4, V6 = "10.77.0.2", "fd77::2"
NAME = "h2.node.kith.internal"
SERVER = """
import select, socket, sys
kind, host, port = sys.argv[1:]
s = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, getattr(socket, kind))
s.bind((host, int(port)))
if kind == "SOCK_STREAM":
    s.listen()
print(flush=True)
sys.stdin.read()
while select.select([s], [], [], 0)[0]:
    print(s.accept()[1])
"""


@contextlib.contextmanager
def server(host, address, port, kind="SOCK_STREAM"):
    """When its input ends, the server prints a line for each connection that waits for it."""
    with host.spawn(sys.executable, "-c", SERVER, kind, address, str(port), text=True,
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline()
        try:
            yield process
        finally:
            process.kill()


def addresses(viewer, name):
    return [a for s in viewer.kith("services", name).get("services", []) for a in s["addrs"]]


def records(viewer, name, kind, section="answers"):
    return [record["data"] for record in viewer.kith("dns", name, kind)[section]]


def explains(viewer, name, *parts):
    for verb in ["status"], ["dns", "-v", name]:
        text = " ".join(sum(output(viewer, KITH, "-s", viewer.socket, *verb), []))
        check(f"kith {verb[0]} explains that", all(part in text for part in parts), text)


def expect(viewer, name, wanted, claim):
    if wait_for(lambda: addresses(viewer, name) == wanted, BOUND_S, claim) is None:
        say(f"{addresses(viewer, name)}\n{viewer.log_tail()}")


def a_new_firewall_rule(lab):
    viewer, host = lab.hosts
    listing = pathlib.Path(lab.directory.name, "listing")
    listing.write_text("")
    with server(host, "::", 80) as web:
        host.kith("register", "web:80")
        expect(viewer, "web", [V4, V6], "both families work")
        viewer.kith("wait", "ready")
        watch = viewer.spawn(KITH, "-s", viewer.socket, "services", "web", "--on-change",
                             f"cat >{listing}", stdout=subprocess.DEVNULL)
        wait_for(lambda: V6 in listing.read_text(), BOUND_S, "a watcher has both")
        host.run("/usr/sbin/nft", "table ip6 t { chain c { type filter hook input priority 0; "
                 "tcp dport 80 reject; }; }")
        expect(viewer, "web", [V4], "a rule takes IPv6 out")
        wait_for(lambda: f'["{V4}"]' in listing.read_text(), BOUND_S, "the watcher learns that")
        watch.terminate()
        watch.wait()
        check("the log names it", f"family.omitted node=h2 addr=[{V6}]:80" in viewer.log_tail())
        explains(viewer, "web.service", "h2: IPv6 is omitted", "port 80", "answers.families")
        viewer.stop()
        start(viewer, "-o", "answers.families=all")
        expect(viewer, "web", [V4, V6], "answers.families = all gives it anyway")
        viewer.kill()
        start(viewer)
        expect(viewer, "web", [V4], "the default omits it again")
        host.run("/usr/sbin/nft", "delete table ip6 t")
        host.kith("drain", "web")
        expect(viewer, "web", [], "a deployment begins")
        host.kith("undrain", "web")
        expect(viewer, "web", [V4, V6], "without the rule, IPv6 returns after the deployment")
        web.stdin.close()
        seen = web.stdout.readlines()  # a kithd that is late by 200 ms completes a handshake
        check("the server saw hardly any of seven or more handshakes", len(seen) <= 2, seen)


def changing_sockets(lab):
    viewer, host = lab.hosts
    host.kith("register", "stats:8125")
    with server(host, "0.0.0.0", 8125, "SOCK_DGRAM"):
        expect(viewer, "stats", [V4], "a UDP server that starts late has only its family")
    host.kith("register", "stats:8125", "--tag", "again")
    check("that stays while the server is down", addresses(host, "stats") == [V4])
    with server(host, V6, 8125, "SOCK_DGRAM"):
        expect(viewer, "stats", [V6], "the answer follows the next server")
    with server(host, "::", 8125, "SOCK_DGRAM"):
        expect(viewer, "stats", [V4, V6], "one socket can serve both families")
        with server(host, "0.0.0.0", 8125):
            host.kith("register", "mixed:8125")
            check("also beside a TCP socket of one family", addresses(host, "mixed") == [V4, V6])
    with server(host, V6, 40000, "SOCK_DGRAM"):
        host.kith("register", "mapped:40000")
        check("a client's UDP socket does not count", addresses(host, "mapped") == [V4, V6])
    with server(host, "0.0.0.0", 81):
        host.kith("register", "local:81", "--addr", "localhost")
        check("the first record is right, also for localhost", addresses(host, "local") == [V4])
        host.move()
        expect(viewer, "local", [host.address()], "such a service moves with its host")
        ip(host, f"addr del {host.address()}/16 dev kith0")
        expect(host, "local", [], "it is out while its host has only IPv6")
        host.kill()
        start(host)
        check("also after a crash", "only on IPv4" in str(host.kith("services", "local", "--all")))
        ip(host, f"addr add {V4}/16 dev kith0")
        expect(viewer, "local", [V4], "it returns with IPv4")


def srv_targets(lab):
    viewer, host = lab.hosts

    def dig(client, at, *options):
        return sum(output(client, "dig", f"@{at}", "-p5486", "+short", *options, NAME, "AAAA"), [])

    def getent(database):
        env = {**os.environ, "LD_LIBRARY_PATH": NSS_DIRECTORY, "KITH_DNS_SOCKET": viewer.socket + ".dns"}
        return {words[0] for words in output(viewer, "getent", "-s", "hosts:kith", database, NAME, env=env)}

    def restart():
        viewer.stop()
        start(viewer, "-o", "dns.listen=[::]:5486")
        expect(viewer, "db", [V4], "the instance has only IPv4")

    for name, address, target in ("named", NAME, NAME), ("given", V4, "0a4d0002.addr.kith.internal"):
        host.kith("register", f"{name}:81", "--addr", address)
        check(f"a service at {address} has the target {target}",
              records(host, f"{name}.service", "SRV") == [f"1 1 81 {target}."])
    first = contextlib.ExitStack()
    first.enter_context(server(host, "0.0.0.0", 80))
    host.kith("register", "db:80")
    restart()
    check("no answer shows kithd's mark",
          [s["meta"] for s in viewer.kith("services", "db", "meta is empty")["services"]] == [{}])
    wait_for(lambda: dig(viewer, "127.0.0.1") == [V6], BOUND_S, "a server's start leaves the name alone")
    check("the target is the member", records(viewer, "db.service", "SRV") == [f"1 1 80 {NAME}."])
    check("with the address that works", records(viewer, "db.service", "SRV", "more") == [V4])
    check("kith dns changes no answer", dig(viewer, "127.0.0.1") == [V6])
    host.kith("register", "db:79", "--id", "dual")
    expect(viewer, "db", [V4, V4, V6], "a second instance on that member has both families")
    check("their target has the address that suits both",
          all(resolve(viewer, "db.service.kith.internal", SRV)[NAME] == [V4] for _ in range(20)))
    host.kith("deregister", "dual")
    check("the name then omits AAAA on this host", dig(viewer, "127.0.0.1") == [])
    explains(viewer, NAME, "SRV target of db", "answers.families")
    explains(host, "db.service", "no IPv6 socket listens on port 80", "--addr")
    for option in "+notcp", "+tcp":
        check(f"but not for another host, with {option}", dig(host, "fd77::1", option) == [V6])
    if reason := why_no_nss():
        skip("nor through libnss_kith", reason)
    else:
        check("nor through libnss_kith", getent("ahosts") == {V4, V6})
    restart()
    check("the omission outlasts a restart", dig(viewer, "127.0.0.1") == [])
    with server(viewer, "fd77::1", 53):
        wait_for(lambda: dig(viewer, "127.0.0.1") == [V6], BOUND_S, "a resolver for IPv6 clients ends it")
    wait_for(lambda: dig(viewer, "127.0.0.1") == [], BOUND_S, "it returns without that resolver")
    ip(viewer, "link add br-3f2a9c01d7e4 up type bridge", "addr add fd18::1/64 dev br-3f2a9c01d7e4 nodad")
    wait_for(lambda: dig(viewer, "127.0.0.1") == [V6], BOUND_S, "a network of IPv6-only containers ends it")
    ip(viewer, "addr add 172.18.0.1/16 dev br-3f2a9c01d7e4")
    wait_for(lambda: dig(viewer, "127.0.0.1") == [], BOUND_S, "it returns when they have IPv4")
    ip(viewer, "link del br-3f2a9c01d7e4")
    first.close()
    with server(host, "::", 80):
        wait_for(lambda: dig(viewer, "127.0.0.1") == [V6], BOUND_S, "a server in both families ends it")


def further_addresses(lab):
    viewer, host = lab.hosts
    ip(host, *(f"addr add 10.77.9.{n}/16 dev kith0" for n in (1, 2, 3)))
    host.kith("register", "web:82")
    ip(host, "link add docker0 up type bridge", "addr add 172.17.0.1/16 dev docker0")
    answer = host.kith("register", "app:84", "--addr", "172.17.0.1")["registered"]
    check("Docker's address is replaced", "warning" in answer and addresses(host, "app") == [V4, V6])
    ip(host, "link add br-3f2a9c01d7e4 up type bridge", "addr add 172.18.0.1/16 dev br-3f2a9c01d7e4")
    for listen, wanted in ("0.0.0.0", V4), ("172.18.0.1", "172.18.0.1"):
        with server(host, listen, 85):
            host.kith("register", "compose:85", "--addr", "172.18.0.1")
            expect(viewer, "compose", [wanted], f"on a Compose bridge, a server on {listen} is at {wanted}")
        host.kith("deregister", "compose")
    ip(host, "link del br-3f2a9c01d7e4")
    ip(host, "link add br-100 up type bridge", "addr add 10.8.0.1/24 dev br-100")
    with server(host, "0.0.0.0", 85):
        host.kith("register", "vlan:85", "--addr", "10.8.0.1")
        expect(viewer, "vlan", ["10.8.0.1"], "the address on an operator's own bridge stays")
    host.kith("deregister", "vlan")
    ip(host, "link del br-100")
    host.stop()
    start(host)
    for n in 1, 2:
        host.kith("register", f"site{n}:82", "--addr", f"10.77.9.{n}")
        check("a service starts at its own address", addresses(host, f"site{n}") == [f"10.77.9.{n}"])
    expect(viewer, "site2", ["10.77.9.2"], "peers accept it")
    check("the member has no more addresses", advertised(viewer, host) == {f"{V4}:5484", f"[{V6}]:5484"})
    wait_for(lambda: api(host, "/v1/catalog/service/web")[0]["ServiceAddress"] == V4, BOUND_S,
             "the other services list the addresses of the host")
    check("their SRV target stays", records(host, "web.service", "SRV") == [f"1 1 82 {NAME}."])
    fifth = "register", "site3:83", "--addr", "10.77.9.3"
    with server(host, "10.77.9.3", 83):
        answer = host.kith(*fifth)
        check("a server at a fifth address is refused", "10.77.9.3" in answer["error"]["message"], answer)
    done = subprocess.run([KITH, "-s", host.socket, *fifth], text=True, capture_output=True, check=True)
    check("without such a server, the command warns", "published at 10.77.9.3" in done.stderr, done)
    with server(host, "10.77.9.3", 83):
        wait_for(lambda: "service_withheld" in problems(host), BOUND_S, "a later server withholds it")
        host.kith("deregister", "site1")
        expect(viewer, "site3", ["10.77.9.3"], "it takes the place of a deregistered service")
    host.kill()
    start(host)
    expect(host, "site2", ["10.77.9.2"], "the addresses outlast a crash")
    ip(host, "addr del 10.77.9.2/16 dev kith0")
    expect(viewer, "site2", [], "a service goes with its address")


def a_floating_ipv6_address(lab):
    viewer, host = lab.hosts
    with server(host, V6, 80):
        host.kith("register", "web:80")
        ip(host, "addr add fd77::100/64 dev kith0 nodad")
        for setting in "advertise=auto", "advertise=kith0", "listen=kith0":
            host.stop()
            start(host, "-o", f"network.{setting}")
            check(f"with {setting}, the server keeps its address", addresses(host, "web") == [V6])
        expect(viewer, "web", [V6], "and peers agree")


run(*(scene([story], hosts=2)
      for story in (a_new_firewall_rule, changing_sockets, srv_targets,
                    further_addresses, a_floating_ipv6_address)))
