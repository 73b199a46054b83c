/* SPDX-License-Identifier: ISC */
/* What the connections of local programs mean for the tests of ports. */
#include "unit/directory/closed_fixture.h"

static void a_connection_of_a_program_spares_the_test(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	(void)answer();
	run_ms(200);
	assert_false(kith_closed_may_spare(&d->closed, w.rpc.t.now));
	assert_true(kith_closed_may_spare(&d->closed, kith_closed_deadline(&d->closed)));
	for (int i = 0; i < 3; i++) {
		use(2, web[2].port);
		(void)answer_after_s(500);
	}
	assert_int_equal(tests[2][SERVICE], 0);
	run_s(110);
	assert_int_equal(tests[2][SERVICE], 1);
}

static void a_recovery_repeats_no_test_that_closes_nothing(void **)
{
	unsigned before;

	drop_all(H1);
	state_socket(ALL, NULL);
	set_results(ALL & ~H1, KITH_DIAL_ACCEPTED, KITH_DIAL_REFUSED);
	(void)answer_after_s(700);
	before = tests[1][GOSSIP] + tests[2][SERVICE];
	assert_true(tests[1][GOSSIP] > 0 && tests[2][SERVICE] > 0);
	for (int i = 0; i < 10; i++) {
		web[1].health = web[2].health =
			i % 2 ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL;
		settle();
		run_s(10);
	}
	assert_in_range(tests[1][GOSSIP] + tests[2][SERVICE], before, before + 2);
}

static void a_port_in_use_is_tested_if_a_call_hangs(void **)
{
	(void)answer();
	use(1, web[1].port);
	assert_int_equal(answer_after_s(60), ALL);
	hang(1);
	assert_int_equal(answer_after_s(15), ALL & ~H1);
}

static void ports_in_use_are_tested_beside_a_miss(void **)
{
	(void)answer();
	for (int i = 2; i < HOSTS; i++)
		use(i, web[i].port);
	assert_int_equal(answer_after_s(10), ALL & ~H1);
}

static void and_also_beside_a_miss_of_an_own_port(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	set_results(1, KITH_DIAL_ACCEPTED, KITH_DIAL_REFUSED);
	(void)answer();
	for (int i = 1; i < HOSTS; i++)
		use(i, web[i].port);
	assert_int_equal(answer_after_s(10), REMOTE);
}

static void a_connection_of_a_program_closes_no_other_port(void **)
{
	set_results(REMOTE, KITH_DIAL_REFUSED, KITH_DIAL_REFUSED);
	(void)answer();
	use(2, web[2].port);
	assert_int_equal(answer_after_s(60), ALL);
}

static void a_silent_own_port_has_failed_only_beside_a_call_that_hangs(void **)
{
	struct kith_path_test t;

	for (int i = 1; i < HOSTS; i++)
		web[i].port = 0;
	settle();
	(void)answer();
	for (int hangs = 0; hangs < 2; hangs++) {
		if (hangs)
			hang(0);
		http_run(&w, kith_closed_deadline(&d->closed) - w.rpc.t.now);
		assert_true(kith_closed_next(d, w.rpc.t.now, &t));
		assert_int_equal(kith_closed_conclude(d, w.rpc.t.now, &t), hangs);
	}
}

int main(void)
{
	const struct CMUnitTest all[] = {
		TEST(a_connection_of_a_program_spares_the_test),
		TEST(a_recovery_repeats_no_test_that_closes_nothing),
		TEST(a_port_in_use_is_tested_if_a_call_hangs),
		TEST(ports_in_use_are_tested_beside_a_miss),
		TEST(and_also_beside_a_miss_of_an_own_port),
		TEST(a_connection_of_a_program_closes_no_other_port),
		TEST(a_silent_own_port_has_failed_only_beside_a_call_that_hangs),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}
