#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What tests/FOES.md names is there: files, the tests in them, bounds and counters.
# Each "Cannot" of kith-threats(7) has a row there, and each row has a test and a planted fault.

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

# unproven PAGE FAULTS TABLES: prints each disagreement between the three files.
unproven() {
	awk -F' *[|] *' 'FNR == 1 { file++ }
		file == 1 && /^\.Ss / { attacker = substr($0, 5) }
		file == 1 && /^\.(It|El)/ { is_promise = /^\.It Cannot/; next }
		file == 1 && is_promise { promises[attacker ": " $0] }
		file == 2 && /^guard / { split($0, words, " "); faults[words[2]] }
		file == 3 && /^#/ { attacker = /^### / ? substr($0, 5) : "" }
		file == 3 && attacker != "" && /^[|] / && $2 != "Cannot" {
			if ($2 != "") rows[attacker ": " $2]
			guards[$3]
			if ($4 !~ /^`tests\/[^`]*`[ a-z0-9_]*$/) print "not one test in the row of " $3
		}
		END {
			for (p in promises) if (!(p in rows)) print "no row for " p
			for (p in rows) if (!(p in promises)) print "the page does not promise " p
			for (g in guards) if (!(g in faults)) print "no planted fault for the guard " g
			for (g in faults) if (!(g in guards)) print "no row for the planted fault " g
		}' "$@" || echo "cannot read $*"
}

all_proven() { ! unproven "$@" | grep .; }

page=$top_srcdir/man/kith-threats.7
faults=$top_srcdir/contrib/check.d/guards.faults
tables=$top_srcdir/tests/FOES.md

# objects TEXT SED-EXPRESSION: after that edit of the three files, the lint prints TEXT.
objects() {
	sed "$2" "$page" >"$tmp/page" && sed "$2" "$faults" >"$tmp/faults" && sed "$2" "$tables" >"$tmp/tables" &&
		unproven "$tmp/page" "$tmp/faults" "$tmp/tables" | grep "$1"
}

check "each promise has a row, a test and a planted fault" all_proven "$page" "$faults" "$tables"
check "a promise without a row is found" objects 'no row for .*: Fly' 's/^\.It Cannot/&\nFly./'
check "a row without a promise is found" objects 'does not promise' '/^Join, /d'
check "a row without a fault is found" objects 'no planted fault' '/^guard scope /d'
check "a row without a test is found" objects 'not one test' 's/| scope | .*/| scope | |/'
check "a fault without a row is found" objects 'no row for the planted' '/| scope-zone |/d'
done_testing
