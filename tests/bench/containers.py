# SPDX-License-Identifier: ISC
"""Measures how soon another host lists and unlists a labelled container, and what 200 of them cost.

containers.sh provides the engine and the two members.
"""

import http.client
import json
import os
import re
import socket
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROUNDS, MANY, IDLE_S = 15, 200, 60


def ask(path, target, method="GET"):
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(path)
    connection.request(method, target)
    reply = connection.getresponse()
    body = reply.read()
    connection.close()
    return reply, body


def await_count(count):
    """Blocks until the other host lists this many instances. Returns the time, and the fewest seen."""
    index, fewest = 0, MANY
    while True:
        reply, body = ask("peer.sock.http", f"/v1/health/service/web?passing&index={index}")
        index, found = reply.headers["X-Consul-Index"], len(json.loads(body))
        fewest = min(fewest, found)
        if found == count:
            return time.monotonic(), fewest


def run(name, script):
    subprocess.run(["docker", "run", "-d", "--name", name, "-p", "80", "-l", "kith.service=web",
                    "-v", f"{os.getcwd()}/fifo:/fifo", "web", "/busybox", "sh", "-c",
                    f"trap exit TERM; {script}; /busybox httpd -f & wait"], check=True, capture_output=True)


def follow():
    with open("containers.log", "w") as log:
        return subprocess.Popen(["nice", "-n", "-10", "kith", "containers"], stderr=log)


def report(what, seconds):
    print(f"{what}: median {1000 * statistics.median(seconds):.0f} ms, worst {1000 * max(seconds):.0f} ms",
          flush=True)


def measure_one():
    listed, unlisted = [], []
    follower = follow()
    with ThreadPoolExecutor() as pool:
        for i in range(ROUNDS):
            run(f"one-{i}", "read go </fifo")
            time.sleep(0.2 + i / ROUNDS)  # the server's own start
            began = time.monotonic()
            Path("fifo").write_text("\n")
            listed.append(await_count(1)[0] - began)
            time.sleep(0.5)
            began = time.monotonic()
            stop = pool.submit(ask, "/run/docker.sock", f"/containers/one-{i}/stop", "POST")
            unlisted.append(await_count(0)[0] - began)
            stop.result()
    follower.kill()
    report("from the server's start until another host lists it", listed)
    report("from the request to stop until it is unlisted", unlisted)


def processor_s(pid):
    return int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e9


def measure_many():
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(run, (f"many-{i}" for i in range(MANY)), [":"] * MANY))
    began, follower = time.monotonic(), follow()
    print(f"{MANY} running containers are listed in {await_count(MANY)[0] - began:.2f} s", flush=True)
    used_s = processor_s(follower.pid)
    time.sleep(IDLE_S)
    sizes = dict(re.findall(r"(\w+): +(\d+) kB", Path(f"/proc/{follower.pid}/smaps_rollup").read_text()))
    print(f"then they cost {100 * (processor_s(follower.pid) - used_s) / IDLE_S:.2f} % of a core, and "
          + ", ".join(f"{int(sizes[key]) / 1024:.1f} MB {key}" for key in ("Anonymous", "Pss", "Rss")))
    fewest = MANY
    for _ in range(7):
        follower.kill()
        follower = follow()
        while Path("containers.log").read_text().count("passing") < MANY:
            fewest = min(fewest, await_count(MANY)[1])
    print(f"in seven takeovers, the other host's smallest answer had {fewest} instances")
    follower.kill()


os.mkfifo("fifo")
measure_one()
measure_many()
