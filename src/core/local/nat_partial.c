/* SPDX-License-Identifier: ISC */
/*
 * The outer address in a partial mesh. It is added to the inner ones, and each member's greetings
 * choose among them, so one call-back is enough. An ack goes to the source address, and proves nothing.
 *
 *	a seed sees a foreign address -> ASKING -> CALLED: the address is added; else RESTING
 *	a caller has dialled a seed's address -> CHECKING: it is added if it leads back
 *	an ack names another source address, or an expired one again -> a review
 */
#include "base/addr.h"
#include "core/local/join.h"
#include "core/local/nat_in.h"
#include "core/local/own.h"
#include "core/mesh/mesh.h"

static const kith_us doubt_life_us = 60 * KITH_SECOND;
/* Behind a NAT with several public addresses, the doubt never ends. */
static const kith_us review_gap_us = 600 * KITH_SECOND, metered_gap_us = 3600 * KITH_SECOND;

/* With two ways out, the seeds would overrule each other for ever. A branch meets its other hubs
 * later, and they would find the same closed port, so they end no rest. */
static void on_seen(struct kith_node *n, const struct kith_stream *s, const struct kith_addr *seen)
{
	const struct kith_addr *finder = &n->nat->finder.seed;

	/* The expired address is back, so the failed tests of another one no longer count. */
	if (s->id == n->nat->review_stream && kith_addr_eq(seen, &n->nat->facts.outer))
		kith_nat_dismiss_all(n);
	if (!kith_nat_is_outside(n) || !kith_join_is_seed_address(n, finder) ||
	    kith_addr_eq(&s->addr, finder))
		kith_nat_add_witness(
			n, s, (struct kith_nat_witness){s->peer, s->addr, .outer = *seen}, false);
}

/* A call from the internet to a private address has passed a NAT. */
static bool needs_address(const struct kith_node *n, const struct kith_stream *s)
{
	const struct kith_addr *inner = kith_addresses_first_inner(n->nat, s->addr.family);

	return !kith_nat_is_outside(n) && inner != NULL && kith_addr_is_private4(inner) &&
	       !kith_addr_is_private4(&s->addr);
}

static void on_dialled(struct kith_node *n, const struct kith_stream *, const struct kith_addr *at)
{
	if (n->nat->state == KITH_NAT_IDLE || n->nat->state == KITH_NAT_RESTING)
		kith_nat_check(n, at);
}

static void on_checked(struct kith_node *n, const struct kith_addr *at, bool is_own)
{
	if (!is_own ||
	    !kith_nat_note_outer(n, (struct kith_nat_witness){.seed = *at, .outer = *at}))
		kith_nat_rest(n);
}

/* A hub keeps its seed address, whichever way its own connections leave. */
static void on_timer(struct kith_node *n)
{
	struct kith_nat *t = n->nat;
	const bool is_of_seed = t->witnesses[0].seed.family != 0;

	if (t->state == KITH_NAT_PINGING || t->state == KITH_NAT_RESTING) {
		kith_nat_ask(n);
		return;
	}
	if (is_of_seed && t->state == KITH_NAT_CALLED && kith_nat_note_outer(n, t->witnesses[0]))
		return;
	if (is_of_seed && !kith_join_is_seed_address(n, &t->facts.outer))
		kith_nat_note(n, &t->facts.denied_at);
	kith_nat_fail(n);
}

/* Any member may claim a source, so it only starts a review. */
void kith_nat_on_source(struct kith_node *n, struct kith_addr source)
{
	struct kith_nat *t = n->nat;

	if (kith_mesh_is_partial(n) && source.family == t->facts.outer.family &&
	    kith_addr_same_host(&source, &t->facts.outer) != kith_nat_is_outside(n))
		(void)kith_nat_doubt(n, &t->gossip_doubt, doubt_life_us);
}

static void on_period(struct kith_node *n)
{
	const kith_us gap_us =
		kith_mesh_is_metered(n, n->own->peer) ? metered_gap_us : review_gap_us;

	kith_addresses_publish(n); /* the mesh may just have been full, or the address may expire */
	if (n->nat->state == (kith_nat_is_outside(n) ? KITH_NAT_IDLE : KITH_NAT_RESTING) &&
	    kith_nat_take_new_review(n, &n->nat->gossip_doubt, gap_us))
		kith_nat_sync_with_seed(n);
}

const struct kith_nat_path kith_nat_partial = {on_seen,	   needs_address, on_dialled,
					       on_checked, on_timer,	  on_period};
