#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith key rotate with real daemons. tests/story/story_rotation.c has the rules of the protocol."""

import base64
import fcntl
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import harness  # noqa: F401
from shifted import BUILD, DAY_S, Clock, Host, check, found, run, until

ROOT = ("-a", "prod.authority")
ROTATE = ("key", "rotate", *ROOT)
TIMEOUT, REFUSED, BAD = 5, 6, 78
STEP_OFFSET = 24  # in the state file
F_SETPIPE_SZ = 1031  # the module fcntl has it only from Python 3.10
os.umask(0o077)


def keys(path):
    return re.findall(r"(?m)^cluster-key = (.*)", Path(path).read_text())


def is_current(*hosts):
    return all(keys(host.name + "/cluster.join") == keys("prod.authority") for host in hosts)


def uses(host, result):
    return host.ask("authority", "list")["cluster_keys"] == [result["id"]]


def cluster(clock, *names):
    """Admits the hosts, and starts only the first."""
    first = found(clock, names[0])
    first.kith("authority", "seeds", first.listen)
    first.start()
    others = [Host(name, clock) for name in names[1:]]
    for host in others:
        host.install(first.kith("admit", host.name).stdout)
    return first, *others


def bring_up(first, *hosts):
    for host in hosts:
        host.start()
    until(lambda: all(first.sees(host) and host.sees(first) for host in hosts))


def embed(first, host):
    if not host.embed():
        return bring_up(first, host)
    return until(lambda: first.sees(host))


def interrupt(host, step, *authority):
    """Ends a lone host's rotation after step 1 or 2, whose line blocks on a full pipe."""
    reader, writer = os.pipe()
    room = (step - 1) * len("1 of 1 members accept the new key\n")
    os.write(writer, bytes(fcntl.fcntl(writer, F_SETPIPE_SZ, 1) - room))
    command = subprocess.Popen([BUILD / "kith", "key", "rotate", *authority], env=host.env, stderr=writer)
    state = Path(host.name, "rotation")
    try:
        until(lambda: state.exists() and state.read_bytes()[STEP_OFFSET] == step)
    finally:
        command.kill()
        command.wait()
        os.close(reader)
        os.close(writer)


def grace():
    clock = Clock("all")
    first, app, away, thief, late = cluster(clock, "first", "app", "away", "thief", "late")
    old, ticket = keys("prod.authority"), late.ask("ticket")
    shutil.copy("prod.authority", "stale")
    embed(first, app)
    bring_up(first, away)
    away.kith("leave")
    away.process.wait()
    first.kith("revoke", "thief")
    result = first.ask(*ROTATE)
    check("the members and the authority file have one new key", is_current(first, app)
          and uses(first, result) and old[0] not in keys("prod.authority"), result)
    check("the command names the absent host, and an offline ticket", result["absent"] == ["away"]
          and [(s["id"], s["kind"]) for s in result["signers"]] == [(ticket["ticket"], "ticket")], result)
    first.kith("key", "rotate", "-a", "stale", code=REFUSED)

    new = Host("new", clock)
    new.install(ticket["join_file"], "-n", "new")
    bring_up(first, away, new)
    check("a stopped host and an earlier ticket get the key", until(lambda: is_current(away, new)))
    thief.launch()
    thief.process.wait(30)
    check("a revoked host does not",
          keys("thief/cluster.join") == old and not Path("thief/rotation").exists())

    fresh = Host("fresh", clock)
    fresh.install(first.kith("ticket").stdout, "-n", "fresh")
    bring_up(first, fresh)
    check("--end-grace keeps the key", first.ask(*ROTATE, "--end-grace")["id"] == result["id"])
    late.start()
    check("and shuts the former key out", until(lambda: "another cluster key" in late.log.read_text()))
    clock.set(2 / DAY_S)
    fresh.install(Host("offline", clock).kith("ticket", "-a", "stale").stdout)
    check("a later ticket moves no host to a former key that it never had", is_current(fresh))
    done = first.kith("key", "copy", "stale", *ROOT, code=REFUSED)
    check("no dropped key is copied", is_current(first) and "key of stale" in done.stderr, done)
    shutil.copy("prod.authority", "locked")
    Path("word").write_text("correct horse\n")
    first.kith("key", "passphrase", "locked", "--new", "word")
    done = first.kith("key", "copy", "stale", "-a", "locked", code=REFUSED)
    check("nor to a file with a passphrase", keys("locked") == keys("prod.authority"), done)
    first.kith("key", "copy", "prod.authority", "-a", "stale")
    check("another authority file takes the key", keys("stale") == keys("prod.authority"))


def deadline():
    clock = Clock("all")
    first, = cluster(clock, "first")

    def warning(day=None):
        if day is not None:
            first.stop(signal.SIGTERM)
            clock.set(day)
            first.start()
        return first.problems().get("grace_ends", {})

    pool = first.ask("authority", "pool", "app", "--name", "app-*")["id"]
    first.kith("ticket", "--ttl", "29d", "--name", "short-*")
    first.kith("revoke", "--ticket", first.ask("ticket", "--ttl", "90d")["ticket"])
    job = ("ticket", "--ttl", "90d", "--name", "job-*")
    ticket = first.ask(*job)["ticket"]
    first.kith(*ROTATE, "--grace", "30d")
    check("a rotation causes no warning at first", not warning())
    check("the end of a grace period that a file needs is a note", warning(17)["note"])
    later = first.ask("ticket", "--ttl", "90d", "--name", "later-*")["ticket"]
    first.kith(*ROTATE, "--grace", "40d")
    check("    and then a fault, despite another rotation", not warning(24)["note"])
    cures = {pool: ("authority", "pool", "app", "--name", "app-*"), ticket: job}
    while cures:
        first.kith(*cures.pop(re.search("[0-9a-f]{32}", warning()["message"])[0]))
    check("new files end it", not warning() and keys("app.pool") == keys("prod.authority"), warning())
    check("a ticket from between the rotations has the second deadline", later in warning(51)["message"])
    first.kith(*ROTATE, "--end-grace")
    check("--end-grace ends the warning", not warning())


def interruption():
    first, second, stuck = cluster(Clock("all"), "first", "second", "stuck")
    bring_up(first, second, stuck)
    Path("stuck/rotation").mkdir()
    done = first.kith(*ROTATE, "-t", "1s", code=TIMEOUT)
    check("a member that cannot store the step is named", "stuck" in done.stderr, done)
    check("the status notes the unfinished rotation", "rotation_unfinished" in first.problems())
    exposed = keys("prod.authority")
    first.kith("revoke", "stuck")
    done = first.kith(*ROTATE)
    check("a repeat continues, and replaces the revoked member's key", "continuing" in done.stderr
          and is_current(first, second) and not set(exposed) & set(keys("prod.authority")), done)
    check("which ends the note", "rotation_unfinished" not in first.problems())


def expiry():
    clock = Clock("all")
    first, _ = cluster(clock, "first", "thief")
    first.kith("revoke", "--ticket", first.ask("ticket", "--ttl", "1h")["ticket"])
    interrupt(first, 1, *ROOT)
    exposed = keys("prod.authority")
    first.stop()
    clock.set(3)
    first.start()
    first.kith("revoke", "thief")
    first.kith(*ROTATE)
    check("an expired revocation hides no new one", not set(exposed) & set(keys("prod.authority")))


def two_operators():
    clock = Clock("all")
    first, second = found(clock, "first"), Host("second", clock)
    second.install(re.sub(r"(?m)^seed = .*\n", "", first.kith("admit", "second").stdout))  # ready alone
    for copy in "colleague", "latecomer":
        shutil.copy("prod.authority", copy)
    first.start()
    second.start()
    interrupt(first, 2, *ROOT)
    interrupt(second, 1, "-a", "colleague")
    second.kith("join", first.listen)
    until(lambda: first.sees(second))
    done = second.kith("key", "rotate", "-a", "latecomer", "-t", "1s", code=None)
    check("no rotation starts on top of another operator's", done.returncode == REFUSED, done)
    done = first.kith(*ROTATE, code=None)
    check("of two rotations, the one that sends can finish",
          done.returncode == 0 and is_current(first, second), done)


def files():
    first, = cluster(Clock("all"), "first")
    own, before, old = ("--state", "first"), Path("first/cluster.join").read_text(), keys("prod.authority")
    result = first.ask(*ROTATE)
    first.kith("key", "add", "-", *own, stdin=old[0], code=REFUSED)
    Path("first/cluster.join").write_text(before)
    first.kith("reload")
    check("a restored identity file brings no key back", uses(first, result)
          and first.ask("key", "list", *own)["keys"][0]["id"] == result["id"])
    first.stop()
    first.start()
    check("nor after a restart, which repairs it", uses(first, result) and until(lambda: is_current(first)))

    manual = first.ask("key", "new")
    for words in ("add", "-"), ("add", "--first", "-"), ("drop", result["id"]):
        first.kith("key", *words, *own, stdin=manual["key"])
    check("the manual rounds still work", uses(first, manual))
    first.kith("key", "copy", "first/cluster.join", *ROOT)
    result = first.ask(*ROTATE, "--grace", "0")
    check("and so does a rotation after them", uses(first, result) and result["grace_until"] is None)
    first.stop()
    Path("first/rotation").write_text("damaged")
    first.start()
    check("a damaged state file costs no key", uses(first, result) and "damaged" in first.log.read_text())


def signers():
    first, = cluster(Clock("all"), "first")
    first.kith("admit", "lost")
    first.kith("revoke", "lost")
    first.stop()
    Path("first/kept").unlink()
    first.start()
    check("a daemon that lacks a revocation gets no key",
          first.ask(*ROTATE)["error"]["code"] == "revocation_missing")
    first.kith("revoke", "lost")
    former = base64.b64decode(keys("prod.authority")[0])[:32]
    first.kith(*ROTATE)
    assert former in Path("first/rotation").read_bytes()
    heir = ("-a", "heir.authority")
    first.kith("authority", "vouch", "heir", "--vouches", "--external")
    first.kith("key", "rotate", *heir, code=BAD)
    first.kith("renew", "first", *heir)
    first.kith("authority", "retire", "--heir", "heir.authority", *ROOT)
    first.kith(*ROTATE, code=BAD)
    check("a delegate rotates once it is the heir", uses(first, first.ask("key", "rotate", *heir)))
    check("and reopens no grace period", former not in Path("first/rotation").read_bytes())


run(grace, deadline, interruption, expiry, two_operators, files, signers)
