#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Ten minutes of the torture test, with seeds that differ for each revision.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
seed=$(git -C "$top_srcdir" rev-parse HEAD 2>/dev/null | cksum | cut -d' ' -f1)
torture() { python3 -B "$top_srcdir/tests/system/membership/case_torture.py" --seed "$1" --seconds 300; }

# The test mostly waits, so its two halves run side by side.
torture $((seed + 1000)) &
other=$!
torture "$seed"
status=$?
wait $other && exit $status
