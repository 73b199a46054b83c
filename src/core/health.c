/* SPDX-License-Identifier: ISC */
#include "core/health.h"

#include "core/node.h"

void kith_health_adjust(struct kith_node *n, int by)
{
	const int health = n->plain.is_on && !n->plain.has_health ? 0 : n->health.score + by;

	n->health.score = (uint8_t)(health < 0		       ? 0
				    : health > KITH_HEALTH_MAX ? KITH_HEALTH_MAX
							       : health);
	n->stats.health = n->health.score;
}
