#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Real programs get the canary's share through libnss_kith, and keep their fallback.

NEWEST_CURL names a second curl, because its releases look up and connect in different ways.
"""

import os
import pathlib
import signal
import subprocess
import tempfile

from harness import check
from addresses.programs import LOOPBACK, require
from addresses.proxies import Nginx, get
from addresses.resolvers import start_unbound
from shares.office import CALLS, PORT, PYTHON, SOURCES, WEB, check_shares, curl, ipv4, prepare, run

COMPILED = tempfile.TemporaryDirectory()
JAVA = ["java", "-Xint", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-cp", COMPILED.name, "Calls"]
NODE = ["node", SOURCES / "calls.js"]
GO = ["env", "GODEBUG=netdns=cgo", f"{COMPILED.name}/calls"]
NEWEST_CURL = os.environ.get("NEWEST_CURL", "curl")


def check_programs(office):
    falling_back = {"Node": NODE, "Go": GO, "the newest curl": curl(NEWEST_CURL)}
    for title, program in {"Java": JAVA, **falling_back}.items():
        check_shares(f"{office.title}: the canary gets its share from {title}", office.call(program))
    bound = curl(NEWEST_CURL, "--interface", ipv4(office.client))
    for title, program in {**falling_back, "curl --interface": bound}.items():
        office.check_fallback(title, program)
    everyone = {"Java": JAVA, "Python": PYTHON, "curl": curl(), **falling_back}
    with office.setting("ipv6/bindv6only"):
        check_reach(office, everyone, "under bindv6only")
    with office.crashed(office.servers[1:2], "drop"):
        check_reach(office, {"Node": NODE}, "beside a silent host")
    return everyone


def check_reach(office, programs, where):
    for title, program in programs.items():
        names = office.call(program, 10)
        check(f"{office.title}: {title} reaches an instance {where}",
              len(names) == 10 and set(names) <= {host.name for host in office.servers}, names)


def check_nginx(office, bind=""):
    """Each upstream block has a lookup of its own. A reload repeats them under nginx's process title.

    Every second location gets the directive `bind`.
    """
    blocks, port = range(8), 8000
    Nginx(office.shell, "web", port).launch(
        "".join(f"upstream u{i} {{ server {WEB}:{PORT} max_fails=0; }}" for i in blocks),
        "location /pid { return 200 $pid; }" +
        "".join(f"location /{i} {{ proxy_pass http://u{i}; {bind * (i % 2)} }}" for i in blocks))
    require((office.shell.directory / "pid").exists, "nginx writes its pid")
    worker = get(office.client, LOOPBACK, port, "/pid")
    check("nginx has loaded the module", "libnss_kith" in pathlib.Path(f"/proc/{worker}/maps").read_text())

    def check_servers(when):
        seen = [{get(office.client, LOOPBACK, port, f"/{i}") for _ in range(12)} for i in blocks]
        check(f"{office.title}: nginx has all servers {when}",
              all(each == {"h2", "h3", "h4"} for each in seen), seen)

    check_servers("at its start")
    os.kill(int((office.shell.directory / "pid").read_text()), signal.SIGHUP)
    require(lambda: not os.path.exists(f"/proc/{worker}"), "nginx reloads")
    check_servers("after a reload")


def check_unbound(office):
    start_unbound(office, office.client)
    addresses = office.shell.run("dig", "+short", *[WEB] * CALLS).split()
    names = {ipv4(host): host.name for host in office.servers}
    check_shares("unbound keeps the shares", [names[address] for address in addresses[::3]])


def ipv4_subnet(office):
    everyone = check_programs(office)
    check_nginx(office, f"proxy_bind {ipv4(office.client)};")
    check_unbound(office)
    with office.setting("ipv6/conf/all/disable_ipv6"):
        check_reach(office, everyone, "without IPv6")


def dual_stack_subnet(office):
    check_programs(office)
    check_shares("dual-stack: the canary gets its share from curl", office.call(curl()))
    for title, program in {"curl": curl(), "curl -6": curl("curl", "-6"),
                           "the newest curl -6": curl(NEWEST_CURL, "-6")}.items():
        office.check_fallback(title, program)
    check_nginx(office)


prepare("curl", "dig", "go", "javac", "nginx", "node", "unbound")
subprocess.run(["go", "build", "-o", GO[-1], SOURCES / "calls.go"], check=True,
               env={**os.environ, "CGO_ENABLED": "1", "GOTOOLCHAIN": "local"})
subprocess.run(["javac", "-d", COMPILED.name, SOURCES / "Calls.java"], check=True)
run({"4": ipv4_subnet, "46": dual_stack_subnet})
