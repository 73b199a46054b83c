#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The programs of contrib/http share an id, and follow a service through a pause and a crash of kithd."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

from harness import NO_NODE, Skip, has_node
import http_lib
from http_watch import Daemon
from interop import PATIENCE_S, until

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "contrib/http"


def names_the_missing_setting(d, command):
    with open(d.home / "err", "w") as err:
        program = subprocess.Popen([*command, "web", "8080", "db"], stderr=err,
                                   env={**os.environ, "KITH_HTTP_SOCKET": d.home / "absent.sock"})
    try:
        until(lambda: "control.app-group" in (d.home / "err").read_text())
    finally:
        program.kill()
        program.wait()


def run(d, *command):
    def shows(line):
        until(lambda: (d.home / "out").read_text().splitlines()[-1:] == [line])

    def start(name):
        with open(d.home / name, "w") as out:
            programs.append(subprocess.Popen(
                [*command, "web", "8080", "db"], stdout=out, stderr=subprocess.STDOUT if programs else None,
                env={**os.environ, "KITH_HTTP_SOCKET": d.home / d.socket_name}))
        return programs[-1]

    def streams(count):
        until(lambda: d.counter("http", "waiting") == count)

    programs = []
    names_the_missing_setting(d, command)
    d.kith("register", "db:1", "--id", "one")
    program = start("out")
    try:
        until(lambda: [s["port"] for s in d.call("GET", "services?name=web")["services"]] == [8080])
        shows("127.0.0.1:1")
        program.send_signal(signal.SIGSTOP)
        program.send_signal(signal.SIGCONT)
        d.kill_and_restart()
        d.kith("register", "db:2", "--id", "two")
        shows("127.0.0.1:1 127.0.0.1:2")
        d.kith("deregister", "one")
        shows("127.0.0.1:2")
        streams(2)
        sibling = start("sibling")
        streams(4)
        program.terminate()
        assert program.wait(PATIENCE_S) == 0
        streams(2)
        assert d.call("GET", "services?name=web")["total"] == 1
        d.kith("deregister", "web-8080")
        until(lambda: "web was deregistered" in (d.home / "sibling").read_text())
        streams(1)
        assert d.call("GET", "services?name=web&all")["total"] == 0 and sibling.poll() is None
    finally:
        for program in programs:
            program.kill()
            program.wait()


def skip_without(least, program, option):
    """Skips the case if the program is missing or older than that version."""
    needed = f"it needs {program} {least[0]}.{least[1]}"
    if not shutil.which(program):
        raise Skip(needed)
    version = re.search(r"(\d+)\.(\d+)", subprocess.check_output([program, option], text=True))
    if tuple(map(int, version.groups())) < least:
        raise Skip(f"{needed}: this is {version[0]}")


def python(d):
    run(d, sys.executable, EXAMPLES / "follow.py")


def node(d):
    if not has_node():
        raise Skip(NO_NODE)
    run(d, "node", EXAMPLES / "follow.js")


def go(d):
    skip_without((1, 16), "go", "version")
    subprocess.run(["go", "build", "-o", d.home / "follow", EXAMPLES / "follow.go"], check=True,
                   timeout=300, env={"PATH": os.environ["PATH"], "HOME": d.home})
    run(d, d.home / "follow")


http_lib.main(Daemon, [python, node, go])
