/* SPDX-License-Identifier: ISC */
/* What is stored of the TTL checks and of the sessions, and when. */
#include "offers_fixture.h"
#include "registry/offers_in.h"
#include "registry/offers_queue.h"

#include <stdio.h>

static void heartbeats_are_stored_once_a_minute(void **state)
{
	const struct kith_definition a = checked("a", "x");
	uint64_t revision;

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &a, KITH_OFFER_REGISTERED, NULL), 0);
	revision = kith_offers_revision(offers);
	for (int s = 0; s <= 60; s++)
		say(now + s * KITH_SECOND, "x", KITH_SERVICE_PASSING);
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

static void assert_unchecked(const char *service)
{
	const struct kith_checked *c;
	struct kith_verdict verdict;

	assert_true(kith_checks_verdict(kith_offers_checks(offers), service, &verdict));
	assert_true(verdict.is_guess);
	assert_string_equal(verdict.note, "not checked yet");
	for (uint32_t i = 0; (c = kith_checks_of(kith_offers_checks(offers), service, i)) != NULL;
	     i++)
		assert_string_equal(c->output, "not checked yet");
}

/* A boot sets the clock back, so the time of the registration lies ahead as a deadline would. */
static void an_initial_health_is_no_result_after_a_reboot(void **state)
{
	const struct kith_definition a = checked("a", "x");
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	assert_int_equal(
		kith_offers_put(offers, now + 20 * KITH_SECOND, &a, KITH_OFFER_REGISTERED, NULL),
		0);
	keep();
	restart();
	assert_int_equal(restore(0, about), 0);
	assert_unchecked("a");
}

static void only_a_reboot_ends_the_initial_health(void **state)
{
	struct kith_definition a = checked("a", "x");
	const kith_us day_us = 86400 * KITH_SECOND;
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	a.checks[0].interval_ms = 60000;
	a.checks[0].initial = KITH_SERVICE_PASSING;
	assert_int_equal(kith_offers_put(offers, now, &a, KITH_OFFER_REGISTERED, NULL), 0);
	say(now, "x", KITH_SERVICE_PASSING);
	set_clocks(now, 0);
	keep();
	for (int64_t days = 1; days <= 2; days++) { /* on the wall clock; the uptime gains one */
		restart();
		set_clocks(now + day_us, days * 86400);
		assert_int_equal(kith_offers_restore(
					 offers, now + day_us,
					 (struct kith_bytes){entries[0].p, entries[0].len}, about),
				 0);
		assert_int_equal(kith_checks_find(kith_offers_checks(offers), "x")->health,
				 days == 1 ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL);
	}
	kith_buf_fini(&entries[0]);
}

static void a_reboot_leaves_a_whole_ttl_before_deregistration(void **state)
{
	enum { OF_CHECK = 1, STARTS_PASSING = 2, SHUTS_DOWN = 4, FAILS = 8, WAYS = 16 };
	const kith_us before_us = now + 9000 * KITH_SECOND;
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	for (int way = 0; way < WAYS; way++) {
		struct kith_definition a = checked("a", "x");
		int s = 0;

		a.checks[0].interval_ms = 600000;
		a.checks[0].initial =
			way & STARTS_PASSING ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL;
		*(way & OF_CHECK ? &a.checks[0].deregister_after_ms : &a.deregister_after_ms) =
			60000;
		assert_int_equal(
			kith_offers_put(offers, before_us, &a, KITH_OFFER_REGISTERED, NULL), 0);
		say(before_us, "x", KITH_SERVICE_PASSING);
		if (way & SHUTS_DOWN)
			kith_offers_shut_down(offers, before_us);
		set_clocks(before_us, 0);
		keep();
		restart();
		set_clocks(now, 100);
		assert_int_equal(restore(0, about), 0);
		while (kith_offers_get(offers, "a") != NULL && ++s < 1000) {
			if ((way & FAILS) && s == 100)
				say(now + s * KITH_SECOND, "x", KITH_SERVICE_CRITICAL);
			kith_offers_tick(offers, now + s * KITH_SECOND);
		}
		assert_int_equal(s, way & FAILS ? 160 : 660);
		node->dropped_count = node->put_count = 0;
	}
}

/* The result was stored at an uptime of 10,000 s, with the wall clock at 0. */
static void a_ttl_result_of_release_1_5_names_its_boot(void **state)
{
	static const char entry[] =
		"\205\244name\243web\242id\241a\244port\1\246checks\221\204\242id\241x"
		"\244kind\243ttl\253interval_ms\315\352\140\247initial\247passing"
		"\245found\221\205\242id\241x\246health\247passing"
		"\253believed_us\317\0\0\0\2\133\62\362\0"
		"\251uptime_us\317\0\0\0\2\124\13\344\0\247unix_ms\0";
	const struct kith_bytes bytes = {(const uint8_t *)entry, sizeof(entry) - 1};
	const kith_us uptime_us = 20000 * KITH_SECOND;
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	for (int has_rebooted = 0; has_rebooted <= 1; has_rebooted++) {
		restart();
		set_clocks(uptime_us, has_rebooted ? 90000 : 10000);
		assert_int_equal(kith_offers_restore(offers, uptime_us, bytes, about), 0);
		assert_int_equal(kith_checks_find(kith_offers_checks(offers), "x")->health,
				 has_rebooted ? KITH_SERVICE_CRITICAL : KITH_SERVICE_PASSING);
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

/* --- sessions --- */

enum { PID = 77 };
static const char connection;

static void connect_as(uint32_t pid)
{
	struct kith_definition d = checked("a", "x");

	d.checks[d.check_count++] = (struct kith_check){.id = "y",
							.kind = KITH_CHECK_TCP,
							.target = "localhost:1",
							.initial = KITH_SERVICE_CRITICAL,
							.interval_ms = 10000,
							.timeout_ms = 1000,
							.passes = 1,
							.failures = 1};
	d.client_pid = pid;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_SESSION, &connection), 0);
}

/* Stores a drained session whose checks pass, and begins the next process. */
static void crash_with_session(const char *reason)
{
	struct kith_check_run run;
	uint64_t revision;

	connect_as(PID);
	say(now, "x", KITH_SERVICE_PASSING);
	assert_int_equal(
		kith_offers_drain_own(offers, now, kith_offers_get(offers, "a"), true, reason), 0);
	revision = kith_offers_revision(offers);
	assert_true(kith_checks_next(kith_offers_checks(offers), now + KITH_SECOND, &run));
	kith_checks_result(kith_offers_checks(offers), now + KITH_SECOND, run.token,
			   KITH_SERVICE_PASSING, (struct kith_bytes){0});
	kith_offers_tick(offers, now + KITH_SECOND);
	assert_true(kith_offers_revision(offers) > revision);
	keep();
	restart();
}

static bool is_restored(void)
{
	char about[KITH_SERVICE_ID_MAX + 1];

	assert_int_equal(entry_count, 1);
	assert_int_equal(restore(0, about), 0);
	return kith_offers_find(offers, "a") != NULL;
}

static void assert_continues(bool continues)
{
	const enum kith_service_health health =
		continues ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL;

	assert_int_equal(kith_offers_find(offers, "a")->origin, KITH_OFFER_SESSION);
	assert_int_equal(kith_offer_drain_reason(kith_offers_find(offers, "a")) != NULL, continues);
	assert_int_equal(kith_checks_find(kith_offers_checks(offers), "x")->health, health);
	assert_int_equal(kith_checks_find(kith_offers_checks(offers), "y")->health, health);
}

static void a_session_continues_when_its_client_returns(void **state)
{
	(void)state;
	crash_with_session("repair");
	assert_true(is_restored());
	assert_continues(true);
	keep(); /* a second crash, before the client is back */
	restart();
	assert_true(is_restored());
	connect_as(PID);
	kith_offers_tick(offers, now + KITH_SESSION_GRACE);
	assert_continues(true);
	kith_offers_session_over(offers, now, &connection);
	assert_null(kith_offers_find(offers, "a"));
}

static void an_initial_health_is_no_result_in_a_session(void **state)
{
	(void)state;
	connect_as(PID);
	keep();
	restart();
	assert_true(is_restored());
	assert_unchecked("a");
}

static void another_process_starts_afresh(void **state)
{
	(void)state;
	crash_with_session("repair");
	assert_true(is_restored());
	connect_as(PID + 1);
	assert_continues(false);
}

static void the_drain_of_a_stopping_run_is_not_inherited(void **state)
{
	(void)state;
	crash_with_session("it is being stopped");
	assert_true(is_restored());
	assert_continues(true);
	connect_as(PID);
	assert_continues(false);
}

static void a_session_ends_with_its_grace(void **state)
{
	(void)state;
	crash_with_session("");
	assert_true(is_restored());
	kith_offers_tick(offers, now + KITH_SESSION_GRACE - 1);
	assert_non_null(kith_offers_find(offers, "a"));
	kith_offers_tick(offers, now + KITH_SESSION_GRACE);
	assert_null(kith_offers_find(offers, "a"));
}

static void only_a_recognised_client_outlasts_the_grace(void **state)
{
	static const struct {
		struct kith_program program;
		kith_us uptime_s;
		bool is_restored, stays;
	} cases[] = {
		{{5, PRESENT, 0, true, false, false},
		 90000,
		 true,
		 true}, /* kithd was down for a day */
		{{5, PRESENT, 0, true, false, false}, 20, false, false}, /* a reboot */
		{{5, REUSED, 0, true, false, false}, 10001, false, false},
		{{0, 0, PRESENT, true, false, false}, 10001, true, true},
		{{0, 0, REUSED, true, false, false}, 10001, false, false},
		{{0, 0, 0, true, false, false}, 10001, true, false},
		{{5, PRESENT, 0, false, false, false}, 10001, true, true}, /* not lasting */
		{{5, REUSED, 0, false, false, false}, 10001, true, false},
		{{0, 0, PRESENT, false, false, false}, 10001, true, false},
	};
	struct kith_definition d = definition("a", 1);

	(void)state;
	d.client_pid = PID;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		node->put_count = 0;
		restart();
		d.program = cases[i].program;
		assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_SESSION, &connection),
				 0);
		keep();
		restart();
		set_clocks(cases[i].uptime_s * KITH_SECOND, 1000001);
		assert_int_equal(is_restored(), cases[i].is_restored);
		kith_offers_tick(offers, now + 2 * KITH_SESSION_GRACE);
		assert_int_equal(kith_offers_find(offers, "a") != NULL, cases[i].stays);
	}
}

static void a_session_of_release_1_1_gets_the_grace(void **state)
{
	static const char entry[] =
		"\201\247session\205\243pid\115\251uptime_us\317\0\0\0\2\124\13\344\0"
		"\247unix_ms\316\73\232\312\0\244name\243web\242id\241a";
	const struct kith_bytes bytes = {(const uint8_t *)entry, sizeof(entry) - 1};
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	assert_int_equal(kith_offers_restore(offers, now, bytes, about), 0);
	assert_non_null(kith_offers_find(offers, "a"));
	kith_offers_tick(offers, now + KITH_SESSION_GRACE);
	assert_null(kith_offers_find(offers, "a"));
}

static void the_queue_is_bounded_and_served_in_order(void **state)
{
	static const char clients[KITH_QUEUED_MAX + 1];
	struct kith_definition d = definition("a", 1);

	(void)state;
	connect_as(PID);
	for (int i = 0; i <= KITH_QUEUED_MAX; i++)
		assert_int_equal(kith_offers_enqueue(offers, &d, &clients[i]),
				 i < KITH_QUEUED_MAX ? 1 : KITH_EFULL);
	assert_int_equal(kith_offers_enqueue(offers, &d, &clients[1]), 0);
	kith_offers_session_over(offers, now, &clients[0]);
	kith_offers_session_over(offers, now, &connection);
	assert_ptr_equal(kith_offers_find(offers, "a")->session, &clients[1]);
}

static void a_session_ends_with_its_process(void **state)
{
	(void)state;
	crash_with_session("");
	assert_true(is_restored());
	keep();
	exited_pid = PID;
	kith_offers_tick(offers, now + KITH_SECOND);
	assert_null(kith_offers_find(offers, "a"));
	restart();
	assert_false(is_restored());
}

static void a_session_ends_with_a_reboot_or_after_an_hour(void **state)
{
	static const struct {
		kith_us uptime_s;
		int64_t unix_s;
		bool is_restored;
	} cases[] = {
		{13599, 1003599, true},	 /* kithd was down for long */
		{13600, 1003600, false}, /* so long that the process id proves nothing */
		{10001, 500, true},	 /* the wall clock was set back */
		{10001, 1003600, true},	 /* or forward */
		{20, 500, false},	 /* a boot without a real-time clock */
		{20000, 1020060, false}, /* kithd starts late after a boot */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		node->put_count = 0;
		restart();
		crash_with_session("");
		set_clocks(cases[i].uptime_s * KITH_SECOND, cases[i].unix_s);
		assert_int_equal(is_restored(), cases[i].is_restored);
	}
}

/* Otherwise a crash would find an entry as old as the registration. */
static void a_lasting_session_is_stored_again(void **state)
{
	struct kith_definition d = checked("a", "x");
	uint64_t revision;

	(void)state;
	d.check_count = 0;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_SESSION, &connection), 0);
	kith_offers_tick(offers, now);
	revision = kith_offers_revision(offers);
	for (int minute = 1; minute <= 60; minute++)
		kith_offers_tick(offers, now + minute * 60 * KITH_SECOND);
	assert_int_equal(kith_offers_revision(offers), revision + 12);
	kith_offers_session_over(offers, now, &connection);
	revision = kith_offers_revision(offers);
	kith_offers_tick(offers, now + 7200 * KITH_SECOND);
	assert_int_equal(kith_offers_revision(offers), revision);
}

static void a_session_that_ends_during_a_stop_stays_ended(void **state)
{
	(void)state;
	for (int is_shutdown = 0; is_shutdown <= 1; is_shutdown++) {
		uint64_t revision;

		connect_as(PID);
		revision = kith_offers_revision(offers);
		node->drop_rc = KITH_ESTATE;
		if (is_shutdown)
			kith_offers_shut_down(offers, now);
		else
			kith_offers_session_over(offers, now, &connection);
		assert_true(kith_offers_revision(offers) > revision);
		keep();
		restart();
		assert_false(is_restored());
	}
}

/* Older releases take an entry with a name for a persistent service, and retract one with an id. */
static void older_releases_skip_a_session(void **state)
{
	const struct kith_tree_limits limits = {.len = 4096, .tokens = 512, .depth = 4};
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);

	(void)state;
	crash_with_session("repair");
	kith_tree_start(tree, &limits);
	assert_int_equal(kith_tree_feed(tree, entries[0].p, entries[0].len), 1);
	assert_int_equal(kith_value_count(kith_tree_root(tree)), 1);
	assert_true(kith_value_is(kith_value_get(kith_tree_root(tree), "session"), KITH_TREE_MAP));
	kith_tree_free(&tree);
	assert_true(is_restored());
}

static void time_without_room_does_not_deregister(void **state)
{
	struct kith_definition d = checked("a", "x");
	const kith_us later = now + 3600 * KITH_SECOND;
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	d.deregister_after_ms = 60000;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	keep();
	restart();
	node->put_rc = KITH_EFULL;
	assert_int_equal(restore(0, about), 0);
	say(now, "x", KITH_SERVICE_CRITICAL);
	kith_offers_tick(offers, later - 60 * KITH_SECOND);
	assert_int_equal(kith_offers_find(offers, "a")->obstacle, KITH_EFULL);
	node->put_rc = 0;
	node->put_count = 0;
	kith_offers_tick(offers, later);
	assert_int_equal(node->put_count, 1);
	kith_offers_tick(offers, later + 60 * KITH_SECOND - 1);
	assert_non_null(kith_offers_find(offers, "a"));
	kith_offers_tick(offers, later + 60 * KITH_SECOND);
	assert_null(kith_offers_find(offers, "a"));
}

/* Release 1.2.0 would retract a stored id, although an unstored session may have taken it. */
static void a_withdrawal_is_not_stored(void **state)
{
	const struct kith_definition a = definition("a", 80);

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &a, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_drop(offers, now, "a"), 0);
	keep();
	assert_int_equal(entry_count, 0);
}

static void a_withdrawal_of_release_1_3_is_read_and_not_repeated(void **state)
{
	static const uint8_t entry[] = "\x82\xa2id\xa3job\xb1withdrawn_unix_ms\xce\x3b\x9a\xca\x00";
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	assert_int_equal(kith_offers_restore(offers, now,
					     (struct kith_bytes){entry, sizeof(entry) - 1}, about),
			 0);
	assert_string_equal(about, "job");
	assert_null(kith_offers_find(offers, "job"));
	assert_int_equal(node->dropped_count, 0);
	keep();
	assert_int_equal(entry_count, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(time_without_room_does_not_deregister),
		TEST(a_ttl_result_of_release_1_5_names_its_boot),
		TEST(results_of_older_releases_are_restored),
		TEST(a_reported_failure_outlives_a_reboot),
		TEST(only_a_reboot_ends_the_initial_health),
		TEST(a_reboot_leaves_a_whole_ttl_before_deregistration),
		TEST(an_initial_health_is_no_result_after_a_reboot),
		TEST(an_initial_health_is_no_result_in_a_session),
		TEST(heartbeats_are_stored_once_a_minute),
		TEST(a_session_continues_when_its_client_returns),
		TEST(another_process_starts_afresh),
		TEST(the_drain_of_a_stopping_run_is_not_inherited),
		TEST(a_session_ends_with_its_grace),
		TEST(only_a_recognised_client_outlasts_the_grace),
		TEST(a_session_of_release_1_1_gets_the_grace),
		TEST(the_queue_is_bounded_and_served_in_order),
		TEST(a_session_ends_with_its_process),
		TEST(a_session_ends_with_a_reboot_or_after_an_hour),
		TEST(a_lasting_session_is_stored_again),
		TEST(a_session_that_ends_during_a_stop_stays_ended),
		TEST(older_releases_skip_a_session),
		TEST(a_withdrawal_is_not_stored),
		TEST(a_withdrawal_of_release_1_3_is_read_and_not_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
