/* SPDX-License-Identifier: ISC */
#include "base/mem.h"
#include "core/members/census.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { ADMITTED, TICKET };

static struct kith_life up(const char *name, bool is_of_ticket, uint64_t start_ms)
{
	return (struct kith_life){.name = name,
				  .is_of_ticket = is_of_ticket,
				  .serial = start_ms,
				  .is_transient = is_of_ticket};
}

static struct kith_life failed(const char *name, bool is_of_ticket, uint64_t start_ms,
			       int64_t end_ms)
{
	return (struct kith_life){name,	    KITH_LIFE_FAILED,	   is_of_ticket,
				  start_ms, .end_unix_ms = end_ms, .is_transient = is_of_ticket};
}

static uint32_t missing(struct kith_life *lives, uint32_t count)
{
	return kith_census_missing(&kith_alloc_libc, lives, count, false, &(bool){false});
}

static void successive_lives_are_one_host(void **state)
{
	struct kith_life lives[] = {failed("a", TICKET, 10, 50), failed("b", TICKET, 51, 30),
				    failed("c", TICKET, 53, 54), up("d", TICKET, UINT64_MAX)};

	(void)state;
	assert_int_equal(missing(lives, 3), 1);
	assert_int_equal(missing(lives, 4), 0);
	assert_int_equal(kith_census_missing(&kith_alloc_libc, lives, 4, true, &(bool){false}), 3);
}

static void members_that_ran_together_count_until_replaced(void **state)
{
	struct kith_life lives[] = {failed("a", TICKET, 10, 50), failed("b", TICKET, 20, 48),
				    up("older", TICKET, 30), up("newer", TICKET, 60)};

	(void)state;
	assert_int_equal(missing(lives, 3), 2);
	assert_int_equal(missing(lives, 4), 1);
}

static void a_crash_loop_hides_no_cut(void **state)
{
	struct kith_life lives[] = {failed("a", TICKET, 10, 50), failed("b", TICKET, 10, 50),
				    failed("x", TICKET, 10, 60), failed("y", TICKET, 61, 70),
				    up("z", TICKET, 71)};

	(void)state;
	assert_int_equal(missing(lives, 5), 2);
}

static void admitted_hosts_count_by_name(void **state)
{
	struct kith_life lives[] = {failed("a", ADMITTED, 10, 50), failed("a", ADMITTED, 20, 70),
				    failed("b", ADMITTED, 10, 50), up("b", TICKET, 90)};

	(void)state;
	assert_int_equal(missing(lives, 2), 1);
	assert_int_equal(missing(lives, 4), 2);
	lives[3] = up("b", ADMITTED, 5);
	assert_int_equal(missing(lives, 4), 2);
	lives[3].serial = 90;
	assert_int_equal(missing(lives, 4), 1);
	lives[3].state = KITH_LIFE_LEFT;
	assert_int_equal(missing(lives, 4), 1);
	lives[3].state = KITH_LIFE_UNCONFIRMED;
	assert_int_equal(missing(lives, 4), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(successive_lives_are_one_host),
		cmocka_unit_test(members_that_ran_together_count_until_replaced),
		cmocka_unit_test(a_crash_loop_hides_no_cut),
		cmocka_unit_test(admitted_hosts_count_by_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
