#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The shipped alerts in a real Prometheus, for hubs with sleeping laptops and shops behind NAT; and
# node.absence beside members of 1.6.0. Builds 1.6.0 from git, unless $OLD_BUILD names its build directory.

: "${top_srcdir:?}" "${top_builddir:?}" "${jobs:?}"
release=447b623a

if [ -z "${OLD_BUILD-}" ]; then
	export OLD_BUILD="$top_srcdir/build-check-$release"
	sh "$top_srcdir/contrib/dist/build-release.sh" $release "$OLD_BUILD" || exit 99
fi
status=0
python3 -B "$top_srcdir/tests/lab/long_branches.py" || status=1
python3 -B "$top_srcdir/tests/daemon/long_absence_mixed.py" || status=1
exit $status
