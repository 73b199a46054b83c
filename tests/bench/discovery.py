#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""What one kithd answers among many: discovery.py [MEMBERS [SECONDS]]

That many members, which offer 3,000 services together, three of each name, live in one process
(tests/support/crowd.c); the daemon that is asked knows them as from a life before. Ten further daemons ask it for
signs of life meanwhile. It has a core for itself, the clients and all others share another. Prints figures beside
the targets; no test, as they are the machine's, too.
"""

import http.client
import json
import os
import random
import re
import resource
import select
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../system/membership"))
from many import BUILD, KITH, crowd, make  # noqa: E402 pylint: disable=wrong-import-position

POLLS, NAMES, PROBERS = 5000, 1000, 10
CONF = """[log]
level = warning
"""
OWN = "[service.s1]\nid = own\nport = 80\n"


def row(what, figure, target):
    print(f"{what:<58} {figure:>14}   {target}", flush=True)


def service(i):
    return f"s{i % NAMES + 1}"


def get(port, path):
    return ask(http.client.HTTPConnection("127.0.0.1", port, timeout=60), path)


def ask(c, path):
    c.request("GET", path)
    answer = c.getresponse()
    return answer.headers, json.loads(answer.read())


def give_other_core(process):
    """All else runs where main() put it."""
    subprocess.run(["taskset", "-acp", "0", str(process.pid)], check=True, capture_output=True)


def hurry(pid, priority=2):
    """It takes times, or answers for a thousand hosts. Beside dnsperf and wrk the figures would be how long it
    waits for its own turn."""
    os.sched_setscheduler(pid, os.SCHED_RR, os.sched_param(priority))


def cpu_s(daemon):
    """What its process has used so far: a rate per second of that is the same on a busy machine."""
    with open(f"/proc/{daemon.process.pid}/stat", encoding="ascii") as stat:
        words = stat.read().rsplit(")", 1)[1].split()
    return (int(words[11]) + int(words[12])) / os.sysconf("SC_CLK_TCK")


def rate_row(what, rate, seconds, used_s, target):
    row(what, f"{rate:,.0f}/s", target)
    row("  in a second of its CPU time", f"{rate * seconds / used_s:,.0f}", target)


def p99(values):
    values = sorted(values)
    return values[len(values) * 99 // 100]


def configure(daemon, text):
    path = daemon.state + ".conf"
    with open(path, "w", encoding="utf-8") as conf:
        conf.write(text)
    return path


def start(daemons, ports, members):
    """One after the other, as the first alone can tell them all that there is. To learn that takes some of the
    core that the clients need."""
    dns_port, http_port = ports
    daemons[0].start(configure(daemons[0], CONF + OWN), f"dns.listen=127.0.0.1:{dns_port}",
                     f"http.listen=127.0.0.1:{http_port}", knows=True)
    for daemon in daemons[1:]:
        # They have no use for ports of their own.
        daemon.start(configure(daemon, CONF), "dns.listen=", "http.listen=")
        while (found := status(daemon))["members"]["alive"] < members or \
                found["services"]["instances"] < 3 * NAMES:
            time.sleep(0.2)
    give_other_core(daemons[0].process)
    for daemon in daemons[1:]:
        hurry(daemon.process.pid)
    print(f"# {found['members']['alive']} members with {found['services']['instances']} services", flush=True)


def status(daemon):
    while True:
        try:
            return ask(Local(daemon), "/kith/v1/status")[1]
        except OSError:
            time.sleep(0.1)


class Local(http.client.HTTPConnection):
    """To the unix socket of a daemon."""

    def __init__(self, daemon):
        super().__init__("localhost", timeout=60)
        self.path = daemon.state + ".sock.http"

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.path)


class Pings:
    """How long the daemon takes to answer a probe, asked for all the while by others."""

    def __init__(self, daemons):
        self.took_ms, self.is_over, self.name = [], threading.Event(), daemons[0].name
        self.threads = [threading.Thread(target=self.ask, args=[d]) for d in 3 * daemons[1:]]

    def ask(self, daemon):
        kithd = Local(daemon)
        while not self.is_over.wait(random.uniform(0.3, 1)):
            took_us = ask(kithd, "/kith/v1/ping/" + self.name)[1]["ping"]["direct"]["rtt_us"]
            self.took_ms.append(2000 if took_us is None else took_us / 1000)  # which is how long it waits

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    def tell(self, what):
        row(f"{what}: a probe is answered, p99 of {len(self.took_ms)}", f"{p99(self.took_ms):.2f} ms", "5 ms")


def dns_question(number, name):
    """RFC 1035, section 4.1: one question, type SRV."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return number.to_bytes(2, "big") + bytes([1, 0, 0, 1, 0, 0, 0, 0, 0, 0]) + labels + bytes([0, 0, 33, 0, 1])


def dnsperf(load):
    told = subprocess.run(load, capture_output=True, check=True, text=True).stdout
    return re.search(r"Queries lost: +(\d+)", told)[1], float(re.search(r"Queries per second: +([\d.]+)", told)[1])


def most_of_dnsperf(load):
    """Beside a program that has the other core, too, and does nothing but to return what it is asked."""
    with subprocess.Popen([os.path.join(BUILD, "tests/bench/bench_echo")], stdout=subprocess.PIPE,
                          text=True) as echo:
        give_other_core(echo)
        _, rate = dnsperf([*load, "-p", echo.stdout.readline().strip()])
        echo.kill()
    row("  of the most that dnsperf can ask here", f"{rate:,.0f}/s", "")


def dns(daemons, port, seconds, directory):
    queries = os.path.join(directory, "queries")
    with open(queries, "w", encoding="utf-8") as out:
        for i in range(NAMES):
            out.write(f"{service(i)}.service.kith.internal SRV\n")
    load = ["dnsperf", "-s", "127.0.0.1", "-d", queries, "-l", str(seconds), "-q", "200",
            "-b", "1024"]  # it has to hold what comes while it waits for its turn
    command = [*load, "-p", str(port)]
    began_s = cpu_s(daemons[0])
    with Pings(daemons) as pings:
        lost, rate = dnsperf(command)
    rate_row(f"DNS, SRV with addresses, {lost} lost", rate, seconds, cpu_s(daemons[0]) - began_s, "200,000/s")
    most_of_dnsperf(load)
    pings.tell("meanwhile")

    took_ms = []
    with subprocess.Popen([*command, "-Q", str(int(rate / 2))], stdout=subprocess.DEVNULL) as half, \
            socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.connect(("127.0.0.1", port))
        s.settimeout(1)
        hurry(0)
        while half.poll() is None:
            began = time.perf_counter()
            s.send(dns_question(len(took_ms) % 65536, f"{service(len(took_ms) % NAMES)}.service.kith.internal"))
            s.recv(4096)
            took_ms.append((time.perf_counter() - began) * 1000)
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    row(f"at half of that, p99 of {len(took_ms)} answers", f"{p99(took_ms):.2f} ms", "1 ms")


def web(daemons, port, seconds, directory):
    script = os.path.join(directory, "ask.lua")
    with open(script, "w", encoding="utf-8") as out:
        out.write(f"""local i = 0
request = function()
	i = i % {NAMES} + 1
	return wrk.format("GET", "/v1/health/service/s" .. i .. "?passing")
end
""")
    began_s = cpu_s(daemons[0])
    with Pings(daemons) as pings:
        told = subprocess.run(["wrk", "-t1", "-c64", f"-d{seconds}", "--latency", "-s", script,
                               f"http://127.0.0.1:{port}"], capture_output=True, check=True, text=True).stdout
    assert "Non-2xx" not in told, told
    rate = float(re.search(r"Requests/sec: +([\d.]+)", told)[1])
    rate_row("HTTP, health of a service", rate, seconds, cpu_s(daemons[0]) - began_s, "40,000/s")
    pings.tell("meanwhile")


def memory_mb(daemon):
    with open(f"/proc/{daemon.process.pid}/status", encoding="ascii") as status:
        return int(re.search(r"VmRSS:\s+(\d+)", status.read())[1]) / 1024


def polls(daemons, port):
    """All wait for one service, which another member then changes."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (POLLS + 100, POLLS + 100))
    path = "/v1/health/service/" + service(0)
    index = get(port, path)[0]["X-Consul-Index"]
    before, sockets, chosen = memory_mb(daemons[0]), {}, select.epoll()
    for _ in range(POLLS):
        s = socket.create_connection(("127.0.0.1", port))
        s.send(f"GET {path}?index={index}&wait=5m HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        chosen.register(s, select.EPOLLIN | select.EPOLLONESHOT)
        sockets[s.fileno()] = s
    assert not chosen.poll(2), "a long poll was answered though nothing had changed"
    row(f"{POLLS} long polls", f"{memory_mb(daemons[0]) - before:.0f} MB", "40 MB")

    # The change is made at the daemon itself, so that its way through the cluster is not in the figure.
    began, began_s = time.monotonic(), cpu_s(daemons[0])
    subprocess.run([KITH, "--socket", daemons[0].state + ".sock", "drain", "own"], check=True,
                   capture_output=True)
    answers = []
    while len(answers) < POLLS:
        answers += [sockets[fd].recv(15) for fd, _ in chosen.poll(60)]
    took = time.monotonic() - began
    assert set(answers) == {b"HTTP/1.1 200 OK"}, set(answers)
    row("from the command that changes it until all are answered", f"{took * 1000:.0f} ms", "200 ms")
    row("  of its CPU time", f"{(cpu_s(daemons[0]) - began_s) * 1000:.0f} ms", "200 ms")


def main(members=1000, seconds=10):
    ports = (19053, 19054)
    os.sched_setaffinity(0, {1})  # and all that it starts
    with tempfile.TemporaryDirectory(prefix="kith-bench.") as directory:
        daemons = make(directory, 1 + PROBERS)
        others = crowd(directory, daemons[0], members, 3 * NAMES, 5484)
        hurry(others.pid, 1)
        try:
            start(daemons, ports, members)
            dns(daemons, ports[0], seconds, directory)
            web(daemons, ports[1], seconds, directory)
            polls(daemons, ports[1])
        finally:
            for process in [others, *(d.process for d in daemons if d.process is not None)]:
                process.kill()
                process.wait()


if __name__ == "__main__":
    main(*(int(word) for word in sys.argv[1:3]))
