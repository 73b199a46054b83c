/* SPDX-License-Identifier: ISC */
/* The table of kith_addresses_judge(). */
#include "story/nat.h"

enum { FULL, PARTIAL };
enum { OUTSIDE = 1, ALONE = 2, MARKED = 4, SETTLED = 8, LOST = 16 };
enum { NOW_S = 1000 };

/* Each time is the age of its event in seconds, and 0 means that there was none. */
static const struct row {
	const char *name;
	int mesh, want;
	enum kith_nat_past past;
	bool has_outer;
	int found, denied, reached, proven, seen, aside, missed, bypassed, looped;
} rows[] = {
	{"nothing is known", FULL, .want = 0},
	{"reached for 59 s", FULL, 0, .reached = 59},
	{"reached for a minute", FULL, SETTLED, .reached = 60},
	{"a newcomer", FULL, MARKED, .seen = 1},
	{"its neighbour answers", FULL, MARKED, .seen = 99, .reached = 98},
	{"a member came first", FULL, 0, .reached = 99, .seen = 98},
	{"a seed came first", FULL, 0, .proven = 99, .seen = 98},
	{"another seed misses", FULL, MARKED, .reached = 99, .proven = 99, .seen = 98, .missed = 9},
	{"IPv6 works", FULL, 0, .seen = 99, .aside = 98, .missed = 90},
	{"so does the outer IPv4 address", FULL, OUTSIDE | ALONE, .has_outer = true, .seen = 99,
	 .aside = 98, .bypassed = 90},
	{"a late seed misses", FULL, SETTLED, .has_outer = true, .reached = 99, .seen = 30,
	 .missed = 20, .bypassed = 20, .looped = 19},
	{"one bypass", FULL, MARKED, .has_outer = true, .seen = 9},
	{"two bypasses", FULL, OUTSIDE | ALONE, .has_outer = true, .seen = 9, .bypassed = 5},
	{"neighbours without hairpin NAT", FULL, MARKED, .has_outer = true, .seen = 9, .reached = 8,
	 .bypassed = 5, .missed = 1},
	{"neighbours with hairpin NAT", FULL, OUTSIDE | ALONE, .has_outer = true, .seen = 9,
	 .reached = 8, .bypassed = 5, .looped = 4},
	{"the outer address is denied", FULL, ALONE | MARKED | LOST, .has_outer = true, .found = 90,
	 .denied = 1, .seen = 99, .bypassed = 90, .missed = 1},
	{"a reboot before the tunnel", FULL, SETTLED, KITH_NAT_SETTLED, true, .seen = 9,
	 .missed = 5, .bypassed = 5, .looped = 4},
	{"an old snapshot", FULL, 0, KITH_NAT_ANSWERED, .seen = 1},
	{"and a member answers", FULL, SETTLED, KITH_NAT_ANSWERED, .seen = 2, .reached = 1},
	{"but its tunnel is late", FULL, MARKED, KITH_NAT_ANSWERED, true, .seen = 9, .missed = 5,
	 .bypassed = 5, .reached = 1},
	{"back inside", FULL, 0, KITH_NAT_RETURNED, true, .reached = 999, .proven = 999},
	{"and the tunnel fails", FULL, OUTSIDE | ALONE, KITH_NAT_RETURNED, true, .reached = 999,
	 .seen = 9, .bypassed = 5},
	{"a public host", PARTIAL, 0, .proven = 9},
	{"a laptop", PARTIAL, MARKED, .proven = 9, .seen = 8},
	{"a server", PARTIAL, OUTSIDE, .has_outer = true, .found = 1, .seen = 99, .missed = 90},
	{"denied for 599 s", PARTIAL, OUTSIDE, .has_outer = true, .found = 900, .denied = 599,
	 .seen = 999},
	{"denied for ten minutes", PARTIAL, MARKED | LOST, .has_outer = true, .found = 900,
	 .denied = 600, .seen = 999},
	{"denied after a restart", PARTIAL, MARKED | LOST, .has_outer = true, .denied = 1,
	 .seen = 9},
	{"converted inside", PARTIAL, OUTSIDE | SETTLED, KITH_NAT_SETTLED, true, .seen = 99,
	 .missed = 90},
	{"converted outside, and denied", PARTIAL, ALONE | MARKED | LOST, .has_outer = true,
	 .found = 9, .denied = 1, .seen = 99, .bypassed = 90},
	{"converted outside", PARTIAL, OUTSIDE | ALONE, .has_outer = true, .seen = 9,
	 .bypassed = 5},
};

static kith_us at(int age_s)
{
	return age_s == 0 ? KITH_NEVER : (NOW_S - age_s) * S;
}

static void the_facts_decide(void **)
{
	for (const struct row *r = rows; r < rows + sizeof(rows) / sizeof(*rows); r++) {
		const struct kith_nat_facts f = {.past = r->past,
						 .outer.family = r->has_outer ? 4 : 0,
						 .found_at = at(r->found),
						 .denied_at = at(r->denied),
						 .reached_at = at(r->reached),
						 .proven_at = at(r->proven),
						 .seen_at = at(r->seen),
						 .aside_at = at(r->aside),
						 .missed_at = at(r->missed),
						 .bypassed_at = at(r->bypassed),
						 .looped_at = at(r->looped)};
		const struct kith_nat_result got = kith_addresses_judge(&f, r->mesh, NOW_S * S);
		const int bits = got.is_advertised * OUTSIDE + got.is_alone * ALONE +
				 got.is_marked * MARKED + got.is_settled * SETTLED +
				 (got.outer.family != f.outer.family) * LOST;

		if (bits != r->want)
			fail_msg("%s: %d instead of %d", r->name, bits, r->want);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_facts_decide)};

	return story_run(tests);
}
