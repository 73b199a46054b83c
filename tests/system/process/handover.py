#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Restarts kithd under a service manager that holds its listeners. The test is the manager."""

import contextlib
import fcntl
import os
import random
import signal
import socket
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import check, finish, judge_exit, skip, skip_all, until
import lookups

BUILD = Path(os.environ["top_builddir"]).resolve()
SHIFTED_CLOCK = Path(__file__).resolve().parents[2] / "support/shifted_clock.c"
RESTARTS = 5


def kith(*words):
    subprocess.run([BUILD / "kith", "-q", "-s", "./kithd.sock", *words], check=True, stdout=sys.stderr)


def unassigned_port():
    """The kernel could give a port of its own range to another program while kithd is down."""
    lowest = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    for port in random.sample(range(lowest // 2, lowest), 100):
        with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.bind(("127.0.0.1", port))
            socket.create_server(("127.0.0.1", port)).close()
            return port
    raise OSError("no port is free")


class Manager:
    def __init__(self, state):
        self.state = state
        self.notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.notify.bind("notify")
        self.notify.settimeout(lookups.PATIENCE_S)
        self.held, self.pid = [], None  # pairs of a name and a socket

    def spawn(self, *settings, **variables):
        copies = [fcntl.fcntl(s, fcntl.F_DUPFD_CLOEXEC, 100) for _, s in self.held]
        files = [(os.POSIX_SPAWN_DUP2, fd, 3 + i) for i, fd in enumerate(copies)]
        files.append((os.POSIX_SPAWN_OPEN, 2, "log", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600))
        env = dict(os.environ, NOTIFY_SOCKET=os.path.abspath("notify"), FDSTORE="64",
                   LISTEN_FDS=str(len(copies)), LISTEN_FDNAMES=":".join(name for name, _ in self.held))
        self.pid = os.posix_spawn("/bin/sh", [
            "sh", "-c", 'LISTEN_PID=$$ exec "$@"', "-", BUILD / "kithd", "-c", "kith.conf",
            "--state", self.state, "--socket", "./kithd.sock", "-onetwork.listen=127.0.0.1:0",
            *(f"-o{setting}" for setting in settings)], env | variables, file_actions=files)
        for fd in copies:
            os.close(fd)

    def start(self, *settings, **variables):
        self.spawn(*settings, **variables)
        state = {}
        while "READY" not in state:
            text, fds, _, _ = socket.recv_fds(self.notify, 4096, 1)
            state = dict(line.split("=") for line in text.decode().split("\n"))
            if "FDSTOREREMOVE" in state:
                self.held = [pair for pair in self.held if pair[0] != state["FDNAME"]]
            elif "FDSTORE" in state:
                os.set_inheritable(fds[0], False)
                self.held.append((state["FDNAME"], socket.socket(fileno=fds[0])))
            elif "BARRIER" in state:
                os.close(fds[0])

    def stop(self, number=signal.SIGTERM):
        os.kill(self.pid, number)
        pid, self.pid = self.pid, None
        status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
        judge_exit("kithd", status, Path("log"))
        return status

    def addresses(self):
        return [s.getsockname() for _, s in self.held if s.family == socket.AF_INET]

    def restarts_unnoticed(self, port, omit=None, **variables):
        def restart():
            for _ in range(RESTARTS):
                assert self.stop() == 0
                self.start(f"dns.listen=127.0.0.1:{port}", **variables)
                kith("wait", "service web>=1")
        ways = lookups.ways(".", port, "127.0.0.1")
        ways.pop(omit, None)
        return lookups.all_succeed(ways, restart)


def scenes(m):
    kith("init", "test", "--name", "a", "--state", m.state, "--config", ".", "--seed", "127.0.0.1:1",
         "--days", "400")
    m.start("dns.listen=127.0.0.1:0")
    port = m.addresses()[0][1]
    dns = f"dns.listen=127.0.0.1:{port}"
    check("kithd stores four unix sockets and the DNS port, but not the gossip port",
          len(m.held) == 6 and m.addresses() == [("127.0.0.1", port)] * 2)
    kith("register", "web:80")
    kith("wait", "service web>=1")
    check("no lookup fails during restarts with the store", m.restarts_unnoticed(port))
    check("the store does not grow", len(m.held) == 6)
    m.stop()
    status = [BUILD / "kith", "-s", "./kithd.sock", "status", "--timeout"]
    patient = subprocess.Popen([*status, "1m"], stdout=sys.stderr)
    check("a command waits at a held socket until its timeout", subprocess.call([*status, "200ms"]) == 5)
    m.start(dns)
    check("or until the next kithd answers", patient.wait() == 0)

    for _ in range(2):
        m.stop()
        m.start(dns, "control.read-group=*")
    modes = [os.stat(name).st_mode & 0o777 for name in ("kithd-app.sock", "kithd.sock")]
    check("the application sockets are stored too", len(m.held) == 8 and modes == [0o666, 0o660])
    m.stop()
    m.start(dns)
    check("and go with their setting", len(m.held) == 6 and not os.path.exists("kithd-app.sock"))

    def restart_keeps_it():
        m.stop()
        m.start(dns)
        return os.path.exists("kithd-app.sock")

    with socket.socket(socket.AF_UNIX) as other:
        other.bind("kithd-app.sock")
        other.listen()
        check("another program's socket of that name stays", restart_keeps_it())
    if os.geteuid() == 0:
        os.chown("kithd-app.sock", 61001, -1)
        check("so does another user's that refuses connections", restart_keeps_it())
        os.chown("kithd-app.sock", 0, -1)
    else:
        skip("so does another user's that refuses connections", "needs root")
    check("an abandoned one of kithd's user is removed", not restart_keeps_it())

    m.stop(signal.SIGKILL)
    os.unlink("kithd.sock")
    m.start(dns)
    check("a deleted socket file is created again", os.path.exists("kithd.sock") and len(m.held) == 6)

    m.stop()
    Path("clock").write_bytes(struct.pack("q", 1000 * 86400))
    subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", "clock.so", SHIFTED_CLOCK, "-ldl"],
                   check=True)
    m.start(dns, LD_PRELOAD="./clock.so", SHIFT_FILE="clock")
    until(lambda: "certificate.waiting" in Path("log").read_text())
    check("a kithd that waits with an expired certificate leaves no client waiting",
          subprocess.call([*status, "5s"]) == 3)
    m.stop()
    m.start(dns)

    m.held = [("kithd.socket", s) for _, s in m.held]
    check("no lookup fails during restarts with a socket unit", m.restarts_unnoticed(port))
    check("its sockets are not stored", [name for name, _ in m.held] == ["kithd.socket"] * 6)
    m.stop()
    m.start("dns.listen=")
    m.stop()
    check("an unused socket is reported", f"127.0.0.1:{port} is not served" in Path("log").read_text())

    m.held = [("kithd.socket", socket.socket())]
    for count, message in ("1", "descriptor 3 is not a listening"), ("x", "'x' is not"), ("65", "0 to 64"):
        m.spawn(dns, LISTEN_FDS=count)
        check(f"LISTEN_FDS={count} is refused", m.stop(0) == 78 and message in Path("log").read_text())

    m.held, port = [], unassigned_port()
    m.start(f"dns.listen=127.0.0.1:{port}", FDSTORE="0")
    # A lost datagram would show only after the whole timeout.
    check("without a store the same lookups fail", not m.restarts_unnoticed(port, "UDP", FDSTORE="0"))
    check("and a stop removes the sockets", m.stop() == 0 and not list(Path().glob("*.sock")))


def main():
    versions = subprocess.check_output([BUILD / "kithd", "-V"], text=True)
    if "ldns" not in versions or "libmicrohttpd" not in versions:
        skip_all("by design: kithd was built without DNS or HTTP")
    # Queries wait only half a second for the start, and a busy disk may take longer to store the epoch.
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="kith-test.") as tmp, \
            tempfile.TemporaryDirectory(prefix="kith-test.", dir=memory) as state:
        os.chdir(tmp)
        manager = Manager(state)
        try:
            scenes(manager)
        finally:
            if manager.pid is not None:
                manager.stop(signal.SIGKILL)
                print(Path("log").read_text(), file=sys.stderr)
    finish()


if __name__ == "__main__":
    main()
