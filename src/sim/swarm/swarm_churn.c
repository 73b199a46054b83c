/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_churn.h"

#include "sim/swarm/swarm.h"
#include "sim/world/claims.h"
#include "sim/world/offers.h"
#include "sim/world/reach.h"

static const char service[] = "job";

static bool is_live(const struct swarm *s, uint32_t host)
{
	const struct cluster *c = s->cluster;

	return cluster_is_running(c, host) && !s->is_gone[host] && !c->nodes[host].is_revoked &&
	       !c->net.hosts[host].stopped;
}

static void change(struct swarm *s)
{
	const uint32_t host = kith_rng_below(&s->churn, s->plan->hosts);
	const uint16_t port = (uint16_t)swarm_between(&s->churn, 1, 1000);

	if (is_live(s, host))
		(void)cluster_offer(s->cluster, host, service, port, 0);
}

static void change_again(struct swarm *s, uint32_t unused, uint32_t unused2)
{
	change(s);
	swarm_later(s, cluster_now(s->cluster) + s->plan->churn_gap_us, change_again, unused,
		    unused2);
}

void swarm_churn_begin(struct swarm *s)
{
	swarm_knob(&s->churn, s->plan->seed, "what changes");
	if (s->plan->churn_gap_us > 0)
		change_again(s, 0, 0);
}

static bool finds_lag(struct swarm *s, uint32_t *observer, uint32_t *owner)
{
	struct cluster *c = s->cluster;

	for (*observer = 0; *observer < c->count; ++*observer)
		for (*owner = 0; *owner < c->count; ++*owner)
			if (is_live(s, *observer) && is_live(s, *owner) &&
			    (cluster_status(c, *observer, *owner) != KITH_STATUS_ALIVE ||
			     !cluster_lists_services(c, *observer, *owner, service)))
				return true;
	return false;
}

void swarm_churn_end(struct swarm *s)
{
	struct cluster *c = s->cluster;
	const kith_us bound_us = SWARM_BOUND(c->count, reach_period_us(c));
	uint32_t observer, owner;

	for (kith_us took_us = 0; s->plan->churn_gap_us > 0 && finds_lag(s, &observer, &owner);
	     took_us += s->plan->churn_gap_us) {
		CLUSTER_CHECK(c, took_us < bound_us,
			      "under churn, %s lacks %s or its services %.0f s after the faults",
			      c->nodes[observer].name, c->nodes[owner].name, (double)took_us / 1e6);
		change(s);
		cluster_run(c, s->plan->churn_gap_us);
	}
}
