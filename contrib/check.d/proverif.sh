#!/bin/sh
# SPDX-License-Identifier: ISC
#
# ProVerif decides each property of the models in tests/model, and finds each planted fault.
# Runs in the background.

. "${top_srcdir:?}/tests/support/tap.sh"

if ! command -v proverif >/dev/null; then
	skip "the symbolic models hold" "by design: no package has ProVerif; put proverif 2.05 on the PATH"
	done_testing
	exit
fi
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT

# MODEL OPTION...: writes a line for each property, with its verdict and its comment.
decide() {
	model=$1
	shift
	m4 -I "$top_srcdir/tests/model" "$@" "$top_srcdir/tests/model/$model.m4" >"$work/model.pv"
	timeout 900 proverif "$work/model.pv" >"$work/log" 2>&1 || diag "$(tail -n 4 "$work/log")"
	sed -nE 's/^( - )?Query .*(is true|is false|cannot be proved)\.$/\2/p' "$work/log" >"$work/verdicts"
	sed -n 's/^(\* Q \(.*\) \*)$/\1/p' "$work/model.pv" | paste -d '|' "$work/verdicts" - >"$work/result"
}

holds() {
	decide "$@"
	check "$*: has properties" test -s "$work/result"
	while IFS='|' read -r verdict property; do
		case $property in
		*'expected false') check "$*: $property" test "$verdict" = 'is false' ;;
		*'expected unproved') check "$*: $property" test "$verdict" = 'cannot be proved' ;;
		*) check "$*: $property" test "$verdict" = 'is true' ;;
		esac
	done <"$work/result"
}

breaks() {
	decide "$@"
	grep -v '; expected ' "$work/result" >"$work/promised"
	check "$*: loses a property" grep -qE '^(is false|cannot be proved)' "$work/promised"
}

holds stream -DROTATION
breaks stream -DROTATION -DMUTANT_KEY_FIRST
breaks stream -DROTATION -DMUTANT_ANY_CALLER
holds stream -DROTATION -DTHEFTS
breaks stream -DROTATION -DTHEFTS -DMUTANT_UNSIGNED_KEY
holds datagram -DQUERIES -DRELAYED
breaks datagram -DQUERIES -DRELAYED -DMUTANT_NO_SEAL
holds datagram -DQUERIES
holds stream
holds stream -DOUTSIDER
holds datagram
for fault in NO_H1 NO_H2 FIXED_ER; do
	breaks stream -DMUTANT_$fault
done
for fault in NO_IDS UNSIGNED_S NO_WINDOW; do
	breaks datagram -DMUTANT_$fault
done
done_testing
