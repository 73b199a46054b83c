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

# A clone with two more commits of the same date, and then the next release.
versions_rise() (
	rm -rf "$out/clone" && git clone -q "$top_srcdir" "$out/clone" && cd "$out/clone" || exit
	last=1.0.0
	for release in '' '' 99.0.0-rc1 99.0.0; do
		[ -z "$release" ] || sed -i "s/^AC_INIT(.*/AC_INIT([kith], [$release])/" configure.ac
		GIT_COMMITTER_DATE='2000-01-01 00:00 +0000' \
			git -c user.name=test -c user.email=test@example.org commit -qam next --allow-empty
		version=$(sh contrib/dist/deb-version) && echo "$version" &&
			dpkg --compare-versions "$last" lt "$version" || exit
		last=$version
	done
	rm -rf "$out/clone"
)

check "each commit has a later version than its parent and than 1.0.0" versions_rise
check "the packages build" sh "$top_srcdir/contrib/dist/deb" "$out/packages"
check "lintian reports no error or warning" lintian --fail-on error,warning "$out"/packages/*.deb \
	"$out"/packages/optional/*.deb
check "they build with another directory, time zone, locale and umask" build_elsewhere
for file in "$out"/packages/*.deb "$out"/packages/*/*.deb; do
	check "${file##*/} has the same bytes" cmp "$file" "$out/again/${file#"$out/packages/"}"
done
done_testing
