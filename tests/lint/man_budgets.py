#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Each page of the manual keeps to its budget of words, so that a new paragraph displaces an old one.

The words are those that mandoc prints. A budget may grow at the cost of another, but the limit stays.
contrib/HACKING.md lists the other places for a fact. Never squeeze a sentence to fit.
"""

import os
import re
import subprocess
from pathlib import Path
from shutil import which

from harness import check, finish, skip_all

MAN = Path(os.environ["top_srcdir"], "man")
LIMIT_WORDS = 51_500
BUDGETS_WORDS = {
    "kith-admission.7": 900,
    "kith-agent.3": 1118,
    "kith-api.7": 2064,
    "kith-client.3": 1220,
    "kith-consul.7": 2410,
    "kith-containers.7": 1597,
    "kith-delegation.7": 567,
    "kith-dns.7": 1082,
    "kith-events.7": 919,
    "kith-experiments.7": 1228,
    "kith-failover.7": 582,
    "kith-fallacies.7": 360,
    "kith-filter.7": 624,
    "kith-install.7": 1035,
    "kith-intro.7": 1137,
    "kith-metrics.7": 546,
    "kith-networks.7": 2209,
    "kith-operations.7": 2365,
    "kith-peers.7": 691,
    "kith-protocol.7": 9275,
    "kith-proxy.8": 471,
    "kith-quickstart.7": 599,
    "kith-recovery.7": 895,
    "kith-scenario.5": 679,
    "kith-serf.7": 403,
    "kith-services.5": 1843,
    "kith-sim.1": 470,
    "kith-threats.7": 1795,
    "kith-troubleshooting.7": 1137,
    "kith-upgrade.7": 298,
    "kith-view.3": 1080,
    "kith.1": 4735,
    "kith.conf.5": 2341,
    "kithd.8": 1506,
    "libkith.3": 1313,
}


def count_words(source):
    printed = subprocess.check_output(["mandoc", "-Tascii"], input=source, encoding="utf-8")
    return len(re.sub(".\b", "", printed).split())


if not which("mandoc"):
    skip_all("mandoc is missing (Debian: mandoc)")
sources = {page.name: page.read_text("utf-8") for page in sorted(MAN.glob("*.[1-8]"))}
check("the pages and the budgets have the same names", sources.keys() == BUDGETS_WORDS.keys(),
      sources.keys() ^ BUDGETS_WORDS.keys())
check(f"the budgets add up to less than {LIMIT_WORDS} words", sum(BUDGETS_WORDS.values()) < LIMIT_WORDS,
      sum(BUDGETS_WORDS.values()))
for name, source in sources.items():
    words, budget = count_words(source), BUDGETS_WORDS.get(name, 0)
    check(f"{name} has at most {budget} words", words <= budget,
          f"it has {words}; move a fact to the place that contrib/HACKING.md gives it")
intro = sources["kith-intro.7"]
check("words count as they are printed",
      count_words(f'{intro}.Pp\n.\\" a comment\nTwo\n.Sy words .\n') == count_words(intro) + 2)
finish()
