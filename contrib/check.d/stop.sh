#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The slower cases of a host's shutdown, with real daemons.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
exec python3 -B "$top_srcdir/tests/system/membership/long_stop.py"
