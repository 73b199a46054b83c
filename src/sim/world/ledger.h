/* SPDX-License-Identifier: ISC */
/*
 * sim/world/ledger.h: what every owner ever held of itself, as the checker (sim/world/checker.h) writes
 * it down: one entry a content, under the number that it had.
 */
#ifndef KITH_SIM_LEDGER_H
#define KITH_SIM_LEDGER_H

#include "sim/common/hash.h"

#include <kith/kith.h>

struct ledger_entry {
	struct {
		uint32_t owner, epoch, seq, zero;
		uint64_t digest;
	} key;
	uint32_t statuses; /* bit set: what it called itself with it */
	uint32_t life;     /* of the owner, the last that held it */
	bool is_twice;     /* an owner without memory held it in two lives: what differs is not shown */
	UT_hash_handle hh;
};

/* All that a view shows of a record, its number apart. */
uint64_t ledger_digest(const struct kith_member *m);
/* The entry of this record, or NULL: its owner never held it. */
struct ledger_entry *ledger_find(struct ledger_entry *ledger, uint32_t owner, const struct kith_member *m,
				 uint64_t digest);
/* Returns the entry's is_twice, or false without an entry. */
bool ledger_is_twice(struct ledger_entry *ledger, uint32_t owner, const struct kith_member *m,
		     uint64_t digest);
/* The owner holds it, in that life of its process. Ends the program without memory. */
void ledger_enter(struct ledger_entry **ledger, uint32_t owner, uint32_t life, const struct kith_member *m,
		  uint64_t digest);
void ledger_free(struct ledger_entry **ledger);

#endif
