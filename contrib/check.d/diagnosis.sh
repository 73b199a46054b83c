#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Causes each trouble of tests/system/process/troubles.py, and checks that kith names its cause and a working cure.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
exec python3 -B "$top_srcdir/tests/system/process/long_diagnosis.py"
