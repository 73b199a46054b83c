# SPDX-License-Identifier: ISC
"""Clusters of kithd or Serf with event handlers, on loopback, and a client of their RPC."""

import os
import shlex
import socket
import struct
import subprocess
import tempfile
from pathlib import Path

import aged
from harness import Process, end_all
from lab import BOUND_S, BUILD, KITH, KITHD, _die_with_parent, becomes_true

SOURCE = Path(__file__).resolve().parents[2]
NUMBERS = dict(zip(range(0xCA, 0xD4), "fdBHIQbhiq"))
LENGTHS = dict(zip((0xC4, 0xC5, 0xC6, 0xD9, 0xDA, 0xDB, 0xDC, 0xDD, 0xDE, 0xDF), "BHIBHIHIHI"))
CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}


def pack(value):
    if isinstance(value, bool):
        return bytes([0xC2 + value])
    if isinstance(value, int):
        return struct.pack(">Bq", 0xD3, value)
    if isinstance(value, str):
        return struct.pack(">BH", 0xDA, len(value.encode())) + value.encode()
    if isinstance(value, bytes):
        return struct.pack(">BH", 0xC5, len(value)) + value
    if isinstance(value, list):
        return bytes([0x90 + len(value)]) + b"".join(map(pack, value))
    return bytes([0x80 + len(value)]) + b"".join(pack(key) + pack(item) for key, item in value.items())


def unpack(file):
    """Reads one value; bytes become text."""
    def number(form):
        return struct.unpack(">" + form, file.read(struct.calcsize(form)))[0]

    head = number("B")
    if head < 0x80 or head in CONSTANTS:
        return CONSTANTS.get(head, head)
    if head >= 0xE0:
        return head - 0x100
    if head in NUMBERS:
        return number(NUMBERS[head])
    count = number(LENGTHS[head]) if head in LENGTHS else head & (15 if head < 0xA0 else 31)
    if head < 0x90 or head >= 0xDE:
        return {unpack(file): unpack(file) for _ in range(count)}
    if head < 0xA0 or head >= 0xDC:
        return [unpack(file) for _ in range(count)]
    return file.read(count).decode(errors="replace")


class Client:
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), BOUND_S)
        self.file, self.seq = self.socket.makefile("rb"), 0
        self.call("handshake", Version=1)

    def call(self, command, **body):
        """Returns the error of the reply's header."""
        self.seq += 1
        self.socket.sendall(pack({"Command": command, "Seq": self.seq}) + (pack(body) if body else b""))
        return unpack(self.file)["Error"]

    def get(self, command):
        self.call(command)
        return unpack(self.file)

    def record(self):
        unpack(self.file)
        return unpack(self.file)

    def results(self):
        """Returns the records of a query."""
        found = []
        while (record := self.record())["Type"] != "done":
            found.append((record["Type"], record["From"], record["Payload"]))
        return sorted(found)


def kith(*words, **more):
    return subprocess.run([KITH, *words], text=True, capture_output=True, timeout=BOUND_S, **more)


def build(lab, source, *libraries):
    """Compiles a program of this tree against the shared libkith, and returns its path."""
    program, libs = Path(lab.directory.name, "member"), Path(BUILD, ".libs").resolve()
    sanitizer = [f"-fsanitize={name}" for name in os.environ.get("SANITIZER", "").split()]
    subprocess.run([*shlex.split(os.environ.get("CC") or "cc"), *sanitizer, f"-I{SOURCE}/include",
                    SOURCE / source, "-o", program, f"-L{libs}", "-lkith", *libraries,
                    f"-Wl,-rpath,{libs}"], check=True)
    return program


class Agent:
    """One host. Its handlers run in its directory."""

    def __init__(self, name, directory):
        self.name, self.directory, self.processes = name, directory, {}
        directory.mkdir(0o700)
        # Bound without listening: the ports stay reserved while the daemon is down.
        self.reserved = [socket.socket() for _ in range(2)]
        for holder in self.reserved:
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind(("127.0.0.1", 0))
        self.rpc_port, port = (holder.getsockname()[1] for holder in self.reserved)
        self.address = f"127.0.0.1:{port}"

    def spawn(self, role, *command):
        with open(self.directory / f"{role}.log", "ab") as log:
            self.processes[role] = Process(command, cwd=self.directory, stdin=subprocess.DEVNULL,
                                           stdout=log, stderr=log, preexec_fn=_die_with_parent)

    def kill(self, *roles):
        for role in roles or list(self.processes):
            process = self.processes.pop(role)
            process.terminate() if role == "handle" else process.kill()
            process.wait()

    def read(self, name):
        path = self.directory / name
        return path.read_text() if path.exists() else ""

    def client(self):
        return Client(self.rpc_port)

    def members(self, status):
        try:
            return [m["Name"] for m in self.client().get("members")["Members"] if m["Status"] == status]
        except ConnectionError:
            return []


class Serf(Agent):
    def setup(self, seed, handlers):
        self.spawn("daemon", "serf", "agent", f"-node={self.name}", f"-bind={self.address}",
                   "-tag=role=web",
                   f"-rpc-addr=127.0.0.1:{self.rpc_port}", "-encrypt=cg8StVXbQJ0gPvMd9o7yrg==",
                   f"-retry-join={seed.address}", "-retry-interval=1s",
                   *(f"-event-handler={handler}" for handler in handlers))

    def is_ready(self):
        return "Serf agent running" in self.read("daemon.log")


class Kith(Agent):
    program = KITHD

    def setup(self, seed, handlers, ticket=None):
        authority = ("--authority", seed.directory / "t.authority")
        places = ("--state", self.directory, "--config", self.directory)
        if self is seed:
            kith("init", "t", "--name", self.name, "--seed", self.address, *places, *authority, check=True)
            self.ageing = aged.Ageing(KITH, authority[1]) if aged.IS_WANTED else None
        elif ticket:
            kith("join", "--ticket", "-", "--name", self.name, *places, input=ticket, check=True)
        elif seed.ageing:
            seed.ageing.admit(self.name, self.directory)
        else:
            kith("join", "-", *places, input=kith("admit", self.name, *authority).stdout, check=True)
        (self.directory / "kith.conf").write_text(
            f"[node]\ntag = role=web\n[network]\nlisten = {self.address}\n[dns]\nlisten =\n"
            f"[rpc]\nlisten = 127.0.0.1:{self.rpc_port}\n[http]\nlocal-changes = yes\n")
        (self.directory / "handlers.conf").write_text(
            "".join(f"[h{i}]\nrun = {handler}\n" for i, handler in enumerate(handlers)))
        self.installed_epochs = {path: path.read_text() for path in self.directory.glob("epoch*")}
        self.start_daemon()
        self.start_handlers()

    def start_daemon(self, *options):
        self.spawn("daemon", os.path.abspath(self.program), "-c", "kith.conf", "--state", self.directory,
                   "--socket", self.directory / "sock", "--log", "text", *options)

    def start_handlers(self, *options):
        (self.directory / "handle.log").unlink(missing_ok=True)
        self.spawn("handle", os.path.abspath(KITH), "-s", "sock", "handle", "--file", "handlers.conf",
                   "--state", "cursors", *options)

    def is_ready(self):
        return self.read("handle.log").count("listening") >= self.read("handlers.conf").count("\nrun")

    def kith(self, *words, **more):
        return kith("-s", self.directory / "sock", *words, **more)


class Cluster(list):
    """A context manager; the list of its agents."""

    def __init__(self, kind):
        super().__init__()
        self.kind, self.top = kind, tempfile.TemporaryDirectory(prefix="kith-agents.")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for agent in self:
            if "handle" in agent.processes:
                agent.kill("handle")
        end_all(process for agent in self for process in agent.processes.values())
        self.top.cleanup()

    def add(self, names, handlers, **options):
        """Starts agents, waits until all see all, and returns the new ones."""
        for name in names:
            self.append(self.kind(name, Path(self.top.name, str(len(self)))))
            self[-1].setup(self[0], handlers, **options)
        for agent in self:
            if becomes_true(lambda: agent.is_ready() and len(agent.members("alive")) == len(self),
                            BOUND_S) is None:
                raise RuntimeError(agent.read("daemon.log") + agent.read("handle.log"))
        if aged.IS_WANTED and len(self) == len(names):
            self[0].ageing.finish([(agent.directory / "sock", agent.directory) for agent in self])
        return self[-len(names):]
