#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Three certificate lifetimes without an operator, a ticket that rolls over, and an expiry.

Needs OLD_KITHD, the daemon of an earlier release. The wall clock moves a day at a time, and the
test then stands in for the timers of all renewers at once. LIFETIME_DAYS sets the lifetime.
"""

import os
import shutil
import signal
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness  # noqa: F401
from shifted import BUILD, DAY_S, Clock, Host, check, found, run, until

LIFETIME_DAYS = int(os.environ.get("LIFETIME_DAYS", 30))
DAYS = ("--days", str(LIFETIME_DAYS))


def free_port():
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Lookups(threading.Thread):
    """Asks each DNS port for each service, 20 times a second."""

    def __init__(self, ports, services):
        super().__init__(daemon=True)
        self.ports, self.services, self.count, self.failed, self.is_over = ports, services, 0, [], False

    def resolves(self, port, service):
        labels = f"{service}.service.kith.internal".encode().split(b".")
        name = b"".join(bytes([len(label)]) + label for label in labels)
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(10)
            client.sendto(struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + name + b"\0\0\1\0\1",
                          ("127.0.0.1", port))
            try:
                return struct.unpack(">4H", client.recv(1500)[:8])[3] > 0
            except OSError:
                return False

    def round(self):
        return [(port, s) for port in self.ports for s in self.services if not self.resolves(port, s)]

    def run(self):
        while not self.is_over:
            self.failed += self.round()
            self.count += len(self.ports) * len(self.services)
            time.sleep(0.05)


def next_day(clock, running):
    """A new tag stands in for the daily refresh of each record, whose timer is not on the wall clock."""
    clock.set(clock.days + 1)
    for host in running:
        host.kith("tag", "set", f"day={clock.days}")

    def has_all(viewer):
        days = {m["name"]: m["tags"].get("day") for m in viewer.ask("members")["members"]}
        return all(days.get(host.name) == str(clock.days) for host in running)

    for viewer in running:
        until(lambda: has_all(viewer), 60)


def days_left(host):
    return host.ask("status")["self"]["certificate_left_s"] / DAY_S


def renew(host):
    return len(host.ask("renew", "--auto", "-a", host.renewer)["renewed"])


def signings(renewer, name):
    """A renewer that has signed nothing has no log."""
    rows = renewer.kith("issued", "-a", renewer.renewer, code=None).stdout.splitlines()
    return [row.split() for row in rows if name in row.split()]


def three_lifetimes():
    clock = Clock("all")
    first = found(clock, "first", *DAYS)
    doomed, away, thief = (Host(name, clock) for name in ("doomed", "away", "thief"))
    old = Host("old", clock, os.environ["OLD_KITHD"])
    for host in doomed, away, thief, old:
        host.install(first.kith("admit", host.name, *DAYS).stdout)
    quick = ("-o", "timing.probe-interval=250ms", "-o", "timing.probe-timeout=100ms",
             "-o", "timing.relay-timeout=100ms", "-o", "timing.gossip-interval=50ms")
    ports = {host: free_port() for host in (first, old)}
    dns = {host: ("-o", f"dns.listen=127.0.0.1:{port}") for host, port in ports.items()}
    first.start(options=dns[first] + quick)
    running, renewers = [first, doomed, away, thief, old], [doomed, first]
    for host in running[1:]:
        host.start(first, options=dns.get(host, ()) + quick)
    for host in renewers:
        host.kith("renew", "--install", "-", "-a", host.renewer,
                  stdin=first.kith("authority", "renewer").stdout)
    os.rename("prod.authority", "offline")
    for host in ports:
        host.kith("register", f"on-{host.name}:80")
    lookups = Lookups(list(ports.values()), ["on-first", "on-old"])
    until(lambda: not lookups.round() and all(first.sees(host) for host in running))
    lookups.start()

    renewals, absences, back_on, before_revocation = 0, 0, None, None
    while clock.days < 3 * LIFETIME_DAYS + 1:
        if away.process and days_left(away) <= LIFETIME_DAYS / 3 + 1.01:
            absences += 1  # by turns for less and for more time than its record lasts
            back_on = clock.days + (2 if absences % 2 else 5)
            away.stop(signal.SIGKILL if absences % 2 else signal.SIGTERM)
            running.remove(away)
        next_day(clock, running)
        if clock.days == back_on:
            away.start(first, options=quick)
            running.append(away)
            until(lambda: all(host.sees(away) for host in running))
        if clock.days == LIFETIME_DAYS:
            before_revocation = signings(first, "thief")
            check("a renewer signed the certificate", before_revocation + signings(doomed, "thief"))
            first.kith("revoke", "thief", "-a", "offline")
            check("the first authority revokes a renewed host", thief.process.wait(30) == 78)
            doomed.stop()
            os.remove(doomed.renewer)
            shutil.rmtree("doomed")
            running, renewers = [h for h in running if h not in (doomed, thief)], [first]
        if clock.days > LIFETIME_DAYS and clock.days % 10 == 1:
            Path("thief/kept").unlink(missing_ok=True)
            thief.launch("-o", "cluster.seed=" + first.listen)
            assert thief.process.wait(30) == 78 and not first.sees(thief)
        if not away.process:
            until(lambda: not any(host.sees(away) for host in renewers))
        with ThreadPoolExecutor() as timers:
            renewals += sum(timers.map(renew, renewers))
    lookups.is_over = True
    lookups.join()
    print(f"# {clock.days} days, {renewals} renewals, {absences} absences, {lookups.count} look-ups")
    check("no look-up failed", lookups.count > 0 and not lookups.failed, lookups.failed[:10])
    check("a host was away at each renewal", absences == 4, absences)
    check("all three hosts are members", len(running) == 3
          and all(a.sees(b) for a in running for b in running))
    check("the revoked host was renewed no more", signings(first, "thief") == before_revocation)
    check("no renewal is overdue", "renewal_overdue" not in first.problems(), first.problems())
    old.stop()
    old.start(first)
    check("the old daemon starts with its stored certificate", days_left(old) > LIFETIME_DAYS / 3)

    while days_left(first) > LIFETIME_DAYS / 4 - 1:
        next_day(clock, running)
    check("without the timer, renewals become overdue", "renewal_overdue" in first.problems(),
          first.problems())


def mounted_ticket():
    clock = Clock("all")
    first = found(clock, "first")
    first.start()
    guest = Host("guest", clock)

    def mount(ttl):
        Path("next").write_text(first.kith("ticket", "--ttl", ttl, "--seed", first.listen).stdout)
        os.rename("next", "ticket")

    mount("2d")
    guest.env["KITHD"] = str(BUILD / "kithd")
    guest.spawn([BUILD / "kith", "start", "ticket", "--state", "guest", "--name", "guest",
                 "--socket", guest.env["KITH_SOCKET"]])
    guest.await_start()
    until(lambda: first.sees(guest))
    epoch = first.member("guest")["epoch"]
    mount("9d")
    check("the running member takes a later ticket", until(lambda: days_left(guest) > 8))
    for _ in range(4):
        next_day(clock, [first, guest])
    check("and outlives the first, without a restart", first.sees(guest)
          and first.member("guest")["epoch"] == epoch)
    watcher = Path(f"/proc/{guest.process.pid}/task/{guest.process.pid}/children").read_text().split()[0]
    guest.stop()
    state = Path(f"/proc/{watcher}/stat")
    check("the watcher ends with the daemon",
          until(lambda: not state.exists() or " Z " in state.read_text()))


def expiry():
    clock = Clock("all")
    first, host = found(clock, "first"), Host("b", clock)
    host.install(first.kith("admit", "b", "--days", "1").stdout)
    first.start()
    host.start(first)
    until(lambda: first.sees(host) and host.sees(first))
    clock.set(1.1)
    until(lambda: first.ask("members")["members"][0]["name"] != "b", 90)
    check("the peer is not healthy", first.ask("status")["state"] == "degraded"
          and "member_expired" in first.problems())
    check("why names the certificate", first.ask("why", "b")["verdict"] == "expired")
    check("so does the history", "certificate has expired" in first.kith("history", "b").stdout)
    check("and the expired host", "certificate_expired" in host.problems())
    check("which stops giving its frozen answers",
          until(lambda: "expired" in host.kith("services", "web", code=None).stderr, 120))
    host.stop()
    host.install(first.kith("renew", "b", "--file").stdout)
    first.process.send_signal(signal.SIGSTOP)
    host.start(first)
    check("nor does it trust its snapshot afterwards", not host.ask("status")["sync"]["ready"])
    first.process.send_signal(signal.SIGCONT)
    host.kith("wait", "ready")
    check("a file cures it", until(lambda: first.sees(host) and "member_expired" not in first.problems()))


def common_expiry():
    clock = Clock("all")
    first, hosts = found(clock, "first"), [Host(name, clock) for name in "bc"]
    for host in hosts:
        host.install(first.kith("admit", host.name, "--days", "1").stdout)
        host.start(*hosts)
    server, proxy = hosts
    server.kith("register", "web:80")
    until(lambda: proxy.kith("services", "web", code=None).returncode == 0)
    clock.set(1 + 3400 / DAY_S)
    until(lambda: proxy.kith("services", "web", code=None).returncode != 0, 180)
    check("hosts that expire together stop answering before they drop each other",
          "expired" in proxy.kith("services", "web", code=3).stderr and proxy.sees(server))
    for host in hosts:
        host.kith("renew", host.name, "--days", "9")
    check("a renewal revives them without a restart",
          until(lambda: proxy.kith("services", "web", code=None).returncode == 0))


def first_host_after_common_expiry():
    """The first host is the only seed, so it learns of the others only from their calls."""
    clock = Clock("all")
    first, server = Host("first", clock), Host("b", clock)
    first.kith("init", "prod", "--no-member", "--seed", first.listen)
    first.install(first.kith("admit", "first", "--days", "1").stdout, "--first")
    server.install(first.kith("admit", "b", "--days", "1").stdout)
    first.start()
    server.start()
    server.kith("register", "web:80")
    until(lambda: first.kith("services", "web", code=None).returncode == 0)
    until(lambda: first.ask("status")["sync"]["answered_age_ms"] is not None)
    clock.set(1.1)
    until(lambda: not first.sees(server) and not server.sees(first), 90)

    def revive(host):
        host.stop(signal.SIGTERM)
        host.install(host.kith("renew", host.name, "--days", "9", "--file").stdout)
        host.start()

    revive(first)
    first.kith("wait", "ready", "--for", "20s", code=None)  # a lone host is ready after 12 s
    lookup = first.kith("services", "web", code=None)
    check("the first host is not ready alone while expired members call it",
          lookup.returncode == 3 and "refuses" in lookup.stderr, lookup)
    revive(server)
    first.kith("wait", "ready")
    check("then it lists the revived instance", "b" in first.kith("services", "web").stdout.split())


run(three_lifetimes, mounted_ticket, expiry, common_expiry, first_host_after_common_expiry)
