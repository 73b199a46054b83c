/* SPDX-License-Identifier: ISC */
/* The witnesses, and the steps of a test that both meshes share. */
#include "base/addr.h"
#include "core/local/join.h"
#include "core/local/nat_in.h"
#include "core/local/own.h"
#include "core/local/partner.h"
#include "core/members/trace.h"
#include "core/mesh/mesh.h"
#include "core/services/catalogue.h"
#include <string.h>

enum { CHECKS = 3, REST_GROWTH = 4 };

static const kith_us least_ping_gap_us = 70 * KITH_MS, second_syn_us = 1200 * KITH_MS;
static const kith_us first_rest_us = 8 * KITH_SECOND, branch_rest_us = 120 * KITH_SECOND;
static const kith_us broken_rest_us = 60 * KITH_SECOND, longest_rest_us = 3600 * KITH_SECOND;

void kith_nat_enter(struct kith_node *n, enum kith_nat_state state, kith_us wait_us)
{
	static const char names[][9] = {"idle",	  "pinging",  "asking",
					"called", "checking", "resting"};
	struct kith_nat *t = n->nat;

	if (state != t->state)
		kith_trace(n, "nat", NULL, names[state]);
	t->state = state;
	t->stream = 0; /* its end no longer matters */
	if (wait_us == KITH_NEVER)
		kith_timer_stop(n, &t->timer);
	else
		kith_timer_set(n, &t->timer, n->now + wait_us);
}

/* --- the witnesses --------------------------------------------------------------------------- */

kith_us kith_nat_ping_gap_us(const struct kith_nat *t)
{
	return kith_us_max(t->rtt_us, least_ping_gap_us);
}

/* The first wait lets the sync bring the records of both ends. */
static void test_next(struct kith_node *n)
{
	struct kith_nat *t = n->nat;

	t->pings = 0;
	if (t->witness_count > 0)
		kith_nat_enter(n, KITH_NAT_PINGING, kith_nat_ping_gap_us(t));
	else
		kith_nat_enter(n, KITH_NAT_IDLE, KITH_NEVER);
}

struct kith_nat_witness *kith_nat_find_witness(struct kith_nat *t, const struct kith_mid *mid)
{
	for (struct kith_nat_witness *w = t->witnesses; w < t->witnesses + t->witness_count; w++)
		if (memcmp(&w->mid, mid, sizeof(*mid)) == 0)
			return w;
	return NULL;
}

void kith_nat_add_witness(struct kith_node *n, const struct kith_stream *s,
			  struct kith_nat_witness next, bool is_news)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = kith_nat_find_witness(t, &next.mid);
	const bool is_same = w != NULL && kith_addr_eq(&w->outer, &next.outer);
	const bool is_seed = next.seed.family != 0;

	if (is_seed)
		t->facts.seen_at = kith_us_min(t->facts.seen_at, s->created_at);
	if (w == NULL && t->witness_count < KITH_NAT_WITNESSES_MAX)
		w = &t->witnesses[t->witness_count++];
	else if (w == NULL || (w->seed.family != 0 && !is_seed))
		return;
	next.bypasses = is_same ? w->bypasses : 0;
	*w = next;
	if (s != NULL)
		t->rtt_us = kith_us_max(t->state == KITH_NAT_IDLE ? 0 : t->rtt_us,
					(s->opened - s->created_at) / 3);
	if (t->state == KITH_NAT_IDLE ||
	    (t->state == KITH_NAT_RESTING && (kith_nat_is_outside(n) ? !is_same : is_news)))
		test_next(n);
	kith_addresses_publish(n);
}

/* Without a proof the case stays open, because a seed that has stopped cannot give one. */
void kith_nat_dismiss(struct kith_node *n, struct kith_nat_witness *w)
{
	struct kith_nat *t = n->nat;

	if (w != NULL)
		*w = t->witnesses[--t->witness_count];
	if (w == t->witnesses)
		test_next(n);
	if (t->witness_count == 0 && t->facts.proven_at != KITH_NEVER &&
	    kith_addresses_have_facts(t) && !kith_nat_is_outside(n))
		kith_nat_end_case(&t->facts);
	kith_addresses_publish(n);
}

void kith_nat_dismiss_all(struct kith_node *n)
{
	n->nat->witness_count = 0;
	n->nat->rest_us = 0;
	test_next(n);
}

/* Each test makes both ends dial, so without the memory two seeds would test each other for ever. */
void kith_nat_prove(struct kith_node *n, struct kith_nat_witness *w)
{
	struct kith_peer *p = w != NULL ? kith_peer_find(n, &w->mid) : NULL;

	if (p != NULL && !kith_nat_is_outside(n))
		p->has_reached_inner = true;
	if ((w == NULL || w->seed.family != 0) && !kith_nat_is_outside(n))
		kith_nat_note(n, &n->nat->facts.proven_at);
	kith_nat_dismiss(n, w);
}

bool kith_nat_note_outer(struct kith_node *n, struct kith_nat_witness finder)
{
	struct kith_nat *t = n->nat;

	t->facts.outer = finder.outer;
	t->facts.found_at = n->now;
	t->facts.denied_at = KITH_NEVER;
	t->finder = finder;
	if (kith_nat_is_outside(n)) {
		kith_nat_forget_callers(n);
		kith_nat_dismiss_all(n);
	}
	kith_addresses_publish(n);
	return kith_nat_is_outside(n);
}

/* --- the steps ------------------------------------------------------------------------------- */

/* Each test costs a sync. A host that nobody reaches is broken in a full mesh. In a partial one it is
 * an ordinary branch, but the firewall of a new server is often opened a little later. */
static kith_us next_rest_us(const struct kith_node *n)
{
	const struct kith_service_entries *offers = kith_catalogue_of(n, n->own->peer);
	const kith_us last_us = n->nat->rest_us;

	if (last_us < first_rest_us)
		return first_rest_us;
	if (!kith_mesh_is_partial(n) && n->nat->facts.aside_at == KITH_NEVER)
		return kith_us_min(REST_GROWTH * last_us, broken_rest_us);
	if (kith_mesh_is_metered(n, n->own->peer))
		return longest_rest_us;
	return offers != NULL && offers->count > 0
		       ? last_us + last_us / 2
		       : kith_us_max(REST_GROWTH * last_us, branch_rest_us);
}

/* No ack reports the return to an address that is still advertised, so a test precedes its end. */
static kith_us before_expiry_us(const struct kith_node *n)
{
	const kith_us denied_at = n->nat->facts.denied_at;
	const kith_us left_us = denied_at != KITH_NEVER && kith_nat_is_outside(n)
					? denied_at + KITH_DENIAL_US - first_rest_us - n->now
					: 0;

	return left_us > 0 ? left_us : KITH_NEVER;
}

void kith_nat_rest(struct kith_node *n)
{
	struct kith_nat *t = n->nat;
	const struct kith_nat_witness first = t->witnesses[0];

	if (t->witness_count == 0) {
		kith_nat_enter(n, KITH_NAT_IDLE, KITH_NEVER);
		return;
	}
	memmove(t->witnesses, t->witnesses + 1, (t->witness_count - 1U) * sizeof(first));
	t->witnesses[t->witness_count - 1] = first;
	t->rest_us = kith_us_min(next_rest_us(n), longest_rest_us);
	kith_nat_enter(n, KITH_NAT_RESTING,
		       kith_us_min(kith_timer_jittered(n, t->rest_us), before_expiry_us(n)));
}

void kith_nat_fail(struct kith_node *n)
{
	if (n->nat->witnesses[0].seed.family == 0) {
		kith_nat_dismiss(n, n->nat->witnesses);
		return;
	}
	kith_nat_note(n, &n->nat->facts.missed_at);
	kith_addresses_publish(n);
	kith_nat_rest(n);
}

/* The stream's own deadline ends the state. */
static void dial(struct kith_node *n, enum kith_nat_state state, const struct kith_addr *to)
{
	kith_nat_enter(n, state, KITH_NEVER);
	n->nat->stream = kith_stream_dial(n, to, KITH_STREAM_FOR_NAT, NULL, 0);
	if (n->nat->stream == 0)
		kith_nat_rest(n);
}

void kith_nat_ask(struct kith_node *n)
{
	struct kith_nat_witness *w = n->nat->witnesses;
	const struct kith_peer *p = kith_peer_find(n, &w->mid);

	if (!n->partners->is_joined)
		kith_nat_enter(n, n->nat->state, n->timing.period);
	else if (p == NULL || p->status == KITH_STATUS_LEFT ||
		 (w->seed.family != 0 && !kith_join_is_seed_address(n, &w->seed)))
		kith_nat_dismiss(n, w);
	else
		dial(n, KITH_NAT_ASKING,
		     w->seed.family != 0 ? &w->seed : &p->record->body.addrs[p->addr_index]);
}

void kith_nat_on_asked(struct kith_node *n, const struct kith_stream *s,
		       enum kith_seed_result result)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = t->witnesses;
	const struct kith_peer *p = kith_peer_find(n, &w->mid);

	if (result != KITH_SEED_JOINED && w->seed.family != 0)
		kith_nat_rest(n);
	else if (result != KITH_SEED_JOINED && p != NULL && kith_peer_lists(p, &s->addr) < 0)
		test_next(n); /* the caller has just taken its own outer address */
	else if (result != KITH_SEED_JOINED || memcmp(&s->peer, &w->mid, sizeof(w->mid)) != 0)
		kith_nat_dismiss(n, w); /* a load balancer has chosen another seed */
	else
		kith_nat_enter(n, KITH_NAT_ASKING, KITH_HANDSHAKE_TIME + 4 * t->rtt_us);
}

/* Silence is evidence only now: a witness that has called one address has called them all. A new
 * server of a partial mesh has no address that it would prefer. */
void kith_nat_await_other_calls(struct kith_node *n)
{
	const bool awaits_any = !kith_mesh_is_partial(n) || kith_nat_is_outside(n);

	kith_nat_enter(n, KITH_NAT_CALLED, awaits_any ? second_syn_us + 2 * n->nat->rtt_us : 0);
}

void kith_nat_check(struct kith_node *n, const struct kith_addr *candidate)
{
	n->nat->checks = 0;
	dial(n, KITH_NAT_CHECKING, candidate);
}

/* Without hairpin NAT the dial fails. The first hub then believes its caller about the address of one
 * of its seeds, and so does a seed that has returned from that address. */
bool kith_nat_end_check(struct kith_node *n, const struct kith_addr *at,
			enum kith_seed_result result, bool *is_own)
{
	struct kith_nat *t = n->nat;
	const bool is_known = kith_addr_eq(at, &t->facts.outer);
	const bool is_first_hub = !t->has_met_seed && t->facts.reached_at == KITH_NEVER;
	const bool is_credible = kith_join_is_seed_address(n, at) &&
				 !kith_addresses_is_taken(n, at) &&
				 !(is_known && kith_nat_is_outside(n)) &&
				 (is_first_hub || (is_known && t->facts.past == KITH_NAT_RETURNED));

	if (result == KITH_SEED_TIMEOUT && !is_credible && ++t->checks < CHECKS) {
		dial(n, KITH_NAT_CHECKING, at);
		return false;
	}
	*is_own = result == KITH_SEED_SELF ||
		  (is_credible && (result == KITH_SEED_TIMEOUT || result == KITH_SEED_REFUSED));
	return true;
}

/* --- the review ------------------------------------------------------------------------------ */

static bool may_review_with(const struct kith_node *n, const struct kith_addr *seed)
{
	const struct kith_addr *outer = &n->nat->facts.outer;

	return seed->family == outer->family && !kith_addr_eq(seed, outer) &&
	       kith_join_is_seed_address(n, seed);
}

void kith_nat_sync_with_seed(struct kith_node *n)
{
	const struct kith_addr *to = &n->nat->finder.seed;
	const uint32_t count = n->join->seed_count;
	const uint32_t first = count > 0 ? kith_rng_below(&n->rng, count) : 0;

	for (uint32_t i = 0; i < count && !may_review_with(n, to); i++)
		to = &n->join->dials[(first + i) % count].seed.addr;
	if (may_review_with(n, to))
		n->nat->review_stream = kith_stream_dial(n, to, KITH_STREAM_FOR_NAT, NULL, 0);
}
