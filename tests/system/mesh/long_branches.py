#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A real Prometheus watches hubs, laptops and shops, with the manual's job and the shipped rules.

Every duration of the rules is shortened, so that a minute takes SECONDS_A_MINUTE.
"""

import json
import re
import shutil
import urllib.parse
from pathlib import Path

import harness  # noqa: F401
from branches import branches_scene, company, expect
from lab import BOUND_S, run, until, wait_for

SOURCE = Path(__file__).resolve().parents[3]
RULES = SOURCE / "contrib/prometheus/kith.rules.yml"
SECONDS_A_MINUTE = 2
LONGEST_WAIT_S = 15 * SECONDS_A_MINUTE  # of the alerts about members
UNITS_S = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def shortened(rules):
    def shorten(match):
        return f"{max(1, int(match[1]) * UNITS_S[match[2]] * SECONDS_A_MINUTE // 60)}s"

    return re.sub(r"\b(\d+)([smhd])\b", shorten, rules)


def job():
    page = (SOURCE / "man/kith-operations.7").read_text()
    text = re.search(r"^rule_files:.*?(?=^\.Ed)", page, re.M | re.S)[0]
    return re.sub(r"^( +)- url: .*\n", r"\g<0>\1  refresh_interval: 2s\n", text, flags=re.M)


def query(lab, expression):
    answer = lab.hubs[0].get("/api/v1/query?" + urllib.parse.urlencode({"query": expression}), port=9090)
    return [row["metric"] for row in json.loads(answer)["data"]["result"]]


def alerts(lab, expression='ALERTS{alertstate="firing"}'):
    """KithLoopLate is left out, because it measures the load of the test's machine."""
    return {alert["alertname"] for alert in query(lab, expression)} - {"KithLoopLate"}


def wait_alerts(lab, wanted, claim):
    if wait_for(lambda: alerts(lab) == wanted, BOUND_S + LONGEST_WAIT_S, claim) is None:
        expect("the alerts", alerts(lab), wanted)


def prometheus(lab):
    assert shutil.which("prometheus"), "prometheus is missing (Debian: prometheus)"
    directory = Path(lab.directory.name)
    (directory / RULES.name).write_text(shortened(RULES.read_text()))
    (directory / "prometheus.yml").write_text(
        "global: {scrape_interval: 1s, evaluation_interval: 1s}\n" + job())
    log = directory / "prometheus.log"
    with log.open("w") as out:
        lab.hubs[0].spawn("prometheus", "--web.listen-address=127.0.0.1:9090", "--storage.tsdb.path=data",
                          "--config.file=prometheus.yml", stderr=out, cwd=directory)
    until(lambda: "Server is ready" in log.read_text())
    wait_for(lambda: len(query(lab, "up == 1")) == len(lab.hubs), BOUND_S, "Prometheus scrapes the hubs")


def ordinary_day(lab):
    """Laptops nap, a shop has a drain and a restart, and at night all laptops sleep during a rotation."""
    hub, napper, box, awake = lab.hubs[0], lab.laptops[0], lab.boxes[0], lab.hubs + lab.boxes
    napper.kith("register", "preview:8080")
    lab.laptops[1].kith("register", "build:8080", "--check-ttl", "1h")
    box.kith("drain", "printer")
    for _ in range(5):
        napper.close_lid()
        lab.wait_seen(napper, "failed", BOUND_S, by=lab.hubs)
        napper.open_lid()
        lab.wait_seen(napper, "alive", BOUND_S, by=lab.hubs)
    box.kith("undrain", "printer")
    box.kith("check", "printer", "pass")
    box.stop()
    box.start()
    lab.laptops[-1].stop()
    for laptop in lab.laptops[:-1]:
        laptop.close_lid()
    lab.wait_seen(lab.laptops[:-1], "failed", BOUND_S, by=awake)
    hub.succeeds("the key is rotated at night", "key", "rotate", "-a", lab.authority)
    night_s = LONGEST_WAIT_S + 10
    wait_for(lambda: query(lab, f"min_over_time(kith_members_asleep[{night_s}s]) >= 3"), BOUND_S + night_s,
             "Prometheus sees a night that outlasts the alerts' waits")
    for laptop in lab.laptops[:-1]:
        laptop.open_lid()
    lab.laptops[-1].start()
    lab.wait_all(BOUND_S, "all are back in the morning")
    expect("that day raised no alert",
           alerts(lab, 'last_over_time(ALERTS{alertstate="firing"}[1h])'), set())
    expect("and only the hubs were ever targets",
           {row["instance"] for row in query(lab, "last_over_time(up[1h])")}, {"lab/h1", "lab/h2"})


def failing_check(lab):
    box = lab.boxes[1]
    box.kith("check", "printer", "fail", "-m", "paper jam")
    wait_alerts(lab, {"KithBranchCheckFailing"}, "a shop's failing check raises one alert")
    box.kith("check", "printer", "pass")
    wait_alerts(lab, set(), "which ends with it")


def dead_shop(lab):
    shop = lab.boxes[2:]
    for box in shop:
        box.lose_power()
    wait_alerts(lab, {"KithMemberFailed"}, "a dead shop raises one alert")
    for box in shop:
        box.regain_power()
    until(lab.all_see_all)
    for box in shop:
        box.kith("check", "printer", "pass")
    wait_alerts(lab, set(), "which ends with its return")


def dead_hub(lab):
    lab.hubs[1].lose_power()
    wait_alerts(lab, {"KithUnreachable"}, "a dead hub raises an alert")
    wait_alerts(lab, {"KithUnreachable", "KithMemberFailed"}, "and later that of a failed member")


run(branches_scene([company, prometheus, ordinary_day, failing_check, dead_shop, dead_hub]))
