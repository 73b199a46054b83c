#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures what one answer costs kithd and Knot DNS, for small services and for a large one.

kithd knows 1,900 passive members (see sizing.py), 1,000 services of ten instances, and one service
with an instance on each member. Knot serves the same address records from a zone file, with one
worker. The servers take turns in each row, so that other work on the machine affects all alike.
Everything runs on loopback in a network namespace. knotd, dnsperf and wrk come from the PATH.
"""

import argparse
import contextlib
import dataclasses
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from typing import Callable

from measure import BUILD, Kithd, Process, await_true, cpu_s, enter_namespace, get, init_cluster, memory_mb

MEMBERS, NAMES, PER_NAME = 1900, 1000, 10
DNS_PORT, HTTP_PORT, CROWD_PORT = 8600, 8500, 6000
DOMAIN = "kith.internal"
SMALL, LARGE = [f"s{i + 1}" for i in range(NAMES)], ["large"]
STEADY_RATE = 2000  # queries a second; the server then wakes for nearly every query


@dataclasses.dataclass
class Server:
    name: str
    address: str
    process: Process


@dataclasses.dataclass
class Row:
    label: str
    type: str  # of the DNS query, or HTTP
    services: list[str]
    is_for_knot: bool = False
    rate: int = 0  # 0: as fast as the server answers


ROWS = [Row("A, 10", "A", SMALL, True), Row(f"A, 10, {STEADY_RATE}/s", "A", SMALL, True, STEADY_RATE),
        Row("A, 1900", "A", LARGE, True), Row("AAAA, 10", "AAAA", SMALL, True),
        Row("AAAA, 1900", "AAAA", LARGE, True), Row("SRV, 10", "SRV", SMALL),
        Row("SRV, 1900", "SRV", LARGE), Row("HTTP, 10", "HTTP", SMALL[:1]),
        Row("HTTP, 1900", "HTTP", LARGE)]


def run(*command: object) -> str:
    return subprocess.run(list(map(str, command)), check=True, capture_output=True, text=True).stdout


def ask(directory: pathlib.Path, server: Server, row: Row, seconds: int) -> int:
    """Returns the number of answers."""
    if row.type == "HTTP":
        report = run("wrk", "-t1", "-c4", f"-d{seconds}", "--timeout", 60, "-H", "Host: localhost",
                     f"http://{server.address}:{HTTP_PORT}/v1/health/service/{row.services[0]}?passing")
        answers = None if "Non-2xx" in report else re.search(r"([1-9]\d*) requests in", report)
    else:
        path = directory / "questions"
        path.write_text("".join(f"{name}.service.{DOMAIN} {row.type}\n" for name in row.services))
        report = run("dnsperf", "-s", server.address, "-p", DNS_PORT, "-d", path, "-e", "-b", 1024,
                     "-l", seconds, *(["-Q", row.rate] if row.rate else []))
        answers = re.search(r"Response codes: +NOERROR (\d+) \(100\.00%\)", report)
    if answers is None:
        sys.exit(f"{server.name} gave wrong answers:\n{report}")
    return int(answers[1])


def start_kithd(stack: contextlib.ExitStack, directory: pathlib.Path, number: int, build: pathlib.Path,
                wrapper: list[str]) -> Server:
    """Each kithd has a cluster of its own."""
    home = directory / str(number)
    home.mkdir()
    host, log = Kithd(home, "h", f"127.0.0.{number + 1}"), home / "crowd.log"
    authority = init_cluster(home, [host])
    stack.enter_context(Process([str(BUILD / "tests/support/crowd"), str(authority), str(host.state),
                                 str(MEMBERS), str(NAMES * PER_NAME), str(CROWD_PORT + number), "passive",
                                 *LARGE], log))
    await_true(lambda: log.read_text() != "", "the crowd", 0.2)
    if log.read_text() != "ready\n":
        sys.exit(log.read_text())
    process = stack.enter_context(host.start(
        f"[dns]\nlisten = {host.address}:{DNS_PORT}\n[http]\nlisten = {host.address}:{HTTP_PORT}\n",
        ["env", f"LD_LIBRARY_PATH={build}/.libs", *wrapper, str(build / ".libs/kithd")]))
    await_true(lambda: len(get(host.http_socket, "/v1/health/service/large?passing") or []) == MEMBERS,
               "the catalogue", 1)
    return Server(build.name if number > 1 else "kithd", host.address, process)


def start_knot(stack: contextlib.ExitStack, directory: pathlib.Path, wrapper: list[str]) -> Server:
    records = [(name, i * PER_NAME + k) for i, name in enumerate(SMALL) for k in range(PER_NAME)]
    records += [(name, k) for name in LARGE for k in range(MEMBERS)]
    (directory / "zone").write_text("@ 0 SOA ns hostmaster 1 3600 600 86400 0\n@ 0 NS ns\n" + "".join(
        f"{name}.service 0 A 127.1.{k >> 8}.{k & 255}\n" for name, k in records))
    conf, log = directory / "knot.conf", directory / "knot.log"
    conf.write_text(f"server:\n  listen: 127.0.0.1@{DNS_PORT}\n  rundir: {directory}\n  udp-workers: 1\n"
                    f"  answer-rotation: on\ndatabase:\n  storage: {directory}\n"
                    "log:\n  - target: stdout\n    any: info\n"
                    f"zone:\n  - domain: {DOMAIN}\n    file: {directory}/zone\n")
    process = stack.enter_context(Process([*wrapper, "knotd", "-c", str(conf)], log))
    await_true(lambda: "loaded, serial" in log.read_text(), "Knot's zone", 0.2)
    return Server("knotd", "127.0.0.1", process)


def instructions(directory: pathlib.Path, process: Process) -> float:
    """Returns all that the process has run outside the kernel."""
    run("callgrind_control", "--dump", process.pid)
    return sum(int(count) for path in directory.glob(f"callgrind.{process.pid}.*")
               for count in re.findall(r"^totals: (\d+)", path.read_text(), re.MULTILINE))


def measure(directory: pathlib.Path, servers: list[Server], row: Row, meter: Callable[[Process], float],
            options: argparse.Namespace) -> None:
    asked = [server for server in servers if row.is_for_knot or server.name != "knotd"]
    costs: list[list[float]] = [[] for _ in asked]
    for server in asked:
        ask(directory, server, row, 1)
    for _ in range(options.runs):
        for server, results in zip(asked, costs):
            before = meter(server.process)
            answers = ask(directory, server, row, options.seconds)
            results.append((meter(server.process) - before) / answers)
    digits = 0 if options.instructions else 1
    cells = [f"{statistics.median(each):,.{digits}f} ({max(each):,.{digits}f})" for each in costs]
    if row.is_for_knot:
        ratios = [ours / theirs for ours, theirs in zip(costs[0], costs[-1])]
        cells.append(f"{statistics.median(ratios):.2f} ({max(ratios):.2f})")
    print_row(row.label, cells)


def print_row(label: str, cells: list[str]) -> None:
    print(f"{label:16}" + "".join(f"{cell:>25}" for cell in cells), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs="*", type=pathlib.Path, metavar="BUILD",
                        help="the directory of another build of kithd, which gets a column too")
    parser.add_argument("--instructions", action="store_true",
                        help="count the instructions of DNS answers with callgrind, instead of time")
    parser.add_argument("--rows", default="", metavar="PREFIX", help="only the rows that begin so")
    parser.add_argument("--runs", type=int, default=7, choices=range(1, 101), metavar="N",
                        help="runs of each row (7)")
    parser.add_argument("--seconds", type=int, default=1, choices=range(1, 61), metavar="N",
                        help="length of each run (1)")
    options = parser.parse_args()
    for tool in ["knotd", "dnsperf", "wrk"] + ["callgrind_control"] * options.instructions:
        if shutil.which(tool) is None:
            sys.exit(f"{tool} is not in the PATH: install knot, dnsperf, wrk and valgrind from Debian")
    enter_namespace()
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kith-answers.")))
        wrapper = ["valgrind", "--tool=callgrind", "--trace-children=yes",
                   f"--callgrind-out-file={directory}/callgrind.%p"] * options.instructions
        servers = [start_kithd(stack, directory, number, build.resolve(), wrapper)
                   for number, build in enumerate([BUILD, *options.builds], 1)]
        servers.append(start_knot(stack, directory, wrapper))

        def meter(process: Process) -> float:
            return instructions(directory, process) if options.instructions else cpu_s(process) * 1e6

        print(f"{'Instructions' if options.instructions else 'Microseconds'} for one answer: "
              f"the median and the worst of {options.runs} runs")
        print_row("type, instances", [server.name for server in servers] + ["kithd / knotd"])
        for row in ROWS:
            is_too_slow = options.instructions and (row.type == "HTTP" or row.rate > 0)  # in callgrind
            if row.label.startswith(options.rows) and not is_too_slow:
                measure(directory, servers, row, meter, options)
        if not options.instructions:
            print_row("private MB", [f"{memory_mb(server.process, 'RssAnon'):.1f}" for server in servers])


if __name__ == "__main__":
    main()
