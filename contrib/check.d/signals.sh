#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Sends each signal to each target and wrapper, below kith run and to the bare program.

: "${top_srcdir:?}" "${top_builddir:?}"
ALL_SIGNALS=1 exec python3 -B "$top_srcdir/tests/system/services/signal_table.py"
