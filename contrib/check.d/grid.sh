#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the grid of tests/support/grid with this build, and then with the previous release. Arguments, such as
# --case 'lan udp *', go to tests/system/answers/long_grid.py.

. "${top_srcdir:?}/contrib/dist/previous.sh"
use_previous || exit 99
exec python3 -B "$top_srcdir/tests/system/answers/long_grid.py" "$@" --previous "$OLD_PREFIX" "${top_builddir:?}"
