#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""No answer names a server whose sockets show that it cannot work, and no guess removes a server."""

import contextlib
import os
import re
import shlex
import shutil
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from harness import skip
from agents import SOURCE, build
from datacenter import ip, kith, start
from lab import BOUND_S, KITH, Net, Unavailable, check, run, say, scene, until, wait_for
from networks import answers
from networks.wiring import inside, isolate

LOOPBACK_NOTE = "it listens only on loopback"
DEAD_NOTE = "nothing listens on its port"
GONE_NOTE = "nothing listens on its port any more"
LOOKUPS = (answers.a_records, answers.srv_targets, answers.native_services, answers.native_pick,
           answers.consul_health, answers.kith_pick)
TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM
# Opens a socket for each line of its input, "ADDRESS PORT KIND".
PROGRAM = """
import socket, sys
held = []
for address, port, kind in map(str.split, sys.stdin):
    held.append(socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, int(kind)))
    held[-1].bind((address, int(port)))
    if int(kind) == socket.SOCK_STREAM:
        held[-1].listen()
"""


def isolated_net(count, seed):
    isolate()  # for inside()
    return Net(count, seed)


def server(host, address, port, kind=TCP, listens=True):
    with inside(host.namespace):
        held = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind((address, port))
    if kind == TCP and listens:
        held.listen()
    return held


def begin(lab, conf="", starts_host=True, **options):
    viewer, host = lab.hosts
    lab.admit(lab.hosts)
    host.conf += ".own"
    Path(host.conf).write_text(conf)
    start(viewer)
    if starts_host:
        host.start(**options)
        assert host.kith("wait", "ready", "--for", f"{BOUND_S}s")["ok"]
    return viewer, host


def register(host, *words):
    answer = host.kith("register", *words)
    assert answer["ok"], answer


def listed(viewer):
    return {s["id"]: s for s in viewer.kith("services", "--all").get("services", [])}


def expect(viewer, claim, note="", **wanted):
    """The keywords are ids with their health. Each critical one must have the note."""
    def holds():
        found = listed(viewer)
        return all(name in found and found[name]["health"] == health
                   and (health != "critical" or note in (found[name].get("note") or ""))
                   for name, health in wanted.items())
    if wait_for(holds, BOUND_S, claim) is None:
        say(listed(viewer))


def expect_answers(viewer, is_named):
    wrong = [lookup.__name__ for lookup in LOOKUPS if bool(list(lookup(viewer))) != is_named]
    check(f"{'every' if is_named else 'no'} lookup names web", not wrong, wrong)


def http(host, method, path, body=""):
    """Returns the status."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(host.socket + ".http")
        connection.sendall(f"{method} {path} HTTP/1.0\r\nContent-Type: application/json\r\n"
                           f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        return int(connection.makefile().readline().split()[1])


def a_server_on_loopback(lab):
    viewer, host = begin(lab, "[service.conf]\nport = 80\n")
    with server(host, "127.0.0.1", 80), server(host, "::1", 81), server(host, "127.0.0.1", 82, UDP), \
            server(host, "::ffff:127.0.0.1", 83):
        register(host, "web:80", "--check-tcp", "80")
        register(host, "six:81")
        register(host, "udp:82")
        register(host, "java:83", "--addr", "localhost")
        register(host, "named:83", "--addr", host.name)
        assert http(host, "PUT", "/kith/v1/services/native", '{"name": "native", "port": 80}') == 200
        assert http(host, "PUT", "/v1/agent/service/register", '{"Name": "consul", "Port": 80}') == 200
        out = dict.fromkeys(["conf", "web", "six", "udp", "java", "named", "native", "consul"], "critical")
        expect(viewer, "it is critical, however it was registered", LOOPBACK_NOTE, **out)
        until(lambda: host.kith("check", "web")["checks"][0]["health"] == "passing")
        expect_answers(viewer, False)
        check("Consul's agent route agrees", http(host, "GET", "/v1/agent/health/service/id/web") == 503)
        host.stop()
        start(host)
        until(lambda: len(listed(host)) == len(out))
        check("kithd knows that from its start",
              {s["health"] for s in listed(host).values()} == {"critical"}, listed(host))
        register(host, "forwarded:80", "--addr", host.address())
        register(host, "local:80", "--addr", "127.0.0.1")
        expect(viewer, "an explicit address is trusted", forwarded="passing")
        expect(viewer, "but loopback is not the address that others get", LOOPBACK_NOTE, local="critical")
        check("such a local server ends a maintenance", host.kith("check")["states"]["local"] == "serving")
        with server(host, host.address(), 80), server(host, "0.0.0.0", 81, UDP):
            expect(viewer, "a further socket makes it work", web="passing", conf="passing", six="passing")
            expect_answers(viewer, True)
    expect(viewer, "the reason ends with the socket", udp="passing")


def a_server_that_dies(lab):
    viewer, host = begin(lab)
    ip(host, "addr add 172.17.0.1/32 dev lo")
    with server(host, "0.0.0.0", 80), server(host, "0.0.0.0", 514, UDP), server(host, "172.17.0.1", 81):
        for service in ["web:80", "udp:514", "guests:81", "never:82"]:
            register(host, service)
        expect(viewer, "all are published", web="passing", udp="passing", guests="passing",
               never="passing")
        check("a note names the server at another address",
              "does not advertise" in listed(viewer)["guests"]["note"], listed(viewer))
    expect(viewer, "only those that served here turn critical", GONE_NOTE, web="critical", udp="critical",
           guests="passing", never="passing")
    check("the only instance keeps its name", list(answers.a_records(viewer)))
    check("a script sees no automatic meta", not listed(viewer)["web"]["meta"], listed(viewer))
    register(host, "udp:514")
    with server(host, "0.0.0.0", 80):
        expect(viewer, "the server or a registration ends that", web="passing", udp="passing")


def a_container_of_podman_6_stops(lab):
    viewer, host = begin(lab)
    if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 8):
        skip("a bound port counts as a socket", "only Linux 6.8 and later lists such sockets")
        return
    ip(host, "link add podman0 type bridge")
    with server(host, "::", 80, listens=False):
        with server(host, "::", 82, listens=False):
            for service in "web:80", "stopped:82", "never:83":
                register(host, service)
            expect(viewer, "all are published", web="passing", stopped="passing", never="passing")
        expect(viewer, "a bound port counts as a socket", GONE_NOTE, web="passing", stopped="critical",
               never="passing")
        with server(host, "::", 82, listens=False):
            expect(viewer, "and the container returns with it", stopped="passing")


def a_program_with_libkith_client(lab):
    viewer, host = begin(lab)
    program = build(lab, "tests/api/registrant.c", "-lkith-client")
    with server(host, "127.0.0.1", 80), \
            host.spawn(program, env={**os.environ, "KITH_SOCKET": host.socket}, stdin=subprocess.PIPE,
                       stdout=subprocess.DEVNULL, text=True) as process:
        print("register 80", file=process.stdin, flush=True)
        expect(viewer, "libkith-client's server on loopback is critical", LOOPBACK_NOTE, web="critical")
        with server(host, host.address(), 80):
            expect(viewer, "and returns", web="passing")


def an_embedded_member(lab):
    viewer, host = begin(lab, starts_host=False)
    program = build(lab, "tests/system/answers/offering_member.c")
    with server(host, "127.0.0.1", 80), open(host.log, "ab") as log:
        host.process = host.spawn(program, host.state, host.address(), stdout=log, stderr=log)
        expect(viewer, "an agent's server on loopback is critical, unless it has an address", LOOPBACK_NOTE,
               web="critical", forwarded="passing", updated="critical")
        expect_answers(viewer, False)
        with server(host, host.address(), 80):
            expect(viewer, "the program's own health returns", web="passing", updated="warning")
            found = listed(viewer)
            check("with its note and tags",
                  (found["updated"]["note"], found["updated"]["tags"]) == ("slow", ["v2"]), found)
            check("a copied kith-socket is dropped, or it would hide the next pair",
                  found["forwarded"]["meta"] == {"kith-fail-open": "true"}, found)
            check("a withdrawn service stays away", not {"gone", "dropped"} & set(found), found)
        expect(viewer, "the agent notices a later change", LOOPBACK_NOTE, web="critical")
    expect(viewer, "and a socket that has gone", GONE_NOTE, web="critical", forwarded="passing")
    check("the only instance keeps its name", list(answers.a_records(viewer)))


def a_forwarder_in_front(lab):
    _, host = begin(lab, "[network]\nadvertise = 192.0.2.9\n", starts_host=False)
    start(host)
    with server(host, "127.0.0.1", 80):
        register(host, "web:80")
        expect(host, "behind NAT, loopback proves nothing", web="passing")
        ip(host, "addr add 192.0.2.9/32 dev kith0")
        expect(host, "but it does once the address is the host's", LOOPBACK_NOTE, web="critical")


def a_cloud_host(lab):
    _, host = begin(lab, f"[network]\nadvertise = 192.0.2.9\nadvertise = {lab.hosts[1].address()}\n",
                    starts_host=False)
    start(host)
    with server(host, "127.0.0.1", 80), server(host, "127.0.0.1", 51820, UDP):
        register(host, "web:80")
        register(host, "high:51820")
        expect(host, "its neighbours use its own address", LOOPBACK_NOTE, web="critical")
        expect(host, "a lasting socket counts at a port of clients too", LOOPBACK_NOTE, high="critical")


def nft(host, chains):
    if shutil.which("nft") is None:
        raise Unavailable("nft is not installed (Debian: nftables)")
    host.run("nft", "-f", "-", input=f"table ip t {{\n{chains}\n}}\n")


def warning_services(**sections):
    return "[checks]\nexec = yes\n" + "".join(
        f"[service.{name}]\n{lines}\ncheck.exec = exit 1\ncheck.interval = 1s\n"
        for name, lines in sections.items())


def a_command_that_warns(lab):
    host = lab.hosts[1]
    conf = warning_services(web="port = 80", udp="port = 81", high="port = 51820", job="",
                            forwarded=f"port = 82\naddress = {host.address()}")
    with server(host, "0.0.0.0", 81, UDP), server(host, "0.0.0.0", 51820, UDP):
        with server(host, "::", 80):
            viewer, host = begin(lab, conf)
            register(host, "beat:83", "--check-ttl", "1h")
            host.kith("check", "beat", "warn")
            others = dict.fromkeys(["udp", "high", "job", "forwarded", "beat"], "warning")
            expect(viewer, "a running server only warns", web="warning", **others)
            check("DNS names it", list(answers.a_records(viewer)))
        expect(viewer, "a dead one is critical", DEAD_NOTE, web="critical", **others)
        expect_answers(viewer, False)
        with server(host, "0.0.0.0", 80):
            expect(viewer, "and returns with its socket", web="warning")


def a_command_that_warns_of_another_machine(lab):
    device, host = lab.hosts
    nft(device, "chain i { type filter hook input priority 0; tcp dport 80 drop;"
                " tcp dport 81 reject with icmp type host-prohibited; }")
    lab.admit([device])
    start(device)
    kith("join", "-", "--state", host.state,
         input=kith("admit", host.name, "--external", "--authority", lab.authority))
    host.conf += ".own"
    there = f"address = {device.address()}\nport = "
    Path(host.conf).write_text(warning_services(
        web=there + "80", rejects=there + "81", refuses=there + "82",
        accepts=there + "83", absent="address = 10.77.0.99\nport = 80"))
    nft(device, "chain c { type filter hook input priority 0; tcp dport 83 tcp flags rst counter; }")
    with server(device, "0.0.0.0", 83):
        start(host)
        expect(device, "only a machine without any reply is critical", "does not reply", web="critical",
               absent="critical", rejects="warning", refuses="warning", accepts="warning")
        wait_for(lambda: "packets 0 " not in device.run("nft", "list", "ruleset"), BOUND_S,
                 "the test ends with a reset, like a TCP check")
    check("the only instance keeps its name", list(answers.a_records(device)))


class Run:
    """kith run with a program that opens sockets on request."""

    def __init__(self, stack, host, service, *flags, prefix=(), **options):
        self.host, self.name = host, service.split(":")[0]
        self.log = Path(host.state + f".{self.name}.log")
        with self.log.open("w") as log:
            self.process = stack.enter_context(host.spawn(
                *prefix, KITH, "-s", host.socket, "run", "--service", service, *flags, "--",
                sys.executable, "-c", PROGRAM, stdin=subprocess.PIPE, stderr=log, text=True, **options))

    def open(self, address, port, kind=TCP):
        print(address, port, int(kind), file=self.process.stdin, flush=True)

    def has_waited(self):
        return "is not registered yet" in self.log.read_text()

    def is_registered(self):
        return "is registered on" in self.log.read_text()


def kith_run_waits_for_a_socket(lab):
    viewer, host = begin(lab)
    with contextlib.ExitStack() as stack:
        began_s = time.monotonic()
        never = Run(stack, host, "never:79")
        late = [Run(stack, host, "web:80"), Run(stack, host, "six:81"), Run(stack, host, "udp:82"),
                Run(stack, host, "high:51820"), Run(stack, host, "metrics:18080"),
                Run(stack, host, "own:84", "--addr", host.address()), Run(stack, host, "hidden:85")]
        late[0].open("127.0.0.1", 9090)
        late[4].open("0.0.0.0", 9404)
        wait_for(lambda: all(program.has_waited() for program in [never, *late]), BOUND_S,
                 "kith run says that it waits")
        check("nothing is registered, even with other ports open", not listed(host), listed(host))
        expect_answers(viewer, False)
        for program, where in zip(late, [("0.0.0.0", 80), ("::", 81), ("0.0.0.0", 82, UDP),
                                         ("0.0.0.0", 51820, UDP), ("0.0.0.0", 18080),
                                         (host.address(), 84), ("127.0.0.1", 85)]):
            assert not program.is_registered(), program.name
            program.open(*where)
            until(program.is_registered)
        check("each socket ends the wait of its own program alone", not never.is_registered())
        expect(viewer, "they are published", LOOPBACK_NOTE, hidden="critical",
               **{program.name: "passing" for program in late[:-1]})
        expect_answers(viewer, True)
        expect(viewer, "a program that never listens is published too", never="passing")
        check("after 30 seconds", time.monotonic() - began_s >= 30)


def kith_run_in_a_container(lab):
    plain, host = begin(lab, "[network]\nadvertise = 192.0.2.9\n", starts_host=False)
    start(host)
    host.run("sh", "-c", "echo 10000 30000 >/proc/sys/net/ipv4/ip_local_port_range")
    podman = ["unshare", "-m", "sh", "-c", 'mount -t tmpfs run /run && : >/run/.containerenv && exec "$@"',
              "sh"]
    with contextlib.ExitStack() as stack:
        programs = [Run(stack, host, "web:18080"), Run(stack, plain, "podman:18080", prefix=podman)]
        programs[0].open("0.0.0.0", 0, UDP)
        until(lambda: programs[0].has_waited() or programs[0].is_registered())
        check("a UDP client is no server", not programs[0].is_registered())
        for program in programs:
            program.open("0.0.0.0", 8080)
            wait_for(program.is_registered, 15, f"an inner port ends the wait of {program.name}")


def proxy(host, port, has_server):
    """Like docker-proxy, it closes each connection at once while it has no server."""
    def serve():
        held = []
        with contextlib.suppress(OSError):
            while True:
                held.append(listener.accept()[0])
                if not has_server.is_set():
                    held.pop().close()
    listener = server(host, "0.0.0.0", port)
    threading.Thread(target=serve, daemon=True).start()
    return listener


def kith_run_behind_a_proxy(lab):
    _, host = begin(lab)
    nft(host, """chain n { type nat hook output priority -100;
                     ip daddr != 127.0.0.1 tcp dport { 80, 83 } redirect to :8080; }
                 chain i { type filter hook input priority 0; ip daddr != 127.0.0.1 tcp dport 81 drop;
                     ip daddr != 127.0.0.1 tcp dport 82 reject; tcp dport 84 reject; }""")
    has_server = {port: threading.Event() for port in (80, 81, 82, 83)}
    with contextlib.ExitStack() as stack:
        for port, event in has_server.items():
            stack.enter_context(proxy(host, port, event))
        stack.enter_context(server(host, "0.0.0.0", 83, UDP))
        late = [Run(stack, host, "web:80"), Run(stack, host, "ready:80", "--ready-tcp"),
                Run(stack, host, "checked:80", "--check-tcp", "80"),
                Run(stack, host, "dropped:81", "--ready-tcp"),
                Run(stack, host, "rejected:82", "--ready-tcp")]
        early = [Run(stack, host, "udp:83"), Run(stack, host, "guarded:84"),
                 Run(stack, host, "written:80", "--check-tcp", "127.0.0.1:80"),
                 Run(stack, host, "replying:80", "--check-tcp", "80", "--check-ttl", "1h"),
                 Run(stack, host, "unproxied:85", "--check-tcp", "85")]
        early[1].open("0.0.0.0", 84)
        until(lambda: all(program.has_waited() or program.is_registered() for program in late + early))
        check("a proxy alone ends no wait, unlike UDP, the program's own socket or another check",
              all(program.is_registered() == (program in early) for program in late + early), listed(host))
        with server(host, "0.0.0.0", 8080):
            for event in has_server.values():
                event.set()
            wait_for(lambda: all(program.is_registered() for program in late), 15,
                     "the server ends the wait, also behind a firewall")


def kith_run_behind_a_proxy_that_begins_with_ipv6(lab):
    def serve_ipv6(port):
        with inside(host.namespace):
            return socket.create_server(("::", port), family=socket.AF_INET6)

    _, host = begin(lab)
    nft(host, """chain n { type nat hook output priority -100;
                     ip daddr != 127.0.0.1 tcp dport 80 redirect to :8080; }""")
    host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv6/bindv6only")
    with contextlib.ExitStack() as stack:
        web, other, own = (Run(stack, host, service) for service in ("web:80", "other:81", "own:82"))
        until(lambda: all(program.has_waited() for program in (web, other, own)))
        stack.enter_context(serve_ipv6(80))
        stack.enter_context(serve_ipv6(81))
        own.open("::", 82)
        until(own.is_registered)
        stack.enter_context(proxy(host, 80, threading.Event()))
        check("the program's own IPv6 socket ends the wait first", not other.is_registered())
        wait_for(other.is_registered, 15, "another program's IPv6 socket ends it soon")
        check("unless a proxy for IPv4 follows", not web.is_registered())
        with server(host, "0.0.0.0", 8080):
            wait_for(web.is_registered, 15, "the server then ends the wait")


def kith_run_behind_a_forwarding_rule(lab):
    _, host = begin(lab)
    nft(host, "chain n { type nat hook output priority -100; tcp dport 80 redirect to :8080; }")
    with contextlib.ExitStack() as stack, server(host, "::", 80, listens=False):
        program = Run(stack, host, "web:80")
        until(lambda: program.has_waited() or program.is_registered())
        check("a port that podman 6 has bound ends no wait", not program.is_registered())
        with server(host, "0.0.0.0", 8080):
            wait_for(program.is_registered, 15, "the server behind the rule ends it")


def kith_run_beside_a_server_that_its_host_cannot_call(lab):
    _, host = begin(lab)
    nft(host, """chain i { type filter hook input priority 0;
                     ip daddr != 127.0.0.1 tcp dport { 80, 81 } drop; }""")
    with contextlib.ExitStack() as stack, server(host, host.address(), 80), server(host, "0.0.0.0", 81):
        for program in Run(stack, host, "bound:80"), Run(stack, host, "wildcard:81"):
            until(lambda: program.is_registered() or program.has_waited())
            check(f"the sidecar {program.name} is registered at once", not program.has_waited())


def service_events(host, service):
    return [entry["event"] for entry in host.kith("history")["history"]
            if (entry["kind"], entry.get("service")) == ("service", service)]


def a_new_socket_is_no_change(lab):
    viewer, host = begin(lab)
    register(host, "web:80")
    expect(viewer, "the service is listed before its server starts", web="passing")
    with server(host, "::", 80):  # a missing family would change its addresses
        register(host, "web:80")  # kithd looks for the socket now
        register(host, "marker:80")
        expect(viewer, "a later service arrives", marker="passing")
        for each in host, viewer:
            until(lambda each=each: service_events(each, "marker"))
            check(f"{each.name} reports only the registration", service_events(each, "web") == ["added"],
                  service_events(each, "web"))


def kith_run_warns_of_a_detached_server(lab):
    _, host = begin(lab)
    for service, command, warns in [("web:80", "true", True), ("job", "true", False),
                                    ("web:80", "false", False)]:
        with host.spawn(KITH, "-s", host.socket, "run", "--service", service, command,
                        stderr=subprocess.PIPE, text=True) as process:
            said = process.communicate(timeout=BOUND_S)[1]
        check(f"{service} with {command}: {'a' if warns else 'no'} warning",
              ("foreground" in said) == warns, said)


def kith_run_does_not_wait(lab):
    _, host = begin(lab)
    activation = ["sh", "-c", 'LISTEN_PID=$$ LISTEN_FDS=0 exec "$@"', "sh"]
    with contextlib.ExitStack() as stack, server(host, "0.0.0.0", 80):
        programs = [Run(stack, host, "held:80"), Run(stack, host, "worker"),
                    Run(stack, host, "checked:81", "--check-ttl", "1h"),
                    Run(stack, host, "named:82", "--addr", host.name),
                    Run(stack, host, "activated:83", prefix=activation)]
        far = Run(stack, host, "far:84", "--addr", "192.0.2.7")
        for program in programs:
            until(lambda: program.is_registered() or program.has_waited())
            check(f"{program.name} is registered at once", not program.has_waited())
        far.process.wait(BOUND_S)
        check("another host's address is refused at once", not far.has_waited(), far.log.read_text())


def a_sandbox_that_refuses_the_listing(lab):
    shim = Path(lab.directory.name, "no_sock_diag.so")
    subprocess.run([*shlex.split(os.environ.get("CC") or "cc"), "-shared", "-fPIC", "-o", shim,
                    SOURCE / "tests/system/answers/no_sock_diag.c"], check=True)
    environment = {"LD_PRELOAD": str(shim)}
    with contextlib.ExitStack() as stack, server(lab.hosts[1], "127.0.0.1", 81):
        viewer, host = begin(lab, warning_services(dead="port = 80"), environment=environment)
        register(host, "hidden:81")
        subset = ["unshare", "-mp", "--kill-child", "sh", "-c",
                  'mount -t proc -o subset=pid proc /proc && exec "$@"', "sh"]
        program = Run(stack, host, "early:82", prefix=subset, env={**os.environ, **environment})
        until(lambda: program.has_waited() or program.is_registered())
        check("kith run reads /proc instead, also under ProcSubset=pid", not program.is_registered())
        program.open("0.0.0.0", 82)
        expect(viewer, "without a listing, every service stays", dead="warning", hidden="passing",
               early="passing")


run(*(scene([story], hosts=2, cluster=False, network=isolated_net) for story in (
    a_server_on_loopback, a_server_that_dies, a_new_socket_is_no_change, a_program_with_libkith_client,
    an_embedded_member, a_forwarder_in_front, a_cloud_host, a_command_that_warns,
    a_command_that_warns_of_another_machine, kith_run_waits_for_a_socket, kith_run_in_a_container,
    kith_run_behind_a_proxy, kith_run_beside_a_server_that_its_host_cannot_call,
    a_container_of_podman_6_stops, kith_run_behind_a_proxy_that_begins_with_ipv6,
    kith_run_behind_a_forwarding_rule, kith_run_warns_of_a_detached_server,
    kith_run_does_not_wait, a_sandbox_that_refuses_the_listing)))
