#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The manual's trial without root, with a Debian user's PATH, and each next step that kith prints there.

The programs are not on the PATH, as after the quick start, unless KITH_BINDIR names an installation.
"""

import os
import re
import subprocess
from pathlib import Path

from harness import PATIENCE_S, Process, Skip, end_all, until
import examples
from lab import BUILD, check, run, scene

SOURCE = Path(os.environ["top_srcdir"])
INSTALLED = os.environ.get("KITH_BINDIR")
KITH = "kith" if INSTALLED else str(Path(BUILD).resolve() / "kith")
STEPS = [command for _, command in examples.displayed(SOURCE / "man/kith-quickstart.7", "WITHOUT ROOT")]


class User:
    def __init__(self, lab, host, name):
        self.home, self.profile = Path(lab.directory.name, name), ":"
        self.home.mkdir()
        host.run("ip", "route", "add", "default", "dev", "kith0")
        kept = [f"{key}={value}" for key, value in os.environ.items()
                if key.endswith("SAN_OPTIONS") or key == "LD_LIBRARY_PATH"]
        self.login = ["nsenter", f"--net={host.namespace}",
                      "unshare", "--map-user=1000", "--map-group=1000", f"--wd={self.home}",
                      "env", "-i", *kept, f"HOME={self.home}", f"TMPDIR={self.home}",
                      f"PATH={INSTALLED or '/usr/local/bin'}:/usr/bin:/bin"]

    def shell(self, command):
        return [*self.login, "sh", "-c", f"{self.profile}; {command}"]

    def run(self, command, status=0):
        result = subprocess.run(self.shell(command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S)
        assert result.returncode == status, f"{command}: exit {result.returncode}\n{result.stdout}"
        return result.stdout

    def spawn(self, command):
        with open(self.home / "log", "a") as log:
            return Process(self.shell(f"exec {command.rstrip('& ')}"), stderr=log)


def printed(output, label):
    found = re.search(f"{label}: (.*)", output)
    assert found, f"no '{label}' in: {output}"
    return found[1]


def admit(laptop, box, command):
    """A file stands for the pipe through ssh."""
    here, there = command.split(" | ssh box kith ")
    laptop.run(f"{here} >../pipe")
    daemon = box.spawn(f"{KITH} {there} <../pipe")
    box.run(f"{KITH} wait 'service web>=1'")
    return daemon


def follow(lab, laptop, box):
    init, start, serve, register, lookup, admission = STEPS
    advice = laptop.run(f"{KITH} members", 3)
    check("a first command names the trial", "kithd --dev" in advice)
    check("and --via, for a workstation", "--via root@" in advice)
    created = laptop.run(init.replace("kith", KITH, 1))
    if "export PATH" in created:
        laptop.profile = box.profile = printed(created, "so first")
    check("an installation needs no change of PATH", not INSTALLED or laptop.profile == ":")
    check("a first kithd names its cure", "kith init NAME" in box.run("kithd", 71))
    daemon = laptop.spawn(start.split("&")[0])
    laptop.run(start.split("&")[1])
    laptop.spawn(serve)
    undo = printed(laptop.run(register), "To undo")
    check("DNS has the service", laptop.run(lookup).split()[-1] == lab.hosts[0].address())
    other = admit(laptop, box, admission)
    check("and so has the second machine", box.run(lookup) == laptop.run(lookup))
    listing = box.run(f"until curl -fs http://{lab.hosts[0].address()}:8080/; do sleep 0.1; done")
    check("the registered server listens, and offers no file", "<ul>\n</ul>" in listing, listing)

    rejoin = printed(box.run("kith leave"), "To rejoin")
    check("a member leaves", other.wait(PATIENCE_S) == 0)
    check("the next command says how to start it",
          printed(box.run("kith members", 3), "start it with") == rejoin)
    other = box.spawn(rejoin)
    box.run("kith wait ready")
    laptop.run("kith wait 'member box alive'")
    other.kill()
    laptop.run("kith wait 'member box failed'")
    check("so does kith why after a crash", printed(laptop.run("kith why box"), "starts with") == rejoin)

    laptop.run("kith leave")
    until(lambda: daemon.poll() is not None)
    check("and the host with the authority", printed(laptop.run("kith", 3), "start it with") == rejoin)
    laptop.spawn(printed(created, "Next"))
    laptop.run("kith wait 'members>=1'")
    box.run("rm -r .local")
    admit(laptop, box, printed(created, "each other host").replace("NAME", "new", 1).replace("NAME", "box"))
    check("the steps of kith init work too", "new" in laptop.run("kith wait 'member new alive'"))
    laptop.run(undo)


def trial(lab):
    readme = examples.displayed(SOURCE / "README.md", "A first cluster")
    check("the README has the commands for one machine", [command for _, command in readme] == STEPS[:-1])
    if subprocess.run(["unshare", "--map-user=1000", "true"]).returncode != 0:
        raise Skip("it needs user namespaces")
    laptop, box = User(lab, lab.hosts[0], "laptop"), User(lab, lab.hosts[1], "box")
    box.login.append(f"XDG_RUNTIME_DIR={box.home}")  # as after a login under systemd
    try:
        follow(lab, laptop, box)
    finally:
        end_all()


run(scene([trial], hosts=2, families="4", cluster=False))
