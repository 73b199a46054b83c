/* SPDX-License-Identifier: ISC */
/* Derives from the recent rounds how far the node can trust its probes, and from that S. */
#include "core/detector/probe.h"
#include "core/detector/suspect.h"
#include "core/local/health.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"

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

bool kith_probe_is_reliable(const struct kith_node *n)
{
	enum { ANSWERS_MIN = 4, HEALTH_MAX = 2 };
	const struct kith_probes *ps = n->probes;

	return ps->answer_count >= ANSWERS_MIN &&
	       8 * kith_probe_count(ps->slow_answers) <= ps->answer_count &&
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
