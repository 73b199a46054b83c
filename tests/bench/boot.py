#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""How soon kithd answers after its start with what it kept: boot.py [ROUNDS]

Nobody else is there: it runs in a network namespace that has loopback alone. From the moment before its program is
executed until the first right answer over DNS, for the last of all services. Prints figures beside the targets.
"""

import os
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../system/membership"))
from many import crowd, make  # noqa: E402 pylint: disable=wrong-import-position

PORT, SERVFAIL = 19053, 2
SIZES = ((100, 300, "0.1 s"), (1000, 3000, "-"), (10000, 3000, "1 s"), (10000, 30000, "-"))


def question(name):
    """RFC 1035, section 4.1: one question, type A."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return bytes([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]) + labels + bytes([0, 0, 1, 0, 1])


def wait_for_answer(ask):
    """The first one but SERVFAIL, which says that it has just begun to start, has to be right."""
    while True:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.connect(("127.0.0.1", PORT))
            s.settimeout(20)
            try:
                s.send(ask)
                answer = s.recv(4096)
            except ConnectionRefusedError:
                time.sleep(0.0005)
                continue
        if answer[3] & 15 != SERVFAIL:
            assert answer[3] & 15 == 0 and answer[7] > 0, answer
            return


def measure(rounds, members, services):
    took = []
    with tempfile.TemporaryDirectory(prefix="kith-boot.") as directory:
        daemon = make(directory, 1)[0]
        kept = os.path.join(daemon.state, "kept")
        conf = os.path.join(directory, "kith.conf")
        with open(conf, "w", encoding="utf-8"):
            pass
        crowd(directory, daemon, members, services)
        shutil.copy(kept, directory)
        for _ in range(rounds):
            shutil.copy(os.path.join(directory, "kept"), kept)
            began = time.perf_counter()
            daemon.start(conf, f"dns.listen=127.0.0.1:{PORT}", knows=True)
            wait_for_answer(question(f"s{min(services, 1000)}.service.kith.internal"))
            took.append(time.perf_counter() - began)
            daemon.process.kill()
            daemon.process.wait()
    return took


def main(rounds=20):
    if os.environ.get("KITH_BOOT_ALONE") is None:
        os.execvpe("unshare", ["unshare", "-rn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                               sys.executable, "-B", *sys.argv], {**os.environ, "KITH_BOOT_ALONE": "1"})
    for members, services, target in SIZES:
        took = measure(rounds, members, services)
        what = f"first answer after a start, {members} members, {services} services"
        print(f"{what:<66} {statistics.median(took) * 1000:>4.0f} ms, highest {max(took) * 1000:.0f} ms"
              f" of {rounds}   {target}", flush=True)


if __name__ == "__main__":
    main(*(int(word) for word in sys.argv[1:2]))
