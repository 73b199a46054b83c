/* SPDX-License-Identifier: ISC */
#include "unit/core/core_fix.h"

#include "core/members/rtt.h"

/* Configured: 200 ms, so at least 100. */
static void setup(struct fix *f, struct person *a, struct person *b)
{
	fix_setup(f);
	person_joins(f, a, 1);
	person_joins(f, b, 2);
}

static void samples(struct fix *f, struct person *p, uint32_t count, kith_us rtt)
{
	while (count-- > 0)
		kith_rtt_sample(f->n, person_peer(f, p), rtt);
}

static kith_us timeout(struct fix *f, struct person *p)
{
	return kith_rtt_timeout(f->n, person_peer(f, p));
}

static void sixteen_samples_rule(void **state)
{
	struct person a, b;
	struct fix f;

	(void)state;
	setup(&f, &a, &b);
	samples(&f, &a, 15, KITH_MS);
	assert_int_equal(timeout(&f, &a), 200 * KITH_MS);
	samples(&f, &a, 1, KITH_MS);
	assert_int_equal(timeout(&f, &a), 100 * KITH_MS);
	/* Of whom nothing was measured the usual is expected. */
	assert_int_equal(timeout(&f, &b), 100 * KITH_MS);
	fix_end(&f);
}

static void who_is_far_gets_time(void **state)
{
	struct person a, b;
	struct fix f;

	(void)state;
	setup(&f, &a, &b);
	samples(&f, &a, 40, 170 * KITH_MS);
	assert_in_range(timeout(&f, &a), 382 * KITH_MS, 383 * KITH_MS);
	samples(&f, &b, 60, KITH_MS);
	assert_in_range(timeout(&f, &a), 382 * KITH_MS, 383 * KITH_MS);
	assert_int_equal(timeout(&f, &b), 100 * KITH_MS);
	samples(&f, &a, 40, 900 * KITH_MS);
	assert_in_range(timeout(&f, &a), 2025 * KITH_MS, 2075 * KITH_MS);
	fix_end(&f);
}

static void all_are_counted_by_how_long_they_took(void **state)
{
	struct kith_histogram h;
	struct person a, b;
	struct fix f;

	(void)state;
	setup(&f, &a, &b);
	samples(&f, &a, 3, KITH_MS);
	samples(&f, &b, 2, 900 * KITH_SECOND);
	kith_node_probe_rtt(f.n, &h);
	assert_int_equal(h.counts[KITH_HISTOGRAM_BOUNDS], 2);
	assert_int_equal(h.sum_us, 3 * KITH_MS + 1800 * KITH_SECOND);
	fix_end(&f);
}

/* A host that is busy itself sees it with all of them. */
static void unsteady_answers_lengthen_it(void **state)
{
	struct person a, b;
	struct fix f;
	int i;

	(void)state;
	setup(&f, &a, &b);
	for (i = 0; i < 20; i++) {
		samples(&f, &a, 1, 10 * KITH_MS);
		samples(&f, &a, 1, 70 * KITH_MS);
	}
	assert_in_range(timeout(&f, &a), 150 * KITH_MS, 300 * KITH_MS);
	assert_in_range(timeout(&f, &b), 150 * KITH_MS, 300 * KITH_MS);
	fix_end(&f);
}

static void the_longest_round_trip_bounds_it(void **state)
{
	struct person a, b;
	struct fix f;

	(void)state;
	setup(&f, &a, &b);
	samples(&f, &a, 40, 900 * KITH_SECOND);
	assert_int_equal(timeout(&f, &a), 9 * KITH_RTT_MAX / 4);
	fix_end(&f);
}

static void a_pause_in_the_first_sample_is_forgotten(void **state)
{
	struct person a, b;
	struct fix f;

	(void)state;
	setup(&f, &a, &b);
	samples(&f, &a, 1, 2 * KITH_SECOND);
	samples(&f, &a, 1, KITH_MS);
	assert_int_equal(timeout(&f, &b), 200 * KITH_MS);
	fix_end(&f);
}

static void an_unmeasured_member_may_be_as_far_as_the_farthest(void **state)
{
	struct person a, b;
	struct fix f;

	(void)state;
	setup(&f, &a, &b);
	samples(&f, &a, 20, KITH_MS);
	samples(&f, &a, 1, KITH_SECOND);
	assert_int_equal(kith_rtt_possible_us(f.n, person_peer(&f, &b)), KITH_MS);
	samples(&f, &a, 1, KITH_SECOND);
	assert_int_equal(kith_rtt_possible_us(f.n, person_peer(&f, &b)), KITH_SECOND);
	samples(&f, &a, 1, KITH_MS); /* it had only paused */
	assert_int_equal(kith_rtt_possible_us(f.n, person_peer(&f, &b)), KITH_MS);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sixteen_samples_rule),
		cmocka_unit_test(who_is_far_gets_time),
		cmocka_unit_test(all_are_counted_by_how_long_they_took),
		cmocka_unit_test(unsteady_answers_lengthen_it),
		cmocka_unit_test(the_longest_round_trip_bounds_it),
		cmocka_unit_test(a_pause_in_the_first_sample_is_forgotten),
		cmocka_unit_test(an_unmeasured_member_may_be_as_far_as_the_farthest),
	};

	return cmocka_run_group_tests_name("core_rtt", tests, NULL, NULL);
}
