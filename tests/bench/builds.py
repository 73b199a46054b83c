#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""builds.py KITH KITHD OTHER_KITHD: compares the processor time and memory of two builds of kithd.

Each daemon holds 500 instances of 50 services. The runs alternate, and a row gives the median and the
worst of five. Needs dnsperf and wrk.
"""

import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile

RUNS = 5


def run(*command, **more):
    return subprocess.run(command, check=True, text=True, capture_output=True, **more).stdout


def measure(kith, home, process):
    proc = pathlib.Path(f"/proc/{process.pid}")

    def used_us():
        return sum(int(path.read_text().split()[0]) for path in proc.glob("task/*/schedstat")) / 1000

    def cost_us(count_pattern, *command):
        before_us = used_us()
        count = int(re.search(count_pattern, run(*command))[1])
        return (used_us() - before_us) / count

    def memory(when):
        text = (proc / "status").read_text()
        return {f"{kind} memory {when}, KB": int(re.search(rf"{field}:\s+(\d+)", text)[1])
                for kind, field in [("resident", "VmRSS"), ("private", "RssAnon")]}

    run(kith, "-s", home / "sock", "wait", "ready", "--for", "30s")
    port = dict(re.findall(r" (dns|http)\.listen .*127\.0\.0\.1:(\d+)", (home / "log").read_text()))
    rows = memory("at the start")
    services = [{"name": f"s{i % 50}", "id": f"i{i}", "port": 1000 + i} for i in range(500)]
    (home / "services.json").write_text(json.dumps({"services": services}))
    before_us = used_us()
    run(kith, "-s", home / "sock", "register", "--file", home / "services.json")
    run(kith, "-s", home / "sock", "wait", "service s49==10", "--for", "2m")
    rows["registration, us"] = (used_us() - before_us) / len(services)
    (home / "queries").write_text("s1.service.kith.internal SRV\n")
    rows["DNS SRV, us"] = cost_us(r"completed:\s+(\d+)", "dnsperf", "-s", "127.0.0.1", "-p", port["dns"],
                                  "-d", home / "queries", "-l", "1")
    for path in "/v1/health/service/s1", "/kith/v1/services", "/metrics":
        rows[f"{path}, us"] = cost_us(r"(\d+) requests in", "wrk", "-t1", "-c8", "-d1s",
                                      f"http://127.0.0.1:{port['http']}{path}")
    return rows | memory("at the end")


def run_once(kith, kithd):
    with tempfile.TemporaryDirectory() as name, open(f"{name}/log", "w") as log:
        home = pathlib.Path(name)
        run(kith, "init", "bench", "--name", "a", "--state", home / "state", "--config", home, "--seed",
            "127.0.0.1:1", "--authority", home / "authority")
        with subprocess.Popen([kithd, "-c", home / "kith.conf", "--state", home / "state", "--log", "text",
                               "--socket", home / "sock",
                               *(f"-o{part}.listen=127.0.0.1:0" for part in ("network", "dns", "http"))],
                              stderr=log) as process:
            try:
                return measure(kith, home, process)
            finally:
                process.kill()


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    kith, *daemons = sys.argv[1:]
    runs = [[run_once(kith, kithd) for kithd in daemons] for _ in range(RUNS)]
    for row in runs[0][0]:
        first, other = ([pair[i][row] for pair in runs] for i in range(2))
        cells = (f"{statistics.median(each):9.1f} ({max(each):8.1f})" for each in (first, other))
        print(f"{row:34}", *cells, f"{statistics.median(other) / statistics.median(first):6.2f}")


if __name__ == "__main__":
    main()
