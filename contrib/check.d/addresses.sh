#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs real clients in each set-up of tests/lab/addresses/table.py, with this build and with 1.3.0 and 1.4.0,
# which it builds from git. Arguments, such as --row 'ipv4_*', go to tests/lab/long_addresses.py.

: "${top_srcdir:?}" "${top_builddir:?}" "${jobs:?}"
for release in 1.3.0=93c9a7f5 1.4.0=c3f4bc84; do
	old=$top_srcdir/build-check-${release#*=}
	sh "$top_srcdir/contrib/dist/build-release.sh" "${release#*=}" "$old" || exit 99
	set -- "$@" --release "${release%=*}=$old"
done
exec python3 -B "$top_srcdir/tests/lab/long_addresses.py" "$@" "$top_builddir"
