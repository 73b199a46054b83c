/* SPDX-License-Identifier: ISC */
#include "sim/world/link.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void each_direction_has_its_own_queue(void **state)
{
	struct link l = {.shape = {.bytes_per_s = 1000,
				   .queue_us = 150 * KITH_MS,
				   .delay_us = 10 * KITH_MS}};

	(void)state;
	assert_int_equal(link_cross(&l, LINK_UP, 0, 100), 100 * KITH_MS);
	assert_false(link_is_full(&l, LINK_UP, 0));
	assert_int_equal(link_cross(&l, LINK_UP, 0, 100), 200 * KITH_MS);
	assert_true(link_is_full(&l, LINK_UP, 50 * KITH_MS - 1));
	assert_false(link_is_full(&l, LINK_UP, 50 * KITH_MS));
	assert_false(link_is_full(&l, LINK_DOWN, 0));
	assert_int_equal(link_cross(&l, LINK_DOWN, 0, 100), 100 * KITH_MS);
	/* An idle link saves no credit. */
	assert_int_equal(link_cross(&l, LINK_UP, KITH_SECOND, 100), 1100 * KITH_MS);
	assert_int_equal(l.offered_bytes, 400);
	assert_int_equal(link_round_trip_us(&l), 320 * KITH_MS);
}

static void a_link_without_a_rate_has_no_queue(void **state)
{
	struct link l = {.shape = {.queue_us = KITH_SECOND, .delay_us = 10 * KITH_MS}};

	(void)state;
	assert_int_equal(link_cross(&l, LINK_UP, 0, 1 << 30), 0);
	assert_false(link_is_full(&l, LINK_UP, 0));
	assert_int_equal(link_round_trip_us(&l), 20 * KITH_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_direction_has_its_own_queue),
		cmocka_unit_test(a_link_without_a_rate_has_no_queue),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
