/* SPDX-License-Identifier: ISC */
/*
 * What it costs to join a large cluster: one node synchronises with another that knows all members.
 * Processor time of either side, and of the longest single call, in which no probe is answered; and how
 * many signatures one call checks at most. Not a test.
 *
 *	make tests/bench/bench_join && tests/bench/bench_join 1000 10000
 */
#include "unit/core/core_two.h"
#include <stdio.h>
#include <stdlib.h>

static void row(uint32_t members, const char *who, const struct kith_node *n, const struct two_cost *c)
{
	printf("%7u  %-6s %8.0f %11.2f %9llu %9llu\n", members, who, (double)c->ns / 1e6,
	       (double)c->ns_max / 1e6, (unsigned long long)n->stats.signatures_checked,
	       (unsigned long long)c->checks_max);
	fflush(stdout);
}

static void measure(uint32_t members)
{
	struct two t;
	uint32_t i;

	two_setup_for(&t, members + 2);
	for (i = 1; i <= members; i++) {
		two_know(&t, i < TWO_SECOND ? i : i + 1, 1, false, true);
		fix_forget(&t.b);
	}
	t.b.n->stats.signatures_checked = 0;
	(void)two_synchronise(&t);
	assert_int_equal(t.a.n->peers->count, members + 2);
	row(members, "joins", t.a.n, &t.cost_a);
	row(members, "tells", t.b.n, &t.cost_b);
	two_end(&t);
}

int main(int argc, char **argv)
{
	int k;

	printf("%7s  %-6s %8s %11s %9s %9s\n", "members", "who", "cpu ms", "longest ms", "checks", "at once");
	for (k = 1; k < argc; k++)
		measure((uint32_t)strtoul(argv[k], NULL, 10));
	return 0;
}
