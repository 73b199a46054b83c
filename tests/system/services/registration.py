#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A registration through libkith-client lasts as long as its program."""

import contextlib
import json
import os
import re
import resource
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import harness
from harness import Process, Skip, case, finish, listen, skip_all

BUILD = Path(os.environ["top_builddir"]).resolve()
SOURCE = Path(os.environ["top_srcdir"]).resolve()
LIBRARY = BUILD / ".libs/libkith-client.so"
PATIENCE_S = 20  # less than the grace period of an unrecognised client
HANDSHAKE = b"\x82\xa7Command\xa9handshake\xa3Seq\x01\x81\xa7Version\x01"
QUEUED = "gets the id when"


def until(condition):
    harness.until(condition, PATIENCE_S, gap_s=0.02)


def kith(*words):
    return subprocess.run([BUILD / "kith", *words], capture_output=True, text=True, timeout=60)


def ports(*flags):
    return [s["port"] for s in json.loads(kith("--json", "services", *flags).stdout)["services"]]


class Program(Process):
    def __call__(self, verb, number=0):
        print(verb, number, file=self.stdin, flush=True)
        return self.stdout.readline().strip()

    def kill_group(self):
        if self.returncode is None:
            os.killpg(self.pid, signal.SIGKILL)
            self.wait()


class Host(contextlib.ExitStack):
    def spawn(self, *words):
        process = Program(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          start_new_session=True)
        self.callback(process.kill_group)
        return process

    def spawn_kithd(self, *words):
        process = self.spawn(*words)
        self.callback(process.end)
        return process

    def start(self):
        self.kithd = self.spawn_kithd(
            os.environ.get("KITHD", BUILD / "kithd"), "-c", "kith.conf", "--state", "state", "--socket",
            "./kithd.sock", "-onetwork.listen=127.0.0.1:0", "-odns.listen=", "-ocontrol.app-group=*")
        assert kith("wait", "ready", "--for", "20s").returncode == 0

    def add_peer(self):
        """Starts the member b, at b.sock."""
        Path("b.join").touch(0o600)
        Path("b.join").write_text(kith("admit", "-a", "test.authority", "b").stdout)
        kith("join", "./b.join", "--state", "b").check_returncode()
        os.symlink("b/kithd.sock", "b.sock")
        peer = self.spawn_kithd(BUILD / "kithd", "-c", "kith.conf", "--state", "b", "--socket",
                                "b/kithd.sock", "-onetwork.listen=127.0.0.1:0", "-odns.listen=")
        address = json.loads(kith("--json", "members").stdout)["members"][0]["addrs"][0]
        until(lambda: kith("-s", "./b.sock", "join", address).returncode == 0)
        kith("-s", "./b.sock", "wait", "ready").check_returncode()
        kith("wait", "members>=2").check_returncode()
        return peer

    def crash(self):
        # This change waits for the disk, so the sessions are stored too.
        assert kith("tag", "set", "--persist", f"crash={self.kithd.pid}").returncode == 0
        self.kithd.kill_group()

    def restart(self):
        self.kithd.terminate()
        assert self.kithd.wait(PATIENCE_S) == 0
        self.start()

    def program(self, port, result="ok", verb="register", prefix=()):
        program = self.spawn(*prefix, "../registrant")
        answer = program(verb, port)
        assert result in answer, answer
        return program

    def fill(self, path):
        """Opens connections until one is refused. Returns them and the refusal."""
        held = []
        while True:
            client = self.enter_context(socket.socket(socket.AF_UNIX))
            client.connect(path)
            client.send(HANDSHAKE)
            answer = client.recv(999)
            if b"Error\xa0" not in answer:
                return held, answer
            held.append(client)


def invalid_arguments_are_errors(h):
    h.program(0, verb="misuse")


def clients_find_their_users_kithd_when_it_starts_later(h):
    user = ["unshare", "--map-user=1000", "env", "-u", "KITH_SOCKET", f"XDG_RUNTIME_DIR={os.getcwd()}"]
    if subprocess.run([*user, "true"], capture_output=True).returncode != 0:
        raise Skip("no user namespace can be made")
    if any(map(os.path.exists, re.findall(rb"/[!-~]+/kithd.sock", LIBRARY.read_bytes()))):
        raise Skip("this machine runs a kithd of its own")
    program = h.program(0, "cannot reach", "look", user)
    run = h.spawn(*user, "sh", "-c", f'exec "$0" run --service early:{listen(21002)} sleep 99 2>&1',
                  BUILD / "kith")
    assert "cannot reach" in run.stdout.readline()
    os.symlink(".", "kith")
    assert program("register", 1) == "ok"
    until(lambda: sorted(ports()) == [1, 21002])
    os.remove("kith")
    assert f"{os.getcwd()}/kith/kithd.sock" in program("event")


def successors_follow_in_order(h):
    old = h.program(1)
    dead, resigned, new, last = (h.program(port, QUEUED) for port in (2, 3, 4, 5))
    dead.kill_group()
    assert resigned("deregister") == "ok" and ports() == [1]
    assert kith("drain", "web").returncode == kith("reload").returncode == 0
    old.kill_group()
    until(lambda: ports() == [4])
    assert new("deregister") == "ok" and ports() != []
    until(lambda: ports() == [5])
    last.kill_group()
    until(lambda: ports("--all") == [])


def idle_programs_outlast_restarts(h, prefix=()):
    old, new = h.program(1, prefix=prefix), h.program(2, QUEUED, prefix=prefix)
    h.restart()
    h.crash()
    assert old("look") != "ok"
    h.start()
    assert h.program(3, QUEUED)("free") == "ok" and ports() == [1]
    assert kith("drain", "web").returncode == 0
    os.killpg(old.pid, signal.SIGKILL)  # it stays a zombie
    until(lambda: ports() == [2])
    assert new("free") == "ok"
    until(lambda: ports("--all") == [])


def unshare(flags):
    prefix = ("unshare", flags)
    if subprocess.run([*prefix, "true"]).returncode != 0:
        raise Skip("namespaces are not available")
    return prefix


def programs_in_containers_outlast_restarts(h):
    prefix = unshare("-rnpf")
    if tuple(map(int, os.uname().release.split(".")[:2])) < (6, 9):
        raise Skip("by design: the kernel has no unique process ids")
    idle_programs_outlast_restarts(h, prefix)


def freeing_deregisters_despite_a_child_and_a_frozen_kithd(h):
    for restarts in (False, True):
        program = h.program(1)
        assert program("fork") == "ok"
        if restarts:
            h.restart()
        assert ports() == [1]
        h.kithd.send_signal(signal.SIGSTOP)
        assert program("free") == "ok"
        h.kithd.send_signal(signal.SIGCONT)
        until(lambda: ports("--all") == [])


def daemonize(h, program):
    h.callback(program.stdin.close)  # the daemon leaves the process group, and ends with its input
    assert program("daemon") == "ok"
    os.waitid(os.P_PID, program.pid, os.WEXITED | os.WNOWAIT)
    return program


def a_daemon_keeps_its_services(h):
    for verb, number, result in (("beat", 0, [60000]), ("register", 2, [2]), ("drain", 1, []),
                                 ("deregister", 0, []), ("look", 0, [60000])):
        for restarts in (False, True):
            program = daemonize(h, h.program(60000, verb="ttl"))
            assert program("look") == "ok" and ports() == [60000]
            if restarts:
                h.restart()
            assert ports() == [60000]
            assert (answer := program(verb, number)) == "ok", (verb, answer)
            until(lambda: ports() == result)
            assert program("free") == "ok"
            until(lambda: ports("--all") == [])


def a_daemon_keeps_the_drain_of_an_operator(h):
    for verb, restarts in (("beat", False), ("register", False), ("beat", True), ("look", True)):
        program = daemonize(h, h.program(60000, verb="ttl"))
        successor = h.program(3, QUEUED)
        kith("drain", "web").check_returncode()
        if restarts:
            h.restart()
        assert program(verb) == "ok" and program("register", 2) == "ok", verb
        assert ports() == [] and ports("--all") == [2], verb
        assert program("free") == "ok"
        until(lambda: ports() == [3])
        successor.kill_group()
        until(lambda: ports("--all") == [])


def so_it_does_while_kithd_is_frozen(h):
    program = daemonize(h, h.program(1))
    kith("drain", "web").check_returncode()
    h.kithd.send_signal(signal.SIGSTOP)
    assert program("timeout", 0) == "ok" and program("register", 2) != "ok"
    h.kithd.send_signal(signal.SIGCONT)
    until(lambda: program("look") == "ok" and ports("--all") == [2])
    assert ports() == []


def a_waiting_daemon_inherits_no_drain(h):
    holder = h.program(1)
    kith("drain", "web").check_returncode()
    assert QUEUED in daemonize(h, h.program(2, QUEUED))("register", 3)
    holder.kill_group()
    until(lambda: ports() == [3])


def a_lookup_restores_a_daemon_in_another_namespace(h):
    program = daemonize(h, h.program(1, prefix=unshare("-rn")))
    h.restart()
    assert program("look") == "ok" and ports() == [1]


def also_if_it_forked_twice(h):
    program = daemonize(h, h.program(1, prefix=unshare("-rn")))
    assert program("refork") == "ok"
    h.restart()
    until(lambda: program("look") == "ok" and ports() == [1])


def no_daemon_restores_what_its_parent_freed(h):
    program = h.program(1)
    h.callback(program.stdin.close)
    assert program("detach") == "ok"
    program.wait()
    until(lambda: ports("--all") == [])
    assert program("look") == "ok" and ports("--all") == []


def a_daemon_completes_a_registration(h):
    h.crash()
    program = daemonize(h, h.program(1, "cannot reach"))
    h.start()
    assert program("look") == "ok" and ports() == [1]


def freeing_deregisters_while_kithd_is_down(h):
    program = h.program(1)
    h.crash()
    assert program("free") == "ok"
    h.start()
    assert ports("--all") == []


def calls_without_time_complete_a_registration(h):
    h.crash()
    program = h.program(1, "cannot reach")
    assert program("timeout", 0) == "ok"
    h.start()
    until(lambda: program("look") and ports() == [1])


def heartbeats_decide_the_health(h):
    old, new = h.program(60000, verb="ttl"), h.program(100, QUEUED, verb="ttl")
    assert QUEUED in new("beat", 1) and ports() == [60000]
    assert old("beat", 1) == "ok" and ports() == []
    h.restart()
    assert old("look") == "ok" and ports() == []
    assert old("beat") == "ok" and ports() == [60000]
    old.kill_group()
    until(lambda: ports("--all") == [100] and ports() == [])
    assert new("beat") == "ok"


def an_event_reaches_a_handler(h):
    h.spawn(BUILD / "kith", "handle", "user:deploy=cat >>received")
    program = h.program(2000, "bytes", verb="event")
    received = Path("received")
    received.touch()
    until(lambda: program("event", 3) and received.read_text().split()[:1] == ["pay"])


def a_limit_is_named_and_passes(h):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.prlimit(h.kithd.pid, resource.RLIMIT_NOFILE, (1024, hard))
    held, _ = h.fill("kithd.sock")
    refused = kith("members")
    assert "raise kithd's limit of open files" in refused.stderr
    assert refused.returncode == kith("-s", "./absent", "members").returncode
    program = h.program(1, "limit of 384 connections")
    for client in held:
        client.close()
    until(lambda: program("look") == "ok" and ports() == [1])


def a_deregistration_over_the_rate_is_repeated(h):
    program = h.program(1, prefix=("env", "KITH_SOCKET=./kithd-app.sock"))

    def is_refused():
        """The rate may allow one more change at any moment, so this can take a second attempt."""
        any(program("register", port) != "ok" for port in range(2, 999))
        return ports() != [] and "too many changes" in program("deregister")

    until(is_refused)
    assert ports() != []
    until(lambda: program("look") == "ok" and ports() == [])


def one_user_has_room_for_its_workers(h):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    held, refusal = h.fill("kithd-app.sock")
    assert len(held) == 128 * min(hard // 1024, 16)
    assert b"limit of %d connections for one user" % len(held) in refusal
    assert ports() == []


TESTS = [
    clients_find_their_users_kithd_when_it_starts_later,
    invalid_arguments_are_errors, successors_follow_in_order, idle_programs_outlast_restarts,
    programs_in_containers_outlast_restarts, freeing_deregisters_despite_a_child_and_a_frozen_kithd,
    freeing_deregisters_while_kithd_is_down, calls_without_time_complete_a_registration,
    heartbeats_decide_the_health, an_event_reaches_a_handler, a_limit_is_named_and_passes,
    one_user_has_room_for_its_workers, a_daemon_keeps_its_services, a_daemon_completes_a_registration,
    a_daemon_keeps_the_drain_of_an_operator, so_it_does_while_kithd_is_frozen,
    a_waiting_daemon_inherits_no_drain, a_lookup_restores_a_daemon_in_another_namespace,
    also_if_it_forked_twice,
    no_daemon_restores_what_its_parent_freed, a_deregistration_over_the_rate_is_repeated,
]


def run(test):
    Path("kith.conf").touch()
    kith("init", "test", "--name", "a", "--state", "state", "--config", "conf", "--seed", "127.0.0.1:1",
         "--authority", "test.authority").check_returncode()
    signal.alarm(6 * PATIENCE_S)
    with case(test), Host() as host:
        host.start()
        test(host)


def main(tests):
    if not LIBRARY.exists():
        skip_all("by design: no shared library was built")
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("timed out"))
    os.environ["KITH_SOCKET"] = "./kithd.sock"
    with tempfile.TemporaryDirectory() as home:
        subprocess.run(
            ["sh", "-c", '. "$top_srcdir/tests/support/example.sh"; compiles c "${CC:-cc}" "$@"', "-",
             SOURCE / "tests/api/registrant.c", LIBRARY, f"{home}/registrant"],
            env=dict(os.environ, top_builddir=str(BUILD)), check=True)
        for test in tests:
            os.chdir(tempfile.mkdtemp(dir=home))
            run(test)
    finish()


if __name__ == "__main__":
    main(TESTS)
