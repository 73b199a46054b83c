#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures what libnss_kith's order adds to getaddrinfo(), with all instances in the caller's subnet.

The plain lookup is that of a program called nginx. A time is the median of turns that alternate, and
includes kithd's part. The system calls are those of the caller. Needs strace.
"""

import ctypes
import pathlib
import socket
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from lab import BUILD, Lab, _ready  # noqa: E402
from networks.job import command  # noqa: E402
from networks.wiring import Group, Machine, Router, link  # noqa: E402

PROGRAMS = b"nginx", b"app"
TURNS, LOOKUPS = 200, 10
LIBC = ctypes.CDLL(None)


def look_up(program, name, count):
    """Returns the microseconds of one lookup. Python's own function would add the cost of its list."""
    hints, found = (ctypes.c_int * 12)(0, 0, socket.SOCK_STREAM), ctypes.c_void_p()
    ctypes.c_char_p.in_dll(LIBC, "program_invocation_name").value = program
    began_ns = time.perf_counter_ns()
    for _ in range(count):
        assert LIBC.getaddrinfo(name, None, hints, ctypes.byref(found)) == 0
        LIBC.freeaddrinfo(found)
    return (time.perf_counter_ns() - began_ns) / 1000 / max(count, 1)


def client(name, program=None, count=0):
    getattr(LIBC, "__nss_configure_lookup")(b"hosts", b"kith")
    look_up(PROGRAMS[0], name.encode(), 1)
    if program:
        look_up(PROGRAMS[int(program)], name.encode(), int(count))
        return
    turns = [[look_up(each, name.encode(), LOOKUPS) for each in PROGRAMS] for _ in range(TURNS)]
    print(*map(statistics.median, zip(*turns)))


def measure(host, title, name):
    start = ["env", f"LD_LIBRARY_PATH={BUILD}/.libs", f"KITH_DNS_SOCKET={host.socket}.dns",
             sys.executable, "-B", __file__, f"{name}.service.kith.internal"]

    def count_calls(program, count):
        host.run("strace", "-o", f"{host.state}.trace", *start, str(program), str(count))
        return len(pathlib.Path(f"{host.state}.trace").read_bytes().splitlines())

    plain_us, ordered_us = map(float, host.run(*start).split())
    idle = count_calls(0, 0)
    plain, ordered = ((count_calls(program, 100) - idle) / 100 for program in range(2))
    print(f"{title:26} {plain_us:5.0f} to {ordered_us:5.0f} us ({ordered_us / plain_us:.2f}), "
          f"{plain:4.0f} to {ordered:4.0f} system calls ({ordered / plain:.2f})", flush=True)


def main():
    _ready()
    with Lab(1, cluster=False, network=Router, host=Machine) as lab:
        host = lab.hosts[0]
        link("lan")
        Group([host]).card("lan", "10.9.0.1/24", "2001:db8:9::1/64")
        Group([host]).configure("[answers]", "families = all")
        lab.admit([host], ["10.9.0.1"])
        host.start()
        command(host, "wait", "ready", "--for", "30s")
        command(host, "renew", host.name, "--service", "*", "--external", "-a", lab.authority)
        for title, prefixes in ("IPv4", ["10.9.0."]), ("dual-stack", ["10.9.0.", "2001:db8:9::"]):
            for count in 3, 32:
                name = f"s{len(prefixes)}-{count}"
                for i in range(count):
                    command(host, "register", f"{name}:80", "--id", f"{name}-{i}",
                            *(f"--addr={prefix}{2 + 7 * i}" for prefix in prefixes))
                command(host, "wait", f"service {name}=={count}", "--for", "30s")
                measure(host, f"{title}, {count} instances", name)


if __name__ == "__main__":
    client(*sys.argv[1:]) if sys.argv[1:] else main()
