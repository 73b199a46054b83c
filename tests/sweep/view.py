# SPDX-License-Identifier: ISC
"""Observes a host as its users do. A view has parts, and each part must change as a whole."""

import base64
import ctypes
import ctypes.util
import hashlib
import json
import os
import re
import socket
import time
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from host import PATIENCE_S, PORT

SODIUM = ctypes.CDLL(ctypes.util.find_library("sodium"))
BEGAN_S = time.time()


def days_until(end):
    end_s = datetime.fromisoformat(end[:19] + "+00:00").timestamp() if isinstance(end, str) else end
    return round((end_s - BEGAN_S) / 86400)


def accepts(host, key):
    """Returns whether the member answers a peer with this cluster key; see STREAMS in kith-protocol(7)."""
    def digest(size, label, data, key=b""):
        return hashlib.blake2b(data, digest_size=size, person=label, key=key).digest()

    nonce, sealed = os.urandom(24), ctypes.create_string_buffer(48)
    head = b"\x14" + digest(1, b"kth.ghint", key) + bytes(2) + nonce
    SODIUM.crypto_aead_xchacha20poly1305_ietf_encrypt(
        sealed, None, os.urandom(32), ctypes.c_ulonglong(32), head, ctypes.c_ulonglong(len(head)),
        None, nonce, digest(32, b"kth.gate.tcp", digest(16, b"kth.cluster", b"prod"), key))
    with socket.create_connection((host.ip, PORT), PATIENCE_S) as peer, suppress(ConnectionError):
        peer.sendall(head + sealed.raw)
        return peer.recv(1) != b""
    return False


def accepted_keys(host):
    return [path.name for path in sorted(Path().glob("*.key"))
            if accepts(host, base64.b64decode(re.findall(r"[\w+/]{48}", path.read_text())[-1])[:32])]


def sending_key(host):
    """Lets kithd contact a seed, and returns the hint of the key in its first message."""
    with socket.create_server((host.ip, 0)) as seed:
        seed.settimeout(PATIENCE_S)
        host.http("POST", "/kith/v1/join", {"addrs": ["%s:%d" % seed.getsockname()], "wait_ms": 1})
        with seed.accept()[0] as peer:
            return peer.recv(2, socket.MSG_WAITALL)[1:].hex()


def rows_of(document, name, *keys):
    return sorted(" ".join(str(row.get(key)) for key in keys) for row in document[name])


def of_agent(host):
    host.member.stdin.write(b"?")
    own = json.loads(host.member.stdout.readline())
    return {"member": [own["name"], own["id"], own["issuer"], days_until(own["end_s"])],
            "epoch": own["epoch"], "revoked": own["revoked"]}


def of_kithd(host):
    status = host.ask("status")
    own = host.ask("why/" + status["self"]["id"])["member"]
    trust = host.ask("authorities?by=" + own["issuer"])
    services = host.ask("services?all=true") if status["sync"]["ready"] else {"services": []}
    return {
        "member": [own["name"], own["id"], own["issuer"], days_until(own["certificate_not_after"]),
                   sorted(own["service_patterns"].split())],
        "epoch": own["epoch"],
        "sending key": sending_key(host) if Path("new.key").exists() else None,
        "tags": own["tags"],
        "services": rows_of(services, "services", "id", "port", "maintenance", "health", "weight", "tags",
                            "meta"),
        "revoked": rows_of(trust, "revocations", "id"),
        "delegates": rows_of({"all": [row for row in trust["authorities"] if row["kind"] != "ticket"]},
                             "all", "kind", "id", "names", "retired"),
    }


def of_member(host):
    return dict((of_kithd if host.kind == "kithd" else of_agent)(host), keys=accepted_keys(host))


def listing(line, name, *keys):
    """Returns an observer for some columns of a list that a command prints."""
    def observe(host):
        status, text = host.run("--json --quiet " + line)
        if status != 0:
            return f"exit {status}"
        return rows_of(json.loads(text[text.index("{"):]), name, *keys)
    return observe
