/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_life.h"

#include "base/time.h"
#include "sim/swarm/swarm_fault.h"
#include "sim/swarm/swarm_mesh.h"
#include "sim/world/authorities.h"
#include "sim/world/claims.h"
#include "sim/world/faults.h"
#include "sim/world/offers.h"
#include "sim/world/report.h"

#include <stdio.h>
#include <stdlib.h>

enum { HOSTS_MAX = 7, SEEDS_MAX = 3, EPISODES = 3, HOUR_S = 3600, DAY_S = 24 * HOUR_S };

/* Long enough for both invariants to apply. */
static const kith_us settle_us = 130 * KITH_SECOND, snapshot_gap_us = 20 * KITH_SECOND;

struct life {
	struct swarm swarm; /* for its cluster and its log */
	struct kith_rng rng;
	uint32_t seeds; /* the first hosts */
};

static kith_us seconds_up_to(struct life *l, int64_t most_s)
{
	return swarm_up_to(&l->rng, most_s * 1000) * KITH_MS;
}

/* Lets time pass. Meanwhile the hosts write their snapshots, and some change their services. */
static void pass(struct life *l, kith_us time_us, bool has_changes)
{
	struct cluster *c = l->swarm.cluster;

	for (kith_us left_us = time_us; left_us > 0; left_us -= snapshot_gap_us) {
		const uint32_t owner = kith_rng_below(&l->rng, c->count);

		if (has_changes && left_us == time_us && cluster_is_running(c, owner)) {
			const bool has_batch = c->nodes[owner].offer_count > 1;

			swarm_say(&l->swarm, "n%02u %s batch", owner,
				  has_batch ? "drops" : "offers");
			(void)cluster_offer(c, owner, "batch", has_batch ? 0 : 81, 0);
		}
		cluster_run(c, kith_us_min(left_us, snapshot_gap_us));
		for (uint32_t i = 0; i < c->count; i++)
			if (cluster_is_running(c, i))
				cluster_keep(c, i);
	}
}

/* kithd does not start while its certificate has expired by its own clock. */
static void start(struct life *l, uint32_t i)
{
	struct cluster *c = l->swarm.cluster;
	struct kith_config config;
	int error;

	if (c->nodes[i].node != NULL)
		return;
	cluster_config(c, i, &config);
	error = cluster_start_with(c, i, &config);
	swarm_say(&l->swarm, "start n%02u%s", i, error != 0 ? ", in vain" : "");
	CLUSTER_CHECK(c, error == 0 || error == KITH_EEXPIRED, "%s", kith_strerror(error));
	if (error != 0)
		return;
	cluster_set_seeds(c, i);
	(void)cluster_offer(c, i, "web", 80, 0);
}

static void stop(struct life *l, uint32_t i)
{
	struct cluster *c = l->swarm.cluster;

	if (c->nodes[i].node == NULL)
		return;
	swarm_say(&l->swarm, "stop n%02u", i);
	if (swarm_chance(&l->rng, 50))
		cluster_keep(c, i);
	cluster_crash(c, i);
}

/* Returns a bit for one host, for some, or for all. */
static uint32_t draw_hosts(struct life *l)
{
	const uint32_t count = l->swarm.cluster->count, all = (1u << count) - 1;
	const uint32_t one = 1u << kith_rng_below(&l->rng, count),
		       luck = kith_rng_below(&l->rng, 100);

	return luck < 50 ? one : luck < 80 ? one | kith_rng_below(&l->rng, all) : all;
}

/* Calls fn for these hosts in any order, up to gap_s apart. */
static void for_each(struct life *l, uint32_t hosts, int64_t gap_s,
		     void (*fn)(struct life *l, uint32_t i))
{
	while (hosts != 0) {
		const uint32_t i = kith_rng_below(&l->rng, l->swarm.cluster->count);

		if ((hosts >> i & 1) == 0)
			continue;
		hosts &= ~(1u << i);
		fn(l, i);
		if (gap_s > 0)
			pass(l, seconds_up_to(l, gap_s), false);
	}
}

static void restart(struct life *l, uint32_t i)
{
	stop(l, i);
	start(l, i);
}

/* --- the episodes ---------------------------------------------------------------------------- */

static void lose_snapshot(struct life *l, uint32_t i)
{
	swarm_say(&l->swarm, "n%02u loses its snapshot", i);
	l->swarm.cluster->nodes[i].kept_count = 0;
}

static void outage(struct life *l)
{
	const uint32_t hosts = draw_hosts(l), luck = kith_rng_below(&l->rng, 100);

	for_each(l, hosts, 0, stop);
	if (luck < 30)
		for_each(l, hosts, 0, lose_snapshot);
	pass(l, seconds_up_to(l, 200) + (luck >= 80 ? HOUR_S * KITH_SECOND : 0), true);
	for_each(l, hosts, swarm_chance(&l->rng, 50) ? 1 : 40, start);
}

static void set_clock_right(struct life *l, uint32_t i)
{
	swarm_say(&l->swarm, "the clock of n%02u is right", i);
	cluster_wall_skew(l->swarm.cluster, i, 0, true);
}

static void clock_step(struct life *l)
{
	static const int64_t most_s[] = {2 * DAY_S, 5 * DAY_S, 30 * DAY_S, 800 * DAY_S};
	struct cluster *c = l->swarm.cluster;
	const int64_t size_s = swarm_between(&l->rng, 0, most_s[kith_rng_below(&l->rng, 4)]);
	const int64_t step_s = swarm_chance(&l->rng, 65) ? size_s : -size_s;
	const bool is_trusted = swarm_chance(&l->rng, 50);
	const uint32_t i = kith_rng_below(&l->rng, c->count);

	swarm_say(&l->swarm, "the clock of n%02u steps by %.1f h%s", i, (double)step_s / HOUR_S,
		  is_trusted ? ", and is trusted" : "");
	cluster_wall_skew(c, i, 1000 * step_s, is_trusted);
	pass(l, seconds_up_to(l, 200), true);
	if (swarm_chance(&l->rng, 40))
		restart(l, i);
	pass(l, seconds_up_to(l, 500), true);
	set_clock_right(l, i);
	start(l, i);
}

/* The members drop the host 200 s from now. */
static void shorten_certificate(struct life *l, uint32_t i)
{
	swarm_say(&l->swarm, "n%02u gets a certificate that ends soon", i);
	cluster_renew(l->swarm.cluster, i, 200 - HOUR_S);
}

static void renew(struct life *l, uint32_t i)
{
	const bool restarts = swarm_chance(&l->rng, 50);

	if (restarts)
		stop(l, i);
	swarm_say(&l->swarm, "n%02u is renewed", i);
	cluster_renew(l->swarm.cluster, i, INT64_C(400) * DAY_S);
	start(l, i);
}

static void expiry(struct life *l)
{
	const uint32_t hosts = draw_hosts(l);

	for_each(l, hosts, 0, shorten_certificate);
	pass(l, 200 * KITH_SECOND + seconds_up_to(l, 100), false);
	pass(l, seconds_up_to(l, 200), true);
	for_each(l, hosts, 100, renew);
}

/* The host may be a seed, so this episode comes last. */
static void expulsion(struct life *l)
{
	struct cluster *c = l->swarm.cluster;
	/* Without its only hub, a star could not even spread the revocation. */
	const uint32_t i =
		c->opts.is_mesh_partial && l->seeds == 1 ? 1 : kith_rng_below(&l->rng, 2);

	swarm_say(&l->swarm, "n%02u is revoked", i);
	(void)cluster_revoke(c, 1 - i, i);
	pass(l, settle_us, true);
	if (swarm_chance(&l->rng, 50))
		lose_snapshot(l, i);
	start(l, i);
	pass(l, settle_us, false);
}

/* A host that fetches a large catalogue answers before it is ready. */
static void large_join(struct life *l)
{
	enum { INSTANCES = 160, TAG_BYTES = 600 };
	struct cluster *c = l->swarm.cluster;
	const uint32_t hosts = draw_hosts(l);

	swarm_say(&l->swarm, "the hosts offer %d more instances, and drop some", INSTANCES);
	for (uint32_t i = 0; i < INSTANCES; i++) {
		const uint32_t owner = i % c->count, tag_bytes = kith_rng_below(&l->rng, TAG_BYTES);
		char name[16];

		snprintf(name, sizeof(name), "s%u", i / c->count);
		(void)cluster_offer(c, owner, name, 80, (uint16_t)tag_bytes);
		if (swarm_chance(&l->rng, 10))
			(void)cluster_offer(c, owner, name, 0, 0);
	}
	pass(l, settle_us, false);
	for_each(l, hosts, 0, stop);
	for_each(l, hosts, 0, lose_snapshot);
	for_each(l, hosts, 5, start);
	pass(l, settle_us, false);
	swarm_say(&l->swarm, "%u early answers", c->early_answers);
}

void swarm_life_run(const struct swarm_plan *plan, bool tells, const struct look *look,
		    const char *replay, struct swarm_result *result)
{
	static void (*const episodes[])(struct life *l) = {outage, clock_step, expiry};
	const uint64_t seed = plan->seed;
	struct life *l = calloc(1, sizeof(*l));
	struct cluster_opts o;
	struct cluster *c;

	if (l == NULL)
		abort();
	swarm_knob(&l->rng, seed, "life");
	cluster_opts_init(&o, seed);
	o.weather.delay_us = swarm_between(&l->rng, 100, 20 * KITH_MS);
	o.ask_us = KITH_SECOND;
	o.check = o.diary = false;
	o.readiness = true;
	look_opts(look, &o);
	c = cluster_new((uint32_t)swarm_between(&l->rng, 2, HOSTS_MAX), &o);
	look_at(look, c);
	c->again = replay;
	l->swarm.cluster = c;
	l->swarm.log = tells;
	l->seeds = (uint32_t)swarm_between(&l->rng, 1, c->count < SEEDS_MAX ? c->count : SEEDS_MAX);
	for (uint32_t i = 0; i < c->count; i++)
		c->nodes[i].seed_hosts = (1u << l->seeds) - 1;
	c->nodes[0].ready_inputs = swarm_chance(&l->rng, 60) ? KITH_READY_FIRST : 0;
	if (c->nodes[0].ready_inputs != 0 && l->seeds == 1 && swarm_chance(&l->rng, 50))
		c->nodes[0].seed_hosts = 0;
	swarm_say(&l->swarm, "the life of %u hosts with %u seeds, %s a first host", c->count,
		  l->seeds, c->nodes[0].ready_inputs != 0 ? "with" : "without");
	if (plan->hubs > 0)
		swarm_mesh_build(&l->swarm, seed, l->seeds);
	if (plan->has_metered)
		swarm_mesh_meter(&l->swarm, seed);
	if (plan->blocks_udp)
		swarm_mesh_block_udp(&l->swarm, seed, 0);
	for_each(l, (1u << c->count) - 1, swarm_chance(&l->rng, 50) ? 1 : 100, start);
	pass(l, settle_us, false);
	for (int i = 0; i < EPISODES; i++) {
		episodes[kith_rng_below(&l->rng, sizeof(episodes) / sizeof(*episodes))](l);
		pass(l, settle_us, false);
	}
	if (swarm_chance(&l->rng, 30))
		expulsion(l);
	else if (swarm_chance(&l->rng, 50))
		large_join(l);
	result->ran_us += cluster_now(c) - WORLD_START;
	result->steps += c->world.steps;
	result->hash ^= c->hash;
	cluster_free(&c);
	free(l);
}
