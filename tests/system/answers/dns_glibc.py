#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""dns_glibc.py [SEED|PATH|OUTAGE...]: kithd must resolve as well and as fast as glibc alone.

A seed draws faulty servers. A path is a row of PATHS, over which many clients ask for one name.
An outage is a row of OUTAGES, in which all servers but the last have lost their uplink.
Each runs in namespaces of its own, and all run at once, because they mostly wait.
"""

import asyncio
import concurrent.futures
import functools
import json
import os
import pathlib
import platform
import random
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from harness import check, finish, skip_all
from forward_lib import (NXDOMAIN, QR, RA, REFUSED, SERVFAIL, UNSHARE, Host, Upstream, answer_to,
                         skip_reason, with_flags)

DOMAINS = 40
NOTIMP = 4
# The delays stay clear of glibc's timeouts, the shortest of which is three seconds.
DELAYS_S = [0, 0, 0, .3, 1.3, 2.2]
REPLIES = ["address"] * 4 + ["dead", "dead", "referral", "truncated", NXDOMAIN, SERVFAIL, REFUSED, NOTIMP]
SERVER_FAULTS = [None, "dead", REFUSED, "slow", "closed"]
PATHS = {"loss": {"loss": .2}, "few-dead-flows": {"dead_every": 20}, "many-dead-flows": {"dead_every": 2},
         "slow": {"delay_s": 2.2}, "slow-dead-flows": {"delay_s": 1.3, "dead_every": 2},
         "dead": {"loss": 1}}
# A timeout of a second needs an idle machine, so contrib/check.d/resolving.sh runs those rows.
OUTAGES = {f"{count}-cut-off-timeout-{timeout_s}": (count, timeout_s)
           for count, timeout_s in [(1, 1), (1, 2), (1, 5), (2, 1)]}
CROWD, CROWD_S = 100, 4
LEAD_S = 1.6  # after this time, kithd accepts a later server's address
SLACK_S = .5  # for a busy machine; a lost packet costs glibc five seconds


@functools.lru_cache(maxsize=None)
def timers():
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def send_later(delay_s, send, answer):
    """Starts no thread for the answer: on a busy machine, that would hold up the server's next query."""
    loop = timers()
    loop.call_soon_threadsafe(loop.call_at, loop.time() + delay_s, send, answer)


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
            send_later(delay_s, send, answer)


class Path(Upstream):
    """A good server behind a path that loses single packets, or all packets of some flows."""

    def __init__(self, address, loss=0, dead_every=0, delay_s=0):
        self.loss, self.dead_every, self.delay_s = loss, dead_every, delay_s
        self.rng, self.flows, self.packets = random.Random(1), {}, 0
        super().__init__(address)

    def serve(self, message, port, send, is_tcp=False):
        is_lost = self.loss == 1
        if message[12:18] == b"\5crowd":  # kithd's probes must not shift the pattern
            self.packets += 1
            flow = self.flows.setdefault(port, len(self.flows))
            is_lost = self.rng.random() < self.loss or (self.dead_every and flow % self.dead_every == 0)
        if not is_lost:
            send_later(self.delay_s, send, answer_to(message))


def look_up(item):
    """Returns the address or None, and the seconds taken."""
    name, start_s = item
    time.sleep(start_s)
    began = time.monotonic()
    try:
        address = socket.getaddrinfo(name, None, socket.AF_INET)[0][4][0]
    except socket.gaierror:
        address = None
    return address, time.monotonic() - began


def start_client(conf, text, schedule):
    conf.write_text(text)
    return subprocess.Popen(["unshare", "--mount", sys.executable, __file__, "--client", conf,
                             json.dumps(schedule)], stdout=subprocess.PIPE)


def run_client(conf, schedule):
    subprocess.run(["mount", "--bind", conf, "/etc/resolv.conf"], check=True)
    with concurrent.futures.ThreadPoolExecutor(len(schedule)) as pool:
        print(json.dumps(list(pool.map(look_up, schedule))))


def look_up_both_ways(home, direct_conf, forward, schedule):
    """Returns the results of glibc alone, and those through kithd."""
    (home / "nsswitch.conf").write_text("hosts: dns\n")
    subprocess.run(["mount", "--bind", home / "nsswitch.conf", "/etc/nsswitch.conf"], check=True)
    host = Host(home)
    try:
        host.configure(*forward)
        clients = [start_client(home / "direct", direct_conf, schedule),
                   start_client(home / "kithd", "nameserver 127.0.0.1\n", schedule)]
        return [json.loads(client.communicate(timeout=60)[0]) for client in clients]
    finally:
        host.end()


def summarise(title, results, late_s):
    """Returns the numbers of failed and of late lookups, and the mean time."""
    times_s = [taken_s for _, taken_s in results]
    failed, late = sum(not address for address, _ in results), sum(taken_s > late_s for taken_s in times_s)
    print(f"# {title}: of {len(results)} lookups, {failed} fail and {late} are late; "
          f"mean {statistics.mean(times_s):.2f} s, worst {max(times_s):.2f} s")
    return failed, late, statistics.mean(times_s)


def compare_path(name, home):
    direct, forwarded = (Path(address, **PATHS[name]) for address in ("127.0.1.1", "127.0.1.2"))
    schedule = [("crowd.example.", i * CROWD_S / CROWD) for i in range(CROWD)]
    expected, got = look_up_both_ways(home, "nameserver 127.0.1.1\n", ["127.0.1.2"], schedule)
    late_s = direct.delay_s + 1
    glibc = summarise(f"{name}, glibc, {direct.packets} packets", expected, late_s)
    kithd = summarise(f"{name}, kithd, {forwarded.packets} packets", got, late_s)
    assert all(have <= want + slack for have, want, slack in zip(kithd, glibc, (0, 0, SLACK_S)))
    is_struggling = direct.delay_s or direct.loss == 1
    assert forwarded.packets <= (CROWD / 3 if is_struggling else direct.packets)


def compare_servers(seed, home):
    rng = random.Random(seed)
    others = [None, *rng.sample(SERVER_FAULTS, seed % 2)]
    faults = [SERVER_FAULTS[seed % len(SERVER_FAULTS)], *rng.sample(others, len(others))]
    servers = [Server(number, fault, rng) for number, fault in enumerate(faults, 1) if fault != "closed"]
    addresses = [f"127.0.1.{i + 1}" for i in range(len(faults))]
    # The lookups are spread out, so that the later ones meet the effects of the earlier ones.
    schedule = [(f"{rng.choice('ab')}.d{i % DOMAINS:02}.example.", rng.uniform(0, 6)) for i in range(120)]
    # A second attempt of glibc would get the same replies.
    direct = "options attempts:1\n" + "".join(f"nameserver {address}\n" for address in addresses)
    expected, got = look_up_both_ways(home, direct, addresses, schedule)
    resolved = [row for row in zip(schedule, expected, got) if row[1][0]]
    *_, glibc_s = summarise(f"seed {seed}, {faults}, glibc", [want for _, want, _ in resolved], 1)
    *_, kithd_s = summarise(f"seed {seed}, {faults}, kithd", [have for _, _, have in resolved], 1)
    wrong = [(item, want, have, [server.plan[item[0][2:5].encode()] for server in servers])
             for item, want, have in resolved
             if want[0] != have[0] and not (have[0] and max(want[1], have[1]) >= LEAD_S)]
    assert not wrong, wrong
    assert kithd_s <= glibc_s + SLACK_S


def compare_outage(name, home):
    def answer_publicly(message):
        is_private = b"\7example\0" in message
        return with_flags(message, QR | RA | NXDOMAIN) if is_private else answer_to(message)

    count, timeout_s = OUTAGES[name]
    addresses = [f"127.0.1.{i + 1}" for i in range(count + 1)]
    for address in addresses[:-1]:
        Upstream(address, is_offline=True)
    Upstream(addresses[-1], answer=answer_publicly)
    schedule = [(f"host{i}.{'org' if i % 4 else 'example'}.", i / 10) for i in range(100)]
    os.environ["RES_OPTIONS"] = f"timeout:{timeout_s}"
    direct = "".join(f"nameserver {address}\n" for address in addresses)
    expected, got = look_up_both_ways(home, direct, addresses, schedule)
    assert summarise(f"{name}, kithd", got, 1)[0] == summarise(f"{name}, glibc", expected, 1)[0] == 0


def main():
    if sys.argv[1:2] == ["--client"]:
        run_client(sys.argv[2], json.loads(sys.argv[3]))
    elif sys.argv[1:2] == ["--inside"]:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        with tempfile.TemporaryDirectory() as home:
            if sys.argv[2] in PATHS:
                compare_path(sys.argv[2], pathlib.Path(home))
            elif sys.argv[2] in OUTAGES:
                compare_outage(sys.argv[2], pathlib.Path(home))
            else:
                compare_servers(int(sys.argv[2]), pathlib.Path(home))
    elif platform.libc_ver()[0] != "glibc":
        skip_all("by design: the C library is not glibc")
    elif reason := skip_reason():
        skip_all(f"{reason}")
    else:
        cases = sys.argv[1:] or [*map(str, range(len(SERVER_FAULTS))), *PATHS, "1-cut-off-timeout-2"]
        runs = [subprocess.Popen([*UNSHARE, sys.executable, __file__, "--inside", case]) for case in cases]
        codes = [run.wait() for run in runs]
        for case, code in zip(cases, codes):
            check(f"case {case}: kithd does as well as glibc", code == 0)
        finish()


if __name__ == "__main__":
    main()
