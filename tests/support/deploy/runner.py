# SPDX-License-Identifier: ISC
"""Runs plans side by side, each in a process and a lab of its own, and judges their requests."""

import asyncio
import collections
import ctypes
import functools
import multiprocessing
import os
import shutil
import signal
import statistics
import sys
import time
import traceback

from datacenter import add_other_cards
from deploy.backends import ALL_KINDS
from deploy.events import ALL_EVENTS, Site
from harness import skip_all
from lab import Lab, Net, Unavailable, _ready, check, finish, say, skip

# Without processor time to spare, the labs would measure their own delays.
LABS_MAX = 3 * len(os.sched_getaffinity(0))

Plan = collections.namedtuple("Plan", "kind condition events")
Result = collections.namedtuple("Result", "plan event requests restarts faults")


def judge(site, requests, sent):
    """Yields the faults. After a crash, sent has the numbers of the requests that the victim worked on."""
    arrivals = collections.Counter(number for backend in site.backends for number in backend.received())
    for proxy in site.proxies:
        own = [r for r in requests if r.proxy == proxy.name]
        if lost := [r for r in own if r.error and r.number not in sent]:
            first, last = (time.strftime("%T", time.localtime(r.began)) for r in (lost[0], lost[-1]))
            errors = dict(collections.Counter(f"{r.method} {r.error}" for r in lost))
            yield f"{proxy.name} lost {len(lost)} of {len(own)} requests from {first} to {last}: {errors}"
        if twice := [r for r in own if arrivals[r.number] > 1 and (r.method == "POST" or not sent)]:
            yield f"{proxy.name} delivered {len(twice)} requests twice"
        if sent and not any(r.error for r in own):
            yield f"the fault interrupted no request of {proxy.name}"


async def play(lab, plan, proxies):
    site, results = Site(lab, ALL_KINDS[plan.kind], proxies, plan.condition), []
    try:
        for event in plan.events:
            faults, sent, site.restarts = [], None, 0
            try:
                if not results:
                    await site.start()
                if plan.condition == "upgrade":
                    await site.downgrade()
                sent = await ALL_EVENTS[event](site)
                await site.settle()
            except Exception:  # any other end would lose the results of all plans
                faults.append(traceback.format_exc(-2))
            is_stuck = bool(faults)
            requests = await site.load.collect()
            faults += [*judge(site, requests, sent or ()), *lab.casualties()]
            if faults:
                faults += [log for machine in site.machines for log in machine.logs()]
            results.append(Result(plan, event, requests, site.restarts, faults))
            if is_stuck:
                break
    finally:
        for machine in site.machines:
            machine.close()
    return results


def run_plan(plan, proxies):
    with Lab(hosts=4, families="46", cluster=False, conf="[http]\nlisten = 127.0.0.1:8500\n") as lab:
        for host, name in zip(lab.hosts, ["proxy", "web-1", "web-2", "web-3"]):
            host.name = name
            add_other_cards(host)
        lab.admit(lab.hosts)
        with open(lab.hosts[0].namespace, "rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
        return asyncio.run(play(lab, plan, proxies))


def is_installed(proxy):
    for program, source in proxy.needs.items():
        if shutil.which(program) is None:
            skip(f"requests through {proxy.__name__}", f"{program} is missing ({source})")
            return False
    return True


def failures(requests):
    return sum(request.error is not None for request in requests)


def print_table(results, proxies):
    say("For each proxy: the failed requests of one trial, as median (worst).")
    for event in ALL_EVENTS:
        for kind in ALL_KINDS:
            if not (trials := [r.requests for r in results if (r.event, r.plan.kind) == (event, kind)]):
                continue
            row = f"{event:11} {kind:6} {len(trials)} trials, {sum(map(len, trials)):6} requests"
            for name in (proxy.__name__ for proxy in proxies):
                counts = [failures(r for r in trial if r.proxy == name) for trial in trials]
                row += f", {name} {statistics.median(counts):g} ({max(counts)})"
            slowest = [max((r.took_s - r.work_ms / 1000 for r in trial if not r.error), default=0)
                       for trial in trials]
            say(f"{row}, longest delay {statistics.median(slowest):.2f} s ({max(slowest):.2f})")
    say(f"{sum(result.restarts for result in results)} restarts and upgrades of kithd; clients repeated "
        f"{sum(r.is_repeated for result in results for r in result.requests)} requests at a reload")


def interrupt(*_):
    """A second signal must not cut the cleanup short, because nginx's workers outlive their master."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    sys.exit(1)


def run(plans, proxies, runs=1):
    signal.signal(signal.SIGTERM, interrupt)
    try:
        _ready()
        Net(2, 1).close()
    except Unavailable as reason:
        skip_all(f"{reason}")
    proxies, results = list(filter(is_installed, proxies)), []
    plans = plans * runs if proxies else []
    with multiprocessing.get_context("fork").Pool(LABS_MAX) as pool:
        for latest in pool.imap(functools.partial(run_plan, proxies=proxies), plans):
            for plan, event, requests, restarts, faults in latest:
                check(f"{event}, {plan.kind}, {plan.condition}: {failures(requests)} of {len(requests)} "
                      f"requests fail, with {restarts} restarts of kithd", not faults, "\n".join(faults))
            results += latest
        pool.close()
        pool.join()
    print_table(results, proxies)
    finish()
