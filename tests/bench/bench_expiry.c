/* SPDX-License-Identifier: ISC */
/*
 * Measures the processor time for the expiry of one deletion, among 10,000 and 100,000 instances.
 *
 *	make tests/bench/bench_expiry && tests/bench/bench_expiry
 */
#include "unit/core/core_services.h"

#include <stdio.h>
#include <time.h>

enum { PER_OWNER = 100, DELETIONS = 1000 };

static void skip_timer(struct kith_node *n, void *owner)
{
	(void)n;
	(void)owner;
}

static void offer(struct fix *f, struct person *p, uint32_t number, uint16_t port)
{
	char id[16];

	snprintf(id, sizeof(id), "s%u", number);
	assert_int_equal(person_offers(f, p, NULL, id, number + 1, port), KITH_STORE_NEWS);
	fix_forget(f);
}

static void measure(uint32_t owners)
{
	kith_timer_handler handlers[KITH_TIMER_COUNT];
	static struct person people[1000];
	static struct fix f;
	clock_t began;

	fix_setup(&f);
	for (uint32_t i = 0; i < owners; i++) {
		person_joins(&f, &people[i], i + 1);
		for (uint32_t k = 0; k < PER_OWNER; k++)
			offer(&f, &people[i], k, 80);
	}
	for (uint32_t i = 0; i < DELETIONS; i++) {
		f.n->now = ++f.now;
		offer(&f, &people[i % owners], PER_OWNER + i, 0);
	}
	for (int i = 0; i < KITH_TIMER_COUNT; i++)
		handlers[i] = i == KITH_TIMER_CATALOGUE ? kith_catalogue_on_timer : skip_timer;
	f.n->now += KITH_SERVICE_BURIED - DELETIONS;
	began = clock();
	for (uint32_t i = 0; i < DELETIONS; i++) {
		f.n->now++;
		kith_timers_run(f.n, handlers);
	}
	printf("%u instances: %.1f us for each expiry\n", owners * PER_OWNER,
	       (double)(clock() - began) * 1e6 / CLOCKS_PER_SEC / DELETIONS);
	assert_int_equal(f.n->catalogue->count, owners * PER_OWNER);
	fix_end(&f);
}

static void measure_both(void **state)
{
	(void)state;
	measure(100);
	measure(1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(measure_both)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
