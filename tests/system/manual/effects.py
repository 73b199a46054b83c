# SPDX-License-Identifier: ISC
"""Finds the side effects of a command on the lifetimes, rights, grace periods, checks and answers."""

import contextlib
import json
import os
import re
import socket
import struct
import subprocess
from pathlib import Path

from harness import PATIENCE_S, check

KITH = Path(os.environ["top_builddir"], "kith").resolve()
# A command, and the facts that it may change in the members, keys or services that it names.
# Any command may add facts.
PURPOSES = {
    r"kith (revoke|forget|authority retire) ": {"lifetime", "rights", "services", "zone", "scope"},
    r"kith renew .*--service": {"services"},
    r"kith renew .*--external": {"rights"},
    r"kith renew .*--authority": {"lifetime"},  # the other signer may end earlier
    r"kith (renew|join) ": {"extension"},
    r"kith authority (vouch|pool) ": {"scope"},
    r"kith (deregister|drain|undrain|check) ": {"answer"},
    r"kith deregister ": {"check"},
    r"kith key rotate (--end-grace|--grace 0$)": {"grace"},
}
known = {}  # a member signs a new record with each certificate, so its details need only one command


def grace_periods(socket_path):
    """No verb shows them, so this reads the Announcement of kith-protocol(7) over RPC."""
    with socket.socket(socket.AF_UNIX) as rpc:
        rpc.settimeout(PATIENCE_S)
        rpc.connect(socket_path)
        rpc.sendall(b"\x82\xa7Command\xa9handshake\xa3Seq\x01\x81\xa7Version\x01"
                    b"\x82\xa7Command\xadkith.rotation\xa3Seq\x02\x80")
        reply = b""
        while b"too_old" not in reply:
            part = rpc.recv(4096)
            assert part, reply
            reply += part
    found = re.search(rb"announcement\xda..([0-9a-f]+)", reply, re.S)
    keys = bytes.fromhex(found[1].decode())[47:-64] if found else b""
    return {digest.hex(): end_s for digest, end_s in struct.iter_unpack("<16sI", keys) if end_s}


def facts(env):
    """Returns {(kind, subject): (value, the words that name the subject)} as one kithd sees them."""
    def ask(*words):
        command = [KITH, "--json", *words]
        return json.loads(subprocess.run(command, env=env, capture_output=True, timeout=PATIENCE_S).stdout)

    def details(listed):
        version = tuple(listed[key] for key in ("id", "epoch", "seq", "issuer", "certificate_not_after"))
        if version not in known:
            known[version] = ask("why", listed["id"])["member"]
        return known[version]

    periods = grace_periods(env["KITH_SOCKET"])
    found = {("grace", key): (end_s, ["rotate"]) for key, end_s in periods.items()}
    for listed in ask("members", "--all")["members"]:
        member = details(listed)
        names = [listed["id"], listed["name"], listed["issuer"], "--all"]
        for kind, key in (("lifetime", "certificate_not_after"), ("rights", "rights"),
                          ("services", "service_patterns"), ("zone", "zone")):
            found[kind, listed["id"]] = member[key], names
    for key in ask("authority", "list")["authorities"]:
        names = [key["id"], key["by"], "vouch", "pool"]  # the cluster does not know the name of its file
        found["scope", key["id"]] = (key.get("vouching"), key["retired"]), names
    for instance in ask("services", "--all")["services"]:
        if instance["self"] and instance["usable"]:
            answer = [instance[key] for key in ("name", "addrs", "port", "ports", "tags", "weight")]
            found["answer", instance["id"]] = answer, [instance["id"]]
    for probe in ask("check")["checks"]:
        definition = [probe.get(key) for key in ("kind", "target", "interval_ms", "timeout_ms")]
        found["check", (probe["service"], probe.get("id"))] = definition, [probe["service"]]
    return found


def side_effects(words, before, after):
    allowed = set().union(*(kinds for start, kinds in PURPOSES.items() if re.match(start, " ".join(words))))
    found = []
    for (kind, subject), (old, names) in before.items():
        new, _ = after.get((kind, subject), (None, None))
        effect = "extension" if kind == "lifetime" and new and new > old else kind
        if new != old and not (effect in allowed and set(names) & set(words)):
            found.append(f"{effect} of {subject}: {old} became {new}")
    return found


@contextlib.contextmanager
def audit(env, words):
    """Claims that the block, which runs this command, has no side effect."""
    before = facts(env)
    yield
    found = side_effects(words, before, facts(env))
    check(f"{' '.join(words)} changes nothing else", not found, "\n".join(found))
