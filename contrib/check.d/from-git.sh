#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Installs HEAD from git on a bare Debian, deletes the source, and uses the installed files.
# CFLAGS=-O0 in the environment shortens the build.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}"

new_host a
need "git clone" git clone -q "$top_srcdir" "$work/a/root/kith"
need "packages.sh names all that the build needs" prepare a 'sh /root/kith/contrib/dist/packages.sh build'
need "make install" prepare a "cd /root/kith; ${CFLAGS:+export CFLAGS='$CFLAGS'}
	autoreconf -fi; ./configure; make -j${jobs:-2} install"
boot a 1 sleep infinity
check "DESTDIR gets the same files, and make uninstall removes them" on a '
	make -C kith install DESTDIR=/stage
	cd /stage; find . -type f | while read -r file; do cmp "$file" "/$file"; done
	make -C ~/kith uninstall DESTDIR=/stage
	test -z "$(find /stage ! -type d)"'
rm -rf "$work/a/root/kith"
new_host b a
boot b 2 sleep infinity

check "kith demo" on a 'KITHD_NODE_NAME=ignored kith demo'
check "the first host starts" on a '
	kith init prod; kithd >log 2>&1 &
	kith wait "members>=1"; kith admit b >b.join'
cp "$work/a/root/b.join" "$work/b/root"
check "the second host joins" on b 'kith join b.join; kithd >log 2>&1 & kith wait "members>=2"'

cp "$top_srcdir/tests/install/link.sh" "$work/a/root"
check "a program links both libraries, shared and static" on a 'sh link.sh'
done_testing
