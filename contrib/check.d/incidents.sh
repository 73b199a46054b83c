#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Idempotency keys under random crashes, the history on a stalled disk, and whole runs of kith chaos.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
exec python3 -B "$top_srcdir/tests/system/process/long_incidents.py"
