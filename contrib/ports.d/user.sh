#!/bin/sh
# SPDX-License-Identifier: ISC
#
# An ordinary user builds the tarball in its own tree and runs the tests. The host has the
# libraries and Python, but no other tool of the tests, no dpkg, no network and no user namespaces.
# The simulations are left out: they are the same for every user.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}" "${top_builddir:?}"

new_host a
need "an example is built" make -s -C "$top_builddir" tests/api/router
need "make dist" env XZ_OPT=-0 make -s -C "$top_builddir" dist
check "the tarball has no object of that build" \
	test -z "$(tar tf "$top_builddir"/kith-*.tar.xz | grep -E '[.](o|Po|dirstamp)$')"
cp "$top_builddir"/kith-*.tar.xz "$work/a/srv/kith.tar.xz"
cp "$top_srcdir/contrib/dist/packages.sh" "$top_srcdir/contrib/dist/compiler.sh" "$work/a/srv"
need "the libraries install" prepare a 'sh /srv/packages.sh build
	apt-get install -y --no-install-recommends libcmocka-dev python3 xz-utils; useradd -m user
	rm -f /usr/bin/dpkg* /usr/bin/apt* /usr/bin/openssl'

# The kernel refuses a user namespace to a process in a chroot.
as_user() {
	unshare --net sh -c 'ip link set lo up && exec "$@"' - sh "${enter:?}" "$work/a" sh -exc '
		mount --rbind / /mnt
		exec chroot --userspec=user:user /mnt env HOME=/home/user sh -exc "cd; $0"' "$1" </dev/null
}
check "the user has no namespaces" as_user '! unshare --user true'
need "the tarball builds" as_user "tar xf /srv/kith.tar.xz; cd kith-*
	sh contrib/dist/packages.sh check; ./configure -q CFLAGS=-O0; make -s -j${jobs:-2}"
check "the tests pass" as_user "cd kith-*
	make -s -j$((2 * ${jobs:-2})) check-tiers TIERS='quick ci slow' OMIT='sim story' >../log 2>&1 ||
		{ grep -vE '^(ok|PASS|SKIP|=|1[.]|$)' test-suite.log || tail -n 40 ../log; false; }"
check "and name the tools that they lack" grep -q 'SKIP.* is missing' "$work/a/home/user/log"
done_testing
