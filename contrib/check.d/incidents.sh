#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Idempotency keys under random crashes, the history on a stalled disk, and whole runs of kith chaos.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/lab/switch || exit 99
exec python3 -B "$top_srcdir/tests/lab/long_incidents.py"
