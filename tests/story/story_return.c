/* SPDX-License-Identifier: ISC */
/* A starting host learns the whole cluster, and brings back nothing that is gone. */
#include "sim/world/authorities.h"
#include "sim/world/offers.h"
#include "story/story.h"

#define DAY_MS INT64_C(86400000)

static struct kith_view view_of(struct cluster *c, uint32_t i)
{
	struct kith_view v;

	cluster_view(c, i, &v);
	return v;
}

/* Hosts 0 to 3 run. A ticket has admitted 2 and 3, which register a service. */
static struct cluster *with_ticket(uint64_t seed)
{
	struct cluster *c = story_new(5, seed);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");

	cluster_admit(c, 2, ticket);
	cluster_admit(c, 3, ticket);
	for (uint32_t i = 0; i < 4; i++) {
		cluster_start(c, i);
		cluster_join(c, i, 0);
	}
	cluster_wait_all_see_all(c, 10 * S);
	assert_int_equal(cluster_offer(c, 2, "web", 80, 0), 0);
	assert_int_equal(cluster_offer(c, 3, "web", 80, 0), 0);
	cluster_run(c, 3 * S);
	kith_node_set_ready(cluster_node(c, 0), KITH_READY_YES);
	cluster_keep(c, 0);
	return c;
}

static void the_newest_entry_wins_although_its_delegation_loads_later(void **state)
{
	struct cluster *c = with_ticket(1);

	(void)state;
	assert_int_equal(cluster_tag(c, 3, "k", "new"), 0);
	cluster_crash(c, 2);
	cluster_wait_status(c, 0, 2, KITH_STATUS_FAILED, 30 * S);
	cluster_run(c, S);
	assert_int_equal(cluster_offer(c, 3, "web", 81, 0), 0);
	cluster_run(c, S);
	cluster_keep(c, 0);
	cluster_restart(c, 0);
	assert_int_equal(cluster_status(c, 0, 2), KITH_STATUS_FAILED);
	assert_true(cluster_tag_is(c, 0, 3, "k", "new"));
	assert_int_equal(cluster_offered(c, 0, 3, "web"), 81);
	assert_true(view_of(c, 0).informed);
	cluster_free(&c);
}

static void a_forgotten_host_of_a_ticket_stays_forgotten(void **state)
{
	struct cluster *c = with_ticket(2);

	(void)state;
	cluster_crash(c, 0);
	cluster_power_off(c, 2);
	cluster_wait_status(c, 1, 2, CLUSTER_UNKNOWN, 800 * S);
	cluster_start(c, 4); /* it has no tombstone */
	cluster_join(c, 4, 1);
	cluster_forbid(c, 4, 2, KITH_STATUS_ALIVE);
	/* The second start finds the old entry in a recent snapshot. */
	for (int start = 0; start < 2; start++) {
		cluster_restart(c, 0);
		assert_int_equal(cluster_status(c, 0, 2), CLUSTER_UNKNOWN);
		assert_int_equal(view_of(c, 0).informed, start == 1);
		cluster_run(c, 5 * S);
		assert_int_equal(cluster_offered(c, 0, 3, "web"), 80);
		cluster_keep(c, 0);
	}
	cluster_free(&c);
}

static bool is_silent(struct cluster *c, uint32_t who)
{
	struct kith_member m;

	assert_true(cluster_member(c, 0, who, &m));
	assert_int_equal(m.status, KITH_STATUS_RESTARTING);
	return m.silent;
}

static void a_restarting_member_is_restored_as_it_was(void **state)
{
	struct cluster *c = story_joined(3, 3);

	(void)state;
	assert_int_equal(cluster_announce_restart(c, 1, 60), 0);
	cluster_run(c, S);
	cluster_crash(c, 1);
	cluster_keep(c, 0);
	cluster_restart(c, 0);
	assert_false(is_silent(c, 1));
	cluster_crash(c, 0);
	cluster_run(c, 60 * S);
	cluster_restart(c, 0);
	assert_true(is_silent(c, 1)); /* its grace is over */
	cluster_free(&c);
}

static void a_silent_member_stays_silent(void **state)
{
	struct cluster *c = story_joined(3, 4);

	(void)state;
	cluster_crash(c, 0);
	assert_int_equal(cluster_announce_restart(c, 1, 60), 0);
	cluster_run(c, S);
	cluster_power_off(c, 1);
	cluster_restart(c, 0);
	cluster_join(c, 0, 2);
	cluster_run(c, S);
	assert_true(is_silent(c, 1));
	cluster_keep(c, 0);
	cluster_restart(c, 0);
	assert_true(is_silent(c, 1));
	cluster_free(&c);
}

/* All hosts run ten days ahead, and then get another date. Returns whether a new host can join. */
static bool joins_after_step(uint32_t count, int64_t skew_ms, int64_t new_host_ms, bool restarts)
{
	struct cluster *c = story_new(count + 1, 5);
	bool has_joined;

	for (uint32_t i = 0; i < count; i++) {
		cluster_wall_skew(c, i, 10 * DAY_MS, false);
		cluster_start(c, i);
		cluster_join(c, i, 0);
	}
	cluster_run(c, 10 * S);
	for (uint32_t i = 0; i < count && restarts; i++) {
		cluster_keep(c, i);
		cluster_crash(c, i);
	}
	for (uint32_t i = 0; i < count; i++) {
		cluster_wall_skew(c, i, skew_ms, false);
		if (restarts)
			cluster_restart(c, i);
	}
	cluster_run(c, 30 * S);
	cluster_wall_skew(c, count, new_host_ms, true);
	cluster_start(c, count);
	cluster_join(c, count, 0);
	cluster_run(c, 15 * S);
	has_joined = cluster_all_see_all(c);
	cluster_free(&c);
	return has_joined;
}

static void a_wrong_date_ends_with_its_correction(void **state)
{
	(void)state;
	assert_true(joins_after_step(2, 0, 0, true));
	assert_true(joins_after_step(8, 0, 0, true));
	assert_true(joins_after_step(8, 0, 0, false));
}

static void clocks_that_all_boot_in_the_past_correct_nothing(void **state)
{
	(void)state;
	assert_true(joins_after_step(4, -400 * DAY_MS, 10 * DAY_MS, true));
}

static void start_waiting(struct cluster *c, uint32_t i)
{
	cluster_start(c, i);
	kith_node_set_ready(cluster_node(c, i), KITH_READY_WAITING);
}

/* The seed is a known member by the time that it has a free slot. */
static void a_crowd_keeps_asking_until_a_ready_member_has_answered(void **state)
{
	struct cluster *c = story_new(25, 6);

	(void)state;
	cluster_start(c, 0);
	kith_node_set_ready(cluster_node(c, 0), KITH_READY_YES);
	cluster_run(c, S);
	for (uint32_t i = 1; i < c->count; i++) {
		start_waiting(c, i);
		cluster_join(c, i, i < 12 ? 0 : i - 11);
	}
	cluster_run(c, 5 * S);
	for (uint32_t i = 1; i < c->count; i++)
		assert_true(view_of(c, i).informed);
	cluster_free(&c);
}

static void a_waiting_host_syncs_with_a_seed_that_it_already_lists(void **state)
{
	struct cluster *c = story_new(2, 7);
	const struct kith_addr addr = cluster_addr(c, 1);
	struct kith_seed seed;
	uint32_t cursor = 0;

	(void)state;
	start_waiting(c, 0);
	cluster_join_addrs(c, 0, &addr, 1);
	cluster_run(c, 100 * S);
	start_waiting(c, 1);
	cluster_join(c, 1, 0);
	cluster_run(c, S);
	assert_true(kith_node_seeds(cluster_node(c, 0), &cursor, &seed));
	assert_int_equal(seed.result, KITH_SEED_JOINED);
	/* Contact with another new host does not make the snapshot count. */
	cluster_run(c, 5 * S);
	cluster_keep(c, 0);
	cluster_restart(c, 0);
	assert_false(view_of(c, 0).informed);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_newest_entry_wins_although_its_delegation_loads_later),
		cmocka_unit_test(a_forgotten_host_of_a_ticket_stays_forgotten),
		cmocka_unit_test(a_restarting_member_is_restored_as_it_was),
		cmocka_unit_test(a_silent_member_stays_silent),
		cmocka_unit_test(a_wrong_date_ends_with_its_correction),
		cmocka_unit_test(clocks_that_all_boot_in_the_past_correct_nothing),
		cmocka_unit_test(a_crowd_keeps_asking_until_a_ready_member_has_answered),
		cmocka_unit_test(a_waiting_host_syncs_with_a_seed_that_it_already_lists),
	};

	return story_run(tests);
}
