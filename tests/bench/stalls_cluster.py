# SPDX-License-Identifier: ISC
"""The cluster of stalls.py: one metered kithd among the passive members of tests/support/crowd.c.

The members are in ten zones, and half of them come from a pool. Each runs the service `every`, and nine
instances of 1,000 other services.
"""

import contextlib
import http.client
import json
import mmap
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import time
import zlib
from typing import Any, Iterator

from measure import BOUND_S, BUILD, Kithd, Process, await_true, init_cluster

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from insider import key_of, kith, read_identity  # noqa: E402

ALIVE, RESTARTING, FAILED = 0, 1, 3  # enum kith_status
# The layout of src/files/kept.h and src/core/node/kept.h.
FIRST_LINE, FRAME = b"kith-kept 1\n", struct.Struct("<HI")
MEMBER_ENTRY, UNCONFIRMED, HEAD_BYTES, MAC_BYTES = 1, 1, 32, 16
STATE_AT, STATE_RESTARTING, GRACE_S = 66, 3, 5  # of a member record
DNS_PORT = 5486


def framed(entry: bytes) -> bytes:
    return FRAME.pack(len(entry), zlib.crc32(entry)) + entry


def entries_of(path: pathlib.Path) -> Iterator[bytes]:
    log, at = path.read_bytes(), len(FIRST_LINE)
    while at < len(log):
        start = at + FRAME.size
        at = start + FRAME.unpack_from(log, at)[0]
        yield log[start:at]


def resolves(name: str) -> bool:
    labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.kith.internal.".split("."))
    with socket.socket(type=socket.SOCK_DGRAM) as client, contextlib.suppress(ConnectionRefusedError):
        client.settimeout(BOUND_S)
        client.connect(("127.0.0.1", DNS_PORT))
        client.send(struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + labels + struct.pack(">HH", 1, 1))
        return client.recv(4096)[7] > 0
    return False


@contextlib.contextmanager
def unreachable(count: int, verdict: str = "drop") -> Iterator[None]:
    """Applies a verdict of nftables to the packets for the first members."""
    rule = f"ip daddr 127.1.0.0-127.1.{count >> 8}.{count & 255} {verdict}"
    chain = f"chain in {{ type filter hook input priority 0; {rule}; }}"
    subprocess.run(["nft", f"table ip down {{ {chain}; }}"], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip down"], check=True)


class Cluster:
    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, members: int) -> None:
        self.directory, self.members, self.revoked = directory, members, 0
        self.host = Kithd(directory, "h", "127.0.0.1")
        self.authority = init_cluster(directory, [self.host])
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", directory / "meter.so",
                        HERE / "turn_meter.c"], check=True)
        with (directory / "turns").open("w+b") as file:
            file.truncate(24)
            self.turns = mmap.mmap(file.fileno(), 24)
        self.make_pool()
        self.delegations = b"".join(map(framed, entries_of(self.host.state / "kept")))
        self.start_crowd(stack)
        entries = list(entries_of(self.host.state / "kept"))
        self.member_entries = [entry for entry in entries if entry[1] == MEMBER_ENTRY]
        self.services = b"".join(framed(entry) for entry in entries if entry[1] != MEMBER_ENTRY)
        shutil.copytree(self.host.state, directory / "pristine", ignore=shutil.ignore_patterns("*sock*"))

    def kith(self, *words: object, command: pathlib.Path = BUILD / "kith") -> str:
        return subprocess.run([command, "-s", self.host.state / "kith.sock", *map(str, words)],
                              check=True, text=True, capture_output=True, cwd=self.directory).stdout

    def revoke_one(self) -> None:
        """Takes a member that no scene needs, because the crowd passes the revocation on to later runs."""
        self.revoked += 1
        self.kith("revoke", f"m{self.members - self.revoked}")

    def make_pool(self) -> None:
        with self.host.start() as daemon:
            await_true(lambda: self.host.knows(1, 0), "kithd", 0.05)
            self.kith("authority", "pool", "app", "--name", "m*", "--service", "*")
            (self.directory / "ticket").write_text(self.kith("ticket", "-a", "app.pool"))
            daemon.terminate()
            daemon.wait()

    def start_crowd(self, stack: contextlib.ExitStack) -> None:
        log = self.directory / "crowd.log"
        words = (BUILD / "tests/support/crowd", self.authority, self.host.state, self.members,
                 9 * self.members, 5484, "passive", "every")
        stack.enter_context(Process(list(map(str, words)), log))
        await_true(lambda: log.read_text() != "", "the crowd", 0.2)
        if log.read_text() != "ready\n":
            sys.exit(log.read_text())

    def member_frames(self, absent: int, status: int) -> Iterator[bytes]:
        """Gives each member its zone, issuer and status. kithd checks only the MAC of an entry."""
        cid, now_s = kith.cluster_id("bench"), int(time.time())
        key = kith.H(32, "kth.kept.key", key_of(read_identity(self.host.state / "identity")["identity"]))
        signers = [(key_of(read_identity(self.authority)["authority-seed"]), 90),
                   (key_of(read_identity(self.directory / "ticket")["ticket"]), 6)]
        for entry in self.member_entries:
            record_at = HEAD_BYTES + 2 + struct.unpack_from("<H", entry, HEAD_BYTES)[0]
            head, record = bytearray(entry[:HEAD_BYTES]), bytearray(entry[record_at:-MAC_BYTES])
            fields = kith.certificate_read(entry[HEAD_BYTES + 2:record_at])
            number = int(fields["name"][1:])
            signer, days = signers[number // 10 % 2]
            fields |= {"zone": f"z{number % 10}" if number % 10 else "", "serial": fields["serial"] + 1,
                       "not-after": now_s + days * 86400}
            certificate = kith.certificate_make(fields, signer, cid)
            struct.pack_into("<III", head, 4, now_s, now_s, now_s)
            if number <= absent and status == ALIVE:
                head[3] |= UNCONFIRMED
            elif number <= absent:
                head[2] = status
                struct.pack_into("<BH", record, STATE_AT, STATE_RESTARTING, GRACE_S)
            entry = bytes(head + struct.pack("<H", len(certificate)) + certificate + record)
            yield framed(entry + kith.H(MAC_BYTES, "kth.kept", key, cid, entry))

    @contextlib.contextmanager
    def running(self, kithd: pathlib.Path, absent: int = 0, status: int = ALIVE) -> Iterator[Process]:
        """Runs kithd from its first answer on.

        The first `absent` members have announced a stop, or with ALIVE, a peer has declared them failed.
        """
        for path in (self.directory / "pristine").iterdir():
            if path.name != "epoch":  # the crowd remembers the earlier runs
                shutil.copy(path, self.host.state)
        members = b"".join(self.member_frames(absent, status))
        (self.host.state / "kept").write_bytes(FIRST_LINE + self.services + members + self.delegations)
        for path in self.host.state.glob("history*"):
            path.unlink()
        command = ["env", f"LD_PRELOAD={self.directory}/meter.so", f"TURNS={self.directory}/turns",
                   f"DNS_PORT={DNS_PORT}", f"LD_LIBRARY_PATH={kithd.parent}", str(kithd)]
        self.turns[:] = bytes(24)
        with self.host.start(f"[dns]\nlisten = 127.0.0.1:{DNS_PORT}\n", command) as daemon:
            try:
                await_true(lambda: bool(daemon.poll()) or resolves(f"m{self.members}.node"), "kithd", 0.02)
                yield daemon
            finally:
                if daemon.poll():
                    log = self.host.state.with_suffix(".log").read_text()
                    sys.exit(f"{log[-2000:]}{kithd} ended with status {daemon.poll()}")

    def read_turns(self) -> tuple[float, float]:
        """Returns the longest turn and the sum of all turns since the last call, in ms."""
        for _ in range(3):  # an answer leaves before its turn ends
            resolves("h.node")
        longest_ms, total_ms = struct.unpack_from("dd", self.turns)
        self.turns[:16] = bytes(16)
        return longest_ms, total_ms

    def read_dns_wait_ms(self) -> float:
        """Returns the longest time since the last call in which kithd did not look for DNS queries."""
        self.read_turns()
        wait_ms: float = struct.unpack_from("d", self.turns, 16)[0]
        self.turns[16:] = bytes(8)
        return wait_ms

    def get(self, path: str) -> Any:
        return json.load(self.request(path))

    def connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(str(self.host.http_socket))
        return connection

    def request(self, path: str) -> http.client.HTTPResponse:
        connection = self.connect()
        connection.request("GET", path, headers={"Connection": "close"})
        response = connection.getresponse()
        if response.status != 200:
            sys.exit(f"{path}: status {response.status}: {response.read().decode()}")
        return response
