#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the recipes for sharding in kith-failover(7) and for gRPC clients in kith-dns(7), as printed."""

import os
import subprocess
import sys
from pathlib import Path

from harness import Skip, end_all
import examples
from clients import SOURCE, recipe
from lab import BOUND_S, KITH, check, run, scene, until, wait_for

KEYS = [f"user-{number}" for number in range(40)]
DETECTION_S = 15  # three times what kith-intro(7) promises for a host that loses power
CALLS_IN_A_ROW = 12
GRPC_SERVER = """
import concurrent.futures, grpc, sys
name = grpc.unary_unary_rpc_method_handler(lambda request, context: sys.argv[1].encode())
server = grpc.server(concurrent.futures.ThreadPoolExecutor(2),
                     [grpc.method_handlers_generic_handler("Lab", {"Name": name})])
server.add_insecure_port("0.0.0.0:50051")
server.start()
server.wait_for_termination()
"""
GRPC_CALLS = """
import grpc, time
channel = grpc.insecure_channel("localhost:50051")
while True:
    try:
        print(channel.unary_unary("/Lab/Name")(b"", timeout=1).decode(), flush=True)
    except grpc.RpcError:
        print("error", flush=True)
    time.sleep(0.05)
"""


def environment_of(host):
    return {**os.environ, "KITH_SOCKET": host.socket,
            "PATH": f"{Path(KITH).resolve().parent}:{os.environ['PATH']}"}


def has(host, condition):
    return host.kith("wait", condition, "--for", f"{BOUND_S}s").get("reached", False)


def sharding(lab):
    client, deployed, _ = lab.hosts
    (_, register), (_, pick) = examples.displayed(Path(SOURCE, "man/kith-failover.7"), "SHARDING")

    def serve(host):
        return host.spawn(sys.executable, "-m", "http.server", "8080",
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def owners(service, asker=client):
        return [asker.kith("pick", "--of", service, key)["picked"][0]["node"] for key in KEYS]

    servers = {host: serve(host) for host in lab.hosts}
    for host in lab.hosts:
        until(lambda: host.run("ss", "-Hltn", "sport", "8080"))
        host.kith("register", "checked:8080", "--check-tcp", "8080", "--check-interval", "1s")
        host.kith("register", "unchecked:8080")
        host.run("sh", "-ec", register, env=environment_of(host))
    assert all(has(host, f"service {name}==3")
               for host in lab.hosts for name in ("checked", "unchecked", "shard"))
    before = owners("shard")
    check("every host owns keys, and all hosts agree on them",
          len(set(before)) == 3 and all(owners("shard", host) == before for host in lab.hosts), before)
    printed = client.run("sh", "-ec", pick, env=environment_of(client)).strip()
    check("the pick prints an address without a port", printed in [h.address() for h in lab.hosts], printed)

    servers[deployed].end()
    for name in "checked", "unchecked":
        wait_for(lambda: deployed.name not in owners(name), BOUND_S,
                 f"the {name} service with a port loses its keys while its server is down")
    check("the keys of shard stay meanwhile", owners("shard") == before)
    servers[deployed] = serve(deployed)
    assert has(client, "service checked==3")
    check("and after the server has returned", owners("shard") == before)

    deployed.kith("drain", "shard")
    assert has(client, "service shard==2")
    check("a drain of shard moves exactly the keys of that host",
          all((old != new) == (old == deployed.name) for old, new in zip(before, owners("shard"))))
    end_all(servers.values())


def python_with_grpc():
    for path in sys.executable, "/usr/bin/python3":
        if subprocess.run([path, "-c", "import grpc"], capture_output=True).returncode == 0:
            return path
    raise Skip("gRPC is missing (Debian: python3-grpcio)")


def grpc_client(lab):
    client, survivor, victim = lab.hosts
    python = python_with_grpc()
    log = Path(lab.directory.name, "calls")

    def calls_reach(names, within_s, claim):
        earlier = len(log.read_text().split())

        def holds():
            calls = log.read_text().split()[earlier:]
            return len(calls) >= CALLS_IN_A_ROW and set(calls[-CALLS_IN_A_ROW:]) == names

        wait_for(holds, within_s, claim)

    with log.open("w") as out:
        programs = [client.spawn("kith", "proxy", recipe("kith-dns.7", "gRPC clients").strip(),
                                 env=environment_of(client)),
                    client.spawn(python, "-c", GRPC_CALLS, stdout=out)]
    calls_reach({"error"}, BOUND_S, "calls fail while the service has no instance")
    for host in victim, survivor:
        programs.append(host.spawn(python, "-c", GRPC_SERVER, host.name))
        host.kith("register", "web:50051", "--check-tcp", "50051")
        calls_reach({victim.name}, BOUND_S,
                    f"calls reach the first instance once {host.name} is registered")
    client.stop()
    client.start()
    assert has(client, "service web==2")
    lab.net.cut(victim)
    calls_reach({survivor.name}, DETECTION_S, "calls avoid a dead host, also after a restart of kithd")
    lab.net.heal()
    assert has(client, "service web==2")
    programs[-1].kill()
    calls_reach({victim.name}, BOUND_S, "and reach that host again once the other server dies")
    end_all(programs)


run(scene([sharding, grpc_client], hosts=3, families="4"))
