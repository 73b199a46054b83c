#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Every scenario with its own seed and ten others, those of some hundred hosts included, under the
# clear-text seal.
# Runs in the background.

. "${top_srcdir:?}/tests/support/tap.sh"

sim=${top_builddir:?}/kith-sim

other_seeds() {
	seq 101 110 | xargs -P "${jobs:?}" -I SEED "$sim" run --clear --seed SEED "$1"
}

for file in "$top_srcdir"/tests/scenario/*.scn "$top_srcdir"/tests/scenario/long/*.scn; do
	check "$(basename "$file" .scn)" "$sim" run --clear "$file"
	check "$(basename "$file" .scn), ten other seeds" other_seeds "$file"
done
check "the seeds after those of tests/sim/swarm.sh hold" "$sim" swarm --clear --seed 31 --count 20
check "a swarm in which the wait for a lost event outlasts 60 periods" \
	"$sim" swarm --clear --same-key --one-link --seed 11164
check "a swarm in which a restarting member is far beyond its zone" "$sim" swarm --clear --seed 7151329
check "a swarm in which a suspect signs one number twice" "$sim" swarm --clear --seed 8203027
done_testing
