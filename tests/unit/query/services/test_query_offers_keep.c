/* SPDX-License-Identifier: ISC */
/* What is stored of the TTL checks, and when. */
#include "offers_fixture.h"

static void heartbeats_are_stored_once_a_minute(void **state)
{
	const struct kith_definition a = checked("a", "x"), session = checked("b", "y");
	uint64_t revision;

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &a, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_put(offers, now, &session, KITH_OFFER_SESSION, &session), 0);
	revision = kith_offers_revision(offers);
	for (int s = 0; s <= 60; s++) {
		say(now + s * KITH_SECOND, "x", KITH_SERVICE_PASSING);
		say(now + s * KITH_SECOND, "y",
		    s % 2 ? KITH_SERVICE_PASSING : KITH_SERVICE_WARNING);
	}
	assert_int_equal(kith_offers_revision(offers), revision + 1);
	say(now + 61 * KITH_SECOND, "x", KITH_SERVICE_PASSING);
	assert_int_equal(kith_offers_revision(offers), revision + 2);
	say(now + 62 * KITH_SECOND, "x", KITH_SERVICE_CRITICAL);
	say(now + 900 * KITH_SECOND, "x", KITH_SERVICE_CRITICAL);
	assert_int_equal(kith_offers_revision(offers), revision + 3);
}

/* Two services share the id of their check, as Consul's clients may. */
static void a_reported_failure_outlives_a_reboot(void **state)
{
	struct kith_definition a = checked("a", "x"), b = checked("b", "x");
	const struct kith_bytes note = {(const uint8_t *)"disk full\nmore", 14};
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	a.checks[0].initial = b.checks[0].initial = KITH_SERVICE_PASSING;
	assert_int_equal(kith_offers_put(offers, now, &a, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_put(offers, now, &b, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_checks_report(kith_offers_checks(offers), now + 9000 * KITH_SECOND,
					    "x", KITH_SERVICE_CRITICAL, note),
			 0);
	kith_offers_tick(offers, now + 9000 * KITH_SECOND);
	for (int has_shut_down = 0; has_shut_down <= 1; has_shut_down++) {
		if (has_shut_down)
			kith_offers_shut_down(offers, now);
		keep();
		restart(); /* at an earlier time */
		for (uint32_t i = 0; i < entry_count; i++)
			assert_int_equal(restore(i, about), 0);
		for (uint32_t i = 0; i < 2; i++) {
			const struct kith_checked *c =
				kith_checks_at(kith_offers_checks(offers), i);

			assert_int_equal(c->health, KITH_SERVICE_CRITICAL);
			assert_string_equal(c->output, "disk full");
		}
	}
}

static void results_of_older_releases_are_restored(void **state)
{
	/* {"id": "a", "found": [{"id": "x", "health": "warning", "believed_us": 3600000000}]} */
	static const char old[] = "\x82\xa2id\xa1"
				  "a"
				  "\xa5"
				  "found\x91\x83\xa2id\xa1x\xa6health\xa7warning"
				  "\xab"
				  "believed_us\xce\xd6\x93\xa4\x00";
	const struct kith_definition a = checked("a", "x");
	char about[KITH_SERVICE_ID_MAX + 1];
	uint32_t failed;

	(void)state;
	assert_int_equal(kith_offers_configure(offers, KITH_SECOND,
					       (const struct kith_definition *[]){&a}, 1, &failed),
			 0);
	assert_int_equal(kith_offers_restore(
				 offers, KITH_SECOND,
				 (struct kith_bytes){(const uint8_t *)old, sizeof(old) - 1}, about),
			 0);
	assert_int_equal(kith_checks_find(kith_offers_checks(offers), "x")->health,
			 KITH_SERVICE_WARNING);
	assert_int_equal(kith_checks_deadline(kith_offers_checks(offers)), 3600 * KITH_SECOND);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(results_of_older_releases_are_restored),
		TEST(a_reported_failure_outlives_a_reboot),
		TEST(heartbeats_are_stored_once_a_minute),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
