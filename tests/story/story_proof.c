/* SPDX-License-Identifier: ISC */
/* When a restarted host may believe its snapshot: the rules of core/node/proof.c. */
#include "sim/world/process.h"
#include "story/story.h"

static void start(struct cluster *c, uint32_t i)
{
	cluster_restart(c, i);
	cluster_set_seeds(c, i);
}

/* Host 0 is the seed, and each host has a snapshot. */
static struct cluster *running(uint32_t hosts)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(1));
	o.check = o.diary = false;
	c = cluster_new(hosts, &o);
	for (uint32_t i = 0; i < hosts; i++) {
		c->nodes[i].seed_hosts = 1;
		start(c, i);
	}
	cluster_run(c, 20 * S);
	for (uint32_t i = 0; i < hosts; i++)
		cluster_keep(c, i);
	return c;
}

static bool is_unproven(struct cluster *c, uint32_t observer, uint32_t host)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(cluster_node(c, observer), &cursor, &m);)
		if (cluster_index(c, &m.mid) == host)
			return kith_node_is_unproven(cluster_node(c, observer), &m.mid);
	fail_msg("host %u does not list host %u", observer, host);
	return false;
}

static void one_member_that_kept_running_proves_the_snapshot(void **state)
{
	struct cluster *c = running(30);

	(void)state;
	start(c, 1);
	assert_true(is_unproven(c, 1, 2));
	cluster_run(c, 200 * MS);
	assert_false(kith_node_is_unproven(cluster_node(c, 1), NULL));
	for (uint32_t i = 0; i < c->count; i++)
		assert_false(is_unproven(c, 1, i));
	cluster_free(&c);
}

static void after_a_power_cut_each_member_proves_only_itself(void **state)
{
	struct cluster *c = running(3);

	(void)state;
	for (uint32_t i = 0; i < c->count; i++)
		cluster_power_off(c, i);
	start(c, 0);
	start(c, 1);
	cluster_run(c, S);
	assert_false(is_unproven(c, 1, 0));
	assert_true(is_unproven(c, 1, 2));
	start(c, 2);
	cluster_run(c, 2 * S);
	assert_false(is_unproven(c, 1, 2));
	cluster_free(&c);
}

static void a_member_that_restarted_long_ago_proves_the_snapshot(void **state)
{
	struct cluster *c = running(30);

	(void)state;
	for (uint32_t i = 0; i < c->count; i++)
		cluster_power_off(c, i);
	for (uint32_t i = 0; i < c->count; i++)
		if (i != 1)
			start(c, i);
	cluster_run(c, 130 * S);
	start(c, 1);
	assert_true(kith_node_is_unproven(cluster_node(c, 1), NULL));
	cluster_run(c, S);
	assert_false(kith_node_is_unproven(cluster_node(c, 1), NULL));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_member_that_kept_running_proves_the_snapshot),
		cmocka_unit_test(after_a_power_cut_each_member_proves_only_itself),
		cmocka_unit_test(a_member_that_restarted_long_ago_proves_the_snapshot),
	};

	return story_run(tests);
}
