#!/bin/sh
# SPDX-License-Identifier: ISC
#
# One command replaces the cluster key of 100 daemons under load. Prints its duration.

: "${top_srcdir:?}" "${top_builddir:?}"
exec python3 -B "$top_srcdir/tests/system/admission/long_rotation.py" 100
