# SPDX-License-Identifier: ISC
"""Real daemons on loopback whose wall clock the test sets; see shifted_clock.c."""

import ipaddress
import itertools
import json
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import traceback
import time
from pathlib import Path

import harness
from harness import Process, check, end_all, finish, skip

BUILD = Path(os.environ["top_builddir"]).resolve()
MOCK_SSH = Path(__file__).resolve().with_name("mock_ssh.py")
DAY_S = 86400
PATIENCE_S = 30
# Another test could take a free port while its daemon is down; see own_ip in lib.sh.
OWN_IP = ipaddress.ip_address("127.1.0.0") + os.getpid()
addresses = (f"{OWN_IP}:{port}" for port in itertools.count(15484))


def until(condition, within_s=PATIENCE_S):
    return harness.until(condition, within_s, gap_s=0.03)


class Clock:
    def __init__(self, name):
        self.path = Path(name + ".clock").resolve()
        self.path.touch()  # a running daemon may have mapped it, and would crash at an empty file
        self.set(0)

    def set(self, days):
        self.days = days
        with self.path.open("r+b") as file:
            file.write(struct.pack("q", int(days * DAY_S)))


class Host:
    """A state directory, a socket, and a home for its renewer."""

    def __init__(self, name, clock, kithd=BUILD / "kithd"):
        self.name, self.kithd, self.process, self.listen = name, kithd, None, next(addresses)
        self.log = Path(name + ".log")
        self.renewer = f"{name}.renewer"
        self.env = dict(os.environ, KITH_SOCKET=os.path.abspath(name + ".sock"), SHIFT_FILE=str(clock.path),
                        SHIFT_SYNCED="1", LD_PRELOAD=os.path.abspath("shifted_clock.so"))

    def kith(self, *words, stdin="", code=0):
        done = subprocess.run([BUILD / "kith", *words], env=self.env, input=stdin, text=True,
                              capture_output=True, timeout=2 * PATIENCE_S)
        assert code is None or done.returncode == code, f"{words}: exit {done.returncode}\n{done.stderr}"
        return done

    def ask(self, *words):
        return json.loads(self.kith("--json", *words, code=None).stdout)

    def member(self, name):
        return self.ask("why", name).get("member", {})

    def problems(self):
        return {p["code"]: p for p in self.ask("status")["problems"]}

    def install(self, text, *words):
        return self.kith("join", "-", "--state", self.name, *words, stdin=text)

    def mock_ssh(self, **answers):
        """Makes mock_ssh.py this host's ssh."""
        if not Path("ssh").exists():
            Path("ssh").symlink_to(MOCK_SSH)
            Path("kith").symlink_to(BUILD / "kith")
        self.env["PATH"] = f"{os.getcwd()}:{os.environ['PATH']}"
        Path("answers.json").write_text(json.dumps(answers))

    def spawn(self, command, **settings):
        settings = {"NETWORK_LISTEN": self.listen, "DNS_LISTEN": "", "LOG_FORMAT": "text", **settings}
        env = dict(self.env, **{"KITHD_" + key: value for key, value in settings.items()})
        with self.log.open("w") as log:
            self.process = Process(command, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def embed(self, **environment):
        """Runs tests/api/embedded.c from this state directory. Returns False in a static build."""
        if not (BUILD / ".libs/libkith.so").exists():
            skip("an embedded member takes part", "by design: this build has no shared library")
            return False
        source = Path(__file__).resolve().parents[2]
        sanitizer = ["-fsanitize=" + os.environ["SANITIZER"]] if os.environ.get("SANITIZER") else []
        subprocess.run([*os.environ.get("CC", "cc").split(), *sanitizer, "-I", source / "include",
                        source / "tests/api/embedded.c", BUILD / ".libs/libkith.so",
                        f"-Wl,-rpath,{BUILD}/.libs", "-o", "member"], check=True)
        self.env.update(environment)
        self.spawn(["./member", self.name + "/cluster.join", self.name, self.name])
        return True

    def launch(self, *words):
        self.spawn([self.kithd, "-c", "none.conf", "--state", self.name, "--socket",
                    self.env["KITH_SOCKET"],
                    "-o", "network.listen=" + self.listen, "-o", "dns.listen=", *words])

    def await_start(self):
        until(lambda: "node.started" in self.log.read_text() or self.process.poll() is not None)
        assert self.process.poll() is None, self.log.read_text()

    def start(self, *seeds, options=()):
        self.launch(*(word for seed in seeds for word in ("-o", "cluster.seed=" + seed.listen)), *options)
        self.await_start()

    def stop(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        self.process.wait()
        self.process = None

    def rounds_in(self, seconds):
        """Returns the number of probe rounds that this host starts in that time."""
        before = self.ask("stats")["stats"]["node"]["rounds"]
        time.sleep(seconds)
        return self.ask("stats")["stats"]["node"]["rounds"] - before

    def sees(self, host, state="alive"):
        return self.member(host.name).get("state") == state


def found(clock, name, *words):
    """Returns the first host of a new cluster, whose authority is prod.authority."""
    host = Host(name, clock)
    host.kith("init", "prod", "--name", name, "--state", name, "--seed", "127.0.0.1:1", *words)
    return host


def run(*scenes):
    """Runs each scene in a directory of its own, and exits."""
    source = Path(__file__).resolve().with_name("shifted_clock.c")
    os.environ.pop("NOTIFY_SOCKET", None)
    with tempfile.TemporaryDirectory(prefix="kith-test.") as top:
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", top + "/clock.so", source, "-ldl"],
                       check=True)
        for scene in scenes:
            if sys.argv[1:] and scene.__name__ not in sys.argv[1:]:
                continue
            os.chdir(tempfile.mkdtemp(dir=top))
            shutil.copy(top + "/clock.so", "shifted_clock.so")
            Path("none.conf").touch()
            try:
                scene()
            except (AssertionError, KeyError, subprocess.TimeoutExpired):
                logs = "".join(f"{log}:\n{log.read_text()[-1500:]}" for log in sorted(Path().glob("*.log")))
                check(scene.__name__, False, traceback.format_exc() + logs)
            finally:
                end_all()
    finish()
