#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""What the hosts of a partial mesh answer and report.

h1 is the hub, and h2 and h3 share an office. h4 is behind a stateful firewall, and h5 behind NAT.
All offer the service web, and only h4 offers far.
"""

import contextlib
import json
import re
import shutil
import socket
import subprocess
from pathlib import Path

from harness import check_none
from clients import dig
from lab import BOUND_S, KITH, KITHD, PORT, check, run, scene, skip_all, until, wait_for

CONF = """[network]
mesh = partial
[answers]
when-alone = keep
[service.web]
port = 80
[failover.any]
try = far
try = web
"""
OFFICE_SEES = {"h1", "h2", "h3"}
SLOW_GREETINGS = "timing.probe-timeout=350ms"  # they last 2.1 s, long after the early answers
PIPES = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}


def begin(host, *words):
    return host.spawn(KITH, "-s", host.socket, *words, **PIPES)


def begin_get(host, path):
    return host.spawn("curl", "-sS", "--unix-socket", host.socket + ".http", "http://kith" + path, **PIPES)


def output(process):
    return process.communicate(timeout=BOUND_S)[0]


def text(host, *words):
    return output(begin(host, *words))


def hosts_in(answer):
    return {f"h{index}" for index in re.findall(r"(?:\bh|10\.77\.0\.|fd77::(?:0:)?)(\d)\b", answer)}


def reaches(host):
    return [member.get("reach") for member in host.kith("members").get("members", [])]


def problems(host):
    return {problem["code"]: problem for problem in host.kith("status").get("problems", [])}


def is_settled(lab):
    return (reaches(lab.hosts[0]) == ["direct"] * 4 + ["nat"] and
            reaches(lab.hosts[1]) == ["direct"] * 3 + ["relayed"] * 2)


def add_chain(host, table, kind, *rules):
    body = "\n".join([f"type {kind} priority 0;", *rules])
    host.run("nft", "-f", "-", input=f"table inet {table} {{\nchain c {{\n{body}\n}}\n}}\n")


def star(lab):
    hub, first, second, guarded, translated = lab.hosts
    for host in lab.hosts[1:]:
        site = (first, second) if host in (first, second) else (host,)
        sources = [f"{ip} saddr {other.address(family)}" for other in lab.hosts[1:] if other not in site
                   for ip, family in (("ip", "4"), ("ip6", "6"))]
        add_chain(host, "star", "filter hook input", *(f"{source} meta l4proto {verdict}"
                  for source in sources for verdict in ("tcp counter drop", "udp drop")))
    for host in guarded, translated:
        add_chain(host, "guard", "filter hook input",
                  "iif kith0 meta l4proto { tcp, udp } ct state new drop")
    add_chain(translated, "mapping", "nat hook postrouting", f"udp sport {PORT} masquerade to :40000")
    lab.admit(lab.hosts)
    lab.start(lab.hosts)
    wait_for(lambda: is_settled(lab), BOUND_S, "the member list has each kind of path")
    guarded.kith("register", "far:81", "--fail-open", "--check-ttl", "1h")
    until(lambda: "unreachable" in text(first, "services", "--all", "far"))
    until(lambda: len(hosts_in(text(first, "services", "--all", "web"))) == 5)


def descriptions(lab):
    hub, branch = lab.hosts[:2]
    for host, words, pattern in (
            (hub, "members", r"REACH\n(.*\n)*alive +h5 .* nat\n"),
            (branch, "members -v -p h4", r"\trelayed\n"),
            (hub, "why h5", "behind NAT"),
            (branch, "why h4", "only a relay"),
            (hub, "ping h5", "tcp not tried.*\n.*behind NAT"),
            (branch, "ping h4", "only a relay"),
            (branch, "services --all far", "unreachable .*no direct path"),
            (branch, "dns -v far.service", "unreachable +h4")):
        shown = text(host, *words.split())
        check(f"kith {words} describes the path", re.search(pattern, shown), shown)


def answers(lab):
    branch = lab.hosts[1]
    for selection in "classic", "graded":
        Path(branch.conf).write_text(f"{CONF}[answers]\nselection = {selection}\n")
        assert branch.kith("reload")["ok"]
        found = {words: text(branch, *words.split()) for words in (
            "services", "pick --of web key --count 5", "dns web.service", "dns any.query")}
        found |= {path: output(begin_get(branch, path)) for path in (
            "/v1/catalog/service/web", "/v1/health/service/web", "/v1/health/checks/web",
            "/v1/query/any/execute", "/kith/v1/services", "/kith/v1/prometheus/services")}
        check_none(f"{selection} answers name exactly the reachable instances",
                   [(way, answer) for way, answer in found.items() if hosts_in(answer) != OFFICE_SEES])
    check("no check is critical",
          json.loads(output(begin_get(branch, "/v1/health/state/critical"))) == [])
    present = re.findall(r'^kith_services{state="(?!absent).*} (\d+)',
                         output(begin_get(branch, "/metrics")), re.M)
    check("the metrics count all instances as present", sum(map(int, present)) == 6, present)


def health(lab):
    hub, guarded = lab.hosts[0], lab.hosts[3]
    until(lambda: hub.kith("ping", "h4") and hub.kith("why", "h4")["verdict"] == "tcp_blocked")
    check_none("no host reports a problem or a note, but for the check of far",
               [(host.name, problem) for host in lab.hosts for code, problem in problems(host).items()
                if (host, code) != (guarded, "check_failing")])
    for host in hub, lab.hosts[4]:
        shown = text(host, "status", "--all")
        check(f"status --all on {host.name} agrees", shown.startswith("healthy: 5 of 5"), shown)


@contextlib.contextmanager
def held_restart(host):
    """Holds the listeners, as systemd does. kithd is down inside the block."""
    host.stop()
    with contextlib.ExitStack() as stack:
        fds = []
        for suffix in "", ".dns", ".http":
            Path(host.socket + suffix).unlink(missing_ok=True)
            fds.append(stack.enter_context(socket.create_server(host.socket + suffix,
                                                                family=socket.AF_UNIX)).fileno())
        yield
        moves = " ".join(f"{3 + i}<&{fd}" for i, fd in enumerate(fds))
        log = stack.enter_context(open(host.log, "ab"))
        host.process = host.spawn("bash", "-c", f'LISTEN_FDS=3 LISTEN_PID=$$ exec "$@" {moves}', "-", KITHD,
                                  "-c", host.conf, "--state", host.state, "--socket", host.socket,
                                  "--log", "text", "-o", SLOW_GREETINGS,
                                  pass_fds=fds, stdout=log, stderr=log)


def begin_query(host, name, kind=1):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.kith.internal.".split("."))
    query = bytes([0, 1, 0, 0, 0, 1] + [0] * 6) + labels + bytes([0, kind, 0, 1])
    client = socket.socket(socket.AF_UNIX)
    client.settimeout(BOUND_S)
    client.connect(host.socket + ".dns")
    client.send(len(query).to_bytes(2, "big") + query)
    return client


def code_and_count(client):
    with client:
        reply = client.recv(4096)[2:]
    return reply[3] & 15, reply[7]


def service_history(host):
    return [entry for entry in host.kith("history")["history"]
            if entry["kind"] == "service" and entry["node"] != host.name]


def restart(lab):
    branch = lab.hosts[1]
    lab.wait_kept()
    before = service_history(branch)
    with held_restart(branch):
        web, other_type, far = (begin_query(branch, *question) for question in
                                (["web.service"], ["web.service", 15], ["far.service"]))
        clients = [begin(branch, "services", "web"), begin(branch, "dns", "web.service"),
                   begin_get(branch, "/v1/health/service/web?passing"),
                   begin_get(branch, "/kith/v1/prometheus/services")]
    found = code_and_count(web), code_and_count(other_type)
    check("held DNS queries get the reachable instances", found == ((0, 3), (0, 0)), found)
    check("before the host is ready", not branch.kith("status")["sync"]["ready"])
    check("a denial waits until then",
          code_and_count(far) == (3, 0) and branch.kith("status")["sync"]["ready"])
    check_none("held RPC and HTTP requests get the reachable instances",
               [answer for answer in map(output, clients) if hosts_in(answer) != OFFICE_SEES])
    lab.wait_rounds(2, BOUND_S, "the host probes again")
    check_none("the history has no new entry about a remote instance",
               [entry for entry in service_history(branch) if entry not in before])


def overlapping_restarts(lab):
    branch, neighbour = lab.hosts[1:3]
    for host in neighbour, branch:
        host.stop()
    branch.start()
    branch.kith("wait", "ready")
    shown = text(branch, "services", "web")
    check("a host that starts while another restarts names both", hosts_in(shown) == OFFICE_SEES, shown)
    neighbour.start()
    until(lambda: is_settled(lab))


def connections(lab):
    check_none("no host has dialled another site, not even to test an address family",
               [line for host in lab.hosts[1:]
                for line in re.findall(r".*packets [1-9].*", host.run("nft", "list", "ruleset"))])


def lost_path(lab):
    branch, neighbour = lab.hosts[1:3]
    path = "/v1/catalog/services"
    neighbour.kith("register", "near:82")
    until(lambda: "near" in output(begin_get(branch, path)))
    head = branch.run("curl", "-si", "--unix-socket", branch.socket + ".http", "http://kith" + path)
    watch = begin_get(branch, path + "?index=" + re.search(r"Consul-Index: (\d+)", head)[1])
    lab.net.split(branch, neighbour)
    names = json.loads(output(watch))
    check("a watch of the catalog sees a service go out of reach", list(names) == ["web"], names)
    lab.net.heal()
    wait_for(lambda: "near" in output(begin_get(branch, path)), BOUND_S, "it returns with the path")


def blocked_udp(lab):
    branch = lab.hosts[1]
    branch.stop()
    add_chain(branch, "deaf", "filter hook input", "iif kith0 meta l4proto udp drop")
    branch.start()
    wait_for(lambda: "udp_blocked" in problems(branch), BOUND_S, "a host without UDP names the cause")
    check("and denies no service", code_and_count(begin_query(branch, "far.service")) == (2, 0))
    branch.run("nft", "delete", "table", "inet", "deaf")
    wait_for(lambda: is_settled(lab) and not problems(branch), BOUND_S, "it recovers with the firewall")


def lost_hub(lab):
    hub, branch, _, lonely, _ = lab.hosts
    lab.net.cut(hub)
    wait_for(lambda: all(h.kith("status")["message"].endswith("reaches no hub") for h in (branch, lonely)),
             BOUND_S, "the branches report the loss of their hub")
    check("with a problem of its own", problems(branch).keys() & {"no_hub", "isolated"} == {"no_hub"})
    wait_for(lambda: "code=no_hub" in branch.log_tail(), BOUND_S, "which is in the log")
    shown = text(branch, "members")
    check("the member list warns", "out of date" in shown and re.search(r"h4 .* none\n", shown), shown)
    check("and so does kith why", branch.kith("why", "h4")["verdict"] == "no_hub")
    check("the state of a member behind the hub is unknown, also in a filter",
          re.search(r"unknown +h4 ", text(branch, "members", "state=unknown", "h4")), shown)
    lonely.kith("drain", "web")
    shown = text(lonely, "services", "web")
    check("the last knowledge has only what was reachable", hosts_in(shown) == {"h1"}, shown)
    lab.net.heal()
    wait_for(lambda: is_settled(lab) and "no_hub" not in problems(branch), BOUND_S, "until the hub returns")


def unadvertised_hub(lab):
    hub, branch, other = lab.hosts
    lab.admit(lab.hosts)
    hub.start("-o", "network.advertise=10.77.9.9")
    lab.net.split(branch, other)
    lab.start(lab.hosts)
    until(lambda: "seed_unadvertised" in problems(branch))
    hint = problems(branch)["seed_unadvertised"]["hint"]
    check("a branch names the address that its hub must advertise", hub.seed() in hint, hint)


def hub_whose_name_has_a_private_address(lab):
    """The hub's own seed stands for its name, which it resolves to an address that no other host uses."""
    hub, branch = lab.hosts
    lab.admit(lab.hosts)
    hub.run("ip", "address", "add", "10.88.0.1/24", "dev", "kith0")
    hub.start("-o", f"network.advertise={hub.address()}", "-o", "cluster.seed=10.88.0.1")
    lab.start(lab.hosts)
    until(lambda: [seed["result"] for seed in hub.kith("status").get("seeds", [])] == ["self"])
    lab.wait_all(BOUND_S, "a branch joins")
    wait_for(lambda: not problems(hub) and not problems(branch), BOUND_S, "and neither reports a problem")


def lone_host(lab):
    """Its seed never starts."""
    host = lab.hosts[1]

    def ask(name, kind="A"):
        reply = dig(host, 5486, name + ".kith.internal", kind)
        return " ".join(re.search(r"status: (\w+).*ANSWER: (\d+)", reply, re.S).groups())

    lab.admit(lab.hosts, zones=dict.fromkeys(lab.hosts, "office"))
    host.start()
    until(lambda: "seeds" in host.kith("status"))
    check("a host that has just started alone names nothing", ask("web.service") == "SERVFAIL 0")
    wait_for(lambda: ask("web.service") == "NOERROR 1", BOUND_S, "later it names its own instance")
    found = [ask("web.service.office"), ask("h2.node"), *(ask("web.service", t) for t in ("SRV", "AAAA"))]
    check("also by zone, as a member and in SRV, but not in AAAA",
          found == ["NOERROR 1"] * 3 + ["NOERROR 0"], found)
    check("and over HTTP", hosts_in(output(begin_get(host, "/v1/health/service/web?passing"))) == {"h2"})
    found = [ask(name) for name in ("far.service", "h1.node", "blue.web.service", "web.service.other")]
    check("but it denies nothing", found == ["SERVFAIL 0"] * 4, found)
    check("is not its only peer", ask("web.service.peers") == "SERVFAIL 0")
    check("promotes no standby", ask("db.service") == "SERVFAIL 0")
    shown = output(begin_get(host, "/kith/v1/pick/web?key=k"))
    check("and takes no key for itself", "not_ready" in shown, shown)
    check("nor is it ready", not host.kith("status")["sync"]["ready"])


def cure_in_a_full_mesh(lab):
    _, first, second = lab.hosts
    lab.net.split(first, second)
    until(lambda: first.kith("services", "web") and "path_broken" in problems(first))
    for hint in problems(first)["path_broken"]["hint"], first.kith("why", "h3")["hint"]:
        check("the hint for a broken path names the command", "seeds --mesh partial" in hint, hint)
    check("members have no reach", reaches(first) == [None] * 3 and "REACH" not in text(first, "members"))


if __name__ == "__main__":
    if not shutil.which("nft") or not shutil.which("curl"):
        skip_all("nft or curl is missing (Debian: nftables, curl)")
    run(scene([star, descriptions, answers, health, restart, overlapping_restarts, connections, lost_path,
               blocked_udp, lost_hub], cluster=False, conf=CONF),
        scene([unadvertised_hub], hosts=3, families="4", cluster=False, conf=CONF),
        scene([hub_whose_name_has_a_private_address], hosts=2, families="4", cluster=False, conf=CONF),
        scene([lone_host], hosts=2, families="4", cluster=False,
              conf="[service.web]\nport = 80\n[service.db]\nid = db-1\nport = 5432\nweight = 0\n"
                   "[service.db]\nid = db-2\nport = 5433\n"),
        scene([cure_in_a_full_mesh], hosts=3, families="4", conf="[service.web]\nport = 80\n"))
