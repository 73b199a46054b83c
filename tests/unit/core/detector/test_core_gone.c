/* SPDX-License-Identifier: ISC */
/* Reports of failed and left members, from a peer that may be wrong or lie. */
#include "unit/core/core_fix.h"
#include "unit/core/core_services.h"

#define AGE_US (500 * KITH_SECOND)

enum { PEOPLE = KITH_ROUNDS_MAX + 10, AGE_MS = AGE_US / KITH_MS };

static struct fix f;
static struct person reporter, people[PEOPLE];
static struct person *const member = &people[0];

static void meet(struct person *p, uint32_t number)
{
	person_joins(&f, p, number)->heard_session = true;
	person_pair(&f, p);
}

static int setup(void **state)
{
	(void)state;
	fix_setup(&f);
	kith_period_stop(f.n);
	meet(&reporter, 1000);
	meet(member, 1);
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

static void report(struct person *by, const struct person *p, uint32_t age_ms)
{
	person_say(&f, by,
		   &(struct kith_msg){.kind = KITH_MSG_GONE,
				      .mid = p->id.mid.b,
				      .e = p->epoch,
				      .q = p->seq,
				      .t = age_ms,
				      .f = KITH_GONE_VERDICT});
	fix_run(&f, 0);
}

static struct kith_member shown(const struct person *p)
{
	struct kith_member m;

	assert_int_equal(kith_node_member(f.n, &p->id.mid, &m), 0);
	return m;
}

static void signs(enum kith_member_state state)
{
	member->seq++;
	member->body.state = state;
	member->body.back_s = state == KITH_MEMBER_RESTARTING ? 30 : 0;
	(void)person_known(&f, member);
	fix_collect(&f);
	fix_forget(&f);
}

static void an_answer_ends_the_doubt_for_good(void **state)
{
	const kith_us since = shown(member).since;
	uint64_t changes = f.n->peers->changes;

	(void)state;
	report(&reporter, member, UINT32_MAX);
	assert_true(shown(member).unconfirmed);
	assert_int_equal(shown(member).status, KITH_STATUS_ALIVE);
	assert_int_equal(fix_count(&f, KITH_OUT_EVENT), 0);
	assert_true(f.n->peers->changes > changes);
	changes = f.n->peers->changes;
	person_acks(&f, member);
	assert_false(shown(member).unconfirmed);
	assert_true(f.n->peers->changes > changes);
	report(&reporter, member, UINT32_MAX);
	assert_false(shown(member).unconfirmed);
	assert_int_equal(f.n->stats.rounds, 1);
	assert_int_equal(shown(member).since, since);
	/* A later failure has its own age. */
	kith_peer_set_status(f.n, person_peer(&f, member), KITH_STATUS_FAILED, NULL);
	assert_int_equal(shown(member).since, f.now);
}

static void a_report_concerns_one_record(void **state)
{
	(void)state;
	member->seq++;
	report(&reporter, member, 0);
	member->seq--;
	report(member, member, 0);
	assert_false(shown(member).unconfirmed);
	report(&reporter, member, 0);
	assert_true(shown(member).unconfirmed);
	signs(KITH_MEMBER_ALIVE);
	assert_false(shown(member).unconfirmed);
}

static void only_a_restart_announces_an_absence(void **state)
{
	(void)state;
	member->seq++;
	member->body.back_s = 30;
	(void)person_known(&f, member);
	assert_int_equal(shown(member).back_s, 0);
	signs(KITH_MEMBER_RESTARTING);
	assert_int_equal(shown(member).back_s, 30);
}

static void a_joined_node_keeps_what_it_serves(void **state)
{
	(void)state;
	assert_true(f.n->partners->is_joined);
	assert_int_equal(person_offers(&f, member, NULL, "web", 1, 80), KITH_STORE_NEWS);
	report(&reporter, member, 0);
	assert_false(shown(member).unconfirmed);
	f.n->partners->is_joined = false;
	report(&reporter, member, 0);
	assert_true(shown(member).unconfirmed);
}

static void a_restart_keeps_its_grace_and_costs_one_round(void **state)
{
	const kith_us reported_at = f.now;

	(void)state;
	signs(KITH_MEMBER_RESTARTING);
	report(&reporter, member, 0);
	report(&reporter, member, AGE_MS);
	report(&reporter, member, 0);
	fix_run(&f, 29 * KITH_SECOND);
	assert_int_equal(shown(member).status, KITH_STATUS_RESTARTING);
	assert_true(shown(member).unconfirmed);
	assert_int_equal(f.n->stats.rounds, 1);
	fix_run(&f, KITH_SECOND);
	assert_int_equal(shown(member).status, KITH_STATUS_FAILED);
	assert_int_equal(shown(member).since, reported_at - AGE_US);
}

static void an_interrupted_round_is_repeated(void **state)
{
	(void)state;
	signs(KITH_MEMBER_RESTARTING);
	report(&reporter, member, 0);
	kith_probe_abort_all(f.n);
	fix_run(&f, 0);
	assert_int_equal(f.n->stats.rounds, 2);
}

static void the_age_is_passed_on_until_it_is_due(void **state)
{
	const struct kith_msg want = {.kind = KITH_MSG_WANT, .mid = member->id.mid.b};
	struct kith_msg m;

	(void)state;
	signs(KITH_MEMBER_LEFT);
	report(&reporter, member, AGE_MS);
	assert_int_equal(shown(member).since, f.now - AGE_US);
	person_say(&f, &reporter, &want);
	assert_int_equal(person_heard(&f, &reporter, KITH_MSG_GONE, &m), 1);
	assert_int_equal(m.t, AGE_MS);
	assert_int_equal(m.f, 0);
	report(&reporter, member, UINT32_MAX);
	fix_forget(&f);
	person_say(&f, &reporter, &want);
	assert_int_equal(person_heard(&f, &reporter, KITH_MSG_INTRO, NULL), 0);
	fix_run(&f, KITH_SWEEP);
	assert_null(person_peer(&f, member));
}

static void more_reports_than_rounds_wait_their_turn(void **state)
{
	(void)state;
	f.n->disabled = KITH_FEATURE_BUDGET; /* it would stop before the table is full */
	for (uint32_t i = 1; i < PEOPLE; i++)
		meet(&people[i], i + 1);
	for (uint32_t i = 0; i < PEOPLE; i++)
		report(&reporter, &people[i], 0);
	assert_int_equal(f.n->probes->running, KITH_ROUNDS_MAX);
	for (uint32_t i = 0; i < KITH_ROUNDS_MAX; i++)
		kith_probe_forget(f.n, person_peer(&f, &people[i]));
	fix_forget(&f);
	fix_run(&f, f.n->timing.probe_timeout / 2);
	person_acks(&f, &people[PEOPLE - 1]);
	assert_false(shown(&people[PEOPLE - 1]).unconfirmed);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(an_answer_ends_the_doubt_for_good),
		TEST(a_report_concerns_one_record),
		TEST(only_a_restart_announces_an_absence),
		TEST(a_joined_node_keeps_what_it_serves),
		TEST(a_restart_keeps_its_grace_and_costs_one_round),
		TEST(an_interrupted_round_is_repeated),
		TEST(the_age_is_passed_on_until_it_is_due),
		TEST(more_reports_than_rounds_wait_their_turn),
	};

	return cmocka_run_group_tests_name("core/gone", tests, NULL, NULL);
}
