/* SPDX-License-Identifier: ISC */
/*
 * directory/sieve.h: lets a repeated query skip the entries that did not match it before.
 *
 * Each query has its own marks (marks.h). Its walk marks each entry as skipped or kept, and any
 * change of an entry or of its member removes the marks. A later walk thus costs O(log n) for each
 * entry that matches or has changed.
 *
 * A sieve only saves time. A query that gets no slot visits every entry, with the same result.
 * A new sieve has to judge every entry, so a request first primes it, in one slice for each turn.
 * Each call that walks may pause (pause.h), also without a slot.
 */
#ifndef KITH_DIRECTORY_SIEVE_H
#define KITH_DIRECTORY_SIEVE_H

#include "base/list.h"
#include "directory/marks.h"

#include <kith/kith.h>

enum {
	/* No slot is added beyond this many bytes, plus so many for each entry of the directory. That
	 * is room for 2,000 queries with small tallies. The slots in use may grow by half of it. */
	KITH_SIEVES_BYTES = 2 << 20,
	KITH_SIEVES_ENTRY_BYTES = 1024,
	KITH_SIEVE_SPAN_MIN = 128 /* a shorter walk is not worth a slot */
};

struct kith_directory;
struct kith_listed_offer;
struct kith_offer;

/* The state of one query between its walks. */
struct kith_sieve_slot {
	struct kith_ranked by_key;
	struct kith_link by_use, with_tally;
	struct kith_bytes key; /* follows this struct */
	kith_us used_at;
	struct kith_marks offers, members;
	struct kith_ranked *tally; /* owned; see kith_sieve_tally() */
	uint64_t tally_version;
	size_t tally_bytes; /* when it last grew */
	size_t bytes;	    /* its part of kith_sieves.bytes */
	uint32_t primed;    /* the entries that the present priming has judged */
	bool is_primed;
};

struct kith_sieves {
	struct kith_ranked *by_key; /* owned */
	struct kith_link by_use;    /* the least recently used first */
	struct kith_link with_tally;
	struct kith_numbering offers, members; /* empty while there is no slot */
	size_t bytes;
	uint64_t last_version;
	uint32_t span_min;
};

/* One use of a sieve. It is valid until the directory changes or another sieve opens. */
struct kith_sieve {
	struct kith_directory *directory;
	/* Returns false if the entry cannot affect the answer until it changes itself. For a
	 * member, the offer is NULL. */
	bool (*keeps)(void *ctx, const struct kith_member *m, const struct kith_offer *o);
	void *ctx;
	struct kith_sieve_slot *slot; /* NULL: the query has no marks */
};

/* Finds or assigns the slot. The key holds all that `keeps` depends on beside the entry. `span` is
 * the number of entries that the query would visit. */
void kith_sieve_open(struct kith_sieve *s, struct kith_bytes key, uint32_t span, kith_us now);
/* Returns the first rank from `rank` on whose offer may match, or `end`. The sieve may be NULL. */
uint32_t kith_sieve_offer(const struct kith_sieve *s, uint32_t rank, uint32_t end);
/* The same for the ranks of kith_directory_by_name(). Ends with the number of members. */
uint32_t kith_sieve_member(const struct kith_sieve *s, uint32_t rank);
/* Judges the next slice of the query's entries, which are so many members by name and then the offers
 * from `rank` to `end`. Returns true if a walk now finds few unjudged ones. Otherwise the caller
 * should open the sieve again in the next turn. */
bool kith_sieve_prime(const struct kith_sieve *s, uint32_t members, uint32_t rank, uint32_t end);
/* Returns whether `keeps` has accepted this offer of the directory since its last change. */
bool kith_sieve_has_kept(const struct kith_sieve *s, const struct kith_offer *o);
/* Brings the tally (tally.h) of the kept offers up to date: the slot's, or `*own` without a slot.
 * Each content of any slot's tally has its own version. The key must serve no other kind of walk.
 * It primes the sieve itself, and a slot's tally is complete only if is_primed is then set.
 * Returns false without memory; then discard the sieve. */
[[nodiscard]] bool kith_sieve_tally(const struct kith_sieve *s, struct kith_ranked **own);
/* Frees the slot, because a lack of memory may have falsified the walk. */
void kith_sieve_discard(struct kith_sieve *s);

void kith_sieves_init(struct kith_sieves *all);
/* For the directory: a listed offer has changed or is about to go. */
void kith_sieves_forget(struct kith_directory *d, struct kith_listed_offer *e);
/* Frees the slots that have long been unused; KITH_NEVER frees all. */
void kith_sieves_expire(struct kith_directory *d, kith_us now);

#endif
