# SPDX-License-Identifier: ISC
"""How long a cluster goes on naming what is gone, or does not name what is there: from the event to the last
wrong answer, each host being asked over HTTP all the time.

The targets, for 32 hosts on a machine that has the time for it: the application of a session killed 0.5 s
(99 of 100), one that is checked every 2 s 4 s, kithd and application killed 2.5 s and 5 s (median, 99 of 100), a
host gone silent 6 s and 8 s, a registration 0.3 s.
"""

import http.client
import json
import os
import random
import signal
import socket
import subprocess
import sys
import time

from lab import KITH, check, figures
from networks.wiring import inside, isolate

TIMES = int(os.environ.get("LAB_DELAYS", "30"))
CRASHES = int(os.environ.get("LAB_CRASHES", "10"))
BOUND_S, SETTLED_S = 60, 0.5
SERVER = """import socket
with socket.create_server(("", 8080)) as server:
    print("ready", flush=True)
    while True:
        server.accept()[0].close()
"""


class Client(http.client.HTTPConnection):
    """A connection to one host, which stays."""

    def __init__(self, host):
        super().__init__("kith", timeout=BOUND_S)
        self.host_asked = host

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.host_asked.socket + ".http")

    def named(self, service):
        self.request("GET", f"/v1/health/service/{service}?passing")
        return {entry["Node"]["Node"] for entry in json.loads(self.getresponse().read())}


def until_named(hosts, service, wanted, since):
    """Of each host the seconds from `since` to its last answer that did not name exactly these; None: some go on."""
    clients = [Client(host) for host in hosts]
    wrong = [since] * len(clients)
    while time.monotonic() < max(wrong) + SETTLED_S:
        for i, client in enumerate(clients):
            if client.named(service) != wanted:
                wrong[i] = time.monotonic()
        if time.monotonic() > since + BOUND_S:
            return None
    for client in clients:
        client.close()
    return [at - since for at in wrong]


def repeat(lab, times, what, begin, end, begun=None):
    """Again and again on a random host: begin() offers a service, end() ends it, with what that returned."""
    rng, came, went = random.Random(lab.seed), [], []
    service = begin.__name__.replace("_", "-")
    for _ in range(times):
        host = rng.choice(lab.hosts)
        since = time.monotonic()
        application = begin(host, service)
        took = until_named(lab.hosts, service, {host.name}, since)
        if took is None:
            break
        came.append(max(took))
        time.sleep(2 * rng.random())  # anywhere in a period
        since = time.monotonic()
        command = end(host, application)
        took = until_named([h for h in lab.hosts if h is not host], service, set(), since)
        if took is None:
            break
        went.append(max(took))
        if command is not None:
            finish(command)
        assert lab.recover()
        host.kith("deregister", service)
        until_named(lab.hosts, service, set(), time.monotonic())
    if check(f"{what}: named nowhere, {times} times", len(went) == times):
        if begun:
            figures(f"{begun}, until the last host names it", came)
        figures(f"{what}, until the last host names it no more", went)


def for_good(host, service, *words):
    """The answers are looked at while the command runs."""
    return host.ask("register", service, "--port", "8080", *words)


def take_back(host, command):
    finish(command)
    return host.ask("deregister", "for-good")


def finish(command):
    command.communicate(timeout=BOUND_S)


def in_a_session(host, service):
    """The listener is open before kith run starts, so that the delay is kith's alone."""
    # pylint: disable=consider-using-with
    with inside(host.namespace), socket.create_server(("", 8080), reuse_port=True) as listener:
        return subprocess.Popen([KITH, "--socket", host.socket, "run", "--service", service + ":8080", "--",
                                 "sleep", "1000"], start_new_session=True, stderr=subprocess.DEVNULL,
                                pass_fds=[listener.fileno()])


def with_a_check(host, service):
    # pylint: disable=consider-using-with
    server = subprocess.Popen(["nsenter", f"--net={host.namespace}", "--", sys.executable, "-c", SERVER],
                              start_new_session=True, stdout=subprocess.PIPE)
    server.stdout.readline()
    finish(for_good(host, service, "--check-tcp", "8080", "--check-interval", "2s"))
    return server


def kill(_, application):
    os.killpg(application.pid, signal.SIGKILL)
    application.wait()


def registrations(lab):
    repeat(lab, TIMES, "a deregistration", for_good, take_back, "a registration")


def sessions(lab):
    isolate()  # for inside()
    repeat(lab, TIMES, "the application of a session killed", in_a_session, kill, "kith run")


def checks(lab):
    repeat(lab, TIMES, "an application killed that is checked every 2 s", with_a_check, kill)


def daemons(lab):
    def end(host, command):
        finish(command)
        host.kill()

    repeat(lab, CRASHES, "kithd and application killed", for_good, end)


def silence(lab):
    def end(host, command):
        finish(command)
        lab.net.cut(host)

    repeat(lab, CRASHES, "a host gone silent", for_good, end)


DELAYS = [registrations, sessions, checks, daemons, silence]
