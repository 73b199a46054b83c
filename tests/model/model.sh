#!/bin/sh
# SPDX-License-Identifier: ISC
#
# spin goes through all that can happen to the records of one member (member.pml): every claim holds, and
# each of the rules is needed for one of them. The claims are invariants of the simulator as well.

. "${top_srcdir:?}/tests/support/tap.sh"
model=$top_srcdir/tests/model/member.pml
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

if ! command -v spin >/dev/null; then
	skip "the model holds" "spin is missing (Debian: spin)"
	done_testing
	exit
fi
cd "$tmp" || exit 99

build() {
	spin -a "$model" && gcc -O1 -w -DSAFETY -o pan pan.c
}

# search RULE: the whole of it, without that rule.
search() {
	WITHOUT=$1 ./pan -m100000 -w20 >out 2>&1
	! grep -q 'max search depth too small' out
}

holds() {
	search 0 && grep -q 'errors: 0' out && ! grep -q 'Search not completed' out && return 0
	cat out
	return 1
}

# needs NUMBER CLAIM: without that rule this claim breaks.
needs() {
	search "$1"
	grep -q "assertion violated .*$2" out && return 0
	cat out
	return 1
}

check "it is a model" build
check "all claims hold" holds
while read -r number rule claim; do
	check "$rule has its number" grep -Eq "^#define $rule +$number " "$model"
	check "without $rule $claim breaks" needs "$number" "$claim"
	case $claim in
	own_look_convicts | views_agree) ;;
	*) check "$claim is an invariant of the simulator" \
		grep -qF "\"$(echo "$claim" | tr _ -)\"" "$top_srcdir/src/sim/world/checker.h" ;;
	esac
done <<-'RULES'
	1 DISK epoch_is_durable
	2 EPOCH leave_is_final
	3 SIGNATURE only_owner_raises_sequence
	4 ORDER record_goes_back
	5 TOMB record_goes_back
	6 EVIDENCE two_pieces_convict
	7 LOOK own_look_convicts
	8 ANSWER status_goes_back
	9 REVIVAL views_agree
	10 ANEW one_record_one_content
RULES
done_testing
