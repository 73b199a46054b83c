# SPDX-License-Identifier: ISC
"""Sends a request over RPC, HTTP or the command, and classifies its reply. Lists the changing calls."""

import collections
import contextlib
import http.client
import json
import os
import re
import socket
import struct
import subprocess
from pathlib import Path

from agents import pack, unpack
from lab import KITH

from .model import KEPT, REFUSED, UNKNOWN, VOLATILE, Violation, require

SOURCE = Path(__file__).resolve().parents[4]
ANSWER_S = 10  # a loop that takes longer waits for something
GONE = (OSError, struct.error, http.client.HTTPException)

# `via` is rpc, http or cli. `target` is a call, a method and path, or the command's words.
Request = collections.namedtuple("Request", "via target body key")
Reply = collections.namedtuple("Reply", "outcome code body is_replay", defaults=(None, {}, False))


def connect(path, timeout_s):
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(timeout_s)
    try:
        connection.connect(path)
    except OSError:
        connection.close()
        raise
    return connection


class Rpc(contextlib.AbstractContextManager):
    def __init__(self, host, timeout_s=ANSWER_S):
        self.socket = connect(host.socket, timeout_s)
        self.file = self.socket.makefile("rb")
        self.seq = 0
        self.call("handshake", {"Version": 1})

    def __exit__(self, *_):
        self.file.close()
        self.socket.close()

    def send(self, name, body=None):
        self.seq += 1
        self.socket.sendall(pack({"Command": name,
                                  "Seq": self.seq}) + (b"" if body is None else pack(body)))

    def call(self, name, body=None):
        """Returns the document of a native call, or one made from the header of a Serf call."""
        self.send(name, body)
        error = unpack(self.file)["Error"]
        if name.startswith("kith."):
            return unpack(self.file)
        return {"ok": not error, "error": {"code": "serf", "message": error}}

    def record(self):
        unpack(self.file)
        return unpack(self.file)


def over_http(host, route, body=None, key=None, timeout_s=ANSWER_S):
    """Returns the response and its body."""
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = connect(host.socket + ".http", timeout_s)
        connection.request(*route.split(" "), body and json.dumps(body),
                           {"Idempotency-Key": key} if key else {})
        response = connection.getresponse()
        return response, response.read()


def parse(data):
    try:
        return json.loads(data.decode())
    except ValueError as error:
        raise Violation("4 bytes: JSON", f"{error} in {data!r}") from error


def get(host, path):
    response, data = over_http(host, "GET " + (path if path[0] == "/" else "/kith/v1/" + path))
    require(response.status == 200, "3 true: a read fails", f"{path} at {host.name}: {data!r}")
    return parse(data)


def kith(*words, stdin=b"", **more):
    return subprocess.run([os.path.abspath(KITH), *words], input=stdin, capture_output=True, timeout=60,
                          **more)


def classify(document, is_replay=False):
    is_ok = document.get("ok", True)  # some commands print only their result
    code = None if is_ok else document["error"]["code"]
    if is_ok or document.get("outcome") == "done":
        outcome = KEPT if is_ok and document.get("kept") is not False else VOLATILE
    elif code in ("outcome_unknown", "timeout") or document.get("outcome") == "unknown":
        outcome = UNKNOWN
    else:
        outcome = REFUSED
    return Reply(outcome, code, document, is_replay or document.get("replayed", False))


def send(host, request, timeout_s):
    via, target, body, key = request
    try:
        if via == "cli":
            options = ["-j", "-t", f"{timeout_s * 1000:.0f}ms",
                       *(["--idempotency-key", key] if key else [])]
            return classify(parse(kith("-s", host.socket, *options, *target).stdout))
        if via == "rpc":
            with Rpc(host, timeout_s) as rpc:
                if key:
                    rpc.call("kith.idempotency", {"key": key})
                reply = classify(rpc.call(target, body))
                # Serf's errors have no code, and may follow a change.
                return reply._replace(outcome=UNKNOWN) if reply.code == "serf" else reply
        response, data = over_http(host, target, body, key, timeout_s)
    except (ConnectionRefusedError, FileNotFoundError):
        return Reply(REFUSED, "not_sent")
    except GONE:
        return Reply(UNKNOWN, "no_reply")
    is_replay = response.getheader("Idempotent-Replayed") == "true"
    if " /kith/" in target:
        return classify(parse(data), is_replay)
    outcome = {200: KEPT, 400: REFUSED, 404: REFUSED}.get(response.status, UNKNOWN)
    code = {200: None, 404: "not_found"}.get(response.status, str(response.status))
    return Reply(outcome, code, {"text": data}, is_replay)


def changing_calls(host):
    """Returns {call: its HTTP route, or None}. A route without a call, as Consul's, is its own name."""
    found = {}
    for table in SOURCE / "src/api/calls/table.c", SOURCE / "src/front/serf/table.c":
        for name in re.findall(r'ROW\("([\w.-]+)",\s*CHANGE\b', table.read_text()):
            found[("kith." if table.parent.name == "calls" else "") + name] = None
    for path, methods in get(host, "openapi.json")["paths"].items():
        for method, row in methods.items():
            if method != "get":
                found[row.get("operationId", path)] = f"{method.upper()} {path}"
    return found
