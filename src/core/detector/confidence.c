/* SPDX-License-Identifier: ISC */
/* Records the recent rounds, and derives how far the node can trust its probes, and from that S. */
#include "core/detector/probe.h"
#include "core/detector/suspect.h"
#include "core/local/health.h"
#include "core/members/peer.h"
#include "core/members/zone.h"
#include "core/runtime/state.h"

void kith_probe_note_answer(struct kith_node *n, bool is_slow)
{
	struct kith_probes *ps = n->probes;

	ps->slow_answers = ps->slow_answers << 1 | (is_slow ? 1 : 0);
	if (ps->answer_count < 32)
		ps->answer_count++;
}

/* First pings of near members estimate the packet loss around the node. Suspects do not count,
 * because a rack without power is no packet loss. */
void kith_probe_note_first_ping(struct kith_node *n, const struct kith_round *r, bool lost)
{
	struct kith_probes *ps = n->probes;

	if (r->kind != KITH_ROUND_PERIOD || !r->is_new || !kith_zone_is_near(n, r->target))
		return;
	ps->first_pings = ps->first_pings << 1 | (lost ? 1 : 0);
	if (ps->first_ping_count < 32)
		ps->first_ping_count++;
}

/* Far members do not count: a zone that is cut off says nothing about the local link. */
void kith_probe_note_verdict(struct kith_node *n, const struct kith_peer *p, bool failed)
{
	if (kith_zone_is_near(n, p))
		n->probes->verdicts = n->probes->verdicts << 1 | (failed ? 1 : 0);
}

uint32_t kith_probe_count(uint32_t history)
{
	uint32_t count = 0;

	for (; history != 0; history &= history - 1)
		count++;
	return count;
}

bool kith_probe_is_doubtful(const struct kith_node *n)
{
	return kith_probe_count(n->probes->verdicts & 0xffff) >= 8;
}

bool kith_probe_is_prompt(const struct kith_node *n)
{
	return 8 * kith_probe_count(n->probes->slow_answers) <= n->probes->answer_count;
}

bool kith_probe_is_reliable(const struct kith_node *n)
{
	enum { ANSWERS_MIN = 4, HEALTH_MAX = 2 };

	return n->probes->answer_count >= ANSWERS_MIN && kith_probe_is_prompt(n) &&
	       n->health->score <= HEALTH_MAX && !kith_probe_is_doubtful(n);
}

uint32_t kith_suspect_log10_milli(uint32_t v)
{
	const uint32_t whole = v > 0 ? 31u - (uint32_t)__builtin_clz(v) : 0;
	uint64_t x = (uint64_t)v << (31 - whole);
	uint32_t log2_q10 = whole << 10;
	int bit;

	for (bit = 9; bit >= 0; bit--) {
		x = x * x >> 31;
		if (x >> 32) {
			x >>= 1;
			log2_q10 |= 1u << bit;
		}
	}
	return (uint32_t)((uint64_t)log2_q10 * 30103 / (1024 * 100));
}

kith_us kith_suspect_patience(const struct kith_node *n)
{
	uint32_t milli = kith_suspect_log10_milli(kith_peers_present(n));

	if (milli < 1000)
		milli = 1000;
	return n->timing.period * (1000 + 2 * milli) / 1000 * (kith_probe_is_doubtful(n) ? 2 : 1);
}
