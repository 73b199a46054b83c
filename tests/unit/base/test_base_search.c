/* SPDX-License-Identifier: ISC */
#include "base/search.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void finds_what_a_linear_search_finds(void **)
{
	static const int sorted[] = {1, 1, 2, 4, 4, 4, 7, 9, 9};

	for (size_t count = 0; count <= sizeof(sorted) / sizeof(*sorted); count++)
		for (int key = 0; key <= 10; key++) {
			const size_t found = KITH_LOWER_BOUND(i, count, sorted[i] < key);
			size_t expected = 0;

			while (expected < count && sorted[expected] < key)
				expected++;
			assert_int_equal(found, expected);
		}
}

static void the_largest_count_does_not_overflow(void **)
{
	const uint32_t count = UINT32_MAX;
	const uint32_t found = KITH_LOWER_BOUND(i, count, i < count - 1);

	assert_int_equal(found, count - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finds_what_a_linear_search_finds),
		cmocka_unit_test(the_largest_count_does_not_overflow),
	};

	return cmocka_run_group_tests_name("base/search", tests, NULL, NULL);
}
