#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures the processor time of an idle kithd that has many services, among many connections.

Each service has a listener. The row "no port" lists no sockets, so it shows the cost of all else.
"""

import argparse
import contextlib
import multiprocessing
import multiprocessing.synchronize
import pathlib
import resource
import socket
import subprocess
import tempfile
import time

from measure import LIBS, Kithd, await_true, cpu_s, enter_namespace, init_cluster

FIRST_PORT = 10000
PAIRS_A_PROCESS = 5000  # within the usual hard limit of descriptors
SETTLE_S = 70  # the gap between two listings has then reached its maximum


def open_flow(number: int) -> socket.socket:
    """A connected UDP socket. One address would run out of ports."""
    flow = socket.socket(type=socket.SOCK_DGRAM)
    flow.bind((f"127.1.{number // 250}.{number % 250 + 1}", 40000 + number % 20000))
    flow.connect(("127.0.0.1", 9))
    return flow


def hold_connections(numbers: range, is_udp: bool, is_open: multiprocessing.synchronize.Event) -> None:
    held = []
    with socket.create_server(("127.0.0.1", 0)) as listener:
        for number in numbers:
            if is_udp:
                held.append(open_flow(number))
            else:
                held += socket.create_connection(listener.getsockname()), listener.accept()[0]
    is_open.set()
    time.sleep(86400)


def connect(stack: contextlib.ExitStack, count: int, is_udp: bool) -> None:
    for done in range(0, count, PAIRS_A_PROCESS):
        is_open = multiprocessing.Event()
        numbers = range(done, min(done + PAIRS_A_PROCESS, count))
        process = multiprocessing.Process(target=hold_connections, args=(numbers, is_udp, is_open))
        process.start()
        stack.callback(process.kill)
        await_true(is_open.is_set, "the connections", 0.1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--services", type=int, default=500)
    parser.add_argument("--connections", type=int, default=50000, help="with TCP, both ends are here")
    parser.add_argument("--udp", action="store_true", help="the connections use UDP")
    parser.add_argument("--seconds", type=int, default=120)
    parser.add_argument("--kithd", default=str(LIBS / "kithd"))
    options = parser.parse_args()
    enter_namespace()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    ports = range(FIRST_PORT, FIRST_PORT + options.services)
    # The first port of each row. One service on loopback makes kithd look at its fastest idle pace.
    rows = {"no port": None, "all listen": ports[0], "one listens on loopback": ports[0] - 1,
            "none listens": ports[-1] + 1}
    with contextlib.ExitStack() as stack:
        connect(stack, options.connections, options.udp)
        stack.enter_context(socket.create_server(("127.0.0.1", ports[0] - 1)))
        for port in ports:
            stack.enter_context(socket.create_server(("", port)))
        daemons = {}
        for number, (row, first) in enumerate(rows.items(), 1):
            directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kith-idle.")))
            host = Kithd(directory, "h", f"192.0.2.{number}")
            subprocess.run(["ip", "addr", "add", host.address, "dev", "lo"], check=True)
            init_cluster(directory, [host])
            services = "".join(f"[service.s{i}]\n" + (f"port = {first + i}\n" if first else "weight = 1\n")
                               for i in range(options.services))
            daemons[row] = stack.enter_context(host.start("[dns]\nlisten =\n" + services, [options.kithd]))
            await_true(lambda: host.counters().get("service_records", 0) >= options.services,
                       "the services", 1)
        time.sleep(SETTLE_S)
        before_s = {row: cpu_s(process) for row, process in daemons.items()}
        time.sleep(options.seconds)
        for row, process in daemons.items():
            print(f"{row}: {1000 * (cpu_s(process) - before_s[row]) / options.seconds:.3f} ms a second")


if __name__ == "__main__":
    main()
