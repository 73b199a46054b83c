# SPDX-License-Identifier: ISC
"""What it costs a real kithd to join a large cluster, and whether it answers probes meanwhile.

join.py [MEMBERS]: all but three are made here: signed, and put into what one kithd kept over a restart. Another
one joins through it, while a member written in Python pings that one without pause. Prints processor time until
it lists all, and how long its answers took; a figure is no test.
"""

import base64
import os
import struct
import subprocess
import sys
import tempfile
import threading
import time
import zlib

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../support"))
import insider  # pylint: disable=wrong-import-position
from insider import kith  # pylint: disable=wrong-import-position
from lab import _die_with_parent, becomes_true  # pylint: disable=wrong-import-position

BUILD = os.environ.get("top_builddir", ".")
LIBS = os.path.join(BUILD, ".libs")  # kithd itself, without the wrapper of libtool
ENVIRONMENT = {**os.environ, "LD_LIBRARY_PATH": LIBS}
KNOWS, JOINS, PINGS = 21484, 21485, 21486


def run(*words, **more):
    return subprocess.run([os.path.join(BUILD, "kith"), *words], check=True, text=True, capture_output=True,
                          env=ENVIRONMENT, **more).stdout


def address(port):
    return f"127.0.0.1:{port}"


def kept_member(cid, authority, mac_key, number):
    """One entry of files/kept.h."""
    keys = kith.key_pair(os.urandom(32))
    now = int(time.time())
    certificate = kith.certificate_make({"rights": 4, "identity": keys[0], "serial": now * 1000, "roles": "*",
                                         "not-after": now + 30 * 86400, "name": f"m{number}", "zone": ""},
                                        authority, cid)
    host = f"127.{1 + (number >> 16)}.{number >> 8 & 255}.{number & 255}"
    record = insider.member_record(cid, keys, (1, 1), os.urandom(32), (host, 5484))
    entry = struct.pack("<BBBBIII", 1, 1, 0, 0, now, now, now) + kith.member_id(keys[0])
    entry += struct.pack("<H", len(certificate)) + certificate + record
    entry += kith.H(16, "kth.kept", mac_key, cid, entry)
    return struct.pack("<HI", len(entry), zlib.crc32(entry)) + entry


def make(directory, members):
    """Two hosts' states, the file of a third one, and what the first one keeps."""
    authority, knows = os.path.join(directory, "authority"), os.path.join(directory, "knows")
    run("init", "large", "--name", "knows", "--state", knows, "--authority", authority, "--seed", address(KNOWS))
    for name in ("joins", "pings"):
        with open(os.path.join(directory, name + ".join"), "w", encoding="ascii") as file:
            file.write(run("admit", name, "--authority", authority).replace("seed = ", "# "))
    run("join", os.path.join(directory, "joins.join"), "--state", os.path.join(directory, "joins"))
    with open(os.path.join(directory, "conf"), "w", encoding="ascii"):
        pass  # the defaults have to do
    cid = kith.cluster_id("large")
    seed = insider.key_of(insider.read_identity(authority)["authority-seed"])
    identity = insider.key_of(insider.read_identity(os.path.join(knows, "identity"))["identity"])
    mac_key = kith.H(32, "kth.kept.key", identity)
    with open(os.path.join(knows, "kept"), "wb") as file:
        file.write(b"kith-kept 1\n")
        for number in range(1, members + 1):
            file.write(kept_member(cid, seed, mac_key, number))


def start(directory, name, port, *options):
    with open(os.path.join(directory, name + ".log"), "wb") as log:
        return subprocess.Popen(
            [os.path.join(LIBS, "kithd"), "-c", os.path.join(directory, "conf"), "--state", os.path.join(directory, name), "--socket",
             os.path.join(directory, name + ".sock"), "--log", "json", "-o", f"network.listen={address(port)}",
             "-o", "dns.listen=", *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=ENVIRONMENT,
            preexec_fn=_die_with_parent)


def count(directory, name, event):
    """How often it logged that."""
    with open(os.path.join(directory, name + ".log"), "rb") as log:
        return log.read().count(event)


def wait_until(condition):
    assert becomes_true(condition, 120) is not None


def cpu_ms(process):
    with open(f"/proc/{process.pid}/schedstat", encoding="ascii") as file:
        return int(file.read().split()[0]) / 1e6


class Pings(threading.Thread):
    """Pings one member, again as soon as it has answered: how long that took, and how long its daemon worked
    meanwhile, which is the same on a busy machine."""

    def __init__(self, directory, daemon):
        super().__init__()
        self.daemon_process, self.worked_ms = daemon, []
        self.member = insider.Member(os.path.join(directory, "pings.join"), address(PINGS))
        self.member.join(address(JOINS))
        self.target = next(iter(self.member.others.values()))
        self.took_ms, self.is_over = [], False

    def run(self):
        while not self.is_over:
            began, worked, number = time.perf_counter(), cpu_ms(self.daemon_process), len(self.took_ms)
            self.member.say(self.target, [insider.PING, number, bytes(8)])
            while not any(message[:2] == [insider.ACK, number] for message in
                          self.member.heard(self.member.udp.recv(2048))):
                pass
            self.took_ms.append((time.perf_counter() - began) * 1000)
            self.worked_ms.append(cpu_ms(self.daemon_process) - worked)


def main(members=10000):
    with tempfile.TemporaryDirectory(prefix="kith-bench.") as directory:
        make(directory, members)
        daemons = [start(directory, "knows", KNOWS)]
        try:
            wait_until(lambda: count(directory, "knows", b"node.started"))
            daemons.append(start(directory, "joins", JOINS))
            wait_until(lambda: count(directory, "joins", b"node.started"))
            pings, before, began = Pings(directory, daemons[1]), cpu_ms(daemons[1]), time.monotonic()
            pings.start()
            run("join", address(KNOWS), "--socket", os.path.join(directory, "joins.sock"))
            wait_until(lambda: count(directory, "joins", b"member.joined") >= members)
            took, cpu = time.monotonic() - began, cpu_ms(daemons[1]) - before
            pings.is_over = True
            pings.join()
            print(f"{members} members: joined after {took:.2f} s and {cpu:.0f} ms of processor time; "
                  f"{len(pings.took_ms)} pings meanwhile")
            for what, figures in (("answered after", pings.took_ms), ("worked meanwhile", pings.worked_ms)):
                ordered = sorted(figures)
                print(f"    {what}: median {ordered[len(ordered) // 2]:.2f} ms, p99 "
                      f"{ordered[len(ordered) * 99 // 100]:.2f} ms, max {ordered[-1]:.2f} ms")
        finally:
            for daemon in daemons:
                daemon.kill()
                daemon.wait()


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
