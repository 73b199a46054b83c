/* SPDX-License-Identifier: ISC */
/* story/nat.h: hosts in clouds and at home, and scenes that are played in three kinds of weather. */
#ifndef KITH_STORY_NAT_H
#define KITH_STORY_NAT_H

#include "story/mesh.h"

#include "sim/world/hubs.h"
#include "sim/world/offers.h"

enum { EAST = 1, WEST, HOME, SEEDS_EACH = 20 };

struct weather {
	const char *name;
	kith_us one_way_us;
	uint32_t loss_ppm;
	kith_us within_us; /* for any one step */
};

/* Loss can fail two tests, and in a partial mesh the third one comes about two minutes later. */
static const struct weather weathers[] = {{"calm", ONE_WAY, 0, 15 * S},
					  {"a round trip of 2 s", 1 * S, 0, 120 * S},
					  {"10 % loss", ONE_WAY, 100000, 180 * S}};
static const struct weather *weather = weathers;
static uint64_t seed = 1;

static inline struct cluster *with_seeds(bool is_partial, uint32_t seeds, uint32_t count)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(seed));
	o.is_mesh_partial = is_partial;
	o.share = true;
	o.watch = false; /* the checker takes every address for routable */
	o.weather.delay_us = weather->one_way_us;
	o.weather.loss_ppm = weather->loss_ppm;
	c = cluster_new(count, &o);
	c->where = weather->name;
	for (uint32_t i = 0; i < count; i++)
		c->nodes[i].seed_hosts = (1u << seeds) - 1;
	return c;
}

static inline struct kith_addr outer_of(uint32_t i)
{
	return (struct kith_addr){
		.family = 4, .port = CLUSTER_PORT, .ip = {203, 0, 113, (uint8_t)(i + 1)}};
}

static inline void put_in_cloud(struct cluster *c, uint32_t i, uint32_t cloud)
{
	topology_translate(&c->net, i, outer_of(i), cloud);
}

/* Its router forwards no port. */
static inline void put_at_home(struct cluster *c, uint32_t i)
{
	mesh_place(c, i, HOME);
	topology_translate(&c->net, i, outer_of(i), HOME);
}

static inline void start(struct cluster *c, uint32_t i)
{
	mesh_start(c, i);
	assert_int_equal(cluster_offer(c, i, "web", 80, 0), 0);
}

static inline void start_rest(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (!cluster_is_running(c, i))
			start(c, i);
}

enum addresses { INNER = 1, OUTER, BOTH, OTHER };

static inline enum addresses advertised(struct cluster *c, uint32_t i)
{
	const struct kith_addr both[] = {cluster_addr(c, i), c->net.hosts[i].outer};
	struct kith_member m;

	kith_node_self(cluster_node(c, i), &m);
	if (kith_addrs_eq(m.addrs, m.addr_count, both, 1))
		return INNER;
	if (kith_addrs_eq(m.addrs, m.addr_count, both + 1, 1))
		return OUTER;
	return kith_addrs_eq(m.addrs, m.addr_count, both, 2) ? BOTH : OTHER;
}

static inline bool is_marked(struct cluster *c, uint32_t i)
{
	return kith_node_is_behind_nat(cluster_node(c, i), NULL);
}

struct expected {
	uint32_t host;
	enum addresses addresses;
};

static inline bool is_as_expected(struct cluster *c, void *arg)
{
	const struct expected *e = arg;

	return advertised(c, e->host) == e->addresses && !is_marked(c, e->host);
}

static inline void wait_addresses(struct cluster *c, uint32_t i, enum addresses addresses)
{
	cluster_wait(c, weather->within_us, is_as_expected, &(struct expected){i, addresses},
		     "the host advertises those addresses, without the mark");
}

static inline bool do_all_answer_all(struct cluster *c, void *arg)
{
	(void)arg;
	for (uint32_t at = 0; at < c->count; at++)
		for (uint32_t i = 0; i < c->count; i++)
			if (cluster_is_running(c, at) && cluster_is_running(c, i) &&
			    cluster_offered(c, at, i, "web") == 0)
				return false;
	return true;
}

static inline void wait_all_answers(struct cluster *c)
{
	cluster_wait(c, weather->within_us, do_all_answer_all, NULL, "all answers are complete");
}

/* Outlasts a test and its first repetitions. */
static inline void keep_addresses(struct cluster *c, uint32_t from, uint32_t to,
				  enum addresses addresses)
{
	for (kith_us t = 0; t < 150 * S; t += 100 * MS) {
		for (uint32_t i = from; i <= to; i++)
			CLUSTER_CHECK(c, advertised(c, i) == addresses,
				      "%s has changed its addresses", c->nodes[i].name);
		cluster_run(c, 100 * MS);
	}
}

static inline void restart_from_snapshot(struct cluster *c, uint32_t i)
{
	cluster_keep(c, i);
	mesh_start(c, i);
}

static inline uint64_t streams_of(struct cluster *c, uint32_t i)
{
	return cluster_node(c, i)->stats.streams_opened;
}

static inline struct cluster *with_server(uint32_t hubs, bool is_metered)
{
	struct cluster *c = with_seeds(true, hubs, hubs + 1);

	put_in_cloud(c, hubs, EAST);
	cluster_meter(c, hubs, is_metered);
	start_rest(c);
	wait_addresses(c, hubs, BOTH);
	cluster_run(c, 100 * S);
	return c;
}

static inline struct cluster *with_two_clouds(bool is_partial)
{
	struct cluster *c = with_seeds(is_partial, 2, 4);

	for (uint32_t i = 0; i < c->count; i++)
		put_in_cloud(c, i, i % 2 == 0 ? EAST : WEST);
	start_rest(c);
	return c;
}

/* --- the runs -------------------------------------------------------------------------------- */

struct scene {
	void (*play)(void);
	size_t weather_count;
};

static inline void play(void **state)
{
	const struct scene *scene = *state;

	for (weather = weathers; weather < weathers + scene->weather_count; weather++)
		for (seed = 1; seed <= (weather->loss_ppm > 0 ? SEEDS_EACH : 1); seed++)
			scene->play();
}

#define SCENE_IN(f, count)                                                                         \
	{                                                                                          \
		#f, play, NULL, NULL, &(struct scene)                                              \
		{                                                                                  \
			f, count                                                                   \
		}                                                                                  \
	}
#define SCENE(f) SCENE_IN(f, sizeof(weathers) / sizeof(*weathers))
#define CALM_SCENE(f) SCENE_IN(f, 1)

#endif
