# SPDX-License-Identifier: ISC
"""webd.py LOG NAME STATUS START_S [PORT]: the application, which listens after START_S seconds.

It appends the ID of a request for /ID/MS to LOG, and answers with STATUS and NAME after MS milliseconds.
It handles no signal, so a stop that comes too early loses requests.
It answers 421 on a reused connection, because a power cut would have lost that request.
"""

import contextlib
import socket
import sys
import threading
import time


def serve(connection, log, name, status):
    with contextlib.suppress(OSError), connection, connection.makefile("rb") as stream:
        while line := stream.readline():
            method, path, _ = line.split()
            while stream.readline().strip():
                pass
            stream.read(1 if method == b"POST" else 0)
            if path != b"/health":
                _, number, work_ms = path.split(b"/")
                log.write(number + b"\n")
                time.sleep(int(work_ms) / 1000)
            connection.sendall(f"HTTP/1.1 {status} -\r\nContent-Length: {len(name)}\r\n\r\n{name}".encode())
            status = 421


def main(path, name, status, start_s, port=8080):
    time.sleep(float(start_s))
    with open(path, "ab", buffering=0) as log, socket.create_server(("", int(port))) as server:
        while True:
            threading.Thread(target=serve, args=(server.accept()[0], log, name, status)).start()


main(*sys.argv[1:])
