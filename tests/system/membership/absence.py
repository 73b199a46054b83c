#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""node.absence and a drain in a full mesh: their sources, and what the other members make of them."""

import json
import os
import signal
import urllib.parse
import urllib.request
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

USAGE, BAD = 2, 78
FAST = ("-o", "timing.profile=local", "-o", "timing.restart-grace=1s")
os.umask(0o077)


def first_host():
    clock = Clock("all")
    first = found(clock, "first")
    first.clock = clock
    first.http = first.listen.replace(":15", ":16")
    first.start(options=(*FAST, "-o", "http.listen=" + first.http))
    return first


def add(first, name, text, *words):
    host = Host(name, first.clock)
    host.install(text, *words)
    host.start(first, options=FAST)
    until(lambda: first.sees(host))
    return host


def declares(first, host, mode, claim):
    until(lambda: first.member(host.name).get("absence_mode") == mode)
    check(claim, True)


def get(host, path):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return opener.open(f"http://{host.http}{path}", timeout=30).read().decode()


def sources():
    first = first_host()
    for verb in ("admit", "x"), ("ticket",):
        said = first.kith(*verb, "--absence", "nap", code=USAGE).stderr
        check(f"{verb[0]} refuses an unknown value",
              "'nap' is unknown: use auto, failure or sleep" in said, said)
    check("without the flag, a file has no such line", "absence" not in first.kith("admit", "plain").stdout)
    check("and a member has no such key", "absence_mode" not in first.member("first"))
    text = first.kith("admit", "ann", "--absence", "sleep").stdout
    said = first.kith("join", "-", "--state", "x", stdin=text.replace("= sleep", "= sle"), code=BAD).stderr
    check("join refuses a damaged line", "absence: not auto, failure or sleep" in said, said)

    ann = add(first, "ann", text)
    declares(first, ann, "sleep", "the identity file gives the default")
    check("config show has that default",
          ann.kith("config", "show", "node.absence").stdout == "node.absence\tsleep\n")
    first.kith("join", "-", "--state", "indented", stdin=text.replace("\n", "\n  "))
    check("an indented file keeps the line",
          "# absence = sleep" in Path("indented/cluster.join").read_text())
    for value, mode in ("auto", None), ("failure", "failure"), (None, "sleep"):
        Path("none.conf").write_text(f"[node]\nabsence = {value}\n" if value else "")
        ann.kith("reload")
        declares(first, ann, mode, f"a reload applies node.absence = {value or 'unset'}")

    before = Path("ann/cluster.join").read_text()
    first.kith("renew", "ann", "--days", "900")
    first.kith("key", "rotate")
    check("a renewal and a rotation keep the line",
          before != (after := Path("ann/cluster.join").read_text()) and "# absence = sleep" in after)
    ann.stop(signal.SIGTERM)
    for days, force in ("1000", ()), ("1100", ("--force",)):
        ann.install(first.kith("renew", "ann", "--file", "--days", days).stdout, *force)
        check(f"and so does a file without it{', even by force' * len(force)}",
              "# absence = sleep" in Path("ann/cluster.join").read_text())


def tickets():
    first = first_host()
    shop = add(first, "shop", first.kith("ticket").stdout, "--name", "shop")
    for days, (words, mode) in enumerate([(("--absence", "failure"), "failure"), ((), "failure"),
                                          (("--absence", "auto"), None)], 1):
        first.clock.set(days / 10000)  # the date of a ticket has whole seconds
        shop.install(first.kith("ticket", "--ttl", f"{10 + days}d", *words).stdout)
        declares(first, shop, mode, f"a running host takes a ticket with {' '.join(words) or 'no flag'}")


def shutdowns():
    first = first_host()
    hosts = {mode: add(first, mode, first.kith("ticket", "--absence", mode).stdout, "--name", mode)
             for mode in ("auto", "failure", "sleep")}
    stopped = add(first, "stopped", first.kith("admit", "stopped", "--absence", "sleep").stdout)
    stopped.kith("register", "preview:80")
    first.kith("wait", "service preview>=1")
    for host in hosts.values():
        host.process.send_signal(signal.SIGPWR)
        until(lambda: "daemon.shutdown" in host.log.read_text())
    for host in *hosts.values(), stopped:
        host.stop(signal.SIGTERM)
    until(lambda: first.ask("status")["members"]["failed"] == 4)
    absences = [first.member(name)["absence"] for name in (*hosts, "stopped")]
    check("only an undeclared host of a ticket departs, and no sleeper is overdue",
          absences == ["departed", "offline", "offline", "offline"], absences)
    check("the status has only notes, and misses no service of a sleeper",
          set(first.problems()) == {"members_departed", "member_offline", "members_asleep"},
          first.problems())
    metrics = get(first, "/metrics").splitlines()
    check("no metric of an alert counts a sleeper",
          {"kith_members_offline 4", "kith_members_asleep 2", "kith_members_not_restarted 0",
           "kith_members_replaced 0", 'kith_members_absent{reason="overdue"} 0',
           'kith_members_absent{reason="offline"} 3'} <= set(metrics))
    check("a full mesh has no reach label", "reach" not in get(first, "/kith/v1/prometheus/members?port=1"))
    check("the plain list keeps the state failed", "asleep" not in first.kith("-p", "members").stdout)
    check("and the plain status its rows", "members.asleep" not in first.kith("-p", "status").stdout)
    for word, names in ("asleep", "sleep stopped"), ("offline", "failure"), ("departed", "auto"):
        rows = [row.split()[:2] for row in first.kith("members", "state=" + word).stdout.splitlines()[1:]]
        check(f"the state {word} is shown, and is a filter",
              rows == [[word, n] for n in names.split()], rows)
    for words, count in (("state=failed", 4), ("state!=failed", 1), ("state=a*", 1),
                         ("state contains ff", 0),
                         ("state matches ^[do]", 0), ("state=alive state=asleep", 3), ("state!=asleep", 3),
                         ("state=asleep,departed", 3), ("state=failed not state=asleep", 2),
                         ("state=overdue,replaced,unknown", 0)):
        total = json.loads(get(first, "/kith/v1/members?filter=" + urllib.parse.quote(words)))["total"]
        check(f"{words} selects {count}", total == count, total)
    check("the page says asleep without its script", get(first, "/").count("<td>asleep") == 2)


def maintenance():
    """Neither host has a service."""
    first = first_host()
    planned, lost = (add(first, name, first.kith("admit", name).stdout) for name in ("planned", "lost"))

    def shown(word):
        rows = first.kith("members", "state=" + word, code=None).stdout.splitlines()[1:]
        return [row.split()[1] for row in rows if row.startswith(word)]

    for verb, names in ("drain", ["planned"]), ("undrain", []), ("drain", ["planned"]):
        planned.kith(verb)
        until(lambda: shown("drained") == names)
    check("kith members shows a drain, and its end", True)
    planned.stop(signal.SIGTERM)
    planned.start(first, options=FAST)
    until(lambda: first.member("planned")["epoch"] == planned.member("planned")["epoch"])
    check("a drain outlasts a restart", shown("drained") == ["planned"])
    check("kith why shows it", "\n  drained " in first.kith("why", "planned").stdout)
    check("so does the page, without its script", "<td>drained<td>planned" in get(first, "/"))
    check("and HTTP", json.loads(get(first, "/kith/v1/members/planned"))["member"]["drained"])
    check("the plain list keeps the state alive", "drained" not in first.kith("-p", "members").stdout)

    for host in planned, lost:
        host.process.send_signal(signal.SIGPWR)
        until(lambda: "daemon.shutdown" in host.log.read_text())
        host.stop(signal.SIGTERM)
    until(lambda: shown("offline") == ["lost", "planned"])
    check("a shutdown alone is no drain", "drained" not in first.member("lost"))
    check("no hint says to revoke a host that may be rebooting",
          "kith revoke" not in first.kith("status").stdout + first.log.read_text())
    first.stop(signal.SIGTERM)
    first.clock.set(16 / 24 / 60)
    first.start(options=(*FAST, "-o", "http.listen=" + first.http))
    check("after 15 minutes, only the undrained host is overdue",
          (shown("overdue"), shown("offline")) == (["lost"], ["planned"]), first.kith("members").stdout)
    check("the fleet is degraded", "degraded: lost " in first.kith("status", "--all", code=1).stdout)
    check("the metrics agree", 'kith_members_absent{reason="overdue"} 1\n' in get(first, "/metrics"))
    hints = [first.ask("why", name)["hint"] for name in ("lost", "planned")]
    check("only that host gets the hint kith revoke",
          ["kith revoke" in hint for hint in hints] == [True, False], hints)


def timed_drain():
    first = first_host()
    brief = add(first, "brief", first.kith("admit", "brief").stdout)
    brief.kith("drain", "--duration", "1h", "--reason", "new disk")
    until(lambda: first.member("brief").get("drained"))
    end = first.member("brief")["drained_until"].replace(".000", "")
    rows = [row.split() for row in first.kith("members", "brief").stdout.splitlines()]
    check("kith members shows the end of another host's drain",
          [row[-1] for row in rows] == ["DRAINED-UNTIL", end], rows)
    check("the plain list keeps its columns", end not in first.kith("-p", "members").stdout)
    said = first.kith("why", "brief").stdout
    check("kith why adds the reason", f"drain ends    {end}\n  drain reason  new disk\n" in said, said)
    brief.stop(signal.SIGTERM)
    until(lambda: first.member("brief").get("absence") == "offline")
    first.stop(signal.SIGTERM)
    first.clock.set(61 / 24 / 60)
    first.start(options=FAST)
    check("after that end, the absent host is overdue", "member_overdue" in first.problems())
    said = first.kith("why", "brief", code=None).stdout
    check("and kith why shows the end as past",
          f"drain ended   {end}" in said and "undrain" not in said, said)
    said = first.kith("members", "role=web", code=2).stderr
    check("a filter on an unknown field gets the spelling of a tag", "write tag:role=web, or" in said, said)
    first.kith("forget", "brief")
    until(lambda: "reaped" in first.kith("-p", "history").stdout)
    said = first.kith("history").stdout
    check("the history calls it forgotten, except to scripts",
          "forgotten" in said and "reaped" not in said, said)


def embedded():
    first = first_host()
    app = Host("app", first.clock)
    app.install(first.kith("admit", "app", "--absence", "sleep", "--seed", first.listen).stdout)
    if app.embed():
        declares(first, app, "sleep", "an embedded member follows its identity file")
        path = Path("app/cluster.join")
        Path("new.join").write_text(path.read_text().replace("= sleep", "= failure"))
        Path("new.join").replace(path)
        declares(first, app, "failure", "also while it runs")


run(sources, tickets, shutdowns, maintenance, timed_drain, embedded)
