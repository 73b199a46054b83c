/* SPDX-License-Identifier: ISC */
#include "directory/ranked.h"
#include "base/rng.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { ITEMS = 200, STEPS = 2000 };

static struct kith_ranked items[ITEMS], *set;
static bool is_in[ITEMS];

static int order(const void *key, struct kith_ranked *item)
{
	return (int)((const struct kith_ranked *)key - item);
}

static void toggle_and_check(uint32_t toggled)
{
	uint32_t rank = 0;

	if (is_in[toggled])
		kith_ranked_remove(&set, order, &items[toggled]);
	else
		kith_ranked_add(&set, order, &items[toggled], &items[toggled]);
	is_in[toggled] = !is_in[toggled];
	for (uint32_t i = 0; i < ITEMS; i++) {
		const uint32_t left = kith_ranked_count(items[i].child[0]) + 1;
		const uint32_t right = kith_ranked_count(items[i].child[1]) + 1;

		assert_int_equal(kith_ranked_below(set, order, &items[i]), rank);
		assert_ptr_equal(kith_ranked_find(set, order, &items[i]),
				 is_in[i] ? &items[i] : NULL);
		if (!is_in[i])
			continue;
		assert_ptr_equal(kith_ranked_at(set, rank++), &items[i]);
		assert_true(left <= 3 * right && right <= 3 * left);
	}
	assert_int_equal(kith_ranked_count(set), rank);
}

static void stays_sorted_and_balanced(void **state)
{
	struct kith_rng rng;

	(void)state;
	kith_rng_init_u64(&rng, 1);
	for (uint32_t i = 0; i < 2 * ITEMS; i++)
		toggle_and_check(i % ITEMS);
	for (uint32_t i = 0; i < STEPS; i++)
		toggle_and_check(kith_rng_below(&rng, ITEMS));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(stays_sorted_and_balanced)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
