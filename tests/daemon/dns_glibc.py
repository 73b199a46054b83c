#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""dns_glibc.py [SEED...]: kithd must give every address that glibc gets from the same faulty servers.

Each seed runs in namespaces of its own, and all run at once, because they mostly wait.
"""

import concurrent.futures
import json
import pathlib
import platform
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time

from forward_lib import NXDOMAIN, REFUSED, SERVFAIL, UNSHARE, Host, Upstream, answer_to, skip_reason

DOMAINS = 40
NOTIMP = 4
# The delays stay clear of glibc's timeouts, the shortest of which is three seconds.
DELAYS_S = [0, 0, 0, .3, 1.3, 2.2]
REPLIES = ["address"] * 4 + ["dead", "dead", "referral", "truncated", NXDOMAIN, SERVFAIL, REFUSED, NOTIMP]
SERVER_FAULTS = [None, "dead", REFUSED, "slow", "closed"]


class Server(Upstream):
    """Treats each domain in its own way. The last byte of an address names the server."""

    def __init__(self, number, fault, rng):
        self.number, self.fault = number, fault
        self.plan = {b"d%02d" % i: (rng.choice(REPLIES), rng.choice(DELAYS_S)) for i in range(DOMAINS)}
        super().__init__(f"127.0.1.{number}")

    def serve(self, message, port, send, is_tcp=False):
        domain = message[14 + message[12]:][:3]
        reply, delay_s = self.plan.get(domain, (NXDOMAIN, 0))
        if self.fault == "slow":
            delay_s = DELAYS_S[-1]
        elif self.fault:
            reply = self.fault
        answer = bytearray(message)
        answer[2] |= 0x80
        if reply == "address" or (reply == "truncated" and is_tcp):
            answer = answer_to(message)[:-1] + bytes([self.number])
        elif reply == "truncated":
            answer[2:4] = 0x83, 0x80
        elif isinstance(reply, int):
            answer[3] = 0x80 | reply
        if reply != "dead":
            threading.Timer(delay_s, send, [answer]).start()


def look_up(item):
    name, start_s = item
    time.sleep(start_s)
    try:
        return socket.getaddrinfo(name, None, socket.AF_INET)[0][4][0]
    except socket.gaierror:
        return None


def start_client(conf, text, schedule):
    conf.write_text(text)
    return subprocess.Popen(["unshare", "--mount", sys.executable, __file__, "--client", conf,
                             json.dumps(schedule)], stdout=subprocess.PIPE)


def run_client(conf, schedule):
    subprocess.run(["mount", "--bind", conf, "/etc/resolv.conf"], check=True)
    with concurrent.futures.ThreadPoolExecutor(len(schedule)) as pool:
        print(json.dumps(list(pool.map(look_up, schedule))))


def compare(seed, home):
    rng = random.Random(seed)
    (home / "nsswitch.conf").write_text("hosts: dns\n")
    subprocess.run(["mount", "--bind", home / "nsswitch.conf", "/etc/nsswitch.conf"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    others = [None, *rng.sample(SERVER_FAULTS, seed % 2)]
    faults = [SERVER_FAULTS[seed % len(SERVER_FAULTS)], *rng.sample(others, len(others))]
    servers = [Server(number, fault, rng) for number, fault in enumerate(faults, 1) if fault != "closed"]
    addresses = [f"127.0.1.{i + 1}" for i in range(len(faults))]
    # The lookups are spread out, so that the later ones meet the effects of the earlier ones.
    schedule = [(f"{rng.choice('ab')}.d{i % DOMAINS:02}.example.", rng.uniform(0, 6)) for i in range(120)]
    host = Host(home)
    try:
        host.configure(*addresses)
        # A second attempt of glibc would get the same replies.
        direct = "options attempts:1\n" + "".join(f"nameserver {address}\n" for address in addresses)
        clients = [start_client(home / "direct", direct, schedule),
                   start_client(home / "kithd", "nameserver 127.0.0.1\n", schedule)]
        expected, got = (json.loads(client.communicate(timeout=60)[0]) for client in clients)
    finally:
        host.kill()
    print(f"# seed {seed}, faults {faults}: glibc resolves {sum(map(bool, expected))} names, "
          f"and kithd {sum(map(bool, got))}")
    wrong = [(item, want, have, [server.plan[item[0][2:5].encode()] for server in servers])
             for item, want, have in zip(schedule, expected, got) if want and want != have]
    assert any(expected) and not wrong, wrong


def main():
    if sys.argv[1:2] == ["--client"]:
        run_client(sys.argv[2], json.loads(sys.argv[3]))
    elif sys.argv[1:2] == ["--inside"]:
        with tempfile.TemporaryDirectory() as home:
            compare(int(sys.argv[2]), pathlib.Path(home))
    elif platform.libc_ver()[0] != "glibc":
        print("1..0 # SKIP by design: the C library is not glibc")
    elif reason := skip_reason():
        print(f"1..0 # SKIP {reason}")
    else:
        seeds = sys.argv[1:] or [str(seed) for seed in range(len(SERVER_FAULTS))]
        runs = [subprocess.Popen([*UNSHARE, sys.executable, __file__, "--inside", seed]) for seed in seeds]
        for number, (seed, code) in enumerate(zip(seeds, [run.wait() for run in runs]), 1):
            print(f"{'not ok' if code else 'ok'} {number} - seed {seed}: kithd resolves what glibc does")
        print(f"1..{len(seeds)}")


if __name__ == "__main__":
    main()
