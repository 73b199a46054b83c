#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith run reports the crash of its program, and otherwise ends as it does after a clean exit."""

import re
import signal
import subprocess
import tempfile

from harness import PATIENCE_S, finish, run_cases, skip_all
from interop import BUILD, Daemon, until


def tags(d, name):
    return [row["ServiceTags"] for row in d.json(f"/v1/catalog/service/{name}")]


def start(d, name):
    """The program crashes at the end of its input. A wait for kithd would outlast the test."""
    run = subprocess.Popen([f"{BUILD}/kith", "-q", "--socket", d.home / "kithd.sock", "--timeout", "1h",
                            "run", "--service", name, "--", "sh", "-c", "cat; exit 3"],
                           stdin=subprocess.PIPE)
    until(lambda: tags(d, name))
    return run


def crash(run):
    run.stdin.close()
    assert run.wait(PATIENCE_S) == 3


def a_hanging_kithd_does_not_delay_the_exit(d):
    run = start(d, "job")
    d.process.send_signal(signal.SIGSTOP)
    try:
        crash(run)
    finally:
        d.process.send_signal(signal.SIGCONT)
    until(lambda: "done: exit_status=3" in d.kith("history", "job") and not tags(d, "job"))


def the_tags_of_the_catalog_outlast_a_crash(d):
    run = start(d, "web")
    d.json("/v1/catalog/register", {"Node": "a", "Address": "127.0.0.1",
                                    "Service": {"Service": "web", "Tags": ["blue"]}}, "PUT")
    until(lambda: tags(d, "web") == [["blue"]])
    crash(run)
    until(lambda: not tags(d, "web"))
    run = start(d, "web")
    found = tags(d, "web")
    crash(run)
    assert found == [["blue"]], found


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        d = Daemon(home)
        run_cases([a_hanging_kithd_does_not_delay_the_exit, the_tags_of_the_catalog_outlast_a_crash], d)
        d.end()
    finish()


if __name__ == "__main__":
    main()
