#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Ten minutes of the torture test, with seeds that differ for each revision.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/lab/switch || exit 99
seed=$(git -C "$top_srcdir" rev-parse HEAD 2>/dev/null | cksum | cut -d' ' -f1)
exec python3 -B "$top_srcdir/tests/lab/case_torture.py" --seed "$seed" --seconds 600
