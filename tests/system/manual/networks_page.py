# SPDX-License-Identifier: ISC
"""A reader who types the commands of kith-networks(7) and of contrib/networks/README.md.

case_networks_page.py and long_tunnels.py use it.
A command must print the lines that the page shows, apart from times. The log has its real output.
"""

import contextlib
import re
import textwrap
from pathlib import Path

import examples
import terminal
from agents import SOURCE
from lab import BOUND_S, becomes_true, check, say

PAGE = SOURCE / "man/kith-networks.7"
RECIPES = SOURCE / "contrib/networks/README.md"
LAPTOPS = "LAPTOPS AND CLOUD HOSTS"
LOOKUP = "kith (dns|members|services|status|ping)|promtool"  # repeated, because a reader types more slowly
STATUS = {"kith ping rome": 1, "kith status": 1}


def display(start):
    """Returns the display of the recipes that begins with this text."""
    displays = map(textwrap.dedent, re.findall(r"(?:^    .*\n)+", RECIPES.read_text(), re.M))
    return next(text for text in displays if text.startswith(start))


def steady(text):
    """Returns the lines without the times, versions, column widths and choices that vary."""
    text = re.sub(r"\b[\d.]+ ?(us|ms|s)\b|\d\d:\d\d:[\d.]+|(?<= )(\d\.\d+\.\d+|-)(?= )", "~", text)
    text = re.sub(r"(?<=them yet: ).*", lambda names: ", ".join(sorted(names[0].split(", "))), text)
    return [" ".join(line.split()) for line in re.sub(r"via hq-\d", "via hq", text).splitlines()]


def is_shown(printed, shown):
    """In the page, "..." stands for the rest of a line, or for the remaining lines."""
    pattern = re.escape("\n".join(steady(shown or "...")))
    pattern = pattern.replace(re.escape(" ..."), " .*").replace(re.escape("..."), "(?s:.*)")
    return re.fullmatch(pattern, "\n".join(steady(printed))) is not None


class Reader:
    """Has a shell on each host of a section of the page, or of a recipe."""

    def __init__(self, section):
        is_recipe = f"\n## {section}\n" in RECIPES.read_text()
        self.steps, self.shells = examples.transcript(RECIPES if is_recipe else PAGE, section), {}

    def prepare(self, host, command):
        status, output = self.shells[host].run(command)
        assert status == 0, f"{host}: {command}\n{output.read_text()}"

    def form(self, names, mesh="partial"):
        """Creates the cluster that a section assumes. Its hubs come first."""
        self.prepare(names[0], f"kith init prod --no-member --seed 10.0.0.1 --seed 10.0.0.2 --mesh {mesh}")
        for name in names:
            self.prepare(names[0], f"kith admit {name} --ssh root@{name}")

    def type(self, host, command, shown):
        printed = []

        def agrees():
            status, output = self.shells[host].run(command)
            printed.append(output.read_text())
            return status == STATUS.get(command, 0) and is_shown(printed[-1], shown)

        patience_s = BOUND_S if re.match(LOOKUP, command) else 0
        check(f"{host}: {command.splitlines()[0]}", becomes_true(agrees, patience_s, 0.3) is not None)
        say(printed[-1])

    def read(self, before=None):
        """Types the remaining commands, or those before the first match of a pattern. Returns them."""
        typed = []
        while self.steps and not (before and re.match(before, self.steps[0][1])):
            typed.append(self.steps.pop(0))
            self.type(*typed[-1])
        return typed

    def read_for_both_laptops(self, before=None):
        """Like read(), but bob repeats the commands of ann."""
        for host, command, shown in self.read(before):
            if host == "ann":
                self.type("bob", command.replace("ann", "bob"), shown)


@contextlib.contextmanager
def reading(lab, section, places):
    """`places` maps each host to its site and number. The number None means the site's router."""
    reader, place = Reader(section), Path(lab.directory.name, "shells")
    terminal.install(place)
    try:
        for host, (name, (site, number)) in zip(lab.hosts, places.items()):
            host.name = name
            if number is not None:
                host.enter(site, number)
            reader.shells[name] = terminal.Terminal(site if number is None else host, name, place)
            reader.prepare(name, "mkdir /etc/kith/conf.d")  # as the package does
        yield reader
        assert not reader.steps
    finally:
        terminal.close_all(reader.shells.values())
