#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Replaces the authority of 30 members by the steps of kith-recovery(7) (tests/system/admission/long_authority.py).
# One member runs the previous release.

. "${top_srcdir:?}/contrib/dist/previous.sh"
make -C "${top_builddir:?}" tests/support/switch && use_previous || exit 99
exec python3 -B "$top_srcdir/tests/system/admission/long_authority.py"
