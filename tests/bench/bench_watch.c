/* SPDX-License-Identifier: ISC */
/*
 * The CPU time of one change and the next answer, for each route that a client can watch and for a
 * breaker report. It omits sockets and signatures, which watch.py includes. Not a test.
 *
 *	make tests/bench/bench_watch && tests/bench/bench_watch
 */
#include "support/churn_world.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum { NAMES = 1000, SIZES = 2, FEW_CHANGES = 4, CHANGES = 200, SLOW_US = 3000 };

static uint64_t cpu_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

/* The longer run includes a stream's periodic scan. */
static void measure(struct churn_world *w, const struct churn_route *route)
{
	size_t bytes = 0;
	uint64_t cost_us = churn_cost(w, route, FEW_CHANGES, cpu_us, &bytes);

	if (cost_us < SLOW_US)
		cost_us = churn_cost(w, route, CHANGES, cpu_us, &bytes);
	printf("%8" PRIu64 " %9zu ", cost_us, bytes);
}

int main(void)
{
	static const uint32_t members[SIZES] = {1000, 10000};
	static struct churn_world worlds[SIZES];

	for (int i = 0; i < SIZES; i++) {
		churn_open(&worlds[i], members[i]);
		churn_fill(&worlds[i], NAMES);
	}
	puts("  10,000 instances  100,000 instances\n      us     bytes       us     bytes");
	for (const struct churn_route *r = churn_routes; r->target != NULL; r++) {
		for (int i = 0; i < SIZES; i++)
			measure(&worlds[i], r);
		printf(" %s %s\n", r->target, r->body != NULL ? r->body : "");
		fflush(stdout);
	}
	for (int i = 0; i < SIZES; i++)
		churn_close(&worlds[i]);
	return 0;
}
