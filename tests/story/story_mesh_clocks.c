/* SPDX-License-Identifier: ISC */
/* A host judges its clock although a partial mesh spares the probes that bring those of others. */
#include "story/mesh.h"

#include "sim/world/hubs.h"

enum { HUB, HUBS = 3, SERVERS = 3, BRANCHES = 6 };

/* Moves a wall clock in steps that are too small to count as a jump. */
static void slew(struct cluster *c, uint32_t host, int64_t to_ms)
{
	const int64_t step_ms = to_ms > c->nodes[host].wall_skew_ms ? 500 : -500;

	while (c->nodes[host].wall_skew_ms != to_ms) {
		cluster_wall_skew(c, host, c->nodes[host].wall_skew_ms + step_ms, true);
		cluster_run(c, S);
	}
}

/* The drift begins after the clocks of the joins have expired. Frees the cluster. */
static void assert_drift_is_reported(struct cluster *c, uint32_t host)
{
	const struct kith_clocks *clocks = cluster_node(mesh_settle(c), host)->clocks;

	cluster_run(c, KITH_CLOCK_FRESH);
	slew(c, host, 90000);
	cluster_run(c, KITH_CLOCK_FRESH);
	assert_true(clocks->differs);
	slew(c, host, 0);
	cluster_run(c, KITH_CLOCK_FRESH);
	assert_false(clocks->differs);
	cluster_free(&c);
}

static struct cluster *metered_star(uint32_t hubs, uint32_t servers)
{
	struct cluster *c = mesh_new(hubs, servers, BRANCHES);

	for (uint32_t i = hubs + servers; i < c->count; i++)
		cluster_meter(c, i, true);
	return c;
}

static void a_hub_among_hubs_reports_its_drift(void **state)
{
	(void)state;
	assert_drift_is_reported(mesh_new(HUBS, 0, BRANCHES), HUB);
}

static void a_lone_hub_of_metered_branches_reports_its_drift(void **state)
{
	(void)state;
	assert_drift_is_reported(metered_star(1, 0), HUB);
}

static void a_metered_branch_with_servers_reports_its_drift(void **state)
{
	(void)state;
	assert_drift_is_reported(metered_star(HUBS, SERVERS), HUBS + SERVERS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_hub_among_hubs_reports_its_drift),
		cmocka_unit_test(a_lone_hub_of_metered_branches_reports_its_drift),
		cmocka_unit_test(a_metered_branch_with_servers_reports_its_drift),
	};

	return story_run(tests);
}
