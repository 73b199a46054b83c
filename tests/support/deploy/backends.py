# SPDX-License-Identifier: ISC
"""The kinds of backend: each class is one way of kith-operations(7) to run and replace the service web."""

import asyncio
import os
import re
import signal
import sys
from pathlib import Path

from clients import recipes
from deploy.machine import ROUTER, Machine, ended, kill_group, setting

WEBD = Path(__file__).resolve().with_name("webd.py")
# The status and the seconds until it listens. The broken release starts at once, which is the worst case.
RELEASES = {"v1": (200, 4), "v2": (200, 4), "broken": (500, 0)}
SYSTEMCTL = """#!/bin/sh -e
test "$2" = web
touch "$1"
read -r line <finished
"""


def with_tags(command):
    return command.replace("web:8080", "web:8080 " + recipes("kith-consul.7", "Traefik")[1].strip())


class Backend(Machine):
    title = ""  # of its section in the manual
    upgrade_within_s = 9  # after the script has reached the host
    symptom = "HTTP/1.1 500"  # in the script's report of the broken release
    unit = None  # the main process of the unit web

    def __init__(self, host, front):
        super().__init__(host)
        self.front = front
        self.write("received", "")

    def displays(self):
        """Paths become relative, because each command runs in its machine's directory."""
        return [text.replace("/srv/", "srv/") for text in recipes("kith-operations.7", self.title)]

    def command(self):
        """Returns the ExecStart of the unit web."""
        raise NotImplementedError

    async def install(self):
        for release, (status, start_s) in RELEASES.items():
            self.write(f"srv/web/{release}/webd", f"#!/bin/sh\necho $$ >webd.pid\nexec {sys.executable} "
                       f"-IS {WEBD} received {self.name}/{release} {status} {start_s} $1\n")
        self.link("srv/web/current", "v1")
        self.write("bin/systemctl", SYSTEMCTL)
        os.mkfifo(self.root / "finished")

    def start(self):
        self.unit = self.spawn("web", "exec " + self.command())

    async def open_site(self):
        """Takes the workstation's first step, after all backends have started."""

    async def stop(self):
        self.unit.terminate()
        await ended(self.unit)

    def crash(self):
        os.kill(int((self.root / "webd.pid").read_text()), signal.SIGKILL)

    async def serve_systemctl(self):
        with open(self.root / "finished", "r+b", buffering=0) as finished:
            while True:
                for verb in "stop", "start", "restart":
                    if (self.root / verb).exists():
                        (self.root / verb).unlink()
                        if verb != "start":
                            await self.stop()
                        if verb != "stop":
                            self.start()
                        finished.write(b"\n")
                await asyncio.sleep(0.05)

    def release(self):
        return os.readlink(self.root / "srv/web/current")

    def received(self):
        """Returns the number of each request that has reached this host's program."""
        return list(map(int, (self.root / "received").read_text().split()))


class Drain(Backend):
    title = "With a drain"

    def command(self):
        return "srv/web/current/webd"

    async def install(self):
        await super().install()
        await self.run(with_tags(self.displays()[0]))


class Run(Backend):
    title = "With kith run"

    def command(self):
        return with_tags(setting(self.displays()[0], "ExecStart"))


class Router(Backend):
    """The example of kith-view(3) registers and drains itself, and passes requests to the release's webd.

    That webd runs on the proxies' host, because a drain of this host must not remove it."""
    title = "With kith run"  # only the script
    symptom = ""  # it has no check
    upstream = None

    def command(self):
        tags = " ".join(re.findall(r"--tag (\S+)", with_tags("web:8080")))
        return f"{ROUTER} web 0.0.0.0 8080 behind-{self.name} {tags}"

    async def install(self):
        await super().install()
        self.port = 9000 + int(self.name[-1])
        await self.front.run(f"kith register behind-{self.name}:{self.port}")

    def start(self):
        if self.upstream is not None:
            kill_group(self.upstream)
        self.upstream = self.front.spawn("webd", f"cd {self.root} && exec srv/web/current/webd {self.port}")
        super().start()

    def crash(self):
        self.unit.kill()


class Colours(Backend):
    """Runs the units blue and green. Only the event blue_green suits it."""
    title = "Blue and green"
    serving = "v1"

    async def install(self):
        await super().install()
        self.link("srv/blue", "web/v1")
        self.link("srv/green", "web/v1")
        self.commands = dict(zip(("blue", "green"), re.findall(
            r"^ExecStart=(.*)", self.displays()[0].replace("\\\n", ""), re.M)))
        self.units = {}

    def start(self, colours=("blue", "green")):
        for colour in colours:
            self.units[colour] = self.spawn(colour, "exec " + self.commands[colour])

    async def open_site(self):
        self.front.write("switch", self.displays()[1])
        await self.switch("green", "blue")

    async def switch(self, old, new, status=0):
        await self.front.run(f"KITH_VIA=ops@web-2 ./switch {old} {new}; test $? = {status}")

    async def restart_green(self, release):
        self.units["green"].terminate()
        await ended(self.units["green"])
        self.link("srv/green", f"web/{release}")
        self.start(["green"])

    def release(self):
        return self.serving


KINDS = {"drain": Drain, "run": Run, "router": Router}
ALL_KINDS = {**KINDS, "colours": Colours}
