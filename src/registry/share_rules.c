/* SPDX-License-Identifier: ISC */
#include "registry/share_rules.h"

#include <stdlib.h>

enum { HUNDREDTHS_MAX = UINT16_MAX * 100, ALONE_HUNDREDTHS = 10000 /* for each percent */ };

uint32_t kith_share_total_percent(const struct kith_share_census *c)
{
	uint32_t total = 0;

	for (uint32_t percent = 1; percent <= KITH_SHARE_PERCENT_MAX; percent++)
		total += c->members[percent] > 0 ? percent : 0;
	return total;
}

/* Returns the weight of one percent. The instances without a share keep at least one percent. All
 * groups shrink alike if one would exceed the largest weight. */
static double unit_hundredths(const struct kith_share_census *c)
{
	const uint32_t total = kith_share_total_percent(c);
	const uint32_t granted = total < KITH_SHARE_PERCENT_MAX ? total : KITH_SHARE_PERCENT_MAX;
	double unit = c->rest_hundredths == 0
			      ? ALONE_HUNDREDTHS
			      : (double)c->rest_hundredths * granted / total / (100 - granted);

	for (uint32_t percent = 1; percent <= KITH_SHARE_PERCENT_MAX; percent++) {
		const double most = (double)HUNDREDTHS_MAX * c->members[percent] / percent;

		if (c->members[percent] > 0 && most < unit)
			unit = most;
	}
	return unit;
}

/* A sole group gets all calls with any weight. The least one spares it a flood when others return. */
static uint64_t group_hundredths(const struct kith_share_census *c, uint8_t percent)
{
	const uint64_t sum = (uint64_t)(unit_hundredths(c) * percent + .5);
	const bool is_alone = c->rest_hundredths == 0 && kith_share_total_percent(c) == percent;

	return is_alone || sum < c->members[percent] ? c->members[percent] : sum;
}

/* The first members take the remainder, because a rounding for each would add up. */
uint32_t kith_share_hundredths(const struct kith_share_census *c, uint8_t percent, uint32_t rank)
{
	const uint64_t sum = group_hundredths(c, percent);

	return (uint32_t)(sum / c->members[percent] + (rank < sum % c->members[percent]));
}

double kith_share_attained_percent(const struct kith_share_census *c, uint8_t percent,
				   bool is_whole)
{
	uint64_t own = 0, all = is_whole ? c->rest_weight : c->rest_hundredths;

	for (uint32_t each = 1; each <= KITH_SHARE_PERCENT_MAX; each++) {
		const uint64_t count = c->members[each];
		uint64_t sum;

		if (count == 0)
			continue;
		sum = group_hundredths(c, (uint8_t)each);
		if (is_whole)
			sum = (sum + 100 * count - 1) / (100 * count) * count;
		own += each == percent ? sum : 0;
		all += sum;
	}
	return all > 0 ? 100. * (double)own / (double)all : 0;
}

bool kith_share_has_moved(uint32_t published_hundredths, uint32_t hundredths)
{
	return 50 * llabs((long long)hundredths - published_hundredths) > published_hundredths;
}
