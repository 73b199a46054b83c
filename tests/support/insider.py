#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A member that lies, without a line of kith's code: contrib/python has the formats.

insider.py IDENTITY ADDRESS:PORT SEED:PORT: joins through the seed with what `kith admit` printed, and says
"joined". Each line that it reads names the way that it goes from then on, "rest" none of them; the answer is
how many datagrams it sent on the way before. All the while it answers pings, so that it stays a member.
"""

import base64
import os
import select
import socket
import struct
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../contrib/python"))
import kith_vectors as kith  # pylint: disable=wrong-import-position

PING, ACK, RELAY, NACK, RECORD, INTRO, HELLO, LIST, OWNER, END = 1, 2, 3, 5, 6, 7, 16, 18, 20, 22
MEMBER, SERVICE, SUSPICION = 1, 2, 7
ALIVE, LEFT = 1, 2


def pack(value):
    """One msgpack value, as kith_vectors.unpack() reads it."""
    if value is None:
        return b"\xc0"
    if isinstance(value, bytes):
        return b"\xc5" + struct.pack(">H", len(value)) + value
    if isinstance(value, list):
        return bytes([0x90 + len(value)]) + b"".join(map(pack, value))
    return bytes([value]) if value < 128 else b"\xce" + struct.pack(">I", value)


def read_identity(path):
    """{field: value}, the last one of several; a certificate goes on in lines that begin with a blank."""
    fields = {}
    with open(path, encoding="ascii") as file:
        text = file.read().replace("\n\t", "")
    for line in text.splitlines():
        if " = " in line:
            name, value = line.split(" = ", 1)
            fields[name] = value.strip()
    return fields


def key_of(text):
    return base64.b64decode(text)[:32]  # a checksum follows


def endpoint(text):
    host, port = text.rsplit(":", 1)
    return host, int(port)


def sign_record(cid, keys, kind, owner, number, body, life_s=72 * 3600):
    """number: epoch and seq; keys: public and secret. Without a life it does not expire."""
    expires = int(time.time()) + life_s if life_s else 0
    head = struct.pack("<BBH16sIII", 1, kind, 96 + len(body), owner, *number, expires)
    return head + body + kith.sign("kth.record", cid, keys[1], head + body)


def member_record(cid, keys, number, session_pk, address):
    """Of one that is alive, at this IPv4 address and port."""
    body = session_pk + struct.pack("<BBBHB3BB", 1, 1, ALIVE, 0, 0, 0, 0, 0, 0)
    body += struct.pack(">BBB4s", 1, 4, 6, socket.inet_aton(address[0])) + struct.pack("<HH", address[1], 0)
    return sign_record(cid, keys, MEMBER, kith.member_id(keys[0]), number, body)


class Other:
    """A member, by its record."""

    def __init__(self, member, certificate, record):
        self.certificate, self.record = certificate, record
        head = kith.record_read(record)
        self.mid, self.epoch, self.seq = head["owner"], head["epoch"], head["seq"]
        body = head["body"]
        self.sid = kith.session_id(member.cid, self.mid, body[:32])
        self.send_key, self.recv_key = kith.pair_keys(member.cid, member.mid, member.session, self.mid,
                                                      body[:32])
        kind, length = body[43], body[44]
        assert kind == 4, "the first address is IPv4"
        self.address = endpoint(kith.address_text(kind, body[45:45 + length]))


class Member:
    def __init__(self, identity, address):
        fields = read_identity(identity)
        self.address = endpoint(address)
        self.cid = kith.cluster_id(fields["cluster"])
        self.certificate = base64.b64decode(fields["certificate"])
        self.seed = key_of(fields["identity"])
        self.keys = kith.key_pair(self.seed)
        self.mid = kith.member_id(self.keys[0])
        self.gate = kith.gate(key_of(fields["cluster-key"]), self.cid)
        self.session, self.siv = os.urandom(32), os.urandom(32)
        self.session_pk = kith.sodium.crypto_scalarmult_base(self.session)
        self.sid = kith.session_id(self.cid, self.mid, self.session_pk)
        self.epoch, self.seq, self.numbered, self.services = int(time.time()), 1, 0, 0
        self.ctr, self.sent = 0, 0
        self.others = {}
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.udp.bind(self.address)

    # ---- what it signs

    def sign(self, *what):
        return sign_record(self.cid, self.keys, *what)

    def own_record(self):
        return member_record(self.cid, self.keys, (self.epoch, self.seq), self.session_pk, self.address)

    def suspicion(self, by, target, kind):
        self.numbered += 1
        body = target.mid + struct.pack("<IIBB", target.epoch, target.seq, kind, 1 | kind << 4)
        return self.sign(SUSPICION, by, (self.epoch, self.numbered), body, 96 * 3600)

    def service(self, owner, epoch, name, own_id):
        self.services += 1
        body = kith.H(8, "kth.service", b"", own_id) + struct.pack("<BBIHH", 0, 0, int(time.time()), 5432, 1)
        body += b"".join(bytes([len(text)]) + text for text in (name, own_id, b"")) + bytes(8)
        return self.sign(SERVICE, owner, (epoch, self.services), body, 0)

    # ---- what it sends

    def send(self, datagram, to):
        self.udp.sendto(datagram, to.address)
        self.sent += 1
        return datagram

    def seal(self, to, messages):
        self.ctr += 1
        return kith.data_seal(to.send_key, self.siv, to.sid, self.sid, self.ctr,
                              b"".join(map(pack, messages)))

    def say(self, to, *messages):
        return self.send(self.seal(to, messages), to)

    def introduce(self, to, *messages):
        data = self.seal(to, messages) if messages else b""
        self.send(kith.intro_seal(self.gate, self.siv, 0, self.certificate, self.own_record(), data), to)

    def tell_all(self, record):
        for other in self.others.values():
            self.say(other, [RECORD, record])

    # ---- what it hears

    def open(self, packet):
        """Who sent it, and its messages."""
        if packet[0] == 0x12:
            _, certificate, record, packet = kith.intro_open(self.gate, packet)
            self.learn(certificate, record)
        for other in self.others.values():
            if packet and other.sid == packet[4:12]:
                return other, list(kith.messages_read(kith.data_open(other.recv_key, packet)[1]))
        return None, []

    def learn(self, certificate, record):
        other = Other(self, certificate, record)
        if other.mid != self.mid:
            self.others[other.mid] = other

    def heard(self, packet):
        """Answers it; returns its messages."""
        sender, messages = self.open(packet)
        for kind, *fields in messages:
            if kind == PING:  # with the other's own root: they agree
                self.introduce(sender, [ACK, fields[0], fields[1], 0, None, int(time.time()) % 65536])
            elif kind == RELAY:  # a helper that has asked nobody
                self.say(sender, [NACK, fields[0]])
            elif kind in (RECORD, INTRO):
                record = fields[-1]
                known = self.others.get(record[4:20])
                if record[1] == MEMBER and known is not None:
                    self.learn(known.certificate, record)
        return messages

    def listen(self, seconds):
        until = time.monotonic() + seconds
        while select.select([self.udp], [], [], max(0, until - time.monotonic()))[0]:
            self.heard(self.udp.recv(2048))

    # ---- how it joins

    def join(self, seed):
        """Shakes hands, and asks for everybody."""
        with socket.create_connection(endpoint(seed)) as tcp, tcp.makefile("rb") as heard:
            hand = kith.Handshake(self.cid, os.urandom(32))
            m1 = kith.m1_seal(self.gate, self.siv, hand.e_pk)
            tcp.sendall(m1)
            e_r, length = heard.read(32), heard.read(2)
            m2 = e_r + length + heard.read(int.from_bytes(length, "little"))
            hand.agree(m1, e_r, e_r)
            kith.proof_open(hand.k2, hand.h1, "kth.tcp.resp", self.cid, m2[32:])
            hand.after_m2(m2)
            m3 = kith.proof_seal(hand.k3, hand.h2, "kth.tcp.init", self.cid, self.seed, self.certificate)
            hand.after_m3(m3)
            mine, theirs = kith.Direction(hand.s_ir), kith.Direction(hand.s_ri)
            turn = [[HELLO, 1, int(time.time()), bytes(16), bytes(8), 1, 1],
                    [LIST, bytes(16), b"\xff" * 16, b""], [END]]
            tcp.sendall(m3 + mine.header + mine.push(b"".join(map(pack, turn)), False))
            assert heard.read(24) == theirs.header
            self.read_owners(heard, theirs)
        for other in self.others.values():
            self.introduce(other)

    def read_owners(self, heard, theirs):
        ended = False
        while not ended:
            length = heard.read(4)
            plain, _ = theirs.pull(length + heard.read(int.from_bytes(length, "little")))
            for kind, *fields in kith.messages_read(plain):
                if kind == OWNER:
                    self.learn(fields[0], fields[1])
                ended |= kind == END


# ---- its ways


def rest(_):
    """Only answers."""


def suspect(self):
    """Everybody, of silence and of refusal."""
    for other in list(self.others.values()):
        self.tell_all(self.suspicion(self.mid, other, self.numbered & 1))


def replay(self):
    """Its own datagrams, and what others signed before."""
    for other in list(self.others.values()):
        datagram = self.say(other, [RECORD, other.record])
        for _ in range(20):
            self.send(datagram, other)


def offer(self):
    """A service that its certificate does not allow."""
    self.tell_all(self.service(self.mid, self.epoch, b"db", b"db-1"))


def flood(self):
    """Pings and new numbers of a service that it may offer, as fast as it can."""
    for other in list(self.others.values()):
        for i in range(50):
            self.say(other, [PING, i, bytes(8)],
                     [RECORD, self.service(self.mid, self.epoch, b"web", b"web-%d" % (i % 600))])


def forge(self):
    """What only others may sign: that they leave, what they offer, whom they suspect."""
    for other in list(self.others.values()):
        left = bytearray(kith.record_read(other.record)["body"])
        left[34] = LEFT
        self.tell_all(self.sign(MEMBER, other.mid, (other.epoch, other.seq + 1), bytes(left)))
        self.tell_all(self.service(other.mid, other.epoch, b"web", b"web"))
        for target in self.others.values():
            self.tell_all(self.suspicion(other.mid, target, 1))


WAYS = {way.__name__: way for way in (rest, suspect, replay, offer, flood, forge)}


def main(identity, address, seed):
    member, way = Member(identity, address), rest
    member.join(seed)
    print("joined", flush=True)
    while True:
        way(member)
        member.listen(0.1)
        if select.select([sys.stdin], [], [], 0)[0]:
            line = sys.stdin.readline().strip()
            if not line:
                return
            print(member.sent, flush=True)
            way, member.sent = WAYS[line], 0


if __name__ == "__main__":
    main(*sys.argv[1:])
