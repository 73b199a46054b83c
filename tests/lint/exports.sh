#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The public functions are one list seen from five sides: declared in include/kith/, named in a map,
# exported by the built library, called by a test, and every one starts with kith_. There are two
# libraries: libkith needs libsodium, msgpack-c and the C library, nothing else, and libkith-client, of
# which the functions of kith/client.h are, the C library alone.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}" "${CC:=cc}" "${NM:=nm}" "${READELF:=readelf}"

tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
. "$top_srcdir/tests/lint/names.sh"

mapped() { # MAP: names between "global:" and "local:" or the end of a version.
	sed -E 's|/\*.*\*/||' "$1" |
		awk '/global:/ { on = 1; sub(/.*global:/, "") } /local:|^}/ { on = 0 } on' |
		tr -d ' \t' | tr ';' '\n' | grep . | sort -u
}

exported() { # LIBRARY
	$NM -D --defined-only "$1" | awk '$2 != "A" { sub(/@.*/, "", $3); print $3 }' | sort -u
}

same() { # NAME ONE OTHER WORD-FOR-ONE WORD-FOR-OTHER
	if cmp -s "$2" "$3"; then
		ok "$1"
	else
		not_ok "$1"
		comm -23 "$2" "$3" | sed "s|^|# only $4: |"
		comm -13 "$2" "$3" | sed "s|^|# only $5: |"
	fi
}

# judge LIBRARY MAP NEEDED: $tmp/declared against the map, and that against the library, which needs
# nothing but the C library and what the expression NEEDED names.
judge() {
	library=$top_builddir/.libs/$1.so
	mapped "$top_srcdir/$2" >"$tmp/mapped"
	same "${2##*/} names what the headers declare" "$tmp/mapped" "$tmp/declared" \
		"in ${2##*/}" "in include/kith"
	if [ ! -f "$library" ]; then
		skip "$1 exports what its map names" "by design: no shared library was built"
		skip "$1 needs no other library than it may" "by design: no shared library was built"
	elif [ -n "$SANITIZER" ]; then
		skip "$1 exports what its map names" "by design: a sanitizer adds symbols of its own"
		skip "$1 needs no other library than it may" "by design: a sanitizer adds a library of its own"
	else
		exported "$library" >"$tmp/exported"
		same "$1 exports what its map names" "$tmp/exported" "$tmp/mapped" "in $library" "in ${2##*/}"
		needed=$($READELF -dW "$library" | sed -nE 's/.*\(NEEDED\).*\[(.*)\]/\1/p' |
			grep -vE "^($3|libc|libpthread|ld-linux[-_a-z0-9]*|ld64)\.so")
		check "$1 needs no other library than it may${needed:+, not $needed}" test -z "$needed"
	fi
}

public_functions "$top_srcdir/include" >"$tmp/all_declared"
grep '^kith_client_' "$tmp/all_declared" >"$tmp/declared"
judge libkith-client src/client/libkith-client.map libc
grep -v '^kith_client_' "$tmp/all_declared" >"$tmp/declared"
judge libkith src/lib/libkith.map 'libsodium|libmsgpack-?c'
cp "$tmp/all_declared" "$tmp/declared"

grep -v '^kith_' "$tmp/declared" >"$tmp/foreign"
check "every public name starts with kith_" test ! -s "$tmp/foreign"

untested=
while read -r function; do
	grep -rqw --include='*.c' --include='*.cc' "$function" "$top_srcdir/tests" ||
		untested="$untested $function"
done <"$tmp/declared"
check "every public function is called by a test${untested:+, but not$untested}" test -z "$untested"

# The gate itself reads declarations of any shape.
mkdir -p "$tmp/include/kith"
cat >"$tmp/include/kith/mutant.h" <<'C'
#define API __attribute__((visibility("default")))
#define MUST __attribute__((warn_unused_result))
typedef int number;
struct thing { int (*call)(int); };
int kith_inside(int x);
API int kith_plain(void);
API MUST struct thing *kith_pointer(const unsigned char seed[32],
				    void (*fn)(int));
MUST API const char *
kith_split(number a);
C
public_functions "$tmp/include" >"$tmp/got"
printf 'kith_plain\nkith_pointer\nkith_split\n' >"$tmp/want"
same "declarations of every shape are read" "$tmp/got" "$tmp/want" "read" "declared"

done_testing
