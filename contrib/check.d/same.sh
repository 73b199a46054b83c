#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The same seed gives the same run, byte for byte, whoever compiled it and however: gcc and clang, with
# and without optimisation, tell the same hashes of all scenarios and of some seeds of the swarm, and the same
# figures of insiders, who reach what nobody else does, under both seals. The real seal takes three times as
# long, mostly in libsodium, which is not compiled here, so only the scenarios of up to 8 hosts use it.
# Runs in the background.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${jobs:=2}"

tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

# build NAME CC CFLAGS: kith-sim in a build directory of its own.
build() {
	mkdir -p "$top_srcdir/build-check-same/$1" && cd "$top_srcdir/build-check-same/$1" &&
		"$top_srcdir/configure" -q CC="$2" CFLAGS="$3" && make -s -j"$jobs" kith-sim
}

# hashes NAME: a line for each run.
hashes() {
	sim=$top_srcdir/build-check-same/$1/kith-sim
	"$sim" run --clear "$top_srcdir"/tests/scenario/*.scn || return 1
	grep -lx 'hosts [1-8]' "$top_srcdir"/tests/scenario/*.scn | xargs -d '\n' "$sim" run || return 1
	for seal in '' --clear; do
		# shellcheck disable=SC2086 # no word, or one
		"$sim" swarm $seal --seed 1 --count 20 --log >"$tmp/swarm" || return 1
		grep ' hash ' "$tmp/swarm"
		# shellcheck disable=SC2086
		"$sim" experiment insiders $seal --hosts 16 --insiders 3 --length 5s || return 1
	done
}

for compiler in "$(sh "$top_srcdir/contrib/dist/compiler.sh" gcc gcc-16 || echo gcc-16)" clang-22; do
	for level in O0 O2; do
		name=$compiler-$level
		if ! command -v "$compiler" >/dev/null; then
			skip "$name" "$compiler is missing"
			continue
		fi
		check "$name is built" build "$name" "$compiler" -$level
		hashes "$name" >"$tmp/$name" 2>&1 || diag "$(tail -n 3 "$tmp/$name")"
		[ -e "$tmp/first" ] || cp "$tmp/$name" "$tmp/first"
		check "$name runs as the first did" cmp "$tmp/$name" "$tmp/first"
	done
done
check "there were runs" test "$(grep -c 'passed; seed' "$tmp/first")" -ge 20
check "and seeds of the swarm" test "$(grep -c '^seed .* hash ' "$tmp/first")" -eq 40
done_testing
