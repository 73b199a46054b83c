#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""An HTTP answer that takes several turns arrives wherever one of a single turn would."""

import json
import signal
import socket
import subprocess
import tempfile

from harness import PATIENCE_S, finish, run_cases, skip_all, until
from interop import BUILD, Daemon

SERVICES, LIST = 510, "/kith/v1/prometheus/services"


def send(d, target):
    client = socket.socket(socket.AF_UNIX)
    client.settimeout(PATIENCE_S)
    client.connect(str(d.home / "http.sock"))
    client.sendall(f"GET {target} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
    return client


def body(client):
    with client, client.makefile("rb") as stream:
        return stream.read().partition(b"\r\n\r\n")[2]


def a_client_may_half_close_unless_it_waits_for_a_change(d):
    for _ in range(10):
        client = send(d, LIST)
        client.shutdown(socket.SHUT_WR)
        assert len(json.loads(body(client))) == SERVICES
    index = d.json("/kith/v1/members")["index"]
    client = send(d, f"/kith/v1/members?index={index}&wait_ms=300000")
    client.shutdown(socket.SHUT_WR)
    body(client)  # it ends long before its wait


def a_stop_answers_the_accepted_requests(d):
    clients = [send(d, LIST) for _ in range(10)]
    body(send(d, "/kith/v1/version"))
    d.process.send_signal(signal.SIGTERM)
    assert [len(json.loads(body(client))) for client in clients] == [SERVICES] * len(clients)


if "\nno HTTP" in subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True):
    skip_all("by design: this kithd is built without HTTP")
with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
    daemon = Daemon(home)
    daemon.conf.write_text("".join(f"[service.s{i}]\nport = 80\n" for i in range(SERVICES)))
    daemon.restart()
    until(lambda: len(json.loads(body(send(daemon, LIST)))) == SERVICES)
    run_cases([a_client_may_half_close_unless_it_waits_for_a_change, a_stop_answers_the_accepted_requests],
              daemon)
    daemon.end()
finish()
