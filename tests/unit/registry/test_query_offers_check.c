/* SPDX-License-Identifier: ISC */
/* Which results of checks count, and for how long. */
#include "offers_fixture.h"
#include "registry/timed_drain.h"

static const char first_client, second_client;

static struct kith_checks *checks(void)
{
	return kith_offers_checks(offers);
}

static struct kith_definition probed(void)
{
	struct kith_definition d = checked("a", "x");

	d.checks[0].kind = KITH_CHECK_TCP;
	d.checks[0].interval_ms = 10000;
	memcpy(d.checks[0].target, "localhost:1", sizeof("localhost:1"));
	return d;
}

static void put(kith_us at, const struct kith_definition *d, const void *session)
{
	assert_int_equal(
		kith_offers_put(offers, at, d,
				session != NULL ? KITH_OFFER_SESSION : KITH_OFFER_REGISTERED,
				session),
		0);
}

static uint64_t begin(kith_us at)
{
	struct kith_check_run run;

	assert_true(kith_checks_next(checks(), at, &run));
	return run.token;
}

static void finish(kith_us at, uint64_t token, enum kith_service_health health)
{
	kith_checks_result(checks(), at, token, health, kith_bytes_of("output"));
	kith_offers_tick(offers, at);
}

/* Runs the check when it is due, and returns that time. */
static kith_us run_next(enum kith_service_health health)
{
	const kith_us at = kith_checks_deadline(checks());

	finish(at, begin(at), health);
	return at;
}

static bool passes(const char *id)
{
	struct kith_published p;

	kith_published_compose(offers, kith_offers_find(offers, id), &p);
	return p.def.health == KITH_SERVICE_PASSING;
}

static void assert_published_only_as_critical(void)
{
	assert_in_range(node->put_count, 1, FAKE_PUTS);
	for (uint32_t i = 0; i < node->put_count; i++)
		assert_int_equal(node->puts[i].health, KITH_SERVICE_CRITICAL);
}

/* The five returns fall into one minute, so they also show that none counts as a flap. */
static void every_undrain_needs_a_later_run(void **state)
{
	static const struct {
		int (*call)(struct kith_offers *, kith_us, const char *, bool, const char *);
		const char *drained, *undrained;
	} ways[] = {
		{kith_offers_drain, "a", "a"},	    {kith_offers_drain, NULL, NULL},
		{kith_offers_drain, "a", NULL},	    {kith_offers_maintain, "a", "a"},
		{kith_offers_maintain, NULL, NULL},
	};
	struct kith_definition a = probed();

	(void)state;
	a.checks[0].initial = KITH_SERVICE_PASSING;
	a.checks[0].interval_ms = 1000;
	a.checks[0].passes = 2;
	put(now, &a, NULL);
	for (size_t i = 0; i < sizeof(ways) / sizeof(*ways); i++) {
		const kith_us at = kith_checks_deadline(checks());
		const uint64_t earlier = begin(at);

		assert_int_equal(ways[i].call(offers, at, ways[i].undrained, false, ""), 0);
		assert_true(passes("a")); /* it was not drained */
		assert_int_equal(ways[i].call(offers, at, ways[i].drained, true, ""), 0);
		node->put_count = 0;
		assert_int_equal(ways[i].call(offers, at, ways[i].undrained, false, ""), 0);
		finish(at, earlier, KITH_SERVICE_PASSING);
		assert_int_equal(run_next(KITH_SERVICE_PASSING), at);
		assert_published_only_as_critical();
		(void)run_next(KITH_SERVICE_PASSING);
		assert_true(passes("a"));
	}
}

static void only_a_job_keeps_its_report_after_an_undrain(void **state)
{
	struct kith_definition server = checked("a", "x"), job = checked("b", "x");

	(void)state;
	job.port = 0;
	put(now, &server, NULL);
	put(now, &job, NULL);
	assert_int_equal(kith_offers_drain(offers, now, NULL, true, ""), 0);
	say(now, "x", KITH_SERVICE_PASSING);
	assert_int_equal(kith_offers_drain(offers, now, NULL, false, ""), 0);
	assert_false(passes("a"));
	assert_true(passes("b"));
	say(now, "x", KITH_SERVICE_PASSING);
	assert_true(passes("a"));
}

static void a_successor_is_never_published_on_an_old_result(void **state)
{
	const struct kith_definition a = probed();

	(void)state;
	put(now, &a, &first_client);
	(void)run_next(KITH_SERVICE_PASSING);
	put(now + KITH_SECOND, &a, &first_client);
	assert_true(passes("a"));
	node->put_count = 0;
	put(now + KITH_SECOND, &a, &second_client);
	assert_published_only_as_critical();
}

static void retries_back_off_and_end_with_a_pass(void **state)
{
	struct kith_definition a = probed();
	kith_us at = now + KITH_SECOND;

	(void)state;
	put(now, &a, NULL);
	kith_checks_skip(checks(), at, begin(at));
	assert_int_equal(run_next(KITH_SERVICE_CRITICAL), at + KITH_SECOND);
	assert_int_equal(run_next(KITH_SERVICE_CRITICAL), at + 2 * KITH_SECOND);
	for (int i = 0; i < 25; i++)
		at = run_next(KITH_SERVICE_CRITICAL);
	assert_in_range(kith_checks_deadline(checks()) - at, 9 * KITH_SECOND, 10 * KITH_SECOND);
	a.checks[0].timeout_ms++;
	put(at, &a, NULL);
	at = run_next(KITH_SERVICE_CRITICAL);
	assert_int_equal(run_next(KITH_SERVICE_PASSING), at + KITH_SECOND);
	at = run_next(KITH_SERVICE_CRITICAL);
	assert_true(kith_checks_deadline(checks()) - at >= 9 * KITH_SECOND);
}

static void a_registration_restarts_the_removal_timer(void **state)
{
	struct kith_definition a = checked("a", "x");
	uint64_t edits;

	(void)state;
	a.deregister_after_ms = 60000;
	put(now, &a, NULL);
	edits = kith_offers_edits(offers);
	put(now + 59 * KITH_SECOND, &a, NULL);
	kith_offers_tick(offers, now + 118 * KITH_SECOND);
	assert_int_equal(kith_offers_edits(offers), edits);
	kith_offers_tick(offers, now + 119 * KITH_SECOND);
	assert_null(kith_offers_find(offers, "a"));
}

/* The drains are the service's own, the host's, and a timed one. */
static void a_drain_stops_the_removal_timer(void **state)
{
	struct kith_definition a = checked("a", "x");
	kith_us at = now;

	(void)state;
	a.deregister_after_ms = 60000;
	for (int way = 0; way < 3; way++) {
		const char *id = way == 1 ? NULL : "a";

		put(at, &a, NULL);
		kith_offers_tick(offers, at);
		assert_int_equal(way < 2 ? kith_offers_drain(offers, at, id, true, "")
					 : kith_timed_drain_start(offers, at, id, "",
								  3600 * KITH_SECOND, 1000000),
				 0);
		at += 600 * KITH_SECOND;
		kith_offers_tick(offers, at);
		assert_non_null(kith_offers_find(offers, "a"));
		assert_int_equal(way < 2 ? kith_offers_drain(offers, at, id, false, "")
					 : kith_timed_drain_cancel(offers, at, id),
				 0);
		kith_offers_tick(offers, at + 59 * KITH_SECOND);
		assert_non_null(kith_offers_find(offers, "a"));
		at += 60 * KITH_SECOND;
		kith_offers_tick(offers, at);
		assert_null(kith_offers_find(offers, "a"));
	}
}

static void count_failure(void *ctx, const struct kith_definition *offer,
			  const struct kith_checked *c)
{
	assert_string_equal(offer->id, c->service);
	++*(int *)ctx;
}

static void a_running_program_is_withheld_until_it_passes(void **state)
{
	struct kith_definition a = checked("a", "x");
	const kith_us later = now + 600 * KITH_SECOND;
	int reports = 0;

	(void)state;
	kith_offers_on_failed(offers, count_failure, &reports);
	a.deregister_after_ms = 60000;
	put(now, &a, &first_client);
	kith_offers_tick(offers, now + 60 * KITH_SECOND);
	assert_string_equal(node->dropped[0], "a");
	node->put_count = 0;
	kith_offers_tick(offers, later);
	assert_int_equal(node->put_count, 0);
	assert_int_equal(reports, 1);
	say(later, "x", KITH_SERVICE_PASSING);
	assert_int_equal(kith_offers_deadline(offers), later);
	kith_offers_tick(offers, later);
	assert_int_equal(node->put_count, 1);
	assert_true(passes("a"));
}

static void put_beating(void)
{
	struct kith_definition a = checked("a", "x");

	a.checks[0].interval_ms = 8000;
	kith_checks_excuse_pauses(checks());
	put(now, &a, NULL);
	assert_int_equal(
		kith_checks_report(checks(), now, "x", KITH_SERVICE_PASSING, kith_bytes_of("fine")),
		0);
}

/* Returns when the TTL expires if every tick is this late. */
static kith_us expiry(kith_us late_us)
{
	kith_us at = now;

	while (passes("a")) {
		at = kith_checks_deadline(checks()) + late_us;
		kith_offers_tick(offers, at);
	}
	return at - now;
}

static void a_ttl_expires_on_time_and_keeps_its_output_private(void **state)
{
	struct kith_verdict v;

	(void)state;
	put_beating();
	assert_int_equal(expiry(0), 8 * KITH_SECOND);
	assert_string_equal(kith_checks_find(checks(), "x")->output,
			    "TTL expired\nlast report: fine");
	assert_true(kith_checks_verdict(checks(), "a", &v));
	assert_string_equal(v.note, "TTL expired");
}

static void pauses_delay_an_expiry_but_do_not_prevent_it(void **state)
{
	(void)state;
	put_beating();
	assert_int_equal(expiry(10 * KITH_SECOND), (8 + 8 * 10) * KITH_SECOND);
}

static void a_pause_at_the_deadline_leaves_time_to_read(void **state)
{
	(void)state;
	put_beating();
	for (int s = 1; s < 8; s++)
		kith_offers_tick(offers, now + s * KITH_SECOND);
	kith_offers_tick(offers, now + 20 * KITH_SECOND);
	assert_int_equal(expiry(0), 21 * KITH_SECOND);
}

/* Follows the deadlines, but for one pause. Returns when a service that is critical from the start
 * and may stay so for ten minutes is removed. */
static kith_us removal(bool is_span_of_check, kith_us pause_at, kith_us pause_us)
{
	struct kith_definition a = checked("a", "x");
	kith_us at = now;

	*(is_span_of_check ? &a.checks[0].deregister_after_ms : &a.deregister_after_ms) = 600000;
	kith_checks_excuse_pauses(checks());
	put(now, &a, NULL);
	say(now, "x", KITH_SERVICE_CRITICAL);
	while (kith_offers_find(offers, "a") != NULL) {
		at = kith_offers_deadline(offers);
		if (at > now + pause_at && at < now + pause_at + pause_us)
			at = now + pause_at + pause_us;
		kith_offers_tick(offers, at);
	}
	return at - now;
}

static void a_suspend_does_not_count_towards_the_removal(void **state)
{
	static const kith_us pauses_s[] = {0, 30, 595, 3600};

	(void)state;
	for (int i = 0; i < 8; i++) {
		const kith_us pause_us = pauses_s[i / 2] * KITH_SECOND;

		/* The first seconds of a pause cannot be told from an idle loop. */
		assert_in_range(removal(i % 2, 2 * KITH_SECOND, pause_us) - pause_us,
				595 * KITH_SECOND, 600 * KITH_SECOND);
		assert_in_range(removal(i % 2, 500 * KITH_SECOND, pause_us) - pause_us,
				595 * KITH_SECOND, 600 * KITH_SECOND);
		node->dropped_count = node->put_count = 0;
	}
}

static void stop_for(kith_us down_us)
{
	char about[KITH_SERVICE_ID_MAX + 1];

	put_beating();
	kith_checks_lease(checks(), 0);
	set_clocks(now + KITH_SECOND, 1000001);
	keep();
	restart();
	assert_int_equal(kith_offers_restore(offers, now + KITH_SECOND + down_us,
					     (struct kith_bytes){entries[0].p, entries[0].len},
					     about),
			 0);
	kith_buf_fini(&entries[0]);
}

static void a_stop_suspends_a_ttl_within_a_bound(void **state)
{
	(void)state;
	stop_for(12 * KITH_SECOND);
	assert_int_equal(expiry(0), 20 * KITH_SECOND);
	restart();
	stop_for(68 * KITH_SECOND);
	assert_false(passes("a"));
}

static void a_reload_removes_only_configured_checks(void **state)
{
	struct kith_definition a = checked("a", "x");
	const struct kith_definition added = checked("a", "y"), *all[] = {&a};
	uint32_t failed;

	(void)state;
	assert_int_equal(kith_offers_configure(offers, now, all, 1, &failed), 0);
	assert_int_equal(kith_offers_check_put(offers, now, "a", &added.checks[0]), 0);
	a.check_count = 0;
	assert_int_equal(kith_offers_configure(offers, now, all, 1, &failed), 0);
	assert_null(kith_checks_find(checks(), "x"));
	assert_non_null(kith_checks_find(checks(), "y"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_undrain_needs_a_later_run),
		TEST(only_a_job_keeps_its_report_after_an_undrain),
		TEST(a_successor_is_never_published_on_an_old_result),
		TEST(retries_back_off_and_end_with_a_pass),
		TEST(a_registration_restarts_the_removal_timer),
		TEST(a_drain_stops_the_removal_timer),
		TEST(a_running_program_is_withheld_until_it_passes),
		TEST(a_ttl_expires_on_time_and_keeps_its_output_private),
		TEST(pauses_delay_an_expiry_but_do_not_prevent_it),
		TEST(a_pause_at_the_deadline_leaves_time_to_read),
		TEST(a_suspend_does_not_count_towards_the_removal),
		TEST(a_stop_suspends_a_ttl_within_a_bound),
		TEST(a_reload_removes_only_configured_checks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
