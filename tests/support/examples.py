# SPDX-License-Identifier: ISC
"""Extracts the example commands of a manual page or of the README.

A command is a line of a display that starts with a prompt ("$ ", "# ", "db-1# ") or with a known
program. It includes its continuation lines and its here-document.

`examples.py PAGE [SECTION]` prints them as calls of a shell function: example HOST COMMAND.
"""

import re
import shlex
import sys
import textwrap
from pathlib import Path

PROGRAM = (r"(?:kith|kithd|kith-sim|cc|consul-template|curl|dig|getent|make|resolvectl|serf|sh|ss|ssh"
           r"|systemctl) |tests/")
COMMAND = re.compile(rf"^(?:([a-z0-9-]*)[#$] |(?={PROGRAM}))"
                     r"(.*<<EOF\n(?:.*\n)*?EOF$|(?:.*\\\n)*.*)", re.M)
LABEL = re.compile(r"""^[A-Z]+(?:\ \ +[A-Z]+)+                 # the headings of a table
                     | "\w+":                                  # a key of JSON
                     | ^\ \ [A-Za-z]+(?:\ [a-z]+)?(?=\ \ )     # a row of kith status or kith why
                     | \[[a-z_]+\]                             # the code of a problem
                     | (?<=\ \ )(?:direct|via|tcp|back)(?=\ \w)  # a path of kith ping
                     | ^kith_\S+                               # a metric
                     """, re.M | re.X)


def _unescape(text):
    escapes = {r"\e": "\\", r"\&": "", r"\-": "-", r"\(dq": '"', r"\(ha": "^", r"\(ti": "~"}
    return re.sub(r"\\(\(..|.)", lambda match: escapes.get(match[0], match[0]), text)


def _displays(mdoc):
    return re.findall(r"^\.Bd .*\n((?:.*\n)*?)\.Ed|^\.Dl (.*)", _unescape(mdoc), re.M)


def commands(mdoc):
    """Returns the commands in a part of a page."""
    return [command for block, line in _displays(mdoc) for _, command in COMMAND.findall(block or line)]


def _page_displays(page, section=None):
    text = page.read_text(encoding="utf-8")
    if section is not None:
        heading = "\n## " if page.suffix == ".md" else "\n.Sh " if section.isupper() else "\n.Ss "
        text = text.split(f"{heading}{section}\n")[1].split(heading)[0].split("\n.Sh ")[0]
    if page.suffix == ".md":
        return [fenced or textwrap.dedent(indented)
                for fenced, indented in re.findall(r"^```.*\n((?:.*\n)*?)```|((?:^    .*\n)+)", text, re.M)]
    return [block or line for block, line in _displays(text)]


def displayed(page, section=None):
    """Returns (host, command) pairs in page order; host is empty if the prompt names none."""
    return COMMAND.findall("\n".join(_page_displays(page, section)))


def transcript(page, section=None):
    """Returns (host, command, shown output) for each command."""
    steps = []
    for display in _page_displays(page, section):
        parts = COMMAND.split(display)
        steps += zip(parts[1::3], parts[2::3], (output.strip("\n") for output in parts[3::3]))
    return steps


def labels(page):
    """Maps each command to the headings and keys in the output that the page shows below it."""
    found = {}
    for _, command, output in transcript(page):
        found.setdefault(command, []).extend(LABEL.findall(output))
    return found


def missing(shown, output):
    """Returns the shown labels that the real output lacks. The widths of columns may differ."""
    return [label for label in shown if not re.search(" +".join(map(re.escape, label.split())), output)]


def quoted(page):
    """Returns the commands that are quoted inside sentences."""
    text = page.read_text(encoding="utf-8")
    if page.suffix == ".md":
        quotes = re.findall(r"`([^`\n]+)`", text)
    else:
        quotes = map(_unescape, re.findall(r'^\.Ql "?(.*?)"?(?: [.,:;)])*$', text, re.M))
    return [quote for quote in quotes if re.match(PROGRAM, quote)]


if __name__ == "__main__":
    for pair in displayed(Path(sys.argv[1]), *sys.argv[2:]):
        print("example", shlex.join(pair))
