#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Plants one fault after the other into a copy of the core, and claims that a story, a scenario or the
# swarm catches each. The last column says what caught it; tests/sim/MUTANTS.md keeps a run.
# With the word "find" it only claims that the place of each is still there.
# Runs in the background.

. "${top_srcdir:?}/contrib/dist/plant.sh"

# A fault may be an endless loop. The limit is on processor time, so load cannot fake a catch.
simulate() {
	prlimit --cpu=120 "${build:?}/kith-sim" "$@" >"${build:?}/out" 2>&1
}

fails_with_some_seed() { # SCENARIO...
	# Some faults show only in a share of the runs, and each protocol change redraws them.
	for seed in '' 101 102 103 104 105; do
		for scenario; do
			simulate run --clear ${seed:+--seed "$seed"} "$scenario" && continue
			caught="scenario $(basename "$scenario" .scn)${seed:+, seed $seed}"
			return 0
		done
	done
	return 1
}

# Each seed has the limit to itself, because all together exceed it on a slow processor.
swarm_holds() {
	for seed in $(seq 150); do
		simulate swarm --clear --seed "$seed" || return 1
	done
}

# story_fails NAME: the in-process test that MUTANTS.md names for the fault fails.
story_fails() {
	test=$(grep -F "| $1 |" "$top_srcdir/tests/sim/MUTANTS.md" | sed -n 's/.*| story \([a-z0-9_]*\) |$/\1/p')
	[ -n "$test" ] || return 1
	story=$(cd "$top_srcdir" && grep -lw "$test" tests/story/*.c) || return 1
	build_copy "$1" "${story%.c}" || return 1
	caught="story $test"
	prlimit --cpu=120 env CMOCKA_MESSAGE_OUTPUT=TAP ONLY_TEST="$test" LD_PRELOAD="$build/select.so" \
		"$build/${story%.c}" 2>&1 | grep -q "^not ok [0-9]* - $test\$"
}

# catch NAME: the first that does not hold, beginning with the one in MUTANTS.md. Its name in $caught.
catch() {
	story_fails "$1" && return 0
	build_copy "$1" kith-sim || return 1
	known=$(grep -F "| $1 |" "$top_srcdir/tests/sim/MUTANTS.md" | sed -n 's/.*| scenario \([a-z_]*\).*/\1/p')
	known=$top_srcdir/tests/scenario/$known.scn
	[ -f "$known" ] && fails_with_some_seed "$known" && return 0
	fails_with_some_seed "$top_srcdir"/tests/scenario/*.scn && return 0
	if ! swarm_holds; then
		caught="swarm seed $seed"
		return 0
	fi
	return 1
}

claim_caught() { # NAME
	if catch "$1"; then
		ok "$1: $caught"
	else
		not_ok "$1: caught"
	fi
}

# plant NAME FILES SED-EXPRESSION
if [ "${1-}" = find ]; then
	plant() { find_fault "$@"; }
else
	plant() { with_fault "$@" claim_caught; }
	copy_tree mutants '-O1 -g'
	build_selector && build_copy "the copy" kith-sim || exit 99
	# scenarios.sh shows the same of the scenarios, with these seeds and more.
	check "without a fault the swarm catches nothing" swarm_holds
	[ "${tap_failed:?}" -eq 0 ] || diag "$(sed -n '1p; $p' "$build/out")"
fi

plant "a refutation does not raise the sequence" src/core/local/own.c \
	's/\.seq = own->seq + 1,/.seq = own->seq + (cause != KITH_OWN_REFUTE),/'
plant "the replay window accepts the newest packet twice" src/seal/session.c \
	's/if (ctr > w->last)$/if (ctr >= w->last)/'
plant "a relay's nack counts as the target's ack" src/core/detector/probe.c \
	's/^\t\t\tr->nacks++;/\t\t\tr->nacks++, succeed(n, r, KITH_ANSWER_RETRIED, true);/'
plant "a tombstone blocks no record" src/core/members/tomb.c \
	's/return t != NULL \&\& kith_incarnation_cmp/return t != NULL \&\& false \&\& kith_incarnation_cmp/'
plant "an older record is accepted as new" src/core/ingest/store.c \
	's/^\t\treturn c > 0;/\t\treturn c != 0;/'
plant "a record is gossiped twenty extra times" src/core/transport/gossip.c \
	's/if (r->sent + 1 >= sends_in(/if (r->sent + 1 >= 20 + sends_in(/'
plant "the view digest keeps the previous record's digest" src/core/members/peer.c \
	's/^\t\tkith_leaf_renew(n, p);/\t\t(void)former;/'
plant "a newer record does not clear the evidence" src/core/members/peer.c \
	'/^bool kith_peer_record/,/^}/s/kith_evidence_close(n, p);/(void)0;/'
plant "an announced restart never times out" src/core/members/peer.c \
	's/kith_timer_set(n, \&p->ledger->back, .*/(void)back_s;/'
plant "differing subranges are not queried" src/core/sync/compare.c \
	's/: !ask_about(n, y, \&part, differ))/: false)/'
plant "a restart reuses the epoch" src/core/local/own.c \
	's/kith_own_epoch(n, c->epoch + 1);/kith_own_epoch(n, c->epoch > 0 ? c->epoch : 1);/'
plant "differing authority records are not sent" src/core/sync/sync.c \
	's/y->tells_words = y->has_asked = true;/y->has_asked = true;/'
plant "a revoked certificate is accepted" src/core/trust/trust.c \
	's/if (!may_revoke(t) || /if (may_revoke(t) || /'
plant "an authority can revoke another authority's member" src/core/trust/trust.c \
	's/ || !is_same(a->words\[i\].key.by.b, t->is.id))/)/'
plant "nodes do not wait for an heir's delegations" src/core/ingest/expel.c \
	's/return cause->has_heir \&\&/return false \&\& cause->has_heir \&\&/'
plant "a restart drops the member's services" src/core/services/catalogue.c \
	's/if (has_left || !(was_up || n->retains_failed) || kith_offer_is_deleted(o))$/if (was_up || o != NULL)/'
plant "a node ignores its own service record from another process" src/core/ingest/store_service.c \
	's/^\tif (is_foreign)$/\tif (is_foreign \&\& n == NULL)/'
plant "a suspect does not refute" src/core/local/own.c \
	's/^\tkith_own_sign(n, KITH_OWN_REFUTE);/\t(void)0;/'
plant "one piece of evidence is enough" "src/core/members/evidence.c src/core/detector/suspect.c" \
	's/\*need = others >= 3 ? 3 : 2;.*/*need = 1; (void)others;/; s/is_suspect = evidence >= 2 /is_suspect = evidence >= 1 /'
plant "reported refusals count without a local refusal" src/core/detector/timeout.c \
	's/ \&\& c->own_refused)$/)/'
plant "any authority may replace a certificate" src/core/trust/replace.c \
	's/if (!claim->has_issuer)$/if (claim->has_issuer)/'
plant "the end of a drain lacks the digest before it" src/core/trust/replace.c \
	's/kith_member_body_describes_drain(&n->own->body)/false/'
plant "verdict digests are not compared" src/core/detector/verdicts.c \
	's/if (digest == local || /if (digest == local || local == 0 || /'
. "$top_srcdir/contrib/check.d/mutants.manifest"
. "$top_srcdir/contrib/check.d/mutants.mesh"
. "$top_srcdir/contrib/check.d/mutants.metered"
. "$top_srcdir/contrib/check.d/mutants.nat"
. "$top_srcdir/contrib/check.d/mutants.no-udp"
. "$top_srcdir/contrib/check.d/mutants.services"
done_testing
