# SPDX-License-Identifier: ISC
"""Runs third-party programs on the lab's hosts, each with the name server that the test chooses."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile

from lab import BOUND_S, Unavailable, becomes_true

DOMAIN = "kith.internal"
LOOPBACK = "127.0.0.1"
PATIENCE_S = 3  # a request that takes longer has failed
BIND_RESOLV_CONF = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'


class Failed(Exception):
    """A client has failed. Any other exception means that the test itself is broken."""


def need(*programs):
    if missing := [program for program in programs if shutil.which(program) is None]:
        raise Unavailable(f"{', '.join(missing)} not on the PATH: sh contrib/check full provides them")


def require(condition, claim, within_s=BOUND_S, error=TimeoutError):
    if becomes_true(condition, within_s) is None:
        raise error(f"not within {within_s} s: {claim}")


def member_name(host):
    return f"{host.name}.node.{DOMAIN}"


def endpoint(address, port):
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


class Workspace(contextlib.ExitStack):
    """Owns the files and the processes of all programs in one lab."""

    def __init__(self, lab):
        super().__init__()
        self.directory = pathlib.Path(lab.directory.name)


class Shell:
    """A directory and a name server for the programs of one client or server."""

    def __init__(self, workspace, host, name_server=LOOPBACK):
        self.workspace, self.host = workspace, host
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=workspace.directory))
        self.log = self.write("log", "")
        resolv_conf = self.write("resolv.conf", f"nameserver {name_server}\nsearch .\n")
        self.prefix = ["unshare", "--mount", "sh", "-c", BIND_RESOLV_CONF, resolv_conf]

    def write(self, name, text):
        path = self.directory / name
        path.write_text(text, encoding="utf-8")
        return path

    def run(self, *command):
        """Returns the command's output, or raises Failed."""
        try:
            return self.host.run(*self.prefix, *map(str, command), cwd=self.directory)
        except subprocess.CalledProcessError as error:
            raise Failed(" ".join(error.stderr.split())[-300:] or f"status {error.returncode}") from error

    def spawn(self, *command):
        with self.log.open("ab") as log:
            process = self.host.spawn(*self.prefix, *command, cwd=self.directory, stdout=log, stderr=log)
        self.workspace.callback(process.wait, BOUND_S)
        self.workspace.callback(process.terminate)
        return process

    def last_line(self):
        return self.log.read_text(encoding="utf-8").strip().rpartition("\n")[2]

    def check_running(self, process):
        if process.poll() is not None:
            raise Failed(f"exit on {self.host.name}: {self.last_line()}")

    def wait_listening(self, process, port, address=LOOPBACK):
        def listens():
            self.check_running(process)
            return self.host.run("ss", "-Hltn", "src", endpoint(address, port))

        require(listens, f"{self.host.name} listens on port {port}")
