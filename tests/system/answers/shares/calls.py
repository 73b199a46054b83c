# SPDX-License-Identifier: ISC
"""calls.py COUNT NAME PORT: prints the answer to each of so many requests, or its error."""

import socket
import sys

for _ in range(int(sys.argv[1])):
    try:
        with socket.create_connection(sys.argv[2:4], 3) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            print(connection.makefile().read().split()[-1])
    except OSError as error:
        print(error)
