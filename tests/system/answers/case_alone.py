#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""With answers.when-alone = keep, no request fails while the gossip port is closed on all hosts, or when it
opens again. Meanwhile every kithd restarts, and that of the proxies also crashes."""

import argparse
import asyncio
import collections
import ctypes
import json
import tempfile
import time
from pathlib import Path

from harness import skip_all
from clients import Getent, dig
from deploy.backends import Drain
from deploy.events import Site
from deploy.machine import NEW, kill_group
from deploy.proxies import PROXIES, HAProxy
from deploy.runner import is_installed
from lab import BOUND_S, PORT, Lab, Net, Unavailable, _ready, check, finish, say, skip, wait_for

CONF = "[http]\nlisten = 127.0.0.1:8500\n[answers]\nwhen-alone = keep\n[timing]\nforget-after = 1m\n"
FAST = "probe-interval = 300ms\nprobe-timeout = 100ms\nrelay-timeout = 150ms\n"
OTHER_PORT = PORT + 6
NAME = "web.service.kith.internal"


async def wait(condition, claim):
    await asyncio.to_thread(wait_for, condition, BOUND_S, claim)


async def firewall(site, verb):
    # Without the last rule, spare ports would reach the other member, which would relay between all.
    rules = f"sport {PORT}", f"dport {PORT}", f"ipproto udp dport {OTHER_PORT}"
    command = " && ".join(f"ip rule {verb} {rule} blackhole" for rule in rules)
    await asyncio.gather(*(machine.run(command) for machine in site.machines))


def instances(host, service="web"):
    """Returns whether each host's instance in the answer is stale."""
    return {row["node"]: row.get("stale", False) for row in host.kith("services", service)["services"]}


def is_reported(host):
    return "answers_stale" in [problem["code"] for problem in host.kith("status")["problems"]]


def check_answers(site, when):
    host, addresses = site.front.host, {backend.host.address() for backend in site.backends}
    got = instances(host)
    check(f"{when}, the answer is stale", got == {backend.name: True for backend in site.backends}, got)
    check("the status reports that", is_reported(host))
    got = host.kith("wait", "service web>=1", "--for", "0s")
    check("kith wait does not count its instances", got["reached"] is False, got)
    check("and says why", "stale" in got["cause"], got)
    got = dig(host, 5486, NAME, "A")
    check("DNS marks it", "Stale Answer" in got and all(address in got for address in addresses), got)
    try:
        glibc = Getent(host, None, tempfile.mkdtemp(dir=site.front.root))
        check("glibc resolves the name", glibc.named() == addresses)
    except Unavailable as reason:
        skip("glibc resolves the name", reason)


async def fail_earlier(site, machine):
    host = site.front.host
    await machine.start_kithd()
    await machine.run("kith register old:80")
    await site.front.run("kith wait 'service old>=1'")
    machine.power_off()
    await site.front.run(f"kith wait 'member {machine.name} failed'")
    failed_at = time.monotonic()
    # The snapshot has whole seconds.
    await wait(lambda: time.monotonic() - host.kith("members")["age_ms"] / 1000 > failed_at + 2,
               "contact outlasts the failure of one host")


async def close_port(site, closed_s):
    front, opens_at = site.front, time.monotonic() + closed_s
    await firewall(site, "add")
    await wait(lambda: all(instances(front.host).values()), "the proxies' host declares all others failed")
    await asyncio.to_thread(check_answers, site, "without contact")
    await asyncio.sleep(closed_s / 2)
    for machine in site.machines:
        await machine.restart_kithd(NEW)
    await asyncio.to_thread(check_answers, site, "after a restart")
    kill_group(front.host.process)
    await front.start_kithd()
    await asyncio.to_thread(check_answers, site, "after a crash")
    check("the host that failed earlier stays out", front.host.kith("services", "old")["total"] == 0)
    for backend in site.backends:
        await front.run(f"kith wait 'member {backend.name} failed' --for 55s")
    await asyncio.sleep(opens_at - time.monotonic())


async def close_port_beside(site, other, closed_s):
    """The other member carries refutations, so hosts return for moments, and an answer can be current."""
    front, stale = site.front, {site.backends[0].name: True}

    async def turns_stale(when):
        await wait(lambda: instances(front.host, "only") == stale and is_reported(front.host),
                   f"{when}, the answer is stale, and the status reports that")
        check(f"{when}, the host that failed earlier stays out",
              front.host.kith("services", "old")["total"] == 0)

    conf = Path(other.host.conf).read_text("utf-8") + f"[network]\nlisten = 0.0.0.0:{OTHER_PORT}\n"
    other.host.conf = other.write("kith.conf", conf)
    await other.start_kithd()
    await front.run(f"kith wait 'member {other.name} alive'")
    await firewall(site, "add")
    await turns_stale("beside another port")
    await asyncio.sleep(closed_s)
    for machine in site.machines:
        await machine.restart_kithd(NEW)
    await turns_stale("after a restart")
    kill_group(front.host.process)
    await front.start_kithd()
    await turns_stale("after a crash")


async def open_port(site):
    host = site.front.host
    reader, writer = await asyncio.open_connection("127.0.0.1", 8500)
    writer.write(b"GET /kith/v1/watch/services?name=only HTTP/1.0\r\nHost: localhost\r\n\r\n")

    async def next_rows():
        await asyncio.wait_for(reader.readuntil(b"data: "), BOUND_S)
        batch = json.loads(await reader.readline())
        rows = list(batch["services"].values())
        return rows if rows or batch["removed"] else await next_rows()

    rows = await next_rows()
    await firewall(site, "del")
    while rows and rows[0].get("stale"):
        rows = await next_rows()
    writer.close()
    check("the only instance of a service never leaves the answer", rows)
    await wait(lambda: instances(host) == {backend.name: False for backend in site.backends}
               and not is_reported(host), "the answers are current again")


async def play(lab, proxies, closed_s, has_other_port):
    site = Site(lab, Drain, proxies, "steady")
    spare, other = site.backends[-2:]
    del site.backends[-2:], site.machines[-2:]
    try:
        await site.start()
        await site.backends[0].run("kith register only:80")
        await fail_earlier(site, spare)
        if has_other_port:
            await close_port_beside(site, other, closed_s)
        else:
            await close_port(site, closed_s)
        await open_port(site)
        await site.settle()
        requests = await site.load.collect()
        errors = collections.Counter((r.proxy, r.error) for r in requests if r.error)
        check("no request fails", not errors, errors)
        say(f"{sum(errors.values())} of {len(requests)} requests failed")
        check("no kithd fails", not lab.casualties(), lab.casualties())
    finally:
        for machine in [*site.machines, spare, other]:
            machine.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--closed-s", type=int, default=0,
                        help="close the port this long, with the default timing and all proxies")
    parser.add_argument("--other-port", action="store_true",
                        help="add a member on another port, which all hosts still reach over TCP")
    options = parser.parse_args()
    closed_s = options.closed_s
    try:
        _ready()
        Net(2, 1).close()
    except Unavailable as reason:
        skip_all(f"{reason}")
    proxies = list(filter(is_installed, PROXIES if closed_s else [HAProxy]))
    with Lab(hosts=6, families="4", cluster=False, conf=CONF + ("" if closed_s else FAST)) as lab:
        lab.admit(lab.hosts)
        with open(lab.hosts[0].namespace, "rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
        asyncio.run(play(lab, proxies, closed_s, options.other_port))
    finish()


main()
