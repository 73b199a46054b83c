# SPDX-License-Identifier: ISC
"""The servers and clients of proxy.py. A request is one byte, which selects the reply."""

import asyncio
import json
import socket
import sys
import time

TIMEOUT_S, GAP_S, GIGABYTE = 5, 0.025, 10**9
PATTERN = bytes(range(251)) * 4000


class Server(asyncio.Protocol):
    def connection_made(self, transport):
        self.transport, self.left, self.is_paused = transport, 0, False

    def data_received(self, data):
        if data == b"?":
            self.transport.write(sys.argv[2].encode())
        else:
            self.left = GIGABYTE // len(PATTERN) if data == b"G" else 4
            self.resume_writing()

    def pause_writing(self):
        self.is_paused = True

    def resume_writing(self):
        self.is_paused = False
        while self.left and not self.is_paused:
            self.left -= 1
            self.transport.write(PATTERN)


async def serve(_name, port):
    server = await asyncio.get_running_loop().create_server(Server, "0.0.0.0", int(port), backlog=4096)
    await server.serve_forever()


async def ask(port):
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    try:
        writer.write(b"?")
        return (await reader.read(64)).decode()
    finally:
        writer.close()


async def timed(port, delay_s):
    await asyncio.sleep(delay_s)
    began = time.monotonic()
    try:
        name = await asyncio.wait_for(ask(port), TIMEOUT_S)
    except (OSError, asyncio.TimeoutError):
        name = ""
    return name, time.monotonic() - began


async def load(port, count):
    """Makes 40 connections a second. Returns the reply and the seconds of each."""
    return await asyncio.gather(*(timed(int(port), i * GAP_S) for i in range(int(count))))


def connect(port):
    connection = socket.create_connection(("127.0.0.1", int(port)), 60)
    connection.sendall(b"?")
    return connection, connection.recv(64).decode()


async def count(port, number):
    names = []
    for _ in range(int(number)):
        connection, name = connect(port)
        connection.close()
        names.append(name)
    return names


async def gigabyte(port):
    connection, _ = connect(port)
    connection.sendall(b"G")
    buffer, left = bytearray(1 << 20), GIGABYTE // len(PATTERN) * len(PATTERN)
    while left:
        assert (got := connection.recv_into(buffer))
        left -= got


async def idle(port, number, slow="0"):
    """Holds the connections until a line comes. The slow ones ask for 4 MB, and read it only then."""
    connections = [connect(port)[0] for _ in range(int(number))]
    for connection in connections[:int(slow)]:
        connection.sendall(b"4")
    print("open", flush=True)
    sys.stdin.readline()
    return sum(connection.makefile("rb").read(4 * len(PATTERN)) != 4 * PATTERN
               for connection in connections[:int(slow)])


async def write(port, seconds):
    """Writes to Redis, and reconnects only after an error of TCP. Returns the longest pause, or None."""
    last, longest, connection = time.monotonic(), 0, None
    end = last + float(seconds)
    while (now := time.monotonic()) < end:
        try:
            connection = connection or socket.create_connection(("127.0.0.1", int(port)), TIMEOUT_S)
            connection.sendall(b"INCR n\r\n")
            reply = connection.recv(256)
            connection = connection if reply else None
            if reply.startswith(b":"):
                last, longest = now, max(longest, now - last)
        except OSError:
            connection = None
        time.sleep(0.01)
    return longest if end - last < 1 else None


print(json.dumps(asyncio.run(globals()[sys.argv[1]](*sys.argv[2:]))))
