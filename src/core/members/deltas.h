/* SPDX-License-Identifier: ISC */
/*
 * core/members/deltas.h: a ring of the members and services that changed last, for
 * kith_node_deltas().
 *
 * The ring grows with the tables. A reader that falls behind must read them whole, but by then a
 * fixed share of them has changed, so its cost per change stays constant. Small tables have no
 * ring.
 */
#ifndef KITH_CORE_DELTAS_H
#define KITH_CORE_DELTAS_H

#include "wire/service.h"

struct kith_delta_key {
	struct kith_mid mid;
	uint8_t service[KITH_SERVICE_KEY];
	bool is_service;
};

struct kith_deltas {
	struct kith_delta_key *ring; /* owned */
	uint32_t capacity, held;
	uint64_t total; /* changes so far; the ring holds the last `held` */
};

/* Records a change in a table of `table_size` entries. `service` is a key, or NULL for the member. */
void kith_deltas_add(struct kith_deltas *d, const struct kith_alloc *alloc, uint32_t table_size,
		     const struct kith_mid *mid, const uint8_t *service);
/* Returns the change with this number, counted from 0, or NULL if the ring does not hold it. */
const struct kith_delta_key *kith_deltas_at(const struct kith_deltas *d, uint64_t number);
void kith_deltas_fini(struct kith_deltas *d, const struct kith_alloc *alloc);

#endif
