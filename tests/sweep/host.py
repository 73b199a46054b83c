# SPDX-License-Identifier: ISC
"""The host under test: one directory, the commands that run in it, and the member whose state is in a/."""

import contextlib
import ipaddress
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path

import harness
from injector import Injector

PATIENCE_S = 30
PORT = 15484
HISTORY_KIB = 64


def until(condition, what):
    deadline, pause_s = time.monotonic() + PATIENCE_S, 0.002
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(pause_s)
        pause_s = min(1.3 * pause_s, 0.05)


def read_files():
    """Returns the mode and contents of everything in the working directory; a directory has None."""
    return {str(path): (path.stat().st_mode, None if path.is_dir() else path.read_bytes())
            for path in sorted(Path().rglob("*"))}


def write_files(files):
    """Works in place, so that a member does not take its state for a copy."""
    present = read_files()
    for name in sorted(present.keys() - files.keys(), reverse=True):
        (shutil.rmtree if present[name][1] is None else os.unlink)(name)
    for name, (mode, data) in sorted(files.items() - present.items()):
        if data is None:
            Path(name).mkdir(exist_ok=True)
        else:
            Path(name).write_bytes(data)
        os.chmod(name, mode)


class Process(harness.Process):
    def __init__(self, words, env, stdin=subprocess.DEVNULL, stdout=None):
        self.log = tempfile.TemporaryFile()
        # Without a terminal, kith cannot prompt for a passphrase.
        super().__init__(words, env=env, bufsize=0, stdin=stdin, stdout=stdout or self.log, stderr=self.log,
                         start_new_session=True)

    def said(self):
        return os.pread(self.log.fileno(), 1 << 20, 0).decode(errors="replace")

    def has_ended(self):
        return self.poll() is not None

    def finish(self):
        until(self.has_ended, f"the end of {self.args[1:]}")
        return self.returncode, self.said()


class Host:
    def __init__(self, programs, top):
        self.programs, self.top, self.member, self.kind, self.processes = programs, top, None, "kithd", []
        self.ip = str(ipaddress.ip_address("127.1.0.0") + os.getpid())
        root = top / "host"
        root.mkdir()
        os.chdir(root)
        self.injector = Injector(root)
        self.env = dict(programs.env, SWEEP_ROOT=str(root), KITH_SOCKET=f"{top}/a/kithd.sock",
                        HOME=str(top))
        (top / "kith.conf").touch()

    def spawn(self, actor, words, **files):
        self.processes.append(Process(words, dict(self.env, SWEEP_ACTOR=actor), **files))
        return self.processes[-1]

    def begin(self, line, actor="kith"):
        """Starts kith with the words of a line, which may have {FILE} for its contents, and >FILE."""
        line, _, output = line.partition(" >")
        words = [Path(word[1:-1]).read_text().strip() if word[0] == "{" else word
                 for word in shlex.split(line)]
        with open(output, "w") if output else contextlib.nullcontext() as file:
            return self.spawn(actor, [self.programs.kith, *words], stdout=file)

    def run(self, step):
        """Runs a line or a function. Returns its status, 0 for a reported success, and its text."""
        return (step(self) or (0, "")) if callable(step) else self.begin(step).finish()

    def must(self, *steps):
        for step in steps:
            status, text = self.run(step)
            assert status == 0, f"'{getattr(step, '__name__', step)}' gives {status}: {text}"

    def http(self, method, path, body=None):
        """Returns 0 or the status of a failure, and the body."""
        data = "" if body is None else json.dumps(body)
        with socket.socket(socket.AF_UNIX) as peer, contextlib.suppress(ConnectionError):
            peer.settimeout(PATIENCE_S)
            peer.connect(f"{self.top}/a/http.sock")
            peer.sendall(f"{method} {path} HTTP/1.0\r\nHost: localhost\r\n"
                         "Content-Type: application/json\r\n"
                         f"Content-Length: {len(data)}\r\n\r\n{data}".encode())
            head, _, text = peer.makefile().read().partition("\n\n")
            if '"kept":false' in text or "X-Kith-Kept: false" in head:
                return 1, text  # see WRITING in kith-api(7)
            if head:
                return 0 if head[9] == "2" else int(head[9:12]), text
        return 1, "no answer"

    def ask(self, path):
        return json.loads(self.http("GET", "/kith/v1/" + path)[1])

    def spawn_kithd(self, state, port, actor="kithd"):
        return self.spawn(actor, [
            self.programs.kithd, "-c", self.top / "kith.conf", "--state", state, "--log", "text",
            "--socket", self.top / state / "kithd.sock", "-o", f"network.listen={self.ip}:{port}",
            "-o", "dns.listen=", "-o", f"history.max-kib={HISTORY_KIB}"])

    def start(self, *ticket):
        self.crash()
        if self.kind == "kithd":
            member = self.spawn_kithd("a", PORT)
        else:
            member = self.spawn("agent", [self.programs.member, "a", f"{self.ip}:{PORT}", *ticket],
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.member = member
        until(lambda: member.has_ended() or "node.started" in member.said() or
              "file.failed file=epoch" in member.said(), "the start")
        if "node.started" in member.said():
            return 0, member.said()
        self.crash()
        return 1, member.said()

    def is_running(self):
        return self.member is not None and not self.member.has_ended()

    def stop(self):
        if self.kind == "kithd":
            self.member.terminate()
        else:
            self.member.stdin.close()
        return self.member.finish()

    def crash(self):
        if self.member is not None:
            self.member.kill()
            self.member.wait()

    @contextlib.contextmanager
    def frozen(self):
        if self.is_running():
            os.kill(self.member.pid, signal.SIGSTOP)
            os.waitid(os.P_PID, self.member.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield
        if self.is_running():
            self.member.send_signal(signal.SIGCONT)

    def end_all(self):
        while self.processes:
            process = self.processes.pop()
            process.kill()
            process.wait()
        self.injector.set("off")
