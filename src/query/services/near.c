/* SPDX-License-Identifier: ISC */
#include "query/services/near.h"
#include "base/mem.h"

enum { MEASURED_S = 10 }; /* hosts move slower than that, and a measure costs a look at each member */

void kith_near_fini(struct kith_near *n, const struct kith_alloc *alloc)
{
	kith_mem_free(alloc, n->rtt_us);
	*n = (struct kith_near){.rtt_us = NULL};
}

static uint32_t measure(const struct kith_directory *d, const struct kith_member *self,
			const struct kith_mid *mid)
{
	struct kith_member m;
	kith_us rtt;

	if (kith_node_member(d->node, mid, &m) != 0)
		return KITH_FAR_US;
	if (m.self)
		return 0;
	if (!self->has_coordinate || !m.has_coordinate)
		return KITH_FAR_US;
	rtt = kith_coordinate_rtt(&self->coordinate, &m.coordinate);
	return rtt < KITH_FAR_US ? (uint32_t)rtt : KITH_FAR_US - 1;
}

int kith_near_update(struct kith_near *n, const struct kith_directory *d, uint32_t unix_s)
{
	void *all = n->rtt_us;
	struct kith_member self;

	if (n->count == d->member_count && n->changes == d->changes && unix_s - n->unix_s < MEASURED_S)
		return 0;
	n->count = 0;
	if (!kith_mem_grow(d->alloc, &all, &n->room, d->member_count, sizeof(*n->rtt_us)))
		return KITH_ENOMEM;
	n->rtt_us = all;
	kith_node_self(d->node, &self);
	while (n->count < d->member_count) {
		n->rtt_us[n->count] = measure(d, &self, &d->members[n->count].mid);
		n->count++;
	}
	n->changes = d->changes;
	n->unix_s = unix_s;
	return 0;
}

uint32_t kith_near_rtt(const struct kith_near *n, const struct kith_directory *d,
		       const struct kith_member *member)
{
	const size_t place = (size_t)(member - d->members);

	return place < n->count ? n->rtt_us[place] : KITH_FAR_US;
}
