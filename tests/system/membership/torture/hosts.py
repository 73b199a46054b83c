# SPDX-License-Identifier: ISC
"""The processes and files of one host: kithd with its handlers and log reader, or the embedded member."""

import contextlib
import os
import select
import shutil
import signal
import subprocess
from pathlib import Path

from lab import BOUND_S, KITH, KITHD, until

from . import calls
from .model import KEPT, Facts, require

SOUND, FULL, READ_ONLY, STALLED = b"-", b"f", b"r", b"s"  # the modes of disk.c
SESSION = "job"  # the name and id of the service of kith run
CONF = """[timing]
profile = local
probe-interval = 400ms
[chaos]
allow = yes
[limits]
max-members = {max_members}
[node]
tag = conf={tag}
[checks]
exec = yes
[service.fixed]
port = {port}
check.interval = 1s
check.tag.primary = test -e {role}
"""
HANDLERS = "[events]\nrun = user=cat >>handled\n[echo]\nrun = query:echo=cat\n"


def in_main(process):
    """Whether the program has set up its first signal, or has ended."""
    status = dict(line.split(":", 1)
                  for line in Path(f"/proc/{process.pid}/status").read_text().splitlines())
    return int(status["SigIgn"], 16) >> signal.SIGPIPE - 1 & 1 or "zombie" in status["State"]


class Daemon:
    def __init__(self, host, programs):
        self.host, self.socket, self.top = host, host.socket, Path(host.state)
        self.disk = self.top / "disk"
        self.state, self.backup = self.disk / "state", self.top / "backup"
        self.role = self.top / "primary"  # while it exists, a check tags the service fixed
        self.disk.mkdir(parents=True)
        (self.top / "handlers.conf").write_text(HANDLERS)
        (self.top / "handled").touch()
        (self.top / "mode").write_bytes(SOUND)
        self.environment = {**os.environ, "LD_PRELOAD": str(programs / "disk.so"),
                            "TORTURE_DISK": str(self.disk),
                            "TORTURE_DISK_MODE": str(self.top / "mode")}
        self.name = self.id = self.identity_file = self.handlers = self.watch = None
        self.session = None  # the process of kith run
        self.mode, self.clock, self.clients = SOUND, [], []
        self.is_ready = False  # it has answered since its start, and no step has stopped it
        self.is_doomed = False  # another thread signals it during a request
        self.may_exit = False  # its disk failed during its start
        self.settings = self.started_with = {"max_members": 100, "tag": "0", "port": 1}
        self.facts, self.saved_facts = Facts(), None
        self.keyed = []  # the requests with a key, for repeats
        self.excuses = set()  # see checks.py
        self.configure()
        reading, self.log_pipe = os.pipe()
        with open(host.log, "ab") as log:
            self.log_reader = host.spawn("cat", stdin=reading, stdout=log)
        os.close(reading)

    @property
    def process(self):
        return self.host.process

    def configure(self, more="", **settings):
        self.settings = {**self.settings, **settings}
        (self.top / "new.conf").write_text(CONF.format(role=self.role, **self.settings) + more)
        (self.top / "new.conf").rename(self.top / "kith.conf")

    def set_disk(self, mode):
        self.may_exit |= not self.is_ready and mode != SOUND
        self.mode = mode
        with open(self.top / "mode", "r+b") as file:
            file.write(mode)

    def spawn(self, program, *words, **more):
        return self.host.spawn(*self.clock, os.path.abspath(program), *words, cwd=self.top,
                               env=self.environment, **more)

    def start(self):
        self.started_with, self.may_exit = self.settings, self.mode != SOUND
        self.is_doomed = False
        self.host.process = self.spawn(KITHD, "-c", self.top / "kith.conf", "--state", self.state,
                                       "--socket", self.socket, "--log", "text",
                                       stdout=self.log_pipe, stderr=self.log_pipe)

    def signal(self, number):
        """No program can handle a signal before it runs, so this waits for main()."""
        while self.process.poll() is None and number != signal.SIGKILL and not in_main(self.process):
            os.sched_yield()
        self.process.send_signal(number)

    def look_ready(self):
        if not self.is_ready and self.process is not None:
            with contextlib.suppress(*calls.GONE):
                _, data = calls.over_http(self, "GET /kith/v1/status", timeout_s=.2)
                status = calls.parse(data)
                self.is_ready, self.id = status["state"] != "starting", status["self"]["id"]
        return self.is_ready

    def lists_services(self):
        """A host refuses to until it has a view of the cluster. Older releases always do."""
        return self.look_ready() and calls.get(self, "status")["sync"].get("ready", True)

    def start_clients(self):
        """Starts the handlers and kith watch, unless they run."""
        if self.handlers is None:
            (self.top / "handlers.conf").write_text(HANDLERS)
            with open(self.top / "handle.log", "ab") as log:
                self.handlers = self.spawn(KITH, "-s", self.socket, "handle", "-v", "--file",
                                           "handlers.conf",
                                           "--state", self.disk / "cursors", stdout=log, stderr=log,
                                           start_new_session=True)
        if self.is_ready and (self.watch is None or self.watch.poll() is not None):
            with open(self.top / "watch.log", "ab") as log:
                self.watch = self.spawn(KITH, "-s", self.socket, "watch", stdout=log, stderr=log)

    def kill_clients(self):
        if self.handlers is not None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.handlers.pid, signal.SIGKILL)
        for process in filter(None, (self.handlers, self.watch)):
            process.kill()
            process.wait()
        self.handlers = self.watch = None

    def end_session(self, is_gentle=False):
        """The service ends with the process, whatever kithd has stored."""
        if self.session is not None:
            self.session.send_signal(signal.SIGTERM if is_gentle else signal.SIGKILL)
            self.session.communicate(timeout=BOUND_S)
        self.session = None
        for facts in filter(None, (self.facts, self.saved_facts)):
            facts.apply({(kind, SESSION): None for kind in ("service", "drain", "check")}, KEPT)

    def stall_log(self):
        """Stops the reader and fills the pipe, as earlier lines would."""
        self.log_reader.send_signal(signal.SIGSTOP)
        pipe = os.open(f"/proc/self/fd/{self.log_pipe}", os.O_WRONLY | os.O_NONBLOCK)
        for size in (4096, 64, 1):
            with contextlib.suppress(BlockingIOError):
                while True:
                    os.write(pipe, b"\n" * size)
        os.close(pipe)

    def mend(self):
        self.set_disk(SOUND)
        self.log_reader.send_signal(signal.SIGCONT)
        while self.clients:
            self.clients.pop().__exit__()

    def copy_state(self, source, target):
        """A copy of a running daemon's directory fails if a temporary file vanishes meanwhile."""
        def copy():
            shutil.rmtree(target, ignore_errors=True)
            with contextlib.suppress(shutil.Error):
                return shutil.copytree(source, target)

        until(copy)

    def close(self):
        self.mend()
        self.kill_clients()
        self.end_session()
        if self.process is not None:
            self.process.end()
        self.log_reader.kill()
        self.log_reader.wait()
        os.close(self.log_pipe)


class Embedded:
    """Runs member.c. Its weight is both that of its service and the value of its tag."""

    def __init__(self, host, programs):
        self.host, self.name, self.state = host, host.name, Path(host.state)
        self.program, self.weight = programs / "member", 1

    def start(self):
        with open(self.host.log, "ab") as log:
            self.host.process = self.host.spawn(self.program, self.state, stdin=subprocess.PIPE,
                                                stdout=subprocess.PIPE, stderr=log, bufsize=0)
        self.command(self.weight)

    def command(self, letter):
        process = self.host.process
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(str(letter).encode())
        require(select.select([process.stdout], [], [], calls.ANSWER_S)[0] and process.stdout.read(1),
                "2 runs: the embedded member", self.host.log_tail(3))

    def restart(self):
        """A forked worker outlives the old process until the new one has started."""
        with self.host.process:
            self.host.kill()
            self.start()
