/* SPDX-License-Identifier: ISC */
/* support/omit.h: leaves out a case that this system cannot run. cmocka 1.1 reports skip() as
 * failed. */
#ifndef KITH_SUPPORT_OMIT_H
#define KITH_SUPPORT_OMIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* Runs the array of tests. Unless `why` is NULL, it omits the function `test` and prints the
 * reason. */
#define RUN_TESTS_OMITTING(tests, test, why)                                                       \
	run_tests_omitting(tests, sizeof(tests) / sizeof((tests)[0]), test, why)

static inline int run_tests_omitting(const struct CMUnitTest *tests, size_t count,
				     CMUnitTestFunction test, const char *why)
{
	struct CMUnitTest kept[64];
	size_t kept_count = 0;

	assert_true(count <= sizeof(kept) / sizeof(kept[0]));
	for (size_t i = 0; i < count; i++) {
		if (why != NULL && tests[i].test_func == test)
			print_message("# skipped %s: %s\n", tests[i].name, why);
		else
			kept[kept_count++] = tests[i];
	}
	return _cmocka_run_group_tests("tests", kept, kept_count, NULL, NULL);
}

#endif
