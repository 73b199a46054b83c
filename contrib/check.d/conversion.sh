#!/bin/sh
# SPDX-License-Identifier: ISC
#
# One command converts a running full mesh of 100 daemons in two zones. Prints figures.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
exec python3 -B "$top_srcdir/tests/system/mesh/long_conversion.py"
