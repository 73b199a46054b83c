#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Every test states its tier exactly once, or belongs to a long case; see tests/local.mk."""

import collections
import os
import re
from pathlib import Path

from harness import check_none, finish

TOP = Path(os.environ["top_srcdir"])
# tests/unit/local.mk and tests/fuzz/local.mk add the last two lists to the quick tier.
TIER_LIST = r"(?:quick|ci|slow)_(?:scripts|programs)|unit_tests|fuzz_programs"
# A script is a test if it prints a TAP plan, or hands over to code that does.
PLAN = r"done_testing$|[\"']1\.\.[{%]|^ *finish\(\)|^ *run\(scene|exec sh "


def assigned(makefile, variable):
    """Returns the words that a makefile assigns to the variables that match."""
    text = makefile.read_text().replace("\\\n", " ").replace("%D%", str(makefile.parent.relative_to(TOP)))
    return " ".join(re.findall(rf"^(?:{variable}) \+?=(.*)", text, re.M)).split()


def find_tests():
    for path in TOP.glob("tests/**/*"):
        name = str(path.relative_to(TOP))
        if re.fullmatch(r"(test|story|fuzz)_\w+\.c", path.name):
            yield name[:-2]
        elif path.suffix in (".sh", ".py") and name != "tests/fuzz/run.sh":  # that serves make fuzz-run
            text = path.read_text()
            if re.match("case_|long_", path.name) or text[:2] == "#!" and re.search(PLAN, text, re.M):
                yield name


def find_faults():
    makefiles = list(TOP.glob("tests/*/**/*.mk"))
    tiers = collections.Counter(word for makefile in makefiles for word in assigned(makefile, TIER_LIST))
    cases = list(TOP.glob("contrib/check.d/*.sh"))
    scripts = [TOP / name for name in tiers if name.endswith(".sh")]
    commands = "\n".join(line for script in [TOP / "contrib/check", *cases, *scripts]
                         for line in script.read_text().splitlines() if not line.startswith("#"))
    tests = sorted(find_tests())
    index = (TOP / "contrib/check.d/README.md").read_text()

    yield "the search finds the tests", [] if len(tests) > 300 else [f"only {len(tests)}"]
    yield "every test has a tier, or another test runs it", [
        name for name in tests if name not in tiers and not re.search(rf"/{Path(name).name}\b", commands)]
    yield "no test has two tiers", [name for name, count in tiers.items() if count > 1]
    yield "no makefile bypasses the tiers", [str(path) for path in makefiles if assigned(path, "TESTS")]
    yield "every scenario's tier exists", [
        path.name for path in TOP.glob("tests/scenario/*.scn")
        if re.findall(r"^# tier:.*", path.read_text(), re.M) not in ([], ["# tier: slow"])]
    yield "the index has every long case", [
        case.name for case in cases if f"| `{case.stem}` |" not in index]

    rows = re.findall(r"^(\w+) +(.+)", (TOP / "contrib/check.d/release.txt").read_text(), re.M)
    release = {subject: names.split() for subject, names in rows}
    minutes = {name: int(count) for name, count in re.findall(r"^\| `(.+?)` \| (\d+) \|", index, re.M)}
    total = sum(minutes[name] for names in release.values() for name in names)
    readmes = [path.read_text() for path in TOP.glob("src/*/README.md")]
    subjects = [path.parent.name for path in TOP.glob("tests/system/*/local.mk")]
    yield "the tier release has every subject", [name for name in subjects if name not in release]
    yield "the tier release takes at most two hours", [f"{total} minutes"] if total > 120 else []
    yield "a module's README names each subject", [
        name for name in subjects if not any(f"tests/system/{name})" in text for text in readmes)]


for claim, faults in find_faults():
    check_none(claim, faults)
finish()
