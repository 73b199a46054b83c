/* SPDX-License-Identifier: ISC */
#include "core/members/flap.h"

#include "core/members/isolation.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"

/* What is left of it now: exact at each half-life, and a straight line between two of them. */
static uint32_t penalty(const struct kith_flap *f, kith_us now)
{
	const kith_us passed = kith_us_elapsed(f->at, now), lives = passed / KITH_FLAP_HALF_LIFE;
	const uint32_t left = lives < 32 ? f->penalty >> lives : 0;

	return left - (uint32_t)(left * (passed % KITH_FLAP_HALF_LIFE) / (2 * KITH_FLAP_HALF_LIFE));
}

/* Returns the length of the last quarantine, or 0 if that no longer counts. */
static kith_us last_length(const struct kith_flap *f, kith_us now)
{
	return kith_us_elapsed(f->quarantined_at, now) < KITH_QUARANTINE_MEMORY ? f->length_us : 0;
}

void kith_flap_failed(struct kith_node *n, struct kith_peer *p)
{
	if (kith_ledger(n, p) == NULL)
		return;
	p->ledger->flap.failed_at = n->now;
	p->ledger->flap.failed_epoch = p->record->epoch;
}

/* Returns whether p failed and returned together with the member that returned before it. That member
 * could not know of p, so it gets its penalty back. A process that restarted has no such excuse. */
static bool shares_outage(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_flap_return *last = &n->ledgers->last_return;
	const struct kith_peer *other = kith_peer_find(n, &last->mid);
	const kith_us together_us = KITH_FLAP_TOGETHER_PERIODS * n->timing.period;
	const kith_us failed_at = p->ledger->flap.failed_at;
	const bool is_shared = other != NULL && other != p && n->now - last->at < together_us &&
			       failed_at > last->failed_at - together_us &&
			       failed_at < kith_us_min(last->failed_at + together_us, last->at);

	if (p->ledger->flap.failed_epoch != p->record->epoch)
		return false;
	if (is_shared && !last->is_shared && other->ledger != NULL &&
	    other->ledger->flap.at == last->at && other->ledger->flap.penalty >= KITH_FLAP_RETURN) {
		other->ledger->flap.penalty -= KITH_FLAP_RETURN;
		if (kith_flap_is_quarantined(other)) { /* by that very return */
			kith_timer_set(n, &other->ledger->flap.release, n->now);
			other->ledger->flap.length_us /= 2; /* so that the next one is no longer */
		}
	}
	*last = (struct kith_flap_return){p->record->mid, failed_at, n->now, is_shared};
	return is_shared;
}

void kith_flap_returned(struct kith_node *n, struct kith_peer *p)
{
	struct kith_ledger *l = kith_ledger(n, p);
	struct kith_flap *f;
	bool is_shared;

	if (l == NULL || kith_mass_failure_is_recent(n)) /* the network was at fault */
		return;
	/* A sleeper also loses its network often, and each time its peers seem to fail. */
	if (kith_peer_may_sleep(p) || kith_member_body_absence(&n->own->body) == KITH_ABSENCE_MODE_SLEEP)
		return;
	f = &l->flap;
	is_shared = shares_outage(n, p);
	if (!kith_timer_is_set(&f->release)) {
		if (is_shared)
			return;
		f->penalty = penalty(f, n->now) + KITH_FLAP_RETURN;
		f->at = n->now;
		if (f->penalty <= KITH_FLAP_QUARANTINE)
			return;
		f->length_us = kith_us_min(kith_us_max(2 * last_length(f, n->now), KITH_QUARANTINE_FIRST),
					   KITH_QUARANTINE_MAX);
		KITH_COUNT(n, quarantines);
		n->ledgers->quarantined++;
		kith_trace(n, "quarantine", p, NULL);
	}
	f->quarantined_at = n->now;
	kith_timer_set(n, &f->release, kith_us_add(n->now, f->length_us));
}

bool kith_flap_is_quarantined(const struct kith_peer *p)
{
	return p->ledger != NULL && kith_timer_is_set(&p->ledger->flap.release);
}

kith_us kith_flap_released_at(const struct kith_peer *p)
{
	return kith_flap_is_quarantined(p) ? p->ledger->flap.release.heap.at : KITH_NEVER;
}

void kith_flap_on_release(struct kith_node *n, void *owner)
{
	struct kith_peer *p = owner;
	struct kith_flap *f = &p->ledger->flap;

	f->penalty = 0;
	kith_timer_stop(n, &f->release);
	n->ledgers->quarantined--;
	kith_peer_changed(n, p);
	kith_trace(n, "release", p, NULL);
	kith_peer_released(n, p);
}

void kith_flap_release(struct kith_node *n, struct kith_peer *p)
{
	p->ledger->flap.length_us = 0;
	kith_flap_on_release(n, p);
}

bool kith_flap_is_calm(const struct kith_node *n, const struct kith_flap *f)
{
	return !kith_timer_is_set(&f->release) && penalty(f, n->now) < KITH_FLAP_RETURN / 8 &&
	       last_length(f, n->now) == 0;
}
