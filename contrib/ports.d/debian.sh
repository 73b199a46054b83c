#!/bin/sh
# SPDX-License-Identifier: ISC
#
# debian.sh [SUITE...]: runs the README's two commands and CI's on a bare Debian, and builds the
# packages. Debian 11 has the oldest libraries that kith supports, and Debian 13 the newest.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}"

# The mirrors no longer serve Debian 11's clang-22, so that suite also lacks the linters of CI.
bring_gcc() {
	micromamba create -qy -p "$work/bullseye/opt/gcc" --override-channels -c conda-forge \
		"gcc_impl_linux-64=16" || return
	printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ "$@"\n' \
		>"$work/bullseye/usr/local/bin/gcc-16" && chmod +x "$work/bullseye/usr/local/bin/gcc-16"
}

export WITH_LAB=yes
[ $# -gt 0 ] || set -- bullseye trixie
for suite; do
	new_debian "$suite" "$suite"
	need "$suite: git clone" git clone -q "$top_srcdir" "$work/$suite/srv/kith"
	[ "$suite" != bullseye ] || need "bullseye gets GCC 16 from conda-forge, with micromamba" bring_gcc
	for command in quickstart check 'check ci' dist/deb; do
		[ "$suite $command" != "bullseye check ci" ] || continue
		check "$suite: sh contrib/$command" prepare "$suite" "cd /srv/kith; sh contrib/$command"
	done
	mkdir -p "$top_srcdir/build-check-logs/$suite" "$work/$suite/srv/kith/build-check-logs"
	cp -RT "$work/$suite/srv/kith/build-check-logs" "$top_srcdir/build-check-logs/$suite"
	cp -RT "$work/$suite/srv/kith/build-quickstart/check-logs" "$top_srcdir/build-check-logs/$suite/quick"
	check "$suite: the packages install and run" prepare "$suite" '
		apt-get install -y --no-install-recommends /srv/kith/build-deb/*.deb; kith demo'
	rm -rf --one-file-system "${work:?}/$suite"
done
done_testing
