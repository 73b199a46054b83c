/* SPDX-License-Identifier: ISC */
/* The purpose of each rule in core/mesh/metered.c and core/detector/beat.c. */
#include "story/mesh.h"

#include "sim/world/hubs.h"
#include "sim/world/offers.h"
#include "sim/world/user_events.h"

enum { HUB, HUBS = 3, SERVER = HUBS, ANN, BOB, CAT, HOSTS };

static const struct kith_addr anywhere;

static bool rests(struct cluster *c, uint32_t host)
{
	return kith_mesh_is_resting(cluster_node(c, host));
}

static bool is_awake(struct cluster *c, void *host)
{
	return !rests(c, *(uint32_t *)host);
}

static void wait_awake(struct cluster *c, uint32_t host, kith_us within_us)
{
	cluster_wait(c, within_us, is_awake, &host, "the branch wakes");
}

static void assert_rests_for(struct cluster *c, uint32_t host, kith_us during_us)
{
	assert_false(cluster_try_wait(c, during_us, is_awake, &host));
}

static uint64_t rounds(struct cluster *c, uint32_t host, enum kith_round_cause cause)
{
	return cluster_node(c, host)->round_queue->started[cause];
}

static uint32_t sent(struct cluster *c, uint32_t from, uint32_t to, kith_us during_us)
{
	return mesh_sent(c, from, cluster_addr(c, to), during_us);
}

/* Meters the hosts from `first` on, and runs until they rest. */
static struct cluster *at_rest(struct cluster *c, uint32_t first)
{
	for (uint32_t i = first; i < c->count; i++)
		cluster_meter(c, i, true);
	mesh_settle(c);
	cluster_run(c, 20 * S);
	for (uint32_t i = first; i < c->count; i++)
		assert_true(rests(c, i));
	return c;
}

static struct cluster *new_star(void)
{
	return mesh_new(HUBS, 1, HOSTS - ANN);
}

static struct cluster *star(void)
{
	return at_rest(new_star(), ANN);
}

static void rely(struct cluster *c, uint32_t host, uint32_t on)
{
	assert_int_equal(kith_node_rely(cluster_node(c, host), cluster_clock(c, host),
					&c->nodes[on].mid, true),
			 0);
	process_tick(&c->nodes[host]);
}

/* Runs until just after a ping of the branch has been answered. Six plain beats follow. */
static void pass_ping(struct cluster *c, uint32_t host)
{
	const kith_us until = cluster_now(c) + 29 * S;

	for (uint64_t n = rounds(c, host, KITH_CAUSE_BEAT); rounds(c, host, KITH_CAUSE_BEAT) == n;)
		assert_true(cluster_step(c, until));
	cluster_run(c, AT_ONCE);
}

/* The only hub misses one beat, and wakes the branch with its probe. */
static void lose_beat(struct cluster *c, uint32_t host)
{
	pass_ping(c, host);
	cluster_run(c, 3600 * MS);
	cluster_mute(c, host, true);
	cluster_run(c, 350 * MS);
	cluster_mute(c, host, false);
	wait_awake(c, host, S);
}

/* --- at rest --------------------------------------------------------------------------------- */

static void a_resting_branch_sends_a_beat_every_four_seconds_and_little_else(void **state)
{
	struct cluster *c = star();
	const uint64_t received = cluster_node(c, ANN)->stats.datagrams_received;

	(void)state;
	assert_in_range(mesh_sent(c, ANN, anywhere, 280 * S), 70, 72);
	assert_int_equal(cluster_node(c, ANN)->stats.datagrams_received - received, 10);
	cluster_free(&c);
}

static void the_beats_keep_the_flows_to_many_hubs_open(void **state)
{
	struct cluster *c = at_rest(mesh_new(6, 0, 2), 6);

	(void)state;
	assert_in_range(sent(c, 6, HUB, 140 * S), 10, 11);
	assert_rests_for(c, 6, 60 * S);
	cluster_free(&c);
}

static void a_branch_rests_only_once_each_hub_has_had_a_beat(void **state)
{
	struct cluster *c = mesh_settle(new_star());

	(void)state;
	cluster_run(c, 20 * S);
	cluster_meter(c, ANN, true);
	cluster_run(c, 12 * S);
	assert_false(rests(c, ANN));
	cluster_run(c, 5 * S);
	assert_rests_for(c, ANN, 60 * S);
	cluster_meter(c, ANN, false);
	cluster_run(c, 5 * S);
	for (uint32_t hub = HUB; hub < HUBS; hub++)
		assert_false(kith_mesh_expects_beat(cluster_node(c, hub), mesh_peer(c, hub, ANN)));
	assert_false(rests(c, ANN));
	cluster_free(&c);
}

static void all_members_see_the_mark(void **state)
{
	struct cluster *c = star();

	(void)state;
	assert_true(kith_node_is_metered(cluster_node(c, SERVER), &c->nodes[ANN].mid));
	assert_false(kith_node_is_metered(cluster_node(c, ANN), &c->nodes[SERVER].mid));
	assert_false(kith_node_is_metered(cluster_node(c, ANN), &(struct kith_mid){{0}}));
	assert_int_equal(kith_node_set_metered(NULL, 0, true), KITH_EINVAL);
	assert_int_equal(cluster_leave(c, ANN), 0);
	assert_int_equal(kith_node_set_metered(cluster_node(c, ANN), cluster_clock(c, ANN), false),
			 KITH_ESTATE);
	cluster_free(&c);
}

static void a_hub_ignores_the_setting(void **state)
{
	struct cluster *c = new_star();

	(void)state;
	cluster_meter(c, HUB, true);
	at_rest(c, ANN);
	assert_int_equal(kith_mesh_beat_gap_us(cluster_node(c, HUB)), KITH_NEVER);
	assert_int_equal(sent(c, ANN, HUB, 120 * S), 10);
	cluster_free(&c);
}

static void the_hosts_of_a_metered_site_probe_each_other_as_before(void **state)
{
	struct cluster *c = new_star();
	uint64_t syncs;

	(void)state;
	mesh_place(c, BOB, ANN);
	at_rest(c, ANN);
	assert_in_range(sent(c, ANN, BOB, 30 * S), 58, 62);
	cluster_cut(c, ANN, BOB);
	mesh_wait_reach(c, ANN, BOB, KITH_REACH_RELAYED, 20 * S);
	cluster_power_off(c, BOB);
	cluster_run(c, 60 * S);
	assert_in_range(sent(c, ANN, BOB, 60 * S), 15, 31);
	syncs = cluster_node(c, ANN)->stats.syncs;
	cluster_run(c, 600 * S);
	assert_int_equal(cluster_node(c, ANN)->stats.syncs, syncs);
	cluster_free(&c);
}

static void a_resting_branch_leaves_a_failed_server_to_the_hubs(void **state)
{
	struct cluster *c = star();

	(void)state;
	cluster_power_off(c, SERVER);
	cluster_run(c, 40 * S);
	assert_int_equal(sent(c, ANN, SERVER, 60 * S), 0);
	mesh_start(c, SERVER);
	mesh_wait_reach(c, ANN, SERVER, KITH_REACH_DIRECT, 2 * S);
	cluster_wait_status(c, ANN, SERVER, KITH_STATUS_ALIVE, 2 * S);
	cluster_free(&c);
}

static void a_resting_branch_rarely_tests_an_address_that_does_not_answer(void **state)
{
	struct cluster *c = star();
	const struct kith_addr addrs[] = {{.family = 4, .port = 5484, .ip = {192, 0, 2, 1}},
					  cluster_addr(c, SERVER)};

	(void)state;
	assert_int_equal(
		kith_node_advertise(cluster_node(c, SERVER), cluster_clock(c, SERVER), addrs, 2),
		0);
	process_tick(&c->nodes[SERVER]);
	cluster_run(c, 40 * S);
	assert_in_range(mesh_sent(c, ANN, addrs[0], 512 * S), 2, 4);
	cluster_free(&c);
}

static void no_tombstone_keeps_a_branch_awake(void **state)
{
	(void)state;
	for (int is_at_hubs = 0; is_at_hubs <= 1; is_at_hubs++) {
		struct cluster *c = new_star();

		for (uint32_t i = 0; i < CAT; i++) {
			cluster_meter(c, i, i >= ANN);
			mesh_start(c, i);
		}
		cluster_run(c, 20 * S);
		cluster_power_off(c, BOB);
		cluster_wait_status_everywhere(c, BOB, KITH_STATUS_FAILED, 60 * S);
		for (uint32_t i = is_at_hubs ? HUB : ANN; i <= (is_at_hubs ? SERVER : ANN); i++)
			assert_int_equal(cluster_forget(c, i, BOB), 0);
		cluster_meter(c, CAT, true);
		mesh_start(c, CAT);
		cluster_run(c, 40 * S);
		assert_rests_for(c, ANN, 30 * S);
		assert_rests_for(c, CAT, 30 * S);
		cluster_free(&c);
	}
}

/* The hub has started anew since the first death, and so has only the second tombstone. */
static void a_branch_rests_with_a_tombstone_that_its_hub_lacks(void **state)
{
	struct cluster *c = at_rest(mesh_new(1, 0, 3), 1);

	(void)state;
	cluster_power_off(c, 2);
	cluster_wait_status_everywhere(c, 2, KITH_STATUS_FAILED, 60 * S);
	assert_int_equal(cluster_forget(c, 1, 2), 0);
	assert_int_equal(cluster_forget(c, 3, 2), 0);
	mesh_start(c, HUB);
	cluster_run(c, 60 * S);
	assert_null(mesh_peer(c, HUB, 2));
	assert_rests_for(c, 1, 60 * S);
	cluster_power_off(c, 3);
	cluster_wait_status_everywhere(c, 3, KITH_STATUS_FAILED, 60 * S);
	assert_int_equal(cluster_forget(c, HUB, 3), 0);
	assert_int_equal(cluster_forget(c, 1, 3), 0);
	cluster_run(c, 20 * S);
	assert_rests_for(c, 1, 60 * S);
	cluster_free(&c);
}

static void a_beat_is_marked_as_one_way_and_a_ping_is_not(void **state)
{
	struct cluster *c = star();
	struct kith_node *n = cluster_node(c, ANN);

	(void)state;
	pass_ping(c, ANN);
	for (int beat = 1; beat <= 7; beat++) {
		struct kith_out out;

		kith_core_enter(n, cluster_clock(c, ANN));
		kith_beat_on_timer(n, NULL);
		do
			assert_true(kith_node_next(n, &out));
		while (out.kind != KITH_OUT_DATAGRAM);
		assert_int_equal(out.token, beat < 7 ? KITH_DATAGRAM_ONE_WAY : 0);
	}
	cluster_free(&c);
}

/* --- the paths to the servers ---------------------------------------------------------------- */

static void a_branch_probes_a_server_in_use_once_in_64_periods(void **state)
{
	struct cluster *c = star();

	(void)state;
	rely(c, ANN, SERVER);
	rely(c, ANN, HUB);
	assert_int_equal(sent(c, ANN, SERVER, 256 * S), 4);
	cluster_cut(c, ANN, SERVER);
	wait_awake(c, ANN, 65 * S);
	mesh_wait_reach(c, ANN, SERVER, KITH_REACH_RELAYED, 10 * S);
	cluster_run(c, 20 * S);
	assert_in_range(sent(c, ANN, SERVER, 64 * S), 3, 5);
	cluster_heal(c);
	mesh_wait_reach(c, ANN, SERVER, KITH_REACH_DIRECT, 17 * S);
	cluster_free(&c);
}

static void a_branch_seeks_a_server_that_it_never_reached_only_if_it_uses_that_server(void **state)
{
	struct cluster *c = new_star();

	(void)state;
	cluster_cut(c, ANN, SERVER);
	at_rest(c, ANN);
	assert_in_range(sent(c, ANN, SERVER, 60 * S), 0, 1);
	rely(c, ANN, SERVER);
	assert_in_range(sent(c, ANN, SERVER, 120 * S), 3, 6);
	cluster_free(&c);
}

/* A VPN connects the branch without NAT. */
static void a_server_spares_a_metered_member_that_it_reaches(void **state)
{
	struct cluster *c = mesh_new(HUBS, 2, 0);

	(void)state;
	at_rest(c, ANN);
	assert_int_equal(sent(c, SERVER, ANN, 128 * S), 0);
	rely(c, SERVER, ANN);
	assert_int_equal(sent(c, SERVER, ANN, 128 * S), 2);
	for (uint32_t hub = HUB; hub < HUBS; hub++)
		cluster_power_off(c, hub);
	cluster_run(c, 40 * S);
	cluster_meter(c, ANN, true);
	assert_false(kith_mesh_probe_target(cluster_node(c, SERVER), mesh_peer(c, SERVER, ANN)) ==
		     NULL);
	cluster_free(&c);
}

static void the_hubs_watch_the_successor_of_a_metered_member(void **state)
{
	struct cluster *c = mesh_running(1, 7, 0);
	uint32_t metered = 1, successor;

	(void)state;
	while (kith_ring_successor(cluster_node(c, metered)) == mesh_peer(c, metered, HUB))
		metered++;
	successor = cluster_index(c, &kith_ring_successor(cluster_node(c, metered))->record->mid);
	cluster_meter(c, metered, true);
	cluster_run(c, 2 * S);
	assert_true(kith_mesh_self_is_branch(cluster_node(c, metered)));
	assert_true(kith_mesh_self_is_branch(cluster_node(c, successor)));
	cluster_free(&c);
}

/* --- the hubs watch the beats ---------------------------------------------------------------- */

static void a_hub_misses_a_dead_branch_at_its_next_beat(void **state)
{
	struct cluster *c = star();

	(void)state;
	cluster_power_off(c, ANN);
	cluster_run(c, 4500 * MS);
	assert_int_not_equal(rounds(c, HUB, KITH_CAUSE_WATCH) + rounds(c, 1, KITH_CAUSE_WATCH) +
				     rounds(c, 2, KITH_CAUSE_WATCH),
			     0);
	cluster_wait_status(c, BOB, ANN, KITH_STATUS_FAILED, 9 * S);
	cluster_free(&c);
}

static void a_lost_beat_costs_one_probe_and_a_short_wake(void **state)
{
	struct cluster *c = at_rest(mesh_new(1, 0, 2), 1);
	const uint64_t before = cluster_node(c, HUB)->stats.rounds;

	(void)state;
	lose_beat(c, 1);
	cluster_run(c, 30 * S);
	assert_int_equal(cluster_node(c, HUB)->stats.rounds - before, 1);
	assert_true(rests(c, 1));
	cluster_free(&c);
}

/* The branch answers the probe for its lost beat, and dies before the next beat. */
static void a_hub_expects_the_beat_after_a_lost_one(void **state)
{
	struct cluster *c = mesh_new(1, 1, 0);

	(void)state;
	at_rest(c, 1);
	lose_beat(c, 1);
	cluster_run(c, AT_ONCE);
	assert_in_range(kith_mesh_watch_at(cluster_node(c, HUB), mesh_peer(c, HUB, 1)), 0,
			cluster_clock(c, HUB) + 4 * S);
	cluster_free(&c);
}

static void a_lone_hub_probes_its_resting_branches_until_its_health_is_back(void **state)
{
	struct cluster *c = at_rest(mesh_new(1, 0, 2), 1);
	struct kith_node *hub = cluster_node(c, HUB);

	(void)state;
	kith_health_adjust(hub, KITH_HEALTH_MAX);
	cluster_run(c, 20 * S);
	assert_int_equal(hub->health->score, 0);
	assert_rests_for(c, 1, 30 * S);
	cluster_free(&c);
}

static void restarted_hubs_wait_for_the_next_ping_of_a_resting_branch(void **state)
{
	struct cluster *c = star();

	(void)state;
	pass_ping(c, ANN);
	cluster_forbid(c, CLUSTER_ANY, ANN, KITH_STATUS_FAILED);
	cluster_power_off(c, CAT);
	for (uint32_t hub = HUB; hub < HUBS; hub++) {
		cluster_keep(c, hub);
		cluster_power_off(c,
				  hub); /* a crash would reset an idle connection of the branch */
		mesh_start(c, hub);
	}
	cluster_run(c, 20 * S);
	assert_int_equal(mesh_reach(c, HUB, ANN), KITH_REACH_RELAYED);
	mesh_wait_reach(c, HUB, ANN, KITH_REACH_INBOUND, 12 * S);
	cluster_wait_status(c, HUB, CAT, KITH_STATUS_FAILED, 30 * S);
	cluster_free(&c);
}

/* --- the reasons to wake --------------------------------------------------------------------- */

static void a_start_a_pause_and_a_move_bring_full_pings(void **state)
{
	struct cluster *c = star();

	(void)state;
	pass_ping(c, ANN);
	cluster_pause(c, ANN);
	cluster_run(c, 2 * S);
	cluster_resume(c, ANN);
	wait_awake(c, ANN, AT_ONCE);
	cluster_move(c, BOB);
	assert_false(rests(c, BOB));
	mesh_start(c, CAT);
	cluster_run(c, 14 * S);
	assert_false(rests(c, CAT));
	cluster_free(&c);
}

static void a_missed_ping_brings_full_pings(void **state)
{
	struct cluster *c = star();

	(void)state;
	cluster_deafen(c, ANN, true);
	wait_awake(c, ANN, 29 * S);
	cluster_wait_status(c, ANN, HUB, KITH_STATUS_FAILED, 40 * S);
	cluster_free(&c);
}

static void a_suspicion_of_a_server_wakes_a_branch_and_one_of_another_branch_does_not(void **state)
{
	struct cluster *c = at_rest(mesh_new(HUBS, 1, 12), ANN);
	uint32_t awake = 0;

	(void)state;
	cluster_power_off(c, BOB);
	cluster_wait_status(c, HUB, BOB, KITH_STATUS_SUSPECT, 10 * S);
	cluster_run(c, AT_ONCE);
	for (uint32_t i = CAT; i < c->count; i++)
		awake += !rests(c, i);
	assert_in_range(awake, 0, 2); /* the hubs also probe the successors of a suspect */
	cluster_run(c, 40 * S);
	cluster_power_off(c, SERVER);
	while (kith_peer_case(mesh_peer(c, ANN, SERVER)) == NULL)
		assert_true(cluster_step(c, cluster_now(c) + 5 * S));
	assert_false(rests(c, ANN));
	cluster_free(&c);
}

static void one_hub_that_sees_a_new_port_makes_the_branch_call_the_others(void **state)
{
	struct cluster *c = star();

	(void)state;
	pass_ping(c, ANN);
	topology_rebind(&c->net, ANN);
	cluster_run(c, 8 * S);
	for (uint32_t hub = HUB; hub < HUBS; hub++)
		assert_true(c->net.hosts[ANN].flows_until[hub] > cluster_now(c));
	cluster_free(&c);
}

enum news { RECORD, EVENT, NEWS_KINDS };

static bool has_news(struct cluster *c, void *kind)
{
	return *(enum news *)kind == RECORD ? cluster_tag_is(c, ANN, SERVER, "role", "db")
					    : user_events_read(c, ANN, SERVER, "e").count > 0;
}

/* The branch receives nothing for a while, and then has a beat but no ping. */
static void a_beat_shows_a_hub_that_the_branch_has_missed_news(void **state)
{
	(void)state;
	for (enum news kind = 0; kind < NEWS_KINDS; kind++) {
		struct cluster *c = star();

		pass_ping(c, ANN);
		cluster_deafen(c, ANN, true);
		assert_int_equal(kind == RECORD ? cluster_tag(c, SERVER, "role", "db")
						: user_events_send(c, SERVER, "e", 20),
				 0);
		cluster_run(c, 7700 * MS);
		cluster_deafen(c, ANN, false);
		assert_false(has_news(c, &kind));
		cluster_wait(c, 1600 * MS, has_news, &kind, "the branch has the news");
		cluster_free(&c);
	}
}

/* No gossip carries a verdict. */
static void the_hubs_notify_their_branches_of_a_verdict(void **state)
{
	struct cluster *c = at_rest(mesh_new(HUBS, 0, 12), HUBS);

	(void)state;
	cluster_power_off(c, ANN);
	for (uint32_t hub = HUB; hub < HUBS; hub++)
		cluster_wait_status(c, hub, ANN, KITH_STATUS_FAILED, 15 * S);
	cluster_wait_status_everywhere(c, ANN, KITH_STATUS_FAILED, 2 * S);
	cluster_free(&c);
}

static void the_other_hubs_wake_all_branches_when_they_suspect_a_hub(void **state)
{
	struct cluster *c = at_rest(mesh_new(HUBS, 0, 12), HUBS);

	(void)state;
	cluster_pause(c, HUB);
	cluster_wait_status(c, 1, HUB, KITH_STATUS_SUSPECT, 5 * S);
	cluster_run(c, S + AT_ONCE);
	for (uint32_t i = HUBS; i < c->count; i++)
		assert_false(rests(c, i));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_resting_branch_sends_a_beat_every_four_seconds_and_little_else),
		cmocka_unit_test(the_beats_keep_the_flows_to_many_hubs_open),
		cmocka_unit_test(a_branch_rests_only_once_each_hub_has_had_a_beat),
		cmocka_unit_test(all_members_see_the_mark),
		cmocka_unit_test(a_hub_ignores_the_setting),
		cmocka_unit_test(the_hosts_of_a_metered_site_probe_each_other_as_before),
		cmocka_unit_test(a_resting_branch_leaves_a_failed_server_to_the_hubs),
		cmocka_unit_test(a_resting_branch_rarely_tests_an_address_that_does_not_answer),
		cmocka_unit_test(no_tombstone_keeps_a_branch_awake),
		cmocka_unit_test(a_branch_rests_with_a_tombstone_that_its_hub_lacks),
		cmocka_unit_test(a_beat_is_marked_as_one_way_and_a_ping_is_not),
		cmocka_unit_test(a_branch_probes_a_server_in_use_once_in_64_periods),
		cmocka_unit_test(
			a_branch_seeks_a_server_that_it_never_reached_only_if_it_uses_that_server),
		cmocka_unit_test(a_server_spares_a_metered_member_that_it_reaches),
		cmocka_unit_test(the_hubs_watch_the_successor_of_a_metered_member),
		cmocka_unit_test(a_hub_misses_a_dead_branch_at_its_next_beat),
		cmocka_unit_test(a_lost_beat_costs_one_probe_and_a_short_wake),
		cmocka_unit_test(a_hub_expects_the_beat_after_a_lost_one),
		cmocka_unit_test(a_lone_hub_probes_its_resting_branches_until_its_health_is_back),
		cmocka_unit_test(restarted_hubs_wait_for_the_next_ping_of_a_resting_branch),
		cmocka_unit_test(a_start_a_pause_and_a_move_bring_full_pings),
		cmocka_unit_test(a_missed_ping_brings_full_pings),
		cmocka_unit_test(
			a_suspicion_of_a_server_wakes_a_branch_and_one_of_another_branch_does_not),
		cmocka_unit_test(one_hub_that_sees_a_new_port_makes_the_branch_call_the_others),
		cmocka_unit_test(a_beat_shows_a_hub_that_the_branch_has_missed_news),
		cmocka_unit_test(the_hubs_notify_their_branches_of_a_verdict),
		cmocka_unit_test(the_other_hubs_wake_all_branches_when_they_suspect_a_hub),
	};

	return story_run(tests);
}
