# SPDX-License-Identifier: ISC
"""Messages, name servers and a kithd for the tests of dns.forward."""

import contextlib
import os
import re
import shutil
import socket
import struct
import subprocess
import threading

from interop import BUILD, Daemon

UNSHARE = ["unshare", "--map-root-user", "--net", "--mount"]
KITHD, CONTAINER, NEIGHBOUR, STRANGER = "169.254.1.1", "10.88.0.2", "10.88.0.3", "10.89.0.2"
UPSTREAM, SILENT, CLOSED, RELAY, OFFLINE, PUBLIC, BROKEN = (f"127.0.0.{i}" for i in range(2, 9))
LOSSY, GUARDED, TERSE, DATED, CUT_OFF = (f"127.0.0.{i}" for i in range(9, 14))
A, PTR, TXT, AAAA, AXFR = 1, 12, 16, 28, 252
QR, AA, TC, RD, RA, AD, CD, DO = 0x8000, 0x400, 0x200, 0x100, 0x80, 0x20, 0x10, 0x8000
FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED = range(1, 6)
WEB = "web.service.kith.internal"
COOKIE, REASON = b"\0\x0a\0\x10" + bytes(16), b"\0\x0f\0\2\0\6"


def opt(size, flags=0, options=b""):
    return struct.pack("!BHHHHH", 0, 41, size, 0, flags, len(options)) + options


def query(name, kind=A, flags=RD, edns=b"", number=7):
    labels = b"".join(bytes([len(label)]) + label for label in name.encode().split(b"."))
    header = struct.pack("!6H", number, flags, 1, 0, 0, bool(edns))
    return header + labels + struct.pack("!BHH", 0, kind, 1) + edns


def flags_of(message):
    return struct.unpack_from("!H", message, 2)[0]


def rcode(message):
    return message[3] & 15


def answer_to(message, options=REASON):
    """The first label chooses the answer: rcode-N, size-N, or a host. Names below corp do not exist."""
    end = message.index(0, 12) + 5
    kind, _, number = message[13:13 + message[12]].decode().lower().partition("-")
    code = int(number) if kind == "rcode" else NXDOMAIN if b"\4corp\0" in message else 0
    count = int(number) if kind == "size" else int(code == 0 and message[end - 3] == A)
    records = b"".join(struct.pack("!HHHIHI", 0xC00C, A, 1, 300, 4, 0xC0000201 + i) for i in range(count))
    edns = opt(1400, flags_of(message[end + 5:]), options) if message[11] else b""
    flags = QR | RA | code | flags_of(message) | (TC if kind == "cut" else 0)
    header = message[:2] + struct.pack("!5H", flags, 1, count, 0, bool(edns))
    return header + message[12:end] + records + edns


def with_flags(message, flags):
    return message[:2] + struct.pack("!H", flags) + message[4:]


def framed(*messages):
    return b"".join(struct.pack("!H", len(message)) + message for message in messages)


def receive(client):
    """A segment may end within the length, and a socket with a timeout ignores MSG_WAITALL."""
    head = client.recv(1) + client.recv(1)
    message = b""
    while left := int.from_bytes(head, "big") - len(message):
        piece = client.recv(left)
        assert piece, "the connection ended inside a message"
        message += piece
    return message


class Upstream:
    """A name server. It holds back the answers for the name "held" until release(). If it is offline,
    it does so for all recursive queries outside the domain example."""

    def __init__(self, address=UPSTREAM, is_offline=False, answer=answer_to):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.seen, self.held, self.is_offline, self.answer = [], [], is_offline, answer
        self.udp = socket.socket(family, socket.SOCK_DGRAM)
        self.udp.bind((address, 53))
        self.tcp = socket.create_server((address, 53), family=family, backlog=2048)
        for loop in self.serve_udp, self.serve_tcp:
            threading.Thread(target=loop, daemon=True).start()

    def serve(self, message, port, send, is_tcp=False):
        self.seen.append((message, port))
        is_stuck = self.is_offline and flags_of(message) & RD and b"\7example\0" not in message
        if message[12:17] == b"\4held" or is_stuck:
            self.held.append(lambda: send(answer_to(message)))
        else:
            send(self.answer(message))

    def serve_udp(self):
        while True:
            message, peer = self.udp.recvfrom(512)
            self.serve(message, peer[1], lambda answer, peer=peer: self.udp.sendto(answer, peer))

    def serve_tcp(self):
        while True:
            client, peer = self.tcp.accept()
            with contextlib.suppress(OSError, ValueError):
                self.serve(receive(client), peer[1], lambda answer, to=client: to.sendall(framed(answer)),
                           is_tcp=True)

    def release(self):
        while self.held:
            with contextlib.suppress(OSError):
                self.held.pop(0)()

    def saw(self, text):
        return any(text in message.lower() for message, _ in self.seen)


class Denier(Upstream):
    """A public server, which knows no private name."""

    def serve(self, message, port, send, is_tcp=False):
        send(with_flags(message, QR | RA | NXDOMAIN))
        self.seen.append((message, port))


class Lossy(Upstream):
    """Never answers the first port from which a query comes."""

    def __init__(self, address):
        self.dead = {}
        super().__init__(address)

    def serve(self, message, port, send, is_tcp=False):
        dead_port, _ = self.dead.setdefault((message[12:], is_tcp), (port, send))  # `send` keeps TCP open
        if port != dead_port:
            super().serve(message, port, send, is_tcp)


class Dated(Upstream):
    """Has the faults that the labels of a name choose: noedns, tcponly, hopeless, or late6, which holds
    back the address 2001:db8::1 until release()."""

    def serve(self, message, port, send, is_tcp=False):
        self.seen.append((message, port))
        end = message.index(0, 12) + 5
        if b"noedns" in message and message[11]:
            send(with_flags(message, QR | FORMERR)[:4] + bytes(8))
        elif b"hopeless" in message or (b"tcponly" in message and not is_tcp):
            send(with_flags(message, QR | RA | TC))
        elif b"late6" in message and message[end - 3] == AAAA:
            header = message[:2] + struct.pack("!5H", QR | RA, 1, 1, 0, 0)
            record = struct.pack("!HHHIHIIQ", 0xC00C, AAAA, 1, 300, 16, 0x20010DB8, 0, 1)
            self.held.append(lambda: send(header + message[12:end] + record))
        else:
            send(answer_to(message))


class Host(Daemon):
    options = ["network.listen=127.0.0.1:0", "dns.listen=127.0.0.1:53", f"dns.listen={KITHD}:53",
               "http.listen=127.0.0.1:0", f"http.listen={KITHD}:8500", "http.local-changes=yes",
               "dns.rate=20"]
    init_flags = ["--external"]

    def __init__(self, home):
        self.upstream = Upstream()
        self.options = [*self.options, f"http.token-file={home}/token"]
        with open(os.open(f"{home}/token", os.O_WRONLY | os.O_CREAT, 0o600), "w") as token:
            token.write("sesame\n")
        super().__init__(home)
        self.register("web")

    def configure(self, *servers, local="10.88.0.0/24", more=""):
        self.conf.write_text(f"[network]\nlocal = {local}\nlocal = {KITHD}/32\n[dns]\n{more}\n"
                             + "".join(f"forward = {server}\n" for server in servers))
        self.kith("reload")

    def counter(self, name):
        return int(re.search(rf"^kith_dns_{name}(?:_total)? (\d+)", self.ask("/metrics"), re.M)[1])

    def problems(self):
        return re.findall(r"dns_forward_\w+", self.ask("/kith/v1/status"))


def skip_reason():
    if re.search(b"no (DNS|HTTP)", subprocess.check_output([f"{BUILD}/kithd", "-VV"])):
        return "by design: kithd is built without DNS or HTTP"
    if not all(map(shutil.which, ["ip", "unshare"])):
        return "ip or unshare is missing"
    return "no network namespace can be made" if subprocess.call([*UNSHARE, "true"]) else None
