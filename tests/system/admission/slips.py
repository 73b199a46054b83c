#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""No slip on the command line ends a cluster, and no subcommand ignores a flag silently."""

import os
import pty
import re
import subprocess
from pathlib import Path

import harness  # noqa: F401
from shifted import BUILD, Clock, check, found, run

USAGE, REFUSED = 2, 6


def flags():
    a = found(Clock("all"), "a")
    a.start()
    log = Path("prod.issued").read_text()
    listed = re.findall(r"^  .{4}--(\S+)", a.kith("authority", "retire", "--help").stdout, re.M)
    check("a subcommand's help has only its flags", listed == ["authority", "new", "heir", "expel"], listed)
    for flag in a.ask("help", "authority")["verbs"][0]["flags"]:
        if flag["name"] not in ("authority", "heir", "expel"):
            words = ["--" + flag["name"], *(["1"] if flag["value"] else [])]
            done = a.kith("authority", "retire", *words, "--expel", code=None)
            check(f"retire refuses {words[0]}", done.returncode == USAGE and words[0] in done.stderr, done)
    check("and signs nothing", Path("prod.issued").read_text() == log)
    for *words, flag in (("authority", "list", "--expel"), ("key", "new", "--first"),
                         ("renew", "a", "--force"), ("init", "--identity", "--state", "b", "--external")):
        said = a.kith("-q", *words, flag).stderr
        check(f"{' '.join(words[:2])} works, and warns of {flag}", f"{flag} has no effect" in said, said)


def helps():
    a = found(Clock("all"), "a")
    for name, subcommands in (("authority", "vouch pool renewer retire seeds list"),
                              ("config", "check show"),
                              ("key", "rotate new list add drop copy passphrase")):
        texts = "".join(a.kith("help", name, sub).stdout for sub in subcommands.split())
        listed = set(re.findall(r"^  .{4}--(\S+)", texts, re.M))
        check(f"each flag of {name} belongs to a subcommand",
              listed == {flag["name"] for flag in a.ask("help", name)["verbs"][0]["flags"]}, listed)


def on_terminal(host, typed, *words):
    """Returns the exit code, and whether the command asked."""
    keyboard, terminal = pty.openpty()
    os.write(keyboard, typed)
    code = subprocess.call([BUILD / "kith", "authority", "retire", "--expel", *words], env=host.env,
                           stdin=terminal, stderr=terminal, timeout=30)
    os.write(terminal, b"END")
    shown = b""
    while b"END" not in shown:
        shown += os.read(keyboard, 4096)
    return code, b"Type yes" in shown


def question():
    a = found(Clock("all"), "a")
    a.start()
    a.kith("authority", "renewer", "a")
    check("a renewer is retired without a question", on_terminal(a, b"", "a") == (0, False))
    log = Path("prod.issued").read_text()
    for typed in (b"\n", b"\x04"):
        check(f"an authority asks before it retires itself, and {typed} changes nothing",
              on_terminal(a, typed) == (REFUSED, True) and Path("prod.issued").read_text() == log)
    check("yes retires it", on_terminal(a, b"yes\n") == (0, True) and a.process.wait(30) is not None)


def omissions():
    a = found(Clock("all"), "a", "--days", "3650")
    a.start()
    a.kith("init", "staging", "--no-member", "--seed", "127.0.0.1:1", "-a", "staging")
    check("renew --all fails through another cluster", not a.ask("renew", "--all", "-a", "staging")["ok"])
    check("a change of keys has a JSON answer", a.ask("key", "copy", "staging", "-a", "staging")["ok"])
    a.mock_ssh()
    a.env["KITH_VIA"] = "mock"
    said = [a.kith("-q", "admit", "b", "-a", file).stderr for file in ("staging", "prod.authority")]
    check("admit warns if KITH_VIA cannot check the file", "unchecked" in said[0] and not said[1], said)


run(flags, helps, question, omissions)
