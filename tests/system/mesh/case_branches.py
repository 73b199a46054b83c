#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Laptops sleep and shops fail, and each host reports what matters to it."""

import json
import subprocess

import harness  # noqa: F401
from branches import branches_scene, company, expect, sample, targets, wait_healthy
from lab import BOUND_S, KITH, check, run, until, wait_for


def reverse_lookups(lab):
    def name(host, address):
        reverse = ".".join(reversed(address.split("."))) + ".in-addr.arpa."
        return "".join(line.split()[-1].split(".")[0]
                       for line in host.command("-p", "dns", reverse, "PTR").stdout.splitlines())

    for viewer in lab.boxes:
        near = [box for box in lab.boxes if box.site is viewer.site]
        until(lambda: "pending" not in viewer.command("members").stdout)
        expect(f"{viewer.name} resolves the addresses of its shop to its shop's boxes",
               [name(viewer, box.address()) for box in near], [box.name for box in near])
    expect("a hub names no box for an address of both shops", name(lab.hubs[0], lab.boxes[0].address()), "")


def failing_check(lab):
    def checks(path):
        return [(c["Node"], c["CheckID"], c["Output"]) for c in json.loads(hub.get("/v1/health/" + path))]

    def last_change():
        return json.loads(hub.get("/kith/v1/changes?from=0"))["changes"][-1].get("reason")

    def count(state):
        return sample(hub, f'kith_branch_instances{{service="printer",state="{state}"}}')

    hub, box, stranger = lab.hubs[0], lab.boxes[0], lab.boxes[2]
    until(lambda: sample(hub, 'kith_services{state="doubtful"}') == len(lab.boxes))
    expect("passing instances in the shops are no critical checks", checks("state/critical"), [])
    box.kith("check", "printer", "fail", "-m", "paper jam")
    wait_for(lambda: count("critical") == 1, BOUND_S, "a hub's metrics name the critical service")
    expect("and count its instance", sample(hub, 'kith_services{state="critical"}'), 1)
    for path in "state/critical", "checks/printer":
        expect(f"{path} has the check", checks(path), [(box.name, "service:printer", "paper jam")])
    expect("the instances stay out of the answers", json.loads(hub.get("/v1/health/service/printer")), [])
    check("the history has the note", "critical: paper jam" in hub.command("history", "printer").stdout)
    expect("a watch gets the reason", last_change(), "critical")
    expect("the hub misses no service", hub.problems(), set())
    check("only the hubs export those series", "kith_branch_instances{" not in stranger.get("/metrics"))
    until(lambda: "paper jam" in json.dumps(stranger.kith("services", "printer", "--all")))
    expect("another shop lists no such check", json.loads(stranger.get("/v1/health/state/critical")), [])
    expect("and counts none", sample(stranger, 'kith_services{state="critical"}'), 0)

    box.kith("check", "printer", "warn", "-m", "toner")
    wait_for(lambda: checks("state/warning") == [(box.name, "service:printer", "toner")], BOUND_S,
             "a warning is listed as one")
    box.kith("check", "printer", "pass")
    for each in lab.boxes:
        each.kith("drain", "printer")
    wait_for(lambda: count("drained") == len(lab.boxes), BOUND_S, "a hub counts the drains")
    expect("a watch gets that reason too", last_change(), "drained")
    expect("and the hub misses a service that works nowhere", hub.problems(),
           {("service_unavailable", None, True)})
    for each in lab.boxes:
        each.kith("undrain", "printer")
        each.kith("check", "printer", "pass")
    wait_for(lambda: count("drained") is None and not checks("state/critical"), BOUND_S, "all that ends")


def crashed_program(lab):
    """A host names only its oldest crash, so any earlier end that counted as one would hide the last."""
    def start(host, name):
        program = host.spawn(KITH, "-q", "-s", host.socket, "run", "--service", name, "--", "sh", "-c",
                             'trap "exit 3" TERM; while read -r line; do eval "$line"; done',
                             stdin=subprocess.PIPE, text=True)
        until(lambda: any(s["self"] for s in host.kith("services", name, "--all").get("services", [])))
        return program

    def end(program, command):
        program.communicate(command + "\n", timeout=BOUND_S)
        return program.returncode

    def crashes():
        return [line for line in hub.get("/metrics").splitlines() if line.startswith("kith_branch_crashes")]

    def reported(name):
        return [e["reason"] for e in box.kith("history", name)["history"] if e["event"] == "deregister"]

    hub, box, laptop = lab.hubs[0], lab.boxes[0], lab.laptops[0]
    end(start(laptop, "preview"), "exit 1")
    end(start(box, "job"), "exit 0")
    end(start(box, "ended"), "trap - TERM; kill $$")
    stopped = start(box, "stopped")
    stopped.terminate()
    expect("a program fails during its stop", stopped.wait(BOUND_S), 3)
    expect("the history calls none of these ends a crash",
           [entry for name in ("job", "ended", "stopped") for entry in reported(name)], [])
    drained = start(box, "drained")
    box.kith("drain", "drained")
    end(drained, "exit 1")
    end(start(box, "restarted"), "exit 1")
    successor = start(box, "restarted")
    for each in box, lab.boxes[2]:
        expect("kith run passes on the status of a crash", end(start(each, "till"), "kill -9 $$"), 137)
    expect("the history has it", reported("till"), ["exit_status=137"])
    wait_for(lambda: crashes() == ['kith_branch_crashes{service="till"} 2'], BOUND_S,
             "a hub counts only the two crashes that last")
    expect("and names their hosts", {m["name"] for m in hub.kith("members", "tag:kith-crashed")["members"]},
           {box.name, lab.boxes[2].name})
    end(successor, "exit 0")
    end(start(box, "till"), "exit 0")
    lab.boxes[2].kith("tag", "set", "k=v")
    lab.boxes[2].stop()
    lab.boxes[2].start()
    wait_for(lambda: not crashes(), BOUND_S, "a new instance ends a crash, and so does a restart of kithd")
    lab.wait_all(BOUND_S, "all are alive again")
    assert lab.boxes[2].kith("wait", "ready", "--for", f"{BOUND_S}s")["ok"]


def night(lab):
    """The laptops are more than a third of the members."""
    hub, awake = lab.hubs[0], lab.hubs + lab.boxes
    lost, *sleepers = lab.laptops

    def key(host):
        return host.command("-p", "key", "list", "--state", host.state).stdout.split()[0]

    for laptop in lab.laptops:
        laptop.close_lid()
    expect("status --all excuses laptops that have only just closed", hub.verdict("--all"), "healthy")
    lab.wait_seen(lab.laptops, "failed", BOUND_S, "all notice that the laptops are away", by=awake)
    expect("all stay healthy", {host.verdict() for host in awake} | {hub.verdict("--all")}, {"healthy"})
    expect("with one note", hub.problems(), {("members_asleep", None, True)})
    expect("the list has the declaration", [hub.member(lost)[k] for k in ("absence", "absence_mode")],
           ["offline", "sleep"])
    expect("the table shows it", hub.command("members").stdout.count("asleep"), len(lab.laptops))
    check("and so does the status", "6 alive, 4 asleep\n" in hub.command("status").stdout)
    expect("kith why has no cure", hub.kith("why", lost.name)["verdict"], "asleep")
    expect("the metrics excuse them",
           [sample(hub, "kith_members_" + name)
            for name in ("offline", "asleep", "replaced", 'absent{reason="offline"}')], [4, 4, 0, 4])
    expect("they are no targets", set(targets(hub)), {host.name for host in awake})

    former = key(hub)
    hub.succeeds("a revocation goes ahead", "revoke", lost.name, "-a", lab.authority)
    hub.succeeds("and so does a rotation", "key", "rotate", "-a", lab.authority)
    for laptop in lab.laptops:
        laptop.open_lid()
    wait_for(lambda: all(key(laptop) == key(hub) != former for laptop in sleepers), BOUND_S,
             "the laptops get the new key when they wake")
    wait_for(lambda: all(laptop.member(lost).get("state") in (None, "left") for laptop in sleepers),
             BOUND_S, "and the revocation")
    expect("the revoked laptop gets no key", key(lost), former)
    lost.kill()
    lab.members = [host for host in lab.hosts if host is not lost]
    lab.wait_all(BOUND_S, "the others are back")
    wait_healthy(lab)


def dead_box(lab):
    hub, (dead, neighbour, stranger, _) = lab.hubs[0], lab.boxes
    dead.lose_power()
    lab.wait_seen(dead, "failed", BOUND_S, "all notice a dead box")
    for host, who, is_note in (hub, "a hub", False), (neighbour, "its shop", False), \
            (stranger, "another shop", True), (lab.laptops[-1], "a laptop", True):
        expect(f"it is a {'note' if is_note else 'fault'} for {who}, which misses no service",
               host.problems(), {("member_failed", dead.name, is_note)})
    expect("the other shop is healthy", stranger.verdict(), "healthy")
    for host in hub, stranger:
        fleet = host.kith("status", "--all")
        expect(f"status --all on {host.name} blames only the box", (fleet["state"], fleet["message"]),
               ("degraded", f"{dead.name} failed"))
        check("and no member repeats it",
              all("member_failed" not in g["own_problems"] + g["own_notes"] for g in fleet["groups"]),
              fleet)
    neighbour.stop()
    neighbour.start()
    neighbour.succeeds("the other box of its shop restarts", "wait", "ready")
    expect("and still reports the fault", neighbour.problems(), {("member_failed", dead.name, False)})
    expect("Prometheus gets no path to it", targets(hub)[dead.name], "none")
    dead.regain_power()


def carrier_outage(lab):
    """The dead are more than a third of the members."""
    hub, laptop = lab.hubs[0], lab.laptops[-1]
    for box in lab.boxes:
        box.lose_power()
    lab.wait_seen(lab.boxes, "failed", BOUND_S, "all notice the dead shops")
    wait_for(lambda: hub.verdict() == "isolated", BOUND_S, "a hub may be cut off")
    expect("a branch that reaches its hubs is not", laptop.verdict(), "healthy")
    for box in lab.boxes:
        box.regain_power()


def dead_hub(lab):
    survivor, dead = lab.hubs
    until(lambda: targets(survivor)[dead.name] == "direct")
    dead.lose_power()
    lab.wait_seen(dead, "failed", BOUND_S, "all notice a dead hub")
    expect("it degrades every host", {host.verdict() for host in lab.running()}, {"degraded"})
    expect("and stays a target", targets(survivor)[dead.name], "direct")


run(branches_scene([company, reverse_lookups, failing_check, crashed_program, night, dead_box,
                    carrier_outage, dead_hub]))
