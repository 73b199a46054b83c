#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The lab's tests of restarts, partitions and handlers, in an aged cluster (tests/lab/aged.py).

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/lab/switch || exit 99
status=0
for name in kept crash cut lifecycle history retries events; do
	echo "# case_$name.py"
	LAB_AGED=1 python3 -B "$top_srcdir/tests/lab/case_$name.py" || status=1
done
exit $status
