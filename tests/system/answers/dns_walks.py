#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""DNS queries of every kind get their answers while kithd writes long lists, in private namespaces."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile

from harness import finish, run_cases, skip_all
from forward_lib import UNSHARE, UPSTREAM, WEB, Host, framed, query, rcode, receive, skip_reason
from interop import PATIENCE_S, until

INSTANCES, ROUNDS = 450, int(os.environ.get("KITH_ROUNDS", 40))
BURST = 150  # one turn of the loop reads 64 datagrams, which leaves the others to the walk
NAMES = [WEB, "many.service.kith.internal", "outside.service.kith.internal", "host.example"]
LISTS = ["/v1/health/state/any", "/kith/v1/prometheus/services", "/kith/v1/services",
         "/v1/health/service/many?filter=Service.Port!={}", "/v1/catalog/services?filter=ServicePort!={}"]


def connect(h, kind):
    client = socket.socket(socket.AF_UNIX if kind == "unix" else socket.AF_INET,
                           socket.SOCK_DGRAM if kind == "udp" else socket.SOCK_STREAM)
    client.settimeout(PATIENCE_S)
    client.connect(f"{h.home}/dns.sock" if kind == "unix" else ("127.0.0.1", 53))
    return client


def send(client, name, number=7):
    message = query(name, number=number)
    client.sendall(message if client.type == socket.SOCK_DGRAM else framed(message))


def expect_address(client):
    """Returns the answer's id."""
    answer = client.recv(4096) if client.type == socket.SOCK_DGRAM else receive(client)
    assert rcode(answer) == 0 and answer[7] > 0, answer
    return int.from_bytes(answer[:2], "big")


def queries_that_arrive_with_a_list_get_their_answers(h):
    with h.connect() as lister, connect(h, "udp") as client:
        connection = http.client.HTTPConnection("localhost")
        connection.sock = lister
        connection.request("GET", "/kith/v1/ready")
        connection.getresponse().read()
        h.process.send_signal(signal.SIGSTOP)
        try:
            connection.request("GET", LISTS[0])
            for number in range(BURST):
                send(client, NAMES[number % len(NAMES)], number)
        finally:
            h.process.send_signal(signal.SIGCONT)
        assert len(json.load(connection.getresponse())) > INSTANCES
        assert sorted(expect_address(client) for _ in range(BURST)) == list(range(BURST))


def lists_and_queries_are_right_under_churn(h):
    def ask(kind):
        names = NAMES[:-1] if kind == "unix" else NAMES  # that socket forwards nothing
        while not lists.done():
            with connect(h, kind) as client:
                for name in names:
                    send(client, name)
                    expect_address(client)

    def change_and_list():
        for number in range(ROUNDS):
            h.register("churn", port=1 + number)
            for path in LISTS:
                assert "many" in h.ask(path.format(number))
            with contextlib.closing(h.connect()) as stream:
                stream.sendall(b"GET /kith/v1/watch/services HTTP/1.1\r\nHost: localhost\r\n\r\n")
                assert stream.recv(4096).startswith(b"HTTP/1.1 200")

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        lists = pool.submit(change_and_list)
        for task in [lists, *(pool.submit(ask, kind) for kind in ("udp", "tcp", "unix"))]:
            task.result()


def run():
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory() as home:
        h = Host(home)
        h.configure(UPSTREAM)
        services = [{"name": "many", "id": f"i{i}", "port": 1000 + i} for i in range(INSTANCES)]
        services.append({"name": "outside", "port": 80, "address": "db.example"})
        (h.home / "services.json").write_text(json.dumps({"services": services}))
        h.kith("register", "--file", "services.json")
        until(lambda: len(h.json("/v1/catalog/service/many")) == INSTANCES
              and h.json("/v1/catalog/service/outside"))
        run_cases([queries_that_arrive_with_a_list_get_their_answers,
                   lists_and_queries_are_right_under_churn], h)
        h.end()
    finish()


if sys.argv[1:] == ["--inside"]:
    run()
elif reason := skip_reason():
    skip_all(reason)
else:
    os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])
