/* SPDX-License-Identifier: ISC */
#include "base/rendezvous.h"
#include "base/rng.h"

#include <string.h>

enum {
	LOG_BITS = 32,  /* of the fraction of a logarithm */
	COST_BITS = 20, /* that a cost has beyond those, so that a division by the weight leaves enough */
};
static const uint64_t fnv_start = 0xcbf29ce484222325u;
static const uint64_t idle = (uint64_t)1 << 63; /* above every cost of an instance with a weight */

static uint64_t fnv(uint64_t h, const uint8_t *p, size_t len)
{
	for (size_t i = 0; i < len; i++)
		h = (h ^ p[i]) * 0x100000001b3u;
	return h;
}

/* -log2(x / 2^64) with LOG_BITS of fraction, at least 1: squaring a mantissa doubles its logarithm, whose
 * next bit is then what lies above 2. */
static uint64_t minus_log2(uint64_t x)
{
	uint64_t whole = 63, fraction = 0, m;

	x |= 1;
	for (; x >> 63 == 0; x <<= 1)
		whole--;
	m = x >> 32;
	for (int i = 0; i < LOG_BITS; i++) {
		const uint64_t square = m * m, is_over = square >> 63;

		fraction = fraction << 1 | is_over;
		m = square >> (31 + is_over);
	}
	return ((uint64_t)64 << LOG_BITS) - (whole << LOG_BITS) - fraction;
}

/* A draw is kith_rng_mix(key ^ instance), here in three steps, so that a pick runs only the second for
 * most candidates. The first distributes over ^, so each hash has it applied already. */
static uint64_t begin_draw(uint64_t x)
{
	return x ^ x >> 30;
}

static uint64_t rough_draw(uint64_t key_hash, uint64_t instance_hash)
{
	const uint64_t x = (key_hash ^ instance_hash) * 0xbf58476d1ce4e5b9u;

	return (x ^ x >> 27) * 0x94d049bb133111ebu;
}

/* Changes the upper half by at most 1. */
static uint64_t end_draw(uint64_t rough)
{
	return rough ^ rough >> 31;
}

uint64_t kith_rendezvous_key(struct kith_bytes key)
{
	return begin_draw(kith_rng_mix(fnv(fnv_start, key.p, key.len)));
}

uint64_t kith_rendezvous_instance(const struct kith_mid *owner, struct kith_bytes id)
{
	return begin_draw(kith_rng_mix(fnv(fnv(fnv_start, owner->b, sizeof(owner->b)), id.p, id.len)));
}

static uint64_t cost_of(uint64_t draw, const struct kith_rendezvous_candidate *c)
{
	uint64_t cost = minus_log2(draw) << COST_BITS;

	if (c->weight == 0)
		return idle | cost;
	cost /= c->weight;
	if (c->weight_percent == 0)
		return cost;
	cost /= c->weight_percent;
	return cost <= (idle - 1) / 100 ? cost * 100 : idle - 1;
}

/* -log2(u) is at least (1 - u) * 23 / 16, and minus_log2() only rounds up. That bound rules out all
 * but about ln(count) candidates without their logarithm. */
uint32_t kith_rendezvous_pick(uint64_t key_hash, const struct kith_rendezvous_candidate *all,
			      uint32_t count, struct kith_rendezvous *best, uint32_t most)
{
	uint64_t bar = 0; /* 1 - u must be below this, for each unit of weight; 0: there is no bar yet */
	uint32_t found = 0;

	for (uint32_t i = 0; i < count; i++) {
		const uint64_t rough = rough_draw(key_hash, all[i].hash);

		if (bar != 0 && ~rough >> (64 - LOG_BITS) > bar * all[i].weight)
			continue;
		kith_rendezvous_add(best, &found, most, cost_of(end_draw(rough), &all[i]),
				    all[i].place);
		if (found == most && best[most - 1].cost < idle)
			bar = (best[most - 1].cost >> COST_BITS) * 16 / 23 + 2;
	}
	return found;
}

void kith_rendezvous_add(struct kith_rendezvous *best, uint32_t *count, uint32_t most, uint64_t cost,
			 uint32_t place)
{
	uint32_t i = *count;

	if (i == most && (most == 0 || best[most - 1].cost <= cost))
		return;
	if (i < most)
		(*count)++;
	else
		i--;
	for (; i > 0 && best[i - 1].cost > cost; i--)
		best[i] = best[i - 1];
	best[i] = (struct kith_rendezvous){cost, place};
}
