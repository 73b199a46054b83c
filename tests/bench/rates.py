#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures the DNS and HTTP rates of Consul and kithd, and what a new host costs.

Twenty daemons run on loopback in a network namespace, with 500 service instances each and ten
instances per name. An echo server shows the most that dnsperf and wrk can get on this machine.
tests/bench/RESULTS.md describes the method. consul, dnsperf and wrk come from the PATH.
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Iterator, Union

from measure import BUILD, Kithd, Process, await_true, cpu_s, enter_namespace, get, init_cluster, memory_mb

HOSTS, SERVERS, NAMES, PER_HOST = 20, 3, 1000, 500
PER_NAME = HOSTS * PER_HOST // NAMES
ASKED, CACHING = SERVERS, SERVERS + 1  # Consul's clients with the default DNS, and with use_cache
REST_S = 3  # before a newcomer's memory is read
DNS_PORT, HTTP_PORT = 8600, 8500
Results = dict[str, list[float]]


def address(host: int) -> str:
    return f"127.0.0.{host + 1}"


def names_of(host: int) -> list[str]:
    return [f"s{(host * PER_HOST + i) % NAMES + 1}" for i in range(PER_HOST)] if host < HOSTS else []


def has_all_instances(host: int) -> bool:
    """Of one service."""
    return len(get((address(host), HTTP_PORT), "/v1/health/service/s1?passing") or []) == PER_NAME


class Kith:
    domain, arguments = "kith.internal", "passing"

    def __init__(self, directory: pathlib.Path, count: int) -> None:
        self.hosts = [Kithd(directory, f"h{host}", address(host)) for host in range(count)]
        init_cluster(directory, self.hosts)

    def start(self, host: int) -> Process:
        return self.hosts[host].start(
            f"[dns]\nlisten = {address(host)}:{DNS_PORT}\n[http]\nlisten = {address(host)}:{HTTP_PORT}\n"
            + "".join(f"[service.{name}]\nport = 8080\n" for name in names_of(host)))

    def is_ready(self, host: int) -> bool:
        records = self.hosts[host].counters().get("service_records")
        return records == HOSTS * PER_HOST and has_all_instances(host)

    def is_complete(self) -> bool:
        return all(self.is_ready(host) for host in range(HOSTS))


class Consul:
    domain, arguments = "consul", "passing&cached"

    def __init__(self, directory: pathlib.Path, _: int) -> None:
        self.directory = directory

    def start(self, host: int) -> Process:
        state = self.directory / f"h{host}"
        conf = {"node_name": state.name, "data_dir": str(state), "bind_addr": address(host),
                "client_addr": address(host), "retry_join": [address(i) for i in range(SERVERS)],
                "retry_interval": "1s", "encrypt": "cg8StVXbQJ0gPvMd9o7yrg==", "log_level": "warn",
                "disable_update_check": True, "dns_config": {"use_cache": host == CACHING},
                "services": [{"name": name, "port": 8080} for name in names_of(host)]}
        if host < SERVERS:
            conf.update(server=True, bootstrap_expect=SERVERS)
        state.with_suffix(".json").write_text(json.dumps(conf))
        return Process(["consul", "agent", "-config-file", str(state.with_suffix(".json"))],
                       state.with_suffix(".log"))

    def is_ready(self, host: int) -> bool:
        """A client holds no catalogue, so one right answer shows that it can give all."""
        return has_all_instances(host)

    def is_complete(self) -> bool:
        nodes = (get((address(0), HTTP_PORT), f"/v1/catalog/node/h{host}") for host in range(HOSTS))
        return all(node is not None and len(node["Services"]) >= PER_HOST for node in nodes)


Program = Union[Kith, Consul]
PROGRAMS: dict[str, Union[type[Kith], type[Consul]]] = {"consul": Consul, "kith": Kith}


def dnsperf(directory: pathlib.Path, server: tuple[str, int], question: str, seconds: int) -> int:
    """Returns the number of answers. The question has {} for the service's name."""
    path = directory / "questions"
    path.write_text("".join(question.format(f"s{i + 1}") + "\n" for i in range(NAMES)))
    report = subprocess.check_output(["dnsperf", "-s", server[0], "-p", str(server[1]), "-d", path, "-e",
                                      "-b", "1024", "-l", str(seconds), "-t", "1"], text=True)
    answers = re.search(r"Response codes: +NOERROR (\d+) \(100\.00%\)", report)
    if answers is None:
        sys.exit(f"dnsperf got wrong answers:\n{report}")
    return int(answers[1])


def wrk(directory: pathlib.Path, server: tuple[str, int], arguments: str, seconds: int) -> int:
    """Returns the number of answers."""
    path = directory / "requests.lua"
    path.write_text(f"""local requests, at = {{}}, 0
function init()
    for i = 1, {NAMES} do
        local target = "/v1/health/service/s" .. i .. "?{arguments}"
        requests[i] = wrk.format("GET", target, {{Host = "localhost"}})
    end
end
function request()
    at = at % {NAMES} + 1
    return requests[at]
end
""")
    report = subprocess.run(["wrk", "-t1", "-c64", f"-d{seconds}", "-s", path, "http://%s:%d" % server],
                            check=True, capture_output=True, text=True).stdout
    answers = re.search(r"(\d+) requests in", report)
    if answers is None or "Non-2xx" in report:
        sys.exit(f"wrk got wrong answers:\n{report}")
    return int(answers[1])


def load(row: str, processes: list[Process], server: tuple[str, int], request: str,
         directory: pathlib.Path, options: argparse.Namespace) -> Results:
    tool = wrk if row == "HTTP" else dnsperf
    rates, costs_us = [], []
    warm_up_s = 1
    while tool(directory, server, request, warm_up_s) < 2 * NAMES:  # until Consul has cached every name
        warm_up_s *= 2
    for _ in range(options.runs):
        before_s = sum(map(cpu_s, processes))
        answers = tool(directory, server, request, options.seconds)
        rates.append(answers / options.seconds)
        costs_us.append((sum(map(cpu_s, processes)) - before_s) * 1e6 / answers)
    return {f"{row}, answers/s": rates, f"{row}, CPU us/answer": costs_us}


def newcomers(program: Program, runs: int) -> Results:
    ready_s, used_s, private_mb, resident_mb = [], [], [], []
    for host in range(HOSTS, HOSTS + runs):
        began = time.monotonic()
        with program.start(host) as process:
            await_true(lambda: program.is_ready(host), "a newcomer's answers", 0.02)
            ready_s.append(time.monotonic() - began)
            used_s.append(cpu_s(process))
            time.sleep(REST_S)
            private_mb.append(memory_mb(process, "RssAnon"))
            resident_mb.append(memory_mb(process, "VmRSS"))
    return {"newcomer, s until ready": ready_s, "newcomer, CPU s": used_s,
            "newcomer, private MB": private_mb, "newcomer, resident MB": resident_mb}


def measure(name: str, directory: pathlib.Path, options: argparse.Namespace) -> Results:
    program = PROGRAMS[name](directory, HOSTS + options.runs)
    question = "{}.service." + program.domain
    loads = [("DNS A", ASKED, DNS_PORT, question + " A"), ("DNS SRV", ASKED, DNS_PORT, question + " SRV"),
             ("HTTP", ASKED, HTTP_PORT, program.arguments)]
    if name == "consul":
        loads.append(("DNS A with use_cache", CACHING, DNS_PORT, question + " A"))
    results: Results = {}
    with contextlib.ExitStack() as stack:
        processes = [stack.enter_context(program.start(host)) for host in range(HOSTS)]
        await_true(program.is_complete, f"all of {name}'s instances", 1)
        for row, host, port, request in loads:
            results |= load(row, processes, (address(host), port), request, directory, options)
        results["HTTP, bytes/answer"] = [len(json.dumps(
            get((address(ASKED), HTTP_PORT), "/v1/health/service/s1?passing"), separators=(",", ":")))]
        results["asked host, private MB"] = [memory_mb(processes[ASKED], "RssAnon")]
        results["first host, private MB"] = [memory_mb(processes[0], "RssAnon")]
        return results | newcomers(program, options.runs)


def measure_echo(directory: pathlib.Path, body_bytes: int, options: argparse.Namespace) -> Results:
    results: Results = {}
    for row, request, arguments in (("DNS A", "{}.service.kith.internal A", []),
                                    ("HTTP", "passing", [str(body_bytes)])):
        log = directory / "echo.log"
        with Process([str(BUILD / "tests/bench/bench_echo"), *arguments], log) as echo:
            await_true(lambda: log.read_text().endswith("\n"), "the echo server's port", 0.02)
            results |= load(row, [echo], ("127.0.0.1", int(log.read_text())), request, directory, options)
    return results


def cells(row: str, values: list[float]) -> Iterator[str]:
    """The median and the worst value."""
    for pick in (statistics.median, min if row.endswith("/s") else max):
        value = pick(values) if values else None
        yield "-" if value is None else f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2}f}"


def show(results: dict[str, Results]) -> None:
    print(f"{'':36}" + "".join(f"{name:>9}{'worst':>9}" for name in results))
    for row in sorted({row for rows in results.values() for row in rows}):
        print(f"{row:36}" + "".join(f"{cell:>9}" for rows in results.values()
                                    for cell in cells(row, rows.get(row, []))))


def main() -> None:
    parser = argparse.ArgumentParser(prog="sh contrib/compare-rates", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", choices=PROGRAMS, help="only this one")
    parser.add_argument("--runs", type=int, default=3, choices=range(1, 101), metavar="N",
                        help="runs of each row (3)")
    parser.add_argument("--seconds", type=int, default=3, choices=range(1, 61), metavar="N",
                        help="length of each run (3)")
    parser.add_argument("--check", action="store_true", help="only validate the options")
    options = parser.parse_args()
    if options.check:
        return
    names = [options.program] if options.program else list(PROGRAMS)
    for tool in ["dnsperf", "wrk"] + ["consul"] * ("consul" in names):
        if shutil.which(tool) is None:
            sys.exit(f"{tool} is not in the PATH: install it from Debian, or consul from conda-forge")
    enter_namespace()
    results = {}
    for name in names:
        with tempfile.TemporaryDirectory(prefix="kith-rates.", dir="/dev/shm") as directory:
            results[name] = measure(name, pathlib.Path(directory), options)
    with tempfile.TemporaryDirectory(prefix="kith-rates.") as directory:
        body_bytes = int(results[names[-1]]["HTTP, bytes/answer"][0])
        results["echo"] = measure_echo(pathlib.Path(directory), body_bytes, options)
    print(f"{os.cpu_count()} cores; the median and the worst of {options.runs} runs")
    show(results)


if __name__ == "__main__":
    main()
