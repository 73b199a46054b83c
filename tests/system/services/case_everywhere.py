#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""drain, undrain and override with --everywhere, with a real sshd on each host."""

import json
import os
import re
import signal
import subprocess
import time
from pathlib import Path
from shutil import which

from harness import Skip
from lab import BOUND_S, KITH, check, run, say, scene, until

SSH, SSHD = which("ssh"), which("sshd", path=os.environ["PATH"] + ":/usr/sbin")
# Logs each login. While the file HOST.held exists, a login to that host hangs.
WRAPPER = """#!/bin/sh
for word; do case $word in root@*) host=${{word#*@}} ;; esac; done
case " $* " in *" -G "*) ;; *)
    echo "$host" >>{home}/logins
    while test -e {home}/$host.held; do sleep 0.1; done
esac
exec {ssh} -F {home}/ssh_config "$@"
"""
START = ("mount -t tmpfs tmpfs /run && mkdir -m 755 /run/sshd && mount --bind {home}/passwd /etc/passwd && "
         "mount --bind {home}/shadow /etc/shadow && exec {sshd} -Def {home}/{name}.sshd")


class Site:
    """Each host runs two instances of web, and the operator works on the first host."""

    def __init__(self, lab):
        has_one_user = Path("/proc/self/uid_map").read_text().split()[2] == "1"
        if not SSH or not SSHD or os.geteuid() != 0 or has_one_user:
            raise Skip("it needs root, ssh and sshd (Debian: openssh-server)")
        self.hosts, self.home, self.servers = lab.hosts, Path(lab.directory.name), {}
        (self.home / "bin").mkdir()
        (self.home / "bin/kith").symlink_to(os.path.abspath(KITH))
        (self.home / "bin/ssh").write_text(WRAPPER.format(home=self.home, ssh=SSH))
        (self.home / "bin/ssh").chmod(0o755)
        subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", self.home / "key"], check=True)
        (self.home / "known").write_text("* " + (self.home / "key.pub").read_text())
        (self.home / "passwd").write_text(f"root:x:0:0::{self.home}:/bin/sh\n"
                                          "sshd:*:65534:65534::/:/bin/false\n")
        (self.home / "shadow").write_text("root:*:::::::\n")
        self.name_hosts()
        for host in self.hosts:
            self.start_sshd(host)
            for version in "v1", "v2":
                assert host.kith("register", "web", "--id", version, "--tag", version)["ok"]
        assert self.hosts[0].kith("wait", f"service web=={2 * len(self.hosts)}")["ok"]

    def name_hosts(self, **others):
        (self.home / "ssh_config").write_text(
            f"IdentityFile {self.home}/key\nUserKnownHostsFile {self.home}/known\nBatchMode yes\n"
            "KexAlgorithms curve25519-sha256\n"
            + "".join(f"Host {h.name}\nHostName {others.get(h.name, h).address()}\n" for h in self.hosts))

    def start_sshd(self, host):
        log = self.home / f"{host.name}.sshd.log"
        (self.home / f"{host.name}.sshd").write_text(
            f"HostKey {self.home}/key\nAuthorizedKeysFile {self.home}/key.pub\nStrictModes no\n"
            f"PidFile none\nSetEnv PATH={self.home}/bin:/usr/bin:/bin KITH_SOCKET={host.socket}\n")
        with open(log, "w") as file:
            start = START.format(home=self.home, sshd=SSHD, name=host.name)
            self.servers[host] = host.spawn("unshare", "--mount", "sh", "-c", start, stderr=file)
        until(lambda: "listening" in log.read_text())

    def stop_sshd(self, host):
        server = self.servers.pop(host)
        server.terminate()
        server.wait(BOUND_S)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for host in list(self.servers):
            self.stop_sshd(host)

    def begin(self, command):
        (self.home / "logins").write_text("")
        return subprocess.Popen(
            ["nsenter", f"--net={self.hosts[0].namespace}", "sh", "-c", command], text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            start_new_session=True,
            env={**os.environ, "PATH": f"{self.home}/bin:{os.environ['PATH']}", "KITH_VIA": "root@h1"})

    def expect(self, claim, command, status, *texts, drained=None):
        process = self.begin(command)
        output = process.communicate(timeout=BOUND_S)[0]
        state = self.drained()
        check(claim, process.returncode == status and all(text in output for text in texts)
              and drained in (None, state), f"exit {process.returncode}, drained: {state}\n{output}")
        return output

    def drained(self):
        """Asks each owner, whose record may still wait for the rate limit."""
        return " ".join(f"{h.name}/{id}" for h in self.hosts if h.process is not None
                        for id, state in h.kith("check")["states"].items() if state == "drained")


def undo_of(output):
    return re.search(r"^To undo: (.*)", output, re.M)[1]


DRAIN = "kith drain web --where tag=v2 --everywhere"
ALL = "h1/v2 h2/v2 h3/v2 h4/v2"


def routine(site):
    site.expect("a dry run logs in, and changes nothing", f"{DRAIN} --dry-run", 0,
                "[4/4] h4: v2 would be drained", drained="")
    check("with one login for each host",
          sorted((site.home / "logins").read_text().split()) == ["h1", "h2", "h3", "h4"])
    output = site.expect("a drain reaches each owner", DRAIN, 0, "[2/4] h2: v2 drained",
                         "To undo: kith undrain web --where tag=v2 --everywhere\n", drained=ALL)
    site.expect("the rest is not drained", "kith drain web --where tag=v1 --everywhere", 6, "--force",
                drained=ALL)
    check("a repeat has nothing to undo",
          "undo" not in site.expect("a repeat succeeds", DRAIN, 0, "v2 unchanged"))
    forced = site.expect("the operator can insist", "kith drain web --everywhere --force", 0, "v1 drained")
    site.expect("the undo leaves the earlier drains alone", undo_of(forced), 0, drained=ALL)
    site.expect("the first undo ends those", undo_of(output) + " --wait", 0, drained="")
    site.expect("no match is an error", "kith drain web --where tag=v3 --everywhere", 1, "no instance")
    reply = json.loads(site.expect("an override has one JSON document",
                                   "kith override web --where tag=v2 --share 5% --everywhere --json", 0))
    check("with each host", [host["result"] for host in reply["hosts"]] == ["changed"] * 4, reply)
    site.expect("and its undo", reply["undo"], 0, "h4: v2 changed")
    check("which leaves no override", all(host.kith("override")["overrides"] == [] for host in site.hosts))


def errors(site):
    site.name_hosts(h3=site.hosts[3])
    output = site.expect("a login that reaches another member ends the run", DRAIN, 6, "another member: h4",
                         "Skipped: h4\n", drained="h1/v2 h2/v2")
    site.name_hosts()
    site.expect("the undo of a part works", undo_of(output), 0, drained="")
    site.stop_sshd(site.hosts[1])
    output = site.expect("a failed login ends the run", DRAIN, 3, "Connection refused", "Skipped: h3 h4\n",
                         drained="h1/v2")
    site.start_sshd(site.hosts[1])
    site.expect("its undo works too", undo_of(output), 0, drained="")


def interruption(site):
    (site.home / "h3.held").touch()
    process = site.begin("exec env --default-signal=INT " + DRAIN)  # a background job ignores it
    output = process.stdout.readline() + process.stdout.readline()
    os.killpg(process.pid, signal.SIGINT)
    output += process.communicate(timeout=BOUND_S)[0]
    check("an interrupted run names the rest, and its undo", process.returncode == -signal.SIGINT
          and re.search(r"^Skipped:.* h4\n", output, re.M) and '"h2"' in undo_of(output)
          and site.drained() == "h1/v2 h2/v2", output)
    (site.home / "h3.held").unlink()
    site.expect("a repeat completes it", DRAIN, 0, "h2: v2 unchanged", "h3: v2 drained", drained=ALL)


def dead_host(site):
    site.hosts[2].kill()
    assert site.hosts[0].kith("wait", "member h3 failed")["ok"]
    site.expect("a host that is down is named, and the others change", "kith undrain web --everywhere", 1,
                "Down: h3\n", drained="")
    site.hosts[2].start()
    assert site.hosts[0].kith("wait", "member h3 alive")["ok"]
    site.expect("a repeat reaches it after its return", "kith undrain web --everywhere", 0, "v2 undrained",
                drained="")


def four_hosts(lab):
    with Site(lab) as site:
        for part in routine, errors, interruption, dead_host:
            part(site)


def fifty_hosts(lab):
    with Site(lab) as site:
        began = time.monotonic()
        process = site.begin(DRAIN)
        output = process.communicate(timeout=BOUND_S)[0]
        took_s = time.monotonic() - began
        say(f"50 hosts took {took_s:.1f} s")
        check("50 hosts are drained", process.returncode == 0 and len(site.drained().split()) == 50, output)
        check("within 10 seconds", took_s <= 10, took_s)


run(scene([four_hosts], hosts=4, families="4"), scene([fifty_hosts], hosts=50, families="4"))
