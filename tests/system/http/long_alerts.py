#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A real Prometheus discovers real daemons, and evaluates the shipped rules in real time."""

import http.client
import itertools
import json
import shutil
import signal
import subprocess
import time
import urllib.parse
from pathlib import Path

from harness import Process, listen
from shifted import BUILD, OWN_IP, Clock, Host, check, found, run, until

RULES = Path(__file__).resolve().parents[3] / "contrib/prometheus/kith.rules.yml"
PROMETHEUS = f"{OWN_IP}:19090"
STEP_S, STEPS = 10, 90
TROUBLE_S = 14 * 60


def query(expression):
    connection = http.client.HTTPConnection(PROMETHEUS, timeout=30)
    try:
        connection.request("GET", "/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        return [row["metric"] for row in json.load(connection.getresponse())["data"]["result"]]
    finally:
        connection.close()


def fired():
    return query('last_over_time(ALERTS{alertstate="firing"}[1h])')


def http_address(host):
    return host.listen.replace(":15", ":16")


def start(host, *seeds):
    address = http_address(host)
    host.start(*seeds, options=("-o", "http.listen=" + address, "-o", "node.tag=metrics=" + address))


def shut_down(host):
    host.process.send_signal(signal.SIGPWR)
    until(lambda: "daemon.shutdown" in host.log.read_text())
    host.stop(signal.SIGTERM)


def serve(host, name, release=0):
    """The program is cat, which exits when its input is closed."""
    words = ["run", "--service", f"{name}:{listen(21080)}", "--meta", f"release={release}", "cat"]
    process = Process([BUILD / "kith", *words], env=host.env, stdin=subprocess.PIPE,
                      stderr=subprocess.PIPE)
    until(lambda: any(s["node"] == host.name for s in host.ask("services", name).get("services", ())))
    return process


def start_prometheus(*sources):
    """As in kith-operations(7), except that the hosts share an address, so a tag names each one's port."""
    job = {"job_name": "kith",
           "http_sd_configs": [{"url": f"http://{http_address(host)}/kith/v1/prometheus/members?port=1",
                                "refresh_interval": "15s"} for host in sources],
           "relabel_configs": [{"source_labels": ["__meta_kith_cluster", "__meta_kith_node"],
                                "separator": "/", "target_label": "instance"},
                               {"source_labels": ["__meta_kith_tag_metrics"],
                                "target_label": "__address__"}]}
    Path("prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "15s", "evaluation_interval": "15s"},
        "rule_files": [str(RULES)], "scrape_configs": [job]}))
    log = Path("prometheus.log")
    with log.open("w") as out:
        Process(["prometheus", "--web.listen-address", PROMETHEUS, "--config.file=prometheus.yml",
                 "--storage.tsdb.path=data"], stderr=out)
    until(lambda: "Server is ready" in log.read_text())


class Cluster:
    def __init__(self):
        self.clock, past = Clock("now"), Clock("past")
        past.set(-80)
        self.first = found(past, "first")
        self.old_ticket = self.first.kith("ticket", "--ttl", "90d", "--name", "late").stdout
        past.set(0)
        start(self.first)
        self.ticket = self.first.kith("ticket", "--ttl", "90d").stdout
        self.webs = {host: serve(host, "web") for host in map(self.add, ("web-1", "web-2", "web-3"))}
        self.away = self.add("away")

    def add(self, name, ticket=None):
        host = Host(name, self.clock)
        if ticket:
            host.install(ticket, "-n", name)
        else:
            host.install(self.first.kith("admit", name).stdout)
        start(host, self.first)
        until(lambda: self.first.sees(host))
        host.kith("wait", "ready")
        return host

    def deploy(self, release):
        host = list(self.webs)[release % len(self.webs)]
        self.webs[host].terminate()
        self.webs[host].communicate()
        if release % 20 == 19:
            host.stop(signal.SIGTERM)
            start(host, self.first)
        self.webs[host] = serve(host, "web", release)


def steps():
    """Sets the pace of the load."""
    began = time.monotonic()
    for step in itertools.count():
        time.sleep(max(0, began + step * STEP_S - time.monotonic()))
        yield step


def ordinary_operation(c):
    """The rotation comes early, so that an alert about it has the time to fire.
    The hosts that scale out afterwards still have the former key in their ticket."""
    job = serve(c.first, "job")
    for step in itertools.islice(steps(), STEPS + 1):
        c.deploy(step)
        if step == 1:
            shut_down(c.away)
            c.first.kith("key", "rotate")
        elif step == 12:
            job.communicate()
            start(c.away, c.first)
            until(lambda: c.first.sees(c.away))
        if step % 12 == 2:
            extra = c.add(f"extra-{step}", c.ticket)
            instance = serve(extra, "web")
        elif step % 12 == 6:
            instance.communicate()
            shut_down(extra)
    check("Prometheus saw the deployments", len(query("changes(kith_view_digest[15m]) > 45")) >= 4)
    check("and the packets with the former key",
          query('max_over_time(kith_drops_total{reason="unknown_key"}[1h]) > 0'))
    check("15 minutes of deployments, scaling and a rotation raise no alert", not fired(), fired())


def trouble(c, stranger, database):
    database.communicate()
    c.add("late", c.old_ticket)
    c.away.stop()
    start(stranger, c.first)
    claims = {"KithExpiryNear": "a 90-day ticket with ten days left",
              "KithServiceDown": "the exit of a service's last instance",
              "KithUnreachable": "a crash",
              "KithProblem": "a host that cannot join",
              "KithStrangers": "a host with another key",
              "KithViewsDiffer": "a host that misses the deployments"}
    for step in steps():
        c.deploy(step)
        for name in claims.keys() & {alert["alertname"] for alert in fired()}:
            check(f"{claims.pop(name)} raises {name} after {step * STEP_S} s", True)
        if not claims:
            break
        assert step * STEP_S < TROUBLE_S, f"no alert came for {claims}"
    check("only that service is down", {a["service"] for a in fired() if "service" in a} == {"db"}, fired())


def alerts():
    assert shutil.which("prometheus"), "prometheus is missing (Debian: prometheus)"
    stranger = found(Clock("stranger"), "stranger")
    for path in Path().glob("prod.*"):
        path.unlink()
    c = Cluster()
    database = serve(c.first, "db")
    start_prometheus(c.first, stranger)
    until(lambda: len(query("kith_node_info")) == 5, 90)
    ordinary_operation(c)
    trouble(c, stranger, database)


run(alerts)
