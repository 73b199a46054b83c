/* SPDX-License-Identifier: ISC */
/*
 * registry/offers_queue.h: programs that share an id during a deployment.
 *
 * One program holds the id, and the others wait in a queue. A program's own drain concerns only its
 * own registration:
 * - A drained holder swaps places with the first successor that is not drained.
 * - A drained successor does not get the id before it undrains.
 * An operator's drain applies to the holder, and moves no id.
 *
 * The drain with which kith run stops its program is independent of the operator's: neither ends
 * the other, and the successor gets the id together with the operator's drain.
 *
 * An heir is a forked child that is about to close its parent's session. It is the same program, so
 * it goes first, and keeps the operator's drain and the results of the checks. If another entry for
 * the id leaves the queue first, the parent was only waiting, and the heir becomes a plain
 * successor.
 */
#ifndef KITH_QUERY_OFFERS_QUEUE_H
#define KITH_QUERY_OFFERS_QUEUE_H

#include "registry/offers.h"

struct kith_claimant {
	const char *id;
	struct kith_owner owner;
	const void *session;
	uint32_t pid; /* 0: unknown */
};

/* Returns the registration of this session, whether it holds the id or waits; or NULL. */
struct kith_definition *kith_offers_of_session(const struct kith_offers *o,
					       const struct kith_claimant *who);
/* The same for any session of the process, because the library may drain over another connection. */
struct kith_definition *kith_offers_of_process(const struct kith_offers *o,
					       const struct kith_claimant *who);
/* Drains or undrains a program's own registration. The errors of kith_offers_drain(). After a
 * success, `own` is invalid. */
[[nodiscard]] int kith_offers_drain_own(struct kith_offers *o, kith_us now,
					struct kith_definition *own, bool is_drained,
					const char *reason);
/* Passes the id on if its holder has drained itself or has been critical for too long, and a
 * successor waits. Returns true if it did. */
bool kith_offers_yield(struct kith_offers *o, kith_us now, const char *id);

static inline bool kith_offer_is_yielding(const struct kith_definition *holder)
{
	if (holder->session == NULL)
		return false;
	return holder->is_stopping || (holder->is_drained ? holder->program.has_drained
							  : holder->obstacle == KITH_ETIMEOUT);
}

#endif
