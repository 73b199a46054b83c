/* SPDX-License-Identifier: ISC */
#include "core/runtime/state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct kith_node idle = {
	.now = 100 * KITH_SECOND,
	.timing = {.period = KITH_SECOND,
		   .probe_timeout = 200 * KITH_MS,
		   .gossip_tick = 200 * KITH_MS},
};

static void run_late(struct kith_node *n, int times, kith_us late_us)
{
	while (times-- > 0) {
		n->now += KITH_SECOND + late_us;
		kith_load_sample(n, late_us);
	}
}

static void one_pause_is_no_overload(void **state)
{
	struct kith_node n = idle;

	(void)state;
	run_late(&n, 10, 5 * KITH_MS);
	run_late(&n, 1, 400 * KITH_MS);
	n.now += KITH_MS; /* a second input behind the same timer */
	kith_load_sample(&n, 401 * KITH_MS);
	assert_int_equal(kith_load_lag_us(&n), 0);
}

static void overload_limits_gossip_and_ends(void **state)
{
	struct kith_node n = idle;

	(void)state;
	run_late(&n, 2, 50 * KITH_MS);
	assert_int_equal(kith_load_lag_us(&n), 50 * KITH_MS);
	assert_false(kith_load_is_severe(&n));
	for (int i = 0; i < 10; i++)
		assert_int_equal(kith_load_may_gossip(&n), i < KITH_LAG_GOSSIP_BURST);
	run_late(&n, 1, KITH_SECOND);
	assert_true(kith_load_is_severe(&n));
	assert_false(kith_load_may_gossip(&n));
	run_late(&n, 10, 0);
	assert_int_equal(kith_load_allowance_us(&n), 0);
	for (int i = 0; i < 10; i++)
		assert_true(kith_load_may_gossip(&n));
}

static void only_a_burst_is_a_mass_join(void **state)
{
	struct kith_node n = idle;

	(void)state;
	for (int i = 0; i < 100; i++, n.now += 200 * KITH_MS) {
		kith_load_count_join(&n);
		assert_false(kith_load_is_mass_join(&n));
	}
	for (int i = 0; i <= KITH_JOIN_GOSSIP_BURST; i++)
		kith_load_count_join(&n);
	assert_true(kith_load_is_mass_join(&n));
	n.now += KITH_SECOND;
	assert_false(kith_load_is_mass_join(&n));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_pause_is_no_overload),
		cmocka_unit_test(overload_limits_gossip_and_ends),
		cmocka_unit_test(only_a_burst_is_a_mass_join),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
