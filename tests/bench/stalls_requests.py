# SPDX-License-Identifier: ISC
"""The rows of stalls.py --requests: what filters, picks and lists cost, and how long others wait."""

import contextlib
import http.client
import itertools
import json
import pathlib
import resource
import selectors
import statistics
import time
from typing import Callable, Iterator

from measure import BOUND_S, Process, cpu_s
from stalls_cluster import Cluster

RUNS, PICKS = 7, 200
FILTERS = [("members", 30, 10), ("services", 30, 10), ("members", 1000, 100)]  # with the goal in ms
SETTLE_S = 10  # kithd has other work after its start, and after the first lookup of a service
ROW_S = 60  # a row starts no further run after this time
Rows = Iterator[tuple[str, float, list[float]]]  # the event, its goal in ms or 0, and the ms of each run
numbers = itertools.count(1)


def repeat(run: Callable[[], float]) -> list[float]:
    end = time.monotonic() + ROW_S
    return [run() for number in range(RUNS) if number == 0 or time.monotonic() < end]


def ask(connection: http.client.HTTPConnection, method: str, path: str, body: object = None) -> None:
    connection.request(method, path, json.dumps(body) if body else None)
    response = connection.getresponse()
    if (text := response.read()) and response.status != 200:
        raise SystemExit(f"{path}: status {response.status}: {text.decode()}")


def change_member(connection: http.client.HTTPConnection) -> None:
    ask(connection, "POST", "/kith/v1/tags", {"set": {"n": str(next(numbers))}})


def change_service(connection: http.client.HTTPConnection, name: str = "other") -> None:
    """Adds an instance, because kithd would delay the repeated changes of one."""
    ask(connection, "PUT", "/v1/agent/service/register", {"Name": name, "ID": f"i{next(numbers)}"})


def change_costs(cluster: Cluster, daemon: Process, paths: list[str],
                 change: Callable[[http.client.HTTPConnection], None]) -> list[float]:
    """Returns the cost of one answer and the next request for all clients. Members also change by
    themselves, so a run can have more than one such round."""
    def follow(answers_min: int) -> int:
        answers = 0
        while ready := selector.select(BOUND_S if answers < answers_min else 0):
            for key, _ in ready:
                client, path = key.data
                response = client.getresponse()
                if len(json.load(response)) != 1:
                    raise SystemExit(f"{path} has a wrong answer")
                client.request("GET", f"{path}&wait=10m&index={response.getheader('X-Consul-Index')}")
            answers += len(ready)
            if answers >= answers_min:
                cluster.get("/kith/v1/ready")  # kithd reads the clients' requests first
            if answers >= answers_min + len(paths):
                break
        return answers

    def run() -> float:
        with contextlib.closing(cluster.connect()) as changer:
            before_s = cpu_s(daemon)
            change(changer)
            rounds = follow(len(paths)) / len(paths)
            return (cpu_s(daemon) - before_s) * 1000 / rounds

    with contextlib.ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        clients = [stack.enter_context(contextlib.closing(cluster.connect())) for _ in paths]
        for client, path in zip(clients, paths):
            client.request("GET", path)
            selector.register(client.sock, selectors.EVENT_READ, (client, path))
        follow(len(paths))
        time.sleep(SETTLE_S)
        run()
        return repeat(run)


def filters(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    for kind, count, goal_ms in FILTERS:
        path, change = (("nodes?filter=Node==m", change_member) if kind == "members"
                        else ("services?filter=ServiceName==s", change_service))
        with cluster.running(kithd) as daemon:
            paths = [f"/v1/catalog/{path}{i + 1}" for i in range(count)]
            costs_ms = change_costs(cluster, daemon, paths, change)
        yield f"one change, {count:,} filters of {kind}", goal_ms, costs_ms


def picks(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    def run(count: int, query: str = "") -> float:
        before_s = cpu_s(daemon)
        for _ in range(count):
            ask(client, "GET", f"/kith/v1/pick/every?key=k{next(numbers)}{query}")
        return (cpu_s(daemon) - before_s) * 1000 / count

    def after_change() -> float:
        change_service(client, "every")
        time.sleep(0.2)
        return run(1)

    with cluster.running(kithd) as daemon, contextlib.closing(cluster.connect()) as client:
        run(PICKS)
        time.sleep(SETTLE_S)
        yield "a pick", 0.1, repeat(lambda: run(PICKS))
        run(1, "&filter=zone=z1")
        yield "a pick with a filter", 0.1, repeat(lambda: run(PICKS, "&filter=zone=z1"))
        yield "the first pick after a change", 0, repeat(after_change)


def lookups(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    def run(path: str) -> float:
        cluster.read_dns_wait_ms()
        with cluster.request(path.format(next(numbers))) as response:
            if "/watch/" in path:
                next(line for line in response if b'"more":false' in line)
            else:
                response.read()
        time.sleep(0.3)  # for the work that follows the answer
        return cluster.read_dns_wait_ms()

    with cluster.running(kithd):
        for path in ("/kith/v1/prometheus/services", "/v1/health/state/any", "/v1/health/service/every",
                     "/v1/agent/members", "/kith/v1/watch/services", "/kith/v1/watch/members",
                     "/v1/catalog/services?filter=ServicePort!={}", "/kith/v1/services?filter=port!={}",
                     "/v1/health/service/every?filter=Service.Port!={}"):
            yield f"DNS waits: {path.partition('=')[0]}", 10, repeat(lambda: run(path))


def turns(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    def run(path: str) -> float:
        cluster.read_turns()
        with cluster.request(path.format(next(numbers))) as response:
            if "/watch/" in path:
                next(line for line in response if b'"more":false' in line)
                opening_ms = cluster.read_turns()[0]
            else:
                response.read()
        time.sleep(0.3)  # for the work that follows the answer
        if "/watch/" not in path:
            return cluster.read_turns()[0]
        closings_ms.append(cluster.read_turns()[0])
        return opening_ms

    closings_ms: list[float] = []
    with cluster.running(kithd):
        time.sleep(SETTLE_S)
        for path in ("/kith/v1/status", "/kith/v1/prometheus/services", "/v1/health/state/any",
                     "/v1/agent/members", "/v1/catalog/services?filter=ServicePort!={}",
                     "/kith/v1/services?filter=port!={}", "/v1/health/service/every",
                     "/v1/health/service/every?filter=Service.Port!={}", "/kith/v1/watch/services"):
            yield f"longest turn: {path.partition('=')[0]}", 20, repeat(lambda: run(path))
        yield "longest turn: closing that watch", 20, closings_ms


def lists(cluster: Cluster, kithd: pathlib.Path) -> Rows:
    def own_s() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    def run(words: str, has_command: bool) -> float:
        before_s = cpu_s(daemon) + has_command * own_s()
        cluster.kith(*words.split(), command=command)
        return (cpu_s(daemon) + has_command * own_s() - before_s) * 1000

    command = next(path for name in ("kith", "bin/kith") if (path := kithd.parents[1] / name).is_file())
    with cluster.running(kithd) as daemon:
        run("services", False)
        time.sleep(SETTLE_S)
        yield "kith services every, with the command", 150, repeat(lambda: run("services every", True))
        yield "kith members", 0, repeat(lambda: run("members", False))
        yield "kith wait ready", 0, repeat(lambda: run("wait ready", False))
        yield "kith services --all port!=1", 1300, repeat(lambda: run("services --all port!=1", False))


SCENES = {scene.__name__: scene for scene in (filters, picks, lookups, turns, lists)}


def report(cluster: Cluster, builds: dict[str, pathlib.Path], scenes: list[str]) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print(f"{'ms of processor time':56}{'build':>6}{'goal':>6}{'median':>11}{'worst':>11}{'runs':>5}")
    for scene, (build, kithd) in itertools.product(scenes, builds.items()):
        for event, goal_ms, runs_ms in SCENES[scene](cluster, kithd):
            median_ms = statistics.median(runs_ms)
            print(f"{event:56}{build:>6}{goal_ms or '':>6}{median_ms:11.3f}{max(runs_ms):11.3f}"
                  f"{len(runs_ms):5}" + "  above its goal" * (0 < goal_ms < median_ms), flush=True)
