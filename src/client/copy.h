/* SPDX-License-Identifier: ISC */
/*
 * client/copy.h: an immutable answer, which any number of threads can share.
 *
 *	kith_rows_add(changes) ... --kith_copy_next(last copy, changes)--> the next copy
 *
 * Successive copies share their unchanged rows, so a change is parsed and hashed only once.
 */
#ifndef KITH_CLIENT_COPY_H
#define KITH_CLIENT_COPY_H

#include "base/rendezvous.h"
#include "client/answer.h"

/* Rows that are on their way into a copy. Starts as zeros. */
struct kith_rows {
	struct kith_row **all; /* owned, with one reference each */
	uint32_t count, room;
};

struct kith_copy {
	atomic_uint refs;
	struct kith_rows rows;
	void *items;				      /* owned: the listed services or members */
	struct kith_client_answer answer;	      /* only its lists, count and is_stale */
	const struct kith_row **listed;		      /* owned: the row of each of those services */
	uint64_t detail_digest;			      /* of their reasons and ranks */
	uint64_t digest;			      /* of its rows */
	struct kith_rendezvous_candidate *candidates; /* owned; their places are those of rows */
	uint32_t candidate_count;
	char *entry; /* owned: the failover entry that answered, or NULL */
};

/* Takes over the row. Returns false if it is NULL, or without memory. */
[[nodiscard]] bool kith_rows_add(struct kith_rows *rows, struct kith_row *row);
/* Adds the changes of one batch of kith.watch. Returns false without memory. */
[[nodiscard]] bool kith_rows_add_batch(struct kith_rows *rows, struct kith_value batch,
				       bool is_members);
void kith_rows_free(struct kith_rows *rows);

/* Both functions empty `rows`, and return a copy with one reference, or NULL without memory. The
 * first keeps their order. The second applies them to `last`, which may be NULL, in kithd's order. */
struct kith_copy *kith_copy_new(struct kith_rows *rows, bool is_members);
struct kith_copy *kith_copy_next(const struct kith_copy *last, struct kith_rows *rows,
				 bool is_members);
struct kith_copy *kith_copy_ref(struct kith_copy *copy);
/* The copy may be NULL. */
void kith_copy_unref(struct kith_copy *copy);
/* Stores up to `most` instances for a hash of kith_rendezvous_key(), and returns their number. */
uint32_t kith_copy_pick(const struct kith_copy *copy, uint64_t key_hash, uint32_t most,
			const struct kith_client_service **picked);

#endif
