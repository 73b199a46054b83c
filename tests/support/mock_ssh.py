#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Stands in for ssh and a host that `kith admit --ssh` sets up. It changes no state directory.

It uses these files beside the link through which it runs:

    answers.json   {STEP: further keys of its reply}, with a list for bytes; "describe" may have
                   "signs", which replaces the nonce, and the "seed" of its key
    kith           a link to the real command, which serves the calls to kithd
    calls          gets the arguments
    STEP.sent      gets the file of a step
"""

import ctypes.util
import json
import os
import re
import struct
import subprocess
import sys
from pathlib import Path

HERE = Path(sys.argv[0]).absolute().parent
HEAD = struct.Struct("<cIH")


def pack(value):
    if isinstance(value, dict):
        return bytes([0x80 + len(value)]) + b"".join(pack(k) + pack(v) for k, v in value.items())
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    kind, data = (b"\xda", value.encode()) if isinstance(value, str) else (b"\xc5", bytes(value))
    return kind + struct.pack(">H", len(data)) + data


def prove(nonce, seed):
    sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
    key, secret, proof = (ctypes.create_string_buffer(size) for size in (32, 64, 64))
    signed = b"kth.admit2".ljust(32, b"\0") + nonce
    sodium.crypto_sign_seed_keypair(key, secret, seed)
    sodium.crypto_sign_detached(proof, None, signed, ctypes.c_ulonglong(len(signed)), secret)
    return {"key": key.raw, "proof": proof.raw}


def answer(step, request):
    """A nonce or a file is the last value of its request."""
    given = json.loads((HERE / "answers.json").read_text()).get(step, {})
    if b"# SECRET" in request:
        (HERE / f"{step}.sent").write_bytes(request[request.index(b"# SECRET"):])
    seed = bytes(given.get("seed", range(32)))
    proof = prove(bytes(given.get("signs", request[-32:])), seed) if step == "describe" else {}
    return pack({"ok": True, **proof, **given})


def main():
    with (HERE / "calls").open("a") as calls:
        print(*sys.argv[1:], file=calls)
    if "-G" in sys.argv:
        return
    real = subprocess.Popen([HERE / "kith", "remote"], stdin=subprocess.PIPE, bufsize=0)
    while head := sys.stdin.buffer.read(HEAD.size):
        kind, channel, length = HEAD.unpack(head)
        payload = sys.stdin.buffer.read(length)
        if kind == b"o" and (step := re.search(rb"step[^a-z]+([a-z]+)", payload)[1].decode()) != "connect":
            reply = answer(step, payload)
            os.write(1, HEAD.pack(b"d", channel, len(reply)) + reply)
        else:
            real.stdin.write(head + payload)


main()
