#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the recipes of kith-peers(7) with the real programs, on dual-stack hosts in three zones.

Every situation must end in one cluster, which has all hosts and everything that was stored before.
No start script may exit. Arguments select runs, such as etcd_staggered.
"""

import contextlib
import re
import shutil
import statistics
import threading
import time

from harness import becomes_true, check, say
from addresses.programs import Failed, member_name
from lab import BOUND_S, Net, run, scene
from networks.answers import A, resolve
from networks.job import command
from networks.wiring import isolate
from peer_hosts import CONF, Peer, cut_power
from peer_programs import Etcd, Nats, Postgres, Rabbit, Redis, UpgradedPostgres

FORMING_S = 240
PROMOTIONS = 10
LOOKUP_GAP_S = 0.01
WRITES_BESIDE_STALE = 50


class Cluster:
    def __init__(self, lab, program):
        self.lab, self.program, self.words = lab, program, set()
        *self.hosts, self.spare = lab.hosts
        self.is_founded = False
        lab.admit(lab.hosts, [host.seed() for host in self.hosts], zones=dict(zip(lab.hosts, "abca")))
        program.install(lab.hosts)

    def launch(self, host, *arguments):
        if host is self.hosts[0] and not self.is_founded:
            self.program.found(host)
            arguments, self.is_founded = self.program.founder_arguments, True
        host.environment["N"] = str(len(self.hosts))
        host.launch(self.program.script, *arguments)

    def start(self, hosts):
        for host in hosts:
            host.boot()
            self.launch(host)

    def retry(self, action):
        """Repeats the action until it no longer raises Failed."""
        errors = []

        def succeeds():
            for host in self.hosts:
                assert host.script is None or host.script.poll() is None, f"{host.name}'s script has ended"
            try:
                action()
            except Failed as error:
                errors.append(error)
                return False
            return True

        assert becomes_true(succeeds, FORMING_S, gap_s=0.5) is not None, errors[-1]

    def wait(self, hosts, condition):
        def holds():
            if lacking := [host.name for host in hosts if not host.has(condition)]:
                raise Failed(f"{lacking} do not see {condition}")

        self.retry(holds)

    def is_healthy(self, host):
        return any(row["self"] and row["health"] == "passing"
                   for row in host.kith("services", self.program.service, "--all").get("services", []))

    def store(self, hosts):
        """Waits until these hosts pass their checks, and stores a new word through the last one."""
        def store():
            if sick := [host.name for host in hosts if not self.is_healthy(host)]:
                raise Failed(f"{sick} fail their checks")
            self.program.store(hosts[-1], word)

        word = f"word{len(self.words)}"
        self.retry(store)
        self.words.add(word)

    def claim_one(self, situation):
        def agrees():
            views = {self.program.view(host) for host in self.hosts}
            if [size for _, size in views] != [len(self.hosts)]:
                raise Failed(f"the hosts see {views}")
            for host in self.hosts:
                if lost := self.words - set(self.program.words(host)):
                    raise Failed(f"{host.name} lacks {lost}")

        self.store(self.hosts)
        self.retry(agrees)
        check(f"{self.program.section}: one cluster of {len(self.hosts)} after {situation}", True)


def grow(cluster):
    program, newcomer, (first, drained, _) = cluster.program, cluster.spare, cluster.hosts
    command(drained, "drain")
    newcomer.boot()
    cluster.wait([newcomer], f"service {program.service}==2")
    cluster.retry(lambda: program.announce(first, newcomer))
    cluster.hosts.append(newcomer)
    cluster.launch(newcomer, *program.newcomer_arguments)
    cluster.store([first, newcomer])
    command(drained, "undrain")
    cluster.claim_one("growth beside a drained host")


def change_primary(cluster, old, new):
    demote, promote = cluster.program.commands
    old.sh(demote)
    check("a demoted primary no longer finds itself under the name",
          old.has("service pg==0 where tag=primary"))
    old.script.wait(BOUND_S)
    new.sh(promote)
    cluster.launch(old)
    cluster.claim_one("a change of primary")


def life(cluster):
    """Begins with kithd and the program starting at once on all hosts."""
    has_primary = isinstance(cluster.program, Postgres)
    first, _, third = cluster.hosts
    cluster.start(cluster.hosts)
    cluster.claim_one("a cold start")
    grow(cluster)
    if has_primary:
        change_primary(cluster, first, third)
    cut_power(cluster.hosts)
    cluster.start(cluster.hosts)
    cluster.claim_one("a power cut of all hosts")
    if has_primary:
        check("the name stays with the new primary", cluster.program.view(first)[0] == member_name(third))


@contextlib.contextmanager
def looking_up(host, names):
    """Yields a list that grows by (time, {name: addresses}) every LOOKUP_GAP_S."""
    def look():
        while not is_over.wait(LOOKUP_GAP_S):
            answers.append((time.monotonic(), {name: resolve(host, name, A)[name] for name in names}))

    answers, is_over, thread = [], threading.Event(), threading.Thread(target=look)
    thread.start()
    try:
        yield answers
    finally:
        is_over.set()
        thread.join()


def promote(cluster, old, new, waits):
    """Returns, for each name, the seconds that a third host named the stopped primary, and named two."""
    def seconds(holds):
        return sum(end - at for (at, answer), (end, _) in zip(answers, answers[1:]) if holds(at, answer))

    program, watcher = cluster.program, cluster.hosts[2]
    names, (demote, promotion) = (program.PRIMARY, program.FORMER), program.commands
    stop, wait = demote.split("&&\n")
    with looking_up(watcher, names) as answers:
        old.sh(stop)
        stopped = time.monotonic()
        if waits:
            old.sh(wait)
        new.sh(promotion)
        assert becomes_true(lambda: answers[-1][1] == dict.fromkeys(names, [new.address()]),
                            FORMING_S) is not None, answers[-1]
    old.script.wait(BOUND_S)
    cluster.launch(old)
    cluster.claim_one("a promotion" if waits else "a promotion without the wait")
    return {name: (seconds(lambda at, answer: at >= stopped and old.address() in answer[name]),
                   seconds(lambda _, answer: len(answer[name]) > 1)) for name in names}


def promotions(cluster):
    """The page's steps, and the same without their wait, as a failover manager would take them."""
    old, new, third = cluster.hosts
    cluster.start(cluster.hosts)
    cluster.claim_one("a cold start")
    for waits in True, False:
        trials = []
        for _ in range(PROMOTIONS):
            trials.append(promote(cluster, old, new, waits))
            old, new = new, old
        for name in trials[0]:
            stale, both = (f"{statistics.median(times):.2f} s ({max(times):.2f})"
                           for times in zip(*(trial[name] for trial in trials)))
            say(f"{name}, {'with' if waits else 'without'} the wait: old primary {stale}, two {both}")
        if waits:
            check("the page's steps never name two primaries",
                  not any(trial[cluster.program.PRIMARY][1] for trial in trials))
    failing = [row["service"] for row in third.kith("check")["checks"]
               if row["health"] != "passing" and not row.get("tag")]
    check("only the former recipe fails a check on a standby", failing == ["pg-primary"], failing)


def fail_over(cluster, old, new):
    """The standby is promoted at once. The old primary then reboots, and later becomes a standby."""
    def is_degraded():
        return any(problem["code"] == "role_superseded" and problem["member"] == old.name
                   for problem in client.kith("status")["problems"])

    program, client = cluster.program, cluster.spare
    cut_power([old])
    new.sh(program.commands[1])
    with looking_up(client, [program.PRIMARY]) as answers:
        assert becomes_true(lambda: answers and answers[-1][1][program.PRIMARY] == [new.address()],
                            FORMING_S) is not None, answers[-1]
        booted, writes = time.monotonic(), 0
        cluster.start([old])
        while writes < WRITES_BESIDE_STALE:
            assert time.monotonic() < booted + FORMING_S, "the status does not report the stale primary"
            program.store(client, word := f"word{len(cluster.words)}")
            cluster.words.add(word)
            writes += is_degraded()
    answers = [answer[program.PRIMARY] for at, answer in answers if at >= booted]
    check(f"{program.section}: all answers name only the successor",
          all(answer == [new.address()] for answer in answers))
    check(f"{program.section}: the successor has each write", cluster.words <= set(program.words(new)))
    say(f"{len(answers)} answers, and {len(cluster.words)} writes so far")
    cut_power([old])
    shutil.rmtree(old.home / "data")
    cluster.start([old])
    cluster.claim_one("a failover")
    cluster.retry(lambda: await_no(old))


def await_no(host):
    if not any(row.get("answer") == "no" for row in host.kith("check")["checks"]):
        raise Failed(f"{host.name} has not seen its standby yet")


def failback(cluster):
    first, second, _ = cluster.hosts
    cluster.spare.boot()
    cluster.start(cluster.hosts)
    cluster.claim_one("a cold start")
    cluster.retry(lambda: await_no(second))
    fail_over(cluster, first, second)
    fail_over(cluster, second, first)


def undeclared_failback(cluster):
    """The same with the recipes of 2.1.0."""
    failback(cluster)


def without(keys, program):
    program.conf = re.sub(rf"^({keys}) = .*\n", "", program.conf, flags=re.M)
    return program


def staggered(cluster):
    """Each host boots once the earlier ones have done all that they can."""
    for count, host in enumerate(cluster.hosts, 1):
        cluster.start([host])
        cluster.wait([host], f"peers {cluster.program.service}=={count}")
        if cluster.program.has_founder:
            cluster.store([host])
    cluster.claim_one("a staggered start")


def early_partition(cluster):
    """The first host is cut off before the hosts have met."""
    first, *others = cluster.hosts
    cluster.lab.net.cut(first)
    cluster.start(cluster.hosts)
    cluster.wait([first], f"peers {cluster.program.service}==1")
    cluster.wait(others, f"peers {cluster.program.service}==2")
    if cluster.program.has_founder:
        cluster.store([first])
    assert not any((host.home / "data").exists() for host in others), "a script did not wait"
    cluster.lab.net.heal()
    cluster.claim_one("a start with partial lists in a partition")


def late_partition(cluster):
    """The last host has failed in the others' view when the programs start."""
    *others, last = cluster.hosts
    for host in cluster.hosts:
        host.boot()
    cluster.wait(cluster.hosts, f"peers {cluster.program.service}==3")
    cluster.lab.net.cut(last)
    cluster.wait(others, f"member {last.name} failed")
    for host in reversed(cluster.hosts):
        cluster.launch(host)
    cluster.store(others)
    assert not cluster.is_healthy(last), "the isolated host serves"
    cluster.lab.net.heal()
    cluster.claim_one("a start with whole lists in a partition")


def isolated_network(*arguments):
    isolate()  # for inside()
    return Net(*arguments)


def scene_of(program, situation, conf=CONF):
    def story(lab):
        try:
            situation(Cluster(lab, program))
        except Exception:
            for host in lab.hosts:
                say(f"--- programs of {host.name}\n{host.output.read_text(errors='replace')[-3000:]}")
            raise
        finally:
            for host in lab.hosts:
                host.end_programs()

    story.__name__ = f"{type(program).__name__.lower()}_{situation.__name__}"
    return scene([story], hosts=4, cluster=False, conf=conf + program.conf, host=Peer,
                 network=isolated_network)


run(*(scene_of(program(), situation) for program in (Etcd, Nats, Rabbit, Postgres)
      for situation in (life, staggered, early_partition, late_partition)),
    scene_of(UpgradedPostgres(), promotions, conf=""),
    *(scene_of(without(keys, program()), situation, conf="") for program in (Postgres, Redis)
      for keys, situation in (("check.interval", failback),
                              ("check.interval|sole-tag", undeclared_failback))))
