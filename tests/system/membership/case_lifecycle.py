#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Status, log and answers stay right while hosts flap, stop, return and miss a key change."""

import pathlib
import re

import harness  # noqa: F401
from datacenter import kith, problems, start
from lab import BOUND_S, becomes_true, check, run, scene, wait_for

QUICK = "[timing]\nprofile = local\n"


def reach(viewer, host, state):
    assert viewer.kith("wait", f"member {host.name} {state}", "--for", f"{BOUND_S}s")["ok"]


def resolves(host, service):
    return bool(host.run("dig", "+short", "@127.0.0.1", "-p", "5486", f"{service}.service.kith.internal"))


def removed_service(lab):
    viewer, owner = lab.hosts[:2]
    conf = pathlib.Path(owner.conf)
    owner.stop()
    conf.write_text(QUICK + "[service.old]\nport = 81\n")
    start(owner)
    wait_for(lambda: resolves(viewer, "old"), BOUND_S, "a configured service is listed")
    owner.stop()
    conf.write_text(QUICK)
    start(owner)
    wait_for(lambda: not resolves(viewer, "old"), 20, "it is withdrawn at a start without it")


def hosts_of(host, service):
    return [each["node"] for each in host.kith("services", service)["services"]]


def quarantine(lab):
    viewer, other, flapper = lab.hosts

    def logged(state):
        return re.findall(r"member\.(\w+) node=h3", viewer.log_tail(1000))[-1] == state

    flapper.kith("register", "web:80")
    for state in ("alive", "alive", "alive", "quarantined"):
        flapper.kill()
        wait_for(lambda: logged("failed"), BOUND_S, "the log ends on failed")
        start(flapper)
        wait_for(lambda: logged(state), BOUND_S, f"the log ends on {state}")
    wait_for(lambda: "self_quarantined" in problems(flapper), BOUND_S, "the host knows of its quarantine")
    wait_for(lambda: resolves(viewer, "web"), BOUND_S, "the only instance of its service stays in DNS")
    other.kith("register", "web:80")
    wait_for(lambda: hosts_of(viewer, "web") == ["h2"], BOUND_S, "until there is a preferred one")
    command = problems(flapper)["self_quarantined"]["hint"].split(": kith ")[1].split()
    for host in (viewer, other):
        host.kith(*command)
    wait_for(lambda: len(hosts_of(viewer, "web")) == 2, BOUND_S, "the suggested command brings it back")
    wait_for(lambda: not problems(flapper), BOUND_S, "and clears the host's status")


def missed_key(lab):
    away, *others = lab.hosts
    key = pathlib.Path(lab.directory.name, "new.key")
    key.touch(0o600)
    key.write_text(kith("key", "new"))
    old = kith("-p", "key", "list", "--state", away.state).split()[0]
    away.stop()
    for step in (["add", key], ["add", "--first", key], ["drop", old]):
        for host in others:
            kith("-s", host.socket, "key", *step, "--state", host.state)
    start(away)
    wait_for(lambda: "key_refused" in problems(away), BOUND_S, "a host that was away names its key")
    for command in re.findall(r"kith (key .*?) FILE", problems(away)["key_refused"]["hint"]):
        kith("-s", away.socket, *command.split(), key, "--state", away.state)
    lab.wait_all(BOUND_S, "the suggested command lets it in")


def announced_stops(lab):
    viewer, *others = lab.hosts
    for host in others:
        host.stop()
        start(host, "-o", "timing.restart-grace=1s")
        reach(viewer, host, "alive")
        host.stop()
    lab.wait_seen(others, "failed", BOUND_S, "two of three hosts announce a stop and stay away")
    check("the third is not isolated", not viewer.kith("status")["isolated"])


def ticket_limit(lab):
    seed, old, new = lab.hosts
    lab.admit([seed])
    start(seed)
    ticket = kith("-s", seed.socket, "ticket", "--max", "1", "-a", lab.authority)
    for host in (old, new):
        kith("join", "--ticket", "-", "--name", host.name, "--state", host.state, input=ticket)
    start(old)
    reach(seed, old, "alive")
    old.kill()
    reach(seed, old, "failed")
    start(new)
    reach(seed, new, "alive")
    start(old)
    wait_for(lambda: "ticket" in problems(old).get("seed_failed", {}).get("message", ""), BOUND_S,
             "a replaced host returns and learns that its ticket is full")
    assert becomes_true(lambda: seed.stats("drops.ticket_full") >= 4, BOUND_S) is not None
    check("it stays failed", seed.kith("why", old.name)["member"]["state"] == "failed")
    new.kith("leave")
    new.end()
    lab.wait_seen(old, "alive", BOUND_S, "it is admitted when there is room", by=[seed])


def forgotten_everywhere(lab):
    """The slow host gets the request while it still lists the dead one as alive."""
    dead, asked, prompt, slow = lab.hosts
    check("a live member is not forgotten", not asked.kith("forget", dead.name, "--everywhere")["ok"])
    kith("-s", asked.socket, "renew", prompt.name, "--no-events", "-a", lab.authority)
    slow.pause()
    lab.net.cut(dead)
    dead.kill()
    lab.wait_seen(dead, "failed", BOUND_S, by=[asked, prompt])
    check("a host without the right to send events refuses, and keeps it listed",
          "may not send events" in prompt.kith("forget", dead.name, "--everywhere")["error"]["message"]
          and dead.name in lab.views([prompt])[prompt])
    answer = asked.run("curl", "-sX", "DELETE", "--unix-socket", asked.socket + ".http",
                       f"http://kith/kith/v1/members/{dead.name}?everywhere=true")
    check("a dead one is, over HTTP", '"forgotten"' in answer, answer)
    slow.resume()
    wait_for(lambda: all(view and dead.name not in view for view in lab.views().values()), BOUND_S,
             "every host forgets it, also one that had not declared it failed")
    wait_for(lambda: all(host.kith("status")["state"] == "healthy" for host in lab.running()), BOUND_S,
             "and is healthy")
    lab.net.heal()
    start(dead)
    lab.wait_all(BOUND_S, "it rejoins if it lives")


run(scene([removed_service, quarantine, missed_key, announced_stops], hosts=3, conf=QUICK),
    scene([forgotten_everywhere], hosts=4, conf=QUICK),
    scene([ticket_limit], hosts=3, cluster=False, conf=QUICK))
