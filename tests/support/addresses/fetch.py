# SPDX-License-Identifier: ISC
"""fetch.py SECONDS tcp|udp|tls NAME PORT [TRUSTED]: prints a server's answer, with Python's defaults."""

import signal
import socket
import sys


def over_udp(name, port):
    family, kind, _, _, address = socket.getaddrinfo(name, port, type=socket.SOCK_DGRAM)[0]
    client = socket.socket(family, kind)
    client.sendto(b"hello", address)
    return client.recv(512)


def over_tcp(name, port, context):
    connection = socket.create_connection((name, port))
    if context:
        connection = context.wrap_socket(connection, server_hostname=name)
    connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
    return connection.makefile("rb").read().partition(b"\r\n\r\n")[2]


def main(seconds, protocol, name, port, trusted=None):
    context = None
    if protocol == "tls":
        import ssl  # takes longer to load than the other requests take to run
        context = ssl.create_default_context(cafile=trusted)
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"{name}: timed out"))
    signal.alarm(int(seconds))
    try:
        body = over_udp(name, port) if protocol == "udp" else over_tcp(name, port, context)
    except OSError as error:
        sys.exit(f"{name}: {error}")
    sys.stdout.buffer.write(body)


main(*sys.argv[1:])
