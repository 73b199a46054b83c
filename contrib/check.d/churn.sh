#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A seed lives through a month of replaced hosts and services, on a fast clock. Prints a row for each day.

: "${top_srcdir:?}" "${top_builddir:?}"
exec python3 -B "$top_srcdir/tests/system/membership/case_churn.py" \
	--days 30 --replacements 18 --changes 8 --awake 0 --probe-interval 60s --history 8192
