/* SPDX-License-Identifier: ISC */
#include "core/detector/period.h"
#include "core/detector/queue.h"
#include "core/detector/rounds.h"
#include "unit/core/core_suspects.h"

static struct scene s;

static int setup(void **state)
{
	(void)state;
	scene_setup(&s, 4);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	fix_end(&s.f);
	return 0;
}

static struct kith_peer *other(int i)
{
	return person_peer(&s.f, &s.more[i]);
}

static void request(struct kith_peer *p, enum kith_round_cause cause)
{
	assert_true(kith_queue_round(s.f.n, p, cause));
}

static uint64_t started(enum kith_round_cause cause)
{
	return s.f.n->round_queue->started[cause];
}

static void the_strongest_cause_of_a_member_wins(void **state)
{
	(void)state;
	request(s.t, KITH_CAUSE_SILENT);
	assert_false(kith_queue_covers(s.f.n, s.t, KITH_ROUND_PERIOD));
	request(s.t, KITH_CAUSE_CLOSED);
	request(s.t, KITH_CAUSE_HINT);
	assert_true(kith_queue_covers(s.f.n, s.t, KITH_ROUND_TRIPLE));
	assert_int_equal(s.f.n->round_queue->count, 1);
	assert_int_equal(s.f.n->stats.rounds, 0);
	fix_run(&s.f, 0);
	assert_int_equal(started(KITH_CAUSE_CLOSED), 1);
	assert_int_equal(s.f.n->stats.rounds, 1);
}

static void rounds_start_by_cause_then_by_age(void **state)
{
	(void)state;
	request(other(0), KITH_CAUSE_ZONE);
	request(other(1), KITH_CAUSE_ZONE);
	request(other(2), KITH_CAUSE_HEARD);
	fix_run(&s.f, 0);
	for (int i = 0; i < 3; i++)
		assert_ptr_equal(s.f.n->probes->rounds[i]->target, other((i + 2) % 3));
	assert_int_equal(started(KITH_CAUSE_ZONE), 2);
	assert_int_equal(started(KITH_CAUSE_HEARD), 1);
	assert_int_equal(s.f.n->stats.rounds_zone, 2);
}

static void a_running_round_covers_its_kind_and_a_triple_replaces_it(void **state)
{
	(void)state;
	assert_non_null(kith_evidence_open(s.f.n, s.t));
	request(s.t, KITH_CAUSE_FINAL);
	fix_run(&s.f, 0);
	request(s.t, KITH_CAUSE_OBSERVER);
	request(s.t, KITH_CAUSE_HINT);
	assert_int_equal(s.f.n->round_queue->count, 0);
	request(s.t, KITH_CAUSE_REFUSAL);
	fix_run(&s.f, 0);
	assert_non_null(kith_rounds_of(s.f.n, s.t, KITH_ROUND_TRIPLE));
	assert_int_equal(s.f.n->probes->running, 1);
	assert_int_equal(s.f.n->stats.rounds_express, 2);
}

static void a_round_waits_for_the_budget_of_its_priority(void **state)
{
	kith_us ready_at;

	(void)state;
	kith_budget_spend(s.f.n, s.t, KITH_TRAFFIC_STEP, 20000);
	request(s.t, KITH_CAUSE_HINT);
	request(other(0), KITH_CAUSE_RETURN);
	request(other(1), KITH_CAUSE_DIGEST); /* it starts now or never */
	fix_run(&s.f, 0);
	assert_int_equal(started(KITH_CAUSE_RETURN), 1);
	assert_int_equal(s.f.n->budgets->deferred[KITH_ACCOUNT_PROBE], 2);
	ready_at = kith_budget_ready_at(s.f.n, s.t, KITH_TRAFFIC_ROUND);
	fix_run(&s.f, ready_at - 1 - s.f.now);
	assert_int_equal(started(KITH_CAUSE_HINT), 0);
	fix_run(&s.f, s.f.n->timing.probe_timeout / 8);
	assert_int_equal(started(KITH_CAUSE_HINT), 1);
	assert_int_equal(started(KITH_CAUSE_DIGEST), 0);
	assert_int_equal(s.f.n->round_queue->count, 0);
}

static void a_cancelled_or_needless_round_does_not_start(void **state)
{
	(void)state;
	request(other(0), KITH_CAUSE_HINT);
	kith_queue_cancel(s.f.n, other(0));
	assert_false(kith_queue_covers(s.f.n, other(0), KITH_ROUND_PING));
	assert_non_null(kith_evidence_open(s.f.n, s.t));
	request(s.t, KITH_CAUSE_SUSPECT);
	kith_evidence_close(s.f.n, s.t);
	fix_run(&s.f, 0);
	assert_int_equal(s.f.n->stats.rounds, 0);
	assert_int_equal(s.f.n->round_queue->count, 0);
}

static void an_answer_cancels_the_waiting_round(void **state)
{
	(void)state;
	request(s.t, KITH_CAUSE_SILENT);
	fix_run(&s.f, 0);
	request(s.t, KITH_CAUSE_HINT);
	person_acks(&s.f, &s.target);
	fix_run(&s.f, 0);
	assert_int_equal(s.f.n->stats.rounds, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void a_failure_on_the_own_port_calls_for_an_answer_from_it(void **state)
{
	struct person embedded;

	(void)state;
	person_init(&s.f, &embedded, 50);
	embedded.body.addrs[0].port = ++embedded.addr.port;
	person_pair(&s.f, &embedded);
	request(other(0), KITH_CAUSE_SILENT);
	fix_run(&s.f, 0);
	person_acks(&s.f, &s.more[0]);
	assert_int_equal(kith_node_answered_on_port(s.f.n), s.f.now);

	fix_run(&s.f, KITH_MS);
	request(person_known(&s.f, &embedded), KITH_CAUSE_SILENT);
	fix_run(&s.f, 0);
	person_acks(&s.f, &embedded);
	assert_int_equal(s.f.n->probes->answered, s.f.now);
	assert_int_equal(kith_node_answered_on_port(s.f.n), s.f.now - KITH_MS);
	kith_period_start(s.f.n);
	fix_run(&s.f, KITH_SECOND);
	assert_int_equal(started(KITH_CAUSE_PORT), 0);

	kith_peer_set_status(s.f.n, s.t, KITH_STATUS_FAILED, NULL);
	fix_run(&s.f, 3 * KITH_SECOND);
	assert_in_range(started(KITH_CAUSE_PORT), 1, 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_strongest_cause_of_a_member_wins),
		TEST(rounds_start_by_cause_then_by_age),
		TEST(a_running_round_covers_its_kind_and_a_triple_replaces_it),
		TEST(a_round_waits_for_the_budget_of_its_priority),
		TEST(a_cancelled_or_needless_round_does_not_start),
		TEST(an_answer_cancels_the_waiting_round),
		TEST(a_failure_on_the_own_port_calls_for_an_answer_from_it),
	};

	return cmocka_run_group_tests_name("core/queue", tests, NULL, NULL);
}
