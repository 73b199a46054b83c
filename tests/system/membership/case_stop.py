#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A restart of kithd changes no answer; a shutdown or a failed last check does."""

import pathlib
import signal

import harness  # noqa: F401
from datacenter import start
from lab import BOUND_S, KITH, check, run, say, scene, wait_for

# Each check runs once at the start, and a routine failure would not count.
SERVICE = "[service.{}]\n{}\ncheck.interval = 1h\ncheck.timeout = 1h\ncheck.failures = 9\n"


def states(viewer):
    return {s["name"]: "drained" if s["maintenance"] else s["health"]
            for s in viewer.kith("services", "--all")["services"]}


def expect(viewer, claim, **wanted):
    if wait_for(lambda: states(viewer) == wanted, 20, claim) is None:
        say(states(viewer))


def set_up(lab):
    viewer, owner = lab.hosts
    if not lab.members:
        lab.admit([viewer])
        admit = owner.run(KITH, "admit", owner.name, "--external", "--authority", lab.authority)
        owner.run(KITH, "join", "-", "--state", owner.state, input=admit)
        owner.conf = owner.state + ".conf"
        lab.members = [viewer]
        start(viewer)
    return viewer, owner


def last_checks(lab):
    viewer, owner = set_up(lab)
    stopping = pathlib.Path(owner.state + ".stopping")
    at_stop = {"good": "true", "gone": "exit 2", "slow": "sleep 100", "killed": "kill $$",
               "child": "sh -c 'kill $$'; exit $?", "supervisor": "kill -9 $PPID"}
    conf = "[checks]\nexec = yes\n"
    for name, command in at_stop.items():
        conf += SERVICE.format(name, f"check.exec = if test -e {stopping}; then {command}; fi")
    conf += SERVICE.format("far", f"check.exec = test ! -e {stopping} || exit 2\nexternal = yes\n"
                                  "address = 192.0.2.7\nport = 443")
    pathlib.Path(owner.conf).write_text(conf)
    passing = dict.fromkeys([*at_stop, "far"], "passing")
    start(owner)
    expect(viewer, "all checks pass", **passing)
    stopping.touch()
    check("kithd stops although a check hangs", owner.stop() == 0)
    lab.wait_seen(owner, "restarting", BOUND_S, "it announces a restart")
    expect(viewer, "only the local service that failed its check is out", **{**passing, "gone": "critical"})


def shutdown(lab):
    viewer, owner = set_up(lab)
    pathlib.Path(owner.conf).write_text("[service.web]\nport = 80\n")
    start(owner)
    owner.kith("register", "api:81")
    owner.kith("register", "held:82")
    owner.kith("register", "beat:83", "--check-ttl", "1h")
    owner.kith("check", "beat", "pass")
    usual = dict.fromkeys(["web", "api", "beat", "held"], "passing")
    expect(viewer, "services are configured and registered", **usual)
    owner.kith("drain", "held")
    usual["held"] = "drained"
    owner.process.send_signal(signal.SIGPWR)
    expect(viewer, "SIGPWR withdraws them", **dict.fromkeys(usual, "drained"))
    owner.kith("register", "late:84")
    usual["late"] = "passing"
    check("kithd still answers, and drains a new service", states(owner) == dict.fromkeys(usual, "drained"))
    owner.stop()
    lab.wait_seen(owner, "restarting", BOUND_S, "SIGTERM still announces a restart")
    start(owner)
    usual["beat"] = "critical"
    expect(viewer, "they return with the operator's drain, and without old check results", **usual)


if __name__ == "__main__":
    run(scene([last_checks, shutdown], hosts=2, families="4", cluster=False))
