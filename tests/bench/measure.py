# SPDX-License-Identifier: ISC
"""Starts daemons on loopback and reads their costs, for the benchmarks in this folder."""

import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import time
from typing import Any, Callable, Sequence, Union

BUILD = pathlib.Path(os.environ.get("top_builddir", ".")).resolve()
LIBS = BUILD / ".libs"  # libtool's wrapper takes longer to start than kithd
BOUND_S = 900


def enter_namespace() -> None:
    """Runs the script again in a network namespace that has only loopback."""
    if "KITH_BENCH_ALONE" not in os.environ:
        os.execvpe("unshare", ["unshare", "-rn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                               sys.executable, "-B", *sys.argv], {**os.environ, "KITH_BENCH_ALONE": "1"})
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the daemons too


class Process(subprocess.Popen[bytes]):
    """Is killed at the end of its `with` block."""

    def __init__(self, command: list[str], log: pathlib.Path) -> None:
        with log.open("wb") as file:
            super().__init__(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                             env={**os.environ, "LD_LIBRARY_PATH": str(LIBS)})

    def __exit__(self, *_: object) -> None:
        self.kill()
        self.wait()


class Kithd:
    def __init__(self, directory: pathlib.Path, name: str, address: str) -> None:
        self.name, self.address, self.state = name, address, directory / name
        self.http_socket = self.state / "kith.sock.http"

    def start(self, settings: str = "", command: Sequence[str] = (str(LIBS / "kithd"),)) -> Process:
        conf = self.state.with_suffix(".conf")
        conf.write_text(f"[network]\nlisten = {self.address}\n{settings}")
        return Process([*command, "-c", str(conf), "--state", str(self.state),
                        "--socket", str(self.state / "kith.sock")], self.state.with_suffix(".log"))

    def counters(self) -> dict[str, int]:
        """Returns none while it does not answer."""
        answer = get(self.http_socket, "/kith/v1/stats?prefix=node.")
        return dict(answer["stats"]["node"]) if answer else {}

    def knows(self, members: int, instances: int) -> bool:
        """The status visits every member, so the cheaper counters are read first."""
        counters = self.counters()
        if not counters or counters["service_records"] < instances:
            return False
        status = get(self.http_socket, "/kith/v1/status")
        return bool((status["members"]["alive"], status["services"]["instances"]) == (members, instances))


def init_cluster(directory: pathlib.Path, hosts: list[Kithd]) -> pathlib.Path:
    """Makes the first host the seed of all. Returns the authority's file."""
    def kith(*words: object, text: str = "") -> str:
        return subprocess.run([BUILD / "kith", *map(str, words)], input=text, check=True, text=True,
                              capture_output=True).stdout

    authority = directory / "bench.authority"
    kith("init", "bench", "--name", hosts[0].name, "--state", hosts[0].state, "--authority", authority,
         "--seed", hosts[0].address)
    for host in hosts[1:]:
        kith("join", "-", "--state", host.state, text=kith("admit", host.name, "--authority", authority))
    return authority


def get(server: Union[tuple[str, int], pathlib.Path], path: str) -> Any:
    """Returns the JSON of an answer with status 200, or else None."""
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_INET if isinstance(server, tuple) else socket.AF_UNIX)
    try:
        connection.sock.settimeout(BOUND_S)
        connection.sock.connect(server if isinstance(server, tuple) else str(server))
        connection.request("GET", path)
        response = connection.getresponse()
        return json.load(response) if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def await_true(condition: Callable[[], bool], what: str, gap_s: float) -> None:
    deadline = time.monotonic() + BOUND_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out after {BOUND_S} s waiting for {what}")
        time.sleep(gap_s)


def cpu_s(process: Process) -> float:
    """Returns the processor time of all its threads, in the kernel too."""
    return time.clock_gettime(~process.pid << 3 | 2)  # the id that clock_getcpuclockid(3) returns


def memory_mb(process: Process, field: str) -> float:
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(re.findall(rf"{field}:\s+(\d+)", status)[0]) * 1024 / 1e6
