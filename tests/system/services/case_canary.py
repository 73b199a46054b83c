#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A share holds on other hosts while the service scales, and kith why explains a host's return."""

import os
import sys

import harness  # noqa: F401
from lab import KITH, check, run, say, scene, until

QUERIES = 100000  # the standard deviation of 5 % is then 0.07
# Prints the percentage of the first addresses that are the argument's.
DRAW = f"""
import socket, sys
query = b"\\0\\1\\1\\0\\0\\1" + bytes(6) + b"\\3web\\7service\\4kith\\10internal\\0\\0\\1\\0\\1"
s = socket.socket(type=socket.SOCK_DGRAM)
s.connect(("127.0.0.1", 5486))
s.settimeout(30)
wanted = socket.inet_aton(sys.argv[1])
firsts = [s.send(query) and s.recv(4096)[len(query) + 12:][:4] for _ in range({QUERIES})]
print(100 * firsts.count(wanted) / len(firsts))
"""


# Answers each connection to one of the ports with that port's number.
SERVE = """
import select, socket, sys
servers = [socket.create_server(("", int(port))) for port in sys.argv[1:]]
while True:
    for server in select.select(servers, [], [])[0]:
        with server.accept()[0] as client:
            client.send(b"%d" % server.getsockname()[1])
"""
# Prints the percentage of the proxy's clients that reach port 9000, and the number of ports reached.
CALL = """
import socket, sys
def call():
    with socket.create_connection(("127.0.0.1", 7000), 30) as s:
        return s.recv(9)
ports = [call() for _ in range(int(sys.argv[1]))]
print(100 * ports.count(b"9000") / len(ports), len(set(ports)))
"""


def call_proxy(host, count):
    return [float(word) for word in host.run(sys.executable, "-c", CALL, str(count)).split()]


def percent_by_srv(host, port):
    records = [r["data"].split() for r in host.kith("dns", "web.service", "SRV")["answers"]]
    total = sum(int(r[1]) for r in records)
    return 100 * sum(int(r[1]) for r in records if int(r[2]) == port) / max(1, total)


def await_share(reader, count, port, percent):
    assert reader.kith("wait", f"service web=={count}")["ok"]
    until(lambda: 0.9 * percent <= percent_by_srv(reader, port) <= 1.1 * percent)


def a_share_holds(lab):
    canary, second, stable, reader = lab.hosts
    canary.spawn(sys.executable, "-c", SERVE, "9000")
    stable.spawn(sys.executable, "-c", SERVE, *(str(8000 + n) for n in range(1, 21)))
    reader.spawn(KITH, "-q", "--socket", reader.socket, "proxy", "7000=web")
    until(lambda: all(f":{port} " in host.run("ss", "-ltn")
                      for host, port in ((canary, 9000), (stable, 8020), (reader, 7000))))
    assert canary.kith("register", "web:9000", "--share", "5%")["ok"]
    for count in range(1, 21):
        assert stable.kith("register", f"web:{8000 + count}", "--id", f"web-{count}")["ok"]
        if count in (2, 7, 20):
            await_share(reader, count + 1, 9000, 5)
            drawn = float(reader.run(sys.executable, "-c", DRAW, canary.address()))
            say(f"beside {count}: {percent_by_srv(reader, 9000):.2f} % by SRV, {drawn:.2f} % by address")
            check(f"DNS gives the canary 5 % beside {count} others", abs(drawn - 5) <= 0.5, drawn)
            until(lambda: call_proxy(reader, 100)[1] == count + 1)
            carried, _ = call_proxy(reader, 2000)
            say(f"beside {count}: {carried:.2f} % through the proxy")
            check("and so does the proxy", abs(carried - 5) <= 0.5, carried)
    assert second.kith("register", "web:9001", "--share", "20%")["ok"]
    await_share(reader, 22, 9001, 20)
    await_share(reader, 22, 9000, 5)
    index = reader.kith("services", "web")["index"]
    lab.wait_rounds(20, 60, "the cluster runs on")
    check("two shares settle", reader.kith("services", "web")["index"] == index)
    assert reader.kith("register", "web:8000")["ok"]
    stable.kill()
    await_share(reader, 3, 9000, 5)
    await_share(reader, 3, 9001, 20)
    check("both hold after the death of 20 instances", True)


def why_tells_three_returns_apart(lab):
    viewer, host = lab.hosts[:2]

    def last_reason():
        history = viewer.kith("history", host.name)["history"]
        return [e["reason"] for e in history if e["kind"] == "member"][-1]

    def reboot():
        os.utime(os.path.join(host.state, "epoch"), (1, 1))  # the last start was before this boot
        host.start()

    for cause, leave, come_back in [("ran", host.pause, host.resume), ("restarted", host.kill, host.start),
                                    ("rebooted", host.kill, reboot), ("restarted", host.stop, host.start)]:
        leave()
        until(lambda: viewer.kith("why", host.name)["member"]["state"] != "alive")
        check("an absent host has not returned", "returned" not in viewer.kith("why", host.name))
        come_back()
        until(lambda: viewer.kith("why", host.name)["member"]["state"] == "alive")
        returned = viewer.kith("why", host.name).get("returned", {})
        check(f"kith why says: {cause}", returned.get("cause") == cause, returned)
        until(lambda: last_reason() == "it answers again: " + returned["message"])


run(scene([a_share_holds], hosts=4, families="4", conf="[answers]\nfamilies = all\n"),
    scene([why_tells_three_returns_apart], hosts=3, families="4"))
