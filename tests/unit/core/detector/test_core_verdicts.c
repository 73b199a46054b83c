/* SPDX-License-Identifier: ISC */
/* Verdict repair: the digest, the exchange, and the probes that hints start. */
#include "base/cur.h"
#include "unit/core/core_fix.h"

enum { PEOPLE = 1500, FEW = 40 };

static struct fix f;
static struct person people[PEOPLE];
static struct person *const partner = &people[0];

static struct kith_peer *peer(uint32_t i)
{
	return person_peer(&f, &people[i]);
}

static void start(uint32_t count)
{
	fix_setup(&f);
	kith_period_stop(f.n);
	for (uint32_t i = 0; i < count; i++) {
		person_init(&f, &people[i], i + 1);
		person_known(&f, &people[i])->heard_session = true;
		person_pair(&f, &people[i]);
		kith_rumor_drop(f.n, &peer(i)->rumor, &peer(i)->record->fact);
	}
	fix_run(&f, 5 * KITH_SECOND);
	fix_forget(&f);
}

static int setup(void **state)
{
	(void)state;
	start(FEW);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	fix_end(&f);
	return 0;
}

static void declare_failed(uint32_t from, uint32_t to)
{
	for (uint32_t i = from; i < to; i++)
		kith_peer_set_status(f.n, peer(i), KITH_STATUS_FAILED, NULL);
}

/* The partner answers a probe with this digest. Returns the number of requests that it gets. */
static uint32_t ack_with(uint32_t digest)
{
	struct kith_msg ping, ack = {.kind = KITH_MSG_ACK, .root = fix_root};
	uint8_t plain[64];
	size_t len = 0;

	fix_forget(&f);
	assert_true(kith_probe_begin(f.n, peer(0), KITH_CAUSE_DIGEST));
	fix_collect(&f);
	assert_int_equal(person_heard(&f, partner, KITH_MSG_PING, &ping), 1);
	ack.n = ping.n;
	assert_true(kith_msg_write(&(struct kith_msg){.kind = KITH_MSG_VERDICTS, .k = digest},
				   plain, sizeof(plain), &len));
	assert_true(kith_msg_write(&ack, plain, sizeof(plain), &len));
	fix_forget(&f);
	person_send(&f, partner, plain, len);
	return person_heard(&f, partner, KITH_MSG_FAILED, NULL);
}

/* `by` replies with the people from `from` up to `to`. Returns the number of new rounds. */
static uint64_t reply(struct person *by, uint32_t flags, uint32_t from, uint32_t to)
{
	const uint64_t before = f.n->stats.rounds;
	uint8_t keys[4 * FEW];
	struct kith_msg m = {.kind = KITH_MSG_DIFFER, .f = flags, .blob = {keys, 0}};

	for (; from < to; from++, m.blob.len += 4)
		kith_put_u32(keys + m.blob.len, kith_ring_key(&people[from].id.mid));
	fix_forget(&f);
	person_say(&f, by, &m);
	fix_run(&f, 0);
	return f.n->stats.rounds - before;
}

static void an_ack_has_the_digest_only_if_needed(void **state)
{
	const struct kith_msg ping = {.kind = KITH_MSG_PING, .n = 16, .root = fix_root};
	struct kith_msg m;

	(void)state;
	person_say(&f, partner, &ping);
	assert_int_equal(person_heard(&f, partner, KITH_MSG_VERDICTS, NULL), 0);
	declare_failed(1, 2);
	person_say(&f, partner, &ping);
	assert_int_equal(person_heard(&f, partner, KITH_MSG_VERDICTS, &m), 1);
	assert_int_equal(m.k, kith_get_u32(people[1].id.mid.b + 4) | 1);
}

static void a_baseline_repairs_no_verdicts(void **state)
{
	(void)state;
	f.n->disabled = KITH_FEATURE_VERDICTS;
	declare_failed(1, 2);
	assert_int_equal(ack_with(0), 0);
}

static void a_lasting_difference_is_compared_less_often(void **state)
{
	uint32_t requests = 0;

	(void)state;
	assert_int_equal(ack_with(0), 0);
	for (int i = 0; i < 64; i++, fix_run(&f, KITH_SECOND))
		requests += ack_with(7);
	assert_int_equal(requests, 11); /* after 1, 1, 2, 4 and then every 8 s */
	assert_int_equal(ack_with(9), 1);
	assert_int_equal(ack_with(11), 0);
}

static void a_reply_names_the_differences(void **state)
{
	uint8_t key[4];
	const struct kith_msg request = {
		.kind = KITH_MSG_FAILED, .q = UINT32_MAX, .blob = {key, 4}};
	struct kith_msg m;

	(void)state;
	kith_put_u32(key, kith_ring_key(&people[1].id.mid));
	person_say(&f, partner, &request);
	assert_int_equal(person_heard(&f, partner, KITH_MSG_DIFFER, &m), 1);
	assert_true(m.f == 0 && m.blob.len == 4 && memcmp(m.blob.p, key, 4) == 0);
	declare_failed(1, 3);
	fix_forget(&f);
	person_say(&f, partner, &request);
	assert_int_equal(person_heard(&f, partner, KITH_MSG_DIFFER, &m), 1);
	assert_true(m.f == KITH_DIFFER_FAILED && m.blob.len == 4);
	assert_int_equal(kith_get_u32(m.blob.p), kith_ring_key(&people[2].id.mid));
	fix_forget(&f);
	for (int i = 0; i < 100; i++)
		person_say(&f, partner, &request);
	assert_int_equal(person_heard(&f, partner, KITH_MSG_DIFFER, NULL),
			 2 * KITH_VERDICT_PAGES - 2);
}

static void requests_cover_a_long_list_in_turn(void **state)
{
	struct kith_msg last;

	(void)state;
	fix_end(&f);
	start(PEOPLE);
	declare_failed(1, PEOPLE);
	assert_int_equal(ack_with(0), KITH_VERDICT_PAGES);
	(void)person_heard(&f, partner, KITH_MSG_FAILED, &last);
	assert_true(last.q < UINT32_MAX && last.q + 1 == f.n->verdicts->next_key);
	fix_run(&f, KITH_SECOND);
	assert_in_range(ack_with(0), 1, 2);
	(void)person_heard(&f, partner, KITH_MSG_FAILED, &last);
	assert_int_equal(last.q, UINT32_MAX);
}

static void only_the_partner_gives_hints(void **state)
{
	(void)state;
	assert_int_equal(reply(partner, KITH_DIFFER_FAILED, 2, 3), 0);
	assert_int_equal(ack_with(7), 1);
	assert_int_equal(reply(&people[1], KITH_DIFFER_FAILED, 2, 3), 0);
	fix_run(&f, 2 * KITH_SECOND);
	assert_int_equal(reply(partner, KITH_DIFFER_FAILED, 2, 3), 0);
}

static void a_liar_wastes_few_probes_and_fails_nobody(void **state)
{
	uint64_t rounds = 0;

	(void)state;
	assert_int_equal(ack_with(7), 1);
	for (int i = 0; i < 100; i++)
		rounds += reply(partner, KITH_DIFFER_FAILED, 1, FEW);
	assert_int_equal(rounds, KITH_HINT_PROBES);
	assert_int_equal(f.n->hints->queues[KITH_HINT_DOWN].count, KITH_HINTS_WAITING);
	for (uint32_t i = 0; i < f.n->probes->round_count; i++)
		if (f.n->probes->rounds[i]->in_use) {
			const struct kith_round *r = f.n->probes->rounds[i];

			assert_true(kith_probe_on_ack(f.n, r->target,
						      &(struct kith_msg){.n = r->seq}, false));
		}
	fix_run(&f, 60 * KITH_SECOND);
	assert_int_equal(f.n->stats.rounds_failed, 0);
	assert_int_equal(f.n->suspects->cases, 0);
}

/* A later outage of the node would confirm them all. */
static void unconfirmed_hints_expire(void **state)
{
	uint64_t rounds;

	(void)state;
	assert_int_equal(ack_with(7), 1);
	assert_int_equal(reply(partner, KITH_DIFFER_FAILED, 1, FEW), KITH_HINT_PROBES);
	kith_probe_abort_all(f.n);
	fix_run(&f, 3 * KITH_SECOND);
	rounds = f.n->stats.rounds;
	kith_hints_earn(f.n, KITH_HINT_DOWN);
	fix_run(&f, KITH_SECOND);
	assert_int_equal(f.n->stats.rounds, rounds);
}

static void a_witness_also_convicts_a_disputed_member(void **state)
{
	(void)state;
	kith_ledger(f.n, peer(1))->dispute = (struct kith_dispute){f.now, KITH_DISPUTED};
	assert_int_equal(ack_with(7), 1);
	assert_int_equal(reply(partner, KITH_DIFFER_FAILED, 1, 2), 1);
	fix_run(&f, 10 * KITH_SECOND); /* 2 S and a round */
	assert_int_equal(peer(1)->status, KITH_STATUS_FAILED);
}

static void right_hints_pay_for_more(void **state)
{
	(void)state;
	assert_int_equal(ack_with(7), 1);
	assert_int_equal(reply(partner, KITH_DIFFER_FAILED, 1, FEW), KITH_HINT_PROBES);
	for (int i = 0; i < 100; i++) { /* the node is not cut off */
		person_say(&f, partner, &(struct kith_msg){.kind = KITH_MSG_GOT});
		person_acks(&f, partner);
		fix_run(&f, 100 * KITH_MS);
	}
	assert_int_equal(f.n->peers->by_status[KITH_STATUS_FAILED], FEW - 1);
	assert_int_equal(f.n->stats.suspicions_sent, 0);
}

static void a_witness_counts_only_after_a_local_round(void **state)
{
	uint8_t evidence, need;
	struct kith_why why;
	uint32_t cursor = 0;

	(void)state;
	kith_suspect_witnessed(f.n, peer(1), &partner->id.mid);
	kith_evidence_weigh(f.n, peer(1), &evidence, &need);
	assert_int_equal(evidence, 0);
	kith_suspect_round_failed(f.n, peer(1), &(struct kith_round_verdict){.begun = f.now});
	kith_evidence_weigh(f.n, peer(1), &evidence, &need);
	assert_int_equal(evidence, need);
	assert_int_equal(peer(1)->status, KITH_STATUS_SUSPECT);
	assert_true(kith_node_why(f.n, &people[1].id.mid, &cursor, &why));
	assert_int_equal(why.kind, KITH_WHY_VERDICT);
	assert_memory_equal(&why.by, &partner->id.mid, sizeof(why.by));
	kith_suspect_disown(f.n, &partner->id.mid);
	kith_evidence_weigh(f.n, peer(1), &evidence, &need);
	assert_int_equal(evidence, 1);
}

static void a_failed_member_returns_by_its_answer_not_by_a_hint(void **state)
{
	(void)state;
	declare_failed(1, 3);
	assert_int_equal(ack_with(0), 1);
	assert_int_equal(reply(partner, 0, 1, 3), 2);
	assert_int_equal(peer(1)->status, KITH_STATUS_FAILED);
	person_acks(&f, &people[1]);
	fix_run(&f, 10 * KITH_SECOND);
	assert_int_equal(peer(1)->status, KITH_STATUS_ALIVE);
	assert_int_equal(peer(2)->status, KITH_STATUS_FAILED);
	assert_int_equal(f.n->health->score, 0);
}

/* Its failure would otherwise count against the new record. */
static void a_new_record_ends_the_round_of_a_failed_member(void **state)
{
	uint8_t record[KITH_RECORD_MAX];

	(void)state;
	declare_failed(1, 2);
	assert_true(kith_probe_begin(f.n, peer(1), KITH_CAUSE_HINT));
	people[1].seq++;
	assert_int_equal(person_tells(&f, partner, record, person_record(&f, &people[1], record)),
			 KITH_STORE_NEWS);
	assert_false(kith_queue_covers(f.n, peer(1), KITH_ROUND_PERIOD));
}

static void rounds_are_bounded(void **state)
{
	(void)state;
	for (int i = 0; i < KITH_ROUNDS_MAX; i++)
		assert_true(kith_probe_begin(f.n, peer(1), KITH_CAUSE_DIGEST));
	assert_false(kith_probe_begin(f.n, peer(1), KITH_CAUSE_DIGEST));
	fix_run(&f, KITH_SECOND);
	assert_true(f.n->probes->running < KITH_ROUNDS_MAX);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_ack_has_the_digest_only_if_needed),
		TEST(a_baseline_repairs_no_verdicts),
		TEST(a_lasting_difference_is_compared_less_often),
		TEST(a_reply_names_the_differences),
		TEST(requests_cover_a_long_list_in_turn),
		TEST(only_the_partner_gives_hints),
		TEST(a_liar_wastes_few_probes_and_fails_nobody),
		TEST(unconfirmed_hints_expire),
		TEST(a_witness_also_convicts_a_disputed_member),
		TEST(right_hints_pay_for_more),
		TEST(a_witness_counts_only_after_a_local_round),
		TEST(a_failed_member_returns_by_its_answer_not_by_a_hint),
		TEST(a_new_record_ends_the_round_of_a_failed_member),
		TEST(rounds_are_bounded),
	};

	return cmocka_run_group_tests_name("core/verdicts", tests, NULL, NULL);
}
