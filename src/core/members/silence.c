/* SPDX-License-Identifier: ISC */
#include "core/members/silence.h"

#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"

bool kith_peer_is_silent(const struct kith_peer *p)
{
	return p->ledger != NULL && p->ledger->silence.is_silent && !p->ledger->silence.is_damped &&
	       kith_peer_is_present(p);
}

static void set_silent(struct kith_node *n, struct kith_peer *p, bool is_silent)
{
	struct kith_silence *s = &p->ledger->silence;

	if (s->is_silent == is_silent)
		return;
	s->is_silent = is_silent;
	s->silent_at = n->now;
	if (n->now >= s->alarms_until)
		s->alarms = 0;
	if (is_silent)
		s->is_damped = s->alarms >= KITH_SILENCE_ALARMS && kith_peer_is_up(p);
	if (!s->is_damped)
		kith_peer_changed(n, p);
	else if (is_silent)
		kith_trace(n, "silence.damped", p, NULL);
}

void kith_silence_missed(struct kith_node *n, struct kith_peer *p)
{
	struct kith_silence *s;

	if (!kith_peer_is_present(p) || kith_ledger(n, p) == NULL)
		return;
	s = &p->ledger->silence;
	s->reported_until = 0;
	s->misses += s->misses < UINT8_MAX;
	/* A restart is probed without a report, and only the kernel answers, so loss weighs more.
	 */
	if (p->status == KITH_STATUS_RESTARTING && s->misses < KITH_RESTART_MISSES)
		kith_timer_set(n, &s->timer, n->now);
	else
		set_silent(n, p, true);
	if (p->is_relied_on)
		kith_timer_set_earlier(n, &s->timer, kith_us_add(n->now, n->timing.period));
}

static void end(struct kith_node *n, struct kith_peer *p, bool was_false_alarm)
{
	struct kith_silence *s;

	if (p->ledger == NULL)
		return;
	s = &p->ledger->silence;
	if (s->is_silent && was_false_alarm) {
		s->alarms += s->alarms < KITH_SILENCE_ALARMS;
		s->alarms_until = kith_us_add(n->now, KITH_SILENCE_MEMORY);
	}
	s->reported_until = 0;
	s->misses = 0;
	set_silent(n, p, false);
	/* The timer may have backed off, and must not delay the probe for the next report. */
	if (kith_timer_is_set(&s->timer))
		kith_timer_set_earlier(n, &s->timer, kith_us_add(n->now, n->timing.period));
}

void kith_silence_end(struct kith_node *n, struct kith_peer *p)
{
	end(n, p, kith_peer_is_up(p));
}

void kith_silence_on_record(struct kith_node *n, struct kith_peer *p, bool is_first,
			    bool is_refutation)
{
	end(n, p, is_refutation);
	if (p->status != KITH_STATUS_RESTARTING || p->is_self)
		return;
	/* The host of a member that this node has never seen up may be long gone. */
	set_silent(n, p, is_first);
	kith_timer_set(n, &p->ledger->silence.timer,
		       kith_us_add(n->now, is_first ? 0 : n->timing.period));
}

bool kith_silence_is_idle(const struct kith_node *n, const struct kith_silence *s)
{
	return !s->is_silent && !kith_timer_is_set(&s->timer) && n->now >= s->reported_until &&
	       n->now >= s->relayed_until && n->now >= s->alarms_until;
}
