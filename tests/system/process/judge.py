#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A check, a reload and the next start agree on good and bad values of every setting."""

import grp
import os
import re
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from harness import Process, check_none, finish

BUILD = Path(os.environ["top_builddir"]).resolve()
TABLE = Path(os.environ["top_srcdir"], "src/daemon/config/options.h").read_text()
KITHD = [os.environ.get("KITHD", BUILD / "kithd"), "-c", "kith.conf", "--state", "state"]
IP = f"127.{1 + (os.getpid() >> 16)}.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"
GOSSIP, DNS, FREE, BUSY_TCP, BUSY_UDP = (f"{IP}:{port}" for port in range(7601, 7606))
ABSENT = "192.0.2.1:7606"
BASE = {"network.listen": GOSSIP, "dns.listen": DNS, "control.socket": "./kithd.sock"}
# A plain check cannot tell another program from the running kithd.
BUSY = [BUSY_TCP, BUSY_UDP, "busy.sock"]
VALUES = {
    "NAME": ["a", "test"],
    "PATTERN": ["east-*", "*"],
    "PATH": ["absent", "token", "token/x", "state", "copy.join", "busy.sock", "x" * 110],
    "GROUP": [grp.getgrgid(os.getgid()).gr_name, "daemon", "*"],
    "SEED": [FREE],
    "TAG": ["k=v", "k=" + "v" * 600],
    "HOST": ["web.example"],
    "DOMAIN": ["x.internal"],
    "NETWORK": ["10.0.0.0/8", "0.0.0.0/0"],
    "LISTEN": [GOSSIP, DNS, FREE, BUSY_TCP, BUSY_UDP, ABSENT, f"{IP}:0", f"{IP}:53", f"{FREE} {FREE}"],
    "SERVER": [FREE, DNS],
    "ADVERTISE": ["auto", FREE, f"{FREE} {FREE}"],
    "DURATION": ["0s", "100ms", "10s", "1m"],
    "COUNT": ["2", "512", "65536"],
}


def run(*words):
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True)


def kith(*words):
    return run(BUILD / "kith", "-s", "./kithd.sock", *words)


def configure(settings):
    Path("kith.conf").write_text("".join(
        "[{}]\n{} = {}\n".format(*name.split("."), value)
        for name, values in (BASE | settings).items() for value in values.split(" ")))


class Daemon(Process):
    def __init__(self, settings):
        configure(settings)
        variables = dict(os.environ, NOTIFY_SOCKET=os.path.abspath("notify"))
        super().__init__(KITHD, stderr=subprocess.DEVNULL, env=variables)

    def starts(self):
        while self.poll() is None:
            try:
                if notify.recv(4096).startswith(b"READY=1"):
                    return True
            except socket.timeout:
                pass
        return False

    def __exit__(self, *_):
        self.end()
        listen_anew()


def listen_anew():
    """Discards the messages of the last daemon."""
    global notify
    Path("notify").unlink(missing_ok=True)
    notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notify.bind("notify")
    notify.settimeout(0.005)


def restore_files():
    """A control socket replaces the file at its path."""
    for name in "absent", "token", "copy.join":
        Path(name).unlink(missing_ok=True)
    Path("token").write_text("0123456789abcdef\n")
    shutil.copy("state/cluster.join", "copy.join")


def disagreements(before, changes, expected=None, meanwhile=lambda: None):
    verdicts = []
    restore_files()
    with Daemon(before) as daemon:
        assert daemon.starts(), before
        notify.close()
        meanwhile()
        for change in changes:
            configure(change)
            verdicts.append({"reload": kith("reload")})
            if not set(change.values()) & {*BUSY, f"{IP}:53"}:
                verdicts[-1]["check"] = run(*KITHD, "--check")
    faults = []
    for change, verdict in zip(changes, verdicts):
        restore_files()
        with Daemon(change) as daemon:
            starts = daemon.starts()
        faults += [f"{change}: starts={starts}, {who} exits with {got.returncode} {got.stderr!r}"
                   for who, got in verdict.items()
                   if (got.returncode == 0) != starts or expected not in (None, starts)]
    return faults


def try_rows():
    rows = re.findall(r'X\([A-Z_]+, "(.+?)", "(.+?)", (\w+),.*?"([^"]*)",[\s\\]+(?:true|false)',
                      TABLE, re.S)
    assert len(rows) == TABLE.count("\n\tX(") > 0
    for section, key, kind, words in rows:
        name, values = f"{section}.{key}", words.split() if kind == "WORD" else VALUES[kind]
        check_none(name, disagreements({}, [{name: value} for value in ["", *values]]))


def try_combinations():
    check_none("a listener can take the port of another",
               disagreements({}, [{"network.listen": DNS, "dns.listen": "", "rpc.listen": GOSSIP}], True))
    check_none("the own socket can have another name",
               disagreements({}, [{"control.socket": "state/../kithd.sock"}], True))
    for name, path in ("rpc.auth-key-file", "token"), ("cluster.join-file", "copy.join"):
        check_none(f"the file of {name} can move",
                   disagreements({name: path}, [{name: "moved"}], True, lambda: os.rename(path, "moved")))
    for name in "rpc.listen", "http.listen":
        check_none(f"an open {name} needs a secret", disagreements({}, [{name: "0.0.0.0:0"}], False))
    for name in sorted(front_ends):
        early = {f"{name}.listen": "10.254.253.252:0"}
        before = early | {"network.local": "10.254.253.0/24"}
        check_none(f"{name} can wait for a bridge", disagreements(before, [before], True))
        check_none("but not without network.local", disagreements(before, [early], False))


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    os.umask(0o077)
    versions = run(KITHD[0], "-V").stdout
    front_ends = {name for name, library in (("dns", "ldns"), ("http", "libmicrohttpd"))
                  if re.search(rf"^{library} \d", versions, re.M)}
    if "dns" not in front_ends:
        BASE["dns.listen"] = ""
    kith("init", "test", "--name", "a", "--state", "state", "--seed", GOSSIP,
         "-a", "test.authority").check_returncode()
    VALUES["KEY"] = [kith("init", "--identity", "--state", "other").stdout.strip()]
    others = [socket.create_server((IP, 7604)), socket.socket(type=socket.SOCK_DGRAM),
              socket.create_server("busy.sock", family=socket.AF_UNIX)]
    others[1].bind((IP, 7605))
    listen_anew()
    try_rows()
    try_combinations()
finish()
