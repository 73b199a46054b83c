/* SPDX-License-Identifier: ISC */
/* The invariants on verdicts and user events each report a violation under their own name. */
#include "sim/world/checker.h"
#include "sim/world/deliveries.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { HOSTS = 3, NOW = 5000 };

struct fix {
	struct checker *k;
	uint32_t hits[CHECKER_COUNT];
};

static void on_broken(void *ctx, uint32_t host, enum checker_invariant broken, const char *text)
{
	struct fix *f = ctx;

	assert_true(host < HOSTS && text[0] != '\0');
	f->hits[broken]++;
}

static void setup(struct fix *f)
{
	*f = (struct fix){.k = checker_new(HOSTS, on_broken, f)};
}

static uint32_t hits(const struct fix *f)
{
	uint32_t sum = 0;

	for (int i = 0; i < CHECKER_COUNT; i++)
		sum += f->hits[i];
	return sum;
}

/* Host 0 shows member 1 with this status, against a bound of 10 s. */
static void judges(struct fix *f, enum kith_status status, enum checker_reach reach, int at_s)
{
	const struct checker_truth truth = {reach, at_s * KITH_SECOND, 10 * KITH_SECOND};
	const struct kith_member m = {.status = status};

	checker_verdict(f->k, 0, 1, &m, &truth);
}

static void suspect_for_too_long(struct fix *f)
{
	judges(f, KITH_STATUS_ALIVE, CHECKER_DOWN, 0);
	judges(f, KITH_STATUS_SUSPECT, CHECKER_DOWN, 10);
}

static void failed_for_too_long(struct fix *f)
{
	judges(f, KITH_STATUS_FAILED, CHECKER_REACHABLE, 0);
	judges(f, KITH_STATUS_FAILED, CHECKER_REACHABLE, 10);
}

static void unconfirmed_for_too_long(struct fix *f)
{
	const struct kith_member m = {.status = KITH_STATUS_ALIVE, .unconfirmed = true};
	struct checker_truth truth = {CHECKER_REACHABLE, 0, 10 * KITH_SECOND};

	checker_verdict(f->k, 0, 1, &m, &truth);
	truth.now = truth.bound_us;
	checker_verdict(f->k, 0, 1, &m, &truth);
}

static void the_bound_counts_from_the_last_change(void **state)
{
	struct fix f;

	(void)state;
	setup(&f);
	judges(&f, KITH_STATUS_ALIVE, CHECKER_DOWN, 0);
	judges(&f, KITH_STATUS_ALIVE, CHECKER_UNSURE, 5);
	judges(&f, KITH_STATUS_ALIVE, CHECKER_DOWN, 6);
	judges(&f, KITH_STATUS_ALIVE, CHECKER_DOWN, 15);
	judges(&f, KITH_STATUS_FAILED, CHECKER_DOWN, 60);
	judges(&f, KITH_STATUS_ALIVE, CHECKER_DOWN, 69);
	assert_int_equal(hits(&f), 0);
	judges(&f, KITH_STATUS_ALIVE, CHECKER_DOWN, 70);
	assert_int_equal(f.hits[CHECKER_DETECTED], 1);
	checker_free(&f.k);
}

/* Member 1 has sent events 1/1 to 1/3, and has delivered them itself. */
static struct deliveries *three_events(struct fix *f)
{
	struct deliveries *d = deliveries_new(HOSTS, on_broken, f);
	struct kith_broadcast e = {.epoch = 1};

	for (e.seq = 1; e.seq <= 3; e.seq++) {
		deliveries_sent(d, 1, &e, NOW);
		deliveries_delivered(d, 1, 1, &e, NOW);
	}
	return d;
}

/* Host 0 delivers event 1/first_seq, unless that is 0, and then `e`. */
static void delivers(struct fix *f, uint32_t first_seq, struct kith_broadcast e)
{
	const struct kith_broadcast first = {.epoch = 1, .seq = first_seq, .sent = -1};
	struct deliveries *d = three_events(f);

	if (first_seq != 0)
		deliveries_delivered(d, 0, 1, &first, NOW);
	assert_int_equal(hits(f), 0);
	e.epoch = 1;
	deliveries_delivered(d, 0, 1, &e, NOW);
	deliveries_free(d);
}

static void user_event_twice(struct fix *f)
{
	delivers(f, 1, (struct kith_broadcast){.seq = 1});
}

static void user_event_out_of_order(struct fix *f)
{
	delivers(f, 2, (struct kith_broadcast){.seq = 1});
}

static void user_event_changed(struct fix *f)
{
	delivers(f, 1,
		 (struct kith_broadcast){.seq = 2, .content.payload = {(const uint8_t *)"x", 1}});
}

static void user_event_never_sent(struct fix *f)
{
	delivers(f, 3, (struct kith_broadcast){.seq = 4});
}

static void user_event_expired_early(struct fix *f)
{
	delivers(f, 1, (struct kith_broadcast){.seq = 2, .expired = true});
}

static void gap_not_reported(struct fix *f)
{
	delivers(f, 1, (struct kith_broadcast){.seq = 3});
}

static void first_gap_not_reported(struct fix *f)
{
	delivers(f, 0, (struct kith_broadcast){.seq = 2});
}

static void user_events_never_arrive(struct fix *f)
{
	struct deliveries *d = three_events(f);

	assert_true(deliveries_caught_up(d, 1, 0, 1, DELIVERIES_REPAIR_US));
	assert_false(deliveries_caught_up(d, 0, 1, 1, DELIVERIES_REPAIR_US - 1));
	assert_int_equal(hits(f), 0);
	assert_false(deliveries_caught_up(d, 0, 1, 1, DELIVERIES_REPAIR_US));
	deliveries_free(d);
}

static const struct {
	enum checker_invariant broken;
	void (*wrong)(struct fix *f);
} wrongs[] = {
	{CHECKER_DETECTED, suspect_for_too_long},      {CHECKER_REVIVED, failed_for_too_long},
	{CHECKER_REVIVED, unconfirmed_for_too_long},   {CHECKER_DELIVERY, user_event_twice},
	{CHECKER_DELIVERY, user_event_out_of_order},   {CHECKER_DELIVERY, user_event_changed},
	{CHECKER_DELIVERY, user_event_never_sent},     {CHECKER_DELIVERY, user_event_expired_early},
	{CHECKER_DELIVERY, gap_not_reported},	       {CHECKER_DELIVERY, first_gap_not_reported},
	{CHECKER_CAUGHT_UP, user_events_never_arrive},
};

static void each_violation_is_reported(void **state)
{
	struct fix f;

	(void)state;
	for (size_t i = 0; i < sizeof(wrongs) / sizeof(wrongs[0]); i++) {
		setup(&f);
		wrongs[i].wrong(&f);
		if (f.hits[wrongs[i].broken] != 1 || hits(&f) != 1)
			fail_msg("row %zu: expected %s", i, checker_name(wrongs[i].broken));
		checker_free(&f.k);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_violation_is_reported),
		cmocka_unit_test(the_bound_counts_from_the_last_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
