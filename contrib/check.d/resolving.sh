#!/bin/sh
# SPDX-License-Identifier: ISC
#
# All cases of tests/daemon/resolving.py, and again with c-ares 1.34 from conda-forge, which has a cache.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}"
cases=$top_srcdir/tests/daemon/resolving.py
newer=$top_srcdir/build-check-c-ares

install_newer() {
	[ -d "$newer/only" ] && return
	micromamba create -q -y -p "$newer" --override-channels -c conda-forge 'c-ares=1.34' &&
		install -Dt "$newer/only" "$newer/lib/libcares.so.2"
}

check "names resolve with the system's c-ares" python3 -B "$cases" --long
if command -v micromamba >/dev/null; then
	check "c-ares 1.34 is installed" install_newer
	check "names resolve with it" env LD_LIBRARY_PATH="$newer/only" python3 -B "$cases"
else
	skip "names resolve with c-ares 1.34" "micromamba is missing"
fi
done_testing
