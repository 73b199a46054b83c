# SPDX-License-Identifier: ISC
"""The two programs of compare_serf.py: how to start them, read their logs and query them."""

import contextlib
import os
import pathlib
import re
import socket
import subprocess

from agents import unpack
from lab import BUILD
from networks.wiring import inside

LIBS = os.path.abspath(os.path.join(BUILD, ".libs"))
ENVIRONMENT = {**os.environ, "LD_LIBRARY_PATH": LIBS}
QUERY_BOUND_S = 30
UP, DOWN, UPDATED = "up", "down", "updated"


def built(name):
    """Bypasses libtool's wrapper, which takes longer to start than the program."""
    path = os.path.join(LIBS, name)
    return path if os.path.exists(path) else os.path.join(BUILD, name)


def output(*command, **more):
    return subprocess.run(command, check=True, text=True, capture_output=True, env=ENVIRONMENT,
                          **more).stdout


class Kith:
    name = "kith"
    event = re.compile(rb" member\.(joined|alive|failed|left|quarantined|updated) +node=(\S+)")
    meaning = {b"joined": UP, b"alive": UP, b"failed": DOWN, b"left": DOWN, b"quarantined": UP,
               b"updated": UPDATED}
    status = ("kith.status", {})
    query_bytes = 0

    @staticmethod
    def prepare(hosts):
        kith, seed = built("kith"), hosts[0]
        authority = ["--authority", seed.state + ".authority"]
        output(kith, "init", "lab", "--name", seed.name, "--state", seed.state, *authority,
               *(f"--seed={ip}" for ip in seed.hubs or [seed.ip]))
        for host in hosts[1:]:
            output(kith, "join", "-", "--state", host.state,
                   input=output(kith, "admit", host.name, *authority))
        # The identity of the host that created the cluster has no seeds, but a hub must list all hubs.
        partial = "[network]\nmesh = partial\n[cluster]\n" + "".join(f"seed = {ip}\n" for ip in seed.hubs)
        pathlib.Path(seed.state + ".conf").write_text(partial if seed.hubs else "")

    @staticmethod
    def command(host, seed):
        pathlib.Path(host.state, "kept").unlink(missing_ok=True)  # Serf has no snapshot either
        return [built("kithd"), "-c", seed.state + ".conf", "--state", host.state, "--log", "text",
                "--socket", host.state + "/kith.sock", "-o", f"network.listen={host.ip}"]

    @staticmethod
    def endpoint(host):
        return socket.AF_UNIX, host.state + "/kith.sock"

    @staticmethod
    def version():
        return output(built("kithd"), "--version").splitlines()[0]


class Serf:
    name = "serf"
    event = re.compile(rb"serf: EventMember(Join|Failed|Leave|Update): (\S+)")
    meaning = {b"Join": UP, b"Failed": DOWN, b"Leave": DOWN, b"Update": UPDATED}
    status = ("stats",)
    query_bytes = 750  # its RPC uses TCP: about this much of the counted traffic is not gossip
    key = "cg8StVXbQJ0gPvMd9o7yrg=="  # only for this comparison, so that both programs encrypt

    @staticmethod
    def prepare(hosts):
        """Serf needs no state."""

    @staticmethod
    def command(host, seed):
        # With -join, an agent exits if the overloaded seed answers late.
        seeds = [f"-retry-join={ip}:7946" for ip in seed.hubs or [seed.ip] if ip != host.ip]
        join = [] if host is seed else [*seeds, "-retry-interval=1s"]
        return ["serf", "agent", f"-node={host.name}", f"-bind={host.ip}:7946",
                f"-rpc-addr={host.ip}:7373", f"-encrypt={Serf.key}", *join]

    @staticmethod
    def endpoint(host):
        return socket.AF_INET, (host.ip, 7373)

    @staticmethod
    def version():
        return "serf " + output("serf", "version").splitlines()[0].removeprefix("Serf v")


class Old(Kith):
    """The release that $KITHD_OLD names."""
    name, every = "old", 1

    @classmethod
    def command(cls, host, seed):
        program, *arguments = Kith.command(host, seed)
        return [*(cls.program() if host.index % cls.every == 0 else [program]), *arguments]

    @staticmethod
    def program():
        # With this build's library path, an installed kithd would load the new protocol code.
        return "env", "-u", "LD_LIBRARY_PATH", os.environ["KITHD_OLD"]

    @classmethod
    def version(cls):
        return f"{cls.name}: " + output(*cls.program(), "--version").splitlines()[0]


class Mixed(Old):
    """Every third host runs it, so both halves of a split are mixed."""
    name, every = "mixed", 3


USUAL = (Serf.name, Kith.name)
PROGRAMS = {program.name: program for program in (Serf, Kith, Old, Mixed)}


def pack(value):
    """MessagePack for small maps, short strings and 32-bit numbers."""
    if isinstance(value, dict):
        return bytes([0x80 + len(value)]) + b"".join(pack(k) + pack(v) for k, v in value.items())
    if isinstance(value, str):
        return bytes([0xa0 + len(value)]) + value.encode()
    return b"\xce" + value.to_bytes(4, "big")


@contextlib.contextmanager
def connected(program, host):
    family, address = program.endpoint(host)
    with inside(host.namespace) if host.hubs else contextlib.nullcontext():
        connection = socket.socket(family)
    with connection:
        connection.settimeout(QUERY_BOUND_S)
        connection.connect(address)
        yield connection


def tags(program, host, name):
    """Returns the tags that the host lists for that member, in whatever state."""
    request = ({"Command": "handshake", "Seq": 1}, {"Version": 1},
               {"Command": "members-filtered", "Seq": 2}, {"Name": name})
    with connected(program, host) as connection, connection.makefile("rb") as replies:
        connection.sendall(b"".join(map(pack, request)))
        members = [unpack(replies) for _ in range(3)][-1]["Members"]
    return members[0]["Tags"] if members else {}


def query(program, host, command, *body):
    """Sends one request in Serf's RPC, which both programs speak, and waits for its reply header."""
    sequence, received = 0x7e7e7e7e, b""
    request = ({"Command": "handshake", "Seq": 1}, {"Version": 1},
               {"Command": command, "Seq": sequence}, *body)
    with connected(program, host) as connection:
        connection.sendall(b"".join(map(pack, request)))
        while pack(sequence) not in received:
            chunk = connection.recv(65536)
            if not chunk:
                break
            received += chunk
    if received.count(pack("Error") + pack("")) != 2:
        raise RuntimeError(f"{host.name} refused {command}: {received[:200]!r}")
