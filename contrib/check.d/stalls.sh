#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The longest turns of kithd's loop among 1,000 and 10,000 members. If $KITHD_OLD names another kithd,
# it is measured in the same run.

: "${top_srcdir:?}" "${top_builddir:?}"
make -s -C "$top_builddir" tests/support/crowd || exit 99
PATH=$PATH:/usr/sbin exec python3 -B "$top_srcdir/tests/bench/stalls.py" ${KITHD_OLD:+--beside "$KITHD_OLD"}
