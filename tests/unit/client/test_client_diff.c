/* SPDX-License-Identifier: ISC */
#include "client/diff.h"
#include "base/rng.h"
#include <stdlib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

enum { MEMBERS = 6 };

/* Advances to a random list in descending order, and stores the set of its live members. */
static void advance(struct kith_member_diff *diff, struct kith_rng *rng, unsigned *live)
{
	static const char *const ids[MEMBERS] = {"0", "1", "2", "3", "4", "5"}, *const none[1];
	static const struct kith_client_pair tags[] = {{"role", "db"}, {NULL, NULL}};
	struct kith_client_member *all = calloc(MEMBERS, sizeof *all);
	struct kith_copy *list = kith_copy_new(&(struct kith_rows){0}, true);

	list->answer.members = list->items = all;
	*live = 0;
	for (int i = MEMBERS - 1; i >= 0; i--) {
		struct kith_client_member m = {.name = "", .id = ids[i], .zone = "", .addrs = none};

		m.tags = &tags[kith_rng_below(rng, 2)];
		m.is_quarantined = kith_rng_below(rng, 4) == 0;
		m.status = kith_rng_below(rng, KITH_STATUS_COUNT + 1);
		if (m.status != KITH_STATUS_COUNT)
			all[list->answer.count++] = m;
		if (m.status <= KITH_STATUS_SUSPECT && !m.is_quarantined)
			*live |= 1U << i;
	}
	assert_true(kith_member_diff_advance(diff, list));
	kith_copy_unref(list);
}

static void events_track_the_live_members(void **state)
{
	unsigned expected, live = 0, known = 0, changes = 0;
	struct kith_member_diff diff = {0};
	struct kith_rng rng;

	(void)state;
	kith_rng_init(&rng, (const uint8_t[16]){1});
	for (int round = 0; round < 2000; round++) {
		struct kith_rng replay = rng;
		const struct kith_client_event *e;

		advance(&diff, &rng, &expected);
		while ((e = kith_member_diff_next(&diff)) != NULL) {
			const unsigned bit = 1U << (e->member->id[0] - '0');

			assert_int_equal(e->was_live, (live & bit) != 0);
			assert_int_equal(e->change == KITH_CLIENT_ADDED, (known & bit) == 0);
			assert_int_equal(e->before == NULL, (known & bit) == 0);
			live = e->is_live ? live | bit : live & ~bit;
			known = e->change != KITH_CLIENT_REMOVED ? known | bit : known & ~bit;
			changes |= 1U << e->change;
		}
		assert_int_equal(live, expected);
		advance(&diff, &replay, &expected);
		assert_null(kith_member_diff_next(&diff));
	}
	assert_int_equal(changes, (1U << KITH_CLIENT_CHANGE_COUNT) - 1);
	kith_member_diff_free(&diff);
}

static void a_missing_daemon_is_reported_once_and_then_awaited(void **state)
{
	const struct kith_client_event *e;
	struct kith_client *c;

	(void)state;
	assert_int_equal(kith_client_new(&c, "/dev/null/absent"), 0);
	assert_int_equal(kith_client_next_event(c, 0, 100, &e), KITH_EUNREACHABLE);
	assert_int_equal(kith_client_next_event(c, 0, 100, &e), 0);
	assert_null(e);
	kith_client_free(&c);
}

static void constants_have_names(void **state)
{
	(void)state;
	assert_string_equal(kith_client_status_name(KITH_STATUS_SUSPECT), "suspect");
	assert_string_equal(kith_client_status_name(KITH_STATUS_COUNT), "?");
	assert_string_equal(kith_client_health_name(KITH_SERVICE_WARNING), "warning");
	assert_string_equal(kith_client_health_name(KITH_SERVICE_HEALTH_COUNT), "?");
	assert_string_equal(kith_client_change_name(KITH_CLIENT_RELEASED), "released");
	assert_string_equal(kith_client_change_name(KITH_CLIENT_CHANGE_COUNT), "?");
	assert_string_equal(kith_client_strerror(KITH_ENOMEM), "out of memory");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(events_track_the_live_members),
		cmocka_unit_test(a_missing_daemon_is_reported_once_and_then_awaited),
		cmocka_unit_test(constants_have_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
