#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The clients of long_consul_move.py. None repeats a request, so each gap shows as a failure.

    move_clients.py INSTANCES CLIENT...

INSTANCES is JSON: the right addresses for each name. The clients take turns until they are killed.
Each attempt prints a line: the client, then "ok" or what went wrong.
"""

import http.client
import json
import os
import re
import socket
import sys
import time

BRIDGE = "172.17.0.1"
GAP_S, TIMEOUT_S = 0.03, 5
A_RECORD = re.compile(rb"\x00\x01\x00\x01....\x00\x04(....)", re.S)
INSTANCES = json.loads(sys.argv[1])


def expect(name, addresses):
    if sorted(addresses) != sorted(INSTANCES[name]):
        raise ValueError(f"{name} is at {sorted(addresses)}")


def connect(kind):
    client = socket.socket(socket.AF_INET, kind)
    client.settimeout(TIMEOUT_S)
    client.connect(("127.0.0.1", 8600))
    return client


def ask(client):
    query = os.urandom(2) + b"\1\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"
    if client.type == socket.SOCK_STREAM:
        client.sendall(len(query).to_bytes(2, "big") + query)
        with client.makefile("rb") as stream:
            reply = stream.read(int.from_bytes(stream.read(2), "big"))
    else:
        client.send(query)
        while (reply := client.recv(4096))[:2] != query[:2]:
            pass  # the late answer to a query that has already counted as failed
    expect("web", [socket.inet_ntoa(address) for address in A_RECORD.findall(reply, len(query))])


def get(address, port, path):
    connection = http.client.HTTPConnection(address, port, timeout=TIMEOUT_S)
    try:
        connection.request("GET", path, headers={"X-Consul-Token": "a-token-of-consul"})
        response = connection.getresponse()
        if response.status != 200:
            raise ValueError(f"status {response.status}")
        return response.read()
    finally:
        connection.close()


def lookup(kind):
    with connect(kind) as client:
        ask(client)


def api(address):
    entries = json.loads(get(address, 8500, "/v1/health/service/web?passing"))
    expect("web", [entry["Node"]["Address"] for entry in entries])


def glibc(name):
    found = socket.getaddrinfo(name, 80, type=socket.SOCK_STREAM)
    expect(name.split(".")[0], [address[0] for *_, address in found])


KEPT_SOCKET = connect(socket.SOCK_DGRAM) if "kept-socket" in sys.argv else None  # as in HAProxy and nginx
CLIENTS = {
    "udp": lambda: lookup(socket.SOCK_DGRAM),
    "tcp": lambda: lookup(socket.SOCK_STREAM),
    "kept-socket": lambda: ask(KEPT_SOCKET),
    "api": lambda: api("127.0.0.1"),
    "proxy": lambda: get("127.0.0.1", 8000, "/"),
    "container-api": lambda: api(BRIDGE),
    "container-short-name": lambda: glibc("web"),
    "container-script-check": lambda: glibc("db.service.dc1.consul"),
    "container-self-registered": lambda: glibc("jobs.service.consul"),
    "container-other-domain": lambda: glibc("www.example.test"),
}

while True:
    for each in sys.argv[2:]:
        try:
            CLIENTS[each]()
            print(each, "ok", flush=True)
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(each, time.strftime("%T"), repr(error), flush=True)
    time.sleep(GAP_S)
