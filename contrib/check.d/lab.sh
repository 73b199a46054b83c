#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The lab's long cases: 32 daemons offer services that come and go; they crash, are cut off,
# parted and healed, and lose 20 % of all packets for five minutes, and one is stolen; five daemons are killed
# 200 times; two sites recover from an outage of the thin link between them. Prints figures.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
status=0
python3 -B "$top_srcdir/tests/system/membership/long_figures.py" || status=1
python3 -B "$top_srcdir/tests/system/mesh/long_link.py" || status=1
exit $status
