/* SPDX-License-Identifier: ISC */
#include "core/members/deltas.h"

#include "base/mem.h"
#include <string.h>

enum { TABLE_MIN = 32, CAPACITY_MIN = 16, ENTRIES_PER_DELTA = 16 };

/* Growing forgets the history. Without memory the old ring stays. */
static void grow(struct kith_deltas *d, const struct kith_alloc *alloc)
{
	const uint32_t capacity = d->capacity > 0 ? 2 * d->capacity : CAPACITY_MIN;
	struct kith_delta_key *ring = kith_mem_new(alloc, capacity, sizeof(*ring));

	if (ring == NULL)
		return;
	kith_mem_free(alloc, d->ring);
	*d = (struct kith_deltas){.ring = ring, .capacity = capacity, .total = d->total};
}

void kith_deltas_add(struct kith_deltas *d, const struct kith_alloc *alloc, uint32_t table_size,
		     const struct kith_mid *mid, const uint8_t *service)
{
	struct kith_delta_key key = {.mid = *mid, .is_service = service != NULL};

	if (service != NULL)
		memcpy(key.service, service, sizeof(key.service));
	if (table_size >= TABLE_MIN && table_size / ENTRIES_PER_DELTA > d->capacity)
		grow(d, alloc);
	if (d->capacity > 0)
		d->ring[d->total % d->capacity] = key;
	d->held += d->held < d->capacity;
	d->total++;
}

const struct kith_delta_key *kith_deltas_at(const struct kith_deltas *d, uint64_t number)
{
	if (number >= d->total || d->total - number > d->held)
		return NULL;
	return &d->ring[number % d->capacity];
}

void kith_deltas_fini(struct kith_deltas *d, const struct kith_alloc *alloc)
{
	kith_mem_free(alloc, d->ring);
	*d = (struct kith_deltas){.ring = NULL};
}
