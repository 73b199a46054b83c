#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Checks the layers inside each module of layers.txt. layers.sh checks the order of the modules.

- Every source file is in a layer, and every layer has a file.
- No file includes a header of a higher layer, so none can use its fields, macros or inline functions.
- No object refers to a symbol of a higher layer, even one that was declared by hand.
- No global symbol has two definitions, in any modules, because the order of the link would choose one.
"""

import collections
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from harness import check, finish, say

NM = shlex.split(os.environ.get("NM") or "nm")
CC = shlex.split(os.environ.get("CC") or "cc")


def read_table(path):
    rows = (line.split(":") for line in path.read_text().splitlines() if line and line[0] != "#")
    return {module: layers.split() for module, layers in rows}


def includes(source, files):
    """Yields (file, header, description) for each include of a header of the module."""
    by_path = {(source / file).resolve(): file for file in files}
    for file in files:
        text = (source / file).read_text(encoding="utf-8")
        for name in re.findall(r'^\s*#\s*include\s*["<](.+?)[">]', text, re.M):
            for base in source.parent, source / file.parent:
                header = by_path.get((base / name).resolve())
                if header:
                    yield file, header, f"includes {header}"


def find_object(build, file):
    """Returns the newest object of a source, or None. Automake may put the target before its name."""
    folder = build / file.parent
    found = [path for prefix in ("", "*-", ".libs/", ".libs/*-")
             for path in folder.glob(f"{prefix}{file.stem}.o")]
    return max(found, key=os.path.getmtime, default=None)


def optional_sources(source):
    """Returns the sources that local.mk lists under a condition, which a build may leave out."""
    makefile = source / "local.mk"
    blocks = re.findall(r"^if .*?^endif", makefile.read_text() if makefile.exists() else "", re.M | re.S)
    return {Path(name) for block in blocks for name in re.findall(r"%D%/(\S+\.c)\b", block)}


def global_symbols(objects):
    """Yields (file, kind, symbol), with the kinds of nm(1)."""
    sources = {str(path): file for file, path in objects.items()}
    listing = subprocess.check_output([*NM, "-gA", *sources], text=True) if sources else ""
    for line in filter(None, listing.splitlines()):
        path, _, rest = line.rpartition(":")
        yield sources[path], *rest.split()[-2:]


def defined_twice(source, build):
    """Returns a fault for each symbol that several sources define. A reserved name is the compiler's."""
    files = (path.relative_to(source) for path in source.rglob("*.c"))
    homes = collections.defaultdict(list)
    for file, kind, symbol in global_symbols({f: path for f in files if (path := find_object(build, f))}):
        if kind not in "Uvw" and symbol != "main" and not symbol.startswith(("__", "DW.")):
            homes[symbol].append(str(file))
    return [f"{symbol} is defined in {' and '.join(files)}" for symbol, files in homes.items() if files[1:]]


def references(objects):
    """Yields (file, defining file, description) for each symbol that one object takes from another."""
    home, undefined = {}, []
    for file, kind, symbol in global_symbols(objects):
        if kind in "Uvw":
            undefined.append((file, symbol))
        else:
            home[symbol] = file
    for file, symbol in undefined:
        if symbol in home:
            yield file, home[symbol], f"uses {symbol} of {home[symbol]}"


def examine(source, build, layers):
    """Returns the faults of one module."""
    files = sorted(path.relative_to(source) for path in source.rglob("*.[ch]"))
    rank = {Path(layer): i for i, layer in enumerate(layers)}
    objects = {file: find_object(build, file) for file in files if file.suffix == ".c"}
    optional = optional_sources(source)
    objects = {file: path for file, path in objects.items() if path or file not in optional}
    faults = [f"{file} is in no layer of layers.txt" for file in files if file.parent not in rank]
    faults += [f"layer {layer} has no file" for layer in rank.keys() - {file.parent for file in files}]
    faults += [f"{file} has no object: run make" for file, path in objects.items() if not path]
    if faults:
        return faults
    edges = [*includes(source, files), *references(objects)]
    return [f"{user} {what}, a higher layer" for user, used, what in edges
            if rank[used.parent] > rank[user.parent]]


def examine_sample(files):
    """Builds a module of the layers low and high with these additional files; returns its faults."""
    with tempfile.TemporaryDirectory() as tmp:
        source = Path(tmp, "sample")
        for name, text in {"low/low.h": "", "high/high.h": "struct high { int field; };", **files}.items():
            path = source / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text + "\n")
            if path.suffix == ".c" and path.stem != "unbuilt":
                subprocess.run([*CC, "-I", tmp, "-c", path, "-o", path.with_suffix(".o")], check=True)
        return examine(source, source, ["low", "high"]) + defined_twice(source, source)


def calls(caller, callee):
    return f"void {callee}(void); void {caller}(void) {{ {callee}(); }}"


# Name, files, and a part of the one expected fault (None: no fault).
SAMPLES = [
    ("a call to a lower layer passes", {"high/a.c": calls("a", "b"), "low/b.c": calls("b", "c")}, None),
    ("a call to a higher layer is caught",
     {"low/a.c": calls("a", "b"), "high/b.c": calls("b", "c")}, "uses b"),
    ("a field of a higher layer is caught",
     {"low/a.c": '#include "sample/high/high.h"\nint a(struct high *h) { return h->field; }'}, "includes"),
    ("a symbol with two definitions is caught",
     {"low/a.c": calls("a", "c"), "high/b.c": calls("a", "c")}, "a is defined in"),
    ("a relative include is caught", {"low/a.h": '#include "../high/high.h"'}, "includes"),
    ("a file outside the layers is caught", {"a.h": ""}, "no layer"),
    ("a missing object is caught", {"low/unbuilt.c": "", "local.mk": "%D%/low/unbuilt.c"}, "no object"),
    ("an optional source needs no object, but its includes are checked",
     {"low/unbuilt.c": '#include "../high/high.h"', "local.mk": "if X\n%D%/low/unbuilt.c\nendif"},
     "includes"),
]


def results():
    """Yields (passed, name, diagnostic lines)."""
    top, build = Path(os.environ["top_srcdir"]), Path(os.environ["top_builddir"])
    for module, layers in read_table(top / "tests/lint/layers.txt").items():
        faults = examine(top / "src" / module, build / "src" / module, layers)
        yield not faults, f"{module} keeps its {len(layers)} layers in order", faults
    faults = defined_twice(top / "src", build / "src")
    yield not faults, "no global symbol has two definitions", faults
    for name, files, expected in SAMPLES:
        faults = examine_sample(files)
        passed = len(faults) == 1 and expected in faults[0] if expected else not faults
        yield passed, name, [] if passed else faults


def main():
    for passed, name, notes in results():
        check(name, passed)
        for note in notes:
            say(note)
    finish()


if __name__ == "__main__":
    main()
