#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs every point of the sweep, of which CI runs a part; see tests/sweep/README.md.

exec python3 -B "${top_srcdir:?}/tests/sweep/sweep.py" --jobs $((4 * ${jobs:?})) '*'
