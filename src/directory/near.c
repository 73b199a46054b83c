/* SPDX-License-Identifier: ISC */
#include "directory/near.h"
#include "base/cur.h"
#include "base/mem.h"

enum { MEASURED_S = 10 }; /* hosts move slower than that, and a measure costs a look at each member */
enum { PROBES_MAX = 16 };

struct kith_distance {
	const struct kith_member *member; /* only compared */
	uint32_t round, rtt_us;
};

void kith_near_fini(struct kith_near *n, const struct kith_alloc *alloc)
{
	kith_mem_free(alloc, n->cache);
	*n = (struct kith_near){.cache = NULL};
}

static uint32_t measure(const struct kith_directory *d, const struct kith_mid *mid)
{
	struct kith_member self, m;
	kith_us rtt;

	if (kith_node_member(d->node, mid, &m) != 0)
		return KITH_FAR_US;
	if (m.self)
		return 0;
	kith_node_self(d->node, &self);
	if (!self.has_coordinate || !m.has_coordinate)
		return KITH_FAR_US;
	rtt = kith_coordinate_rtt(&self.coordinate, &m.coordinate);
	return rtt < KITH_FAR_US ? (uint32_t)rtt : KITH_FAR_US - 1;
}

int kith_near_update(struct kith_near *n, const struct kith_directory *d, uint32_t unix_s)
{
	void *cache = n->cache;

	if (n->room > 0 && n->changes == d->changes && unix_s - n->unix_s < MEASURED_S)
		return 0;
	n->round++;
	if (!kith_mem_grow(d->alloc, &cache, &n->room, 2 * d->member_count + 1, sizeof(*n->cache)))
		return KITH_ENOMEM;
	n->cache = cache;
	n->changes = d->changes;
	n->unix_s = unix_s;
	return 0;
}

uint32_t kith_near_rtt(const struct kith_near *n, const struct kith_directory *d,
		       const struct kith_member *member)
{
	for (uint32_t i = 0; i < PROBES_MAX && i < n->room; i++) {
		struct kith_distance *slot = &n->cache[(kith_get_u32(member->mid.b) + i) % n->room];

		if (slot->round != n->round)
			*slot = (struct kith_distance){member, n->round, measure(d, &member->mid)};
		if (slot->member == member)
			return slot->rtt_us;
	}
	return measure(d, &member->mid);
}
