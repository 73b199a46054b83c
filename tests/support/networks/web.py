# SPDX-License-Identifier: ISC
"""A web server that answers with its name, and its client."""

import contextlib
import socket
import threading

from networks.wiring import inside

IPV6_ONLY = ":: without IPv4"
TIMEOUT_S = 15


class Server:
    def __init__(self, host, name, address, port):
        self.name = name
        with inside(host.namespace):
            self.listener = socket.create_server(
                ("::" if address == IPV6_ONLY else address, port), dualstack_ipv6=address == "::",
                family=socket.AF_INET6 if ":" in address else socket.AF_INET)
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def serve(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.answer, args=self.listener.accept()[:1], daemon=True).start()

    def answer(self, connection):
        with connection, contextlib.suppress(OSError):
            if connection.recv(4096):
                connection.sendall(f"HTTP/1.0 200 OK\r\n\r\n{self.name}".encode())

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.thread.join()


def get(connection, path):
    connection.sendall(f"GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
    with connection.makefile("rb") as stream:
        return stream.read().decode().partition("\r\n\r\n")[2]


def fetch(client, address, port):
    """Returns the name of the server that the client reaches there, or the error."""
    try:
        with inside(client.namespace), socket.create_connection((address, port), TIMEOUT_S) as connection:
            return get(connection, "/")
    except OSError as error:
        return f"nothing ({error})"
