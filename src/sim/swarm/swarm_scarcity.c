/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_scarcity.h"

#include "sim/world/cpu.h"

void swarm_link_up(struct swarm *s, uint32_t, uint32_t)
{
	s->cluster->net.links[SWARM_LINK].shape.loss_ppm = 0;
}

void swarm_outage(struct swarm *s, struct kith_rng *r)
{
	const uint32_t percent = swarm_chance(r, 50) ? 100 : (uint32_t)swarm_between(r, 30, 100);
	const kith_us during = swarm_between(r, 0, 10 * KITH_SECOND);

	swarm_say(s, "the link drops %u %% for %.3f s", percent, (double)during / 1e6);
	s->cluster->net.links[SWARM_LINK].shape.loss_ppm = percent * (NET_EVERY / 100);
	swarm_later(s, cluster_now(s->cluster) + during, swarm_link_up, 0, 0);
}

void swarm_feed(struct swarm *s, uint32_t, uint32_t)
{
	for (struct cpu_budget *b = s->cluster->budgets; b != NULL; b = b->next)
		b->millicores = 1000 * SWARM_HOSTS_MAX;
}

/* At rest a host needs a twentieth of a millicore. */
void swarm_starve(struct swarm *s, struct kith_rng *r)
{
	const uint32_t count = 1 + (uint32_t)swarm_up_to(r, s->plan->hosts - 1);
	const uint32_t first = kith_rng_below(r, s->plan->hosts);
	const uint32_t millicores = count * (1 + (uint32_t)swarm_up_to(r, 49));
	const kith_us during = swarm_between(r, 0, 60 * KITH_SECOND);
	struct cpu_budget *b = cpu_budget_new(s->cluster, millicores);

	swarm_say(s, "%u hosts from n%02u share %u millicores for %.3f s", count, first, millicores,
		  (double)during / 1e6);
	for (uint32_t i = 0; i < count; i++)
		cpu_assign(b, (first + i) % s->plan->hosts);
	swarm_later(s, cluster_now(s->cluster) + during, swarm_feed, 0, 0);
}
