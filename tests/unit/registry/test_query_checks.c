/* SPDX-License-Identifier: ISC */
#include "registry/checks.h"
#include "base/mem.h"
#include "sim/common/alloc_fail.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct kith_checks *checks;
static const uint8_t seed[16] = {7};
static const kith_us start = 10000 * KITH_SECOND;
static kith_us now;

static int set_up(void **state)
{
	(void)state;
	now = start;
	checks = kith_checks_new(&kith_alloc_libc, seed);
	return checks != NULL ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	kith_checks_free(&checks);
	return 0;
}

static struct kith_check check(const char *id, enum kith_check_kind kind)
{
	struct kith_check c = {.kind = kind, .initial = KITH_SERVICE_CRITICAL, .interval_ms = 10000,
			       .timeout_ms = 1000, .passes = 1, .failures = 1};

	memcpy(c.id, id, strlen(id) + 1);
	return c;
}

static void set(const char *service, const struct kith_check *c)
{
	assert_int_equal(kith_checks_set(checks, now, service, c, c != NULL ? 1 : 0), 0);
}

static struct kith_bytes text(const char *s)
{
	return (struct kith_bytes){(const uint8_t *)s, strlen(s)};
}

/* Time goes on until one is due. */
static uint64_t next(void)
{
	struct kith_check_run run;

	assert_true(kith_checks_deadline(checks) < KITH_NEVER);
	if (kith_checks_deadline(checks) > now)
		now = kith_checks_deadline(checks);
	assert_true(kith_checks_next(checks, now, &run));
	return run.token;
}

static void result(enum kith_service_health health, const char *output)
{
	const uint64_t token = next(); /* `now` is another one after it */

	kith_checks_result(checks, now, token, health, text(output));
}

static void report(const char *id, enum kith_service_health health, const char *output)
{
	assert_int_equal(kith_checks_report(checks, now, id, health, text(output)), 0);
}

static enum kith_service_health health(const char *service)
{
	struct kith_verdict v;

	assert_true(kith_checks_verdict(checks, service, &v));
	return v.health;
}

static void a_service_is_critical_until_it_was_checked(void **state)
{
	const struct kith_check c = check("a", KITH_CHECK_TCP);
	struct kith_check_run run;
	struct kith_verdict v;

	(void)state;
	assert_false(kith_checks_verdict(checks, "web", &v));
	assert_int_equal(kith_checks_deadline(checks), KITH_NEVER);
	set("web", &c);
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_int_equal(v.health, KITH_SERVICE_CRITICAL);
	assert_string_equal(v.note, "not checked yet");
	assert_true(kith_checks_deadline(checks) <= start + KITH_CHECKS_FIRST);
	result(KITH_SERVICE_CRITICAL, "refused");
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_string_equal(v.note, "refused");
	assert_int_equal(v.since, start);
	result(KITH_SERVICE_PASSING, "open");
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	assert_string_equal(kith_checks_find(checks, "a")->output, "open");
	assert_false(kith_checks_next(checks, now, &run));
	set("web", NULL);
	assert_false(kith_checks_verdict(checks, "web", &v));
	assert_null(kith_checks_at(checks, 0));
}

static void an_interval_is_kept_and_not_the_same_for_all(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_TCP);
	kith_us last, gap, least = KITH_NEVER, most = 0;

	(void)state;
	set("web", &c);
	result(KITH_SERVICE_PASSING, "");
	for (int i = 0; i < 100; i++) {
		last = now;
		result(KITH_SERVICE_PASSING, "");
		gap = now - last;
		least = gap < least ? gap : least;
		most = gap > most ? gap : most;
	}
	assert_in_range(least, 9 * KITH_SECOND, most - 1);
	assert_in_range(most, least + 1, 10 * KITH_SECOND);
}

/* Returns the time since the run before. */
static kith_us refuse(void)
{
	const kith_us before = now;
	const uint64_t token = next();

	kith_checks_refusal(checks, now, token, text("refused"));
	return now - before;
}

static void a_refused_check_is_repeated_for_a_while_once_it_is_critical(void **)
{
	struct kith_check c = check("a", KITH_CHECK_TCP);

	c.failures = 2;
	set("web", &c);
	result(KITH_SERVICE_PASSING, "");
	refuse();
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	assert_true(refuse() >= 9 * KITH_SECOND);
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	for (kith_us since = 0; since < KITH_CHECKS_REFUSED_FOR; since += KITH_SECOND)
		assert_int_equal(refuse(), KITH_SECOND);
	assert_true(refuse() >= 9 * KITH_SECOND);
}

static void a_relapse_is_not_repeated(void **)
{
	const struct kith_check c = check("a", KITH_CHECK_TCP);

	set("web", &c);
	refuse(); /* before the first pass, which is no failure of the server */
	for (int life = 0; life < 3; life++) {
		const kith_us until = now + (life == 2 ? KITH_CHECKS_RELAPSE_WITHIN : 0);

		do
			result(KITH_SERVICE_PASSING, "");
		while (now < until);
		refuse();
		assert_int_equal(refuse() > KITH_SECOND, life == 1);
	}
}

static void one_run_at_a_time(void **state)
{
	const struct kith_check c = check("a", KITH_CHECK_TCP);
	struct kith_check_run run;
	uint64_t token;

	(void)state;
	set("web", &c);
	token = next();
	now += 60 * KITH_SECOND;
	assert_false(kith_checks_next(checks, now, &run));
	assert_int_equal(kith_checks_deadline(checks), KITH_NEVER);
	kith_checks_result(checks, now, token, KITH_SERVICE_PASSING, text(""));
	assert_int_equal(kith_checks_deadline(checks), now + KITH_SECOND); /* some rest */
	kith_checks_result(checks, now, token, KITH_SERVICE_CRITICAL, text("")); /* it ended before */
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
}

static void the_third_failure_counts_and_the_second_success(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_HTTP);

	(void)state;
	c.failures = 3;
	c.passes = 2;
	set("web", &c);
	result(KITH_SERVICE_PASSING, "");
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	result(KITH_SERVICE_PASSING, "");
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	result(KITH_SERVICE_CRITICAL, "503");
	result(KITH_SERVICE_CRITICAL, "503");
	result(KITH_SERVICE_PASSING, ""); /* and from the beginning */
	result(KITH_SERVICE_CRITICAL, "503");
	result(KITH_SERVICE_CRITICAL, "503");
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	result(KITH_SERVICE_CRITICAL, "503");
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	assert_int_equal(kith_checks_find(checks, "a")->since, now);
}

static void failures_warn_before_they_are_critical(void **state)
{
	/* Each result, and the health after it: passing, warning or critical. */
	static const char results[] = "cccpp ccpcpp ccccpp cwwcccc";
	static const char wanted[]  = "ccccp pwwwwp pwwccp pwwwwwc";
	struct kith_check c = check("a", KITH_CHECK_HTTP);

	(void)state;
	c.warn_after = 2;
	c.failures = 4;
	c.passes = 2;
	set("web", &c);
	for (size_t i = 0; results[i] != '\0'; i++) {
		if (results[i] == ' ')
			continue;
		result(results[i] == 'p'   ? KITH_SERVICE_PASSING
		       : results[i] == 'w' ? KITH_SERVICE_WARNING
					   : KITH_SERVICE_CRITICAL, "503");
		assert_int_equal(*kith_service_health_name(kith_checks_find(checks, "a")->health),
				 wanted[i]);
	}
}

static void who_says_nothing_for_30_s_is_critical(void **state)
{
	struct kith_check c = check("service:web", KITH_CHECK_TTL);

	(void)state;
	c.interval_ms = 30000;
	set("web", &c);
	now += KITH_SECOND;
	report("service:web", KITH_SERVICE_PASSING, "fine");
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	assert_int_equal(kith_checks_deadline(checks), now + 30 * KITH_SECOND);
	kith_checks_tick(checks, now + 30 * KITH_SECOND - 1);
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	kith_checks_tick(checks, now + 30 * KITH_SECOND);
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	assert_string_equal(kith_checks_find(checks, "service:web")->output, "TTL expired\nlast report: fine");
	assert_int_equal(kith_checks_deadline(checks), KITH_NEVER);
}

static void a_report_is_of_all_with_its_id(void **state)
{
	const struct kith_check ttl = check("alive", KITH_CHECK_TTL);

	(void)state;
	set("a", &ttl);
	set("b", &ttl);
	report("alive", KITH_SERVICE_PASSING, "");
	assert_int_equal(health("a"), KITH_SERVICE_PASSING);
	assert_int_equal(health("b"), KITH_SERVICE_PASSING);
}

static void only_ttl_is_reported(void **state)
{
	const struct kith_check c = check("a", KITH_CHECK_TCP);

	(void)state;
	set("web", &c);
	assert_int_equal(kith_checks_report(checks, now, "a", KITH_SERVICE_PASSING, text("")), KITH_EINVAL);
	assert_int_equal(kith_checks_report(checks, now, "b", KITH_SERVICE_PASSING, text("")), KITH_ENOTFOUND);
}

static void the_worst_decides(void **state)
{
	const struct kith_check two[] = {check("a", KITH_CHECK_TTL), check("b", KITH_CHECK_TTL)};
	struct kith_verdict v;

	(void)state;
	assert_int_equal(kith_checks_set(checks, now, "web", two, 2), 0);
	report("a", KITH_SERVICE_PASSING, "good");
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	report("b", KITH_SERVICE_WARNING, "hot\nvery");
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_int_equal(v.health, KITH_SERVICE_WARNING);
	assert_string_equal(v.note, "hot"); /* a line */
}

/* Whole characters of valid text, or nothing. */
static void a_note_fits_a_record(void **state)
{
	const struct kith_check c = check("a", KITH_CHECK_TTL);
	char long_text[KITH_CHECK_OUTPUT_MAX + 10];
	struct kith_verdict v;

	(void)state;
	set("web", &c);
	report("a", KITH_SERVICE_PASSING, "");
	memset(long_text, 'x', sizeof(long_text));
	memcpy(long_text + KITH_SERVICE_NOTE_MAX - 1, "\xC3\xA4", 2);
	memcpy(long_text + KITH_CHECK_OUTPUT_MAX - 1, "\xC3\xA4", 2);
	long_text[sizeof(long_text) - 1] = '\0';
	report("a", KITH_SERVICE_CRITICAL, long_text);
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_int_equal(strlen(v.note), KITH_SERVICE_NOTE_MAX - 1);
	assert_int_equal(strlen(kith_checks_find(checks, "a")->output), KITH_CHECK_OUTPUT_MAX - 1);
	report("a", KITH_SERVICE_WARNING, "\xFFnot text");
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_string_equal(v.note, "");
}

/* Told to be better three times a minute, and to be worse at once. */
static void a_flapping_service_is_told_seldom(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_TTL);
	const uint64_t before = kith_checks_revision(checks);
	struct kith_verdict v;
	uint64_t told;

	(void)state;
	set("web", &c);
	for (int i = 0; i < 30; i++) {
		report("a", KITH_SERVICE_PASSING, "");
		assert_int_equal(health("web"), i < 3 ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL);
		now += KITH_SECOND;
		report("a", KITH_SERVICE_CRITICAL, "");
		assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	}
	told = kith_checks_revision(checks) - before;
	assert_int_equal(told, 1 + 2 * 3 + 1); /* the guess, the three times, and the reason */
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_string_equal(v.note, "held down for flapping");
	/* It stays well: that is told when the first of the three is a minute ago. */
	now = start + 55 * KITH_SECOND;
	report("a", KITH_SERVICE_PASSING, "");
	assert_int_equal(kith_checks_deadline(checks), start + 60 * KITH_SECOND);
	kith_checks_tick(checks, start + 60 * KITH_SECOND - 1);
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	kith_checks_tick(checks, start + 60 * KITH_SECOND);
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
}

static void a_hold_that_ends_in_failure_gives_that_reason(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_TTL);
	struct kith_verdict v;

	(void)state;
	set("web", &c);
	for (int i = 0; i < 4; i++) {
		report("a", KITH_SERVICE_PASSING, "");
		report("a", KITH_SERVICE_CRITICAL, "no disk");
	}
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_string_equal(v.note, "held down for flapping: no disk");
	now = start + 59 * KITH_SECOND;
	report("a", KITH_SERVICE_CRITICAL, "no disk");
	kith_checks_tick(checks, start + 60 * KITH_SECOND);
	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_string_equal(v.note, "no disk");
}

static void what_stays_keeps_its_state(void **state)
{
	struct kith_check two[] = {check("a", KITH_CHECK_TTL), check("b", KITH_CHECK_TTL)};

	(void)state;
	two[1].initial = KITH_SERVICE_PASSING;
	set("web", &two[0]);
	report("a", KITH_SERVICE_PASSING, "good");
	assert_int_equal(kith_checks_set(checks, now, "web", two, 2), 0);
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	assert_string_equal(kith_checks_find(checks, "a")->output, "good");
	two[0].interval_ms = 5000; /* made otherwise: until its next result */
	assert_int_equal(kith_checks_set(checks, now, "web", two, 2), 0);
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	assert_int_equal(kith_checks_deadline(checks), now + 5 * KITH_SECOND);
	two[0].kind = KITH_CHECK_TCP; /* another one */
	assert_int_equal(kith_checks_set(checks, now, "web", two, 2), 0);
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
}

static void what_runs_is_not_taken_for_another(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_TCP);
	uint64_t token;

	(void)state;
	set("web", &c);
	token = next();
	memcpy(c.target, "b:1", 4);
	set("web", &c);
	kith_checks_result(checks, now, token, KITH_SERVICE_PASSING, text(""));
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	result(KITH_SERVICE_PASSING, "");
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
}

static void those_of_one_service_are_together(void **state)
{
	const struct kith_check a = check("x", KITH_CHECK_TTL), b = check("y", KITH_CHECK_TTL);

	(void)state;
	set("b", &a);
	set("a", &b);
	assert_string_equal(kith_checks_at(checks, 0)->service, "a");
	assert_string_equal(kith_checks_at(checks, 0)->check.id, "y");
	assert_string_equal(kith_checks_at(checks, 1)->service, "b");
	assert_null(kith_checks_at(checks, 2));
	set("a", NULL);
	assert_string_equal(kith_checks_at(checks, 0)->service, "b");
}

static void resume_passing(kith_us believed)
{
	kith_checks_resume(checks, now, "web",
			   &(struct kith_check_stored){.id = "a", .health = KITH_SERVICE_PASSING,
						       .believed = believed});
}

static void a_restart_is_no_reason(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_TTL);

	(void)state;
	set("web", &c);
	resume_passing(now); /* over */
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	resume_passing(now + 71 * KITH_SECOND); /* a boot */
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
	resume_passing(now + 4 * KITH_SECOND);
	assert_int_equal(health("web"), KITH_SERVICE_PASSING);
	assert_int_equal(kith_checks_deadline(checks), now + 4 * KITH_SECOND);
	kith_checks_tick(checks, now + 4 * KITH_SECOND);
	assert_int_equal(health("web"), KITH_SERVICE_CRITICAL);
}

static void results_are_counted_by_kind(void **state)
{
	const struct kith_check c = check("a", KITH_CHECK_TCP);

	(void)state;
	set("web", &c);
	result(KITH_SERVICE_PASSING, "");
	result(KITH_SERVICE_CRITICAL, "");
	result(KITH_SERVICE_CRITICAL, "");
	assert_int_equal(kith_checks_counted(checks, KITH_CHECK_TCP, KITH_SERVICE_PASSING), 1);
	assert_int_equal(kith_checks_counted(checks, KITH_CHECK_TCP, KITH_SERVICE_CRITICAL), 2);
	assert_int_equal(kith_checks_counted(checks, KITH_CHECK_HTTP, KITH_SERVICE_CRITICAL), 0);
}

static void without_memory_nothing_changes(void **state)
{
	const struct kith_check a = check("a", KITH_CHECK_TTL), b = check("b", KITH_CHECK_TTL);
	struct kith_checks *c = NULL;
	struct kith_alloc alloc;
	struct alloc_fail f;
	uint64_t at = 0;

	(void)state;
	alloc_fail_init(&f);
	alloc = alloc_fail_hook(&f);
	while (c == NULL) {
		alloc_fail_next(&f, ++at, false);
		c = kith_checks_new(&alloc, seed);
	}
	for (at = 1; alloc_fail_next(&f, at, false), kith_checks_set(c, now, "a", &a, 1) != 0; at++)
		assert_null(kith_checks_at(c, 0));
	assert_true(at > 1);
	for (at = 1; alloc_fail_next(&f, at, false), kith_checks_set(c, now, "a", &b, 1) != 0; at++)
		assert_string_equal(kith_checks_at(c, 0)->check.id, "a");
	assert_true(at > 1);
	assert_string_equal(kith_checks_at(c, 0)->check.id, "b");
	alloc_fail_next(&f, 1, false);
	assert_int_equal(kith_checks_report(c, now, "b", KITH_SERVICE_PASSING, text("good")), 0);
	assert_string_equal(kith_checks_at(c, 0)->output, "not checked yet");
	kith_checks_free(&c);
	assert_int_equal(f.blocks, 0);
}

static void assert_note(const char *note)
{
	struct kith_verdict v;

	assert_true(kith_checks_verdict(checks, "web", &v));
	assert_string_equal(v.note, note);
}

static void the_note_follows_the_output(void **state)
{
	struct kith_check c = check("a", KITH_CHECK_TTL);

	(void)state;
	c.interval_ms = 3600000;
	set("web", &c);
	report("a", KITH_SERVICE_CRITICAL, "disk full");
	report("a", KITH_SERVICE_CRITICAL, "refused");
	assert_note("refused");
	assert_int_equal(kith_checks_report(checks, now, "a", KITH_SERVICE_CRITICAL,
					    (struct kith_bytes){(const uint8_t *)"a\0b", 3}), 0);
	assert_note("refused");
	assert_int_equal(kith_checks_deadline(checks), now + KITH_CHECKS_NOTE_GAP);
	now += KITH_CHECKS_NOTE_GAP;
	kith_checks_tick(checks, now);
	assert_note("a b");
	/* A pass that does not count yet is no reason for the failure. */
	now += KITH_CHECKS_NOTE_GAP;
	c = check("b", KITH_CHECK_TCP);
	c.passes = 2;
	set("web", &c);
	result(KITH_SERVICE_CRITICAL, "closed");
	result(KITH_SERVICE_PASSING, "open");
	assert_note("closed");
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(a_service_is_critical_until_it_was_checked),
		T(an_interval_is_kept_and_not_the_same_for_all),
		T(a_refused_check_is_repeated_for_a_while_once_it_is_critical),
		T(a_relapse_is_not_repeated),
		T(one_run_at_a_time),
		T(the_third_failure_counts_and_the_second_success),
		T(failures_warn_before_they_are_critical),
		T(who_says_nothing_for_30_s_is_critical),
		T(a_report_is_of_all_with_its_id),
		T(only_ttl_is_reported),
		T(the_worst_decides),
		T(a_note_fits_a_record),
		T(the_note_follows_the_output),
		T(a_flapping_service_is_told_seldom),
		T(a_hold_that_ends_in_failure_gives_that_reason),
		T(what_stays_keeps_its_state),
		T(what_runs_is_not_taken_for_another),
		T(those_of_one_service_are_together),
		T(a_restart_is_no_reason),
		T(results_are_counted_by_kind),
		T(without_memory_nothing_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
