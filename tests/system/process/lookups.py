# SPDX-License-Identifier: ISC
"""Looks up the service web again and again, without retries, in every local way.

python3 lookups.py ADDRESS COMMAND... does so on an installed host while the command runs, and
expects ADDRESS in every answer.
"""

import socket
import subprocess
import sys
import threading
import time

PATIENCE_S = 30
QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\4kith\10internal\0\0\1\0\1"


def exchange(address, kind, request, wanted):
    with socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET, kind) as s:
        s.settimeout(PATIENCE_S)
        s.connect(address)
        time.sleep(0.005)  # a slow client: many stops fall between its connection and its request
        s.send(request)
        answer = s.recv(65536)
        while answer.startswith(b"HTTP") and (more := s.recv(65536)):
            answer += more
        if wanted not in answer:
            raise OSError(f"wrong answer: {answer[:80]!r}")


def ways(run_dir, dns_port, expected):
    dns, packed = ("127.0.0.1", dns_port), socket.inet_aton(expected)
    framed = len(QUERY).to_bytes(2, "big") + QUERY
    get = b"GET /v1/health/service/web?passing HTTP/1.0\r\nHost: localhost\r\n\r\n"
    return {
        "UDP": lambda: exchange(dns, socket.SOCK_DGRAM, QUERY, packed),
        "TCP": lambda: exchange(dns, socket.SOCK_STREAM, framed, packed),
        "dns.sock": lambda: exchange(f"{run_dir}/dns.sock", socket.SOCK_STREAM, framed, packed),
        "http.sock": lambda: exchange(f"{run_dir}/http.sock", socket.SOCK_STREAM, get, expected.encode()),
    }


def all_succeed(lookups, action):
    """Repeats each lookup in a thread of its own until action() returns."""
    done, good, failed = threading.Event(), [], []

    def repeat(name, lookup):
        while not done.wait(0.002):
            try:
                lookup()
                good.append(name)
            except OSError as error:
                failed.append(f"{name}: {error}")

    threads = [threading.Thread(target=repeat, args=item) for item in lookups.items()]
    for thread in threads:
        thread.start()
    try:
        action()
    finally:
        done.set()
        for thread in threads:
            thread.join()
    print(f"# {len(failed)} of {len(failed) + len(good)} lookups failed", *sorted(set(failed))[:5])
    return not failed and set(good) == set(lookups)


if __name__ == "__main__":
    installed = ways("/run/kith", 5486, sys.argv[1])
    installed["glibc"] = lambda: socket.getaddrinfo("web.service.kith.internal", None)
    sys.exit(not all_succeed(installed, lambda: subprocess.run(sys.argv[2:], check=True)))
