#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Real daemons in several sites, beside 1.3.0 (tests/lab/long_sites.py) and mixed with it
# (tests/lab/long_sites_mixed.py). Builds 1.3.0 from git, unless $KITHD_OLD names its kithd.

: "${top_srcdir:?}" "${top_builddir:?}" "${jobs:?}"
release=93c9a7f5
make -C "$top_builddir" tests/lab/switch || exit 99

if [ -z "${KITHD_OLD-}" ]; then
	if ! git -C "$top_srcdir" cat-file -e "$release^{commit}"; then
		echo "commit $release is missing: use a full clone, or run git fetch --unshallow" >&2
		exit 1
	fi
	# The case `upgrade` builds without optimisation, which would distort the comparison.
	old=$top_srcdir/build-check-$release-O1
	mkdir -p "$old" && git -C "$top_srcdir" archive $release | tar -x -C "$old" &&
		(cd "$old" && autoreconf -fi && ./configure -q CFLAGS=-O1 && make -s -j"$jobs" kith kithd) ||
		exit 99
	export KITHD_OLD="$old/kithd"
fi
status=0
python3 -B "$top_srcdir/tests/lab/long_sites.py" || status=1
python3 -B "$top_srcdir/tests/lab/long_sites_mixed.py" || status=1
exit $status
