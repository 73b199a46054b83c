#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Causes each trouble of tests/lab/troubles.py, and checks that kith names its cause and a working cure.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/lab/switch || exit 99
exec python3 -B "$top_srcdir/tests/lab/long_diagnosis.py"
