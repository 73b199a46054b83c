/* SPDX-License-Identifier: ISC */
/*
 * core/members/lost.h: addresses of members that were forgotten without having left. They may be
 * alive behind a partition that has outlasted timing.forget-after, with no seed left to reunite the
 * sides. The snapshot keeps the addresses, and a node dials one a minute at most. Members that were
 * forgotten by command are omitted.
 *
 *	sweep or snapshot -> kith_lost_add() -> kith_lost_next() -> core/local/join.h dials it
 */
#ifndef KITH_CORE_LOST_H
#define KITH_CORE_LOST_H

#include "core/runtime/limits.h"
#include <kith/kith.h>

struct kith_lost_addr {
	struct kith_addr addr;
	bool has_stopped; /* it had announced a restart or sleep, so a partition is unlikely */
	uint8_t rebuffs;  /* consecutive dials that something else answered */
	kith_us since;
};

struct kith_lost {
	struct kith_lost_addr table[KITH_LOST_MAX];
	uint32_t count, turn;
	struct kith_addr dialled; /* last */
	bool is_changed;	  /* since the last mark of the snapshot (core/node/kept.h) */
};

/* Adds or replaces the entry. In a full list it evicts a stopped member's, or else a random one;
 * a stopped member evicts no other kind. */
void kith_lost_add(struct kith_node *n, const struct kith_lost_addr *lost);
/* Returns the next address in turn, or NULL. Drops entries that expired or are in use again. */
const struct kith_addr *kith_lost_next(struct kith_node *n);
/* Takes the result of dialling the address that kith_lost_next() returned last. */
void kith_lost_on_result(struct kith_node *n, enum kith_seed_result result);

#endif
