#!/bin/sh
# SPDX-License-Identifier: ISC
#
# All cases of tests/system/answers/resolving.py, and all outages of dns_glibc.py.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}"

check "names resolve" python3 -B "$top_srcdir/tests/system/answers/resolving.py" --long
check "a lost uplink fails no lookup" python3 -B "$top_srcdir/tests/system/answers/dns_glibc.py" \
	1-cut-off-timeout-1 2-cut-off-timeout-1 1-cut-off-timeout-2 1-cut-off-timeout-5
done_testing
