#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds the Debian packages, runs lintian, and compares them with a second build.

. "${top_srcdir:?}/tests/support/tap.sh"
out=$top_srcdir/build-check-debian

build_elsewhere() {
	umask 077
	CCACHE_DISABLE=1 TZ=EAST-14 LC_ALL=C.UTF-8 TMPDIR=$out sh "$top_srcdir/contrib/dist/deb" "$out/again"
}

check "the packages build" sh "$top_srcdir/contrib/dist/deb" "$out/packages"
check "lintian reports no error or warning" lintian --fail-on error,warning "$out"/packages/*.deb \
	"$out"/packages/optional/*.deb
check "they build with another directory, time zone, locale and umask" build_elsewhere
for file in "$out"/packages/*.deb "$out"/packages/*/*.deb; do
	check "${file##*/} has the same bytes" cmp "$file" "$out/again/${file#"$out/packages/"}"
done
done_testing
