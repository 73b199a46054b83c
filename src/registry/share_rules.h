/* SPDX-License-Identifier: ISC */
/*
 * registry/share_rules.h: the weights that give instances a percentage of the calls.
 *
 * The usable instances of a service that state the same share form a group, and get that share
 * together. Their weights depend only on the instances without a share, so owners never react to
 * each other's results. All weights here are in hundredths.
 */
#ifndef KITH_QUERY_SHARE_RULES_H
#define KITH_QUERY_SHARE_RULES_H

#include "directory/weights.h"

struct kith_share_census {
	uint64_t rest_hundredths, rest_weight;	      /* of the instances without a share */
	uint32_t members[KITH_SHARE_PERCENT_MAX + 1]; /* of each group, by its percentage */
};

/* Returns the sum of the groups' percentages. */
uint32_t kith_share_total_percent(const struct kith_share_census *c);
/* Returns the weight of a group's member; `rank` is below the group's size. It is never 0. */
uint32_t kith_share_hundredths(const struct kith_share_census *c, uint8_t percent, uint32_t rank);
/* Returns the percentage that a group gets with those weights, or with whole ones. */
double kith_share_attained_percent(const struct kith_share_census *c, uint8_t percent,
				   bool is_whole);
/* Returns whether a weight has changed enough for a new record: by more than 2 %. */
bool kith_share_has_moved(uint32_t published_hundredths, uint32_t hundredths);

#endif
