/* SPDX-License-Identifier: ISC */
/*
 * Finding the outer address (kith-protocol(7), NAT).
 *
 * A seed that sees this node at a foreign address is a witness. That alone shows no fault: it also
 * holds for public seeds inside one cloud, and for masqueraded pods. So each witness gets a test.
 *
 *	state		waits for					then
 *	IDLE		a witness					PINGING
 *	PINGING		an ack, which goes to the inner address		IDLE; else ASKING
 *	ASKING		a call-back to the outer address		CALLED; else RESTING
 *	CALLED		a late call-back to the inner address		IDLE; else CHECKING
 *	CHECKING	its own dial to the outer address		IDLE; else RESTING
 *	RESTING		a wait that grows with each failed test		ASKING
 *
 * In a partial mesh an ack goes to the source address, and proves nothing. There the test skips
 * PINGING, and ends with the call-back, because each member's greetings choose among the addresses.
 *
 * A seed may have no other seed to ask. Its callers report the address that they have dialled, which
 * starts CHECKING in a partial mesh. In a full mesh, such a caller becomes a witness.
 */
#include "core/local/nat.h"

#include "base/addr.h"
#include "core/local/addresses.h"
#include "core/local/join.h"
#include "core/local/own.h"
#include "core/local/partner.h"
#include "core/members/ring.h"
#include "core/members/trace.h"
#include "core/mesh/mesh.h"
#include "core/transport/packet.h"
#include <string.h>

enum { PINGS = 3, CHECKS = 3, REST_GROWTH = 4 };

static const kith_us least_ping_gap_us = 70 * KITH_MS;
static const kith_us second_syn_us = 1200 * KITH_MS;
static const kith_us newcomer_us = 60 * KITH_SECOND; /* the seeds may not start at once */
static const kith_us first_rest_us = 8 * KITH_SECOND;
/* A host behind NAT is broken in a full mesh, and an ordinary branch in a partial one. */
static const kith_us full_rest_us = 60 * KITH_SECOND, partial_rest_us = 3600 * KITH_SECOND;

bool kith_nat_init(struct kith_node *n, const struct kith_config *c)
{
	memcpy(n->nat->inner, c->addrs, sizeof(n->nat->inner));
	n->nat->inner_count = c->addr_count;
	n->nat->reached_at = KITH_NEVER;
	return kith_timer_init(n, &n->nat->timer, KITH_TIMER_NAT, NULL);
}

void kith_nat_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->nat->timer);
}

void kith_nat_on_period(struct kith_node *n)
{
	if (n->nat->result.outer.family != 0) {
		n->nat->result.is_marked = false;
		kith_addresses_publish(n);
	}
}

void kith_nat_restore(struct kith_node *n, const struct kith_nat_result *result)
{
	struct kith_nat *t = n->nat;

	t->may_be_settled = false;
	if (!t->is_on)
		return;
	t->result = *result;
	t->is_restored = true;
	kith_addresses_publish(n);
}

/* --- the witnesses --------------------------------------------------------------------------- */

static void enter(struct kith_node *n, enum kith_nat_state state, kith_us wait_us)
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

static kith_us ping_gap_us(const struct kith_nat *t)
{
	return kith_us_max(t->rtt_us, least_ping_gap_us);
}

/* The first wait lets the sync bring the records of both ends. */
static void test_next(struct kith_node *n)
{
	struct kith_nat *t = n->nat;

	t->pings = 0;
	t->is_repeated = false;
	t->test_began_at = n->now;
	if (t->witness_count > 0)
		enter(n, KITH_NAT_PINGING, ping_gap_us(t));
	else
		enter(n, KITH_NAT_IDLE, KITH_NEVER);
}

static struct kith_nat_witness *find_witness(struct kith_nat *t, const struct kith_mid *mid)
{
	for (struct kith_nat_witness *w = t->witnesses; w < t->witnesses + t->witness_count; w++)
		if (memcmp(&w->mid, mid, sizeof(*mid)) == 0)
			return w;
	return NULL;
}

/* Without a proof the mark stays, because a seed that has stopped cannot give one. */
static void dismiss(struct kith_node *n, struct kith_nat_witness *w)
{
	struct kith_nat *t = n->nat;

	if (w != NULL)
		*w = t->witnesses[--t->witness_count];
	if (w == t->witnesses)
		test_next(n);
	if (t->witness_count == 0 && t->is_proven && t->result.is_marked) {
		t->result.is_marked = false;
		kith_addresses_publish(n);
	}
}

/* A marked node has had no such member yet, or only those behind the same NAT. */
static bool is_settled(const struct kith_nat *t, kith_us at)
{
	return t->result.is_settled || (t->reached_at != KITH_NEVER && !t->result.is_marked &&
					(t->is_known || at - t->reached_at >= newcomer_us));
}

static bool is_outside(const struct kith_nat *t)
{
	return t->result.is_alone && t->result.outer.family != 0;
}

/* The result matters even without NAT, because the next run may meet a witness before a member. */
static void note_reached(struct kith_node *n)
{
	struct kith_nat *t = n->nat;

	kith_addresses_renew_result(t, kith_addresses_first_inner(t, 4));
	if (t->result.is_alone && kith_addresses_have_result(t)) {
		t->is_restored = false;
		return;
	}
	t->reached_at = kith_us_min(t->reached_at, n->now);
	t->result.is_settled = kith_addresses_have_result(t) && is_settled(t, n->now);
}

/* Each test makes both ends dial, so without the memory two seeds would test each other for ever. */
static void prove(struct kith_node *n, struct kith_nat_witness *w)
{
	struct kith_peer *p = w != NULL ? kith_peer_find(n, &w->mid) : NULL;

	if (p != NULL && !is_outside(n->nat))
		p->has_reached_inner = true;
	n->nat->is_proven |= w == NULL || w->seed.family != 0;
	dismiss(n, w);
}

/* Returns false if the node has no address of that family. */
static bool open_result(struct kith_node *n, const struct kith_addr *outer)
{
	struct kith_nat *t = n->nat;
	const struct kith_addr *inner = kith_addresses_first_inner(t, outer->family);

	if (!t->is_on || inner == NULL || n->own->is_over || !kith_addr_is_usable(outer) ||
	    kith_addr_is_loopback(outer))
		return false;
	kith_addresses_renew_result(t, inner);
	return true;
}

static void add_witness(struct kith_node *n, const struct kith_stream *s,
			const struct kith_nat_witness *next)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = find_witness(t, &next->mid);
	const struct kith_peer *p = kith_peer_find(n, &next->mid);
	const bool is_news = w == NULL || (t->result.outer.family != 0 &&
					   !kith_addr_eq(&w->outer, &next->outer));

	if (p != NULL && p->has_reached_inner && !is_outside(t) && !kith_mesh_is_partial(n)) {
		t->is_proven |= next->seed.family != 0;
		return;
	}
	if (w == NULL && t->witness_count < KITH_NAT_WITNESSES_MAX)
		w = &t->witnesses[t->witness_count++];
	else if (w == NULL || (w->seed.family != 0 && next->seed.family == 0))
		return;
	*w = *next;
	t->rtt_us = kith_us_max(t->state == KITH_NAT_IDLE ? 0 : t->rtt_us,
				(s->opened - s->created_at) / 3);
	/* A branch meets its other hubs later, and they would find the same closed port. */
	if (t->state == KITH_NAT_IDLE ||
	    (t->state == KITH_NAT_RESTING && is_news &&
	     (!kith_mesh_is_partial(n) || t->result.outer.family != 0)))
		test_next(n);
}

/* --- the test -------------------------------------------------------------------------------- */

static void set_outer(struct kith_node *n, struct kith_addr outer, bool is_alone)
{
	struct kith_nat *t = n->nat;

	t->result.outer = outer;
	t->result.is_alone = is_alone;
	t->is_restored = false;
	if (is_alone || (outer.family != 0 && kith_mesh_is_partial(n))) {
		t->result.is_marked = false;
		t->witness_count = 0;
		t->rest_us = 0;
		test_next(n);
	}
	kith_addresses_publish(n);
}

/* Each test costs a sync, and in a partial mesh a second failure is rarely due to loss. */
static kith_us least_rest_us(const struct kith_node *n)
{
	if (!kith_mesh_is_partial(n) || n->nat->rest_us == 0)
		return first_rest_us;
	return kith_mesh_is_metered(n, n->own->peer) ? partial_rest_us : 120 * KITH_SECOND;
}

static void rest(struct kith_node *n)
{
	struct kith_nat *t = n->nat;
	const struct kith_nat_witness first = t->witnesses[0];

	if (t->witness_count == 0) {
		enter(n, KITH_NAT_IDLE, KITH_NEVER);
		return;
	}
	memmove(t->witnesses, t->witnesses + 1, (t->witness_count - 1U) * sizeof(first));
	t->witnesses[t->witness_count - 1] = first;
	t->rest_us = kith_us_min(kith_us_max(REST_GROWTH * t->rest_us, least_rest_us(n)),
				 kith_mesh_is_partial(n) ? partial_rest_us : full_rest_us);
	enter(n, KITH_NAT_RESTING, kith_timer_jittered(n, t->rest_us));
}

/* The witness has called back in vain, or has reached only an address that the node cannot take. */
static void fail(struct kith_node *n)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_result *r = &t->result;

	if (t->witnesses[0].seed.family == 0) {
		dismiss(n, t->witnesses);
		return;
	}
	/* is_alone stays, or a lost call-back would let the node settle at its inner address. */
	if (r->is_alone || (t->is_restored && !kith_join_is_seed_address(n, &r->outer)))
		r->outer = (struct kith_addr){0};
	r->is_marked |=
		kith_mesh_is_partial(n) ? r->outer.family == 0 : !is_settled(t, t->test_began_at);
	kith_addresses_publish(n);
	rest(n);
}

/* The stream's own deadline ends the state. */
static void dial(struct kith_node *n, enum kith_nat_state state, const struct kith_addr *to)
{
	enter(n, state, KITH_NEVER);
	n->nat->stream = kith_stream_dial(n, to, KITH_STREAM_FOR_NAT, NULL, 0);
	if (n->nat->stream == 0)
		rest(n);
}

static void check(struct kith_node *n, const struct kith_addr *candidate)
{
	n->nat->candidate = *candidate;
	n->nat->checks = 0;
	dial(n, KITH_NAT_CHECKING, candidate);
}

static void ping_witnesses(struct kith_node *n)
{
	for (uint8_t i = 0; i < n->nat->witness_count; i++) {
		struct kith_peer *p = kith_peer_find(n, &n->nat->witnesses[i].mid);

		if (p != NULL)
			kith_packet_send_ping(n, p);
	}
}

static void ask(struct kith_node *n)
{
	struct kith_nat_witness *w = n->nat->witnesses;
	const struct kith_peer *p = kith_peer_find(n, &w->mid);

	if (!n->partners->is_joined)
		enter(n, n->nat->state, n->timing.period);
	else if (p == NULL || p->status == KITH_STATUS_LEFT ||
		 (w->seed.family != 0 && !kith_join_is_seed_address(n, &w->seed)))
		dismiss(n, w);
	else
		dial(n, KITH_NAT_ASKING,
		     w->seed.family != 0 ? &w->seed : &p->record->body.addrs[p->addr_index]);
}

/* Neighbours could not follow to an address that does not lead back into their network. A caller is
 * no seed, so its word alone is not enough either. */
static void weigh_candidate(struct kith_node *n)
{
	struct kith_nat *t = n->nat;
	const bool is_of_seed = t->witnesses[0].seed.family != 0;

	if (is_of_seed && (t->result.is_alone || kith_mesh_is_partial(n))) {
		set_outer(n, t->candidate, t->result.is_alone);
	} else if (t->may_be_settled || is_settled(t, t->test_began_at)) {
		if (is_of_seed)
			set_outer(n, t->candidate, false); /* for a later partial mesh */
		fail(n);
	} else if (!t->is_repeated) {
		t->is_repeated = true; /* at 10 % loss, one call in 30 loses both its SYNs */
		ask(n);
	} else if (is_of_seed && t->reached_at == KITH_NEVER) {
		set_outer(n, t->candidate, true);
	} else {
		check(n, &t->candidate);
	}
}

void kith_nat_on_timer(struct kith_node *n, void *)
{
	struct kith_nat *t = n->nat;
	const bool is_full = !kith_mesh_is_partial(n);

	if (n->own->is_over)
		return;
	if (t->state == KITH_NAT_RESTING)
		t->test_began_at = n->now;
	if (t->state == KITH_NAT_PINGING && is_full && t->pings++ < PINGS) {
		ping_witnesses(n);
		enter(n, KITH_NAT_PINGING, ping_gap_us(t));
	} else if (t->state == KITH_NAT_PINGING || t->state == KITH_NAT_RESTING) {
		ask(n);
	} else if (is_full && t->witnesses[0].has_acked) {
		prove(n, t->witnesses);
	} else if (t->state == KITH_NAT_CALLED) {
		weigh_candidate(n);
	} else {
		fail(n);
	}
}

/* Silence is evidence only now: a witness that has called one address has called them all. */
static void await_inner_call(struct kith_node *n, const struct kith_addr *outer)
{
	struct kith_nat *t = n->nat;

	t->candidate = *outer;
	t->finder = t->witnesses[0].mid;
	enter(n, KITH_NAT_CALLED, kith_mesh_is_partial(n) ? 0 : second_syn_us + 2 * t->rtt_us);
}

static void on_asked(struct kith_node *n, const struct kith_stream *s, enum kith_seed_result result)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = t->witnesses;
	const struct kith_peer *p = kith_peer_find(n, &w->mid);
	const bool is_seed = w->seed.family != 0;

	if (result != KITH_SEED_JOINED && is_seed)
		rest(n);
	else if (result != KITH_SEED_JOINED && p != NULL && kith_peer_lists(p, &s->addr) < 0)
		test_next(n); /* the caller has just taken its own outer address */
	else if (result != KITH_SEED_JOINED || memcmp(&s->peer, &w->mid, sizeof(w->mid)) != 0)
		dismiss(n, w); /* a load balancer has chosen another seed, which is a witness now */
	else
		enter(n, KITH_NAT_ASKING, KITH_HANDSHAKE_TIME + 4 * t->rtt_us);
}

/* Without hairpin NAT the dial fails. Only the first hub then believes its caller, and only about
 * the address of one of its seeds. */
static void on_checked(struct kith_node *n, enum kith_seed_result result)
{
	struct kith_nat *t = n->nat;
	const bool is_first_hub = !t->has_met_seed && kith_join_is_seed_address(n, &t->candidate) &&
				  t->reached_at == KITH_NEVER &&
				  !kith_addresses_is_taken(n, &t->candidate);
	const bool has_it = kith_addr_eq(&t->candidate, &t->result.outer);
	const bool is_full = !kith_mesh_is_partial(n);
	const bool keeps_it = has_it && (t->result.is_alone || !is_full);
	const bool is_own =
		result == KITH_SEED_SELF ||
		(is_first_hub && (result == KITH_SEED_TIMEOUT || result == KITH_SEED_REFUSED));

	if (result == KITH_SEED_TIMEOUT && (has_it || !is_first_hub) && ++t->checks < CHECKS)
		dial(n, KITH_NAT_CHECKING, &t->candidate);
	else if (!keeps_it && is_own)
		set_outer(n, t->candidate, is_full);
	else if (!keeps_it && t->witness_count > 0 && is_full)
		fail(n);
	else
		rest(n);
}

/* --- the inputs ------------------------------------------------------------------------------ */

void kith_nat_set_inner(struct kith_node *n, const struct kith_addr *addrs, size_t count)
{
	struct kith_nat *t = n->nat;
	bool has_moved = false;

	for (uint8_t i = 0; i < t->inner_count; i++)
		has_moved |=
			t->inner[i].port != 0 && !kith_addr_is_among(&t->inner[i], addrs, count);
	memcpy(t->inner, addrs, count * sizeof(*addrs));
	t->inner_count = (uint8_t)count;
	if (has_moved && !kith_addresses_have_result(t)) {
		t->is_known = t->is_proven = false;
		t->reached_at = KITH_NEVER;
		t->witness_count = 0;
		t->rest_us = 0;
		for (uint32_t i = 0; i < n->peers->count; i++)
			kith_ring_at(n, i)->has_reached_inner = false;
		test_next(n);
	}
	kith_addresses_publish(n);
}

/* A newcomer signs the mark at once, so that its services never travel without it. */
void kith_nat_on_seen(struct kith_node *n, const struct kith_stream *s, struct kith_addr seen)
{
	struct kith_nat *t = n->nat;
	const struct kith_addr *inner = kith_addresses_first_inner(t, seen.family);
	const bool is_full = !kith_mesh_is_partial(n);

	if (inner == NULL || s->local.family == 0 || !kith_join_is_seed_address(n, &s->addr))
		return;
	if (kith_addr_same_host(&seen, &s->local)) {
		const struct kith_nat_witness w = {s->peer, s->addr, kith_addresses_outer(n),
						   false};

		if (is_full && t->is_restored && t->result.is_alone && w.outer.family != 0)
			add_witness(n, s, &w); /* the outer address may have gone with the NAT */
		return;
	}
	seen.port = inner->port;
	if (kith_addr_is_among(&seen, t->inner, t->inner_count) || !open_result(n, &seen) ||
	    (kith_addr_same_host(&seen, &t->result.outer) && (!is_full || t->result.is_alone)) ||
	    (is_full && t->result.is_settled && !t->result.is_marked && t->is_proven))
		return;
	add_witness(n, s, &(struct kith_nat_witness){s->peer, s->addr, seen, false});
	if (is_full ? !t->is_known && !t->is_proven && t->reached_at >= s->created_at &&
			      !t->result.is_alone && !t->result.is_settled
		    : t->result.outer.family == 0) {
		t->result.is_marked = true;
		kith_addresses_publish(n);
	}
}

/* In a partial mesh acks prove nothing, but a call from the internet to a private address does. */
static bool needs_address(const struct kith_node *n, const struct kith_stream *s)
{
	const struct kith_addr *inner = kith_addresses_first_inner(n->nat, s->addr.family);

	if (!kith_mesh_is_partial(n))
		return n->nat->reached_at == KITH_NEVER &&
		       (!n->nat->result.is_alone || n->nat->is_restored);
	return kith_addresses_outer(n).family == 0 && inner != NULL &&
	       kith_addr_is_private4(inner) && !kith_addr_is_private4(&s->addr);
}

/* Any member can name any address here, so a node with seeds considers only theirs. */
static void on_dialled(struct kith_node *n, const struct kith_stream *s, const struct kith_addr *at)
{
	struct kith_nat *t = n->nat;
	const bool is_full = !kith_mesh_is_partial(n);
	const bool is_founder = n->join->seed_count == 0 && needs_address(n, s);

	if (!(kith_join_is_seed_address(n, at) || is_founder) ||
	    kith_peer_lists(n->own->peer, at) >= 0 || !open_result(n, at))
		return;
	if (is_full && !is_settled(t, n->now))
		add_witness(n, s, &(struct kith_nat_witness){.mid = s->peer, .outer = *at});
	else if (!is_full && (t->state == KITH_NAT_IDLE || t->state == KITH_NAT_RESTING))
		check(n, at);
}

void kith_nat_on_found(struct kith_node *n, const struct kith_stream *s, struct kith_addr found,
		       bool is_call_back)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = find_witness(t, &s->peer);

	if (!t->is_on)
		return;
	if (!kith_addr_is_among(&found, t->inner, t->inner_count)) {
		if (!is_call_back)
			on_dialled(n, s, &found);
		else if (w == t->witnesses && kith_addr_eq(&found, &w->outer) &&
			 (t->state == KITH_NAT_ASKING || t->state == KITH_NAT_RESTING))
			await_inner_call(n, &found);
	} else if (!kith_mesh_is_partial(n)) {
		if (is_outside(t) && memcmp(&t->finder, &s->peer, sizeof(s->peer)) == 0)
			set_outer(n, t->result.outer, false); /* loss has delayed this call-back */
		note_reached(n);
		if (w != NULL && !is_outside(t))
			prove(n, w);
	}
}

/* A seed whose mesh has just become partial sends its acks to the source address. So after a failed
 * test, an ack counts only once a sync has shown that the mesh is still full. */
void kith_nat_on_ack(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = find_witness(t, &p->record->mid);

	if (kith_mesh_is_partial(n))
		return;
	note_reached(n);
	if (w == NULL)
		return;
	w->has_acked = true;
	if (t->rest_us == 0)
		prove(n, w);
	else if (t->state == KITH_NAT_RESTING && w == t->witnesses)
		enter(n, KITH_NAT_RESTING, 0);
}

/* A floating address may have moved to that member. Only a connection can tell. */
void kith_nat_on_record(struct kith_node *n, const struct kith_member_fact *record)
{
	const struct kith_nat *t = n->nat;
	const struct kith_member_body *body = &record->body;

	if (t->result.outer.family != 0 && body->state == KITH_MEMBER_ALIVE &&
	    (t->state == KITH_NAT_IDLE || t->state == KITH_NAT_RESTING) &&
	    kith_addr_is_among(&t->result.outer, body->addrs, body->addr_count) &&
	    kith_addr_is_among(&t->result.outer, n->own->body.addrs, n->own->body.addr_count))
		check(n, &t->result.outer);
}

static void on_seed_end(struct kith_node *n, const struct kith_stream *s,
			enum kith_seed_result result)
{
	struct kith_nat *t = n->nat;

	t->has_met_seed |= result == KITH_SEED_JOINED;
	if (result == KITH_SEED_JOINED && find_witness(t, &s->peer) == NULL)
		prove(n, NULL);
	else if (t->state == KITH_NAT_PINGING && t->pings == 0)
		enter(n, KITH_NAT_PINGING, 0);
	/* A hub that has a seed's address already is probably behind a load balancer too. */
	if (result == KITH_SEED_SELF && s->local.family != 0 &&
	    !kith_addr_same_host(&s->addr, &s->local) && !kith_addresses_have_seed(n) &&
	    open_result(n, &s->addr) && !t->result.is_alone)
		set_outer(n, s->addr, false);
}

/* The address leads to another member. A seed's last result would still make this node a hub. */
static void give_up_outer(struct kith_node *n, const struct kith_stream *s)
{
	set_outer(n, (struct kith_addr){0}, false);
	if (s->purpose != KITH_STREAM_FOR_SEED && kith_join_is_seed_address(n, &s->addr))
		(void)kith_join_add(n, &s->addr, 1);
}

void kith_nat_on_end(struct kith_node *n, const struct kith_stream *s, enum kith_seed_result result)
{
	struct kith_nat *t = n->nat;

	if (!t->is_on || s->purpose == KITH_STREAM_FOR_PEER || n->own->is_over)
		return;
	if (s->is_proven && s->purpose != KITH_STREAM_FOR_RIVAL &&
	    kith_addr_eq(&s->addr, &t->result.outer))
		give_up_outer(n, s);
	if (s->id == t->stream && t->state == KITH_NAT_ASKING)
		on_asked(n, s, result);
	else if (s->id == t->stream)
		on_checked(n, result);
	else if (s->purpose == KITH_STREAM_FOR_SEED && kith_join_is_seed_address(n, &s->addr))
		on_seed_end(n, s, result);
}

bool kith_nat_asks(const struct kith_node *n, const struct kith_stream *s)
{
	return s->id == n->nat->stream && n->nat->state == KITH_NAT_ASKING;
}
