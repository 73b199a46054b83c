/* SPDX-License-Identifier: ISC */
#include "offers_fixture.h"

static void a_failed_holder_yields_and_waits(void **state)
{
	static const char first = 0, second = 0, third = 0;
	const kith_us later = now + 61 * KITH_SECOND;
	struct kith_definition failed = checked("web", "ttl");
	const struct kith_definition next = definition("web", 2), last = definition("web", 3);

	(void)state;
	failed.deregister_after_ms = 60000;
	assert_int_equal(kith_offers_put(offers, now, &failed, KITH_OFFER_SESSION, &first), 0);
	say(now, "ttl", KITH_SERVICE_CRITICAL);
	kith_offers_tick(offers, later);
	assert_int_equal(kith_offers_find(offers, "web")->obstacle, KITH_ETIMEOUT);
	assert_int_equal(kith_offers_enqueue(offers, &next, &second), 1);
	kith_offers_tick(offers, later);
	assert_int_equal(kith_offers_find(offers, "web")->port, 2);
	assert_int_equal(kith_offers_find(offers, "web")->obstacle, 0);
	assert_int_equal(kith_offers_enqueue(offers, &last, &third), 1);
	kith_offers_session_over(offers, later, &second);
	assert_int_equal(kith_offers_find(offers, "web")->port, 3);
	kith_offers_session_over(offers, later, &third);
	kith_offers_tick(offers, later);
	assert_int_equal(kith_offers_find(offers, "web")->port, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {TEST(a_failed_holder_yields_and_waits)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
