#!/bin/sh
# SPDX-License-Identifier: ISC
#
# build-release.sh COMMIT DIRECTORY: builds kith and kithd of an earlier release there, for a long case.

set -eu
: "${top_srcdir:?}" "${jobs:?}"
if ! git -C "$top_srcdir" cat-file -e "$1^{commit}"; then
	echo "commit $1 is missing: use a full clone, or run git fetch --unshallow" >&2
	exit 1
fi
if [ ! -f "$2/Makefile" ]; then
	mkdir -p "$2"
	git -C "$top_srcdir" archive "$1" | tar -x -C "$2"
	(cd "$2" && autoreconf -fi && ./configure -q CFLAGS=-O0)
fi
make -C "$2" -s -j"$jobs" kith kithd
