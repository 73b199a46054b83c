#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The recipes of kith-dns(7) in the real programs, with up to 2,000 instances (tests/system/answers/recipes.py).

: "${top_srcdir:?}" "${top_builddir:?}"

# They are kept apart from the other programs, because systemd's tools must not be on other tests' PATH.
programs=$top_srcdir/build-check-resolvers
PATH=$PATH:/usr/sbin:/lib/systemd:$programs/bin:$programs/lib/systemd
unpack() { # PROGRAM PACKAGE
	command -v "$1" >/dev/null || sh "$top_srcdir/contrib/dist/unpack.sh" "$programs" "$2"
}
unpack named bind9
unpack systemd-resolved systemd-resolved
unpack dbus-daemon dbus-daemon

# unpack.sh does not look for systemd's private library.
for directory in "$programs"/usr/lib/*/systemd "$programs"/usr/lib/*-linux-*; do
	LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$directory
done
export LD_LIBRARY_PATH
exec python3 -B "$top_srcdir/tests/system/answers/recipes.py" "$@"
