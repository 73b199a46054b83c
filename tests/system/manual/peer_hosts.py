# SPDX-License-Identifier: ISC
"""A host of long_peers.py: kithd, a resolver, and a start script whose processes all end with the power."""

import os
import pathlib
import subprocess

from addresses.programs import LOOPBACK, Failed, require
from clients import recipe
from lab import BOUND_S, KITH, Host

NETWORK = "10.77.0.0/16"
# With these settings, an ordinary name hides most peers.
CONF = f"[dns]\nprefer = zone\nmax-addresses = 1\nreverse = {NETWORK}\n"
# PostgreSQL refuses to run as root.
ENTER = """mount --bind resolv.conf /etc/resolv.conf && mount -t tmpfs none /dev/shm && hostname "$NODE" &&
    exec unshare --map-user=nobody --map-group=nogroup "$@" """
FIRST_UPTIME_S = 86400  # kithd recognises a reboot by an uptime that has gone back


class Peer(Host):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.home = pathlib.Path(self.state + ".home")
        self.home.mkdir()
        self.output = self.home / "output"
        self.output.touch()
        (self.home / "resolv.conf").write_text(f"nameserver {LOOPBACK}\nsearch .\n")
        (self.home / "dnsmasq.conf").write_text(
            recipe("kith-dns.7", "dnsmasq") + f"rev-server={NETWORK},{LOOPBACK}#5486\n")
        self.environment = {"PATH": f"{pathlib.Path(KITH).resolve().parent}:{os.environ['PATH']}",
                            "HOME": str(self.home), "LANG": "C.UTF-8", "KITH_SOCKET": self.socket,
                            "NODE": self.name}
        self.wrapper = ["unshare", "--time", f"--boottime={FIRST_UPTIME_S}"]
        self.script = self.init = None

    def _spawn(self, *command):
        with self.output.open("ab") as log:
            return self.spawn(*command, cwd=self.home, env=self.environment, stdout=log, stderr=log,
                              start_new_session=True)  # Linux shares processors out by session

    def _shell(self, text, arguments=()):
        return ["nsenter", f"--pid=/proc/{self.init.pid}/ns/pid_for_children",
                f"--ipc=/proc/{self.init.pid}/ns/ipc", "unshare", "--uts", "--mount-proc",
                "sh", "-c", ENTER, "sh", "sh", "-ec", text, "sh", *arguments]

    def boot(self):
        # The resolver is the first process of the host's pid namespace, so its end kills all programs.
        self.init = self._spawn("unshare", "--pid", "--ipc", "--kill-child", "dnsmasq", "--no-daemon",
                                "--conf-file=dnsmasq.conf", "--no-resolv", "--no-hosts",
                                "--bind-interfaces", f"--listen-address={LOOPBACK}")
        require(lambda: self.run("ss", "-Hltn", "sport", "53"), f"{self.name} has a resolver")
        self.start()

    def launch(self, text, *arguments):
        self.script = self._spawn(*self._shell(text, arguments))

    def sh(self, text):
        """Returns the output of these commands, or raises Failed."""
        try:
            return self.run(*self._shell(text), cwd=self.home, env=self.environment,
                            stdin=subprocess.DEVNULL)
        except subprocess.SubprocessError as error:
            raise Failed(f"{self.name}: {text}: {str(error.stderr)[-400:]}") from error

    def end_programs(self):
        if self.init is not None:
            self.init.end()
        if self.script is not None:
            self.script.wait(BOUND_S)
        self.init = self.script = None

    def has(self, condition):
        return self.kith("wait", condition, "--for", "0s").get("reached", False)


def cut_power(hosts):
    for host in hosts:
        host.process.kill()
        host.init.kill()
    for host in hosts:
        host.end()
        host.end_programs()
        host.wrapper = []
    require(lambda: not any(host.run("ss", "-Hltun") for host in hosts), "all sockets are closed")
