#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""case_no_udp.py [STORY...]: a laptop whose hotel drops UDP sends its datagrams to its hubs over TCP.

Each story has a lab and a process of its own, and all run at once.
"""

import contextlib
import json
import multiprocessing
import os
import random
import socket
import struct
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

from harness import becomes_true, check_none, end_all, finish, say
from grid.judge import call
from grid.machines import World
from grid.release import Release
from grid.runner import prepare
from lab import BOUND_S, BUILD, PORT
from networks import answers
from networks.wiring import inside

WEB, DB, PREVIEW = 8080, 5432, 3000  # the services of the second hub, the server and the laptop
UDP = "meta l4proto udp"
NOTE = "no hub answers over UDP, so this host's datagrams go over TCP"
FRAME_TYPE = 0x1d
GAP_S = 0.2


def expect(what, get, wanted):
    """Waits until get() returns `wanted`."""
    got = None

    def agrees():
        nonlocal got
        try:
            got = get()
        except answers.NotReady as reason:
            got = reason
        return got == wanted

    assert becomes_true(agrees, BOUND_S, GAP_S) is not None, f"{what}: {got!r} instead of {wanted!r}"


def output(host, *words):
    return subprocess.run(host.command(*words), capture_output=True, text=True, timeout=BOUND_S).stdout


def document(host, *words):
    return json.loads(output(host, *words, "--json"))


def members(host, field):
    """Returns that field of each member that has it."""
    return {m["name"]: m[field] for m in document(host, "members").get("members", []) if m.get(field)}


def reach_column(host):
    head, *rows = output(host, "members").splitlines()
    at = head.index("REACH")
    return {word for row in rows for word in row[at:].split()[:1]} - {"-"}  # its own row


def named(host, service):
    name = f"{service}.service.kith.internal"
    return {*answers.resolve(host, name, answers.A)[name], *answers.resolve(host, name, answers.AAAA)[name]}


class Hotel(World):
    """Two hubs and a public server, and a laptop behind the NAT of a hotel."""

    def __init__(self, release):
        super().__init__(release)
        os.environ["LD_LIBRARY_PATH"] = str(release.libs)
        self.init_options = ["--mesh", "partial"]

    def close(self):
        end_all()
        super().close()

    def build(self, *dropped, has_ipv6=False):
        centre = self.net.routed("192.0.2.", *has_ipv6 * ["2001:db8:1::"])
        self.hotel = self.net.home("192.168.1.", *has_ipv6 * ["2001:db8:2::"])
        self.hotel.drop(*dropped)
        self.seeds = [self.add("hub", centre), self.add("hub-2", centre)]
        self.server, self.laptop = self.add("server", centre), self.add("laptop", self.hotel)
        if has_ipv6:
            self.init_options += [f"--seed=[{hub.address('6')}]:{PORT}" for hub in self.seeds]

    def offer(self, host, service, port):
        host.spawn(self.release.server, host.name, "tcp", "::", str(port), stdout=subprocess.DEVNULL)
        host.configure(f"[service.{service}]", f"port = {port}")
        host.offers += [service, str(port)]

    def boot(self, db_port=DB):
        """The laptop joins a cluster that already runs."""
        self.offer(self.seeds[1], "web", WEB)
        self.offer(self.server, "db", db_port)
        self.offer(self.laptop, "preview", PREVIEW)
        self.found(self.hosts)
        for host in self.hosts:
            host.start()
            assert host.is_embedded or host.succeeds("wait", "ready", "--for", f"{BOUND_S - 1}s"), \
                f"{host.name} is not ready"
        if not self.laptop.is_embedded:
            self.laptop.spawn(*self.laptop.command("handle", "query=echo pong"),
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def expect_tcp(self, hubs):
        """Waits until the laptop has a connection to these hubs, and to no other."""
        for hub in self.seeds:
            expect(f"the fallbacks at {hub.name}", lambda: members(hub, "fallback"),
                   {"laptop": "tcp"} if hub in hubs else {})

    def expect_found(self, service, port, owner):
        """Waits until the laptop's answer has addresses, and the owner replies at each."""
        def addresses():
            if self.laptop.is_embedded:
                return {word.split(",")[0] for word in self.laptop.member.ask("pick", service)}
            return named(self.laptop, service)

        expect(f"the replies of {service}",
               lambda: {call(self.laptop, (address, port), False) for address in addresses()}, {owner.name})

    def expect_membership(self):
        """Waits until the server, which has no path to the laptop, gets its service and its reply."""
        def owners():
            return [row["node"] for row in
                    document(self.server, "services", "preview", "--all").get("services", [])]

        expect("the owners of preview at the server", owners, ["laptop"])
        if not self.laptop.is_embedded:
            expect("the laptop's reply to a query", lambda: "pong" in output(
                self.server, "query", "ping", "--filter", "laptop", "--timeout", "3s"), True)
        for host in self.hosts:
            if not host.is_embedded:
                expect(f"the members at {host.name}", lambda: members(host, "state"),
                       {each.name: "alive" for each in self.hosts})

    def expect_work(self):
        self.expect_found("web", WEB, self.seeds[1])
        self.expect_found("db", DB, self.server)
        self.expect_membership()

    def failures(self):
        return [f"{host.name}: {line}" for host in self.hosts if os.path.exists(host.log)
                for line in Path(host.log).read_text().splitlines() if " member.failed " in line]


def a_laptop_starts_without_udp(lab):
    lab.build(UDP)
    lab.boot()
    lab.expect_work()
    lab.expect_tcp(lab.seeds)


def status_members_and_ping_report_tcp(lab):
    def status(host):
        found = document(host, "status")
        return found["state"], [(p["note"], p["message"]) for p in found["problems"]
                                if p["code"] == "udp_blocked"]

    lab.build(UDP)
    lab.boot()
    hub, laptop = lab.seeds[0], lab.laptop
    lab.expect_tcp(lab.seeds)
    expect("the laptop's fallbacks", lambda: members(laptop, "fallback"),
           {"hub": "tcp", "hub-2": "tcp", "server": "presumed"})
    expect("the laptop's table", lambda: reach_column(laptop), {"direct,tcp", "presumed"})
    rows = output(laptop, "-p", "members", "name!=laptop").splitlines()
    assert {row.split("\t")[8] for row in rows} == {"direct"}, rows
    expect("the hub's table", lambda: reach_column(hub), {"direct", "nat,tcp"})
    expect("the laptop's status", lambda: status(laptop), ("healthy", [(True, NOTE)]))
    expect("the note on the screen", lambda: NOTE in " ".join(output(laptop, "status").split()), True)
    expect("the status of a hub, whose own UDP works", lambda: status(hub), ("healthy", []))
    for host, target, text in ((laptop, hub, "the datagrams go over TCP"),
                               (hub, laptop, "the datagrams go over TCP"),
                               (laptop, lab.server, "this host lacks UDP")):
        expect(f"'{text}' in a ping from {host.name} to {target.name}",
               lambda: text in output(host, "ping", target.name), True)


def an_embedded_member_starts_without_udp(lab):
    lab.build(UDP)
    lab.laptop.is_embedded = True
    lab.boot()
    lab.expect_work()
    lab.expect_tcp(lab.seeds)


def one_hub_at_port_443_is_enough(lab):
    lab.build("meta l4proto != tcp", "oifname wan tcp dport != 443", "iifname wan tcp sport != 443")
    hub = lab.seeds[0]
    hub.configure("[network]", *(line for port in (PORT, 443) for line in
                                 (f"listen = [::]:{port}", f"advertise = {hub.address()}:{port}")))
    lab.init_options.append(f"--seed={hub.address()}:443")
    lab.boot(db_port=443)
    lab.expect_found("db", 443, lab.server)
    lab.expect_membership()
    lab.expect_tcp([hub])


def udp_goes_and_returns(lab):
    def fallbacks():
        found = named(lab.laptop, "web"), named(lab.laptop, "db")
        assert found == ({lab.seeds[1].address()}, {lab.server.address()}), f"an answer is lost: {found}"
        return members(lab.laptop, "fallback")

    lab.build()
    lab.boot()
    lab.expect_work()
    lab.expect_tcp([])
    lab.hotel.drop(UDP)
    expect("the fallbacks without UDP", fallbacks, {"hub": "tcp", "hub-2": "tcp", "server": "presumed"})
    lab.expect_tcp(lab.seeds)
    lab.expect_work()
    lab.hotel.drop()
    expect("the fallbacks with UDP again", fallbacks, {})
    lab.expect_tcp([])
    lab.expect_work()


def a_dual_stack_laptop_connects_in_one_family(lab):
    """Besides one connection to each hub, the laptop may have the idle connection of its detector."""
    def connections():
        return len(lab.laptop.run("ss", "-Htn", "state", "established", f"dport = :{PORT}").splitlines())

    lab.build(UDP, has_ipv6=True)
    lab.boot()
    lab.expect_work()
    lab.expect_tcp(lab.seeds)
    expect("at most three connections", lambda: connections() <= 3, True)


def frames_of_junk_get_no_byte(lab):
    """A peer that keeps sending must not hold the connection open either."""
    def frame(length):
        return struct.pack("!BH", FRAME_TYPE, length) + junk.randbytes(length)

    def is_closed(connection, more):
        with contextlib.suppress(BlockingIOError):
            try:
                assert (received := connection.recv(1, socket.MSG_DONTWAIT)) == b"", f"it got {received}"
                return True
            except ConnectionError:
                return True
        with contextlib.suppress(ConnectionError):
            connection.sendall(more)
        return False

    junk = random.Random(1)
    lab.build(UDP)
    lab.boot()
    lab.expect_tcp(lab.seeds)
    for name, first, more in (("three frames", frame(1) + frame(100) + frame(1200), b""),
                              ("endless frames", frame(100), frame(100)),
                              ("half a frame", frame(100)[:50], b""),
                              ("an empty frame", frame(0), b""),
                              ("an oversized frame", frame(5000), b"")):
        with inside(lab.laptop.namespace), socket.create_connection((lab.seeds[0].address(), PORT)) as each:
            each.sendall(first)
            expect(f"the end of the connection with {name}", lambda: is_closed(each, more), True)
    lab.expect_work()
    lab.expect_tcp(lab.seeds)


def the_cluster_key_rotates(lab):
    def keys():
        return {output(host, "-p", "key", "list", "--state", host.state) for host in lab.hosts}

    lab.build(UDP)
    lab.boot()
    lab.expect_membership()
    lab.expect_tcp(lab.seeds)
    (former,) = keys()
    lab.kith("--socket", lab.seeds[0].socket, "key", "rotate", "-a", "grid.authority")
    assert len(present := keys()) == 1 and former.split()[0] not in present.pop(), f"the keys are {keys()}"
    lab.expect_work()
    lab.expect_tcp(lab.seeds)


def tell(release, story):
    """Returns its faults and its seconds. No member fails in any story."""
    began, faults = time.monotonic(), []
    with Hotel(release) as lab:
        try:
            story(lab)
        except Exception:  # any other end would lose the results of all stories
            faults.append(traceback.format_exc())
        faults += lab.failures() + lab.casualties()
        if faults:
            faults += [f"--- {h.name}.log\n{h.log_tail(15)}" for h in lab.hosts if os.path.exists(h.log)]
    return faults, time.monotonic() - began


prepare()
stories = [story for story in (a_laptop_starts_without_udp, status_members_and_ping_report_tcp,
                               an_embedded_member_starts_without_udp, one_hub_at_port_443_is_enough,
                               udp_goes_and_returns, a_dual_stack_laptop_connects_in_one_family,
                               frames_of_junk_get_no_byte, the_cluster_key_rotates)
           if story.__name__ in sys.argv[1:] or not sys.argv[1:]]
with tempfile.TemporaryDirectory(prefix="kith-no-udp.") as scratch:
    built = Release(BUILD, scratch)
    with multiprocessing.get_context("fork").Pool(len(stories) or 1, maxtasksperchild=1) as pool:
        ends = pool.starmap(tell, [(built, story) for story in stories], chunksize=1)
        pool.close()
        pool.join()
for story, (faults, took_s) in zip(stories, ends):
    check_none(story.__name__.replace("_", " "), faults)
    say(f"    after {took_s:.1f} s")
finish()
