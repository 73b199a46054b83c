/* SPDX-License-Identifier: ISC */
#include "containers/registration.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct kith_wish passing = {.is_wanted = true, .note = ""};
static const struct kith_wish failing = {.is_wanted = true, .note = "no"};

/* Lets kithd accept every step but the `refused` kind. Returns one letter for each step until a wait. */
static const char *settle(struct kith_registration *r, struct kith_wish wish, int64_t now_ms,
			  enum kith_step_kind refused)
{
	static const char letters[] = {[KITH_STEP_AUDIT] = 'a',	   [KITH_STEP_FORGET] = 'f',
				       [KITH_STEP_REGISTER] = 'R', [KITH_STEP_REGISTER_BARE] = 'B',
				       [KITH_STEP_REPORT] = '+',   [KITH_STEP_DEREGISTER] = 'D'};
	static char steps[16];
	struct kith_step step;
	size_t count = 0;

	while (count < sizeof(steps) - 1 &&
	       (step = kith_registration_step(r, wish, now_ms)).kind != KITH_STEP_WAIT) {
		steps[count++] = (char)(step.kind == KITH_STEP_REPORT && *step.note != '\0'
						? '-'
						: letters[step.kind]);
		if (step.kind == KITH_STEP_AUDIT || step.kind == KITH_STEP_FORGET)
			break;
		kith_registration_begin(r, step, now_ms);
		if (step.kind == refused)
			kith_registration_fail(r, step.kind, "refused", now_ms);
		else
			kith_registration_succeed(r, step.kind);
	}
	steps[count] = '\0';
	return steps;
}

static const char *steps(struct kith_registration *r, struct kith_wish wish, int64_t now_ms)
{
	return settle(r, wish, now_ms, KITH_STEP_WAIT);
}

static void a_registration_is_renewed_and_repaired(void **)
{
	struct kith_registration r = {};

	assert_string_equal(steps(&r, passing, 0), "a");
	kith_registration_audit(&r, KITH_HOLDER_NONE, false);
	assert_string_equal(steps(&r, passing, 0), "R+");
	assert_string_equal(steps(&r, passing, 29'999), "");
	assert_string_equal(steps(&r, passing, 30'000), "+");
	kith_registration_audit(&r, KITH_HOLDER_ENGINE, false); /* an undrain */
	assert_string_equal(steps(&r, passing, 30'001), "+");
	kith_registration_audit(&r, KITH_HOLDER_NONE, false); /* kith deregister */
	assert_string_equal(steps(&r, passing, 30'002), "R+");
	assert_string_equal(steps(&r, (struct kith_wish){.may_remove = true}, 30'003), "Df");
}

static void worse_health_precedes_a_new_definition(void **)
{
	struct kith_registration r = {.holder = KITH_HOLDER_ENGINE, .is_passing = true};

	assert_string_equal(steps(&r, (struct kith_wish){.is_wanted = true}, 0), "");
	assert_string_equal(steps(&r, passing, 0), "R+");
	kith_registration_redefine(&r);
	assert_string_equal(steps(&r, failing, 0), "-R-");
}

static void a_leftover_stays_until_the_list_is_complete(void **)
{
	struct kith_registration r = {.holder = KITH_HOLDER_ENGINE, .is_passing = true};

	assert_string_equal(steps(&r, (struct kith_wish){}, 0), "");
	assert_string_equal(steps(&r, (struct kith_wish){.may_remove = true}, 0), "Df");
}

static void another_service_keeps_its_id(void **)
{
	struct kith_registration r = {.holder = KITH_HOLDER_OTHER};

	assert_string_equal(steps(&r, passing, 0), "");
	assert_string_equal(steps(&r, (struct kith_wish){.may_remove = true}, 0), "f");
}

static void a_refusal_becomes_the_note_and_is_retried(void **)
{
	struct kith_registration r = {.holder = KITH_HOLDER_NONE};

	assert_string_equal(settle(&r, passing, 0, KITH_STEP_REGISTER), "RB-");
	assert_string_equal(r.note, "refused");
	assert_string_equal(settle(&r, passing, 5000, KITH_STEP_REGISTER), "R");
	assert_string_equal(steps(&r, passing, 14'999), "");
	assert_string_equal(steps(&r, passing, 15'000), "R+");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_registration_is_renewed_and_repaired),
		cmocka_unit_test(worse_health_precedes_a_new_definition),
		cmocka_unit_test(a_leftover_stays_until_the_list_is_complete),
		cmocka_unit_test(another_service_keeps_its_id),
		cmocka_unit_test(a_refusal_becomes_the_note_and_is_retried),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
