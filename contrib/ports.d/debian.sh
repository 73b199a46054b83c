#!/bin/sh
# SPDX-License-Identifier: ISC
#
# debian.sh [SUITE...]: runs the README's two commands and CI's on a bare Debian, and builds the
# packages. Debian 11 has the oldest libraries that kith supports, and Debian 13 the newest.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}"

export WITH_LAB=yes
[ $# -gt 0 ] || set -- bullseye trixie
for suite; do
	new_debian "$suite" "$suite"
	need "$suite: git clone" git clone -q "$top_srcdir" "$work/$suite/srv/kith"
	for command in quickstart check 'check ci' dist/deb; do
		check "$suite: sh contrib/$command" prepare "$suite" "cd /srv/kith; sh contrib/$command"
	done
	mkdir -p "$top_srcdir/build-check-logs"
	cp -RT "$work/$suite/srv/kith/build-check-logs" "$top_srcdir/build-check-logs/$suite"
	cp -RT "$work/$suite/srv/kith/build-quickstart/check-logs" "$top_srcdir/build-check-logs/$suite/quick"
	check "$suite: the packages install and run" prepare "$suite" '
		apt-get install -y --no-install-recommends /srv/kith/build-deb/*.deb; kith demo'
	rm -rf --one-file-system "${work:?}/$suite"
done
done_testing
