#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What tests/FOES.md names is there: files, the tests in them, bounds and counters.

. "${top_srcdir:?}/tests/support/tap.sh"
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

# named FILE: a line "PATH TEST" for each test that it names, TEST empty for a whole file.
named() {
	grep '^|' "$1" | grep -o '`tests/[^`]*`[ a-z0-9_]*' | tr -d '`'
}

# missing FILE: what it names and nobody has.
missing() {
	named "$1" | while read -r path name; do
		if [ ! -f "$top_srcdir/$path" ]; then
			echo "$path is no file"
		elif [ -n "$name" ] && ! grep -Eq "(static void|def) $name\(" "$top_srcdir/$path"; then
			echo "$path has no $name"
		fi
	done
	grep -o 'KITH_[A-Z0-9_]*' "$1" | while read -r bound; do
		grep -Eq "^\s(#define )?$bound\>" "$top_srcdir/src/core/runtime/limits.h" || echo "no bound $bound"
	done
	awk -F' *[|] *' '$6 ~ /^`tests/ && $5 ~ /^[a-z_.]+$/ { sub(/^drops\./, "", $5); print $5 }' "$1" |
		while read -r counter; do
			grep -Eq "(X|NOW)\($counter," "$top_srcdir/include/kith/stats.h" || echo "no counter $counter"
		done
}

none_missing() {
	missing "$1" >"$tmp/missing"
	cat "$tmp/missing"
	[ ! -s "$tmp/missing" ]
}

check "it names tests" test "$(named "$top_srcdir/tests/FOES.md" | wc -l)" -ge 30
check "all that it names is there" none_missing "$top_srcdir/tests/FOES.md"
cat >"$tmp/wrong.md" <<'MD'
| a | KITH_NO_SUCH | b | no_such | `tests/lint/no_such.c` any |
| a | b | c | drops.rate | `tests/unit/core/node/test_core_bounds.c` no_such_test |
MD
check "what is not is found" test "$(missing "$tmp/wrong.md" | wc -l)" -eq 4
done_testing
