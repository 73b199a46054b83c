/* SPDX-License-Identifier: ISC */
/*
 * The outer address in a full mesh. It replaces the inner ones, so the test must show that those fail.
 * A foreign address alone does not: public seeds inside one cloud see one too, and so do masqueraded pods.
 *
 *	state		waits for					then
 *	PINGING		an ack, which goes to the inner address		IDLE; else ASKING
 *	ASKING		a call-back to the outer address		CALLED; else RESTING
 *	CALLED		a late call-back to the inner address		IDLE; else CHECKING
 *	CHECKING	its own dial to the outer address		IDLE; else RESTING
 *
 * Each ack renews the outer address; without acks, the node reviews it. If members cannot connect to
 * its services there, it surveys them, and returns inside once all have reached the inner address.
 */
#include "base/addr.h"
#include "core/local/join.h"
#include "core/local/nat_in.h"
#include "core/local/partner.h"
#include "core/members/ring.h"
#include "core/mesh/mesh.h"
#include "core/transport/packet.h"
#include <string.h>

enum { PINGS = 3, FRESH_PERIODS = 10 };
enum { BYPASSES = 2 }; /* at 10 % loss, one call in 30 loses both its SYNs */

static const kith_us review_gap_us = 60 * KITH_SECOND, survey_gap_us = 300 * KITH_SECOND;
static const kith_us service_doubt_us =
	900 * KITH_SECOND; /* outlasts the gaps between port tests */

static bool is_fresh(const struct kith_node *n)
{
	const kith_us found_at = n->nat->facts.found_at;

	return found_at != KITH_NEVER && n->now - found_at < FRESH_PERIODS * n->timing.period;
}

static bool is_finder(const struct kith_nat *t, const struct kith_mid *mid)
{
	return memcmp(&t->finder.mid, mid, sizeof(*mid)) == 0;
}

/* Contact in one family proves nothing about the other. Without a sign, NAT concerns IPv4. */
static bool concerns(const struct kith_nat *t, uint8_t family)
{
	if (t->witness_count > 0)
		return family == t->witnesses[0].outer.family;
	if (t->facts.outer.family != 0)
		return family == t->facts.outer.family;
	return family == 4 || kith_addresses_first_inner(t, 4) == NULL;
}

static void note_aside(struct kith_node *n, const struct kith_nat_witness *w)
{
	if (w == NULL || n->nat->facts.aside_at != KITH_NEVER)
		return;
	n->nat->facts.aside_at = n->now;
	kith_addresses_publish(n);
}

/* --- the test -------------------------------------------------------------------------------- */

/* The tunnel of a node that has returned may have failed since the member's last call. */
static void add_witness(struct kith_node *n, const struct kith_stream *s, struct kith_nat_witness w)
{
	const struct kith_peer *p = kith_peer_find(n, &w.mid);

	if (p == NULL || !p->has_reached_inner || kith_nat_is_outside(n) ||
	    n->nat->facts.past == KITH_NAT_RETURNED)
		kith_nat_add_witness(n, s, w, kith_nat_find_witness(n->nat, &w.mid) == NULL);
	else if (w.seed.family != 0)
		kith_nat_prove(n, NULL);
}

static void on_seen(struct kith_node *n, const struct kith_stream *s, const struct kith_addr *seen)
{
	if (!kith_addresses_result(n).is_settled || n->nat->facts.proven_at == KITH_NEVER)
		add_witness(n, s, (struct kith_nat_witness){s->peer, s->addr, .outer = *seen});
}

/* A seed has seen no NAT, so the outer address may have gone with it. A seed in the node's own network
 * never sees one, and would miss the outer address in any outage of the internet. */
void kith_nat_full_on_plain(struct kith_node *n, const struct kith_stream *s)
{
	const struct kith_nat *t = n->nat;

	if (kith_nat_is_outside(n) && !is_fresh(n) && s->addr.family == t->facts.outer.family &&
	    (t->facts.found_at == KITH_NEVER || is_finder(t, &s->peer)))
		add_witness(n, s,
			    (struct kith_nat_witness){s->peer, s->addr, .outer = t->facts.outer});
}

static bool needs_address(const struct kith_node *n, const struct kith_stream *)
{
	const struct kith_nat_facts *f = &n->nat->facts;

	if (kith_nat_is_outside(n))
		return !is_fresh(n);
	return f->reached_at == KITH_NEVER || f->past == KITH_NAT_RETURNED ||
	       (f->inner_digest != 0 && !kith_addresses_have_facts(n->nat));
}

static void on_dialled(struct kith_node *n, const struct kith_stream *s, const struct kith_addr *at)
{
	if (!kith_addresses_result(n).is_settled)
		add_witness(n, s, (struct kith_nat_witness){.mid = s->peer, .outer = *at});
}

/* The witness has reached only the outer address. A caller is no seed, so its word is no fact. */
static void on_bypassed(struct kith_node *n)
{
	const struct kith_nat_result r = kith_addresses_result(n);
	const bool stays_inside = r.is_settled || n->nat->facts.past == KITH_NAT_ANSWERED;
	struct kith_nat_witness *w = n->nat->witnesses;

	w->bypasses += w->bypasses < BYPASSES;
	if (w->seed.family != 0 && w->bypasses == BYPASSES)
		kith_nat_note(n, &n->nat->facts.bypassed_at);
	if (w->seed.family != 0 && (w->bypasses == BYPASSES || stays_inside || r.is_alone) &&
	    kith_nat_note_outer(n, *w))
		return;
	if (stays_inside)
		kith_nat_fail(n);
	else if (w->bypasses < BYPASSES)
		kith_nat_ask(n);
	else
		kith_nat_check(n, &w->outer);
}

/* A check is the last step of a test, or shows whether another member has taken the address. */
static void on_checked(struct kith_node *n, const struct kith_addr *at, bool is_own)
{
	struct kith_nat *t = n->nat;
	const struct kith_nat_witness *w = t->witnesses;

	if (t->witness_count == 0 || w->bypasses < BYPASSES || !kith_addr_eq(at, &w->outer)) {
		kith_nat_rest(n);
		return;
	}
	if (is_own) {
		kith_nat_note(n, &t->facts.seen_at);
		kith_nat_note(n, &t->facts.bypassed_at);
		kith_nat_note(n, &t->facts.looped_at);
	}
	if (!is_own || !kith_nat_note_outer(n, *w))
		kith_nat_fail(n);
}

static void ping_witnesses(struct kith_node *n)
{
	for (uint8_t i = 0; i < n->nat->witness_count; i++) {
		struct kith_peer *p = kith_peer_find(n, &n->nat->witnesses[i].mid);

		if (p != NULL)
			kith_packet_send_ping(n, p);
	}
}

static void on_timer(struct kith_node *n)
{
	struct kith_nat *t = n->nat;

	if (t->state == KITH_NAT_PINGING && t->pings++ < PINGS) {
		ping_witnesses(n);
		kith_nat_enter(n, KITH_NAT_PINGING, kith_nat_ping_gap_us(t));
	} else if (t->state == KITH_NAT_PINGING || t->state == KITH_NAT_RESTING) {
		if (t->facts.past == KITH_NAT_RETURNED && t->witnesses[0].seed.family == 0 &&
		    n->partners->is_joined)
			kith_nat_sync_with_seed(n); /* no tunnel may lead to that member either */
		kith_nat_ask(n);
	} else if (t->witnesses[0].has_acked) {
		kith_nat_prove(n, t->witnesses);
	} else if (t->state == KITH_NAT_CALLED) {
		on_bypassed(n);
	} else {
		if (t->witnesses[0].seed.family != 0 && kith_nat_is_outside(n))
			kith_nat_note(n, &t->facts.denied_at);
		kith_nat_fail(n);
	}
}

/* A seed whose mesh has just become partial sends its acks to the source address. So after a failed
 * test, an ack counts only once a sync has shown that the mesh is still full. */
void kith_nat_on_ack(struct kith_node *n, const struct kith_peer *p, uint8_t family)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = kith_nat_find_witness(t, &p->record->mid);

	if (kith_mesh_is_partial(n))
		return;
	if (!concerns(t, family)) {
		note_aside(n, w);
		return;
	}
	if (kith_nat_is_outside(n))
		t->facts.found_at = n->now;
	else
		kith_nat_note_reached(n);
	if (w == NULL)
		return;
	w->has_acked = true;
	if (t->rest_us == 0)
		kith_nat_prove(n, w);
	else if (t->state == KITH_NAT_RESTING && w == t->witnesses)
		kith_nat_enter(n, KITH_NAT_RESTING, 0);
}

/* --- the way back ---------------------------------------------------------------------------- */

static bool has_ipv6_way(const struct kith_nat *t)
{
	return t->facts.aside_at != KITH_NEVER && kith_addresses_first_inner(t, 6) != NULL;
}

static bool lists_ipv6(const struct kith_member_body *body)
{
	for (uint8_t i = 0; i < body->addr_count; i++)
		if (body->addrs[i].family == 6)
			return true;
	return false;
}

/* Returns whether p may need the outer address. A failed member may only be cut off, and a seed that has
 * left may get a successor. The member under way must answer even if it has IPv6. */
static bool is_outsider(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mid *asked = &n->nat->service_doubt.member;

	return p != NULL && !p->is_self && !p->has_reached_inner &&
	       (p->status != KITH_STATUS_LEFT || kith_join_is_seed(n, p->record)) &&
	       (!has_ipv6_way(n->nat) || !lists_ipv6(&p->record->body) ||
		memcmp(asked, &p->record->mid, sizeof(*asked)) == 0);
}

/* Asks one member to call the inner address, and the same one until it has. Returns false if all have. */
static bool survey(struct kith_node *n)
{
	struct kith_nat *t = n->nat;
	struct kith_peer *p = kith_peer_find(n, &t->service_doubt.member);

	for (uint32_t i = 0; i < n->peers->count && !is_outsider(n, p); i++)
		p = kith_ring_at(n, i);
	if (!is_outsider(n, p))
		return false;
	t->service_doubt.member = p->record->mid;
	if (kith_peer_is_up(p))
		kith_packet_send_notice(n, p, KITH_MSG_CALL_INSIDE);
	return true;
}

/* With IPv6, distant members will miss the inner address again, and that must not move the node. */
static void return_inside(struct kith_nat *t)
{
	t->facts.past = has_ipv6_way(t) ? KITH_NAT_SETTLED : KITH_NAT_RETURNED;
	t->service_doubt.until = 0;
}

/* Returns whether the node goes back to its inner address. */
static bool on_call_while_outside(struct kith_node *n, struct kith_peer *p)
{
	struct kith_nat *t = n->nat;

	if (n->now >= t->service_doubt.until) /* loss has delayed the finder's call-back */
		return is_finder(t, &p->record->mid);
	if (p->has_reached_inner)
		return false;
	p->has_reached_inner = true;
	t->service_doubt.since = n->now; /* so that a lost request delays the survey only briefly */
	t->service_doubt.review_at = n->now + KITH_HANDSHAKE_TIME;
	if (survey(n))
		return false;
	return_inside(t);
	return true;
}

void kith_nat_full_on_inner_call(struct kith_node *n, const struct kith_mid *mid, uint8_t family)
{
	struct kith_nat *t = n->nat;
	struct kith_nat_witness *w = kith_nat_find_witness(t, mid);
	struct kith_peer *p = kith_peer_find(n, mid);

	if (!concerns(t, family)) {
		note_aside(n, w);
		return;
	}
	if (kith_nat_is_outside(n)) {
		if (p == NULL || !on_call_while_outside(n, p))
			return;
		kith_nat_end_case(&t->facts);
	}
	kith_nat_note_reached(n);
	if (w != NULL)
		kith_nat_prove(n, w);
	kith_addresses_publish(n);
}

/* Without IPv6, the node's own calls are no reason to leave an address that works for the others. */
void kith_nat_on_closed(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_nat *t = n->nat;

	if (kith_mesh_is_partial(n) || !kith_nat_is_outside(n) ||
	    (p->is_self && !has_ipv6_way(t)) ||
	    !kith_nat_doubt(n, &t->service_doubt, service_doubt_us))
		return;
	t->service_doubt.member = p->record->mid;
	kith_nat_forget_callers(n);
	if (!p->is_self || survey(n))
		return;
	return_inside(t);
	kith_addresses_publish(n);
}

/* The tunnel that has led the node back inside may have failed. */
void kith_nat_on_miss(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_nat *t = n->nat;

	if (t->facts.past != KITH_NAT_RETURNED || kith_mesh_is_partial(n) || kith_nat_is_outside(n))
		return;
	(void)kith_nat_doubt(n, &t->gossip_doubt, review_gap_us);
	t->gossip_doubt.member = p->record->mid;
}

/* The gap between reviews grows with the cluster, so that the load on the seeds does not. */
static void review_outside(struct kith_node *n)
{
	struct kith_nat *t = n->nat;

	if (!is_fresh(n) && kith_peers_up(n) > 1)
		(void)kith_nat_doubt(n, &t->gossip_doubt, review_gap_us);
	if (kith_nat_take_new_review(n, &t->gossip_doubt,
				     kith_us_max(review_gap_us, n->peers->count * KITH_SECOND)))
		kith_nat_sync_with_seed(n);
	if (kith_nat_take_review(n, &t->service_doubt, survey_gap_us) && !survey(n)) {
		/* The last outsider has left, and the calls of the others may be old. */
		kith_nat_forget_callers(n);
		(void)survey(n);
	}
}

/* The member that has missed a ping is a witness, so that mere loss costs only another ping. */
static void on_period(struct kith_node *n)
{
	struct kith_nat *t = n->nat;

	if (t->state != KITH_NAT_IDLE)
		return;
	if (kith_nat_is_outside(n))
		review_outside(n);
	else if (t->facts.past == KITH_NAT_RETURNED && kith_addresses_have_facts(t) &&
		 kith_nat_take_new_review(n, &t->gossip_doubt, review_gap_us))
		add_witness(
			n, NULL,
			(struct kith_nat_witness){t->gossip_doubt.member, .outer = t->facts.outer});
}

const struct kith_nat_path kith_nat_full = {on_seen,	needs_address, on_dialled,
					    on_checked, on_timer,      on_period};
