#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Set-ups in which a test of a port fails, and the answers must keep the instance all the same.

The grid cannot judge these. They need a sole instance or several closed ones, or an asker that must name
what it cannot call itself. Each story has a lab and a process of its own, and all run at once.
"""

import contextlib
import multiprocessing
import socket
import subprocess
import sys
import tempfile
import time
import traceback

from harness import check_none, finish
from grid.judge import call
from grid.machines import nft
from grid.release import Release
from grid.runner import prepare
from lab import BOUND_S, BUILD, until
from networks.answers import api
from networks.wiring import inside
from port_lab import PortLab, firewall, named, service

WEB, API = 8080, 8081
WATCH_S = 45  # kithd has failed a port, and has tested it again after its rest
GAP_S = 0.5


def rounds(span_s=WATCH_S):
    """An answer that stays right has no state to wait for."""
    end_s = time.monotonic() + span_s
    while time.monotonic() < end_s:
        yield
        time.sleep(GAP_S)


def serve(lab, host, *ports):
    """Starts a server that replies with its host's name."""
    process = host.spawn(lab.release.server, host.name, stdout=subprocess.DEVNULL,
                         *(word for port in ports for word in ("tcp", "0.0.0.0", str(port))))
    until(lambda: call(host, ("127.0.0.1", ports[-1]), False) == host.name)
    return process


def deploy(lab, hosts, *ports):
    for host in hosts:
        serve(lab, host, *ports)
        for port in ports:
            lab.offer(host, port)


def reached(client, port, server="127.0.0.1"):
    """Calls each address of the answer, and returns the names in the replies."""
    return {call(client, (address, port), False) for address in named(client, port, server)}


def picks(host, port):
    return [api(host, f"/kith/v1/pick/{service(port)}?key={key}")["picked"][0]["node"] for key in range(32)]


def waits_for(host, port, count):
    return host.succeeds("wait", f"service {service(port)}>={count}", "--for", "0s")


def clients_keep_the_instances_that_their_dns_host_may_not_call(lab):
    resolver, servers, clients = lab.seeds[0], lab.several("server", 3), lab.several("client", 2)
    resolver.configure("[dns]", "listen = 127.0.0.1", f"listen = {resolver.address()}",
                       "[network]", f"local = {clients[0].address()}/32")
    deploy(lab, servers, WEB, API)
    for host, rule in zip(servers, (f"tcp dport {API} accept", "",
                                    f"tcp dport {{ {WEB}, {API} }} reject with tcp reset")):
        firewall(host, *(f"ip saddr {client.address()} accept" for client in clients), rule)
    lab.boot([resolver, *servers])
    assert call(resolver, (servers[2].address(), WEB), False) is None, "the firewall admits the DNS host"
    for _ in rounds():
        for client, port in (clients[0], WEB), (clients[1], WEB), (clients[1], API):
            got = reached(client, port, resolver.address())
            assert got == {host.name for host in servers}, f"{client.name} reaches {got} at {port}"
        assert len(named(resolver, WEB)) == len(servers), "a forwarder on the DNS host loses an instance"
        assert servers[0].address() in named(resolver, API)  # a local lookup starts the tests


def servers_that_admit_only_their_balancer_find_each_other(lab):
    balancer, servers = lab.seeds[0], lab.several("server", 3)
    deploy(lab, servers, WEB)
    for host in servers:
        firewall(host, f"ip saddr {balancer.address()} accept")
    lab.boot()
    assert call(servers[0], (servers[1].address(), WEB), False) is None, "the firewall admits a server"
    owners = picks(balancer, WEB)
    for _ in rounds():
        assert reached(balancer, WEB) == {host.name for host in servers}
        for host in servers:
            assert len(named(host, WEB)) == len(servers), f"{host.name} names {named(host, WEB)}"
            assert picks(host, WEB) == owners, f"{host.name} picks other owners than the balancer"
    assert all(waits_for(host, WEB, len(servers)) for host in servers)


def a_sole_server_keeps_its_name_through_restarts(lab):
    client, host = lab.seeds[0], lab.host("server")
    server = serve(lab, host, WEB)
    lab.boot()
    assert host.succeeds("register", f"{service(WEB)}:{WEB}")
    until(lambda: reached(client, WEB) == {host.name})
    for pause_s in 4, 36:
        for _ in rounds(10):  # its kithd sees the socket
            assert reached(client, WEB) == {host.name}
        server.kill()
        server.wait(BOUND_S)
        for _ in rounds(pause_s):
            assert named(client, WEB) == {host.address()}, f"the name is lost in a pause of {pause_s} s"
        server = serve(lab, host, WEB)
        assert reached(client, WEB) == {host.name}, f"the first call after {pause_s} s fails"


def overloaded_servers_do_not_send_all_calls_to_the_last(lab):
    client, servers = lab.seeds[0], lab.several("server", 4)
    listeners = [lab.listen(host, WEB, backlog=1) for host in servers[1:]]
    for host in servers[1:]:
        lab.offer(host, WEB)
    deploy(lab, servers[:1], WEB)
    lab.boot()

    def hangs(host):
        with inside(client.namespace):
            lab.sockets.append(socket.socket())
        lab.sockets[-1].settimeout(2.5)  # kithd notices a call that hangs
        return lab.sockets[-1].connect_ex((host.address(), WEB)) != 0

    for _ in rounds(5):  # each port accepts a test
        assert len(named(client, WEB)) == len(servers)
    for host in servers[1:]:
        until(lambda: hangs(host))  # the queue is full, so the kernel drops each SYN
    for turn, _ in enumerate(rounds()):
        assert hangs(servers[1 + turn % len(listeners)])
        assert len(named(client, WEB)) >= 2, f"the answer is {named(client, WEB)}"
        assert len(set(picks(client, WEB))) >= 2, "each pick gives the same server"
    for listener in listeners:
        listener.listen(socket.SOMAXCONN)
    until(lambda: len(named(client, WEB)) == len(servers))


def lookups_of_closed_ports_trip_no_scan_guard(lab):
    client, host = lab.seeds[0], lab.host("server")
    opened, closed = range(WEB, WEB + 8), (3306, 5432, 6379, 9200)
    deploy(lab, [host], *opened, *closed)
    nft(host.namespace, """table ip firewall { set rate { type ipv4_addr; flags dynamic; }
        set banned { type ipv4_addr; flags dynamic; }; }""")
    firewall(host, "ip saddr @banned drop", f"tcp dport {opened[0]}-{opened[-1]} accept",
             f"tcp dport {{ {', '.join(map(str, closed))} }} add @rate "
             "{ ip saddr limit rate over 20/minute burst 20 packets } add @banned { ip saddr }")
    lab.boot()
    for _ in rounds(70):
        assert all(named(client, port) for port in (*opened, *closed)), "an answer is empty"
        assert reached(client, WEB) == {host.name}, "the client is banned"
    with inside(client.namespace):
        for _ in range(21):
            with socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as scan:
                scan.connect_ex((host.address(), closed[0]))
    assert call(client, (host.address(), WEB), False) is None, "the guard bans nobody"


def a_client_at_a_rate_limit_is_not_refused(lab):
    client, host = lab.seeds[0], lab.host("server")
    deploy(lab, [host], WEB)
    firewall(host, f"tcp dport {WEB} tcp flags == syn limit rate 1/hour burst 5 packets accept")
    lab.boot()
    with inside(client.namespace), contextlib.ExitStack() as sessions:
        for _ in range(5):
            (address,) = named(client, WEB)
            sessions.enter_context(socket.create_connection((address, WEB), 2))
            time.sleep(1)  # a test would be due meanwhile
    assert call(client, (host.address(), WEB), False) is None, "the limit allows a sixth connection"


def a_rejected_port_rests_so_that_a_ban_can_end(lab):
    client, servers = lab.seeds[0], lab.several("server", 3)
    deploy(lab, servers, WEB)
    for host, refusal in zip(servers[1:], ("reject", "reject with tcp reset")):
        firewall(host, f"tcp dport {WEB} counter {refusal}")
    lab.boot()
    until(lambda: named(client, WEB) == {servers[0].address()})
    for _ in rounds():
        assert "packets 2 " in servers[1].run("nft", "list", "ruleset"), "a test follows the rejections"
    assert "packets 2 " not in servers[2].run("nft", "list", "ruleset"), "a reset rests as long"


def tell(release, story):
    """Returns its faults."""
    with PortLab(release) as lab:
        try:
            story(lab)
        except Exception:
            return [traceback.format_exc(), *lab.casualties()]
        return lab.casualties()


prepare()
stories = [story for story in (clients_keep_the_instances_that_their_dns_host_may_not_call,
                               servers_that_admit_only_their_balancer_find_each_other,
                               a_sole_server_keeps_its_name_through_restarts,
                               overloaded_servers_do_not_send_all_calls_to_the_last,
                               lookups_of_closed_ports_trip_no_scan_guard,
                               a_client_at_a_rate_limit_is_not_refused,
                               a_rejected_port_rests_so_that_a_ban_can_end)
           if story.__name__ in sys.argv[1:] or not sys.argv[1:]]
with tempfile.TemporaryDirectory(prefix="kith-ports.") as scratch:
    built = Release(BUILD, scratch)
    with multiprocessing.get_context("fork").Pool(len(stories) or 1, maxtasksperchild=1) as pool:
        ends = pool.starmap(tell, [(built, story) for story in stories], chunksize=1)
        pool.close()
        pool.join()
for story, faults in zip(stories, ends):
    check_none(story.__name__.replace("_", " "), faults)
finish()
