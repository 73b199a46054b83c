#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures the longest turn of kithd's loop, during which it answers nobody, at two sizes.

Each member has ten instances. A cell shows the longest turn and the sum of all turns, in ms of processor
time. The run fails if a row with a goal grows over 15 times for ten times the size. The goals themselves
are for 10,000 members on a 2 GHz Xeon, so missing one only marks its row. Needs cc, nft and
`make tests/support/crowd`.

--requests measures other rows among 10,000 members: one change under many blocking filters, a pick, the
longest time for which a long request keeps kithd from DNS queries and from other clients, and whole lists.
Each kithd is asked for those by the kith of its own build.
"""

import argparse
import contextlib
import json
import pathlib
import sys
import tempfile
import time
from typing import Callable, Iterator

import stalls_requests
from measure import LIBS, await_true, cpu_s, enter_namespace
from stalls_cluster import FAILED, RESTARTING, Cluster, resolves, unreachable

SIZES, GROWTH_MAX = (1000, 10000), 15
NOISE_MS = 2  # a shorter turn counts as this long
OUTAGE_S, RETURN_S, WATCH_S = 30, 15, 12
PAGE = ["/kith/v1/" + call for call in (
    "status", "counts", "services?limit=500&filter=state=critical",
    "members?limit=500", "members/h",
    "members?limit=250&filter=state=suspect,failed,quarantined+not+state=asleep,offline,replaced,departed")]
Cost = tuple[float, float]
Rows = Iterator[tuple[str, int, Cost]]  # the event, its goal in ms or 0, and its cost


def cost(cluster: Cluster, action: Callable[[], object], runs: int = 1) -> Cost:
    costs = []
    for _ in range(runs):
        cluster.read_turns()
        action()
        time.sleep(0.2)  # for the work that follows the answer
        costs.append(cluster.read_turns())
    return sorted(costs)[runs // 2]


def read_cost(cluster: Cluster, *paths: str, runs: int = 5) -> Cost:
    return cost(cluster, lambda: [cluster.request(path).read() for path in paths], runs)


def count(cluster: Cluster, state: str) -> int:
    return int(cluster.get("/kith/v1/status")["members"][state])


def restarts(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    starts_ms, ends = [], []
    for _ in range(3):
        with cluster.running(kithd) as daemon:
            starts_ms.append(cpu_s(daemon) * 1000)
            cluster.read_turns()
            daemon.terminate()
            daemon.wait()
            ends.append(cluster.read_turns())
    yield "first answer after a restart", 1000, (sorted(starts_ms)[1],) * 2
    yield "stop", 50, sorted(ends)[1]


def reads(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    with cluster.running(kithd):
        instances = cluster.get("/kith/v1/status")["services"]["instances"]
        if instances < 10 * (cluster.members - cluster.revoked):
            sys.exit("the snapshot did not load")
        yield "status", 30, read_cost(cluster, "/kith/v1/status")
        yield "/metrics", 40, read_cost(cluster, "/metrics")
        yield "counts", 10, read_cost(cluster, "/kith/v1/counts")
        yield "Prometheus: one service", 5, read_cost(cluster, "/kith/v1/prometheus/services?service=s7")
        yield "first lookup, largest service", 20, cost(cluster, lambda: resolves("every.service"))
        yield "first page", 0, read_cost(cluster, *PAGE, runs=1)
        yield "page refresh", 40, read_cost(cluster, *PAGE)
        for path in ("/kith/v1/prometheus/services", "/v1/agent/members", "/v1/health/service/every",
                     "/v1/health/state/any", "/v1/catalog/services?filter=ServicePort==80"):
            yield path, 0, read_cost(cluster, path, runs=1)
        for command in "members", "services", "why m7", "history", "reload", "register x:80":
            yield f"kith {command}", 0, cost(cluster, lambda: cluster.kith(*command.split()))
        yield "one revocation", 30, cost(cluster, cluster.revoke_one)


def watches(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    with cluster.running(kithd):
        for query, key, rows in (("members", "members", 1), ("services?name=every", "services", 1),
                                 ("services", "services", 10)):
            cluster.read_turns()
            with cluster.request(f"/kith/v1/watch/{query}") as stream:
                rows *= cluster.members - cluster.revoked
                while rows > 0:
                    field, _, text = next(stream).partition(b":")
                    rows -= len(json.loads(text).get(key, [])) if field == b"data" else 0
                yield f"new watch of {query}", 0, cluster.read_turns()
                if query == "services":
                    yield "that watch, every 10 s", 20, cost(cluster, lambda: time.sleep(WATCH_S))


def few_down(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    with unreachable(20), cluster.running(kithd, 20, FAILED):
        yield "status, 20 hosts down", 50, read_cost(cluster, "/kith/v1/status")
        yield "/metrics, 20 hosts down", 50, read_cost(cluster, "/metrics")
        yield "counts, 20 hosts down", 0, read_cost(cluster, "/kith/v1/counts")


def await_failures(cluster: Cluster, stopped: int) -> None:
    """The crowd may pass on a few members' newer records, which end their announced stops."""
    for number in range(1, stopped + 1, max(1, stopped // 100)):
        await_true(lambda: cluster.get(f"/kith/v1/members/m{number}")["member"]["state"] != "restarting",
                   f"the failure of m{number}", 0.3)


def stops(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    half = cluster.members // 2
    for name, stopped, goal_ms in ("400", min(400, half), 30), ("half", half, 100):
        with unreachable(stopped, "reject"), cluster.running(kithd, stopped, RESTARTING):
            measured = cost(cluster, lambda: await_failures(cluster, stopped))
            if (failed := count(cluster, "failed")) < 0.9 * stopped:
                sys.exit(f"{kithd} declared only {failed} of {stopped} stopped members failed")
            yield f"{name} stop and stay down", goal_ms, measured
            if name == "half":
                yield "status, half down", 150, read_cost(cluster, "/kith/v1/status")
                yield "counts, half down", 0, read_cost(cluster, "/kith/v1/counts")


def crashes(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    half = cluster.members // 2
    with contextlib.ExitStack() as outage:
        outage.enter_context(unreachable(half, "reject"))
        with cluster.running(kithd, half):
            resolves("every.service")  # kithd now relies on every member
            yield "half crash", 100, cost(cluster, lambda: time.sleep(OUTAGE_S))
            print(f"# {kithd} declared {count(cluster, 'failed')} of {half} crashed members failed")
            outage.close()
            yield "they return", 100, cost(cluster, lambda: time.sleep(RETURN_S))


def silence(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    with cluster.running(kithd):
        cost(cluster, lambda: resolves("every.service"), runs=10)  # meanwhile the first probes succeed
        with unreachable(cluster.members):
            yield "all fall silent", 50, cost(cluster, lambda: time.sleep(OUTAGE_S))
        yield "all return", 0, cost(cluster, lambda: time.sleep(RETURN_S))


SCENES = {scene.__name__: scene for scene in (restarts, reads, watches, few_down, stops, crashes, silence)}


def report(table: dict[tuple[str, int], list[Cost]], heads: list[str]) -> bool:
    """Returns whether every row with a goal grows within the limit."""
    print(f"{'':44}{'goal':>5}" + "".join(f"{head:>17}" for head in heads))
    holds = True
    for (event, goal_ms), costs in table.items():
        small_ms, large_ms = costs[0][0], costs[len(costs) // 2][0]
        growth = large_ms / max(small_ms, NOISE_MS)
        grows = goal_ms > 0 and growth > GROWTH_MAX
        holds &= not grows
        cells = "".join(f"{turn_ms:9.1f} /{total_ms:6.0f}" for turn_ms, total_ms in costs)
        print(f"{event:44}{goal_ms or '':>5}{cells}" + "  above its goal" * (0 < goal_ms < large_ms)
              + f"  FAIL: grows {growth:.0f} times" * grows)
    return holds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--beside", type=pathlib.Path, metavar="KITHD",
                        help="also measure this kithd, which is installed or in the .libs of its build")
    scenes = parser.add_mutually_exclusive_group()
    scenes.add_argument("--scene", action="append", choices=SCENES, help="run only this scene; repeatable")
    scenes.add_argument("--requests", nargs="*", choices=stalls_requests.SCENES,
                        help="measure requests instead: all kinds, or the named ones")
    options = parser.parse_args()
    if options.beside and not options.beside.is_file():
        parser.error(f"--beside: {options.beside} is not a file")
    enter_namespace()
    builds = {"this": LIBS / "kithd"} | ({"other": options.beside.resolve()} if options.beside else {})
    if options.requests is not None:
        with tempfile.TemporaryDirectory(prefix="kith-stalls.") as home, contextlib.ExitStack() as stack:
            stalls_requests.report(Cluster(stack, pathlib.Path(home), SIZES[-1]), builds,
                                   options.requests or list(stalls_requests.SCENES))
        return
    table: dict[tuple[str, int], list[Cost]] = {}
    for members in SIZES:
        with tempfile.TemporaryDirectory(prefix="kith-stalls.") as home, contextlib.ExitStack() as stack:
            cluster = Cluster(stack, pathlib.Path(home), members)
            for scene in dict.fromkeys(options.scene or SCENES):
                for kithd in builds.values():
                    for event, goal_ms, measured in SCENES[scene](cluster, kithd):
                        table.setdefault((event, goal_ms), []).append(measured)
    sys.exit(not report(table, [f"{build}, {members:,}" for members in SIZES for build in builds]))


if __name__ == "__main__":
    main()
