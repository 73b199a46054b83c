#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Random operations and faults against a model; see torture/README.md."""

import argparse
import itertools
import signal
import sys
import tempfile
import time
from pathlib import Path

from harness import skip_all
from lab import Unavailable, _ready, check, finish, say
from torture import runner


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=6, help="the first seed")
    parser.add_argument("--seconds", type=float, default=0, help="start further seeds for this long")
    parser.add_argument("--shrink-seconds", type=float, default=60, help="time to shrink a failure")
    parser.add_argument("--steps", nargs="*", help="run these steps instead of those of the seed")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    _ready()
    deadline = time.monotonic() + options.seconds
    with tempfile.TemporaryDirectory(prefix="kith-torture.") as programs:
        runner.build(Path(programs))
        for seed in itertools.count(options.seed):
            began = time.monotonic()
            report = runner.run_seed(Path(programs), seed, options.steps, options.shrink_seconds)
            check(f"seed {seed} keeps the four rules", report is None, report)
            say(f"    after {time.monotonic() - began:.1f} s")
            if report is not None or time.monotonic() > deadline:
                finish()


try:
    main()
except Unavailable as reason:
    skip_all(f"{reason}")
