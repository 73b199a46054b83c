/* SPDX-License-Identifier: ISC */
/* The weights that a share gets beside any other instances. */
#include "registry/share_rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static uint64_t sum_of(const struct kith_share_census *c, uint8_t percent)
{
	uint64_t sum = 0;

	for (uint32_t rank = 0; rank < c->members[percent]; rank++) {
		assert_in_range(kith_share_hundredths(c, percent, rank), 1, 100 * UINT16_MAX);
		sum += kith_share_hundredths(c, percent, rank);
	}
	return sum;
}

static void five_percent_hold_beside_two_to_twenty(void **)
{
	for (uint64_t others = 2; others <= 20; others++)
		for (uint32_t canaries = 1; canaries <= 10; canaries++) {
			const struct kith_share_census c = {100 * others, others, {[5] = canaries}};

			assert_in_range(1000 * sum_of(&c, 5) / (sum_of(&c, 5) + 100 * others), 47,
					52);
		}
}

static void shares_above_a_hundred_are_scaled_down(void **)
{
	const struct kith_share_census c = {200, 2, {[60] = 1, [90] = 2}};

	assert_int_equal(kith_share_total_percent(&c), 150);
	assert_int_equal(sum_of(&c, 60), 7920);
	assert_int_equal(sum_of(&c, 90), 11880);
}

static void the_largest_weight_keeps_the_ratio(void **)
{
	const struct kith_share_census c = {100 * 60000, 60000, {[20] = 1, [60] = 1}};

	assert_int_equal(sum_of(&c, 60), 100 * UINT16_MAX);
	assert_int_equal(sum_of(&c, 20), 100 * UINT16_MAX / 3);
	assert_true(kith_share_attained_percent(&c, 60, false) < 50);
}

static void groups_without_others_divide_all_calls(void **)
{
	const struct kith_share_census two = {.members = {[10] = 3, [90] = 1}},
				       one = {.members = {[5] = 3}};

	assert_int_equal(9 * sum_of(&two, 10), sum_of(&two, 90));
	assert_int_equal(sum_of(&one, 5), 3);
}

static void whole_weights_need_large_neighbours(void **)
{
	const struct kith_share_census small = {200, 2, {[5] = 1}}, large = {20000, 200, {[5] = 1}};

	assert_int_equal((int)kith_share_attained_percent(&small, 5, true), 33);
	assert_int_equal((int)kith_share_attained_percent(&large, 5, true), 5);
}

static void only_a_change_above_two_percent_counts(void **)
{
	assert_false(kith_share_has_moved(1000, 1020) || kith_share_has_moved(1000, 980));
	assert_true(kith_share_has_moved(1000, 1021) && kith_share_has_moved(1000, 979));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(five_percent_hold_beside_two_to_twenty),
		cmocka_unit_test(shares_above_a_hundred_are_scaled_down),
		cmocka_unit_test(the_largest_weight_keeps_the_ratio),
		cmocka_unit_test(groups_without_others_divide_all_calls),
		cmocka_unit_test(whole_weights_need_large_neighbours),
		cmocka_unit_test(only_a_change_above_two_percent_counts),
	};

	return cmocka_run_group_tests_name("query/share_rules", tests, NULL, NULL);
}
