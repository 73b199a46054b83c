#!/bin/sh
# SPDX-License-Identifier: ISC
#
# All cases of tests/daemon/resolving.py.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}"

check "names resolve" python3 -B "$top_srcdir/tests/daemon/resolving.py" --long
done_testing
