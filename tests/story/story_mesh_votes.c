/* SPDX-License-Identifier: ISC */
/* The purpose of each rule in core/mesh/votes.c. */
#include "story/mesh.h"

enum { HUB, HUBS = 3, ANN = HUBS, BOB, MANY = 20 };

static uint32_t voters(struct cluster *c, uint32_t at)
{
	struct kith_peer *hubs[KITH_POLLED_HUBS];

	return kith_mesh_begin_poll(cluster_node(c, at), hubs);
}

static void a_branch_learns_of_a_death_without_a_probe(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, MANY);
	uint32_t probed = 0;

	(void)state;
	cluster_power_off(c, BOB);
	cluster_wait_status_everywhere(c, BOB, KITH_STATUS_FAILED, 12 * S);
	for (uint32_t i = BOB + 1; i < c->count; i++)
		probed += cluster_node(c, i)->stats.rounds_failed > 0;
	assert_in_range(probed, 0, KITH_OBSERVERS + 2);
	assert_in_range(mesh_rounds(c, BOB + 1, c->count, KITH_CAUSE_SUCCESSOR), 0, 4);
	cluster_free(&c);
}

static void a_member_that_only_advertises_a_seed_has_no_vote(void **state)
{
	struct cluster *c = mesh_running(1, 1, 2);
	const struct kith_addr addrs[] = {cluster_addr(c, 1), cluster_addr(c, HUB)};
	const struct kith_node *laptop = cluster_node(c, 2);

	(void)state;
	assert_int_equal(kith_node_advertise(cluster_node(c, 1), cluster_clock(c, 1), addrs, 2), 0);
	process_tick(&c->nodes[1]);
	cluster_run(c, 20 * S);
	assert_true(kith_mesh_is_hub(laptop, mesh_peer(c, 2, 1)));
	assert_int_equal(voters(c, 2), 1);
	assert_true(kith_mesh_is_polled(laptop, mesh_peer(c, 2, HUB)));
	cluster_power_off(c, HUB);
	cluster_wait_status(c, 2, HUB, KITH_STATUS_FAILED, 20 * S);
	cluster_run(c, 2 * S);
	assert_int_equal(voters(c, 2), 0);
	assert_false(kith_mesh_leaves_to_hubs(laptop, mesh_peer(c, 2, 3)));
	cluster_free(&c);
}

static void a_hub_that_sends_from_another_port_is_proven_by_a_stream(void **state)
{
	struct cluster *c = mesh_new(1, 1, 0);

	(void)state;
	mesh_place(c, HUB, HUB);
	c->net.hosts[HUB].is_forwarded = true;
	mesh_settle(c);
	assert_int_equal(voters(c, 1), 1);
	cluster_free(&c);
}

static void a_hub_that_has_just_returned_has_no_vote_and_leaves_none_to_decide_alone(void **state)
{
	(void)state;
	for (uint32_t hubs = 2; hubs <= HUBS; hubs++) {
		struct cluster *c = mesh_running(hubs, 0, 2);

		cluster_cut_off(c, HUB);
		cluster_wait_status(c, hubs, HUB, KITH_STATUS_FAILED, 20 * S);
		cluster_reconnect(c, HUB);
		cluster_wait_status(c, hubs, HUB, KITH_STATUS_ALIVE, 20 * S);
		cluster_run(c, 5 * S);
		assert_int_equal(voters(c, hubs), hubs == 2 ? 0 : 2);
		cluster_run(c, 12 * S);
		assert_int_equal(voters(c, hubs), hubs);
		cluster_free(&c);
	}
}

static void a_slow_branch_polls_the_hubs_within_two_periods(void **state)
{
	struct cluster *c = mesh_with_period(mesh_new(HUBS, 0, 2), HUBS, 30 * S);

	(void)state;
	cluster_run(c, 45 * S);
	assert_int_equal(voters(c, ANN), HUBS);
	cluster_free(&c);
}

static enum kith_poll vote(struct cluster *c, uint32_t hub)
{
	return kith_mesh_vote(cluster_node(c, ANN), mesh_peer(c, ANN, hub), mesh_peer(c, ANN, BOB));
}

static void only_all_hubs_together_decide_and_a_long_dispute_ends_in_a_probe(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 2);

	(void)state;
	for (int period = 0; period < 14; period++) {
		assert_int_equal(voters(c, ANN), HUBS);
		assert_int_not_equal(vote(c, 0), KITH_POLL_AGREED);
		assert_int_equal(vote(c, 1), period < 12 ? KITH_POLL_OPEN : KITH_POLL_STUCK);
		cluster_run(c, S);
	}
	assert_int_equal(vote(c, 2), KITH_POLL_AGREED);
	cluster_free(&c);
}

static void no_vote_counts_against_a_member_that_has_just_restarted(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 2);

	(void)state;
	mesh_start(c, BOB);
	mesh_wait_reach(c, ANN, BOB, KITH_REACH_PENDING, S);
	assert_int_equal(voters(c, ANN), HUBS);
	for (uint32_t hub = HUB; hub < HUBS; hub++)
		assert_int_equal(vote(c, hub), KITH_POLL_OPEN);
	cluster_free(&c);
}

/* The slow branch has not noticed the outage of its only hub, and is the first to ping it. */
static void a_hub_keeps_the_verdicts_of_its_own_outage_to_itself(void **state)
{
	struct cluster *c = mesh_new(1, 4, 0);
	const uint32_t slow = c->count - 1;

	(void)state;
	for (uint32_t i = 1; i < c->count; i++)
		topology_place(&c->net, i, i, 0);
	mesh_with_period(c, slow, 30 * S);
	cluster_run(c, 310 * S);
	cluster_pause(c, slow);
	cluster_cut_off(c, HUB);
	for (uint32_t i = 1; i < c->count; i++) {
		cluster_wait_status(c, HUB, i, KITH_STATUS_FAILED, 90 * S);
		cluster_forbid(c, slow, i, KITH_STATUS_FAILED);
		if (i != slow)
			cluster_cut(c, HUB, i);
	}
	cluster_reconnect(c, HUB);
	assert_false(kith_mesh_shares_verdicts(cluster_node(c, HUB), mesh_peer(c, HUB, slow)));
	cluster_resume(c, slow);
	for (int i = 0; i < 10; i++) {
		mesh_probe(c, slow, HUB);
		cluster_run(c, S);
	}
	assert_int_equal(cluster_status(c, HUB, slow), KITH_STATUS_ALIVE);
	assert_false(kith_mesh_shares_verdicts(cluster_node(c, HUB), mesh_peer(c, HUB, slow)));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_branch_learns_of_a_death_without_a_probe),
		cmocka_unit_test(a_member_that_only_advertises_a_seed_has_no_vote),
		cmocka_unit_test(a_hub_that_sends_from_another_port_is_proven_by_a_stream),
		cmocka_unit_test(
			a_hub_that_has_just_returned_has_no_vote_and_leaves_none_to_decide_alone),
		cmocka_unit_test(a_slow_branch_polls_the_hubs_within_two_periods),
		cmocka_unit_test(only_all_hubs_together_decide_and_a_long_dispute_ends_in_a_probe),
		cmocka_unit_test(no_vote_counts_against_a_member_that_has_just_restarted),
		cmocka_unit_test(a_hub_keeps_the_verdicts_of_its_own_outage_to_itself),
	};

	return story_run(tests);
}
