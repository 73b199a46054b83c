/* SPDX-License-Identifier: ISC */
/*
 * The cluster key is replaced under way (4-security.md §5.13): every host accepts the new one, then every
 * host sends with it, then the old one is dropped; and who missed all of it has a way back.
 */
#include "story/story.h"

#include <string.h>

enum { HOSTS = 10, OLD, NEW };

static uint8_t keys[2][KITH_KEY_LEN];

/* Host i has these keys, the first one sends; its wall clock is set, so that it has a new session to
 * introduce. */
static void give(struct cluster *c, uint32_t i, int first, int second)
{
	uint8_t ring[2][KITH_KEY_LEN];

	memcpy(ring[0], keys[first - OLD], KITH_KEY_LEN);
	if (second != 0)
		memcpy(ring[1], keys[second - OLD], KITH_KEY_LEN);
	assert_int_equal(kith_node_cluster_keys(cluster_node(c, i), ring, second != 0 ? 2 : 1), 0);
	cluster_wall_skew(c, i, c->nodes[i].wall_skew_ms == 0 ? 6000 : 0, true);
}

static void give_all(struct cluster *c, int first, int second, uint32_t except)
{
	uint32_t i;

	for (i = 0; i < HOSTS; i++) {
		if (i == except)
			continue;
		give(c, i, first, second);
		cluster_run(c, 500 * MS);
	}
	cluster_run(c, 600 * S); /* evidence counts again */
}

static void begin(struct cluster **c, uint64_t seed)
{
	*c = story_joined(HOSTS, seed);
	memcpy(keys[0], (*c)->cluster_key, KITH_KEY_LEN);
	memset(keys[1], 7, KITH_KEY_LEN);
}

static void nobody_is_doubted_meanwhile(void **state)
{
	struct cluster *c;
	uint64_t intros, unknown;

	(void)state;
	begin(&c, 2500);
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_SUSPECT);
	give_all(c, OLD, NEW, CLUSTER_ANY);
	give_all(c, NEW, OLD, CLUSTER_ANY);
	intros = CLUSTER_TOTAL(c, intros_received);
	give_all(c, NEW, 0, CLUSTER_ANY);
	unknown = CLUSTER_TOTAL(c, drops.unknown_key);
	assert_int_equal(unknown, 0);
	assert_true(CLUSTER_TOTAL(c, intros_received) > intros);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_failed), 0);
	cluster_free(&c);
}

/* It comes back with the old key alone, and has nobody; with the new one it has everybody. */
static void who_was_away_gets_the_key_by_hand(void **state)
{
	struct kith_config config;
	struct cluster *c;

	(void)state;
	begin(&c, 2510);
	cluster_power_off(c, 9);
	give_all(c, OLD, NEW, 9);
	give_all(c, NEW, OLD, 9);
	give_all(c, NEW, 0, 9);
	cluster_reconnect(c, 9);
	c->nodes[9].is_locked_out = true;
	cluster_config(c, 9, &config);
	assert_int_equal(cluster_start_with(c, 9, &config), 0);
	cluster_join(c, 9, 0);
	cluster_wait_event(c, 9, KITH_EVENT_SEED, CLUSTER_ANY, 5 * S);
	assert_int_equal(cluster_event(c, 9, KITH_EVENT_SEED, CLUSTER_ANY, cluster_now(c) - 5 * S)
				 ->event.result, KITH_SEED_CLOSED);
	cluster_run(c, 30 * S);
	assert_int_equal(cluster_status(c, 9, 0), CLUSTER_UNKNOWN);
	give(c, 9, NEW, OLD);
	c->nodes[9].is_locked_out = false;
	cluster_wait_all_see_all(c, 60 * S);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nobody_is_doubted_meanwhile),
		cmocka_unit_test(who_was_away_gets_the_key_by_hand),
	};

	return story_run(tests);
}
