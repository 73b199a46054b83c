#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The status, the fleet status, the metrics and Prometheus's targets agree about each absence.
Readers may ask the fleet, and the history names its callers and its limits."""

import http.client
import json
import os
import re
import signal
import socket

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

QUICK = ("-o", "timing.profile=local", "-o", "timing.restart-grace=1s")


def read(host, path):
    """Asks as a browser does, which may only read."""
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect(host.env["KITH_SOCKET"] + ".http")
        connection.request("GET", path, headers={"Sec-Fetch-Site": "same-origin"})
        return connection.getresponse().read().decode()


def targets(host, route):
    labels = [target["labels"] for target in json.loads(read(host, "/kith/v1/prometheus/" + route))]
    return {label["__meta_kith_node"]: label.get("__meta_kith_absence") for label in labels}


def absences(host):
    return {m["name"]: m.get("absence") for m in host.ask("members")["members"] if m["state"] == "failed"}


def shut_down(host):
    host.process.send_signal(signal.SIGPWR)
    until(lambda: "daemon.shutdown" in host.log.read_text())
    host.stop(signal.SIGTERM)


def each_absence():
    clock = Clock("all")
    first = found(clock, "first")
    first.start(options=QUICK)
    first.kith("authority", "pool", "web")

    def add(name, *issue):
        host = Host(name, clock)
        host.install(first.kith(*issue or ("admit", name)).stdout, *("-n", name) * bool(issue))
        host.start(first, options=QUICK)
        host.kith("register", name, "--port", "80")
        first.kith("wait", f"service {name}>=1")
        return host

    def survey():
        done = first.kith("status", "--all", code=None)
        return f"{done.returncode} {done.stdout}"

    drained, off, typo1, typo2, crashed = map(add, ("drained", "off", "typo1", "typo2", "crashed"))
    scaled = add("scaled", "ticket", "-a", "web.pool")
    check("a fresh host of a pool notes no expiry", "certificate_expires" not in scaled.problems())
    drained.kith("drain")
    drained.stop(signal.SIGTERM)
    shut_down(off)
    shut_down(scaled)
    wanted = {"drained": "offline", "off": "offline", "scaled": "departed"}
    until(lambda: len(absences(first)) == 3)
    check("a departure needs no cure", first.ask("why", "scaled")["hint"] == "")
    check("the history tells a shutdown from a restart",
          ["reboot" in first.kith("history", name).stdout for name in ("off", "drained")] == [True, False])
    check("the service of a departed host is not missed", "scaled" not in first.kith("status").stdout)
    first.stop(signal.SIGTERM)
    first.start(options=QUICK)
    late = add("late")
    until(lambda: all(host.ask("status")["state"] == "healthy" for host in (first, late)))
    said = survey()
    check("planned absences are no fault, even for a newcomer or after a restart",
          said.startswith("0 healthy: 5 of 7 "), said)

    typo1.stop(signal.SIGTERM)
    typo2.stop(signal.SIGTERM)
    wanted.update(typo1="overdue", typo2="overdue")
    until(lambda: first.sees(typo1, "failed") and first.sees(typo2, "failed"))
    said = survey()
    check("an overdue restart is a fault",
          said.startswith("1 degraded: typo1 and 1 more failed to restart; 3 of 7 "), said)
    check("its cause appears once", said.count("member_overdue") == 1, said)
    check("the local status agrees", first.ask("status")["message"] == "2 members failed to restart")

    crashed.stop()
    wanted.update(crashed="failed")
    until(lambda: first.sees(crashed, "failed"))
    said = survey()
    check("a crashed member comes first, and its peers count as healthy",
          said.startswith("1 degraded: crashed failed; 2 of 7 ") and "MEMBERS\nfailed " in said, said)
    check("the member list has each reason", absences(first) == wanted, absences(first))
    metrics = read(first, "/metrics")
    check("so have the metrics", all(f"\nkith_members_{line}\n" in metrics for line in (
        'absent{reason="failed"} 1', 'absent{reason="overdue"} 2', 'absent{reason="offline"} 2',
        'absent{reason="departed"} 1', "offline 5", "not_restarted 3", "replaced 0")))
    del wanted["scaled"]
    check("the targets omit a departed host",
          targets(first, "members?port=1") == dict(wanted, first=None, late=None))
    check("and its services", targets(first, "services") == dict(wanted, late=None))

    # Only the asking host forgets, so its own view cannot explain the other host's problems.
    for name in "typo1", "typo2", "crashed":
        until(lambda: name in absences(late))
        first.kith("forget", name)
    said = survey()
    check("a failure that only another host sees is a fault", said.startswith("1 degraded: late "), said)


def reinstalled():
    clock = Clock("all")
    first = found(clock, "first")
    first.start(options=QUICK)

    def add(name, directory):
        host = Host(directory, clock)
        host.install(first.kith("admit", name).stdout)
        host.start(first, options=QUICK)
        first.kith("wait", f"member {name} alive")
        return host

    for host in [add(name, name) for name in "ab"]:
        host.stop()
    until(lambda: len(absences(first)) == 2)
    add("c", "c")
    check("a host with another name explains no failure", first.ask("status")["state"] == "isolated")
    successor = add("a", "new-a")
    status = first.ask("status")
    check("replaced members isolate nobody",
          status["state"] != "isolated" and not status["isolated"], status)
    check("nor do they prevent a rotation", first.ask("key", "rotate")["confirmed"] == 3)
    successor.kith("leave")
    first.kith("wait", "members==2")
    check("a member stays replaced after its successor has left",
          absences(first) == {"a": "replaced", "b": "failed"}, absences(first))


def crashing_container():
    clock = Clock("all")
    first = found(clock, "first")
    first.start(options=QUICK)
    first.kith("register", "web:80")
    ticket = first.kith("ticket").stdout

    def add(name):
        host = Host(name, clock)
        host.install(ticket, "-n", name)
        host.start(first, options=QUICK)
        host.kith("wait", "ready")
        until(lambda: first.sees(host))
        return host

    peer = add("peer")
    for life in range(4):
        add(f"job{life}").stop()
    until(lambda: len(absences(first)) == len(absences(peer)) == 4)
    status = first.ask("status")
    check("the crashes of one container isolate nobody",
          status["state"] == "degraded" and not status["isolated"], status)
    check("the log and the history agree",
          "isolated" not in first.log.read_text() + first.kith("history").stdout)
    late = add("late")
    until(lambda: len(absences(late)) == 4)
    records = late.log.read_text() + late.kith("history").stdout
    check("a newcomer records the live members, and not the dead",
          "node=peer" in records and "job" not in records and "isolated" not in records, records)
    check("a deployment goes on", first.ask("undrain", "--wait", "--for", "0s")["ok"])
    check("so does a rotation", first.ask("key", "rotate").get("confirmed") == 3)
    peer.stop()
    check("the newcomer logs a later failure",
          until(lambda: re.search("member.failed.*node=peer", late.log.read_text())))
    late.stop()
    check("a host without peers is still isolated", until(lambda: first.ask("status")["isolated"]))
    check("and logs that", until(lambda: "node.isolated" in first.log.read_text()))


def reported_dead():
    clock = Clock("all")
    first = found(clock, "first")
    first.start(options=QUICK)
    paused, late = Host("paused", clock), Host("late", clock)
    for host in paused, late:
        host.install(first.kith("ticket").stdout, "-n", host.name)
    paused.start(first, options=QUICK)
    until(lambda: first.sees(paused))
    paused.process.send_signal(signal.SIGSTOP)
    until(lambda: first.sees(paused, "failed"))
    late.start(first)
    until(lambda: late.member("paused"))
    paused.process.send_signal(signal.SIGCONT)
    check("a newcomer logs the join of a member that was reported dead, once it answers",
          until(lambda: re.search("member.joined.*node=paused", late.log.read_text())))
    check("and its history has the join",
          until(lambda: re.search("paused.*joined|joined.*paused", late.kith("history").stdout)))


def readers():
    first = found(Clock("all"), "first")
    first.start()

    def is_drained(answer):
        return "host_drained" in answer["groups"][0]["notes"]

    check("a reader may ask the fleet", not is_drained(json.loads(read(first, "/kith/v1/fleet"))))
    first.kith("drain")
    again = json.loads(read(first, "/kith/v1/fleet"))
    check("it then gets the same answers, with their age",
          not is_drained(again) and again["survey_age_ms"] > 0, again)
    check("an operator gets new answers", is_drained(first.ask("status", "--all")))
    first.kith("undrain")
    check("later, the reader does too",
          until(lambda: not is_drained(json.loads(read(first, "/kith/v1/fleet")))))


def history():
    clock = Clock("all")
    first = found(clock, "first")
    first.start(options=("-o", "history.max-kib=4"))
    first.env["SUDO_USER"] = "alice"
    first.kith("drain")
    said = first.kith("history", "--since", "1h")
    check("only root can name a sudo user", ("sudo:alice/rpc" in said.stdout) == (os.getuid() == 0), said)
    check("a short history says where it begins",
          "begins only" in said.stderr and "max-kib" not in said.stderr)
    clock.set(0.1)
    first.kith("undrain")
    check("a long one does not", first.kith("history", "--since", "1h").stderr == "")
    for port in range(1, 25):
        first.kith("register", f"web-{port}:{port}")
    check("dropped churn is reported", "max-kib" in first.kith("history", "--since", "1d").stderr)


def ending_ticket():
    clock = Clock("all")
    first, late = found(clock, "first"), Host("late", clock)
    ticket = first.kith("ticket", "--ttl", "90d").stdout

    def is_near(kind):
        return f'kith_expiry_near{{kind="{kind}"}} 1' in read(first, "/metrics")

    clock.set(75)
    first.start(options=QUICK)
    brief, weekly = Host("brief", clock), Host("weekly", clock)
    brief.install(first.kith("admit", "brief", "--days", "2").stdout)
    weekly.install(first.kith("ticket", "--name", "weekly").stdout, "-n", "weekly")
    late.install(ticket, "-n", "late")
    for host in brief, weekly, late:
        host.start(first, options=QUICK)
        until(lambda: first.sees(host))
    check("fresh short credentials are not near their end",
          not is_near("certificate") and not is_near("ticket"))
    clock.set(76.75)
    check("a certificate is near its end in its last quarter", is_near("certificate"))
    check("and a 90-day ticket two weeks before, although another ticket ends earlier", is_near("ticket"))
    check("the status names that ticket", "ticket" in first.problems()["authority_expires"]["message"])
    clock.set(83.5)
    check("a host that joined late is degraded for its ticket's last week",
          not late.problems()["certificate_expires"]["note"], late.problems())


run(each_absence, reinstalled, crashing_container, reported_dead, readers, history, ending_ticket)
