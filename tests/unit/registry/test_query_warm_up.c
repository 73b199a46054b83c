/* SPDX-License-Identifier: ISC */
/* The weight that a service is published with while it warms up. */
#include "directory/weights.h"
#include "published_fixture.h"
#include "registry/offers_in.h"

#define CHECKED "'checks':[{'kind':'tcp','target':'1','interval_ms':1000000}]"

/* Returns the weight in hundredths, as an upgraded peer reads it after a tick at that time. */
static unsigned share_at(kith_us at)
{
	unsigned percent;

	node->put_count = 0;
	kith_offers_tick(offers, at);
	percent = kith_weight_percent_of(record()->def.meta);
	return record()->def.weight * (percent != 0 ? percent : 100);
}

static void the_default_weight_rises_in_ten_steps(void **)
{
	must_register("{'name':'db','warm_up_ms':10000}");
	assert_int_equal(share_at(now), 1);
	for (unsigned step = 1; step <= 10; step++) {
		assert_true(kith_offers_deadline(offers) <= now + step * KITH_SECOND);
		assert_int_equal(share_at(now + step * KITH_SECOND), 10 * step);
		assert_true(node->put_count > 0);
		assert_int_equal(node->puts[0].weight, 1);
	}
	assert_int_equal(kith_weight_percent_of(record()->def.meta), 0);
}

static void an_older_peer_sees_both_weights_rise(void **)
{
	must_register(
		"{'name':'db','weight':2560,'warning_weight':100,'meta':{'kith-warm-up':'10s'}}");
	assert_int_equal(record()->def.weight, 26);
	assert_int_equal(share_at(now + 5 * KITH_SECOND), 128000);
	assert_string_equal(words(), "kith-warm-up=10s kith-weights=1280,50 ");
}

static void a_recovery_and_an_undrain_begin_it_again(void **)
{
	kith_us at;

	must_register("{'name':'db','warm_up_ms':10000," CHECKED "}");
	for (int round = 0; round < 2; round++) {
		run_check(KITH_SERVICE_CRITICAL);
		at = run_check(KITH_SERVICE_PASSING);
		assert_int_equal(node->puts[0].health, KITH_SERVICE_PASSING);
		assert_int_equal(share_at(at), 1);
		assert_int_equal(share_at(at + 10 * KITH_SECOND), 100);
	}
	assert_int_equal(kith_offers_drain(offers, at + 11 * KITH_SECOND, NULL, true, ""), 0);
	assert_int_equal(kith_offers_drain(offers, at + 12 * KITH_SECOND, NULL, false, ""), 0);
	assert_int_equal(share_at(run_check(KITH_SERVICE_PASSING)), 1);
}

static void a_repeated_registration_does_not_begin_it_again(void **)
{
	struct kith_definition d;

	must_register("{'name':'db','warm_up_ms':10000}");
	kith_definition_copy(&d, kith_offers_find(offers, "db"));
	d.warmth = (struct kith_warmth){};
	d.port = 1;
	assert_int_equal(
		kith_offers_put(offers, now + 3 * KITH_SECOND, &d, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(share_at(now + 3 * KITH_SECOND), 30);
}

/* Returns the share of a queued program that takes the id from a warm holder of port 1. */
static unsigned share_of_successor(uint16_t port, bool is_stopping, bool is_drained)
{
	static const char first = 0, second = 0;
	const kith_us later = now + 20 * KITH_SECOND;
	struct kith_definition d;
	unsigned share;

	must_register("{'name':'db','port':1,'warm_up_ms':10000}");
	kith_definition_copy(&d, kith_offers_find(offers, "db"));
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_SESSION, &first), 0);
	d.port = port;
	assert_int_equal(kith_offers_enqueue(offers, &d, &second), 1);
	assert_int_equal(share_at(later), 100);
	kith_offers_get(offers, "db")->is_stopping = is_stopping;
	kith_offers_get(offers, "db")->is_drained = is_drained;
	node->put_count = 0;
	assert_true(kith_offers_hand_over(offers, later, "db"));
	share = share_at(later);
	assert_int_equal(kith_offers_drop(offers, later, "db"), 0);
	return share;
}

static void a_successor_on_the_same_port_stays_warm(void **)
{
	assert_int_equal(share_of_successor(1, false, false), 100);
	assert_int_equal(share_of_successor(2, false, false), 1);
	assert_int_equal(share_of_successor(1, true, false), 1);
	assert_int_equal(share_of_successor(1, false, true), 1);
}

static void only_a_reboot_begins_it_again(void **)
{
	must_register("{'name':'db','warm_up_ms':10000}");
	restart_at(now + 4 * KITH_SECOND, 1000004);
	assert_int_equal(share_at(now + 4 * KITH_SECOND), 40);
	restart_at(now + 20 * KITH_SECOND, 1000020);
	assert_int_equal(share_at(now + 20 * KITH_SECOND), 100);
	restart_at(2 * now, 2000000);
	assert_int_equal(share_at(2 * now), 1);
}

static void a_check_that_a_long_stop_has_reset_is_no_failure(void **)
{
	const kith_us later = now + 5000 * KITH_SECOND;

	must_register("{'name':'db','warm_up_ms':10000," CHECKED "}");
	run_check(KITH_SERVICE_PASSING);
	restart_at(later, 1005000);
	assert_int_equal(record()->def.health, KITH_SERVICE_CRITICAL);
	assert_int_equal(share_at(run_check(KITH_SERVICE_PASSING)), 100);
}

static void a_bad_time_is_refused(void **)
{
	assert_int_equal(try_register("{'name':'db','warm_up_ms':86400001}"), KITH_EINVAL);
	assert_string_equal(why, "'warm_up_ms' must be at most one day");
	assert_int_equal(try_register("{'name':'db','meta':{'kith-warm-up':'30'}}"), KITH_EINVAL);
	assert_non_null(strstr(why, "such as 30s"));
	assert_null(kith_offers_find(offers, "db"));
}

#define EXTERNAL                                                                                   \
	"{'name':'db','external':true,'addrs':['10.0.0.9'],'checks':[{'kind':'tcp','target':'db:"  \
	"1'}],"

static void an_external_service_cannot_warm_up(void **)
{
	assert_int_equal(try_register(EXTERNAL "'warm_up_ms':10000}"), KITH_EINVAL);
	assert_string_equal(why,
			    "'warm_up_ms' cannot warm up an external service; remove the warm-up");
	assert_int_equal(try_register(EXTERNAL "'meta':{'kith-warm-up':'10s'}}"), KITH_EINVAL);
	assert_string_equal(why, "'meta' cannot warm up an external service; remove the warm-up");
	assert_int_not_equal(try_register(EXTERNAL "'warm_up_ms':0}"), KITH_EINVAL);
}

static unsigned count_at(unsigned percent)
{
	unsigned count = 0;

	for (uint32_t i = 0; kith_offers_at(offers, i) != NULL; i++)
		count += kith_offers_at(offers, i)->warmth.percent == percent;
	return count;
}

static void steps_are_skipped_while_other_changes_wait(void **)
{
	char text[64];

	for (unsigned i = 0; i < 15; i++) {
		snprintf(text, sizeof(text), "{'name':'s%u','warm_up_ms':100000}", i);
		must_register(text);
	}
	kith_offers_tick(offers, now);
	node->queued = 1;
	for (unsigned step = 1; step <= 3; step++) { /* half of the host's rate, in turns */
		const kith_us at = now + step * 10 * KITH_SECOND;

		kith_offers_tick(offers, at);
		assert_int_equal(count_at(10 * step), 5);
		assert_int_equal(count_at(1), 15 - 5 * step);
		assert_true(kith_offers_deadline(offers) <= at + KITH_SECOND);
	}
	node->queued = 0;
	kith_offers_tick(offers, now + 100 * KITH_SECOND);
	assert_int_equal(count_at(0), 15);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_default_weight_rises_in_ten_steps),
		TEST(an_older_peer_sees_both_weights_rise),
		TEST(a_recovery_and_an_undrain_begin_it_again),
		TEST(a_repeated_registration_does_not_begin_it_again),
		TEST(a_successor_on_the_same_port_stays_warm),
		TEST(only_a_reboot_begins_it_again),
		TEST(a_check_that_a_long_stop_has_reset_is_no_failure),
		TEST(a_bad_time_is_refused),
		TEST(an_external_service_cannot_warm_up),
		TEST(steps_are_skipped_while_other_changes_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
