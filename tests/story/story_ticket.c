/* SPDX-License-Identifier: ISC */
/*
 * Where each host could admit others, by a ticket for any name or by the authority's key, an insider can
 * do what that one can, as kith-protocol(7) says under INSIDERS: bring members of its own making, and ones
 * with the name of another, and come back after it was expelled. What rests on a member's own key it still
 * can not.
 */
#include "story/story.h"

#include "sim/world/authorities.h"
#include "sim/world/insider_act.h"
#include "sim/world/process.h"

#include <string.h>

enum { INSIDER = 5, AGAIN };

static uint32_t named(struct cluster *c, uint32_t observer, const char *name)
{
	struct kith_member m;
	uint32_t cursor = 0, count = 0;

	while (kith_node_members(c->nodes[observer].node, &cursor, &m) == 1)
		count += strcmp(m.name, name) == 0 ? 1 : 0;
	return count;
}

/* With a key that admits nobody, and then with this one. */
static void squats(struct cluster *c, const uint8_t *key)
{
	uint32_t i, twice = 0;

	for (i = 0; i < INSIDER; i++)
		cluster_forbid(c, CLUSTER_ANY, i, KITH_STATUS_FAILED);
	cluster_insider(c, INSIDER, 1u << INSIDER_SQUAT);
	cluster_run(c, 5 * S);
	for (i = 0; i < INSIDER; i++)
		assert_int_equal(named(c, 0, c->nodes[i].name), 1); /* nobody vouches for it */
	cluster_insider(c, INSIDER, 0);
	cluster_run(c, 700 * S); /* it was convicted of forgery for ten minutes */
	c->nodes[INSIDER].insider->authority = key;
	cluster_insider(c, INSIDER, 1u << INSIDER_SQUAT);
	cluster_run(c, 5 * S);
	for (i = 0; i < INSIDER; i++)
		twice += named(c, 0, c->nodes[i].name) > 1 ? 1 : 0;
	assert_true(twice > 0);
	cluster_insider(c, INSIDER, 0);
	cluster_run(c, 20 * S); /* the namesakes answer nobody, and the members do */
	for (i = 1; i < INSIDER; i++)
		assert_int_equal(cluster_status(c, 0, i), KITH_STATUS_ALIVE);
}

static void each_may_admit(void **state)
{
	struct cluster *c = story_joined(INSIDER + 1, 1300);

	(void)state;
	squats(c, c->authority_seed);
	cluster_free(&c);
}

static void each_has_the_ticket(void **state)
{
	struct cluster *c = story_new(AGAIN + 1, 1301);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");
	uint32_t i;

	(void)state;
	for (i = 0; i <= AGAIN; i++)
		cluster_admit(c, i, ticket);
	for (i = 0; i <= INSIDER; i++)
		cluster_start(c, i);
	for (i = 1; i <= INSIDER; i++)
		cluster_join(c, i, 0);
	cluster_wait_all_see_all(c, 30 * S);
	squats(c, c->authorities[ticket].seed);
	assert_int_equal(cluster_revoke_by(c, 1, 0, ticket), KITH_ECERT); /* it can expel nobody */
	assert_int_equal(cluster_revoke(c, 0, INSIDER), 0);
	cluster_wait_status(c, 1, INSIDER, CLUSTER_UNKNOWN, 10 * S);
	cluster_start(c, AGAIN); /* by another name */
	cluster_join(c, AGAIN, 0);
	cluster_wait_status(c, 1, AGAIN, KITH_STATUS_ALIVE, 10 * S);
	cluster_free(&c);
}

/* A host of a ticket for one runs, dies, and returns after its successor has joined. */
static void replace_and_return(uint64_t seed, kith_us life_us, kith_us return_after_us)
{
	enum { SEED, OLD, NEW };
	struct cluster *c = story_new(3, seed);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");
	struct cluster_authority *a = &c->authorities[ticket];
	struct kith_vouching v;

	assert_int_equal(kith_vouching_read(a->vouching, a->vouching_len, &v, NULL), 0);
	v.live_max = 1;
	assert_int_equal(kith_vouching_sign(&v, CLUSTER_UNIX_MS, c->authority_seed, c->cluster_name,
					    a->vouching, &a->vouching_len), 0);
	cluster_admit(c, OLD, ticket);
	cluster_admit(c, NEW, ticket);
	cluster_start(c, SEED);
	cluster_start(c, OLD);
	cluster_join(c, OLD, SEED);
	cluster_run(c, life_us);
	cluster_crash(c, OLD);
	cluster_wait_status(c, SEED, OLD, KITH_STATUS_FAILED, 30 * S);
	cluster_start(c, NEW);
	cluster_join(c, NEW, SEED);
	cluster_wait_status(c, SEED, NEW, KITH_STATUS_ALIVE, 10 * S);
	cluster_run(c, return_after_us);
	cluster_start(c, OLD);
	cluster_join(c, OLD, SEED);
	cluster_run(c, 12 * S); /* the checker knows no ticket limit, and later demands a return */
	assert_int_equal(cluster_status(c, SEED, OLD), KITH_STATUS_FAILED);
	cluster_free(&c);
}

/* The newcomer has only a report that the host it replaced has failed. */
static void a_replaced_host_does_not_return_through_its_successor(void **state)
{
	(void)state;
	for (uint64_t seed = 1310; seed < 1318; seed++)
		replace_and_return(seed, 5 * S, 0);
}

/* Gossip brings the record of the short-lived host to the newcomer before the report does. */
static void a_joining_host_does_not_vouch_for_the_one_that_it_replaces(void **state)
{
	(void)state;
	for (uint64_t seed = 1330; seed < 1338; seed++)
		replace_and_return(seed, 30 * KITH_MS, 50 * KITH_MS);
}

static bool is_isolated(struct cluster *c, uint32_t i)
{
	struct kith_view view;

	cluster_view(c, i, &view);
	return view.isolated;
}

/* With at most one host down, no node is isolated, however many members that host has been. */
static void a_crashing_container_isolates_nobody_and_hides_no_cut(void **state)
{
	enum { SEED, PEER, CUT_A, CUT_B, FIRST_LIFE, COUNT = FIRST_LIFE + 5 };
	struct cluster *c = story_new(COUNT, 1320);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");

	(void)state;
	cluster_start(c, SEED);
	for (uint32_t i = PEER; i < COUNT; i++) {
		cluster_admit(c, i, ticket);
		cluster_renew(c, i, 86400); /* a ticket's host signs its certificate when it starts */
		cluster_start(c, i);
		cluster_join(c, i, SEED);
		cluster_run(c, 10 * S);
		assert_false(is_isolated(c, SEED) || is_isolated(c, i));
		if (i < FIRST_LIFE)
			continue;
		cluster_crash(c, i);
		cluster_wait_status(c, SEED, i, KITH_STATUS_FAILED, 30 * S);
		assert_false(is_isolated(c, SEED) || is_isolated(c, PEER));
	}
	/* Transient hosts count only beside a lasting one. */
	assert_int_equal(kith_node_set_absence(cluster_node(c, CUT_A), cluster_clock(c, CUT_A),
					       KITH_ABSENCE_MODE_FAILURE), 0);
	process_tick(&c->nodes[CUT_A]);
	cluster_run(c, 5 * S);
	cluster_crash(c, CUT_A);
	cluster_crash(c, CUT_B);
	cluster_run(c, 30 * S);
	assert_true(is_isolated(c, SEED) && is_isolated(c, PEER));
	cluster_run(c, 600 * S);
	assert_false(is_isolated(c, SEED) || is_isolated(c, PEER));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_may_admit),
		cmocka_unit_test(each_has_the_ticket),
		cmocka_unit_test(a_replaced_host_does_not_return_through_its_successor),
		cmocka_unit_test(a_joining_host_does_not_vouch_for_the_one_that_it_replaces),
		cmocka_unit_test(a_crashing_container_isolates_nobody_and_hides_no_cut),
	};

	return story_run(tests);
}
