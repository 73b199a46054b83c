#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The shipped alerts in a real Prometheus: ordinary operation raises none, and real trouble does.

: "${top_srcdir:?}" "${top_builddir:?}"
exec python3 -B "$top_srcdir/tests/system/http/long_alerts.py"
