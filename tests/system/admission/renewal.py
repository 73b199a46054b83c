#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Renewers, withheld rights, read-only identity files, and the cures for an expiry."""

import os
import shutil
import signal
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

ROOT = ("--authority", "prod.authority")
SAME = ("name", "zone", "rights")


def admitted(first, clock, name, *words):
    host = Host(name, clock)
    host.install(first.kith("admit", name, *words).stdout)
    return host


def renewer():
    clock = Clock("all")
    first = found(clock, "a", "--days", "100")
    first.kith("authority", "vouch", "site", "--zone", "z", "--service", "db", "--no-queries", *ROOT)
    own = admitted(first, clock, "own", "--days", "30", "--no-events", "--external", "--service", "web",
                   *ROOT)
    other = admitted(first, clock, "other", "--days", "30", "-a", "site.authority")
    guest = Host("guest", clock)
    guest.install(first.kith("ticket", "--ttl", "30d", "--no-events", "--no-queries", *ROOT).stdout, "-n",
                  "guest")
    keys = [first.kith("authority", "renewer", *ROOT).stdout for _ in range(2)]
    check("a renewer has no cluster key", "cluster-key" not in keys[0])
    clock.set(24)
    first.start()
    status = first.kith("status", code=None).stdout
    check("status shows this host's expiry once",
          "\n  keys " in status and "\n  expiry " not in status, status)
    for host in own, other, guest:
        host.start(first)
    until(lambda: all(first.sees(host) for host in (own, other, guest)))
    before = {host: first.member(host.name) for host in (first, own, other, guest)}
    check("a scope supplies the defaults", (before[other]["zone"], before[other]["rights"])
          == ("z", ["event", "service"]), before[other])
    check("a ticket withholds rights", before[guest]["rights"] == ["service"], before[guest])
    sent = guest.kith("event", "x", code=None)
    check("its host cannot send an event", sent.returncode != 0 and "certificate" in sent.stderr, sent)

    answer = first.kith("renew", "--install", "-", "-a", "one", "--json", stdin=keys[0]).stdout
    after = {host: first.member(host.name) for host in before}
    check("only the parent's host that is due is renewed",
          [h.name
           for h in before if after[h]["certificate"] != before[h]["certificate"]] == ["own"], answer)
    check("with the same rights", all(after[own][key] == before[own][key] for key in SAME), after[own])
    check("a second renewer finds nothing to do",
          "no live member" in first.kith("renew", "--install", "-", "-a", "two", stdin=keys[1]).stderr)
    check("a renewer admits nobody",
          "only extends" in first.kith("admit", "x", "-a", "one", code=78).stderr)
    check("and adds no right", first.kith("renew", "--auto", "--external", "-a", "one", code=2))
    check("it replaces no other authority", first.kith("renew", "--install", "one", *ROOT, code=6))
    expiry = first.ask("status")["expiry"]
    check("status shows the next expiry",
          expiry["name"] in ("other", "guest") or expiry["kind"] == "ticket", expiry)
    check("in a line of its own", "\n  expiry " in first.kith("status", code=None).stdout)

    guest.install(first.kith("ticket", "--ttl", "40d", *ROOT).stdout, "--ticket")
    check("a running member takes another ticket",
          guest.ask("status")["self"]["certificate_left_s"] > 39 * 86400)
    first.kith("revoke", "own", *ROOT)
    check("the first issuer revokes a renewed host", own.process.wait(30) == 78)
    check("which gets no file", "is revoked" in first.kith("renew", "own", "--file", *ROOT, code=1).stderr)


def storing():
    clock = Clock("all")
    first = found(clock, "a")
    host = admitted(first, clock, "b", "--days", "2", "--no-queries")
    shutil.copy("b/cluster.join", "original")
    first.start()
    host.start(first)
    until(lambda: first.sees(host))
    first.kith("renew", "b")
    check("a renewal keeps a right withheld", first.member("b")["rights"] == ["event", "service"])
    check("the stored copy has no secret", "key =" not in Path("b/certificate").read_text())
    epoch = first.member("b")["epoch"]
    host.stop()
    shutil.copy("original", "b/cluster.join")
    host.start(first)
    check("it outlives the identity file", host.ask("status")["self"]["certificate_left_s"] > 300 * 86400)

    until(lambda: first.member("b")["epoch"] == epoch + 1)
    os.rename("b/cluster.join", "away")
    said = first.kith("renew", "b", "--days", "20", "--timeout", "300ms", code=5).stderr
    check("an unstored renewal fails", "has not stored" in said, said)
    check("an earlier date is explained", "raise --days" in said, said)
    check("its host reports it", until(lambda: "certificate_unstored" in host.problems()))
    check("a repeat does not call it done", first.kith("renew", "--all", "-w", "1", "-t", "200ms", code=5))
    os.rename("away", "b/cluster.join")
    check("it is stored soon after the repair",
          until(lambda: "certificate_unstored" not in host.problems(), within_s=20))


def expired():
    clock = Clock("all")
    first = found(clock, "a", "--days", "2")
    host = admitted(first, clock, "b", "--days", "2", "--zone", "z", "--external", "--no-events")
    clock.set(5)
    first.launch()
    check("an expired daemon exits if its clock is synchronised", first.process.wait(30) == 78)
    down = first.kith("--socket", "a/kithd.sock", "status", code=3).stderr
    check("the status then names the expiry", "certificate has expired" in down and "--file" in down, down)
    for each in first, host:
        del each.env["SHIFT_SYNCED"]
        each.launch()
    check("otherwise it waits",
          until(lambda: all("certificate.waiting" in h.log.read_text() for h in (first, host))))
    host.install(first.kith("renew", "b", "--file").stdout)
    host.await_start()
    member = host.member("b")
    check("the signing log restores zone and rights",
          (member["zone"], member["rights"]) == ("z", ["query", "service", "external"]), member)
    clock.set(0)
    first.await_start()
    check("the daemon starts once the clock is right", first.ask("status")["self"]["name"] == "a")


def expired_embedded():
    """Follows AFTER AN EXPIRY in kith-recovery(7)."""
    clock = Clock("all")
    first = found(clock, "a")
    former = first.kith("admit", "app", "--days", "2").stdout
    clock.set(5)
    first.start()
    host, path = Host("app", clock), Path("app/cluster.join")
    path.parent.mkdir(0o700)
    path.touch(0o600)
    key = next(line for line in former.splitlines(True) if line.startswith("identity"))
    renewed = first.kith("renew", "app", "--file").stdout
    path.write_text(renewed.replace("127.0.0.1:1\n", first.listen + "\n") + key)
    if host.embed():
        check("an expired embedded member returns with its former key", until(lambda: first.sees(host)))


def embedded_clock_step():
    clock, wrong = Clock("all"), Clock("wrong")
    first = found(clock, "a", "--days", "400")
    first.start()
    first.kith("register", "web:80")
    host = Host("app", wrong)
    file = first.kith("admit", "app", "--days", "400").stdout
    host.install(file.replace("127.0.0.1:1\n", first.listen + "\n"))
    if not host.embed():
        return

    def events():
        return [line.strip() for line in host.log.read_text().splitlines()]

    until(lambda: "informed" in events())
    check("an embedded member is informed after the events of its view",
          {"a joined", "a added"} <= set(events()[:events().index("informed")]), events())
    until(lambda: first.member("app")["rtt_us"] is not None)
    wrong.set(550)
    check("a step of its clock ends that",
          until(lambda: any("no longer informed" in e for e in events())), events())
    wrong.set(0)
    check("and the right time restores it", until(lambda: events().count("informed") == 2), events())


def clock_step():
    """The host takes its peer's certificate for expired, and drops that peer."""
    clock, wrong = Clock("all"), Clock("wrong")
    first = found(clock, "a", "--days", "20")
    proxy = admitted(first, wrong, "proxy", "--days", "400")
    first.start()
    proxy.start(first)
    first.kith("register", "web:80")
    answers = set()

    def answer():
        reply = proxy.ask("services", "web")
        return reply["error"]["code"] if "error" in reply else sum(s["usable"] for s in reply["services"])

    until(lambda: answer() == 1)
    for days, awaited in (550, "not_ready"), (0, 1), (30, "not_ready"):
        wrong.set(days)
        until(lambda: answers.add(last := answer()) or last == awaited)
    proxy.stop(signal.SIGTERM)
    proxy.start(first)
    check("its snapshot does not make it ready", answer() == "not_ready")
    check("a clock that jumps ahead and back never empties an answer", answers <= {1, "not_ready"}, answers)


def step_is_no_reboot():
    clock, wrong = Clock("all"), Clock("wrong")
    first = found(clock, "a")
    second, epoch = admitted(first, wrong, "b"), Path("b/epoch")
    first.start()
    second.start(first)
    until(lambda: first.sees(second))
    started_s = epoch.stat().st_mtime
    wrong.set(0.75)
    until(lambda: epoch.stat().st_mtime > started_s + 0.7 * 86400)
    second.stop(signal.SIGKILL)
    until(lambda: not first.sees(second))
    second.start(first)
    until(lambda: "returned" in first.ask("why", "b"))
    returned = first.ask("why", "b")["returned"]
    check("a restart after a step of the clock is no reboot", returned["cause"] == "restarted", returned)


def restart_after_step():
    """The restart comes before the host has lost a member."""
    clock, wrong = Clock("all"), Clock("wrong")
    first = found(clock, "a")
    proxy = admitted(first, wrong, "proxy")
    first.start()
    proxy.start(first)
    proxy.kith("wait", "ready")
    wrong.set(10)
    proxy.ask("status")  # a turn, in which kithd notices the step
    proxy.stop(signal.SIGTERM)
    proxy.start(first)
    check("a snapshot with a wrong date makes no host ready", not proxy.ask("status")["sync"]["ready"])
    until(lambda: "seed_failed" in proxy.problems())
    wrong.set(0)
    check("the right time does", proxy.kith("wait", "ready", "--for", "30s"))
    check("and ends the seed's problem", until(lambda: "seed_failed" not in proxy.problems()))


def first_host_after_step():
    """Its only seed is itself, and its second start finds no member in the snapshot."""
    clock, wrong = Clock("all"), Clock("wrong")
    first = Host("a", wrong)
    first.kith("init", "prod", "--name", "a", "--state", "a", "--seed", first.listen)
    peer = admitted(first, clock, "b")
    first.start()
    peer.start()
    until(lambda: first.sees(peer) and first.ask("status")["age_ms"] is not None)
    wrong.set(10)
    for start in "first", "second":
        first.ask("status")
        first.stop(signal.SIGTERM)
        first.start()
        until(lambda: (s := first.ask("status")["sync"])["ready"] or "far ahead" in s["ready_message"])
        sync = first.ask("status")["sync"]
        check(f"the first host is not ready after its {start} restart", not sync["ready"], sync)


run(step_is_no_reboot, restart_after_step, first_host_after_step, renewer, storing, expired,
    expired_embedded, clock_step, embedded_clock_step)
