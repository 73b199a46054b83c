# SPDX-License-Identifier: ISC
"""The cluster of compare_consul.py, and the clients that watch its answers.

h1 to h3 are Consul's servers, and h2 asks. The last host joins later, and those before it run the service.
"""

import ctypes
import http.client
import json
import math
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading
import time
import types

from compare_programs import ENVIRONMENT, Kith as BuiltKith, Serf, built, output
from lab import BOUND_S, becomes_true

DNS_GAP_S, REQUEST_GAP_S = 0.02, 0.1
TIMEOUT_S = 1  # of a query, and of a request
STEADY_S = 4  # without a wrong answer or a failed request
CLONE_NEWNET = 0x40000000
API_PORT, PROXY_PORT = 8500, 8000
QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
TAG = "traefik.http.routers.web.rule=PathPrefix(`/`)"
APPLICATION = """
import http.server, socketserver
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()
"""


class Kith:
    dns_port, name = 5486, "web.service.kith.internal"
    shutdown_signals = (signal.SIGPWR, signal.SIGTERM)
    version = BuiltKith.version

    @staticmethod
    def prepare(service):
        BuiltKith.prepare([
            types.SimpleNamespace(name=host.name, state=host.state, ip=host.address(), hubs=())
            for host in service.lab.hosts])
        for host in service.lab.hosts:
            host.conf = host.state + ".conf"
            pathlib.Path(host.conf).write_text(
                f"[http]\nlisten = 127.0.0.1:{API_PORT}\nlocal-changes = yes\n"
                + f"[service.web]\nport = 8080\ntag = {TAG}\n" * (host in service.instances))

    @staticmethod
    def start(host):
        launch(host, built("kithd"), "-c", host.conf, "--state", host.state, "--socket", host.socket)

    @staticmethod
    def alive(viewer):
        """The members that are not known to be gone."""
        enter(viewer)
        members = json.loads(get(API_PORT, "/kith/v1/members?all") or '{"members": []}')["members"]
        return {member["name"] for member in members if member["state"] not in ("failed", "left")}


class Consul:
    dns_port, name = 8600, "web.service.consul"
    shutdown_signals = (signal.SIGTERM,)  # a client agent leaves on it

    @staticmethod
    def version():
        return output("consul", "version").splitlines()[0]

    @staticmethod
    def prepare(service):
        servers = service.lab.hosts[:3]
        for host in service.lab.hosts:
            conf = {"node_name": host.name, "data_dir": host.state, "bind_addr": host.address(),
                    "retry_join": [server.address() for server in servers], "retry_interval": "1s",
                    "encrypt": Serf.key, "disable_update_check": True,
                    "dns_config": {"udp_answer_limit": len(service.instances)}}
            if host in servers:
                conf.update(server=True, bootstrap_expect=len(servers))
            if host in service.instances:
                conf["service"] = {"name": "web", "port": 8080, "tags": [TAG]}
            host.conf = host.state + ".json"
            pathlib.Path(host.conf).write_text(json.dumps(conf))

    @staticmethod
    def start(host):
        launch(host, "consul", "agent", "-config-file", host.conf)

    @staticmethod
    def alive(viewer):
        enter(viewer)
        members = json.loads(get(API_PORT, "/v1/agent/members") or "[]")
        return {member["Name"] for member in members if member["Status"] == 1}


PROGRAMS = {"consul": Consul, "kith": Kith}


def launch(host, *command):
    with open(host.log, "ab") as log:
        host.process = host.spawn(*command, stdout=log, stderr=log, env=ENVIRONMENT)


def enter(host):
    """Moves the calling thread into the host's network namespace."""
    with open(host.namespace, "rb") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(f"cannot enter {host.name}: {os.strerror(ctypes.get_errno())}")


def get(port, path):
    """Returns the body of a local page, or None unless its status is 200."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.read() if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def require(condition, what):
    if becomes_true(condition, 2 * BOUND_S) is None:
        raise RuntimeError(f"timed out waiting for {what}")


class Service:
    """The running daemons, the applications and the proxy."""

    def __init__(self, lab, program, instances):
        self.lab, self.program = lab, PROGRAMS[program]
        *self.members, self.newcomer = lab.hosts
        self.observer, self.instances = lab.hosts[1], self.members[-instances:]
        *self.survivors, self.victim = self.instances
        self.program.prepare(self)
        self.applications = {host: host.spawn(sys.executable, "-c", APPLICATION, **QUIET)
                             for host in self.instances}
        for host in self.members:
            self.program.start(host)

    def await_instances(self):
        require(lambda: self.resolve(self.observer) == set(self.instances), "all instances in DNS")
        require(lambda: len(self.program.alive(self.observer)) == len(self.members), "all members")

    def start_proxy(self):
        self.applications[self.observer] = self.observer.spawn(
            "traefik", "--global.checknewversion=false", "--global.sendanonymoususage=false",
            f"--entrypoints.web.address=127.0.0.1:{PROXY_PORT}", "--providers.consulcatalog.watch=true",
            f"--providers.consulcatalog.endpoint.address=127.0.0.1:{API_PORT}",
            cwd=self.lab.directory.name, **QUIET)
        enter(self.observer)
        require(lambda: get(PROXY_PORT, "/") is not None, "the proxy")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.applications.values():
            process.kill()
            process.wait()

    def await_member(self, host, is_alive):
        require(lambda: (host.name in self.program.alive(self.observer)) == is_alive,
                f"{host.name} to be {'alive' if is_alive else 'gone'}")

    def resolve(self, asker):
        """Returns the instances in the answer to an A query."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in self.program.name.split("."))
        enter(asker)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(TIMEOUT_S)
            try:
                client.connect(("127.0.0.1", self.program.dns_port))
                client.send(bytes.fromhex("0001 0100 0001 0000 0000 0000") + labels + b"\0\0\1\0\1")
                reply = client.recv(4096)
            except OSError:
                return set()
        return {host for host in self.instances if b"\0\4" + socket.inet_aton(host.address()) in reply}


class Watch:
    """Samples one host's DNS answer, and sends requests through its proxy, in the background."""

    def __init__(self, service, host, has_proxy):
        self.service, self.host, self.has_proxy = service, host, has_proxy
        self.answers, self.failures = [], []  # (time, instances); times of sending
        self.began, self.wanted = time.monotonic(), set(service.instances)
        self.closed, self.late_s = threading.Event(), 0  # the longest wait for a processor
        for target in [self._ask] + [self._load] * has_proxy:
            threading.Thread(target=target, daemon=True).start()

    def close(self):
        self.closed.set()

    def _ask(self):
        while not self.closed.is_set():
            due = time.monotonic() + DNS_GAP_S
            self.closed.wait(DNS_GAP_S)
            self.late_s = max(self.late_s, time.monotonic() - due)
            answer = self.service.resolve(self.host)
            self.answers.append((time.monotonic(), answer))

    def _load(self):
        """Each request has a thread, so a slow one does not lower the rate."""
        def request(sent):
            if get(PROXY_PORT, "/") is None:
                self.failures.append(sent)

        enter(self.host)
        due = time.monotonic()
        while not self.closed.wait(max(0, (due := due + REQUEST_GAP_S) - time.monotonic())):
            threading.Thread(target=request, args=(time.monotonic(),), daemon=True).start()

    def begin(self, wanted):
        """Starts the measurement: from now on, the right answer has exactly these instances."""
        self.began, self.wanted, self.late_s = time.monotonic(), set(wanted), 0

    def _right_since(self):
        """The time of the first answer after the last wrong one, or infinity."""
        since = math.inf
        for when, answer in reversed(self.answers[:]):
            if when < self.began or answer != self.wanted:
                break
            since = when
        return since

    def _is_steady(self):
        return time.monotonic() - max(self._right_since(), *self.failures, 0) >= STEADY_S

    def await_steady(self):
        require(self._is_steady, "right answers and successful requests before the event")

    def results(self, bound_s):
        # A run that never becomes steady is a result too.
        _ = becomes_true(self._is_steady, self.began + bound_s - time.monotonic())
        self.close()
        time.sleep(TIMEOUT_S)  # the last requests end
        results = {"wrong_s": round(self._right_since() - self.began, 3), "late_s": round(self.late_s, 3)}
        if self.has_proxy:
            results["failed"] = sum(sent >= self.began for sent in self.failures)
        if self.host is self.service.newcomer:
            named = [when for when, answer in self.answers if self.service.victim in answer]
            results["dead_s"] = round(named[-1] - named[0] + DNS_GAP_S, 3) if named else 0
        return results
