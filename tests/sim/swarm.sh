#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Thirty seeds of the swarm, few enough for CI: all claims hold, the same seed twice is the
# same run, and what a failure says is a command that can be repeated.

. "${top_srcdir:?}/tests/support/tap.sh"
sim=${top_builddir:?}/kith-sim
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

# has WORDS FILE: the file says so.
has() {
	grep -qF -- "$1" "$2" && return 0
	cat "$2"
	return 1
}

# The hash of the run of one seed.
hash_of() {
	"$sim" swarm --seed "$1" --log | sed -n 's/.* hash \([0-9a-f]*\)$/\1/p'
}

# A rotation, offices, or the syncs of unready hosts, would lead these seeds past the fault that each once found.
found_by() { "$sim" swarm --clear --same-key --one-link --no-readiness --seed "$1"; }

check "thirty seeds hold" "$sim" swarm --clear --seed 1 --count 30
check "thirty seeds hold in stars and behind NAT" "$sim" swarm --clear --partial --seed 1 --count 30
check "thirty seeds hold with metered members" "$sim" swarm --clear --partial --metered --seed 1 --count 30
check "twenty seeds hold with sites that lack UDP" "$sim" swarm --clear --partial --no-udp --seed 1 --count 20
for seed in 22 37 51 55 97 109; do
	check "seed $seed without UDP holds" "$sim" swarm --clear --partial --no-udp --seed $seed
done
check "a far member of a converted mesh regains its NAT mark after a move" \
	"$sim" swarm --clear --partial --no-udp --convert --seed 2030
check "ten seeds hold through a conversion" "$sim" swarm --clear --convert --seed 1 --count 10
check "an office of a converted mesh brings its keys to a hub" "$sim" swarm --clear --partial --convert --seed 187
for seed in 39 44 49 55 138 172 210 213 297 672 2044 2207 2568 27011101; do
	check "seed $seed of a partial mesh holds" "$sim" swarm --clear --partial --seed $seed
done
check "a first probe in a partial mesh allows for a far zone" "$sim" swarm --clear --partial --seed 27010649
check "a cluster without zones learns that half of it is 1.3 s away" found_by 7510107
check "the floor stays calm while two thirds fall silent in turn" found_by 6660038
check "a host without its epoch may return in the one that it left" found_by 9330284
check "a host that joins late has not yet seen the loss" found_by 116
check "an expired suspicion makes nobody a suspect" found_by 84054
check "a snapshot loads although an entry has lost its owner" found_by 8429708
check "a first probe into another zone allows for a slow link within it" found_by 9130554
check "a host joins soon after its seed has given it the key" \
	"$sim" swarm --clear --one-link --no-readiness --seed 9230824
check "a step of a rotation that only a revoked host had is repeated" "$sim" swarm --clear --seed 720198
check "overloaded hosts find a seed that alone has the new key" "$sim" swarm --clear --seed 910020
check "hosts stop synchronising a minute after their only ready member" "$sim" swarm --clear --seed 41099
check "two short outages on a lossy link are no lasting loss" "$sim" swarm --clear --partial --seed 14600739
check "a branch misses a leave that its only hub has forgotten" "$sim" swarm --clear --partial --seed 15710017
check "a busy branch takes back a member that it has forgotten" \
	"$sim" swarm --clear --partial --metered --seed 15720298
check "a branch whose hub answers only late still repairs its view" "$sim" swarm --clear --partial --seed 15710961
check "a branch finds the key of a hub that missed three rotations" "$sim" swarm --clear --partial --seed 15720464
check "a far newcomer learns of the hosts that have failed it" "$sim" swarm --clear --seed 15720179
check "a branch finds a member gone whose leave all others forgot" "$sim" swarm --clear --partial --seed 15740563
check "no event crosses a hub that has forgotten its origin" "$sim" swarm --clear --partial --seed 15760165
check "a renewed host takes back a member that it was probing" "$sim" swarm --clear --partial --seed 15760291
check "suspicions expire if the hubs still reach their target" "$sim" swarm --clear --life --partial --seed 15760854
check "one sync causes a refutation and a new address" "$sim" swarm --clear --partial --seed 27040309
check "a site that lost power fetches its missed events without waiting for digests" \
	"$sim" run --clear --seed 102 "$top_srcdir/tests/scenario/thin_link.scn"
check "a starved host finds a killed daemon behind its killed successor" \
	"$sim" run --clear --seed 206 "$top_srcdir/tests/scenario/starved_kills.scn"
"$sim" swarm --seed 7 --count 2 --log --marks >"$tmp/out" 2>&1
check "the plan is told" has 'seed 7: ' "$tmp/out"
check "the next seed follows" has 'seed 8: passed' "$tmp/out"
check "the marks that were not reached are" has 'marks: reached ' "$tmp/out"
check "the last line sums up" has 'swarm: 2 seeds passed, ' "$tmp/out"
"$sim" swarm --clear --life --seed 25 --count 4 --log >"$tmp/out" 2>&1
check "unready hosts give early answers" grep -q ' [1-9][0-9]* early answers' "$tmp/out"
check "an early answer awaits the greetings of a partial mesh" "$sim" swarm --clear --life --partial --seed 132
first=$(hash_of 7)
check "a run has a hash" test -n "$first"
check "the same seed is the same run" test "$(hash_of 7)" = "$first"
check "another seed is another" test "$(hash_of 8)" != "$first"
done_testing
