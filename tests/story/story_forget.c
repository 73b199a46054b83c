/* SPDX-License-Identifier: ISC */
/*
 * Forgetting by command: one host lists a gone member no longer, the others do, and nothing else
 * comes of it (4-security.md §5.5: only a newer record raises the dead).
 */
#include "story/story.h"

#include "sim/world/offers.h"

enum { HERE = 0, GONE = 4 };

static uint64_t syncs_of(struct cluster *c, uint32_t i)
{
	struct kith_stats s;

	cluster_stats(c, i, &s);
	return s.syncs;
}

static void a_forgotten_member_stays_away(void **state)
{
	struct cluster *c = story_joined(5, 1700);
	uint64_t syncs;
	uint32_t i;

	(void)state;
	cluster_power_off(c, GONE);
	cluster_wait_status_everywhere(c, GONE, KITH_STATUS_FAILED, 60 * S);
	cluster_wait_equal_roots(c, 60 * S);
	cluster_run(c, 60 * S);
	syncs = syncs_of(c, HERE);
	assert_int_equal(cluster_forget(c, HERE, GONE), 0);
	assert_int_equal(cluster_status(c, HERE, GONE), CLUSTER_UNKNOWN);
	assert_int_equal(cluster_events(c, HERE, KITH_EVENT_REAPED, GONE, 0), 1);
	/* The others hold its record and evidence, and bring neither back; nor do they synchronise
	 * for ever over what is no difference. */
	for (i = 0; i < 5; i++)
		cluster_forbid(c, HERE, GONE, (enum kith_status)i);
	cluster_wait_equal_roots(c, 1);
	cluster_run(c, 600 * S);
	assert_int_equal(syncs_of(c, HERE), syncs);
	for (i = 1; i < 4; i++)
		assert_int_equal(cluster_status(c, i, GONE), KITH_STATUS_FAILED);
	cluster_wait_equal_roots(c, 1);
	cluster_free(&c);
}

/* Returns a host whose id has a first nibble of its own. */
static uint32_t sole_owner_of_a_range(const struct cluster *c)
{
	uint32_t counts[16] = {0}, i;

	for (i = 0; i < c->count; i++)
		counts[c->nodes[i].mid.b[0] >> 4]++;
	for (i = HERE + 1; i < c->count && counts[c->nodes[i].mid.b[0] >> 4] > 1; i++)
		continue;
	assert_in_range(i, HERE + 1, c->count - 1);
	return i;
}

static void forget_after_a_missed_service(uint32_t hosts)
{
	struct cluster *c = story_joined(hosts, 1705);
	const uint32_t gone = sole_owner_of_a_range(c);

	cluster_cut_off(c, HERE);
	assert_int_equal(cluster_offer(c, gone, "web", 80, 0), 0);
	cluster_run(c, S);
	cluster_power_off(c, gone);
	cluster_wait_status(c, HERE, gone, KITH_STATUS_FAILED, 120 * S);
	assert_int_equal(cluster_forget(c, HERE, gone), 0);
	cluster_reconnect(c, HERE);
	cluster_wait_equal_roots(c, 120 * S);
	cluster_free(&c);
}

/* A sync lists up to 16 members, and compares more by ranges. */
static void a_missed_last_service_does_not_keep_the_digests_apart(void **state)
{
	(void)state;
	for (uint32_t hosts = 16; hosts <= 18; hosts++)
		forget_after_a_missed_service(hosts);
}

static void one_that_lives_comes_back(void **state)
{
	struct cluster *c = story_joined(5, 1710);

	(void)state;
	cluster_crash(c, GONE);
	cluster_wait_status_everywhere(c, GONE, KITH_STATUS_FAILED, 60 * S);
	assert_int_equal(cluster_forget(c, HERE, GONE), 0);
	cluster_restart(c, GONE);
	cluster_join(c, GONE, 1);
	cluster_wait_status(c, HERE, GONE, KITH_STATUS_ALIVE, 20 * S);
	assert_true(cluster_events(c, HERE, KITH_EVENT_JOINED, GONE, 0) >= 2);
	cluster_wait_equal_roots(c, 60 * S);
	cluster_free(&c);
}

/* kithd forgets a replaced host of a ticket, which may only have been cut off. */
static void one_that_all_forgot_behind_a_cut_comes_back(void **)
{
	struct cluster *c = story_joined(GONE + 1, 16602);

	cluster_cut_off(c, GONE);
	cluster_run(c, 720 * S);
	for (uint32_t i = 0; i < GONE; i++)
		assert_int_equal(cluster_forget(c, i, GONE), 0);
	cluster_reconnect(c, GONE);
	cluster_wait_all_see_all(c, 300 * S);
	cluster_wait_equal_roots(c, 60 * S);
	cluster_free(&c);
}

static void the_living_are_not_forgotten(void **state)
{
	struct cluster *c = story_joined(5, 1720);

	(void)state;
	story_others_stay_alive(c, GONE);
	assert_int_equal(cluster_forget(c, HERE, 1), KITH_ESTATE);
	assert_int_equal(cluster_forget(c, HERE, HERE), KITH_ESTATE);
	cluster_power_off(c, GONE);
	cluster_wait_status(c, HERE, GONE, KITH_STATUS_SUSPECT, 60 * S);
	assert_int_equal(cluster_forget(c, HERE, GONE), KITH_ESTATE);
	cluster_wait_status(c, HERE, GONE, KITH_STATUS_FAILED, 60 * S);
	assert_int_equal(cluster_forget(c, HERE, GONE), 0);
	assert_int_equal(cluster_forget(c, HERE, GONE), KITH_ENOTFOUND);
	cluster_free(&c);
}

/* When the others forget it in their time, all are equal again. */
static void in_the_end_all_have_forgotten(void **state)
{
	struct cluster_opts o;
	struct cluster *c;
	uint32_t i;

	(void)state;
	cluster_opts_init(&o, cluster_seed(1730));
	o.reap_after = 120 * S;
	c = cluster_new(5, &o);
	cluster_join_all(c);
	assert_int_equal(cluster_leave(c, GONE), 0);
	cluster_wait_status_everywhere(c, GONE, KITH_STATUS_LEFT, 20 * S);
	cluster_crash(c, GONE);
	cluster_run(c, 20 * S);
	assert_int_equal(cluster_forget(c, HERE, GONE), 0);
	cluster_run(c, 30 * S);
	cluster_wait_equal_roots(c, 1);
	cluster_run(c, 180 * S); /* their time, and a sweep's */
	for (i = 0; i < 4; i++)
		assert_int_equal(cluster_status(c, i, GONE), CLUSTER_UNKNOWN);
	cluster_wait_equal_roots(c, 1);
	cluster_free(&c);
}

/* All have forgotten one before another comes: the newcomer cannot hear of it, and nobody
 * synchronises over that. What it says is news for all, and theirs for it. */
static void a_newcomer_misses_nothing(void **state)
{
	struct cluster *c = story_new(6, 1750);
	uint64_t syncs;
	uint32_t i;

	(void)state;
	for (i = 0; i < 5; i++)
		cluster_start(c, i);
	for (i = 1; i < 5; i++)
		cluster_join(c, i, 0);
	cluster_run(c, 40 * S);
	cluster_crash(c, GONE);
	cluster_wait_status_everywhere(c, GONE, KITH_STATUS_FAILED, 60 * S);
	for (i = 0; i < GONE; i++)
		assert_int_equal(cluster_forget(c, i, GONE), 0);
	cluster_start(c, 5);
	cluster_join(c, 5, HERE);
	cluster_wait_all_see_all(c, 20 * S);
	cluster_run(c, 60 * S);
	syncs = CLUSTER_TOTAL(c, syncs);
	cluster_run(c, 600 * S);
	assert_int_equal(CLUSTER_TOTAL(c, syncs), syncs);
	assert_int_equal(cluster_tag(c, 5, "role", "db"), 0);
	assert_int_equal(cluster_tag(c, HERE, "role", "web"), 0);
	cluster_run(c, 30 * S);
	assert_true(cluster_tag_is(c, HERE, 5, "role", "db"));
	assert_true(cluster_tag_is(c, 5, HERE, "role", "web"));
	cluster_free(&c);
}

static void fail_and_forget(struct cluster *c, uint32_t gone)
{
	cluster_power_off(c, gone);
	cluster_run(c, 90 * S);
	for (uint32_t i = 0; i < c->count; i++)
		if (cluster_is_running(c, i))
			assert_int_equal(cluster_forget(c, i, gone), 0);
}

/* kithd forgets each replaced host of an autoscaling group, so every generation has other tombs. */
static void newcomers_between_forgotten_members_cause_no_syncs(void **)
{
	enum { FIRST = 7, NEWCOMERS = 3 };
	struct cluster *c = story_new(FIRST + NEWCOMERS, 16603);
	uint64_t syncs;

	for (uint32_t i = 0; i < FIRST; i++)
		cluster_start(c, i);
	for (uint32_t i = 1; i < FIRST; i++)
		cluster_join(c, i, HERE);
	cluster_run(c, 40 * S);
	for (uint32_t i = 0; i < NEWCOMERS; i++) {
		fail_and_forget(c, 1 + i);
		cluster_start(c, FIRST + i);
		cluster_join(c, FIRST + i, HERE);
		cluster_run(c, 60 * S);
	}
	syncs = CLUSTER_TOTAL(c, syncs);
	cluster_run(c, 600 * S);
	assert_int_equal(CLUSTER_TOTAL(c, syncs) - syncs, 0);
	cluster_free(&c);
}

/* A third of the members failed: who forgets them is no longer in doubt of itself. */
static void isolation_ends_with_the_forgotten(void **state)
{
	struct cluster *c = story_joined(5, 1740);
	struct kith_view v;
	uint32_t i;

	(void)state;
	for (i = 2; i < 5; i++)
		cluster_crash(c, i);
	for (i = 2; i < 5; i++)
		cluster_wait_status(c, HERE, i, KITH_STATUS_FAILED, 120 * S);
	cluster_view(c, HERE, &v);
	assert_true(v.isolated);
	for (i = 2; i < 5; i++)
		assert_int_equal(cluster_forget(c, HERE, i), 0);
	cluster_view(c, HERE, &v);
	assert_false(v.isolated);
	assert_int_equal(v.failed, 0);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_forgotten_member_stays_away),
		cmocka_unit_test(a_missed_last_service_does_not_keep_the_digests_apart),
		cmocka_unit_test(one_that_lives_comes_back),
		cmocka_unit_test(one_that_all_forgot_behind_a_cut_comes_back),
		cmocka_unit_test(the_living_are_not_forgotten),
		cmocka_unit_test(in_the_end_all_have_forgotten),
		cmocka_unit_test(a_newcomer_misses_nothing),
		cmocka_unit_test(newcomers_between_forgotten_members_cause_no_syncs),
		cmocka_unit_test(isolation_ends_with_the_forgotten),
	};

	return story_run(tests);
}
