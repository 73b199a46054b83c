# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Plants faults in a copy of the tree, for the long cases that prove the tests themselves.
# A fault is a list of files and a sed expression that changes each of them.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${jobs:=2}"

# copy_tree NAME CFLAGS: sets $copy and its configured $build. A later run copies only the files that
# differ, which saves the build and removes the fault of an interrupted run.
copy_tree() {
	copy=$top_srcdir/build-check-$1/tree
	build=$top_srcdir/build-check-$1/build
	mkdir -p "$copy" "$build" || exit 99
	(cd "$top_srcdir" && git ls-files -z | xargs -0 sha256sum) |
		(cd "$copy" && LC_ALL=C sha256sum -c 2>/dev/null) | sed -n 's/: FAILED.*//p' |
		tar -cf - -C "$top_srcdir" -T - | tar -xmf - -C "$copy" || exit 99
	[ ! -f "$build/Makefile" ] || return 0
	(cd "$copy" && autoreconf -fi) >/dev/null 2>&1 || exit 99
	(cd "$build" && CONFIG_SHELL=/bin/sh "$copy/configure" -q CFLAGS="$2") || exit 99
}

# build_copy NAME TARGETS: a failure is reported as a claim of NAME.
build_copy() {
	# shellcheck disable=SC2086 # a list
	make -s -C "$build" -j"$jobs" $2 >"$build/out" 2>&1 && return
	not_ok "$1: builds"
	diag "$(tail -n 10 "$build/out")"
	return 1
}

# cmocka 1.1.5 selects a test only by a call, so a preloaded library makes that call.
build_selector() {
	# shellcheck disable=SC2046 # a list
	cc -shared -fPIC -o "${build:?}/select.so" -x c - $(pkg-config --libs cmocka) <<-'END'
		#include <stdlib.h>
		void cmocka_set_test_filter(const char *pattern);
		__attribute__((constructor)) static void choose(void)
		{
			cmocka_set_test_filter(getenv("ONLY_TEST"));
		}
	END
}

is_changed_by() { # FILE SED-EXPRESSION
	changed=$(sed "$2" "$1") && [ "$changed" != "$(cat "$1")" ]
}

# find_fault NAME FILES SED-EXPRESSION: claims that the fault's place is still in the source.
find_fault() {
	for file in $2; do
		check "$1: its place is in $file" is_changed_by "$top_srcdir/$file" "$3"
	done
}

# with_fault NAME FILES SED-EXPRESSION COMMAND: runs COMMAND NAME while the copy has the fault.
with_fault() {
	for file in $2; do
		is_changed_by "$copy/$file" "$3" && continue
		not_ok "$1: the fault could be planted in $file"
		return
	done
	for file in $2; do
		sed -i.before "$3" "$copy/$file"
	done
	"$4" "$1"
	for file in $2; do
		cp "$copy/$file.before" "$copy/$file"
	done
}
