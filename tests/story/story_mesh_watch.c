/* SPDX-License-Identifier: ISC */
/* The purpose of each rule in core/mesh/watch.c. */
#include "story/mesh.h"

#include "sim/world/user_events.h"

enum { HUB, HUBS = 3, ANN = HUBS, BOB, MANY = 20 };

static uint64_t watch_rounds_in(struct cluster *c, kith_us during_us)
{
	const uint64_t before = mesh_rounds(c, HUB, HUBS, KITH_CAUSE_WATCH);

	cluster_run(c, during_us);
	return mesh_rounds(c, HUB, HUBS, KITH_CAUSE_WATCH) - before;
}

static void hubs_probe_no_branch_that_keeps_its_own_period(void **state)
{
	(void)state;
	for (kith_us period_us = S; period_us <= 4 * S; period_us *= 4) {
		struct cluster *c = mesh_with_period(mesh_new(HUBS, 0, 8), HUBS, period_us);

		cluster_run(c, 30 * S);
		assert_int_equal(watch_rounds_in(c, 60 * S), 0);
		cluster_free(&c);
	}
}

static void an_early_ping_makes_the_next_one_no_more_urgent(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 8);

	(void)state;
	for (int turn = 0; turn < 5; turn++) {
		mesh_probe(c, ANN, HUB);
		assert_int_equal(watch_rounds_in(c, 10 * S), 0);
	}
	cluster_free(&c);
}

static void an_absence_does_not_postpone_the_next_ping(void **state)
{
	static const kith_us gaps_us[] = {S, S, 60 * S};
	struct cluster *c = mesh_running(1, ANN, 0);
	struct kith_node *n = cluster_node(c, HUB);

	(void)state;
	for (size_t i = 0; i < sizeof(gaps_us) / sizeof(gaps_us[0]); i++) {
		n->now += gaps_us[i];
		kith_mesh_on_ping(n, mesh_peer(c, HUB, ANN));
	}
	assert_in_range(kith_mesh_watch_at(n, mesh_peer(c, HUB, ANN)) - n->now, S, 2 * S);
	cluster_free(&c);
}

static void a_slow_branch_gets_little_more_than_keepalives(void **state)
{
	struct cluster *c = mesh_with_period(mesh_new(HUBS, 0, MANY), HUBS, 30 * S);

	(void)state;
	cluster_run(c, 90 * S);
	assert_in_range(watch_rounds_in(c, 90 * S), 1, MANY * HUBS * 90 / 15);
	cluster_free(&c);
}

/* Returns whether the first hub probes the last host in its turn, and frees the cluster. */
static bool has_turn(struct cluster *c)
{
	struct kith_peer *last = mesh_peer(c, HUB, c->count - 1);
	const bool result = kith_mesh_probe_target(cluster_node(c, HUB), last) == last;

	cluster_free(&c);
	return result;
}

static void only_a_lone_hub_has_turns_for_a_quick_branch_behind_nat(void **state)
{
	struct cluster *c = mesh_new(HUBS, 8, 0);

	(void)state;
	for (uint32_t i = HUBS; i < c->count; i++)
		topology_place(&c->net, i, i, 0);
	assert_true(has_turn(mesh_settle(c)));
	assert_true(has_turn(mesh_running(1, 0, 8)));
	assert_false(has_turn(mesh_running(HUBS, 0, 8)));
	assert_true(has_turn(mesh_with_period(mesh_new(HUBS, 0, 8), HUBS, S / 2)));
	c = mesh_with_period(mesh_new(HUBS, 0, 8), HUBS, 4 * S);
	cluster_run(c, 40 * S);
	assert_true(has_turn(c));
}

static void hubs_that_are_half_of_the_members_have_turns_for_all(void **state)
{
	(void)state;
	for (uint32_t branches = HUBS; branches <= HUBS + 1; branches++) {
		struct cluster *c = mesh_running(HUBS, 0, branches);
		uint32_t omitted = 0;

		for (uint32_t i = ANN; i < c->count; i++)
			omitted += kith_mesh_probe_target(cluster_node(c, HUB),
							  mesh_peer(c, HUB, i)) !=
				   mesh_peer(c, HUB, i);
		assert_int_equal(omitted > 0, branches > HUBS);
		cluster_free(&c);
	}
}

/* The probe timeout is 200 ms. The slack and the rest of the hub's timer each take a quarter. */
static void a_hub_soon_misses_the_ping_of_a_branch_that_it_does_not_probe(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, MANY);

	(void)state;
	cluster_run(c, MANY * S);
	for (uint32_t i = ANN; i < c->count; i++) {
		const uint64_t before = mesh_rounds(c, HUB, HUB + 1, KITH_CAUSE_WATCH);

		mesh_wait_sent(c, i, cluster_addr(c, HUB), 4 * S);
		cluster_run(c, 2 * ONE_WAY);
		cluster_cut(c, i, HUB);
		cluster_run(c, HUBS * S + 100 * MS);
		assert_int_equal(mesh_rounds(c, HUB, HUB + 1, KITH_CAUSE_WATCH), before + 1);
		cluster_heal(c);
		cluster_run(c, S);
	}
	cluster_free(&c);
}

static void a_hub_measures_the_round_trip_to_each_branch(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, MANY);

	(void)state;
	cluster_run(c, MANY * S);
	for (uint32_t i = ANN; i < c->count; i++)
		assert_in_range(kith_talk_of(cluster_node(c, HUB), mesh_peer(c, HUB, i))->rtt_us,
				ONE_WAY, 3 * ONE_WAY);
	cluster_free(&c);
}

/* The event reaches nobody while the branch still announces it. */
static void a_hub_fetches_the_events_of_a_branch_that_it_does_not_probe(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 8);

	(void)state;
	mesh_wait_sent(c, ANN, cluster_addr(c, HUB), 4 * S);
	cluster_run(c, AT_ONCE);
	cluster_mute(c, ANN, true);
	assert_int_equal(user_events_send(c, ANN, "e", 20), 0);
	cluster_run(c, 700 * MS);
	cluster_mute(c, ANN, false);
	cluster_run(c, 4 * S);
	assert_int_equal(user_events_read(c, HUB, ANN, "e").count, 1);
	cluster_free(&c);
}

/* The other hubs release the hub, so only the branches have anything to report. */
static void a_hub_learns_of_its_quarantine_from_branches_that_it_does_not_probe(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 8);
	struct kith_feedback feedback;

	(void)state;
	for (int flap = 0; flap < 4; flap++) {
		cluster_crash(c, HUB);
		cluster_wait_status_everywhere(c, HUB, KITH_STATUS_FAILED, 20 * S);
		mesh_settle(c);
	}
	for (uint32_t i = HUB + 1; i < HUBS; i++)
		assert_int_equal(kith_node_release(cluster_node(c, i), cluster_clock(c, i),
						   &c->nodes[HUB].mid),
				 0);
	cluster_run(c, 60 * S);
	assert_true(kith_flap_is_quarantined(mesh_peer(c, ANN, HUB)));
	kith_node_feedback(cluster_node(c, HUB), &feedback);
	assert_true(feedback.quarantined);
	cluster_free(&c);
}

static void a_hub_learns_that_a_branch_cannot_connect_to_it(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 8);
	uint64_t token;

	(void)state;
	cluster_stall(c, ANN, HUB);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(cluster_ping(c, ANN, HUB, &token), 0);
		cluster_run(c, 6 * S);
	}
	assert_non_null(kith_symptom_find(cluster_node(c, HUB), &c->nodes[ANN].mid,
					  KITH_SYMPTOM_NO_TCP_THERE));
	cluster_free(&c);
}

static void a_branch_pings_only_the_failed_members_that_it_has_reached(void **state)
{
	struct cluster *c = mesh_running(1, 1, 8);

	(void)state;
	cluster_cut(c, ANN, 1);
	mesh_wait_reach(c, ANN, 1, KITH_REACH_RELAYED, 30 * S);
	cluster_power_off(c, 1);
	cluster_power_off(c, BOB);
	cluster_run(c, 30 * S);
	assert_int_equal(mesh_sent(c, ANN, cluster_addr(c, BOB), 30 * S), 0);
	assert_int_not_equal(mesh_sent(c, ANN, cluster_addr(c, 1), 30 * S), 0);
	cluster_free(&c);
}

/* Among eight closed paths, the rare turns alone would come to each once in 48 s. */
static void a_young_path_gets_more_than_the_rare_turns(void **state)
{
	struct cluster *c = mesh_new(1, 1, 8);

	(void)state;
	cluster_cut(c, 1, 2);
	mesh_settle(c);
	assert_in_range(mesh_sent(c, 2, cluster_addr(c, 1), 96 * S), 3, 8);
	cluster_free(&c);
}

static void a_branch_greets_less_often_the_longer_a_path_is_closed(void **state)
{
	(void)state;
	for (kith_us closed_us = 20 * S; closed_us <= 2000 * S; closed_us *= 100) {
		struct cluster *c = mesh_new(1, 1, 2);

		cluster_cut(c, 1, 2);
		mesh_settle(c);
		cluster_run(c, closed_us);
		if (closed_us > 100 * S)
			assert_in_range(mesh_sent(c, 2, cluster_addr(c, 1), 120 * S), 8, 12);
		cluster_heal(c);
		mesh_wait_reach(c, 2, 1, KITH_REACH_DIRECT, closed_us > 100 * S ? 13 * S : 11 * S);
		cluster_free(&c);
	}
}

static void a_server_that_pings_a_hub_now_and_then_is_not_watched_for_good(void **state)
{
	struct cluster *c = mesh_running(HUBS, MANY, 0);

	(void)state;
	assert_in_range(watch_rounds_in(c, 30 * S), 0, HUBS * 30);
	cluster_free(&c);
}

static void a_hub_misses_a_dead_branch_within_a_period(void **state)
{
	struct cluster *c = mesh_new(HUBS, MANY, 0);

	(void)state;
	for (uint32_t i = HUBS; i < c->count; i++)
		topology_place(&c->net, i, i, 0);
	mesh_settle(c);
	cluster_power_off(c, ANN);
	assert_int_not_equal(watch_rounds_in(c, 1500 * MS), 0);
	cluster_free(&c);
}

/* The branch returns by a sync, and dies before its first ping. */
static void a_hub_expects_a_ping_from_a_branch_that_has_returned(void **state)
{
	struct cluster *c = mesh_running(1, 0, MANY);

	(void)state;
	cluster_power_off(c, BOB);
	cluster_run(c, 60 * S);
	mesh_start(c, BOB);
	cluster_wait_status(c, HUB, BOB, KITH_STATUS_ALIVE, S);
	cluster_run(c, AT_ONCE);
	cluster_power_off(c, BOB);
	assert_in_range(kith_mesh_watch_at(cluster_node(c, HUB), mesh_peer(c, HUB, BOB)),
			cluster_clock(c, HUB), cluster_clock(c, HUB) + 2 * S);
	cluster_free(&c);
}

static void a_hub_probes_a_suspect_behind_nat_at_once_and_only_through_hubs(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, MANY);
	uint64_t relays = 0;

	(void)state;
	for (uint32_t i = BOB; i < BOB + 4; i++) {
		cluster_power_off(c, i);
		for (uint32_t hub = HUB; hub < HUBS; hub++)
			assert_true(kith_mesh_observes(cluster_node(c, hub), mesh_peer(c, hub, i)));
	}
	cluster_run(c, 15 * S);
	for (uint32_t i = BOB + 4; i < c->count; i++)
		relays += cluster_node(c, i)->stats.relays;
	assert_in_range(relays, 0, 60);
	cluster_free(&c);
}

static void a_hub_probes_a_member_that_it_does_not_hear(void **state)
{
	struct cluster *c = mesh_new(HUBS, 0, MANY);
	uint32_t turns = 0;

	(void)state;
	cluster_cut(c, HUB, ANN);
	mesh_settle(c);
	for (int period = 0; period < 20; period++) {
		turns += kith_mesh_probe_target(cluster_node(c, HUB), mesh_peer(c, HUB, BOB)) ==
			 mesh_peer(c, HUB, ANN);
		cluster_run(c, S);
	}
	assert_in_range(turns, 4, 6);
	cluster_free(&c);
}

static void a_small_office_is_watched_although_its_hosts_probe_each_other(void **state)
{
	struct cluster *c = mesh_new(1, 0, 15);

	(void)state;
	for (uint32_t i = 1; i <= 7; i++)
		mesh_place(c, i, 1);
	mesh_settle(c);
	for (uint32_t i = 1; i <= 7; i++)
		assert_true(kith_mesh_self_is_branch(cluster_node(c, i)));
	cluster_free(&c);
}

static bool is_branch(struct cluster *c, void *host)
{
	return kith_mesh_self_is_branch(cluster_node(c, *(uint32_t *)host));
}

static uint32_t predecessor_of(struct cluster *c, uint32_t who)
{
	uint32_t i = 0;

	while (kith_ring_successor(cluster_node(c, i)) != mesh_peer(c, i, who))
		i++;
	return i;
}

static void a_server_is_watched_once_its_predecessor_has_no_path(void **state)
{
	struct cluster *c = mesh_running(1, 7, 0);
	uint32_t server = predecessor_of(c, HUB);

	(void)state;
	assert_false(is_branch(c, &server));
	cluster_cut(c, server, predecessor_of(c, server));
	cluster_wait(c, 12 * S, is_branch, &server, "the server pings the hub");
	cluster_free(&c);
}

static void a_server_is_watched_while_its_predecessor_does_not_probe_it(void **state)
{
	struct cluster *c = mesh_with_period(mesh_new(1, MANY, 0), 2, 60 * S);

	(void)state;
	assert_int_not_equal(predecessor_of(c, 1), HUB);
	cluster_wait(c, 20 * S, is_branch, &(uint32_t){1}, "the server pings the hub");
	cluster_free(&c);
}

static void no_probe_goes_through_a_hub_at_rest(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, MANY);
	const uint64_t before = CLUSTER_TOTAL(c, rounds_relayed);

	(void)state;
	cluster_run(c, 31 * S);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_relayed), before);
	cluster_free(&c);
}

static void a_restarted_hub_still_reports_a_member_that_it_was_told_to_forget(void **state)
{
	struct cluster *c = mesh_running(1, 0, 8);

	(void)state;
	cluster_pause(c, 1);
	cluster_cut_off(c, 1);
	cluster_power_off(c, 2);
	cluster_wait_status(c, HUB, 2, KITH_STATUS_FAILED, 20 * S);
	assert_int_equal(cluster_forget(c, HUB, 2), 0);
	cluster_keep(c, HUB);
	mesh_start(c, HUB);
	cluster_reconnect(c, 1);
	cluster_resume(c, 1);
	cluster_wait_status(c, 1, 2, KITH_STATUS_FAILED, 25 * S);
	cluster_free(&c);
}

static void a_laptop_probes_the_members_that_its_hub_has_long_forgotten(void **state)
{
	struct cluster *c = mesh_new(1, 0, 8);
	uint64_t before;

	(void)state;
	c->opts.reap_after = 60 * S;
	mesh_settle(c);
	cluster_pause(c, 1);
	cluster_cut_off(c, 1);
	cluster_power_off(c, 2);
	cluster_wait_status(c, HUB, 2, CLUSTER_UNKNOWN, 120 * S);
	cluster_reconnect(c, 1);
	cluster_resume(c, 1);
	cluster_run(c, 15 * S);
	before = cluster_node(c, 1)->stats.rounds_relayed;
	cluster_run(c, 30 * S);
	assert_in_range(cluster_node(c, 1)->stats.rounds_relayed - before, 8, 30);
	assert_int_equal(cluster_status(c, 1, 2), KITH_STATUS_FAILED);
	cluster_free(&c);
}

static void a_laptop_that_slept_through_a_forgotten_leave_finds_the_member_gone(void **state)
{
	struct cluster *c = mesh_running(1, 0, 4);

	(void)state;
	cluster_pause(c, 1);
	cluster_cut_off(c, 1);
	assert_int_equal(cluster_leave(c, 2), 0);
	cluster_run(c, 10 * S);
	cluster_power_off(c, 2);
	for (uint32_t i = 0; i < c->count; i++)
		if (i != 1 && i != 2)
			assert_int_equal(cluster_forget(c, i, 2), 0);
	cluster_run(c, 60 * S);
	cluster_reconnect(c, 1);
	cluster_resume(c, 1);
	cluster_wait_status(c, 1, 2, KITH_STATUS_FAILED, 45 * S);
	cluster_free(&c);
}

static void servers_keep_a_flow_open_only_without_a_hub(void **state)
{
	struct cluster *c = mesh_running(1, 1, 1);

	(void)state;
	assert_int_equal(kith_mesh_watch_at(cluster_node(c, 1), mesh_peer(c, 1, 2)), KITH_NEVER);
	cluster_crash(c, HUB);
	cluster_run(c, 10 * S);
	assert_int_not_equal(kith_mesh_watch_at(cluster_node(c, 1), mesh_peer(c, 1, 2)),
			     KITH_NEVER);
	cluster_free(&c);
}

/* Returns the next server after this one for which the last host is no neighbour. */
static uint32_t next_lapsed(struct cluster *c, uint32_t server)
{
	do
		assert_true(++server < c->count - 1);
	while (mesh_reach(c, server, c->count - 1) != KITH_REACH_RELAYED);
	return server;
}

static void a_lapsed_flow_causes_no_greetings_no_failed_ping_and_no_isolation(void **state)
{
	struct cluster *c = mesh_running(1, 2 * MANY, 1);
	const uint32_t laptop = c->count - 1;
	uint32_t server = next_lapsed(c, HUB), answers = 0;
	uint64_t token;

	(void)state;
	mesh_probe(c, laptop, server);
	assert_in_range(mesh_sent(c, server, cluster_addr(c, laptop), 2 * S), 0, 2);
	server = next_lapsed(c, server);
	assert_int_equal(cluster_ping(c, server, laptop, &token), 0);
	cluster_run(c, AT_ONCE);
	for (size_t i = 0; i < c->nodes[server].diary_count; i++) {
		const struct kith_event *e = &c->nodes[server].diary[i].event;

		answers += e->kind == KITH_EVENT_PING && e->way == KITH_PING_DIRECT &&
			   e->ping == KITH_PING_ANSWERED && e->rtt < 3 * ONE_WAY;
	}
	assert_int_equal(answers, 1);
	cluster_crash(c, HUB);
	cluster_run(c, 5 * S);
	assert_false(kith_node_lacks_hub(cluster_node(c, next_lapsed(c, HUB))));
	cluster_free(&c);
}

static void the_limits_of_a_hub_grow_with_its_neighbours(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, 2);

	(void)state;
	assert_int_equal(kith_mesh_served(cluster_node(c, HUB)), c->count);
	assert_int_equal(kith_mesh_served(cluster_node(c, ANN)), 0);
	cluster_free(&c);
}

static void a_restart_of_all_hubs_changes_no_session_of_a_branch(void **state)
{
	struct cluster *c = mesh_new(HUBS, 0, MANY);

	(void)state;
	c->net.weather.delay_us = 30 * MS;
	mesh_settle(c);
	for (uint32_t hub = HUB; hub < HUBS; hub++) {
		cluster_keep(c, hub);
		cluster_crash(c, hub);
	}
	cluster_run(c, 2 * S);
	for (uint32_t hub = HUB; hub < HUBS; hub++)
		mesh_start(c, hub);
	cluster_run(c, 20 * S);
	for (uint32_t i = HUBS; i < c->count; i++)
		assert_int_equal(cluster_node(c, i)->stats.sessions, 1);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hubs_probe_no_branch_that_keeps_its_own_period),
		cmocka_unit_test(an_early_ping_makes_the_next_one_no_more_urgent),
		cmocka_unit_test(an_absence_does_not_postpone_the_next_ping),
		cmocka_unit_test(a_slow_branch_gets_little_more_than_keepalives),
		cmocka_unit_test(only_a_lone_hub_has_turns_for_a_quick_branch_behind_nat),
		cmocka_unit_test(hubs_that_are_half_of_the_members_have_turns_for_all),
		cmocka_unit_test(a_hub_soon_misses_the_ping_of_a_branch_that_it_does_not_probe),
		cmocka_unit_test(a_hub_measures_the_round_trip_to_each_branch),
		cmocka_unit_test(a_hub_fetches_the_events_of_a_branch_that_it_does_not_probe),
		cmocka_unit_test(
			a_hub_learns_of_its_quarantine_from_branches_that_it_does_not_probe),
		cmocka_unit_test(a_hub_learns_that_a_branch_cannot_connect_to_it),
		cmocka_unit_test(a_branch_pings_only_the_failed_members_that_it_has_reached),
		cmocka_unit_test(a_young_path_gets_more_than_the_rare_turns),
		cmocka_unit_test(a_branch_greets_less_often_the_longer_a_path_is_closed),
		cmocka_unit_test(a_server_that_pings_a_hub_now_and_then_is_not_watched_for_good),
		cmocka_unit_test(a_hub_misses_a_dead_branch_within_a_period),
		cmocka_unit_test(a_hub_expects_a_ping_from_a_branch_that_has_returned),
		cmocka_unit_test(a_hub_probes_a_suspect_behind_nat_at_once_and_only_through_hubs),
		cmocka_unit_test(a_hub_probes_a_member_that_it_does_not_hear),
		cmocka_unit_test(a_small_office_is_watched_although_its_hosts_probe_each_other),
		cmocka_unit_test(a_server_is_watched_once_its_predecessor_has_no_path),
		cmocka_unit_test(a_server_is_watched_while_its_predecessor_does_not_probe_it),
		cmocka_unit_test(no_probe_goes_through_a_hub_at_rest),
		cmocka_unit_test(a_restarted_hub_still_reports_a_member_that_it_was_told_to_forget),
		cmocka_unit_test(a_laptop_probes_the_members_that_its_hub_has_long_forgotten),
		cmocka_unit_test(
			a_laptop_that_slept_through_a_forgotten_leave_finds_the_member_gone),
		cmocka_unit_test(servers_keep_a_flow_open_only_without_a_hub),
		cmocka_unit_test(a_lapsed_flow_causes_no_greetings_no_failed_ping_and_no_isolation),
		cmocka_unit_test(the_limits_of_a_hub_grow_with_its_neighbours),
		cmocka_unit_test(a_restart_of_all_hubs_changes_no_session_of_a_branch),
	};

	return story_run(tests);
}
