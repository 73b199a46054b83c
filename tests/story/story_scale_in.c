/* SPDX-License-Identifier: ISC */
/* An autoscaler ends most hosts of a ticket at once, and none of them announces a shutdown. */
#include "story/story.h"

#include "sim/world/authorities.h"
#include "sim/world/process.h"

enum { SEED, PEER, SPARE, FIRST_GONE, COUNT = FIRST_GONE + 4 };

/* The members from `first_of_ticket` on are hosts of a ticket. */
static struct cluster *joined(uint32_t first_of_ticket, uint64_t seed)
{
	struct cluster *c = story_new(COUNT, seed);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");

	for (uint32_t i = first_of_ticket; i < COUNT; i++)
		cluster_admit(c, i, ticket);
	cluster_start_all(c);
	for (uint32_t i = PEER; i < COUNT; i++)
		cluster_join(c, i, SEED);
	cluster_wait_all_see_all(c, 30 * S);
	return c;
}

static void power_off(struct cluster *c, uint32_t from, uint32_t to)
{
	for (uint32_t i = from; i < to; i++)
		cluster_power_off(c, i);
	for (uint32_t i = from; i < to; i++)
		cluster_wait_status(c, SEED, i, KITH_STATUS_FAILED, 90 * S);
	cluster_run(c, 30 * S);
}

static bool was_isolated(struct cluster *c, uint32_t i)
{
	return cluster_events(c, i, KITH_EVENT_ISOLATED, CLUSTER_ANY, 0) > 0;
}

static bool may_be_cut_off(struct cluster *c, uint32_t i)
{
	struct kith_view view;

	kith_node_view(cluster_node(c, i), &view);
	return view.may_be_cut_off;
}

static void vanished_hosts_of_a_ticket_isolate_nobody(void **state)
{
	struct cluster *c = joined(SPARE, 14901);

	(void)state;
	assert_false(may_be_cut_off(c, SEED));
	power_off(c, FIRST_GONE, COUNT);
	assert_false(was_isolated(c, SEED) || was_isolated(c, PEER) || was_isolated(c, SPARE));
	assert_true(may_be_cut_off(c, SEED)); /* they may run behind a cut */
	cluster_run(c, 600 * S);
	assert_false(may_be_cut_off(c, SEED));
	cluster_free(&c);
}

static void a_sole_lasting_member_is_isolated_only_when_alone(void **state)
{
	struct cluster *c = joined(PEER, 14905);

	(void)state;
	power_off(c, SPARE, COUNT);
	assert_false(was_isolated(c, SEED) || was_isolated(c, PEER));
	power_off(c, PEER, SPARE);
	assert_true(was_isolated(c, SEED));
	cluster_free(&c);
}

static void they_count_once_a_lasting_member_fails(void **state)
{
	struct cluster *c = joined(FIRST_GONE, 14902);

	(void)state;
	power_off(c, FIRST_GONE, COUNT);
	assert_false(was_isolated(c, SEED));
	power_off(c, SPARE, FIRST_GONE);
	assert_true(was_isolated(c, SEED) && was_isolated(c, PEER));
	cluster_free(&c);
}

static void a_host_that_declares_its_absence_a_failure_is_lasting(void **state)
{
	struct cluster *c = joined(SPARE, 14903);

	(void)state;
	assert_int_equal(kith_node_set_absence(cluster_node(c, FIRST_GONE),
					       cluster_clock(c, FIRST_GONE),
					       KITH_ABSENCE_MODE_FAILURE),
			 0);
	process_tick(&c->nodes[FIRST_GONE]);
	cluster_wait_equal_roots(c, 30 * S);
	power_off(c, FIRST_GONE, COUNT);
	assert_true(was_isolated(c, SEED));
	cluster_free(&c);
}

static void a_cluster_without_lasting_members_still_sees_a_cut(void **state)
{
	struct cluster *c = joined(SEED, 14904);

	(void)state;
	power_off(c, FIRST_GONE, COUNT);
	assert_true(was_isolated(c, SEED));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(vanished_hosts_of_a_ticket_isolate_nobody),
		cmocka_unit_test(a_sole_lasting_member_is_isolated_only_when_alone),
		cmocka_unit_test(they_count_once_a_lasting_member_fails),
		cmocka_unit_test(a_host_that_declares_its_absence_a_failure_is_lasting),
		cmocka_unit_test(a_cluster_without_lasting_members_still_sees_a_cut),
	};

	return story_run(tests);
}
