# SPDX-License-Identifier: ISC
"""router_load.py ADDRESS PORT FILE: the backends and the clients of the example router.

The clients run while FILE exists. One more request then lasts until the router stops listening.
The program fails at the first request that is lost.
"""

import concurrent.futures
import http.client
import http.server
import os
import socket
import sys
import threading
import time

ROUTER, FILE = (sys.argv[1], int(sys.argv[2])), sys.argv[3]
failures = []


def say(line):
    os.write(1, f"{line}\n".encode())


def is_listening():
    with socket.socket() as probe:
        return probe.connect_ex(ROUTER) == 0


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        fails = self.server.name == "failing"
        if fails:
            failures.append(self.path)
        elif self.path == "/held":
            say("holding")
            while is_listening():
                time.sleep(0.05)
        self.send_response_only(500 if fails else 200)
        self.end_headers()
        self.wfile.write(self.server.name.encode())


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64


def get(path):
    connection = http.client.HTTPConnection(*ROUTER, timeout=20)
    connection.request("GET", path)
    with connection.getresponse() as reply:
        assert reply.status == 200, (path, reply.status)
        return reply.read().decode()


def load(worker):
    seen, count = set(), 0
    while os.path.exists(FILE):
        if (name := get(f"/{worker}/{count}")) not in seen:
            say(f"{name} answers")
        seen.add(name)
        count += 1
    return count


for name in "failing", *(f"cache-{i}" for i in range(1, 6)):
    server = Server(("127.0.0.1", 0), Handler)
    server.name = name
    threading.Thread(target=server.serve_forever, daemon=True).start()
    say(f"{name} listens on {server.server_port}")
while not os.path.exists(FILE):
    time.sleep(0.02)
for i in range(100):
    get(f"/{i}")
assert len(failures) == 5, failures
say("ejected")
with concurrent.futures.ThreadPoolExecutor(8) as pool:
    total = sum(pool.map(load, range(8)))
get("/held")
say(f"{total} requests, {len(failures)} failed tries")
