# SPDX-License-Identifier: ISC
"""The servers that clients must reach, and their certificates."""

import contextlib
import socket
import ssl
import threading

from addresses.programs import member_name
from networks.web import Server
from networks.wiring import inside

GREETING = "reached 1\n"  # also a metric, for Prometheus
TLS_HANDSHAKE = b"\x16"


class Certificates:
    """A self-signed certificate for each member's name. The file `trusted` holds them all."""

    def __init__(self, directory, hosts):
        self.directory, self.trusted = directory, directory / "trusted.pem"
        for host in hosts:
            certificate, key = self.files(host)
            host.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                     "-nodes", "-subj", f"/CN={host.name}", "-out", certificate, "-keyout", key,
                     "-addext", f"subjectAltName=DNS:{member_name(host)}")
        self.trusted.write_bytes(b"".join(self.files(host)[0].read_bytes() for host in hosts))

    def files(self, host):
        return self.directory / f"{host.name}.crt", self.directory / f"{host.name}.key"


class WebServer(Server):
    """Serves HTTP and HTTPS on one port."""

    def __init__(self, host, address, port, certificate_files):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(*certificate_files)
        super().__init__(host, GREETING, address, port)

    def answer(self, connection):
        with connection, contextlib.suppress(OSError):
            is_tls = connection.recv(1, socket.MSG_PEEK) == TLS_HANDSHAKE
            super().answer(self.context.wrap_socket(connection, server_side=True) if is_tls else connection)


def serve_udp(host, port):
    """Answers every datagram, in both families."""
    def serve():
        while True:
            server.sendto(GREETING.encode(), server.recvfrom(512)[1])

    with inside(host.namespace):
        server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    server.bind(("::", port))
    threading.Thread(target=serve, daemon=True).start()
