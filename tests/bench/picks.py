# SPDX-License-Identifier: ISC
"""Measures the processor time of a lookup in libkith-client, in microseconds.

Run it in a build directory, after make tests/bench/bench_client. An argument adds Consul: it is a
GOPATH with Consul's Go package, such as build-check-consul-go/gocode after the long case consul-go.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from measure import BUILD, Kithd, Process, await_true, enter_namespace, get, init_cluster
from rates import Results, show

HOSTS, RUNS, SIZES = 5, 5, (100, 2000)


def collect(results: dict[str, Results], program: pathlib.Path, *arguments: str) -> None:
    for size in SIZES * RUNS:
        for line in subprocess.check_output([str(program), f"s{size}", *arguments], text=True).splitlines():
            row, value = line.split("\t")
            results.setdefault(str(size), {}).setdefault(row, []).append(float(value))


def measure_kith(directory: pathlib.Path, results: dict[str, Results]) -> None:
    hosts = [Kithd(directory, f"h{i}", f"127.0.0.{i + 1}") for i in range(HOSTS + 1)]
    init_cluster(directory, hosts)
    services = "".join(f"[service.s{size}]\nid = s{size}-{i}\nport = {i + 1}\n"
                       for size in SIZES for i in range(size // HOSTS))
    with contextlib.ExitStack() as stack:
        asked = stack.enter_context(hosts[0].start())
        for host in hosts[1:]:
            stack.enter_context(host.start(services))
        await_true(lambda: hosts[0].knows(len(hosts), sum(SIZES)), "kith's instances", 0.5)
        os.environ["KITH_SOCKET"] = str(hosts[0].state / "kith.sock")
        collect(results, BUILD / "tests/bench/bench_client", str(asked.pid))


def measure_consul(directory: pathlib.Path, results: dict[str, Results], gopath: str) -> None:
    program, conf = directory / "consul_cached", directory / "consul.json"
    subprocess.run(["go", "build", "-o", program, pathlib.Path(__file__).with_name("consul_cached.go")],
                   check=True, env={**os.environ, "GOPATH": os.path.abspath(gopath), "GO111MODULE": "off"})
    services = [{"name": f"s{size}", "id": f"s{size}-{i}", "port": i + 1}
                for size in SIZES for i in range(size)]
    conf.write_text(json.dumps({"services": services, "disable_update_check": True, "log_level": "warn"}))
    with Process(["consul", "agent", "-dev", "-config-file", str(conf)], directory / "consul.log"):
        await_true(lambda: all(len(get(("127.0.0.1", 8500), f"/v1/health/service/s{size}") or []) == size
                               for size in SIZES), "Consul's instances", 1)
        collect(results, program)


def main() -> None:
    enter_namespace()
    results: dict[str, Results] = {}
    with tempfile.TemporaryDirectory(prefix="kith-picks.", dir="/dev/shm") as directory:
        measure_kith(pathlib.Path(directory), results)
        if len(sys.argv) > 1:
            measure_consul(pathlib.Path(directory), results, sys.argv[1])
    show(results)


if __name__ == "__main__":
    main()
