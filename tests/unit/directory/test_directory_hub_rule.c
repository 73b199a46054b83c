/* SPDX-License-Identifier: ISC */
#include "directory/hub_rule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void only_a_hub_of_the_newest_list_proves_it(void **)
{
	struct kith_hub_seed seeds[] = {{.is_newest = true}, {.answers = true}};

	assert_false(kith_hubs_settle(seeds, 2, false, true));
	assert_false(seeds[1].lingers);
	seeds[0].answers = true;
	assert_true(kith_hubs_settle(seeds, 2, false, true));
	assert_false(seeds[0].lingers);
	assert_true(seeds[1].lingers);
}

static void a_former_hub_lingers_while_it_answers_and_a_member_lags(void **)
{
	struct kith_hub_seed seeds[] = {{.answers = true, .lingers = true}, {.lingers = true}};

	assert_true(kith_hubs_settle(seeds, 2, true, true));
	assert_true(seeds[0].lingers);
	assert_false(seeds[1].lingers);
	assert_true(kith_hubs_settle(seeds, 2, true, false));
	assert_false(seeds[0].lingers);
	assert_true(kith_hubs_settle(seeds, 2, true, true));
	assert_false(seeds[0].lingers);
}

static void few_hubs_linger(void **)
{
	enum { COUNT = KITH_LINGERING_MAX + 2 };
	struct kith_hub_seed seeds[COUNT];

	for (size_t i = 0; i < COUNT; i++)
		seeds[i] = (struct kith_hub_seed){.is_newest = i == 0, .answers = true};
	assert_true(kith_hubs_settle(seeds, COUNT, false, true));
	assert_true(seeds[COUNT - 2].lingers);
	assert_false(seeds[COUNT - 1].lingers);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_hub_of_the_newest_list_proves_it),
		cmocka_unit_test(a_former_hub_lingers_while_it_answers_and_a_member_lags),
		cmocka_unit_test(few_hubs_linger),
	};

	return cmocka_run_group_tests_name("directory/hub_rule", tests, NULL, NULL);
}
