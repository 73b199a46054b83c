/* SPDX-License-Identifier: ISC */
/* Probes of the members that the host relies on, and stall reports. */
#include "unit/core/core_services.h"

enum { PEOPLE = 60 };

static struct fix f;
static struct person people[PEOPLE];
static struct person *const reporter = &people[0], *const target = &people[1];

static int setup(void **state)
{
	(void)state;
	fix_setup(&f);
	kith_period_stop(f.n);
	for (uint32_t i = 0; i < PEOPLE; i++) {
		person_joins(&f, &people[i], i + 1)->heard_session = true;
		person_pair(&f, &people[i]);
		if (i > 0)
			assert_int_equal(person_offers(&f, &people[i], NULL, "web", 1, 80),
					 KITH_STORE_NEWS);
	}
	fix_run(&f, 5 * KITH_SECOND);
	fix_forget(&f);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	fix_check(&f);
	fix_end(&f);
	return 0;
}

static void report(const struct person *stalled, uint32_t epoch)
{
	person_say(
		&f, reporter,
		&(struct kith_msg){.kind = KITH_MSG_STALLED, .mid = stalled->id.mid.b, .e = epoch});
	fix_run(&f, KITH_MS);
}

static uint32_t reports_sent(void)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < PEOPLE; i++)
		count += person_heard(&f, &people[i], KITH_MSG_STALLED, NULL);
	return count;
}

static struct kith_member shown(const struct person *p)
{
	struct kith_member m;

	assert_int_equal(kith_node_member(f.n, &p->id.mid, &m), 0);
	return m;
}

static void a_failed_round_is_silence_and_no_evidence(void **state)
{
	(void)state;
	assert_int_equal(kith_node_rely(f.n, f.now, &target->id.mid, true), 0);
	report(target, target->epoch);
	assert_int_equal(person_heard(&f, target, KITH_MSG_PING, NULL), 1);
	assert_false(shown(target).silent);
	fix_run(&f, 400 * KITH_MS);
	assert_true(shown(target).silent);
	assert_int_equal(shown(target).evidence, 0);
	assert_int_equal(f.n->stats.suspicions_sent, 0);
	fix_forget(&f);
	fix_run(&f, 600 * KITH_MS);
	person_acks(&f, target);
	assert_false(shown(target).silent);
	fix_run(&f, 5 * KITH_SECOND);
	assert_int_equal(person_heard(&f, target, KITH_MSG_PING, NULL), 0);
}

static void a_report_replaces_the_nacks_of_dead_relays(void **state)
{
	struct kith_peer *p = kith_peer_find(f.n, &target->id.mid);
	const struct kith_round_verdict unconfirmed = {
		.begun = f.now, .kind = KITH_SUSPICION_SILENCE, .is_unconfirmed = true};

	(void)state;
	assert_int_equal(kith_node_rely(f.n, f.now, &target->id.mid, true), 0);
	kith_suspect_round_failed(f.n, p, &unconfirmed);
	assert_false(shown(target).silent);
	kith_reach_reported(f.n, p);
	kith_suspect_round_failed(f.n, p, &unconfirmed);
	assert_true(shown(target).silent);
}

static void a_report_waits_for_the_host_to_rely(void **state)
{
	const struct kith_mid nobody = {{1}};

	(void)state;
	report(target, target->epoch);
	assert_int_equal(reports_sent(), KITH_STALL_FANOUT);
	fix_run(&f, 5 * KITH_SECOND);
	assert_int_equal(person_heard(&f, target, KITH_MSG_PING, NULL), 0);
	assert_int_equal(kith_node_rely(f.n, f.now, &target->id.mid, true), 0);
	fix_run(&f, KITH_MS);
	assert_int_equal(person_heard(&f, target, KITH_MSG_PING, NULL), 1);
	assert_int_equal(kith_node_rely(f.n, f.now, &nobody, true), KITH_ENOTFOUND);
}

static void repeats_and_idle_reports_are_not_relayed(void **state)
{
	(void)state;
	report(target, target->epoch + 1);
	report(reporter, reporter->epoch); /* it has no services */
	assert_int_equal(reports_sent(), 0);
	report(target, target->epoch);
	report(target, target->epoch);
	assert_int_equal(reports_sent(), KITH_STALL_FANOUT);
}

static void a_report_ends_after_ten_relays(void **state)
{
	struct kith_msg m = {.kind = KITH_MSG_STALLED,
			     .mid = target->id.mid.b,
			     .e = target->epoch,
			     .r = KITH_STALL_RELAYS};

	(void)state;
	assert_int_equal(kith_node_rely(f.n, f.now, &target->id.mid, true), 0);
	person_say(&f, reporter, &m);
	fix_run(&f, KITH_MS);
	assert_int_equal(person_heard(&f, target, KITH_MSG_PING, NULL), 1);
	assert_int_equal(reports_sent(), 0);
	assert_int_equal(f.n->limited[KITH_LIMITED_STALL_RELAYS], 1);
	m.r--;
	person_say(&f, reporter, &m);
	assert_int_equal(reports_sent(), KITH_STALL_FANOUT);
}

static void a_liar_causes_few_reports_and_no_silence(void **state)
{
	uint32_t relayed = 0;

	(void)state;
	for (uint32_t i = 1; i < PEOPLE; i++) {
		assert_int_equal(kith_node_rely(f.n, f.now, &people[i].id.mid, true), 0);
		report(&people[i], people[i].epoch);
		relayed += reports_sent();
		person_acks(&f, &people[i]);
	}
	fix_run(&f, KITH_SECOND);
	assert_int_equal(relayed, KITH_STALL_BURST * KITH_STALL_FANOUT);
	assert_int_equal(f.n->limited[KITH_LIMITED_MEMBER_RATE], PEOPLE - 1 - KITH_STALL_BURST);
	for (uint32_t i = 1; i < PEOPLE; i++)
		assert_false(shown(&people[i]).silent);
}

/* Returns whether a silence of the target is shown. The target then ends it by an answer. */
static bool shows_a_pause(void)
{
	struct kith_peer *p = person_peer(&f, target);
	bool is_shown;

	kith_silence_missed(f.n, p);
	is_shown = shown(target).silent;
	kith_suspect_answered(f.n, p, f.now);
	assert_false(shown(target).silent);
	return is_shown;
}

static void two_false_alarms_damp_silence_for_ten_minutes(void **state)
{
	(void)state;
	assert_true(shows_a_pause());
	assert_true(shows_a_pause());
	assert_false(shows_a_pause());
	fix_run(&f, KITH_SILENCE_MEMORY - KITH_SECOND);
	assert_false(shows_a_pause());
	fix_run(&f, KITH_SILENCE_MEMORY);
	assert_true(shows_a_pause());
}

/* Returns whether a silence of this length is shown at its end. */
static bool shows_a_pause_of(kith_us length_us)
{
	kith_silence_missed(f.n, person_peer(&f, target));
	fix_run(&f, length_us);
	return shows_a_pause();
}

static void a_damped_silence_shows_once_it_outlasts_the_false_ones(void **state)
{
	(void)state;
	assert_true(shows_a_pause_of(2 * KITH_SECOND));
	assert_true(shows_a_pause_of(KITH_SECOND));
	assert_false(shows_a_pause_of(2 * KITH_SECOND));
	assert_true(shows_a_pause_of(3 * KITH_SECOND));
	assert_false(shows_a_pause_of(8 * KITH_SECOND)); /* the delay has doubled */
	assert_true(shows_a_pause_of(300 * KITH_SECOND));
	assert_true(shows_a_pause_of(40 * KITH_SECOND)); /* and it has a limit */
}

static void a_round_that_may_be_a_local_fault_is_no_silence(void **state)
{
	struct kith_peer *p = person_peer(&f, target);

	(void)state;
	kith_suspect_round_failed(f.n, p, &(struct kith_round_verdict){.is_alone = true});
	kith_suspect_round_failed(f.n, p, &(struct kith_round_verdict){.is_unconfirmed = true});
	assert_false(shown(target).silent);
	kith_suspect_round_failed(f.n, p, &(struct kith_round_verdict){0});
	assert_true(shown(target).silent);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_failed_round_is_silence_and_no_evidence),
		TEST(a_report_replaces_the_nacks_of_dead_relays),
		TEST(a_report_waits_for_the_host_to_rely),
		TEST(repeats_and_idle_reports_are_not_relayed),
		TEST(a_report_ends_after_ten_relays),
		TEST(a_liar_causes_few_reports_and_no_silence),
		TEST(two_false_alarms_damp_silence_for_ten_minutes),
		TEST(a_damped_silence_shows_once_it_outlasts_the_false_ones),
		TEST(a_round_that_may_be_a_local_fault_is_no_silence),
	};

	return cmocka_run_group_tests_name("core/reach", tests, NULL, NULL);
}
