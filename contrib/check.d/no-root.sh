#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The README's trial without root, after make install. CI runs it in the build directory.
: "${top_srcdir:?}" "${top_builddir:?}"
stage=$(mktemp -d) || exit 99
trap 'rm -rf "$stage"' EXIT
make -C "$top_builddir" tests/support/switch install DESTDIR="$stage" >&2 || exit 99
KITH_BINDIR=$(dirname "$(find "$stage" -path '*/bin/kith')") \
	LD_LIBRARY_PATH=$(dirname "$(find "$stage" -name libkith.so)") \
	python3 -B "$top_srcdir/tests/system/manual/case_user.py"
