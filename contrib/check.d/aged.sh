#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The lab's tests of restarts, partitions and handlers, in an aged cluster (tests/support/aged.py).

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
status=0
for name in membership/case_kept membership/case_crash membership/case_cut membership/case_lifecycle \
	process/case_history process/case_retries events/case_events; do
	echo "# $name.py"
	LAB_AGED=1 python3 -B "$top_srcdir/tests/system/$name.py" || status=1
done
exit $status
