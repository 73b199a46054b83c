#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs real clients in each set-up of tests/support/addresses/table.py, with this build and with the previous
# release. Arguments, such as --row 'ipv4_*', go to tests/system/answers/long_addresses.py.

. "${top_srcdir:?}/contrib/dist/previous.sh"
use_previous || exit 99
exec python3 -B "$top_srcdir/tests/system/answers/long_addresses.py" "$@" --release "previous=$OLD_TREE/build" \
	"${top_builddir:?}"
