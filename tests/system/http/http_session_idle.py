#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""An HTTP session outlasts the server's idle timeout, but not its client's host.

It takes a minute and a half of waiting, so all clients share one kithd.
"""

import contextlib
import ctypes
import json
import select
import shutil
import socket
import struct
import subprocess

from harness import NO_NODE, Skip, has_node
import http_lib
from http_session import Daemon, Session
from interop import until

IDLE_TIMEOUT_S = 60
SO_ATTACH_FILTER, BPF_RETURN = 26, 6
FETCH = """const response = await fetch(process.argv[1], { method: "PUT", body: process.argv[2] });
for await (const chunk of response.body);"""
REQUEST = """http.request(process.argv[1], { method: "PUT" }, (r) => r.resume()).end(process.argv[2]);"""


def vanish(sock):
    """The socket drops every packet from now on, and so answers none."""
    program = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RETURN, 0, 0, 0))
    sock.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(program)))


def await_full(sock):
    """The idle timeout begins once the socket takes no more heartbeats."""
    def has_stopped_growing():
        sizes.append(len(sock.recv(1 << 20, socket.MSG_PEEK)))
        return sizes[-1] == sizes[-2]

    sizes = [0]
    until(has_stopped_growing, 2 * IDLE_TIMEOUT_S, gap_s=1)


def only_a_vanished_client_loses_its_session(d):
    def ids():
        return {s["id"] for s in d.call("GET", "services")["services"]}

    if not has_node() or not shutil.which("curl"):
        raise Skip(NO_NODE if shutil.which("curl") else "curl is missing")
    with contextlib.ExitStack() as stack:
        with d.connect() as probe:
            url = "http://%s:%d/kith/v1/services/" % probe.getpeername()
        body = json.dumps({"name": "web", "port": 1, "session": True})
        commands = {"curl": ["curl", "-sN", "--noproxy", "*", "-XPUT", "-d", body, url + "curl"],
                    "fetch": ["node", "-e", FETCH, url + "fetch", body],
                    "request": ["node", "-e", REQUEST, url + "request", body]}
        programs = [stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
                    for command in commands.values()]
        for program in programs:
            stack.callback(program.kill)
        unread = Session(d, 1, path="services/unread", heartbeat_ms=100)
        gone = [Session(d, 1, "tcp", f"services/gone-{ms}", heartbeat_ms=ms) for ms in (15000, 600000)]
        for s in gone:
            assert s.next() == "active"
            vanish(s.sock)
        until(lambda: len(ids()) == 6)
        await_full(unread.sock)
        idle = stack.enter_context(d.connect())
        assert select.select([idle], [], [], 2 * IDLE_TIMEOUT_S)[0], "the idle connection stayed open"
        assert ids() == {*commands, "unread"}, ids()
        assert d.counter("http", "waiting") == len(commands)  # a stream with a full socket does not count
        unread.close()
        for program in programs:
            program.kill()
        until(lambda: not ids())


http_lib.main(Daemon, [only_a_vanished_client_loses_its_session])
