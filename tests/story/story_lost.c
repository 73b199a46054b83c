/* SPDX-License-Identifier: ISC */
/* A partition outlasts forget-after, and the only seed is gone. */
#include "story/story.h"

enum { SEED };

static bool sides_have_forgotten(struct cluster *c, void *unused)
{
	struct kith_view v;

	(void)unused;
	for (uint32_t i = SEED + 1; i < c->count; i++) {
		cluster_view(c, i, &v);
		if (v.failed + v.left + v.suspect > 0 || v.alive > c->count / 2)
			return false;
	}
	return true;
}

/* The hosts are odd in number, so that the sides are equal without the seed. */
static struct cluster *split(uint32_t hosts, uint64_t seed)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(seed));
	o.reap_after = 60 * S;
	c = cluster_new(hosts, &o);
	cluster_join_all(c);
	assert_int_equal(cluster_leave(c, SEED), 0);
	cluster_wait_status_everywhere(c, SEED, KITH_STATUS_LEFT, 5 * S);
	cluster_power_off(c, SEED);
	cluster_partition(c, hosts / 2 + 1);
	cluster_wait(c, 200 * S, sides_have_forgotten, NULL, "each side has forgotten the other");
	return c;
}

/* Only a few members dial in a minute, and tombstones cover the records of all the others. */
static void the_sides_find_each_other(void **state)
{
	struct cluster *c = split(25, 4200);

	(void)state;
	cluster_heal(c);
	cluster_wait_all_see_all(c, 90 * S);
	cluster_wait_equal_roots(c, 20 * S);
	cluster_free(&c);
}

/* Each host restarts twice, the second time from a rewritten snapshot. */
static void they_do_after_restarts(void **state)
{
	struct cluster *c = split(5, 4210);

	(void)state;
	for (int round = 0; round < 2; round++)
		for (uint32_t i = SEED + 1; i < c->count; i++) {
			c->nodes[i].kept_count = 0;
			kith_node_keep_all(cluster_node(c, i));
			cluster_keep(c, i);
			cluster_restart(c, i);
			cluster_run(c, 10 * S);
		}
	cluster_heal(c);
	cluster_wait_all_see_all(c, 90 * S);
	cluster_free(&c);
}

static void a_healed_cluster_stops_dialling(void **state)
{
	struct cluster *c = split(5, 4220);
	uint64_t syncs;

	(void)state;
	cluster_heal(c);
	cluster_wait_all_see_all(c, 90 * S);
	cluster_wait_equal_roots(c, 20 * S);
	cluster_run(c, 20 * S);
	syncs = CLUSTER_TOTAL(c, syncs);
	cluster_run(c, 300 * S);
	assert_int_equal(CLUSTER_TOTAL(c, syncs), syncs);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_sides_find_each_other),
		cmocka_unit_test(they_do_after_restarts),
		cmocka_unit_test(a_healed_cluster_stops_dialling),
	};

	return story_run(tests);
}
