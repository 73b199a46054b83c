/* SPDX-License-Identifier: ISC */
/* The health that follows from the listening sockets, and how often kithd lists them. */
#include "offers_fixture.h"

static enum kith_listening sockets;
static unsigned listing_count;

static enum kith_listening listening(void *ctx, const struct kith_member *self, uint16_t port,
				     enum kith_listening former)
{
	(void)ctx;
	(void)self;
	(void)port;
	(void)former;
	listing_count++;
	return sockets;
}

static void offer_web(enum kith_check_kind kind, enum kith_service_health health,
		      enum kith_listening found)
{
	struct kith_definition d = checked("web", "check");
	struct kith_check_run run;

	sockets = found;
	kith_offers_set_network(offers, (struct kith_offers_network){.listening = listening});
	d.checks[0].kind = kind;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_CONFIGURED, NULL), 0);
	assert_true(kith_checks_next(kith_offers_checks(offers), now + KITH_SECOND, &run));
	kith_checks_result(kith_offers_checks(offers), now + KITH_SECOND, run.token, health,
			   kith_bytes_of("output"));
	kith_offers_tick(offers, now + KITH_SECOND);
}

static void assert_health(enum kith_service_health health, const char *note)
{
	struct kith_published p;

	kith_published_compose(offers, kith_offers_find(offers, "web"), &p);
	assert_int_equal(p.def.health, health);
	assert_non_null(strstr(p.def.note, note));
}

/* Returns the listings in the five minutes that follow five quiet ones. */
static unsigned count_idle_listings(void)
{
	for (int s = 2; s < 600; s++) {
		listing_count = s == 300 ? 0 : listing_count;
		kith_offers_tick(offers, now + s * KITH_SECOND);
	}
	return listing_count;
}

static void the_warning_of_a_command_needs_a_socket(void **state)
{
	static const enum kith_listening enough[] = {KITH_LISTENING_UNKNOWN, KITH_LISTENING_IPV4,
						     KITH_LISTENING_IPV6, KITH_LISTENING_BOTH};

	(void)state;
	offer_web(KITH_CHECK_EXEC, KITH_SERVICE_WARNING, KITH_LISTENING_NONE);
	assert_health(KITH_SERVICE_CRITICAL, "nothing listens");
	for (int i = 0; i < 4; i++) {
		sockets = enough[i];
		kith_offers_tick(offers, now + (i + 1) * 10 * KITH_SECOND);
		assert_health(KITH_SERVICE_WARNING, "output");
	}
}

static void another_warning_needs_none(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_HTTP, KITH_SERVICE_WARNING, KITH_LISTENING_NONE);
	assert_health(KITH_SERVICE_WARNING, "output");
}

static void a_drain_keeps_its_reason(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_TCP, KITH_SERVICE_PASSING, KITH_LISTENING_LOOPBACK);
	assert_health(KITH_SERVICE_CRITICAL, "only on loopback");
	assert_int_equal(kith_offers_drain(offers, now + KITH_SECOND, "web", true, "new disk"), 0);
	assert_health(KITH_SERVICE_CRITICAL, "new disk");
}

static void an_idle_host_lists_twice_a_minute(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_EXEC, KITH_SERVICE_PASSING, KITH_LISTENING_BOTH);
	assert_int_equal(count_idle_listings(), 10);
}

static void but_every_ten_seconds_while_a_command_warns(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_EXEC, KITH_SERVICE_WARNING, KITH_LISTENING_BOTH);
	assert_int_equal(count_idle_listings(), 30);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_warning_of_a_command_needs_a_socket),
		TEST(another_warning_needs_none),
		TEST(a_drain_keeps_its_reason),
		TEST(an_idle_host_lists_twice_a_minute),
		TEST(but_every_ten_seconds_while_a_command_warns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
