/* SPDX-License-Identifier: ISC */
/* support/omit.h: leaves out a case that this system cannot run. cmocka 1.1 reports skip() as
 * failed. */
#ifndef KITH_SUPPORT_OMIT_H
#define KITH_SUPPORT_OMIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* Runs the array of tests. Unless `why` is NULL, it reports the function `test` as skipped. */
#define RUN_TESTS_OMITTING(tests, test, why)                                                       \
	run_tests_omitting(tests, sizeof(tests) / sizeof((tests)[0]), test, why)

static inline void omitted_test(void **state)
{
	(void)state;
}

static inline int run_tests_omitting(const struct CMUnitTest *tests, size_t count,
				     CMUnitTestFunction test, const char *why)
{
	struct CMUnitTest kept[64];
	char name[256];

	assert_true(count <= sizeof(kept) / sizeof(kept[0]));
	for (size_t i = 0; i < count; i++) {
		kept[i] = tests[i];
		if (why == NULL || tests[i].test_func != test)
			continue;
		/* cmocka prints the name at the end of its TAP line. */
		snprintf(name, sizeof(name), "%s # SKIP %s", tests[i].name, why);
		kept[i] = (struct CMUnitTest){.name = name, .test_func = omitted_test};
	}
	return _cmocka_run_group_tests("tests", kept, count, NULL, NULL);
}

#endif
