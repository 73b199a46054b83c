#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Compares the public symbols and types with those of every recorded release. Additions pass.

The compiler lays out the old declarations beside today's, so the test holds on any architecture.
`abi.py record NAME PREFIX` records what the release installed in PREFIX adds to the earlier ones.
"""

import os
import re
import shlex
import subprocess
import sys
import textwrap
from pathlib import Path

from harness import check_none, finish

RELEASES = Path(__file__).resolve().parent / "releases"
CC = shlex.split(os.environ.get("CC") or "cc")
NM = shlex.split(os.environ.get("NM") or "nm")
# These may grow at the end: they carry their size, or the library hands out one at a time.
EXTENSIBLE = {"kith_config", "kith_agent_config", "kith_agent_event", "kith_client_event"}
MAY_RISE = re.compile(r"_COUNT$|^KITH_PROTOCOL_MAX$")
PRELUDE = "#include <stdbool.h>\n#include <stddef.h>\n#include <stdint.h>\n"


def statements(text):
    """Splits C declarations at the semicolons outside braces."""
    pending = ""
    for piece in re.sub(r"^#.*", "", text, flags=re.M).split(";")[:-1]:
        pending += piece + ";"
        if pending.count("{") == pending.count("}"):
            yield " ".join(pending.split())
            pending = ""


def macros(text):
    return re.findall(r"^#define (KITH_\w+) (\S.*)", text, re.M)


def read_headers(include):
    """Returns the declarations and constants of the public headers, without comments."""
    source = "".join(f"#include <kith/{path.name}>\n" for path in sorted(include.glob("kith/*.h")))
    # In C23, bool would not expand to _Bool, and so would differ from the recorded text.
    output = subprocess.check_output([*CC, "-std=gnu11", "-E", "-dD", f"-I{include}", "-xc", "-"],
                                     input=source, text=True)
    parts = re.split(r'^# \d+ "(.*)".*\n', output, flags=re.M)
    text = "".join(body for file, body in zip(parts[1::2], parts[2::2]) if file.startswith(str(include)))
    text = re.sub(r"__attribute__\(\(.*?\)\)+", "", text)
    return [*(f"#define {name} {value}" for name, value in macros(text)), *statements(text)]


def read_symbols(folder):
    for name in "libkith", "libkith-client":
        library = folder / f"{name}.so"
        soname = re.match(r".*\.so\.\d+", library.resolve().name)[0]
        for line in subprocess.check_output([*NM, "-D", "--defined-only", library], text=True).splitlines():
            if " kith_" in line:
                yield f"{soname} {line.split()[-1].replace('@@', '@')}"


def fields(body):
    """Yields the member designators of a struct's body."""
    for field in statements(body):
        if nested := re.fullmatch(r"(?:struct|union) \{(.*)\} (\w+);", field):
            yield from (f"{nested[2]}.{name}" for name in fields(nested[1]))
        elif pointer := re.search(r"\(\*(\w+)\)", field):
            yield pointer[1]
        else:
            yield from re.findall(r"(\w+) ?[,;]", re.sub(r"\[.*?\]", "", field))


def claim(condition, subject):
    return f'_Static_assert({condition}, "{subject} changed");'


def same_value(name, old):
    if old.startswith('"'):
        return claim(f"__builtin_strcmp({name}, {old}) == 0", name)
    return claim(f"(long long){name} {'>=' if MAY_RISE.search(name) else '=='} (long long)({old})", name)


def same_struct(tag, body):
    new, old = f"struct {tag}", f"struct old_{tag}"
    yield f"{old} {{{body}}};"
    yield claim(f"sizeof({new}) {'>=' if tag in EXTENSIBLE else '=='} sizeof({old})", f"size of {tag}")
    for field in fields(body):
        types = ", ".join(f"__typeof__((({struct} *)0)->{field})" for struct in (new, old))
        yield claim(f"offsetof({new}, {field}) == offsetof({old}, {field}) && "
                    f"__builtin_types_compatible_p({types})", f"{tag}.{field}")


def claims(recorded):
    """Yields C that compiles after today's headers only if they keep the recorded declarations."""
    for name, value in macros(recorded):
        yield same_value(name, value)
    for statement in statements(recorded):
        if struct := re.fullmatch(r"struct (\w+) \{(.*)\};", statement):
            yield from same_struct(*struct.groups())
        elif enum := re.fullmatch(r"enum (\w+ )?\{(.*)\};", statement):
            items = [item.strip() for item in enum[2].split(",") if item.strip()]
            yield f"enum {{ {', '.join('OLD_' + item for item in items)} }};"
            yield from (same_value(item.split()[0], "OLD_" + item.split()[0]) for item in items)
            if enum[1]:
                yield claim(f"sizeof(enum {enum[1]})", enum[1])
        else:
            if function := re.search(r"(kith_\w+)\(", statement):
                yield claim(f"sizeof(&{function[1]})", function[1])
            yield statement  # a redeclaration must agree


def differences(today, recorded):
    source = "\n".join([PRELUDE, today, *claims(recorded)])
    result = subprocess.run([*CC, "-std=gnu11", "-fsyntax-only", "-xc", "-"], input=source, text=True,
                            capture_output=True, check=False)
    return result.returncode and (re.findall(r"error: (.*)", result.stderr) or [result.stderr])


def record(name, prefix):
    known = {line for path in RELEASES.glob("*/symbols.txt") for line in path.read_text().splitlines()}
    for path in RELEASES.glob("*/api.txt"):
        known |= {*statements(path.read_text()), *path.read_text().splitlines()}
    (RELEASES / name).mkdir(parents=True)
    for file, lines in ("api", read_headers(prefix / "include")), ("symbols", read_symbols(prefix / "lib")):
        added = [line for line in dict.fromkeys(lines) if line not in known]
        wrapped = (textwrap.fill(line, 100, subsequent_indent="\t") + "\n" for line in added)
        (RELEASES / name / f"{file}.txt").write_text("".join(wrapped))


SAMPLE = """#define KITH_TEXT "old"
enum e { KITH_A, KITH_COUNT }; struct kith_s { int a, b; char c; }; int kith_f(int);"""
# Name, text of the sample, its replacement, and whether that breaks old programs.
MUTANTS = [
    ("swapped fields", "a, b", "b, a", True),
    ("a field of another type", "int a", "float a", True),
    ("a larger struct", "char c;", "char c; int d;", True),
    ("a renumbered constant", "KITH_A", "KITH_B, KITH_A", True),
    ("another string constant", '"old"', '"new"', True),
    ("another parameter", "(int)", "(long)", True),
    ("a missing function", "kith_f", "kith_g", True),
    ("a field in the padding", "char c", "char c, d", False),
    ("a new constant and function", "KITH_COUNT };", "KITH_B, KITH_COUNT }; int kith_g(void);", False),
]


def results():
    """Yields (name, faults)."""
    today = "\n".join(read_headers(Path(os.environ["top_srcdir"]).resolve() / "include"))
    libraries = Path(os.environ["top_builddir"], ".libs")
    for release in sorted(RELEASES.iterdir()):
        yield f"the types of {release.name} hold", differences(today, (release / "api.txt").read_text())
        symbols = set((release / "symbols.txt").read_text().splitlines())
        name = f"the {len(symbols)} symbols of {release.name} are exported"
        if (libraries / "libkith.so").exists():
            yield name, sorted(symbols - set(read_symbols(libraries)))
        else:
            yield f"{name} # SKIP by design: no shared library was built", []
    for name, old, new, breaks in MUTANTS:
        found = bool(differences(SAMPLE.replace(old, new), SAMPLE))
        yield f"the test {'refuses' if breaks else 'accepts'} {name}", [] if found == breaks else [new]


def main():
    if len(sys.argv) == 4 and sys.argv[1] == "record":
        return record(sys.argv[2], Path(sys.argv[3]).resolve())
    if len(sys.argv) > 1:
        return "usage: abi.py [record NAME PREFIX]"
    for name, faults in results():
        check_none(name, faults)
    finish()


if __name__ == "__main__":
    sys.exit(main())
