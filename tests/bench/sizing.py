#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures a kithd that joins a cluster: its first DNS answer, the time until it knows everything,
and its cost. Fails if that first answer differs from the answer at readiness.

In a small cluster every member is a kithd. In a large one, only the seed and the newcomers are;
the others are passive nodes of one process (tests/support/crowd.c), which answer probes and send
none. Everything runs on loopback in a network namespace.
"""

import argparse
import contextlib
import itertools
import pathlib
import socket
import statistics
import struct
import subprocess
import tempfile
import time

from measure import BUILD, Kithd, Process, await_true, cpu_s, enter_namespace, init_cluster, memory_mb

SIZES = "10:0,100:0,100:1000,1000:0,1000:10000,5000:0,10000:0,10000:100000"
REAL_MAX = 100  # members
SERVICES_MAX = 512  # of one host
NAMES = 1000
SETTLE_S = 20
SETTINGS = "[dns]\nlisten =\n"  # the daemons would share its default address
DNS_PORT = 8600
QUERY = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + b"\2s1\7service\4kith\10internal\0\0\1\0\1"
COLUMNS = {"answer s": 2, "its CPU s": 2, "ready s": 2, "join CPU s": 2, "checked s": 2, "peak MB": 1,
           "private MB": 1, "idle ms/s": 2, "sends B/s": 0}  # and decimals
Results = dict[str, list[float]]


def sizes(text: str) -> list[tuple[int, int]]:
    pairs = (size.split(":") for size in text.split(","))
    return [(int(members), int(instances)) for members, instances in pairs]


def kithd_of(build: pathlib.Path) -> list[str]:
    return ["env", f"LD_LIBRARY_PATH={build}/.libs", f"{build}/.libs/kithd"]


def look_up(host: Kithd) -> set[bytes]:
    """Returns the addresses of the service s1, or none while the host gives no answer."""
    with socket.socket() as connection:
        if connection.connect_ex((host.address, DNS_PORT)) != 0:
            return set()
        connection.sendall(struct.pack("!H", len(QUERY)) + QUERY)
        with connection.makefile("rb") as stream:
            answer = stream.read(int.from_bytes(stream.read(2), "big"))
    records = answer[len(QUERY):][:16 * int.from_bytes(answer[6:8], "big")]
    return {address for address, in struct.iter_unpack("12x4s", records)}


def start_real(stack: contextlib.ExitStack, hosts: list[Kithd], instances: int,
               build: pathlib.Path) -> None:
    for index, host in enumerate(hosts):
        share = range(instances * index // len(hosts), instances * (index + 1) // len(hosts))
        services = "".join(f"[service.s{i % NAMES + 1}]\nport = 8080\n" for i in share)
        stack.enter_context(host.start(SETTINGS + services, kithd_of(build)))


def start_crowd(stack: contextlib.ExitStack, authority: pathlib.Path, seed: Kithd, members: int,
                instances: int, build: pathlib.Path = BUILD) -> Process:
    log = authority.with_name("crowd.log")
    stack.enter_context(Process([str(BUILD / "tests/support/crowd"), str(authority), str(seed.state),
                                 str(members), str(instances), "5484", "passive"], log))
    await_true(lambda: log.read_text() != "", "the crowd", 0.2)
    if log.read_text() != "ready\n":
        raise SystemExit(log.read_text())
    return stack.enter_context(seed.start(SETTINGS, kithd_of(build)))


def sent_bytes(host: Kithd) -> int:
    counters = host.counters()
    return counters["bytes_sent"] + counters["stream_bytes_sent"]


def measure_idle(daemons: dict[Kithd, Process], idle_s: int) -> Results:
    time.sleep(SETTLE_S)
    before_bytes, before_s = list(map(sent_bytes, daemons)), list(map(cpu_s, daemons.values()))
    time.sleep(idle_s)
    return {"idle ms/s": [(cpu_s(process) - used_s) * 1000 / idle_s
                          for process, used_s in zip(daemons.values(), before_s)],
            "sends B/s": [(sent_bytes(host) - sent) / idle_s for host, sent in zip(daemons, before_bytes)]}


def first_answer(host: Kithd) -> set[bytes]:
    found: set[bytes] = set()

    def is_answered() -> bool:
        found.update(look_up(host))
        return bool(found)

    await_true(is_answered, "the first answer", 0.005)
    return found


def measure(directory: pathlib.Path, members: int, instances: int, build: pathlib.Path,
            options: argparse.Namespace) -> Results:
    is_real, others = members <= REAL_MAX, members - options.runs
    hosts = [Kithd(directory, f"h{i}", f"127.0.0.{i + 1}")
             for i in range(members if is_real else 1 + options.runs)]
    authority = init_cluster(directory, hosts)
    results: Results = {column: [] for column in COLUMNS}
    newcomers = {}
    with contextlib.ExitStack() as stack:
        if is_real:
            start_real(stack, hosts[:others], instances, options.beside or BUILD)
        else:
            start_crowd(stack, authority, hosts[0], others - 1, instances, options.beside or BUILD)
        for host in hosts[:-options.runs]:
            await_true(lambda: host.knows(others, instances), "the cluster", 0.2)
        for known, host in enumerate(hosts[-options.runs:], others + 1):
            began = time.monotonic()
            newcomers[host] = stack.enter_context(
                host.start(f"[dns]\nlisten = {host.address}:{DNS_PORT}\n", kithd_of(build)))
            if options.wait:
                subprocess.run([build / "kith", "-q", "-s", host.state / "kith.sock", "wait", "ready",
                                "--for", "10m"], check=True)
            first = first_answer(host) if instances > 0 else set()
            if first:
                results["answer s"].append(time.monotonic() - began)
                results["its CPU s"].append(cpu_s(newcomers[host]))
            await_true(lambda: host.counters().get("signatures_checked", 0) >= 2 * (known - 1)
                       and host.knows(known, instances), "a newcomer", 0.01)
            results["ready s"].append(time.monotonic() - began)
            results["join CPU s"].append(cpu_s(newcomers[host]))
            await_true(lambda: host.counters()["signatures_checked"] >= 2 * (known - 1) + instances,
                       "the later checks", 0.05)
            results["checked s"].append(time.monotonic() - began)
            results["peak MB"].append(memory_mb(newcomers[host], "VmHWM"))
            if first and first != (last := first_answer(host)):
                raise SystemExit(f"{host.name} answered with {len(first)} addresses, then with {len(last)}")
        if options.idle > 0:
            results |= measure_idle(newcomers, options.idle)
        results["private MB"] = [memory_mb(process, "RssAnon") for process in newcomers.values()]
    return results if is_real else results | {"sends B/s": []}


def print_row(*cells: str) -> None:
    print("".join(f"{cell:>11}" for cell in cells), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sizes", nargs="?", type=sizes, default=SIZES, metavar="MEMBERS:INSTANCES,...",
                        help=f"the rows ({SIZES})")
    parser.add_argument("--runs", type=int, default=3, choices=range(1, 9), metavar="N",
                        help="newcomers of each row, in turn (3)")
    parser.add_argument("--idle", type=int, default=30, choices=range(3601), metavar="SECONDS",
                        help="length of the idle measurement; 0 omits it (30)")
    parser.add_argument("--wait", action="store_true", help="run kith wait ready on each newcomer first")
    parser.add_argument("--beside", type=pathlib.Path, metavar="BUILD",
                        help="another build directory, which runs the cluster and gets rows of its own")
    parser.add_argument("--max-growth", type=float, metavar="PERCENT",
                        help="fail if the private memory exceeds that of the other build by more")
    options = parser.parse_args()
    if options.max_growth is not None and not options.beside:
        parser.error("--max-growth has nothing to compare with: add --beside BUILD")
    if any(members < options.runs + 2 for members, _ in options.sizes):
        parser.error(f"too few members for {options.runs} newcomers: use {options.runs + 2} or more")
    for members, instances in options.sizes:
        if instances > SERVICES_MAX * (members - options.runs):
            parser.error(f"{members}:{instances} gives a host over {SERVICES_MAX} services: add members")
    enter_namespace()
    print_row("members", "instances", "others", "build",
              *(cell for name in COLUMNS for cell in (name, "worst")))
    builds = {"this": BUILD} | ({"other": options.beside} if options.beside else {})
    private_mb = {}
    for (members, instances), build in itertools.product(options.sizes, builds):
        with tempfile.TemporaryDirectory(prefix="kith-sizing.") as directory:
            results = measure(pathlib.Path(directory), members, instances, builds[build], options)
        print_row(f"{members:,}", f"{instances:,}", "kithd" if members <= REAL_MAX else "passive", build,
                  *(f"{pick(results[name]):.{decimals}f}" if results[name] else "-"
                    for name, decimals in COLUMNS.items() for pick in (statistics.median, max)))
        private_mb[build] = statistics.median(results["private MB"])
        if build == "other" and options.max_growth is not None:
            growth_percent = 100 * (private_mb["this"] / private_mb["other"] - 1)
            if growth_percent > options.max_growth:
                raise SystemExit(f"the private memory has grown by {growth_percent:.1f} %")


if __name__ == "__main__":
    main()
