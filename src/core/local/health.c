/* SPDX-License-Identifier: ISC */
#include "core/local/health.h"

#include "core/runtime/state.h"

void kith_health_adjust(struct kith_node *n, int by)
{
	const int health = KITH_USES(n, LOCAL_HEALTH) ? n->health->score + by : 0;

	n->health->score = (uint8_t)(health < 0			? 0
				     : health > KITH_HEALTH_MAX ? KITH_HEALTH_MAX
								: health);
	n->stats.health = n->health->score;
	n->health->was_poor = kith_health_is_poor(n);
}

/* On a lossy link, relays and retries still save every other round, so the score alone would swing. */
void kith_health_answered(struct kith_node *n, bool is_slow)
{
	n->health->was_poor = n->health->was_poor && is_slow;
	kith_health_adjust(n, -1);
}

bool kith_health_is_poor(const struct kith_node *n)
{
	return n->health->score > KITH_HEALTH_GOOD || n->health->was_poor;
}
