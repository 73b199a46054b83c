/* SPDX-License-Identifier: ISC */
/* The purpose of each rule in core/mesh/hubs.c, witness.c and mesh.c. */
#include "story/mesh.h"

#include "sim/world/authorities.h"
#include "sim/world/rotation.h"

#include <string.h>

enum { HUB, ANN, BOB, HUBS = 3, LAPTOPS = 15, MISSED_ROTATIONS = 10 };

static const struct kith_addr anywhere;

/* --- news, queries and keys ------------------------------------------------------------------ */

static void the_hubs_share_the_work_of_pushing_news_to_all(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, LAPTOPS);

	(void)state;
	for (uint32_t hub = 0; hub < HUBS; hub++) {
		assert_int_equal(cluster_tag(c, hub, "role", "hub"), 0);
		assert_in_range(mesh_sent(c, (hub + 1) % HUBS, anywhere, 3 * ONE_WAY), 1,
				LAPTOPS - 1);
		for (uint32_t i = 0; i < c->count; i++)
			assert_true(cluster_tag_is(c, i, hub, "role", "hub"));
		cluster_run(c, 3 * S);
	}
	cluster_free(&c);
}

static void a_hub_that_stops_does_not_count_on_the_others(void **state)
{
	struct cluster *c = mesh_running(HUBS, 0, LAPTOPS);

	(void)state;
	for (uint32_t hub = 1; hub < HUBS; hub++)
		cluster_power_off(c, hub);
	assert_int_equal(cluster_announce_restart(c, HUB, 30), 0);
	cluster_wait_status_everywhere(c, HUB, KITH_STATUS_RESTARTING, 2 * ONE_WAY);
	cluster_free(&c);
}

static void queries_from_an_office_pass_through_a_hub(void **state)
{
	struct cluster *c = mesh_new(1, 0, 8);
	const struct kith_query query = {
		.content.name = {(const uint8_t *)KITH_QUERY_PING, strlen(KITH_QUERY_PING)},
		.targets = &c->nodes[ANN].mid,
		.target_count = 1,
		.timeout_ms = AT_ONCE / MS};

	(void)state;
	for (uint32_t i = BOB; i < c->count; i++)
		mesh_place(c, i, BOB);
	mesh_settle(c);
	for (uint32_t i = BOB; i < c->count; i++) {
		struct kith_node *n = cluster_node(c, i);
		struct kith_query_result r;
		uint32_t token;

		assert_int_equal(kith_node_query(n, cluster_clock(c, i), &query, &token), 0);
		process_tick(&c->nodes[i]);
		cluster_run(c, AT_ONCE);
		assert_true(kith_node_query_result_next(n, token, &r));
		assert_int_equal(r.outcome, KITH_OUTCOME_ACK);
	}
	cluster_free(&c);
}

static void requests_make_a_member_sign_at_most_twice_a_minute(void **state)
{
	struct cluster *c = mesh_running(1, 0, 1);
	struct kith_node *n = cluster_node(c, ANN);
	const struct kith_peer *self = n->own->peer;

	(void)state;
	assert_int_equal(cluster_tag(c, ANN, "role", "db"), 0);
	cluster_run(c, 29 * S);
	assert_false(kith_mesh_needs_new_record(n, self, self->record->epoch, self->record->seq));
	cluster_run(c, 3 * S);
	assert_true(kith_mesh_needs_new_record(n, self, self->record->epoch, self->record->seq));
	cluster_free(&c);
}

static void a_busy_laptop_takes_back_a_member_that_it_has_forgotten(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	cluster_cut_off(c, BOB);
	cluster_wait_status(c, ANN, BOB, KITH_STATUS_FAILED, 20 * S);
	cluster_run(c, 660 * S); /* the suspicions expire, so Bob has nothing to refute */
	assert_int_equal(cluster_forget(c, ANN, BOB), 0);
	cluster_node(c, ANN)->load.mass_join_until = KITH_NEVER;
	cluster_reconnect(c, BOB);
	cluster_wait_status(c, ANN, BOB, KITH_STATUS_ALIVE, 30 * S);
	cluster_free(&c);
}

static void laptops_bring_no_keys_that_another_hub_has(void **state)
{
	struct cluster *c = mesh_running(2, 0, 1);

	(void)state;
	cluster_stall(c, 1, HUB);
	cluster_stall(c, 1, 2);
	assert_int_equal(cluster_rotate(c, HUB, CLUSTER_ROOT, 0), 0);
	cluster_run(c, 5 * S);
	assert_true(cluster_announcement(c, 2).number > cluster_announcement(c, 1).number);
	assert_false(kith_mesh_owes_keys(cluster_node(c, 2), mesh_peer(c, 2, 1)));
	cluster_free(&c);
}

static bool hub_has_keys(struct cluster *c, void *arg)
{
	(void)arg;
	return cluster_announcement(c, HUB).number == cluster_announcement(c, ANN).number;
}

static void a_laptop_brings_its_keys_to_a_hub_that_missed_a_step(void **state)
{
	struct cluster *c = mesh_running(1, 0, 1);

	(void)state;
	cluster_stall(c, HUB, ANN);
	for (int step = 0; step < 2; step++) {
		assert_int_equal(cluster_rotate(c, ANN, CLUSTER_ROOT, 0), 0);
		cluster_run(c, 30 * S);
	}
	assert_int_equal(cluster_announcement(c, HUB).number, 0);
	cluster_heal(c);
	cluster_wait(c, 60 * S, hub_has_keys, NULL, "the hub has the keys");
	cluster_free(&c);
}

/* The hub misses every step. Its own key is dropped with that grace period. */
static struct cluster *after_missed_rotations(uint32_t first_grace_s)
{
	struct cluster *c = mesh_running(1, 0, 1);

	cluster_stall(c, HUB, ANN);
	for (int step = 0; step < 3 * MISSED_ROTATIONS; step++) {
		assert_int_equal(
			cluster_rotate(c, ANN, CLUSTER_ROOT, step < 3 ? first_grace_s : 7200), 0);
		cluster_run(c, S);
	}
	cluster_run(c, 60 * S);
	assert_int_equal(cluster_announcement(c, HUB).number, 0);
	cluster_heal(c);
	return c;
}

static void one_attempt_finds_the_key_of_a_hub_that_missed_many_rotations(void **state)
{
	struct cluster *c = after_missed_rotations(7200);

	(void)state;
	cluster_wait(c, 20 * S, hub_has_keys, NULL, "the hub has the keys");
	cluster_free(&c);
}

static void a_hub_that_refuses_every_key_is_called_once_a_minute(void **state)
{
	struct cluster *c = after_missed_rotations(0);
	const uint64_t *refused = &cluster_node(c, HUB)->stats.drops.unknown_key;
	uint64_t before;

	(void)state;
	cluster_run(c, 300 * S);
	before = *refused;
	cluster_run(c, 10 * 64 * S);
	assert_int_equal(cluster_announcement(c, HUB).number, 0);
	assert_in_range(*refused - before, 9 * MISSED_ROTATIONS, 15 * MISSED_ROTATIONS);
	cluster_free(&c);
}

/* The operator has changed the keys by hand, and began at the laptop. */
static void a_laptop_with_a_further_key_still_reaches_its_hub(void **state)
{
	struct cluster *c = mesh_new(1, 0, 1);
	struct kith_config config;

	(void)state;
	mesh_start(c, HUB);
	c->nodes[ANN].is_locked_out = true;
	cluster_config(c, ANN, &config);
	cluster_key_of(c, 1, config.cluster_keys[0]);
	cluster_key_of(c, 0, config.cluster_keys[1]);
	config.cluster_key_count = 2;
	assert_int_equal(cluster_start_with(c, ANN, &config), 0);
	cluster_set_seeds(c, ANN);
	cluster_wait_status(c, ANN, HUB, KITH_STATUS_ALIVE, 10 * S);
	cluster_free(&c);
}

static void a_hub_saves_its_relay_account_for_failures(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);
	const struct kith_node *hub = cluster_node(c, HUB);
	const uint64_t relays = hub->stats.relays;
	const uint64_t sent_bytes = hub->budgets->sent_bytes[KITH_ACCOUNT_RELAY];

	(void)state;
	mesh_probe(c, ANN, BOB);
	cluster_run(c, AT_ONCE);
	assert_true(hub->stats.relays > relays);
	assert_int_equal(hub->budgets->sent_bytes[KITH_ACCOUNT_RELAY], sent_bytes);
	cluster_free(&c);
}

/* --- witnesses ------------------------------------------------------------------------------- */

static void a_probe_of_a_distant_laptop_asks_one_hub(void **state)
{
	struct cluster *c = mesh_new(HUBS, 0, 2);
	struct net_weather far = c->net.weather;
	uint64_t relays, probes;

	(void)state;
	far.delay_us = 200 * MS;
	for (uint32_t hub = 0; hub < HUBS; hub++) {
		net_path_weather(&c->net, hub, HUBS, &far);
		net_path_weather(&c->net, HUBS, hub, &far);
	}
	mesh_settle(c);
	cluster_run(c, 60 * S);
	relays = CLUSTER_TOTAL(c, relays);
	probes = CLUSTER_TOTAL(c, rounds_relayed);
	for (int i = 0; i < 10; i++) {
		mesh_probe(c, HUBS + 1, HUBS);
		cluster_run(c, S);
	}
	probes = CLUSTER_TOTAL(c, rounds_relayed) - probes;
	/* One hub relays twice for a probe, and all three would relay eight times. */
	assert_in_range(CLUSTER_TOTAL(c, relays) - relays, 20, 3 * probes);
	cluster_free(&c);
}

/* Ann probes Bob every second. */
static void assert_bob_is_not_accused(struct cluster *c, int seconds)
{
	const uint64_t signed_before = cluster_node(c, ANN)->stats.suspicions_sent;

	cluster_forbid(c, ANN, BOB, KITH_STATUS_FAILED);
	for (int i = 0; i < seconds; i++) {
		mesh_probe(c, ANN, BOB);
		cluster_run(c, S);
	}
	assert_int_equal(cluster_node(c, ANN)->stats.suspicions_sent, signed_before);
}

static void one_lost_relay_is_no_evidence(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	cluster_pause(c, BOB);
	mesh_probe(c, ANN, BOB);
	cluster_run(c, 600 * MS);
	assert_true(cluster_node(c, ANN)->probes->nacked_at < cluster_now(c) - 600 * MS);
	cluster_resume(c, BOB);
	assert_bob_is_not_accused(c, 3);
	cluster_free(&c);
}

static void a_hub_that_was_cut_off_gives_the_laptops_time_to_call(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	cluster_cut_off(c, HUB);
	cluster_run(c, 40 * S);
	cluster_cut(c, HUB, BOB);
	cluster_reconnect(c, HUB);
	cluster_wait_status(c, ANN, HUB, KITH_STATUS_ALIVE, 10 * S);
	assert_bob_is_not_accused(c, 12);
	cluster_free(&c);
}

static void a_restarted_hub_gives_the_laptops_time_to_call(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	cluster_cut(c, HUB, BOB);
	cluster_keep(c, HUB);
	mesh_start(c, HUB);
	cluster_never(c, CLUSTER_ANY, BOB, KITH_STATUS_SUSPECT, 14 * S);
	cluster_free(&c);
}

static void a_new_hub_does_not_report_the_members_that_it_has_yet_to_learn(void **state)
{
	struct cluster *c = mesh_new(1, 0, 1);

	(void)state;
	mesh_start(c, HUB);
	cluster_run(c, 14 * S);
	assert_false(kith_mesh_nacks_unknown(cluster_node(c, HUB)));
	cluster_run(c, 3 * S);
	assert_true(kith_mesh_nacks_unknown(cluster_node(c, HUB)));
	cluster_free(&c);
}

static void a_hub_that_answers_only_syncs_is_not_failed(void **state)
{
	struct cluster *c = mesh_new(1, 0, 1);

	(void)state;
	cluster_cut_udp(c, HUB, ANN);
	mesh_start(c, HUB);
	mesh_start(c, ANN);
	cluster_never(c, ANN, HUB, KITH_STATUS_SUSPECT, 60 * S);
	cluster_free(&c);
}

/* Among a thousand members, the greetings of a newcomer take longer than a round. */
static void the_silence_of_a_member_counts_only_after_its_greetings(void **state)
{
	struct cluster *c = mesh_new(1, 0, 2);

	(void)state;
	cluster_cut(c, HUB, BOB);
	mesh_place(c, BOB, ANN);
	mesh_start(c, HUB);
	mesh_start(c, ANN);
	cluster_run(c, 17 * S);
	mesh_start(c, BOB);
	cluster_join(c, BOB, ANN);
	mesh_wait_reach(c, HUB, BOB, KITH_REACH_PENDING, 5 * S);
	assert_false(kith_mesh_trusts_silence(cluster_node(c, HUB), mesh_peer(c, HUB, BOB), true));
	mesh_wait_reach(c, HUB, BOB, KITH_REACH_RELAYED, 2 * S);
	assert_true(kith_mesh_trusts_silence(cluster_node(c, HUB), mesh_peer(c, HUB, BOB), true));
	cluster_free(&c);
}

static void a_member_that_returns_through_a_hub_is_greeted(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	cluster_cut_off(c, BOB);
	cluster_wait_status(c, ANN, BOB, KITH_STATUS_FAILED, 30 * S);
	mesh_place(c, BOB, ANN);
	cluster_cut_one_way(c, BOB, ANN);
	cluster_reconnect(c, BOB);
	cluster_wait_status(c, ANN, BOB, KITH_STATUS_ALIVE, 30 * S);
	assert_int_equal(mesh_reach(c, ANN, BOB), KITH_REACH_PENDING);
	cluster_free(&c);
}

/* --- without a hub --------------------------------------------------------------------------- */

static void a_hub_that_restarts_isolates_nobody(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	assert_int_equal(cluster_announce_restart(c, HUB, 30), 0);
	cluster_run(c, 10 * S);
	assert_int_equal(cluster_status(c, ANN, HUB), KITH_STATUS_RESTARTING);
	assert_false(kith_node_lacks_hub(cluster_node(c, ANN)));
	cluster_free(&c);
}

static uint32_t dials_in(struct cluster *c, kith_us during_us)
{
	struct kith_seed before, after;

	assert_true(kith_node_seeds(cluster_node(c, ANN), &(uint32_t){0}, &before));
	cluster_run(c, during_us);
	assert_true(kith_node_seeds(cluster_node(c, ANN), &(uint32_t){0}, &after));
	return after.attempts - before.attempts;
}

static void a_laptop_dials_a_long_lost_hub_less_often(void **state)
{
	struct cluster *c = mesh_running(1, 0, 2);

	(void)state;
	cluster_crash(c, HUB);
	cluster_run(c, 60 * S);
	assert_in_range(dials_in(c, 80 * S), 40, 55);
	cluster_run(c, 480 * S);
	assert_in_range(dials_in(c, 80 * S), 10, 25);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_hubs_share_the_work_of_pushing_news_to_all),
		cmocka_unit_test(a_hub_that_stops_does_not_count_on_the_others),
		cmocka_unit_test(queries_from_an_office_pass_through_a_hub),
		cmocka_unit_test(requests_make_a_member_sign_at_most_twice_a_minute),
		cmocka_unit_test(a_busy_laptop_takes_back_a_member_that_it_has_forgotten),
		cmocka_unit_test(laptops_bring_no_keys_that_another_hub_has),
		cmocka_unit_test(a_laptop_brings_its_keys_to_a_hub_that_missed_a_step),
		cmocka_unit_test(one_attempt_finds_the_key_of_a_hub_that_missed_many_rotations),
		cmocka_unit_test(a_hub_that_refuses_every_key_is_called_once_a_minute),
		cmocka_unit_test(a_laptop_with_a_further_key_still_reaches_its_hub),
		cmocka_unit_test(a_hub_saves_its_relay_account_for_failures),
		cmocka_unit_test(a_probe_of_a_distant_laptop_asks_one_hub),
		cmocka_unit_test(one_lost_relay_is_no_evidence),
		cmocka_unit_test(a_hub_that_was_cut_off_gives_the_laptops_time_to_call),
		cmocka_unit_test(a_restarted_hub_gives_the_laptops_time_to_call),
		cmocka_unit_test(a_new_hub_does_not_report_the_members_that_it_has_yet_to_learn),
		cmocka_unit_test(a_hub_that_answers_only_syncs_is_not_failed),
		cmocka_unit_test(the_silence_of_a_member_counts_only_after_its_greetings),
		cmocka_unit_test(a_member_that_returns_through_a_hub_is_greeted),
		cmocka_unit_test(a_hub_that_restarts_isolates_nobody),
		cmocka_unit_test(a_laptop_dials_a_long_lost_hub_less_often),
	};

	return story_run(tests);
}
