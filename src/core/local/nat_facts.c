/* SPDX-License-Identifier: ISC */
/* Notes observations and doubts with their times. */
#include "base/addr.h"
#include "core/local/nat_in.h"
#include "core/local/own.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/runtime/state.h"

static const kith_us least_review_gap_us = 8 * KITH_SECOND;

void kith_nat_note(const struct kith_node *n, kith_us *at)
{
	*at = kith_us_min(*at, n->now);
}

void kith_nat_end_case(struct kith_nat_facts *f)
{
	f->seen_at = f->aside_at = f->missed_at = f->bypassed_at = f->looped_at = KITH_NEVER;
}

void kith_nat_forget(struct kith_nat_facts *f)
{
	*f = (struct kith_nat_facts){.found_at = KITH_NEVER,
				     .denied_at = KITH_NEVER,
				     .reached_at = KITH_NEVER,
				     .proven_at = KITH_NEVER};
	kith_nat_end_case(f);
}

/* NULL changes nothing. */
static void renew(struct kith_nat *t, const struct kith_addr *inner)
{
	if (inner == NULL || kith_addresses_have_facts(t))
		return;
	if (t->facts.inner_digest != 0)
		kith_nat_forget(&t->facts);
	t->facts.inner_digest = kith_addresses_digest(inner);
}

bool kith_nat_open_facts(struct kith_node *n, const struct kith_addr *outer)
{
	const struct kith_addr *inner = kith_addresses_first_inner(n->nat, outer->family);

	if (!n->nat->is_on || inner == NULL || n->own->is_over || !kith_addr_is_usable(outer) ||
	    kith_addr_is_loopback(outer))
		return false;
	renew(n->nat, inner);
	return true;
}

/* The facts matter even without NAT, because the next run may meet a witness before a member. */
void kith_nat_note_reached(struct kith_node *n)
{
	renew(n->nat, kith_addresses_first_inner(n->nat, 4));
	if (n->nat->facts.reached_at != KITH_NEVER)
		return;
	n->nat->facts.reached_at = n->now;
	kith_addresses_publish(n);
}

bool kith_nat_is_outside(const struct kith_node *n)
{
	return n->nat->facts.outer.family != 0 && kith_addresses_result(n).is_advertised;
}

void kith_nat_forget_callers(struct kith_node *n)
{
	for (uint32_t i = 0; i < n->peers->count; i++)
		kith_ring_at(n, i)->has_reached_inner = false;
}

/* A marked or replaced inner address had a case against it, which goes on. */
void kith_nat_restore(struct kith_node *n, const struct kith_nat_result *r)
{
	struct kith_nat_facts *f = &n->nat->facts;

	kith_nat_forget(f);
	if (!n->nat->is_on)
		return;
	f->inner_digest = r->inner_digest;
	f->outer = r->outer;
	f->past = r->has_returned ? KITH_NAT_RETURNED
		  : r->is_settled ? KITH_NAT_SETTLED
				  : KITH_NAT_NEW;
	f->bypassed_at = r->is_alone && !r->has_returned ? n->now : KITH_NEVER;
	f->seen_at = f->missed_at = r->is_marked ? n->now : f->bypassed_at;
	f->aside_at = r->has_other_family ? f->bypassed_at : KITH_NEVER;
	kith_addresses_publish(n);
}

bool kith_nat_doubt(const struct kith_node *n, struct kith_nat_doubt *d, kith_us life_us)
{
	const bool is_new = n->now >= d->until;

	if (is_new)
		d->since = d->review_at = n->now;
	d->at = n->now;
	d->until = n->now + life_us;
	return is_new;
}

bool kith_nat_take_review(struct kith_node *n, struct kith_nat_doubt *d, kith_us longest_gap_us)
{
	const kith_us gap_us = kith_us_max((n->now - d->since) / 2, least_review_gap_us);

	if (n->now >= d->until || n->now < d->review_at)
		return false;
	d->reviewed_at = n->now;
	d->review_at = n->now + kith_timer_jittered(n, kith_us_min(gap_us, longest_gap_us));
	return true;
}

bool kith_nat_take_new_review(struct kith_node *n, struct kith_nat_doubt *d, kith_us longest_gap_us)
{
	return d->at >= d->reviewed_at && kith_nat_take_review(n, d, longest_gap_us);
}
