/* SPDX-License-Identifier: ISC */
#include "core/members/budget.h"
#include "core/detector/step.h"
#include "core/transport/gossip.h"
#include "unit/core/core_fix.h"

enum {
	PROBE_BYTES_PER_S = 32000, /* at the highest rate, which has a burst of one second */
	DATA_BYTES_PER_S = 2048000,
	MOST_BYTES_PER_S = PROBE_BYTES_PER_S + 16000 + DATA_BYTES_PER_S,
	LEAST_BYTES_PER_S = 3500
};

static struct fix f;
static struct kith_peer *near, *far, *lone; /* each in its own zone; `lone` has no neighbour */

static struct kith_peer *fill_zone(const char *zone, uint32_t count)
{
	struct person p;

	for (uint32_t i = 0; i < count; i++) {
		person_init(&f, &p, f.n->peers->count);
		person_zone(&f, &p, zone);
		assert_non_null(person_known(&f, &p));
	}
	return person_peer(&f, &p);
}

static int setup(void **state)
{
	(void)state;
	fix_setup(&f);
	kith_period_stop(f.n);
	near = fill_zone("", KITH_ZONE_WATCHFUL);
	far = fill_zone("a", KITH_ZONE_WATCHFUL);
	lone = fill_zone("b", 1);
	f.n->now = f.now += 10 * KITH_SECOND; /* pays for the gossip about them */
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	fix_end(&f);
	return 0;
}

static void pass(kith_us us)
{
	f.n->now = f.now += us;
}

static uint64_t rate(const struct kith_peer *p)
{
	return kith_budget_rate(&f.n->zones->list[p->zone].budget);
}

static const struct kith_peer *neighbour_of(const struct kith_peer *p)
{
	return kith_peer_at(f.n, p->slot - 1);
}

static void shrink(const struct kith_peer *p)
{
	kith_budget_answered(f.n, neighbour_of(p), KITH_ANSWER_LATE);
	for (int i = 0; i < 4; i++)
		kith_budget_answered(f.n, p, KITH_ANSWER_LATE);
	assert_int_equal(rate(p), LEAST_BYTES_PER_S);
}

static void lower_priorities_stop_first(void **state)
{
	static const enum kith_traffic order[][2] = {{KITH_TRAFFIC_EXTRA, KITH_TRAFFIC_EXTRA},
						     {KITH_TRAFFIC_ROUND, KITH_TRAFFIC_DATA},
						     {KITH_TRAFFIC_URGENT, KITH_TRAFFIC_NEWS},
						     {KITH_TRAFFIC_STEP, KITH_TRAFFIC_SYNC}};

	(void)state;
	for (int spent = 0; spent < 4; spent++) {
		kith_budget_spend(f.n, near, KITH_TRAFFIC_STEP, PROBE_BYTES_PER_S / 4 + 32);
		kith_budget_spend(f.n, near, KITH_TRAFFIC_SYNC, DATA_BYTES_PER_S / 4 + 32);
		for (int i = 0; i < 4; i++) {
			assert_int_equal(kith_budget_has(f.n, near, order[i][0]), i > spent);
			assert_int_equal(kith_budget_has(f.n, near, order[i][1]), i > spent);
		}
	}
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_VITAL));
	assert_int_equal(kith_budget_ready_at(f.n, near, KITH_TRAFFIC_STEP), f.now + 4 * KITH_MS);
	pass(4 * KITH_MS);
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_STEP));
}

static void accounts_are_separate(void **state)
{
	(void)state;
	kith_budget_spend(f.n, near, KITH_TRAFFIC_VITAL, 1 << 30);
	assert_true(kith_budget_allows(f.n, near, KITH_TRAFFIC_DATA));
	kith_budget_spend(f.n, near, KITH_TRAFFIC_SYNC, 1 << 30);
	assert_false(kith_budget_allows(f.n, near, KITH_TRAFFIC_SYNC));
	assert_true(kith_budget_allows(f.n, near, KITH_TRAFFIC_RELAY));
	kith_budget_spend(f.n, near, KITH_TRAFFIC_RELAY, PROBE_BYTES_PER_S);
	assert_false(kith_budget_has(f.n, near, KITH_TRAFFIC_RELAY));
	assert_true(kith_budget_allows(f.n, near, KITH_TRAFFIC_EXTRA));
	assert_int_equal(f.n->budgets->deferred[KITH_ACCOUNT_DATA], 1);
	assert_int_equal(f.n->budgets->deferred[KITH_ACCOUNT_RELAY], 0);
	pass(250 * KITH_MS); /* the debt for data is limited */
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_SYNC));
}

static void omitted_extras_and_gossip_count_as_deferred(void **state)
{
	struct kith_round round = {.target = near, .kind = KITH_ROUND_EXPRESS};
	const uint64_t *deferred = f.n->budgets->deferred;
	struct kith_packet pk;

	(void)state;
	kith_budget_spend(f.n, near, KITH_TRAFFIC_STEP, PROBE_BYTES_PER_S / 2);
	kith_step_send(f.n, &round, KITH_DO_HELPERS);
	assert_int_equal(round.helper_count, 0);
	assert_int_equal(deferred[KITH_ACCOUNT_PROBE], 1);
	kith_budget_spend(f.n, near, KITH_TRAFFIC_SYNC, 1 << 30);
	assert_true(kith_packet_begin_for(f.n, &pk, near, KITH_TRAFFIC_VITAL));
	kith_gossip_fill(f.n, &pk);
	assert_int_equal(deferred[KITH_ACCOUNT_DATA], 1);
}

static void the_rate_falls_fast_and_rises_slowly(void **state)
{
	(void)state;
	assert_int_equal(rate(near), MOST_BYTES_PER_S);
	kith_budget_answered(f.n, near, KITH_ANSWER_LATE);
	kith_budget_answered(f.n, near, KITH_ANSWER_LATE);
	assert_int_equal(rate(near), MOST_BYTES_PER_S); /* one member is no path */
	kith_budget_answered(f.n, neighbour_of(near), KITH_ANSWER_LATE);
	kith_budget_answered(f.n, near, KITH_ANSWER_RETRIED); /* the path is still prompt */
	assert_int_equal(rate(near), LEAST_BYTES_PER_S << 5);
	shrink(near);
	pass(KITH_LATE_PERIODS * f.n->timing.period - 1);
	kith_budget_answered(f.n, near, KITH_ANSWER_PROMPT);
	assert_int_equal(rate(near), LEAST_BYTES_PER_S);
	pass(1);
	kith_budget_answered(f.n, near, KITH_ANSWER_PROMPT);
	kith_budget_answered(f.n, near, KITH_ANSWER_PROMPT);
	assert_int_equal(rate(near), 2 * LEAST_BYTES_PER_S);
	for (int i = 0; i < KITH_BUDGET_LEVELS; i++) {
		pass(f.n->timing.period / 2);
		kith_budget_answered(f.n, near, KITH_ANSWER_PROMPT);
	}
	assert_int_equal(rate(near), MOST_BYTES_PER_S);
}

/* Returns the rate after 32 answers, of which `retried` needed a second ping. */
static uint64_t rate_under_loss(struct kith_peer *p, int retried, kith_us rtt_us)
{
	(void)kith_rtt_sample(f.n, p, KITH_MS);
	for (int i = 0; i < 32; i++) {
		(void)kith_rtt_sample(f.n, p, rtt_us);
		kith_rtt_note_answer(f.n, p, i < retried);
	}
	for (int i = 0; i < 8; i++)
		kith_budget_answered(f.n, i % 2 ? p : neighbour_of(p), KITH_ANSWER_RETRIED);
	return rate(p);
}

static void random_loss_leaves_a_usable_rate(void **state)
{
	(void)state;
	assert_int_equal(rate_under_loss(near, 16, KITH_MS), LEAST_BYTES_PER_S << 5);
	assert_int_equal(rate_under_loss(near, 24, KITH_MS), LEAST_BYTES_PER_S);
	assert_int_equal(rate_under_loss(far, 16, 20 * KITH_MS), LEAST_BYTES_PER_S); /* a queue */
}

static void much_data_causes_one_probe_of_its_path(void **state)
{
	const uint64_t *started = &f.n->round_queue->started[KITH_CAUSE_PATH];
	uint64_t before;

	(void)state;
	fix_run(&f, 5 * KITH_SECOND);
	kith_budget_answered(f.n, lone, KITH_ANSWER_PROMPT);
	before = *started;
	kith_budget_spend(f.n, lone, KITH_TRAFFIC_DATA, KITH_BUDGET_SAMPLE_BYTES - 1);
	fix_run(&f, KITH_MS);
	assert_int_equal(*started, before);
	for (int i = 0; i < 2; i++) {
		kith_budget_spend(f.n, lone, KITH_TRAFFIC_DATA, KITH_BUDGET_SAMPLE_BYTES);
		fix_run(&f, KITH_MS);
		assert_int_equal(*started, before + 1);
	}
}

static void a_refund_cancels_the_debt_and_saves_nothing(void **state)
{
	(void)state;
	kith_budget_spend(f.n, far, KITH_TRAFFIC_STEP, PROBE_BYTES_PER_S);
	assert_false(kith_budget_has(f.n, far, KITH_TRAFFIC_URGENT));
	kith_budget_refund(f.n, far, PROBE_BYTES_PER_S);
	assert_true(kith_budget_has(f.n, far, KITH_TRAFFIC_EXTRA));
	kith_budget_refund(f.n, far, PROBE_BYTES_PER_S);
	kith_budget_spend(f.n, far, KITH_TRAFFIC_STEP, PROBE_BYTES_PER_S);
	assert_false(kith_budget_has(f.n, far, KITH_TRAFFIC_URGENT));
}

static void two_silent_members_cut_a_path(void **state)
{
	(void)state;
	kith_budget_missed(f.n, far, f.now, true);
	kith_budget_missed(f.n, far, f.now, false); /* the same member again */
	assert_false(kith_budget_is_silent(f.n, far));
	assert_int_equal(rate(far), MOST_BYTES_PER_S);
	kith_budget_missed(f.n, far, f.now, true);
	kith_budget_missed(f.n, far, f.now, true); /* the rate falls once a period */
	assert_true(kith_budget_is_cut(f.n, far));
	assert_int_equal(rate(far), LEAST_BYTES_PER_S << 5);
	assert_false(kith_budget_has(f.n, far, KITH_TRAFFIC_NEWS));
	assert_false(kith_budget_has(f.n, far, KITH_TRAFFIC_EXTRA));
	assert_true(kith_budget_has(f.n, far, KITH_TRAFFIC_ROUND));
	assert_true(kith_budget_has(f.n, far, KITH_TRAFFIC_SYNC));
	pass(f.n->timing.period);
	kith_budget_missed(f.n, far, f.now, false);
	assert_int_equal(rate(far), LEAST_BYTES_PER_S << 4);
	kith_peer_heard(f.n, far, NULL);
	assert_false(kith_budget_has(f.n, far, KITH_TRAFFIC_NEWS)); /* probes come first */
	pass(f.n->timing.period);
	assert_true(kith_budget_has(f.n, far, KITH_TRAFFIC_NEWS));
	for (int i = 0; i < 2; i++) /* these rounds began before that packet */
		kith_budget_missed(f.n, far, f.now - f.n->timing.period - 1, true);
	assert_false(kith_budget_is_silent(f.n, far));
}

static void a_small_zone_and_the_local_one_still_get_data(void **state)
{
	(void)state;
	kith_budget_missed(f.n, lone, f.now, true);
	assert_true(kith_budget_is_silent(f.n, lone));
	assert_false(kith_budget_is_cut(f.n, lone));
	assert_true(kith_budget_has(f.n, lone, KITH_TRAFFIC_DATA));
	for (int i = 0; i < 2; i++)
		kith_budget_missed(f.n, near, f.now, true);
	assert_true(kith_budget_is_cut(f.n, NULL));
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_DATA));
}

static void a_slow_zone_does_not_slow_another(void **state)
{
	(void)state;
	shrink(far);
	kith_budget_spend(f.n, far, KITH_TRAFFIC_STEP, 9000);
	kith_budget_spend(f.n, far, KITH_TRAFFIC_SYNC, 18000);
	assert_int_equal(kith_budget_ready_at(f.n, far, KITH_TRAFFIC_STEP), f.now + KITH_SECOND);
	assert_false(kith_budget_has(f.n, far, KITH_TRAFFIC_SYNC));
	assert_int_equal(rate(near), MOST_BYTES_PER_S);
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_ROUND));
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_DATA));
}

static void all_zones_share_the_budget_of_the_node(void **state)
{
	(void)state;
	kith_budget_spend(f.n, far, KITH_TRAFFIC_STEP, PROBE_BYTES_PER_S / 2);
	assert_true(kith_budget_has(f.n, near, KITH_TRAFFIC_URGENT));
	kith_budget_spend(f.n, lone, KITH_TRAFFIC_STEP, PROBE_BYTES_PER_S / 2);
	assert_false(kith_budget_has(f.n, near, KITH_TRAFFIC_URGENT));
}

static void a_far_path_regains_its_probe_rate_without_the_hold(void **state)
{
	const uint64_t data_bytes_per_s = 2000 << 5;

	(void)state;
	shrink(near);
	shrink(far);
	for (int i = 0; i < 7; i++) {
		kith_budget_answered(f.n, near, KITH_ANSWER_PROMPT);
		kith_budget_answered(f.n, far, KITH_ANSWER_PROMPT);
	}
	assert_int_equal(rate(near), LEAST_BYTES_PER_S);
	assert_int_equal(rate(far), PROBE_BYTES_PER_S + PROBE_BYTES_PER_S / 2 + data_bytes_per_s);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(lower_priorities_stop_first),
		TEST(accounts_are_separate),
		TEST(a_far_path_regains_its_probe_rate_without_the_hold),
		TEST(omitted_extras_and_gossip_count_as_deferred),
		TEST(the_rate_falls_fast_and_rises_slowly),
		TEST(random_loss_leaves_a_usable_rate),
		TEST(much_data_causes_one_probe_of_its_path),
		TEST(a_refund_cancels_the_debt_and_saves_nothing),
		TEST(two_silent_members_cut_a_path),
		TEST(a_small_zone_and_the_local_one_still_get_data),
		TEST(a_slow_zone_does_not_slow_another),
		TEST(all_zones_share_the_budget_of_the_node),
	};

	return cmocka_run_group_tests_name("core/budget", tests, NULL, NULL);
}
