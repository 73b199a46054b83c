/* SPDX-License-Identifier: ISC */
#include "core/members/isolation.h"

#include "base/mem.h"
#include "core/members/census.h"
#include "core/members/peer.h"
#include "core/members/talk.h"
#include "core/runtime/clock.h"
#include "core/runtime/state.h"
#include "core/trust/trust.h"

#define DETECTION_US (30 * KITH_SECOND) /* a member still ran this long before its verdict */
/* The pause after a census, which walks all members. The end of a cut needs no census. */
#define PAUSE_PER_MEMBER_US ((kith_us)100)
#define ISOLATED_PAUSE_PER_MEMBER_US KITH_MS

bool kith_peer_may_sleep(const struct kith_peer *p)
{
	return kith_member_body_absence(&p->record->body) == KITH_ABSENCE_MODE_SLEEP;
}

bool kith_peer_is_stopped(const struct kith_peer *p)
{
	return p->status == KITH_STATUS_FAILED &&
	       (p->record->body.state == KITH_MEMBER_RESTARTING || kith_peer_may_sleep(p));
}

bool kith_mass_failure_is_recent(const struct kith_node *n)
{
	return n->peers->has_mass_failure ||
	       kith_us_elapsed(n->peers->mass_failure_end, n->now) < KITH_FLAP_REJOINED;
}

void kith_isolation_count_out(struct kith_node *n, const struct kith_peer *p)
{
	n->peers->stopped -= kith_peer_is_stopped(p);
	n->peers->long_failed -= p->is_long_failed;
}

void kith_isolation_count_in(struct kith_node *n, struct kith_peer *p)
{
	p->is_long_failed = kith_peer_has_verdict(p) && n->now - p->since >= KITH_FAILURE_RECENT;
	n->peers->stopped += kith_peer_is_stopped(p);
	n->peers->long_failed += p->is_long_failed;
}

void kith_isolation_sweep(struct kith_node *n)
{
	for (uint32_t at = kith_ring_seek_failed(n, 0); at < n->peers->count;
	     at = kith_ring_seek_failed(n, at + 1)) {
		kith_isolation_count_out(n, kith_ring_at(n, at));
		kith_isolation_count_in(n, kith_ring_at(n, at));
	}
	kith_isolation_judge(n);
}

static bool is_over_a_third(const struct kith_node *n, uint64_t missing)
{
	return missing >= 2 && missing * 3 > missing + kith_peers_present(n);
}

static struct kith_life life_of(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_certificate *c = &p->certificate->c;
	const struct kith_talk *talk = kith_talk_of(n, p);
	struct kith_life l = {.name = c->name,
			      .is_of_ticket = kith_trust_is_by_ticket(n, c),
			      .serial = c->serial};
	kith_us last_sign = p->since - DETECTION_US;

	l.is_transient = l.is_of_ticket &&
			 kith_member_body_absence(&p->record->body) == KITH_ABSENCE_MODE_AUTO;
	if (talk != NULL && talk->heard != KITH_NEVER)
		last_sign = kith_us_max(last_sign, talk->heard);
	l.end_unix_ms = kith_wall_unix_ms(n) - (n->now - last_sign) / KITH_MS;
	if (kith_peer_is_present(p))
		l.state = p->is_unconfirmed ? KITH_LIFE_UNCONFIRMED : KITH_LIFE_UP;
	else
		l.state = p->status == KITH_STATUS_LEFT ? KITH_LIFE_LEFT : KITH_LIFE_FAILED;
	return l;
}

/* Returns the missing hosts, or UINT32_MAX without memory. Sets the timer to the first failure's
 * expiry. */
static uint32_t take_census(struct kith_node *n, bool *is_scale_in)
{
	struct kith_peers *ps = n->peers;
	struct kith_life *lives = kith_mem_new(&n->alloc, ps->count, sizeof(*lives));
	uint32_t count = 0, missing;

	if (lives == NULL)
		return UINT32_MAX;
	for (uint32_t at = 0; at < ps->count; at++) {
		const struct kith_peer *p = kith_ring_at(n, at);

		if (p->status == KITH_STATUS_FAILED) {
			if (kith_peer_is_stopped(p) || n->now - p->since >= KITH_FAILURE_RECENT)
				continue;
			kith_timer_set_earlier(n, &ps->census, p->since + KITH_FAILURE_RECENT);
		}
		lives[count++] = life_of(n, p);
	}
	missing = kith_census_missing(&n->alloc, lives, count, ps->clock_differs, is_scale_in);
	kith_mem_free(&n->alloc, lives);
	return missing;
}

static bool needs_census(const struct kith_node *n)
{
	return n->peers->has_mass_failure && kith_peers_present(n) > 1;
}

/* The verdict waits for the timer, so that no state in the middle of a batch causes an event. */
void kith_isolation_judge_soon(struct kith_node *n)
{
	struct kith_peers *ps = n->peers;

	if (needs_census(n))
		kith_timer_set_earlier(n, &ps->census, kith_us_max(n->now, ps->next_census_at));
	else if (ps->isolated != (ps->has_mass_failure || n->peer_hooks->lacks_hub(n)))
		kith_timer_set_earlier(n, &ps->census, n->now);
}

void kith_isolation_judge(struct kith_node *n)
{
	struct kith_peers *ps = n->peers;
	const uint32_t failed = ps->by_status[KITH_STATUS_FAILED] - ps->stopped -
				(kith_peers_present(n) > 1 ? ps->long_failed : 0);

	if (ps->has_mass_failure && !is_over_a_third(n, failed))
		ps->mass_failure_end = n->now;
	ps->has_mass_failure = is_over_a_third(n, failed);
	kith_isolation_judge_soon(n);
}

void kith_isolation_on_timer(struct kith_node *n, void *)
{
	struct kith_peers *ps = n->peers;
	bool is_scale_in = false;
	const bool may_be_cut_off =
		n->peer_hooks->lacks_hub(n) ||
		(needs_census(n) ? is_over_a_third(n, take_census(n, &is_scale_in))
				 : ps->has_mass_failure);
	const bool is_isolated = may_be_cut_off && !is_scale_in;
	const kith_us pause_us = is_isolated ? ISOLATED_PAUSE_PER_MEMBER_US : PAUSE_PER_MEMBER_US;
	struct kith_event e = {.kind = is_isolated ? KITH_EVENT_ISOLATED : KITH_EVENT_REJOINED};

	ps->has_scale_in = may_be_cut_off && is_scale_in;
	ps->next_census_at = n->now + ps->count * pause_us;
	if (kith_timer_is_set(&ps->census) && ps->census.heap.at < ps->next_census_at)
		kith_timer_set(n, &ps->census, ps->next_census_at);
	if (is_isolated == ps->isolated)
		return;
	ps->isolated = is_isolated;
	kith_out_event(n, &e);
}

bool kith_isolation_may_be_cut_off(const struct kith_node *n)
{
	return n->peers->isolated || (n->peers->has_scale_in && n->peers->has_mass_failure);
}

void kith_isolation_on_clock(struct kith_node *n, bool differs)
{
	n->peers->clock_differs = differs;
	kith_isolation_judge_soon(n);
}
