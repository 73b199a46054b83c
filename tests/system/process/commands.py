#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith prints each text whole, addresses its hints to the member that it asked, and drops no flag."""

import re
import tempfile

from harness import finish, run_cases
from interop import BUILD, Daemon, until


def tags(count):
    return [f"traefik.http.routers.site{n}.rule=Host(`buyer-{n}.shop.example.com`)" for n in range(count)]


def no_cell_is_cut(d):
    meta = [f"key{n}={'v' * 200}" for n in range(10)]
    d.kith("register", "shop:8080", *(f"--tag={tag}" for tag in tags(70)))
    d.kith("register", "blog:8081")
    d.kith("override", "blog", *(f"--tag={tag}" for tag in tags(10)), *(f"--meta={pair}" for pair in meta))
    d.kith("wait", "service shop>=1")
    assert d.kith("--plain", "services", "shop").split("\t")[6].split() == tags(70)
    assert " ".join(tags(70)) in d.kith("services", "shop")
    cells = d.kith("--plain", "override").split("\t")
    assert (cells[2].split(), cells[4].split()) == (tags(10), meta)


def no_output_of_a_check_is_cut(d):
    note = "the disk is full, " * 14 + "so nothing is stored"
    d.kith("register", "job", "--check-ttl", "1h")
    d.kith("check", "service:job", "warn", "--note", note)
    assert note in d.kith("check", code=None) and note in d.kith("--plain", "check", code=None)


def an_instance_without_a_port_shows_its_id(d):
    for n in range(3):
        d.kith("register", "worker", "--id", f"w{n}", "--check-ttl", "1h", "--check-initial", "passing")
    d.kith("check", "service:w1", "fail")
    until(lambda: re.findall(r"(?m)^critical .* id (w.)", d.kith("services", "worker", "--all")) == ["w1"])
    assert " id " not in d.kith("--plain", "services", "worker", "--all")


def a_hint_keeps_the_socket(d):
    d.kith("register", "web:80")
    d.kith("override", "web", "--weight", "5")
    assert "kith override --socket kithd.sock" in d.kith("status", code=None)


def a_second_value_is_refused(d):
    url = "http://127.0.0.1:1/"
    for flag, first, second, *needs in [
            ("--id", "a", "b"), ("--weight", "1", "2"), ("--share", "5%", "6%"), ("--warm-up", "1s", "2s"),
            ("--check-tcp", "1", "2"), ("--check-udp", "1", "2"), ("--meta", "k=1", "k=2"),
            ("--check-interval", "1s", "2s", "--check-tcp", "1"),
            ("--check-tag", f"t={url}a", f"t={url}b"),
            ("--check-codes", "200", "401", "--check-http", url),
            ("--check-contains", "up", "ready", "--check-http", url)]:
        words = [*needs, flag, first, flag, second]
        for command in ["register", "twice", *words], ["run", "-S", "twice", *words, "touch", "ran"]:
            assert f"{flag} has two values" in d.kith(*command, code=2), command
    assert "'a' and 'b'" in d.kith("run", "-S", "a", "-S", "b", "touch", "ran", code=2)
    listed = d.kith("run", "-S", "one", "--", f"{BUILD}/kith", "--socket", "kithd.sock", "run", "-S", "two",
                    "--", "sh", "-c", f"for name in one two; do {BUILD}/kith --socket kithd.sock "
                    'wait "service $name>=1" || exit; done; echo both')
    assert "both" in listed, "the hint's nested commands register both services"
    assert "'p=1' and 'p=2'" in d.kith("register", "twice", "--port", "p=1", "--port", "p=2", code=2)
    for flag, first, second in ("--weight", "1", "2"), ("--share", "5%", "6%"), ("--meta", "k=1", "k=2"):
        assert f"{flag} has two values" in d.kith("override", "web", flag, first, flag, second, code=2)
    assert "hush" not in d.kith("register", "twice", "--check-http", url, "--check-body", "hush",
                                "--check-body", "hush2", code=2)
    assert not (d.home / "ran").exists() and "twice" not in d.kith("services", "--all")
    d.kith("register", "twice", "--weight=2", "--weight=2", "--meta=k=1", "--meta=k=1", "--meta=k2=2")


def main():
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        d = Daemon(home)
        run_cases([no_cell_is_cut, no_output_of_a_check_is_cut, an_instance_without_a_port_shows_its_id,
                   a_hint_keeps_the_socket, a_second_value_is_refused], d)
        d.end()
    finish()


if __name__ == "__main__":
    main()
