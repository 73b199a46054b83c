#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Hosts are restored, cloned, started from an image and replaced."""

import shutil
import signal
import subprocess
from pathlib import Path

import harness  # noqa: F401
from lab import BOUND_S, KITH, KITHD, check, run, scene, until, wait_for

SOON_S = 15  # half of the time that an announced stop may last
# Runs a command with its own /etc/machine-id, in a private mount namespace.
ON_MACHINE = ["unshare", "--mount", "sh", "-c",
              'mount -t tmpfs none /etc && printf "%032d\n" "$0" >/etc/machine-id && exec "$@"']
# The same with a host name and a new file for the id, which is mounted for one boot if $1 is "temporary".
ON_BOOT = ["unshare", "--mount", "--uts", "sh", "-ec",
           'hostname "$2"; mount -t tmpfs none /etc; printf "%032d\n" "$0" >/etc/machine-id; '
           'if [ "$1" = temporary ]; then mkdir /etc/run; mount -t tmpfs none /etc/run; '
           'cp /etc/machine-id /etc/run; mount --bind /etc/run/machine-id /etc/machine-id; fi; '
           'shift 2; exec "$@"']


def kith(*words, machine=None):
    prefix = [*ON_MACHINE, str(machine)] if machine else []
    return subprocess.run([*prefix, KITH, *words], text=True, capture_output=True, timeout=BOUND_S,
                          check=False)


def is_healthy(*hosts):
    return all(h.kith("status").get("state") == "healthy" for h in hosts)


def codes(host):
    """Maps each problem to whether it is only a note."""
    return {p["code"]: p["note"] for p in host.kith("status").get("problems", [])}


def leads_to(viewer, name, host):
    m = viewer.kith("why", name).get("member", {})
    return m.get("state") == "alive" and m["addrs"] == [host.seed()]


def found(lab):
    """Starts two hosts, and returns the path of a ticket."""
    lab.admit(lab.hosts[:2])
    lab.start(lab.hosts[:2])
    until(lab.all_see_all)
    ticket = Path(lab.directory.name, "ticket")
    ticket.touch(0o600)
    ticket.write_text(kith("-q", "-s", lab.hosts[0].socket, "ticket", "-a", lab.authority).stdout)
    return ticket


def enrol(host, ticket, name, machine=None):
    done = kith("join", "--ticket", ticket, "--state", host.state, "--name", name, machine=machine)
    assert done.returncode == 0, done
    return done.stdout + done.stderr


def restore_and_clone(lab):
    viewer, peer, host, copy = lab.hosts[:4]
    enrol(host, found(lab), "db")
    for life in range(3):
        host.start()
        until(lambda: leads_to(viewer, "db", host))
        host.stop()
        until(lambda: not leads_to(viewer, "db", host))
        if life == 0:
            shutil.copytree(host.state, copy.state)
    shutil.rmtree(host.state)
    shutil.copytree(copy.state, host.state)
    former = host.address()
    host.move()
    host.run("ip", "addr", "add", former, "dev", "lo")
    host.start("-o", f"network.advertise={host.address()}")
    wait_for(lambda: leads_to(viewer, "db", host) and host.stats("node.rounds") > 5
             and is_healthy(viewer, peer, host), BOUND_S,
             "a restored host ends healthy, although its former address leads to itself")
    check("a note reports the restore", codes(host).get("duplicate_identity") is True, codes(host))

    copy.start()
    wait_for(lambda: all(codes(h).get("duplicate_identity") is False for h in (host, copy)), BOUND_S,
             "the original and its copy report a problem")
    wait_for(lambda: "member_duplicate" in codes(viewer), BOUND_S, "a peer names the conflict")
    gone, survivor = (copy, host) if leads_to(viewer, "db", copy) else (host, copy)
    lab.net.cut(gone)
    gone.kill()
    wait_for(lambda: leads_to(viewer, "db", survivor), SOON_S, "the survivor is back")
    wait_for(lambda: is_healthy(viewer, peer, survivor) and "member_duplicate" not in codes(viewer),
             BOUND_S, "all are healthy again")


def image(lab):
    viewer, _, builder, renamed, booted = lab.hosts
    ticket = found(lab)
    enrol(builder, ticket, "builder")
    builder.start()
    until(lambda: leads_to(viewer, "builder", builder))
    builder.stop()
    secret = Path(builder.state, "identity").read_bytes()

    def places(host):
        return sorted(p.parent.name[:6] for p in Path(host.state).rglob("identity")
                      if p.read_bytes() == secret)

    def join_as(host_name, *words):
        return subprocess.run(["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', host_name,
                               KITH, "-q", "join", ticket, "--state", renamed.state, *words],
                              text=True, capture_output=True, timeout=BOUND_S, check=True).stderr

    shutil.copytree(builder.state, renamed.state)
    check("another host name alone gets a warning", "identity of builder" in join_as("web-1"))
    check("unless the name is meant", join_as("web-1", "--name", "builder") + join_as("builder") == "")
    Path(builder.state, "machine").unlink(missing_ok=True)  # as after an upgrade from 1.1.0
    enrol(builder, ticket, "builder", machine=1)
    shutil.copytree(builder.state, booted.state)
    enrol(builder, ticket, "builder", machine=1)
    check("the same machine and name keep the identity", places(builder) == [builder.name])
    refused = kith("join", "--ticket", ticket, "--state", renamed.state, "--name", "a b", machine=2)
    check("a refused join changes nothing", refused.returncode != 0 and places(renamed) == [renamed.name])
    check("kith join names the former identity", "builder" in enrol(renamed, ticket, "web-1"))
    renamed.start()
    Path(booted.log).touch()
    for _ in range(2):
        booted.process = booted.spawn(
            *ON_MACHINE, "2", "env", f"KITHD_CONTROL_SOCKET={booted.socket}",
            f"PATH={Path(KITHD).resolve().parent}:/usr/bin:/bin",
            KITH, "start", ticket, "--state", booted.state, "--name", "web-2", stderr=subprocess.DEVNULL)
        wait_for(lambda: leads_to(viewer, "web-2", booted), BOUND_S, "kith start joins on another machine")
        booted.stop()
        until(lambda: not leads_to(viewer, "web-2", booted))
    check("a second boot keeps the new identity", len(list(Path(booted.state).glob("former-*"))) == 1)
    check("both copies keep the former identity's file", places(renamed) == places(booted) == ["former"])
    enrol(builder, ticket, "builder", machine=3)
    check("another machine gets a new identity under the same name", places(builder) == ["former"])
    builder.state = next(Path(renamed.state).glob("former-*"))
    builder.start()
    wait_for(lambda: leads_to(viewer, "builder", builder) and leads_to(viewer, "web-1", renamed), BOUND_S,
             "the former identity still starts, beside the new one")


def marks(lab):
    ticket = found(lab)
    state = Path(lab.hosts[2].state)

    def on(machine, *words):
        return subprocess.run([*ON_BOOT, *machine.split(), *words, "--state", state], text=True,
                              capture_output=True, timeout=BOUND_S, check=False)

    def boot(machine):
        done = on(machine, KITH, "start", "--join-only", ticket)
        assert done.returncode == 0, done
        return (state / "identity").read_bytes()

    check("a temporary id makes no copy", boot("1 temporary a") == boot("2 temporary a"))
    check("a restored id hides no copy", boot("3 lasting a") != boot("3 lasting b"))
    identity = boot("3 lasting b")
    (state / "machine").write_text("00000000" + (state / "machine").read_text()[8:])
    check("damaged marks make no copy", boot("3 lasting b") == identity)
    done = on("4 lasting b", KITH, "join", ticket, "--name", "no name")
    check("a refused join makes no copy", done.returncode != 0 and boot("3 lasting b") == identity)
    done = on("4 lasting b", KITH, "start", "--join-only", ticket, "--name", "no name")
    check("kith start fails if a copy gets no identity",
          done.returncode != 0 and "a copy of b" in done.stderr, done)
    done = on("4 lasting b", KITHD, "--check")
    check("kithd refuses to run a copy", done.returncode == 78 and "a copy of b" in done.stderr, done)
    (state / "machine").unlink()
    host = lab.hosts[2]
    Path(host.log).touch()
    host.process = host.spawn(*ON_BOOT, "4", "lasting", "b", KITHD, "--state", state, "--socket",
                              host.socket, stderr=subprocess.DEVNULL)
    wait_for(lambda: leads_to(lab.hosts[0], "b", host), BOUND_S, "without its marks, the copy starts")
    host.stop()
    done = on("5 lasting b", KITHD, "--check")
    check("kithd notices a copy without a ticket", "a copy of b" in done.stderr, done)


def full_disk(lab):
    """The copy is made before the first start, so only kith start can tell kithd what it is."""
    ticket = found(lab)
    script = """
        mount -t tmpfs -o size=1m,mode=700 none "$0"; state=$0 ticket=$1 kith=$2 kithd=$3; shift 3
        "$@" 1 lasting a "$kith" start --join-only "$ticket" --state "$state"
        cat /dev/zero >"$state/filler" 2>/dev/null
        "$@" 2 lasting b "$kith" start --join-only "$ticket" --state "$state"; echo "start $?"
        "$@" 2 lasting b "$kithd" --check --state "$state"; echo "kithd $?"
        rm "$state/filler"
        "$@" 2 lasting b "$kith" start --join-only "$ticket" --state "$state"; echo "start $?"
        "$@" 2 lasting b "$kithd" --check --state "$state"; echo "kithd $?"
        """
    state = Path(lab.directory.name, "small")
    state.mkdir()
    done = subprocess.run(["unshare", "--mount", "sh", "-c", script, state, ticket, KITH, KITHD, *ON_BOOT],
                          text=True, capture_output=True, timeout=BOUND_S, check=False)
    results = [line for line in done.stdout.splitlines() if line.startswith(("start ", "kithd "))]
    check("kithd refuses a copy that had no room for an identity", results[:2] == ["start 70", "kithd 78"],
          done)
    check("with room, the copy gets one", results[2:] == ["start 0", "kithd 0"], done)


def successors(lab):
    viewer, peer, first, second, third = lab.hosts
    ticket = found(lab)
    for host in (first, second, third):
        enrol(host, ticket, "db")
    first.start()
    until(lambda: leads_to(viewer, "db", first))
    first.process.send_signal(signal.SIGPWR)
    until(lambda: "daemon.shutdown" in first.log_tail())
    first.stop()
    second.start()
    wait_for(lambda: leads_to(viewer, "db", second) and is_healthy(viewer, peer, second), SOON_S,
             "a successor takes the name after a shutdown, and nobody is degraded")
    second.kill()
    until(lambda: codes(viewer).get("member_failed") is False)
    third.start()
    wait_for(lambda: leads_to(viewer, "db", third) and is_healthy(viewer, peer, third), BOUND_S,
             "the successor of a crashed host leaves nobody degraded")
    check("a note names the replaced host", codes(viewer).get("member_replaced") is True, codes(viewer))


run(*(scene([story], hosts=5, cluster=False, families="4")
      for story in (restore_and_clone, image, marks, full_disk, successors)))
