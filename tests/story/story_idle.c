/* SPDX-License-Identifier: ISC */
/* Idle connections and the probe schedule in a cluster at rest. */
#include "story/story.h"

static void idle_connections_cost_nothing_at_rest(void **state)
{
	struct cluster *c = story_joined(8, 3100);
	const uint64_t sent = CLUSTER_TOTAL(c, stream_bytes_sent);

	(void)state;
	cluster_run(c, 400 * S); /* beyond every deadline of a sync */
	assert_int_equal(CLUSTER_TOTAL(c, streams), 2 * 8);
	assert_int_equal(CLUSTER_TOTAL(c, stream_bytes_sent), sent);
	cluster_free(&c);
}

static void they_follow_the_ring_without_probes(void **state)
{
	struct cluster *c = story_new(8, 3101);

	(void)state;
	cluster_start(c, 0);
	for (uint32_t i = 1; i < 8; i++) {
		cluster_start(c, i);
		cluster_join(c, i, 0);
		cluster_run(c, 8 * S);
		assert_int_equal(CLUSTER_TOTAL(c, streams), 2 * (i + 1));
	}
	assert_int_equal(cluster_leave(c, 3), 0);
	cluster_run(c, 8 * S);
	assert_int_equal(CLUSTER_TOTAL(c, streams), 2 * 7);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_express), 0);
	cluster_free(&c);
}

static void failed_dials_back_off(void **state)
{
	struct cluster *c = story_new(2, 3102);
	uint64_t opened;

	(void)state;
	cluster_start(c, 0);
	cluster_start(c, 1);
	cluster_join(c, 1, 0);
	cluster_run(c, S);
	cluster_stall(c, 0, 1);
	opened = CLUSTER_TOTAL(c, streams_opened);
	cluster_run(c, 600 * S);
	assert_int_equal(CLUSTER_TOTAL(c, streams_opened) - opened, 2 * 4);
	cluster_free(&c);
}

static void members_that_start_together_probe_evenly(void **state)
{
	struct cluster *c = story_joined(20, 3103);

	(void)state;
	for (int i = 0; i < 50; i++) {
		const uint64_t rounds = CLUSTER_TOTAL(c, rounds);

		cluster_run(c, 200 * MS);
		assert_in_range(CLUSTER_TOTAL(c, rounds) - rounds, 3, 5);
	}
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_connections_cost_nothing_at_rest),
		cmocka_unit_test(they_follow_the_ring_without_probes),
		cmocka_unit_test(failed_dials_back_off),
		cmocka_unit_test(members_that_start_together_probe_evenly),
	};

	return story_run(tests);
}
