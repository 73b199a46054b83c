/* SPDX-License-Identifier: ISC */
/* The checker reports a deleted instance that returns, and no other return. */
#include "sim/world/deletions.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { OWNER, HOST, GONE = 0 };

static void count_failure(void *ctx, uint32_t host, enum checker_invariant broken, const char *text)
{
	(void)text;
	assert_int_equal(host, HOST);
	assert_int_equal(broken, CHECKER_DELETED);
	++*(int *)ctx;
}

static void show(struct deletions *d, uint32_t host, uint32_t seq)
{
	const struct kith_service s = {.epoch = 1, .seq = seq};

	deletions_check(d, host, OWNER, "web", seq == GONE ? NULL : &s);
}

static void only_a_deleted_record_may_not_return(void **state)
{
	int failures = 0;
	struct deletions *d = deletions_new(2, count_failure, &failures);

	(void)state;
	show(d, OWNER, 2);
	show(d, HOST, 2);
	show(d, HOST, GONE); /* evicted */
	show(d, HOST, 2);
	show(d, OWNER, GONE);
	show(d, HOST, GONE);
	assert_int_equal(failures, 0);
	show(d, HOST, 1);
	show(d, HOST, 2);
	assert_int_equal(failures, 2);
	show(d, HOST, 4); /* registered again */
	deletions_forget(d, HOST, OWNER);
	show(d, HOST, 2);
	assert_int_equal(failures, 2);
	deletions_free(d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_deleted_record_may_not_return)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
