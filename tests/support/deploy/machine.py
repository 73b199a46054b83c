# SPDX-License-Identifier: ISC
"""A host of the lab with a directory for its files, and with the parts of systemd that kithd relies on."""

import asyncio
import contextlib
import fcntl
import os
import re
import signal
import socket
import time
from pathlib import Path

from lab import BOUND_S, BUILD, KITH, KITHD

NEW = {"kith": KITH, "kithd": KITHD}
OLD = {"kith": os.environ.get("OLD_KITH"), "kithd": os.environ.get("OLD_KITHD")}
ROUTER = os.path.abspath(f"{BUILD}/tests/api/router")
# As in kith-operations(7), only ops may log in, and the steps need sudo. kith remote arranges that itself.
SSH = """#!/bin/sh
while case $1 in -G) exit ;; -*) ;; *) false ;; esac; do shift; done
unset KITH_VIA
case $1:$2 in
ops@*:"kith remote "*) exec "../${1#*@}.root/enter" sh -c "$2" ;;
ops@*:sudo) ;;
*) echo "$1 $2: Permission denied" >&2; exit 255 ;;
esac
host=${1#*@}
shift 2
echo "$host" >>visited
exec "../$host.root/enter" sh -c "$*"
"""


async def until(condition, what, within_s=BOUND_S):
    deadline = time.monotonic() + within_s
    while not condition():
        assert time.monotonic() < deadline, f"waited {within_s} s until {what}"
        await asyncio.sleep(0.02)


async def ended(process, within_s=BOUND_S):
    await until(lambda: process.poll() is not None, f"{process.args[3:]} ends", within_s)
    return process.returncode


def setting(unit, key):
    return re.search(rf"^{key}=(.*)", unit.replace("\\\n", ""), re.M)[1]


def kill_group(process):
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Machine:
    def __init__(self, host):
        self.host, self.name, self.root = host, host.name, Path(host.state).with_name(host.name + ".root")
        self.processes, self.stored_fds, self.is_ready, self.version = [], [], False, None
        self.job = asyncio.Lock()  # like systemd, it restarts nothing during a shutdown
        self.write("enter", f'#!/bin/sh\ncd {self.root}\nexport PATH="$PWD/bin:$PATH" '
                            f'KITH_SOCKET={host.socket}\nexec nsenter --net={host.namespace} "$@"\n')
        self.write("bin/ssh", SSH)
        self.install_kith(NEW)
        self.notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.notices.bind(str(self.root / "notify"))
        asyncio.get_running_loop().add_reader(self.notices, self._read_notice)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def link(self, name, target):
        (self.root / "link").symlink_to(target)
        (self.root / "link").replace(self.root / name)

    def spawn(self, name, command, **more):
        """Starts a shell command in its own process group, with its output in NAME.log."""
        with open(self.root / f"{name}.log", "ab") as log:
            self.processes.append(self.host.spawn(
                str(self.root / "enter"), "bash", "-c", command,
                stdout=log, stderr=log, start_new_session=True, **more))
        return self.processes[-1]

    async def run(self, command):
        assert await ended(self.spawn("shell", command)) == 0, f"{self.name}: {command} failed"

    def install_kith(self, version):
        self.version = version
        for name, path in version.items():
            self.link(f"bin/{name}", os.path.abspath(path))

    def _read_notice(self):
        text, fds, _, _ = socket.recv_fds(self.notices, 4096, 1)
        self.is_ready |= b"READY=1" in text
        if b"FDSTOREREMOVE=1" in text:
            self._drop_sockets()
        for fd in fds:
            name = re.search("FDNAME=(.*)", text.decode())[1]
            self.stored_fds.append((fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, 100), name))
            os.close(fd)

    def _drop_sockets(self):
        while self.stored_fds:
            os.close(self.stored_fds.pop()[0])

    async def start_kithd(self):
        host, fds = self.host, dict(self.stored_fds)
        moves = " ".join(f"{number}<&{fd}-" for number, fd in enumerate(fds, 3))
        helper = Path(self.version["kithd"]).absolute().with_name("kith-check")  # in a build directory
        self.is_ready = False
        host.process = self.spawn("shell", f"""
            test -x {helper} && export KITH_CHECK={helper}
            export NOTIFY_SOCKET=$PWD/notify FDSTORE=64
            export LISTEN_PID=$$ LISTEN_FDS={len(fds)} LISTEN_FDNAMES={":".join(fds.values())}
            exec kithd -c {host.conf} --state {host.state} --socket {host.socket} --log text \
                2>>{host.log} {moves}""", pass_fds=list(fds))
        await until(lambda: self.is_ready, f"kithd starts on {self.name}")

    async def stop_kithd(self, keeps_sockets=False):
        self.host.process.terminate()
        assert await ended(self.host.process) == 0, f"kithd failed on {self.name}"
        if not keeps_sockets:
            self._drop_sockets()

    async def restart_kithd(self, version, keeps_sockets=True):
        """systemd keeps the sockets during a restart, but not between a stop and a start."""
        async with self.job:
            self.install_kith(version)
            await self.stop_kithd(keeps_sockets)
            await self.start_kithd()

    def close(self):
        if self.host.process is not None:
            self.host.process.end()
        self.power_off()

    def power_off(self):
        if self.host.process is not None:
            kill_group(self.host.process)  # first, so that it stores nothing about the others' end
        while self.processes:
            kill_group(self.processes.pop())
        self.host.process = None
        self._drop_sockets()

    def logs(self):
        for path in [Path(self.host.log), *sorted(self.root.glob("*.log"))]:
            with contextlib.suppress(FileNotFoundError):
                if lines := path.read_text(errors="replace").splitlines()[-25:]:
                    yield "\n".join([f"--- {self.name}: {path.name}", *lines])
