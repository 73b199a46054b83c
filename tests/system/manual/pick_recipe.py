#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The Python program of kith-view(3), as the page prints it, gives each key the owner that kithd picks.

The script for nginx in kith-dns(7) also uses the effective weight.
"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

from harness import Process, becomes_true, skip, skip_all
from shifted import BUILD, PATIENCE_S, Clock, Host, check, found, run, until

PAGE = (Path(__file__).resolve().parents[3] / "man/kith-view.3").read_text()
RECIPE = re.search(r"^\.Ss The hash\n.*?^\.Bd -literal.*?\n(.*?)^\.Ed", PAGE, re.M | re.S)[1]
KEYS = [f"k\u00e9y{i}" for i in range(60)]
os.environ["no_proxy"] = "*"
os.umask(0o077)


def nginx_weights():
    if not shutil.which("jq"):
        skip("the script for nginx follows a warm-up", "jq is missing (Debian: jq)")
        return
    page = (Path(__file__).resolve().parents[3] / "man/kith-dns.7").read_text()
    program = re.search(r"^jq -r '(.*?)' >web.new", page, re.M | re.S)[1].replace("\\e", "\\")
    a = found(Clock("all"), "a")
    a.start()
    a.kith("register", "web:1", "--id", "warm")
    a.kith("register", "web:2", "--id", "cold", "--warm-up", "1h")
    a.kith("wait", "service web==2")
    servers = subprocess.check_output(["jq", "-r", program], input=json.dumps(a.ask("services", "web")),
                                      text=True)
    check("the script for nginx follows a warm-up",
          dict(re.findall(r":(\d+) weight=(\d+)", servers)) == {"1": "100", "2": "1"}, servers)


def recipe():
    clock = Clock("all")
    a, b = found(clock, "a", "--external"), Host("b", clock)
    http = a.listen.replace(":15", ":16")
    a.start(options=("-o", "http.listen=" + http))
    b.install(a.kith("admit", "b").stdout)
    b.start(a)
    a.kith("wait", "members>=2")
    Path("pick.py").write_text(RECIPE.replace("\\&", ""))
    with open("picks", "w") as out, open("pick.log", "w") as log:
        Process([sys.executable, "pick.py", "http://" + http, "cache", *KEYS], stdout=out, stderr=log)

    def get(path):
        with urllib.request.urlopen(f"http://{http}/kith/v1/{path}") as reply:
            return json.load(reply)

    def picked():
        return [f"{row['node']}/{row['id']}" for key in KEYS
                for row in get("pick/cache?key=" + urllib.request.quote(key))["picked"]]

    def printed():
        return ["", *Path("picks").read_text().splitlines()][-1].split()

    def agree(claim, *owners, while_true=lambda: True):
        def is_agreed():
            return while_true() and set(want := picked()) == set(owners) and printed() == want

        check(claim, becomes_true(lambda: is_agreed() and while_true(), PATIENCE_S) is not None,
              (printed(), picked(), Path("pick.log").read_text()))

    def listed(instance):
        return next(row for row in get("services?name=cache&all")["services"] if row["id"] == instance)

    def eject(instance):
        until(lambda: a.kith("report", "cache", instance, "fail") and "breaker" in listed(instance))

    def register(host, instance, *words):
        host.kith("register", "cache", "--id", instance, *words)

    register(a, "idle", "--weight", "0")
    agree("an instance of weight 0 gets the keys while it is alone", "a/idle")
    register(a, "one", "--weight", "2")
    register(a, "two", "--weight", "3")
    register(b, "far", "--weight", "2")
    agree("weights share the keys", "a/one", "a/two", "b/far")
    register(a, "cold", "--warm-up", "1h")
    until(lambda: listed("cold")["weight_percent"] == 1)
    check("an instance that begins to warm up gets next to no keys, also by the recipe",
          becomes_true(lambda: printed() == picked(), PATIENCE_S) is not None
          and picked().count("a/cold") <= 3, picked())
    a.kith("deregister", "cold")
    eject("one")
    agree("an ejected instance loses its keys", "a/two", "b/far")
    a.kith("report", "cache", "one", "reset")
    a.kith("drain", "two")
    agree("so does a drained one", "a/one", "b/far")
    a.kith("undrain", "two")
    a.kith("deregister", "idle")
    eject("one")
    agree("of three instances, one can be ejected", "a/two", "b/far")

    # The answer may omit only one of the three, so it takes the ejected instance back.
    b.process.send_signal(signal.SIGSTOP)
    agree("a silent host moves no key, although it changes the answer", "a/two", "b/far",
          while_true=lambda: listed("one")["usable"] and not listed("far")["usable"])
    b.process.send_signal(signal.SIGCONT)

    for instance in "one", "two":
        a.kith("deregister", instance)
    b.kith("deregister", "far")
    ip, port = a.listen.split(":")
    spellings = {"plain": ip, "long": "0:0:0:0:0:0:0:1", "name": "LocalHost"}
    for instance, address in spellings.items():
        a.kith("register", "cache:" + port if ip in address else "cache", "--id", instance, "--external",
               "--addr", address, "--check-tcp", a.listen)
    agree("an external service is hashed by its address", *("a/" + instance for instance in spellings))


if "no HTTP" in subprocess.check_output([BUILD / "kithd", "-VV"], text=True):
    skip_all("by design: this kithd is built without HTTP")
run(recipe, nginx_weights)
