/* SPDX-License-Identifier: ISC */
/* Seeds are dialled for as long as they are not members, at a cost that does not grow. */
#include "story/story.h"

#include "base/addr.h"
#include "sim/world/process.h"

enum { SEEDS_MAX = 64 };

static int set_seeds(struct cluster *c, uint32_t i, const struct kith_addr *seeds, size_t count)
{
	const int error =
		kith_node_set_seeds(cluster_node(c, i), cluster_clock(c, i), seeds, count);

	process_tick(&c->nodes[i]);
	return error;
}

/* Returns how often the running hosts have dialled the address. */
static uint32_t dials(struct cluster *c, struct kith_addr addr)
{
	struct kith_seed seed;
	uint32_t sum = 0;

	for (uint32_t i = 0; i < c->count; i++)
		for (uint32_t at = 0;
		     cluster_is_running(c, i) && kith_node_seeds(cluster_node(c, i), &at, &seed);)
			sum += kith_addr_eq(&seed.addr, &addr) ? seed.attempts : 0;
	return sum;
}

static void retire_seed(struct cluster *c)
{
	assert_int_equal(cluster_leave(c, 0), 0);
	cluster_run(c, 4 * S);
	cluster_crash(c, 0);
}

static void load_on_a_lost_seed_is_flat(void **state)
{
	(void)state;
	for (uint32_t hosts = 9; hosts <= 36; hosts *= 4) {
		struct cluster *c = story_joined(hosts, 2700);
		const uint32_t to_join = dials(c, cluster_addr(c, 0));
		kith_us gone;

		cluster_run(c, 20 * S);
		assert_int_equal(dials(c, cluster_addr(c, 0)), to_join); /* it is a live member */
		assert_int_equal(cluster_events(c, 1, KITH_EVENT_SEED, CLUSTER_ANY, 0), 1);
		retire_seed(c);
		gone = cluster_now(c);
		cluster_run(c, 60 * S);
		assert_in_range(dials(c, cluster_addr(c, 0)) - to_join, 40, 100);
		/* One failure at most: repeated results are not reported. */
		assert_in_range(cluster_events(c, 1, KITH_EVENT_SEED, CLUSTER_ANY, gone), 0, 1);
		cluster_start(c, 0);
		cluster_wait_all_see_all(c, 30 * S);
		cluster_free(&c);
	}
}

static void a_forgotten_seed_is_found_again(void **state)
{
	struct cluster *c = story_joined(3, 2701);

	(void)state;
	retire_seed(c);
	assert_int_equal(cluster_forget(c, 1, 0), 0);
	assert_int_equal(cluster_forget(c, 2, 0), 0);
	cluster_run(c, 100 * S);
	cluster_start(c, 0);
	cluster_wait_all_see_all(c, 15 * S);
	cluster_free(&c);
}

static void a_changing_name_never_fills_the_table(void **state)
{
	struct cluster *c = story_new(3, 2702);
	struct kith_addr dead[SEEDS_MAX], last = cluster_addr(c, 2);

	(void)state;
	cluster_start_all(c);
	for (uint8_t round = 0; round < 5; round++) {
		for (size_t i = 0; i < SEEDS_MAX; i++)
			dead[i] = (struct kith_addr){
				.family = 4, .port = 1, .ip = {10, 99, round, (uint8_t)i}};
		assert_int_equal(set_seeds(c, 0, dead, SEEDS_MAX), 0);
		cluster_run(c, 3 * S);
		assert_true(dials(c, dead[SEEDS_MAX - 1]) > 0);
	}
	cluster_join(c, 0, 1); /* displaces one of them */
	assert_int_equal(set_seeds(c, 0, &last, 1), 0);
	cluster_wait_all_see_all(c, 5 * S);
	assert_int_equal(set_seeds(c, 0, NULL, 0), 0);
	assert_int_equal(dials(c, dead[0]) + dials(c, last), 0);
	assert_int_equal(dials(c, cluster_addr(c, 1)), 1); /* the operator's seed stays */
	cluster_free(&c);
}

static void slow_seeds_are_dialled_three_at_a_time(void **state)
{
	enum { SLOW = 12 };
	struct cluster *c = story_new(SLOW + 1, 2704);
	struct kith_addr seeds[SLOW];
	struct kith_stats stats;

	(void)state;
	cluster_start_all(c);
	cluster_run(c, S);
	for (uint32_t i = 0; i < SLOW; i++) {
		seeds[i] = cluster_addr(c, i);
		cluster_pause(c, i);
	}
	assert_int_equal(set_seeds(c, SLOW, seeds, SLOW), 0);
	cluster_run(c, 3 * S);
	cluster_stats(c, SLOW, &stats);
	assert_int_equal(stats.streams_opened, 3);
	for (uint32_t i = 0; i < SLOW; i++)
		cluster_resume(c, i);
	cluster_wait_all_see_all(c, 10 * S);
	cluster_free(&c);
}

static void only_new_usable_addresses_are_announced(void **state)
{
	struct cluster *c = story_joined(2, 2703);
	const struct kith_addr same = cluster_addr(c, 0), none = {0};
	struct kith_node *n = cluster_node(c, 0);
	struct kith_member before, after;

	(void)state;
	kith_node_self(n, &before);
	assert_int_equal(kith_node_advertise(n, cluster_clock(c, 0), &same, 1), 0);
	assert_int_equal(kith_node_advertise(n, cluster_clock(c, 0), &same, 0), KITH_EINVAL);
	assert_int_equal(kith_node_advertise(n, cluster_clock(c, 0), &none, 1), KITH_EINVAL);
	assert_int_equal(set_seeds(c, 0, &none, 1), KITH_EINVAL);
	kith_node_self(n, &after);
	assert_int_equal(after.seq, before.seq);
	assert_int_equal(cluster_leave(c, 0), 0);
	assert_int_equal(kith_node_advertise(n, cluster_clock(c, 0), &same, 1), KITH_ESTATE);
	assert_int_equal(set_seeds(c, 0, &same, 1), KITH_ESTATE);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(load_on_a_lost_seed_is_flat),
		cmocka_unit_test(a_forgotten_seed_is_found_again),
		cmocka_unit_test(a_changing_name_never_fills_the_table),
		cmocka_unit_test(slow_seeds_are_dialled_three_at_a_time),
		cmocka_unit_test(only_new_usable_addresses_are_announced),
	};

	return story_run(tests);
}
