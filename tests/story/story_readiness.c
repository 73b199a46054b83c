/* SPDX-License-Identifier: ISC */
/* When a host becomes ready, and when it ceases to be: the rules of core/node/readiness.h. */
#include "core/node/node.h"
#include "sim/world/offers.h"
#include "sim/world/process.h"
#include "sim/world/topology.h"
#include "story/story.h"

#include <string.h>

#define HOUR_S INT64_C(3600)
#define DAY_MS INT64_C(86400000)

/* Every host has the first `seeds` hosts as its seeds. */
static struct cluster *new_cluster(uint32_t hosts, uint32_t seeds, unsigned inputs_of_first)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(1));
	o.readiness = true;
	o.check = o.diary = false;
	c = cluster_new(hosts, &o);
	for (uint32_t i = 0; i < hosts; i++)
		c->nodes[i].seed_hosts = (1u << seeds) - 1;
	c->nodes[0].ready_inputs = inputs_of_first;
	return c;
}

static void start(struct cluster *c, uint32_t i)
{
	cluster_restart(c, i);
	cluster_set_seeds(c, i);
}

static bool is_ready(struct cluster *c, void *host)
{
	const uint32_t i = *(uint32_t *)host;
	struct kith_view v;

	cluster_view(c, i, &v);
	assert_int_equal(v.informed, c->nodes[i].unready == NULL);
	return v.informed;
}

static bool is_unready(struct cluster *c, void *host)
{
	return !is_ready(c, host);
}

static void becomes_ready(struct cluster *c, uint32_t i, kith_us earliest_us, kith_us latest_us)
{
	assert_in_range(cluster_wait(c, latest_us, is_ready, &i, "ready"), earliest_us, latest_us);
}

static void stays_ready(struct cluster *c, uint32_t i, kith_us time_us)
{
	assert_false(cluster_try_wait(c, time_us, is_unready, &i));
}

static void stays_unready(struct cluster *c, uint32_t i, kith_us time_us, const char *cause)
{
	if (cluster_try_wait(c, time_us, is_ready, &i) || c->nodes[i].unready == NULL)
		fail_msg("host %u is ready", i);
	else if (strstr(c->nodes[i].unready, cause) == NULL)
		fail_msg("the cause is '%s'", c->nodes[i].unready);
}

/* Host 0 has created the cluster, and is its seed. Each host has a service and a snapshot. */
static struct cluster *running(uint32_t hosts)
{
	struct cluster *c = new_cluster(hosts, 1, KITH_READY_FIRST);

	for (uint32_t i = 0; i < hosts; i++) {
		start(c, i);
		assert_int_equal(cluster_offer(c, i, "web", 80, 0), 0);
	}
	cluster_run(c, 20 * S);
	for (uint32_t i = 0; i < hosts; i++) {
		assert_null(c->nodes[i].unready);
		cluster_keep(c, i);
	}
	return c;
}

static void stop_all(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		cluster_crash(c, i);
}

/* --- the start ------------------------------------------------------------------------------- */

static void a_new_host_needs_a_member(void **state)
{
	struct cluster *c = new_cluster(2, 1, KITH_READY_FIRST);

	(void)state;
	start(c, 1);
	stays_unready(c, 1, 600 * S, "has not synchronised");
	start(c, 0);
	becomes_ready(c, 0, 0, 10 * MS);
	becomes_ready(c, 1, 0, 20 * S);
	cluster_free(&c);
}

static bool names_own(struct cluster *c, void *host)
{
	return kith_node_may_name_own(cluster_node(c, *(uint32_t *)host));
}

/* The first seed never starts, so the sync of the other two leaves both waiting. */
static void a_host_that_waits_in_vain_names_its_own_instances_until_it_is_ready(void **state)
{
	struct cluster *c = new_cluster(3, 3, 0);
	uint32_t host = 1;

	(void)state;
	start(c, host);
	assert_in_range(cluster_wait(c, 13 * S, names_own, &host, "its own"), 11 * S, 13 * S);
	stays_unready(c, host, 600 * S, "has not synchronised");
	start(c, 2);
	stays_unready(c, host, 20 * S, "joining too");
	assert_true(names_own(c, &host));
	becomes_ready(c, host, 0, 60 * S);
	assert_false(names_own(c, &host));
	cluster_free(&c);
}

static void an_expelled_host_names_nothing(void **state)
{
	struct cluster *c = new_cluster(2, 1, KITH_READY_FIRST);
	uint32_t host = 1;

	(void)state;
	c->nodes[host].ready_inputs = KITH_READY_EXPELLED;
	start(c, host);
	assert_false(cluster_try_wait(c, 60 * S, names_own, &host));
	cluster_free(&c);
}

static void the_first_host_waits_briefly_for_a_seed_or_its_name(void **state)
{
	(void)state;
	for (uint32_t is_name = 0; is_name < 2; is_name++) {
		struct cluster *c =
			new_cluster(2, 2 - is_name,
				    KITH_READY_FIRST | (is_name ? KITH_READY_UNRESOLVED_SEED : 0));

		start(c, 0);
		becomes_ready(c, 0, 2 * S, 2 * S + 10 * MS);
		cluster_free(&c);
	}
}

static void a_later_host_whose_seed_is_itself_waits_for_members(void **state)
{
	struct cluster *c = new_cluster(1, 1, 0);

	(void)state;
	start(c, 0);
	becomes_ready(c, 0, 12 * S, 12 * S + 10 * MS);
	c->nodes[0].ready_inputs = KITH_READY_UNRESOLVED_SEED;
	start(c, 0);
	stays_unready(c, 0, 600 * S, "has not synchronised");
	cluster_free(&c);
}

static void a_snapshot_counts_for_an_hour(void **state)
{
	struct cluster *c = running(2);

	(void)state;
	stop_all(c);
	cluster_run(c, 3590 * S);
	start(c, 1);
	assert_string_equal(c->nodes[1].unready, "it is still starting");
	becomes_ready(c, 1, 0, 10 * MS);
	cluster_crash(c, 1);
	cluster_run(c, 20 * S);
	start(c, 1);
	stays_unready(c, 1, 600 * S, "too old");
	cluster_crash(c, 1);
	start(c, 0); /* the first host remembers members, so it waits for them */
	becomes_ready(c, 0, 12 * S, 12 * S + 10 * MS);
	cluster_free(&c);
}

static void a_host_that_cannot_store_its_epoch_answers_if_it_must(void **state)
{
	struct cluster *c = running(2);

	(void)state;
	for (uint32_t i = 0; i < 2; i++) {
		c->nodes[0].kept_count = 0; /* only host 1 has a snapshot */
		cluster_disk_hangs(c, i, true);
		start(c, i);
		stays_unready(c, i, S, "starting");
		c->nodes[i].ready_inputs |= KITH_READY_UNSIGNED;
		process_tick(&c->nodes[i]);
		assert_null(c->nodes[i].unready);
	}
	cluster_free(&c);
}

static void a_newcomer_that_cannot_store_its_epoch_stays_unready(void **state)
{
	struct cluster *c = new_cluster(2, 1, 0);

	(void)state;
	cluster_disk_hangs(c, 1, true);
	start(c, 1);
	c->nodes[1].ready_inputs |= KITH_READY_UNSIGNED;
	process_tick(&c->nodes[1]);
	stays_unready(c, 1, 30 * S, "not synchronised");
	cluster_free(&c);
}

static void hosts_that_start_together_are_ready_once_they_know_all_seeds(void **state)
{
	struct cluster *c = new_cluster(3, 2, 0);

	(void)state;
	for (uint32_t i = 0; i < 3; i++)
		start(c, i);
	for (uint32_t i = 0; i < 3; i++)
		becomes_ready(c, i, 0, S);
	cluster_free(&c);
}

static void newcomers_wait_for_a_silent_seed_but_not_for_ever(void **state)
{
	struct cluster *c = new_cluster(3, 2, 0);

	(void)state;
	start(c, 0);
	start(c, 2);
	stays_unready(c, 2, 29 * S, "joining too");
	becomes_ready(c, 2, S, 2 * S);
	cluster_free(&c);
}

static void a_seed_that_has_left_delays_no_cold_start(void **state)
{
	struct cluster *c = running(3);

	(void)state;
	assert_int_equal(cluster_leave(c, 0), 0);
	cluster_run(c, 5 * S);
	cluster_keep(c, 1);
	cluster_keep(c, 2);
	stop_all(c);
	cluster_run(c, 2 * HOUR_S * S);
	start(c, 1);
	start(c, 2);
	becomes_ready(c, 2, 0, 2 * S);
	cluster_free(&c);
}

static void a_remembered_member_is_asked_before_a_cold_start(void **state)
{
	struct cluster *c = running(3);

	(void)state;
	cluster_crash(c, 0);
	cluster_crash(c, 1);
	cluster_run(c, (HOUR_S + 10) * S);
	cluster_clog(c, 2, S);
	start(c, 0);
	start(c, 1);
	for (uint32_t i = 0; i < 2; i++) {
		becomes_ready(c, i, 0, 3 * S);
		assert_int_equal(cluster_offered(c, i, 2, "web"), 80);
	}
	cluster_free(&c);
}

/* The seed and one host start first, and all other addresses of their old snapshots refuse. */
static void a_cold_start_waits_for_members_that_are_late(void **state)
{
	struct cluster *c = running(24);

	(void)state;
	stop_all(c);
	cluster_run(c, 12 * HOUR_S * S);
	start(c, 0);
	start(c, 1);
	stays_unready(c, 1, 1500 * MS, "joining too");
	for (uint32_t i = 2; i < c->count; i++)
		start(c, i);
	becomes_ready(c, 1, 0, 5 * S);
	assert_int_equal(cluster_offered(c, 1, 2, "web"), 80);
	cluster_free(&c);
}

/* Host 1 reaches only the seed, which becomes ready after their first sync. */
static void a_cold_start_waits_only_briefly_behind_a_firewall(void **state)
{
	struct cluster *c = running(6);

	(void)state;
	stop_all(c);
	cluster_run(c, 12 * HOUR_S * S);
	start(c, 0);
	start(c, 1);
	cluster_run(c, 300 * MS);
	for (uint32_t i = 2; i < c->count; i++) {
		cluster_cut(c, 1, i);
		start(c, i);
	}
	becomes_ready(c, 1, 0, 15 * S);
	cluster_free(&c);
}

/* No honest member greets without finishing a sync, so the test sets what a greeting would. */
static void a_ready_member_rules_out_a_cold_start_for_five_minutes(void **state)
{
	struct cluster *c = new_cluster(1, 1, 0);

	(void)state;
	start(c, 0);
	cluster_node(c, 0)->partners->expects_until = KITH_NEVER;
	stays_unready(c, 0, 299 * S, "not finished synchronising");
	becomes_ready(c, 0, S, 2 * S);
	cluster_free(&c);
}

static void a_likely_first_host_is_a_newcomer_if_a_seed_refuses_it(void **state)
{
	(void)state;
	for (uint32_t is_own_seed = 0; is_own_seed < 2; is_own_seed++) {
		struct cluster *c = new_cluster(2, 2, KITH_READY_LIKELY_FIRST);
		struct kith_config other;

		cluster_config(c, 1, &other);
		other.cluster_keys[0][0] ^= 1;
		c->nodes[1].is_locked_out = true;
		assert_int_equal(cluster_start_with(c, 1, &other), 0);
		c->nodes[0].seed_hosts = 2 + is_own_seed;
		start(c, 0);
		if (is_own_seed)
			becomes_ready(c, 0, 2 * S, 3 * S);
		else
			stays_unready(c, 0, 100 * S, "has not synchronised");
		cluster_free(&c);
	}
}

static void a_program_may_keep_the_verdict_to_itself(void **state)
{
	struct cluster *c = new_cluster(1, 1, KITH_READY_FIRST);

	(void)state;
	start(c, 0);
	kith_node_set_ready(cluster_node(c, 0), KITH_READY_WAITING);
	stays_unready(c, 0, 30 * S, "");
	assert_non_null(kith_node_readiness(cluster_node(c, 0), KITH_READY_FIRST));
	cluster_free(&c);
}

static void an_expelled_first_host_is_never_ready_alone(void **state)
{
	struct cluster *c = new_cluster(2, 1, KITH_READY_FIRST | KITH_READY_EXPELLED);

	(void)state;
	start(c, 0);
	stays_unready(c, 0, 600 * S, "expelled");
	start(c, 1);
	becomes_ready(c, 0, 0, 3 * S);
	cluster_free(&c);
}

/* --- expiry ---------------------------------------------------------------------------------- */

static void an_expired_host_is_unready_until_it_has_synchronised_again(void **state)
{
	struct cluster *c = running(3);

	(void)state;
	cluster_renew(c, 2, 200 - HOUR_S);
	stays_ready(c, 2, 79 * S);
	cluster_run(c, 3 * S);
	stays_unready(c, 2, 300 * S, "has expired");
	assert_int_equal(cluster_offer(c, 1, "web", 81, 0), 0);
	cluster_cut_off(c, 2);
	cluster_renew(c, 2, HOUR_S);
	stays_unready(c, 2, 100 * S, "too old");
	cluster_reconnect(c, 2);
	becomes_ready(c, 2, 0, 20 * S);
	assert_int_equal(cluster_offered(c, 2, 1, "web"), 81);
	cluster_free(&c);
}

static void renewed_seeds_need_only_each_other(void **state)
{
	struct cluster *c = new_cluster(2, 2, 0);

	(void)state;
	for (uint32_t i = 0; i < 2; i++)
		start(c, i);
	cluster_run(c, 20 * S);
	for (uint32_t i = 0; i < 2; i++)
		cluster_renew(c, i, 200 - HOUR_S);
	cluster_run(c, 300 * S);
	for (uint32_t i = 0; i < 2; i++)
		cluster_renew(c, i, HOUR_S);
	for (uint32_t i = 0; i < 2; i++)
		becomes_ready(c, i, 0, 2 * S);
	cluster_free(&c);
}

static void a_host_that_never_had_a_peer_outlasts_its_certificate(void **state)
{
	struct cluster *c = running(1);

	(void)state;
	cluster_renew(c, 0, 200 - HOUR_S);
	stays_ready(c, 0, 400 * S);
	cluster_free(&c);
}

static void a_revived_first_host_is_not_alone_while_it_refuses_certificates(void **state)
{
	struct cluster *c = running(3);

	(void)state;
	for (uint32_t i = 0; i < 3; i++)
		cluster_renew(c, i, 200 - HOUR_S);
	cluster_run(c, 300 * S);
	cluster_keep(c, 0);
	cluster_crash(c, 0);
	cluster_renew(c, 0, HOUR_S);
	start(c, 0);
	stays_unready(c, 0, 300 * S, "refuses the certificates");
	cluster_renew(c, 1, HOUR_S);
	becomes_ready(c, 0, 0, 2 * S);
	becomes_ready(c, 1, 0, 2 * S);
	cluster_free(&c);
}

/* --- clocks ---------------------------------------------------------------------------------- */

static void a_host_that_loses_members_to_its_clock_is_unready(void **state)
{
	static const int64_t steps_days[] = {4, 500};

	(void)state;
	for (size_t k = 0; k < 2 * sizeof(steps_days) / sizeof(*steps_days); k++) {
		struct cluster *c = running(4);
		uint32_t host = 3;

		cluster_run(c, 100 * S);
		cluster_wall_skew(c, host, steps_days[k / 2] * DAY_MS, k % 2 == 0);
		cluster_wait(c, 61 * S, is_unready, &host, "unready");
		stays_unready(c, host, 20 * S, "far ahead");
		cluster_wall_skew(c, host, 0, true);
		becomes_ready(c, host, 0, 2 * S);
		for (uint32_t owner = 0; owner < host; owner++)
			assert_int_equal(cluster_offered(c, host, owner, "web"), 80);
		cluster_free(&c);
	}
}

static void a_step_of_all_clocks_takes_no_readiness(void **state)
{
	struct cluster *c = running(4);

	(void)state;
	for (uint32_t i = 0; i < 4; i++)
		cluster_wall_skew(c, i, 60 * HOUR_S * 1000, true);
	assert_int_equal(cluster_leave(c, 3), 0);
	cluster_wait_status(c, 1, 3, KITH_STATUS_LEFT, S);
	assert_int_equal(cluster_forget(c, 1, 3), 0);
	stays_ready(c, 1, 200 * S);
	cluster_free(&c);
}

static void the_wrong_clocks_of_others_take_no_readiness(void **state)
{
	struct cluster *c = running(3);

	(void)state;
	cluster_wall_skew(c, 1, -30 * DAY_MS, true);
	cluster_wall_skew(c, 2, -30 * DAY_MS, true);
	start(c, 1);
	start(c, 2);
	cluster_run(c, 30 * S);
	cluster_crash(c, 2);
	stays_ready(c, 0, 200 * S);
	cluster_free(&c);
}

static void a_sync_that_brought_no_member_is_no_cold_start(void **state)
{
	struct cluster *c = new_cluster(2, 1, KITH_READY_FIRST);

	(void)state;
	cluster_wall_skew(c, 0, -CLUSTER_UNIX_MS, true); /* it has booted in 1970 */
	start(c, 0);
	start(c, 1);
	stays_unready(c, 1, 400 * S, "");
	cluster_free(&c);
}

static void a_restart_with_a_wrong_clock_trusts_no_snapshot(void **state)
{
	static const int64_t steps_days[] = {30, -2, -30};

	(void)state;
	for (size_t k = 0; k < 2 * sizeof(steps_days) / sizeof(*steps_days); k++) {
		struct cluster *c = running(3);
		const uint32_t host = k % 2; /* the first host, or another one */

		cluster_run(c, 100 * S);
		cluster_wall_skew(c, host, steps_days[k / 2] * DAY_MS, true);
		cluster_run(c, S);
		cluster_keep(c, host);
		start(c, host);
		stays_unready(c, host, 400 * S, "clock");
		cluster_wall_skew(c, host, 0, true);
		becomes_ready(c, host, 0, 30 * S);
		cluster_free(&c);
	}
}

/* The hub cannot dial its only peer, which sees no reason for a sync. */
static void a_renewed_hub_becomes_ready_beside_a_branch_behind_nat(void **)
{
	struct cluster *c = new_cluster(3, 2, 0);
	uint32_t hub = 0;

	c->opts.is_mesh_partial = true;
	topology_place(&c->net, 2, 2, 30 * S);
	for (uint32_t i = 0; i < c->count; i++)
		start(c, i);
	cluster_run(c, 60 * S);
	cluster_power_off(c, 1);
	cluster_renew(c, hub, 200 - HOUR_S);
	cluster_wait(c, 90 * S, is_unready, &hub, "the expiry");
	cluster_renew(c, hub, HOUR_S);
	becomes_ready(c, hub, 0, 35 * S);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_host_needs_a_member),
		cmocka_unit_test(
			a_host_that_waits_in_vain_names_its_own_instances_until_it_is_ready),
		cmocka_unit_test(an_expelled_host_names_nothing),
		cmocka_unit_test(the_first_host_waits_briefly_for_a_seed_or_its_name),
		cmocka_unit_test(a_later_host_whose_seed_is_itself_waits_for_members),
		cmocka_unit_test(a_snapshot_counts_for_an_hour),
		cmocka_unit_test(a_host_that_cannot_store_its_epoch_answers_if_it_must),
		cmocka_unit_test(a_newcomer_that_cannot_store_its_epoch_stays_unready),
		cmocka_unit_test(hosts_that_start_together_are_ready_once_they_know_all_seeds),
		cmocka_unit_test(newcomers_wait_for_a_silent_seed_but_not_for_ever),
		cmocka_unit_test(a_seed_that_has_left_delays_no_cold_start),
		cmocka_unit_test(a_remembered_member_is_asked_before_a_cold_start),
		cmocka_unit_test(a_cold_start_waits_for_members_that_are_late),
		cmocka_unit_test(a_cold_start_waits_only_briefly_behind_a_firewall),
		cmocka_unit_test(a_ready_member_rules_out_a_cold_start_for_five_minutes),
		cmocka_unit_test(a_likely_first_host_is_a_newcomer_if_a_seed_refuses_it),
		cmocka_unit_test(a_program_may_keep_the_verdict_to_itself),
		cmocka_unit_test(an_expelled_first_host_is_never_ready_alone),
		cmocka_unit_test(an_expired_host_is_unready_until_it_has_synchronised_again),
		cmocka_unit_test(renewed_seeds_need_only_each_other),
		cmocka_unit_test(a_host_that_never_had_a_peer_outlasts_its_certificate),
		cmocka_unit_test(a_revived_first_host_is_not_alone_while_it_refuses_certificates),
		cmocka_unit_test(a_host_that_loses_members_to_its_clock_is_unready),
		cmocka_unit_test(a_step_of_all_clocks_takes_no_readiness),
		cmocka_unit_test(the_wrong_clocks_of_others_take_no_readiness),
		cmocka_unit_test(a_sync_that_brought_no_member_is_no_cold_start),
		cmocka_unit_test(a_restart_with_a_wrong_clock_trusts_no_snapshot),
		cmocka_unit_test(a_renewed_hub_becomes_ready_beside_a_branch_behind_nat),
	};

	return story_run(tests);
}
