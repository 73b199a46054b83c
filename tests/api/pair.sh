#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The example of libkith(3) is contrib/examples/pair.c. It is compiled as C and as C++,
# against include/kith and the shared library only, and does what it says.

. "${top_srcdir:?}/tests/support/tap.sh"
. "$top_srcdir/tests/support/example.sh"
: "${top_builddir:?}" "${CC:=cc}" "${CXX=}"

tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
example=$top_srcdir/contrib/examples/pair.c
library=$top_builddir/.libs/libkith.so

works() { # PROGRAM
	"$1" >"$tmp/out" || { cat "$tmp/out"; return 1; }
	grep -q '^2 alive, [0-9]* rounds, 1 replays refused$' "$tmp/out"
}

if [ ! -f "$library" ]; then
	skip "the example works as C" "by design: no shared library was built"
	skip "the example works as C++" "by design: no shared library was built"
else
	check "the example compiles as C" compiles c "$CC -std=c11" "$example" "$library" "$tmp/pair"
	check "the example works as C" works "$tmp/pair"
	if [ -z "$CXX" ]; then
		skip "the example works as C++" "a C++ compiler is missing"
	else
		check "the example compiles as C++" compiles c++ "$CXX -std=c++11" "$example" "$library" "$tmp/pairxx"
		check "the example works as C++" works "$tmp/pairxx"
	fi
fi

check "libkith(3) names the example" grep -q '/examples/pair\.c$' "$top_srcdir/man/libkith.3"

done_testing
