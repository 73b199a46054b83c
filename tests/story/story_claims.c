/* SPDX-License-Identifier: ISC */
/* The rules for a role with one holder, by their numbers in src/directory/README.md. */
#include "story/servers.h"

#define UNDECLARED ((struct role){"primary", false})
#define DECLARED ((struct role){"primary", true})
/* The seeds vary the order in which the hosts' checks and probes run. */
#define FOR_SEEDS(seed) for (uint64_t seed = 1; seed <= 6; seed++)

/* A's host loses its power, and B takes over. */
static void fail_over(void)
{
	power_off(A);
	run(SETTLE_US);
	servers[B].is_primary = true;
	run(SETTLE_US);
	all_name(ONLY(B));
}

static void return_stale(void)
{
	boot(A);
	run_without(ONLY(A), 2 * SETTLE_US);
	assert_true(claim_of(A)->is_superseded);
}

static void rule_1_an_error_of_a_healthy_server_is_no_answer(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	fail_over();
	servers[A].is_starting = true;
	return_stale();
	servers[A].is_starting = false;
	run_without(ONLY(A), SETTLE_US);
	all_name(ONLY(B));
	close_servers();
}

static void rule_1_a_no_of_a_critical_service_is_no_answer(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	fail_over();
	servers[A].is_down = servers[A].hides_errors = true;
	return_stale();
	servers[A].is_down = false;
	run_without(ONLY(A), SETTLE_US);
	all_name(ONLY(B));
	close_servers();
}

static void rule_2_a_claim_outlives_errors_and_reboots_and_ends_with_a_no(void **)
{
	uint64_t term;

	open_servers(UNDECLARED, B, ONLY(A), 1);
	term = claim_of(A)->term;
	assert_in_range(term, CLUSTER_UNIX_MS, process_wall_clock(&cluster->nodes[A]));
	servers[A].is_down = true;
	run(SETTLE_US);
	power_off(A);
	boot(A);
	servers[A].is_down = false;
	run(SETTLE_US);
	all_name(ONLY(A));
	assert_int_equal(claim_of(A)->term, term);
	servers[A].is_primary = false;
	run(SETTLE_US);
	assert_false(kith_own_claim_lasts(claim_of(A)));
	close_servers();
}

static void rule_2_a_term_exceeds_all_in_sight_although_the_clock_is_behind(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	cluster_wall_skew(cluster, B, -3600000, false);
	fail_over();
	return_stale();
	assert_int_equal(claim_of(B)->term, claim_of(A)->term + 1);
	close_servers();
}

static void rule_3_a_former_primary_is_never_named_after_a_reboot_a_cut_or_a_freeze(void **)
{
	FOR_SEEDS(seed)
	{
		open_servers(UNDECLARED, C, ONLY(A), seed);
		if (seed % 3 == 0)
			power_off(A);
		else
			(seed % 3 == 1 ? cluster_cut_off : cluster_pause)(cluster, A);
		run(2 * SETTLE_US);
		servers[B].is_primary = true;
		run(SETTLE_US);
		if (seed % 3 == 0)
			boot(A);
		else
			(seed % 3 == 1 ? cluster_reconnect : cluster_resume)(cluster, A);
		run_without(ONLY(A), 4 * SETTLE_US);
		all_name(ONLY(B));
		close_servers();
	}
}

static void rule_3_a_no_expires_while_a_healthy_standby_answers_with_errors(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	servers[B].is_starting = true;
	run(3 * SETTLE_US);
	for (uint32_t leader = B; leader >= A; leader--) {
		servers[A + B - leader].is_starting = true;
		run(SETTLE_US);
		servers[leader].is_starting = false;
		servers[leader].is_primary = true;
		run(2 * SETTLE_US);
		all_name(ONLY(leader));
	}
	close_servers();
}

static void rule_3_holds_while_the_winner_is_down(void **)
{
	open_servers(UNDECLARED, C, ONLY(A), 1);
	fail_over();
	power_off(B);
	run(SETTLE_US);
	return_stale();
	all_name(0);
	close_servers();
}

static void rule_4_a_defeat_outlives_the_record_of_the_winner(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	fail_over();
	return_stale();
	assert_int_equal(kith_offers_drop(servers[B].offers, cluster_clock(cluster, B), "db"), 0);
	run_without(ONLY(A), SETTLE_US);
	power_off(A);
	return_stale();
	all_name(0);
	close_servers();
}

static void rule_4_a_defeat_ends_with_either_no_or_by_command(void **)
{
	enum { OWN_NO, WINNERS_NO, COMMAND };

	for (int way = OWN_NO; way <= COMMAND; way++) {
		open_servers(UNDECLARED, B, ONLY(A), 1);
		fail_over();
		return_stale();
		if (way == COMMAND)
			power_off(B);
		else
			servers[way == OWN_NO ? A : B].is_primary = false;
		run(SETTLE_US);
		if (way == COMMAND) {
			assert_int_equal(kith_promote(A), 0);
			boot(B);
			run_without(ONLY(B), SETTLE_US);
		}
		assert_false(claim_of(A)->is_superseded);
		all_name(way == OWN_NO ? ONLY(B) : ONLY(A));
		close_servers();
	}
}

static void rule_4_the_no_of_a_winner_counts_after_it_has_lost_its_claim(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	fail_over();
	return_stale();
	power_off(B);
	wipe_disk(&servers[B]);
	servers[B].is_primary = false;
	boot(B);
	run(SETTLE_US);
	all_name(ONLY(A));
	close_servers();
}

static void rule_5_other_tags_have_no_claims(void **)
{
	open_servers((struct role){"standby", false}, B, ONLY(A), 1);
	fail_over();
	boot(A);
	run(SETTLE_US);
	all_name(ONLY(A) | ONLY(B));
	close_servers();
}

static void rule_5_a_promotion_beside_a_working_holder_may_be_a_second_shard(void **)
{
	FOR_SEEDS(seed)
	{
		open_servers(UNDECLARED, C, ONLY(A), seed);
		servers[B].is_primary = true;
		run(2 * SETTLE_US);
		all_name(ONLY(A) | ONLY(B));
		close_servers();
	}
}

static void rule_5_a_promotion_among_several_claims_supersedes_none(void **)
{
	open_servers(UNDECLARED, D, ONLY(A) | ONLY(C), 1);
	power_off(A);
	power_off(C);
	run(2 * SETTLE_US);
	servers[B].is_primary = true;
	run(SETTLE_US);
	boot(C);
	run(SETTLE_US);
	all_name(ONLY(B) | ONLY(C));
	close_servers();
}

/* At the default interval, the promotion is often seen before the failure. */
static void rule_5_holds_if_the_failure_is_seen_late(void **)
{
	FOR_SEEDS(seed)
	{
		for (int is_host = 0; is_host <= 1; is_host++) {
			open_servers(UNDECLARED, C, ONLY(A), seed);
			while (kith_checks_deadline(kith_offers_checks(servers[B].offers)) >
			       cluster_clock(cluster, B) + 2 * STEP_US)
				step();
			if (is_host)
				power_off(A);
			servers[A].is_down = servers[B].is_primary = true;
			run(2 * SETTLE_US);
			servers[A].is_down = false;
			if (is_host)
				boot(A);
			run_without(ONLY(A), 2 * SETTLE_US);
			all_name(ONLY(B));
			close_servers();
		}
	}
}

static void rule_5_a_failure_after_the_promotion_does_not_count(void **)
{
	FOR_SEEDS(seed)
	{
		open_servers(UNDECLARED, C, ONLY(A), seed);
		servers[B].is_primary = true;
		while (!kith_own_claim_lasts(claim_of(B)))
			step();
		run(2 * S);
		servers[A].is_down = true;
		run(SETTLE_US);
		servers[A].is_down = false;
		run(SETTLE_US);
		all_name(ONLY(A) | ONLY(B));
		close_servers();
	}
}

static void rule_6_every_promotion_counts(void **)
{
	FOR_SEEDS(seed)
	{
		open_servers((struct role){"writer", true}, C, ONLY(A), seed);
		servers[B].is_primary = true;
		for (kith_us at = 0; at < SETTLE_US; at += STEP_US) {
			step();
			assert_int_not_equal(named_by(CLIENT), ONLY(A) | ONLY(B));
		}
		all_name(ONLY(B));
		close_servers();
	}
}

static void rule_6_a_server_that_starts_with_the_role_yields(void **)
{
	open_servers(DECLARED, B, ONLY(A), 1);
	power_off(B);
	wipe_disk(&servers[B]);
	servers[B].is_primary = true;
	boot(B);
	run_without(ONLY(B), 2 * SETTLE_US);
	all_name(ONLY(A));
	power_off(A);
	run_without(ONLY(B), 2 * SETTLE_US);
	close_servers();
}

static void rule_6_a_quick_regain_only_shares_the_role(void **)
{
	for (int waits = 0; waits <= 1; waits++) {
		open_servers(DECLARED, B, ONLY(A), 1);
		servers[A].is_primary = false;
		servers[B].is_primary = true;
		run(waits ? 620 * S : SETTLE_US);
		servers[A].is_primary = true;
		run(2 * SETTLE_US);
		all_name(waits ? ONLY(A) : ONLY(A) | ONLY(B));
		close_servers();
	}
}

static void a_renamed_check_ends_its_claim(void **)
{
	open_servers(UNDECLARED, B, ONLY(A), 1);
	fail_over();
	return_stale();
	role.tag = "leader";
	assert_int_equal(kith_offers_put(servers[A].offers, cluster_clock(cluster, A), define_db(),
					 KITH_OFFER_REGISTERED, NULL),
			 0);
	run(SETTLE_US);
	all_name(ONLY(A));
	close_servers();
}

static void a_restart_of_kithd_leaves_no_gap(void **)
{
	open_servers(DECLARED, B, ONLY(A), 1);
	assert_int_equal(cluster_announce_restart(cluster, A, 30), 0);
	store(&cluster->nodes[A]);
	restart_kithd(A);
	for (kith_us at = 0; at < SETTLE_US; at += STEP_US) {
		step();
		assert_int_equal(named_by(CLIENT), ONLY(A));
	}
	close_servers();
}

static void an_application_does_not_supersede_root_on_its_host(void **)
{
	struct kith_definition *d;

	open_servers(DECLARED, B, ONLY(A), 1);
	d = define_db();
	memcpy(d->id, "app", sizeof("app"));
	d->checks[0].id[0] = d->checks[1].id[0] = 'x';
	d->owner = (struct kith_owner){.is_app = true, .uid = 1000};
	assert_int_equal(kith_offers_put(servers[A].offers, cluster_clock(cluster, A), d,
					 KITH_OFFER_REGISTERED, NULL),
			 0);
	run(SETTLE_US);
	assert_int_equal(kith_claim_promote(servers[A].offers, cluster_clock(cluster, A), "app"),
			 0);
	run(SETTLE_US);
	assert_false(kith_offers_find(servers[A].offers, "app")->claim.is_promotion);
	assert_true(claim_of(A)->is_granted);
	close_servers();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rule_1_an_error_of_a_healthy_server_is_no_answer),
		cmocka_unit_test(rule_1_a_no_of_a_critical_service_is_no_answer),
		cmocka_unit_test(rule_2_a_claim_outlives_errors_and_reboots_and_ends_with_a_no),
		cmocka_unit_test(rule_2_a_term_exceeds_all_in_sight_although_the_clock_is_behind),
		cmocka_unit_test(
			rule_3_a_former_primary_is_never_named_after_a_reboot_a_cut_or_a_freeze),
		cmocka_unit_test(rule_3_a_no_expires_while_a_healthy_standby_answers_with_errors),
		cmocka_unit_test(rule_3_holds_while_the_winner_is_down),
		cmocka_unit_test(rule_4_a_defeat_outlives_the_record_of_the_winner),
		cmocka_unit_test(rule_4_a_defeat_ends_with_either_no_or_by_command),
		cmocka_unit_test(rule_4_the_no_of_a_winner_counts_after_it_has_lost_its_claim),
		cmocka_unit_test(rule_5_other_tags_have_no_claims),
		cmocka_unit_test(rule_5_a_promotion_beside_a_working_holder_may_be_a_second_shard),
		cmocka_unit_test(rule_5_a_promotion_among_several_claims_supersedes_none),
		cmocka_unit_test(rule_5_holds_if_the_failure_is_seen_late),
		cmocka_unit_test(rule_5_a_failure_after_the_promotion_does_not_count),
		cmocka_unit_test(rule_6_every_promotion_counts),
		cmocka_unit_test(rule_6_a_server_that_starts_with_the_role_yields),
		cmocka_unit_test(rule_6_a_quick_regain_only_shares_the_role),
		cmocka_unit_test(a_renamed_check_ends_its_claim),
		cmocka_unit_test(a_restart_of_kithd_leaves_no_gap),
		cmocka_unit_test(an_application_does_not_supersede_root_on_its_host),
	};

	return story_run(tests);
}
