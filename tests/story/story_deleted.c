/* SPDX-License-Identifier: ISC */
/* A host returns with an instance that was deleted long ago (kith-protocol(7), Deletions). */
#include "base/bytes.h"
#include "sim/world/offers.h"
#include "story/story.h"

#include <stdio.h>

enum { SEED, RECEIVER, OWNER, STALE, HOSTS = 6 };
#define OVER_AN_HOUR (3900 * S)

static void offer(struct cluster *c, const char *id, uint16_t port)
{
	assert_int_equal(cluster_offer(c, OWNER, id, port, 0), 0);
}

static void offer_many(struct cluster *c, int first, int count, uint16_t port)
{
	char id[16];

	for (int i = first; i < first + count; i++) {
		snprintf(id, sizeof(id), "job-%d", i);
		offer(c, id, port);
	}
}

static bool lists(struct cluster *c, uint32_t host, const char *id)
{
	struct kith_service s;

	return cluster_is_running(c, host) &&
	       kith_node_service(cluster_node(c, host), &c->nodes[OWNER].mid, kith_bytes_of(id),
				 &s) == 0;
}

/* STALE misses the deletion of `old`, which has fragments, and the registration of `missed`. */
static struct cluster *cut_off_and_delete(uint64_t seed)
{
	struct cluster *c = story_joined(HOSTS, seed);

	offer(c, "steady", 80);
	assert_int_equal(cluster_offer(c, OWNER, "old", 80, 2000), 0);
	cluster_wait_equal_roots(c, 5 * S);
	cluster_keep(c, STALE);
	cluster_keep(c, RECEIVER);
	cluster_cut_off(c, STALE);
	offer(c, "missed", 80);
	offer(c, "steady", 81);
	offer(c, "old", 0);
	cluster_run(c, 30 * S);
	return c;
}

static bool is_repaired(struct cluster *c, void *arg)
{
	(void)arg;
	for (uint32_t i = 0; i < HOSTS; i++) {
		assert_true(i == STALE || !lists(c, i, "old"));
		assert_true(!cluster_is_running(c, i) || lists(c, i, "steady"));
	}
	return !lists(c, STALE, "old") && lists(c, STALE, "missed") && cluster_have_equal_roots(c);
}

static void reconnect_and_check(struct cluster *c)
{
	const kith_us began = cluster_now(c);

	assert_true(lists(c, STALE, "old"));
	cluster_reconnect(c, STALE);
	cluster_wait(c, 30 * S, is_repaired, NULL, "the repair of the stale host");
	printf("# repaired after %.1f s\n", (double)(cluster_now(c) - began) / S);
	cluster_free(&c);
}

static void delete_many(struct cluster *c)
{
	for (int first = 0; first < 600; first += 100) {
		offer_many(c, first, 100, 80);
		cluster_run(c, 15 * S);
		offer_many(c, first, 100, 0);
		cluster_run(c, 15 * S);
	}
}

static void after_600_later_deletions(void **state)
{
	struct cluster *c = cut_off_and_delete(8401);

	(void)state;
	offer_many(c, 1000, 150, 80); /* too many for one page */
	delete_many(c);
	reconnect_and_check(c);
}

static void from_an_old_snapshot(void **state)
{
	struct cluster *c = cut_off_and_delete(8402);

	(void)state;
	cluster_crash(c, STALE);
	delete_many(c);
	cluster_restart(c, STALE);
	reconnect_and_check(c);
}

static void the_owner_died_at_once(void **state)
{
	struct cluster *c = cut_off_and_delete(8403);

	(void)state;
	cluster_power_off(c, OWNER);
	cluster_run(c, OVER_AN_HOUR);
	reconnect_and_check(c);
}

/* One receiver restarts from its snapshot, and all others join anew through it. */
static void the_owner_is_down_and_all_others_restarted(void **state)
{
	struct cluster *c = cut_off_and_delete(8404);

	(void)state;
	cluster_run(c, OVER_AN_HOUR);
	cluster_power_off(c, OWNER);
	cluster_keep(c, RECEIVER);
	cluster_restart(c, RECEIVER);
	assert_false(lists(c, RECEIVER, "old"));
	for (uint32_t i = 0; i < HOSTS; i++)
		if (i == SEED || i > STALE) {
			cluster_restart(c, i);
			cluster_join(c, i, RECEIVER);
		}
	cluster_run(c, 30 * S);
	reconnect_and_check(c);
}

/* Every host keeps only the latest deletions, and an older one that it refuses is no loss. */
static void old_deletions_fill_no_catalogue(void **state)
{
	struct cluster *c = story_joined(HOSTS, 8405);

	(void)state;
	delete_many(c);
	for (int turn = 0; turn < 4; turn++) {
		offer_many(c, 1000 + 4 * turn, 4, 80);
		cluster_wait_equal_roots(c, 30 * S);
		cluster_keep(c, STALE);
		cluster_crash(c, STALE);
		offer_many(c, 1000 + 4 * turn, 4, 0);
		cluster_run(c, 3 * S);
		cluster_restart(c, STALE);
		cluster_run(c, 30 * S);
		assert_true(cluster_have_equal_roots(c));
		assert_int_equal(CLUSTER_TOTAL(c, drops.services_full), 0);
	}
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(after_600_later_deletions),
		cmocka_unit_test(from_an_old_snapshot),
		cmocka_unit_test(the_owner_died_at_once),
		cmocka_unit_test(the_owner_is_down_and_all_others_restarted),
		cmocka_unit_test(old_deletions_fill_no_catalogue),
	};

	return story_run(tests);
}
