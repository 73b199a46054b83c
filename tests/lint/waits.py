#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""No Python test drops the result of a wait that does not fail by itself.

Such a wait is becomes_true(), or a function that returns its result. Use until() instead. Where the
state need not come, assign the result to _ and give the reason.
"""

import ast
import os
from pathlib import Path

from harness import check, check_none, finish

FAULTY = """
def settles():
    return becomes_true(is_calm, 1) is not None
becomes_true(is_calm, 1)
lab.settles()
assert settles()
"""


def callee(node):
    return getattr(node.func, "id", getattr(node.func, "attr", "")) if isinstance(node, ast.Call) else ""


def passed_on(function):
    """Returns the names of the functions whose results this one returns, also after a comparison."""
    return {callee(getattr(node.value, "left", node.value)) for node in ast.walk(function)
            if isinstance(node, ast.Return)}


def dropped_waits(sources):
    nodes = [(path, node) for path, text in sources.items() for node in ast.walk(ast.parse(text))
             if isinstance(node, (ast.Expr, ast.FunctionDef))]
    functions = [(node.name, passed_on(node)) for _, node in nodes if isinstance(node, ast.FunctionDef)]
    waits = {"becomes_true"}
    while more := {name for name, results in functions if results & waits} - waits:
        waits |= more
    return [f"{path}:{node.lineno}: {callee(node.value)}()" for path, node in nodes
            if isinstance(node, ast.Expr) and callee(node.value) in waits]


tests = {path: path.read_text() for path in Path(os.environ["top_srcdir"]).glob("tests/**/*.py")}
check("the search finds the tests", len(tests) > 100)
check("a dropped result is noticed",
      dropped_waits({"x": FAULTY}) == ["x:4: becomes_true()", "x:5: settles()"])
check_none("no wait drops its result", dropped_waits(tests))
finish()
