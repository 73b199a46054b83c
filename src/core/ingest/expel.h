/* SPDX-License-Identifier: ISC */
/*
 * core/ingest/expel.h: whose certificate ceases to count goes, at once: revoked, or its authority retired,
 * or the scope narrowed that it was inside. What says so is told in core/trust/trust.h; whose time is over
 * goes with its record, as anybody silent.
 *
 *	kith_expel_soon() -> when this input is over, for it may be who brought it, and a moment after the
 *	last time: all are judged; streams end, members have left, for the host to read who that was -> and
 *	are forgotten with the next tick: soon enough for others not to see another root
 *
 * Of an authority that has an heir they wait: it vouches for the same ones, and that may come later than
 * the retirement. A host that stopped too soon would not come back.
 *
 * A key that only loses the right to delegate leaves no path to the keys below it. Their absent
 * members are then merely refused, and keep running.
 */
#ifndef KITH_CORE_EXPEL_H
#define KITH_CORE_EXPEL_H

#include "core/trust/trust.h"
#include "core/trust/words.h"

struct kith_node;

struct kith_expulsions {
	bool is_due;
	bool is_self_out;   /* this node is expelled */
	bool has_verdict;   /* a member that expelled this node has sent all records about its paths */
	kith_us verdict_at; /* when that last happened */
	kith_us judged; /* when all were last */
	uint32_t *told; /* owned; slots of those who have left so */
	uint32_t count, room;
};

void kith_expel_fini(struct kith_node *n);
void kith_expel_soon(struct kith_node *n);
/* Stores an authority record with kith_words_add(), and schedules the expulsions that it causes. */
struct kith_authority_record *kith_expel_add_record(struct kith_node *n,
						    const struct kith_word_key *key,
						    const struct kith_record_head *h,
						    struct kith_fact *record);
/* Whether this certificate ceased to count, and nothing that may still come will change that. */
bool kith_expel_is_out(const struct kith_node *n, const struct kith_certificate *c,
		       struct kith_cause *cause);
void kith_expel_on_sweep(struct kith_node *n);

#endif
