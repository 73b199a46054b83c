#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Replaces the authority of 30 members by the steps of kith-recovery(7) (tests/lab/long_authority.py).
# One member runs release 1.3.0, which is built from git unless OLD_PREFIX names an installation of it.

: "${top_srcdir:?}" "${top_builddir:?}"
release=93c9a7f5
make -C "$top_builddir" tests/lab/switch || exit 99

if [ -z "${OLD_PREFIX-}" ]; then
	old=$top_srcdir/build-check-authority
	if ! git -C "$top_srcdir" cat-file -e "$release^{commit}"; then
		echo "commit $release is missing: use a full clone, or run git fetch --unshallow" >&2
		exit 1
	fi
	export OLD_PREFIX="$old/installed"
	mkdir -p "$old" && git -C "$top_srcdir" archive $release | tar -x -C "$old" &&
		(cd "$old" && autoreconf -fi &&
			./configure -q --without-c-ares --prefix="$PWD/installed" CFLAGS=-O0 &&
			make -s -j"${jobs:?}" install) || exit 99
fi
exec python3 -B "$top_srcdir/tests/lab/long_authority.py"
