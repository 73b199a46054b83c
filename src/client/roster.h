/* SPDX-License-Identifier: ISC */
/*
 * client/roster.h: a follower's circuit breakers, and the order that they give to its picks.
 *
 *     copy --kith_roster_next()--> roster --kith_ranking_new()--> ranking --> picks
 *
 * A roster pairs each instance of a copy with a breaker. Successive rosters share that breaker
 * while the instance's run lasts, so a late report cannot reach the next run. Rosters and rankings
 * never change, and any thread may call these functions.
 */
#ifndef KITH_CLIENT_ROSTER_H
#define KITH_CLIENT_ROSTER_H

#include "client/copy.h"

struct kith_roster;

struct kith_ranking {
	atomic_uint refs;
	kith_us until;		     /* the first trial begins then, which outdates the ranking */
	uint32_t count, front_count; /* the candidates behind the front rank last */
	struct kith_rendezvous_candidate all[]; /* their places are those of the copy's rows */
};

/* Returns a reference, or NULL without memory. `last` may be NULL. */
struct kith_roster *kith_roster_next(struct kith_roster *last, struct kith_copy *copy);
/* Returns 1 if the breaker has opened, which outdates all rankings, else 0 or KITH_ENOTFOUND. */
int kith_roster_report(const struct kith_roster *r, kith_us now,
		       const struct kith_client_service *s, bool succeeded);
/* Returns a reference, or NULL without memory. */
struct kith_ranking *kith_ranking_new(const struct kith_roster *r, kith_us now);
/* Like kith_copy_pick(), for the copy of the ranking's roster. */
uint32_t kith_ranking_pick(const struct kith_ranking *k, const struct kith_copy *copy,
			   uint64_t key_hash, uint32_t most,
			   const struct kith_client_service **picked);
/* Both functions accept NULL. */
void kith_roster_unref(struct kith_roster *r);
void kith_ranking_unref(struct kith_ranking *k);

#endif
