# SPDX-License-Identifier: ISC
"""Shared steps of the cases for idempotency keys, the history and injected faults."""

import contextlib
import fcntl
import http.client
import json
import resource
import signal
import socket
from pathlib import Path

from lab import BOUND_S, until

CONF = "[timing]\nprofile = local\n[chaos]\nallow = yes\n"


def start(host, *options):
    host.start(*options)
    until(lambda: host.kith("status").get("state", "starting") != "starting")


def send(host, method, path, key=None, body=None):
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.settimeout(BOUND_S)
    connection.sock.connect(host.socket + ".http")
    headers = {} if key is None else {"Idempotency-Key": key}
    connection.request(method, path, body and json.dumps(body), headers)
    return connection


def request(*arguments):
    """Returns the status, the body, and whether the answer is a replay."""
    with contextlib.closing(send(*arguments)) as connection:
        response = connection.getresponse()
        return response.status, response.read(), response.getheader("Idempotent-Replayed") == "true"


def failure(answer):
    error = answer.get("error", {})
    return answer.get("outcome"), error.get("code"), error.get("exit")


def problems(host):
    return {problem["code"] for problem in host.kith("status")["problems"]}


def entries(host, *words, **fields):
    return [entry for entry in host.kith("history", *words)["history"] if fields.items() <= entry.items()]


@contextlib.contextmanager
def full_disk(host, file_bytes):
    before = resource.prlimit(host.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(host.process.pid, resource.RLIMIT_FSIZE, (file_bytes, before[1]))
    yield
    resource.prlimit(host.process.pid, resource.RLIMIT_FSIZE, before)


@contextlib.contextmanager
def stalled_disk(host):
    """Takes a lease on the history, which blocks kithd's disk thread in open()."""
    def lease():
        with contextlib.suppress(BlockingIOError):
            return fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK) == 0

    signal.signal(signal.SIGIO, signal.SIG_IGN)
    with Path(host.state, "history").open() as file:
        until(lease)
        host.kith("tag", "set", "stalled=1")
        until(lambda: fcntl.fcntl(file, fcntl.F_GETLEASE) == fcntl.F_UNLCK)
        yield
