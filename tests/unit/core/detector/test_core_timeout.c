/* SPDX-License-Identifier: ISC */
#include "core/detector/timeout.h"
#include "unit/core/core_suspects.h"

/* Three members suspect the target, and the node's probes are reliable. */
static struct kith_case *suspected(struct scene *s)
{
	scene_setup(s, 4);
	s->f.n->probes->answer_count = 32;
	for (uint32_t i = 0; i < 3; i++)
		other_says(s, i, SILENT);
	return kith_peer_case(s->t);
}

static kith_us timeout_ms(const struct scene *s)
{
	return (kith_timeout_due(s->f.n, kith_peer_case(s->t)) - s->f.now) / KITH_MS;
}

static void any_doubt_restores_the_long_timeout(void **state)
{
	struct scene s;

	(void)state;
	suspected(&s);
	s.f.n->probes->slow_answers = 0xf;
	assert_int_equal(timeout_ms(&s), 2000);
	s.f.n->probes->slow_answers = 0x1f;
	assert_int_equal(timeout_ms(&s), 3000);
	s.f.n->probes->slow_answers = 0;
	kith_health_adjust(s.f.n, 3);
	assert_int_equal(timeout_ms(&s), 3000);
	kith_health_adjust(s.f.n, -1);
	assert_int_equal(timeout_ms(&s), 2000);
	kith_dispute_refuted(s.f.n, s.t);
	assert_int_equal(timeout_ms(&s), 3000);
	s.t->ledger->dispute.times = 0;
	kith_peer_heard(s.f.n, s.t, NULL);
	assert_int_equal(timeout_ms(&s), 3000);
	fix_end(&s.f);
}

static void only_a_signer_that_waited_ends_the_grace_period(void **state)
{
	struct scene s;

	(void)state;
	suspected(&s)->held[0].path |= KITH_PATH_TCP_ACCEPTED;
	assert_int_equal(timeout_ms(&s), 13500);
	s.more[0].seq++;
	s.more[0].body.flags |= KITH_MEMBER_GRACE;
	person_known(&s.f, &s.more[0]);
	assert_int_equal(timeout_ms(&s), 1500);
	fix_end(&s.f);
}

static void a_late_ack_clears_a_stall_and_an_older_one_does_not(void **state)
{
	struct kith_msg ack = {.kind = KITH_MSG_ACK, .root = fix_root};
	struct kith_round_verdict v = {.kind = SILENT, .path = KITH_PATH_TCP_ACCEPTED};
	struct scene s;

	(void)state;
	scene_setup(&s, 4);
	ack.n = kith_probe_numbers(s.f.n);
	v.seq = kith_probe_numbers(s.f.n);
	v.begun = s.f.now;
	kith_suspect_round_failed(s.f.n, s.t, &v);
	person_say(&s.f, &s.target, &ack);
	assert_int_equal(evidence(&s), 1);
	ack.n = v.seq;
	person_say(&s.f, &s.target, &ack);
	assert_null(kith_peer_case(s.t));
	assert_int_equal(s.f.n->stats.suspicions_sent, 0);
	assert_int_equal(s.f.n->stats.rounds, 0);
	fix_end(&s.f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_doubt_restores_the_long_timeout),
		cmocka_unit_test(only_a_signer_that_waited_ends_the_grace_period),
		cmocka_unit_test(a_late_ack_clears_a_stall_and_an_older_one_does_not),
	};

	return cmocka_run_group_tests_name("core/timeout", tests, NULL, NULL);
}
