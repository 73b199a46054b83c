/* SPDX-License-Identifier: ISC */
#include "sim/world/stability.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { HOST = 7, NONE = CHECKER_COUNT };

static void on_broken(void *ctx, uint32_t host, enum checker_invariant broken, const char *text)
{
	int *seen = ctx;

	assert_int_equal(host, HOST);
	assert_true(*text != '\0');
	assert_int_equal(*seen, NONE);
	*seen = (int)broken;
}

/* Repeats one second of 9 datagrams for that many windows, and returns the broken invariant. Only
 * the last sample may break one. */
static int broken_after(uint64_t windows, struct stability_sample second)
{
	struct stability s = {0};
	int seen = NONE;

	for (uint64_t i = 0; i <= windows * STABILITY_WINDOW; i++) {
		struct stability_sample sum = second;

		assert_int_equal(seen, NONE);
		sum.now = (kith_us)i * KITH_SECOND;
		sum.datagrams = 9 * i;
		sum.detection_bytes *= i;
		sum.payload_bytes *= i;
		sum.dropped *= i;
		sum.delayed *= i;
		stability_add(&s, HOST, &sum, on_broken, &seen);
	}
	return seen;
}

#define BROKEN(windows, ...)                                                                       \
	broken_after(windows, (struct stability_sample){.missing = UINT32_MAX, __VA_ARGS__})

static void detection_has_a_ceiling_on_a_bad_network(void **state)
{
	(void)state;
	assert_int_equal(BROKEN(1, .detection_bytes = 64001, .delayed = 4), CHECKER_CEILING);
	assert_int_equal(BROKEN(5, .detection_bytes = 64000, .delayed = 4), NONE);
	assert_int_equal(BROKEN(5, .detection_bytes = 64001, .delayed = 3), NONE);
	assert_int_equal(BROKEN(3, .detection_bytes = 8001, .dropped = 4), CHECKER_CEILING);
	assert_int_equal(BROKEN(5, .detection_bytes = 8000, .dropped = 4), NONE);
}

/* The host sends that many datagrams, all dropped, in each of two windows, and then sends a lot. */
static int broken_after_few(uint64_t datagrams)
{
	struct stability_sample sum = {.missing = UINT32_MAX};
	struct stability s = {0};
	int seen = NONE;

	for (uint64_t i = 0; i <= 3 * (uint64_t)STABILITY_WINDOW; i++) {
		sum.now = (kith_us)i * KITH_SECOND;
		if (i > 2 * (uint64_t)STABILITY_WINDOW) {
			sum.datagrams += 9;
			sum.detection_bytes += 8001;
		} else if (i % STABILITY_WINDOW == 1) {
			sum.datagrams += datagrams;
		}
		sum.dropped = sum.datagrams;
		stability_add(&s, HOST, &sum, on_broken, &seen);
	}
	return seen;
}

static void a_few_dropped_datagrams_are_no_lasting_loss(void **state)
{
	(void)state;
	assert_int_equal(broken_after_few(9), NONE);
	assert_int_equal(broken_after_few(10), CHECKER_CEILING);
}

/* Before the heavy loss, the host sends 5 datagrams a second and loses this many of them. */
static int seconds_until_the_lower_ceiling(unsigned light_drops)
{
	struct stability_sample sum = {.missing = UINT32_MAX};
	struct stability s = {0};
	int seen = NONE, lossy_s = -60;

	while (seen == NONE && lossy_s++ < 60) {
		sum.now += KITH_SECOND;
		sum.datagrams += lossy_s > 0 ? 50 : 5;
		sum.dropped += lossy_s > 0 ? 40 : light_drops;
		sum.detection_bytes += lossy_s > 0 ? 9000 : 0;
		stability_add(&s, HOST, &sum, on_broken, &seen);
	}
	assert_int_equal(seen, CHECKER_CEILING);
	return lossy_s;
}

static void the_lower_ceiling_begins_after_two_windows_of_loss(void **state)
{
	(void)state;
	assert_int_equal(seconds_until_the_lower_ceiling(0), 3 * STABILITY_WINDOW);
	assert_int_equal(seconds_until_the_lower_ceiling(1), 3 * STABILITY_WINDOW);
}

static void a_recovered_host_is_at_rest_and_complete(void **state)
{
	(void)state;
	assert_int_equal(BROKEN(1, .payload_bytes = 2001, .is_recovered = true), CHECKER_RECOVERY);
	assert_int_equal(BROKEN(5, .payload_bytes = 2000, .is_recovered = true), NONE);
	assert_int_equal(BROKEN(5, .payload_bytes = 2001), NONE);
	assert_int_equal(broken_after(0, (struct stability_sample){.missing = 1}), NONE);
	assert_int_equal(
		broken_after(0, (struct stability_sample){.missing = 1, .is_recovered = true}),
		CHECKER_RECOVERY);
}

static void answers_change_eight_times_at_most(void **state)
{
	(void)state;
	assert_int_equal(BROKEN(0, .changes = 8), NONE);
	assert_int_equal(BROKEN(0, .changes = 9), CHECKER_CALM);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(detection_has_a_ceiling_on_a_bad_network),
		cmocka_unit_test(a_few_dropped_datagrams_are_no_lasting_loss),
		cmocka_unit_test(the_lower_ceiling_begins_after_two_windows_of_loss),
		cmocka_unit_test(a_recovered_host_is_at_rest_and_complete),
		cmocka_unit_test(answers_change_eight_times_at_most),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
