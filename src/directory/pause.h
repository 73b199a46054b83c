/* SPDX-License-Identifier: ISC */
/*
 * directory/pause.h: lets kithd answer DNS queries in the middle of a long walk.
 *
 * A walk pauses only while the host is ready and the directory is current, so that a query needs
 * no update and gets its usual answer. The walk's pointers stay valid, because a query in a pause
 * may change only what no walk reads:
 *
 * - the DNS server's own state, the memos, and the notes of targets.h;
 * - the notes that a service was looked up or an instance named, which queue owners for a review.
 *
 * A query that needs more asks kith_pause_forbids(), and runs again after the walk. Every function
 * that changes an entry, a tested path or a sieve asserts that there is no pause.
 */
#ifndef KITH_DIRECTORY_PAUSE_H
#define KITH_DIRECTORY_PAUSE_H

#include "base/check.h"
#include "directory/directory.h"

enum { KITH_PAUSE_STEPS = 128 }; /* between two pauses; a step takes up to about 10 us */
/* A longer walk of a request goes on in the next turn of the loop, so that others get theirs. */
enum { KITH_SLICE_STEPS = 1024 };

/* Pauses if the rules above allow it. The caller must hold no memo, and must not be part of an
 * update or of a DNS answer. */
void kith_pause_now(struct kith_directory *d);

/* A walk calls this for each entry; a sieve does so for its user. */
static inline void kith_pause_step(struct kith_directory *d)
{
	if (++d->pause.steps % KITH_PAUSE_STEPS == 0)
		kith_pause_now(d);
}

/* `began` is the value of d->pause.steps when the slice began. */
static inline bool kith_slice_is_spent(const struct kith_directory *d, uint32_t began)
{
	return d->pause.steps - began >= d->pause.slice_steps;
}

/* Returns true in a pause. The caller then changes nothing, and its query has to wait. */
static inline bool kith_pause_forbids(struct kith_directory *d)
{
	d->pause.refusals += d->pause.is_on;
	return d->pause.is_on;
}

static inline void kith_pause_assert_none(const struct kith_directory *d)
{
	KITH_ASSERT(!d->pause.is_on);
}

#endif
