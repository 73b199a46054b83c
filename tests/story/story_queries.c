/* SPDX-License-Identifier: ISC */
/* A query reaches each target once, and ends as soon as all have answered. */
#include "story/story.h"

#include "core/broadcast/inbox.h"
#include "core/node/node.h"
#include "sim/world/process.h"
#include <string.h>

enum { HOSTS = 6 };

static const uint8_t filler[KITH_BROADCAST_BYTES_MAX] = "filler";

struct outcome {
	uint32_t runs[HOSTS], acks, answers;
	kith_us took;
};

/* Host 0 asks the first `count` hosts. */
static int ask(struct cluster *c, uint32_t count, uint32_t timeout_ms, uint32_t *token)
{
	struct kith_mid targets[HOSTS];
	const struct kith_query query = {
		.content = {.name = {(const uint8_t *)"q", 1},
			    .payload = {filler, sizeof(filler) - 1}},
		.targets = targets,
		.target_count = count,
		.timeout_ms = timeout_ms,
	};
	int rc;

	for (uint32_t i = 0; i < HOSTS; i++)
		targets[i] = c->nodes[i].mid;
	rc = kith_node_query(cluster_node(c, 0), cluster_clock(c, 0), &query, token);
	process_tick(&c->nodes[0]);
	return rc;
}

static uint32_t answer_all(struct cluster *c, uint32_t host)
{
	const struct kith_query_result answer = {.outcome = KITH_OUTCOME_FAILED,
						 .exit_status = (uint8_t)host,
						 .payload = {filler, sizeof(filler)}};
	struct kith_node *n = cluster_node(c, host);
	struct kith_broadcast q;
	uint32_t count = 0;

	for (; kith_node_query_next(n, 0, &q); count++) {
		assert_string_equal(q.certificate->name, c->nodes[0].name);
		assert_memory_equal(q.content.payload.p, filler, sizeof(filler) - 1);
		assert_int_equal(
			kith_node_query_answer(n, cluster_clock(c, host), q.index, &answer), 0);
		assert_int_equal(
			kith_node_query_answer(n, cluster_clock(c, host), q.index, &answer),
			KITH_ESTATE);
		process_tick(&c->nodes[host]);
	}
	return count;
}

static struct outcome run_query(struct cluster *c, uint32_t count, uint32_t timeout_ms)
{
	struct outcome o = {0};
	struct kith_query_result r;
	uint32_t token;

	assert_int_equal(ask(c, count, timeout_ms, &token), 0);
	for (;; o.took += 5 * MS) {
		assert_true(o.took < (timeout_ms + 100) * MS);
		for (uint32_t i = 0; i < HOSTS; i++)
			o.runs[i] += answer_all(c, i);
		while (kith_node_query_result_next(cluster_node(c, 0), token, &r)) {
			if (r.outcome == KITH_OUTCOME_END)
				return o;
			o.acks += r.outcome == KITH_OUTCOME_ACK;
			o.answers += r.exit_status == r.target && r.payload.len == sizeof(filler);
		}
		cluster_run(c, 5 * MS);
	}
}

static void expect_answers(struct outcome o, uint32_t count)
{
	assert_int_equal(o.acks, count);
	assert_int_equal(o.answers, count);
	for (uint32_t i = 0; i < HOSTS; i++)
		assert_int_equal(o.runs[i], i < count);
}

static void a_host_that_reads_no_queries_answers_empty(void **state)
{
	struct cluster *c = story_joined(HOSTS, 20);
	struct kith_query_result r = {0};
	uint32_t token, empty = 0;

	(void)state;
	assert_int_equal(ask(c, 3, 60000, &token), 0);
	cluster_run(c, 20 * MS);
	assert_int_equal(answer_all(c, 2), 1); /* its first read is in time */
	cluster_run(c, 200 * MS);
	while (kith_node_query_result_next(cluster_node(c, 0), token, &r))
		empty += r.outcome == KITH_OUTCOME_EMPTY;
	assert_int_equal(r.outcome, KITH_OUTCOME_END);
	assert_int_equal(empty, 2);
	cluster_free(&c);
}

static void it_ends_early_or_at_its_timeout(void **state)
{
	struct cluster *c = story_joined(HOSTS, 1);
	struct outcome o = run_query(c, 4, 10000);

	(void)state;
	expect_answers(o, 4);
	assert_true(o.took <= 20 * MS);
	expect_answers(run_query(c, 0, 10000), 0);
	cluster_node(c, HOSTS - 1)->disabled |= KITH_FEATURE_BROADCAST; /* it drops the query */
	o = run_query(c, HOSTS, 2000);
	expect_answers(o, HOSTS - 1);
	assert_true(o.took >= 2 * S);
	cluster_free(&c);
}

static void it_runs_once_despite_loss_and_a_cut_link(void **state)
{
	struct cluster *c = story_joined(HOSTS, 2);

	(void)state;
	cluster_cut(c, 0, 3);
	expect_answers(run_query(c, HOSTS, 1000), HOSTS);
	cluster_heal(c);
	c->net.weather.loss_ppm = c->net.weather.duplicate_ppm = 300000;
	for (int i = 0; i < 10; i++)
		expect_answers(run_query(c, HOSTS, 20000), HOSTS);
	cluster_free(&c);
}

static void a_relay_cannot_replay_or_redirect_it(void **state)
{
	struct cluster *c = story_joined(HOSTS, 3);
	struct kith_envelope e = {
		.type = KITH_ENVELOPE_QUERY,
		.seq = 1,
		.content = {.name = {(const uint8_t *)"q", 1},
			    .payload = {filler, sizeof(filler) - 1}},
		.target = c->nodes[1].mid,
		.target_epoch = cluster_node(c, 1)->own->epoch,
		.timeout_ms = 1000,
	};
	uint8_t raw[KITH_ENVELOPE_MAX];
	const struct kith_msg m = {.kind = KITH_MSG_ENVELOPE,
				   .blob = kith_courier_sign(cluster_node(c, 0), &e, raw)};

	(void)state;
	for (int round = 0; round < 2; round++) {
		for (uint32_t host = 1; host <= 2; host++) {
			struct kith_node *n = cluster_node(c, host);

			kith_core_enter(n, cluster_clock(c, host));
			kith_broadcast_in(n, kith_peer_find(n, &c->nodes[5].mid), &m);
			process_tick(&c->nodes[host]);
			assert_int_equal(answer_all(c, host), round == 0 && host == 1);
		}
		cluster_run(c, KITH_SWEEP + 1 * S);
	}
	cluster_free(&c);
}

static void a_session_does_not_replace_the_signature(void **state)
{
	struct cluster *c = story_joined(2, 3);
	struct kith_node *n = cluster_node(c, 1);
	struct kith_envelope e = {
		.type = KITH_ENVELOPE_QUERY,
		.content = {.name = {(const uint8_t *)"q", 1},
			    .payload = {filler, sizeof(filler) - 1}},
		.target = c->nodes[1].mid,
		.target_epoch = n->own->epoch,
		.timeout_ms = 1000,
	};
	struct kith_msg m = {.kind = KITH_MSG_ENVELOPE};
	uint8_t raw[KITH_ENVELOPE_MAX];

	(void)state;
	for (uint8_t damage = 0; damage <= 1; damage++) {
		e.seq++;
		m.blob = kith_courier_sign(cluster_node(c, 0), &e, raw);
		raw[m.blob.len - 1] ^= damage;
		kith_core_enter(n, cluster_clock(c, 1));
		kith_broadcast_in(n, kith_peer_find(n, &e.origin), &m);
		assert_int_equal(answer_all(c, 1), damage == 0);
	}
	cluster_free(&c);
}

static void open_queries_are_bounded(void **state)
{
	struct cluster *c = story_joined(HOSTS, 4);
	uint32_t token;

	(void)state;
	assert_int_equal(answer_all(c, 1), 0); /* from now on the host answers, not the node */
	assert_int_equal(ask(c, 2, 0, &token), KITH_EINVAL);
	for (int i = 0; i < KITH_QUERIES_OPEN_MAX; i++)
		assert_int_equal(ask(c, 2, 5000, &token), 0);
	assert_int_equal(ask(c, 2, 5000, &token), KITH_EFULL);
	cluster_run(c, 200 * MS);
	assert_int_equal(answer_all(c, 1), KITH_QUERIES_OPEN_MAX);
	cluster_free(&c);
}

/* Hands host 0 a verified query from `origin`, which need not obey the limits of a sender. */
static void receive_query(struct cluster *c, uint32_t origin, uint32_t seq)
{
	struct kith_node *n = cluster_node(c, 0);
	const struct kith_envelope e = {
		.type = KITH_ENVELOPE_QUERY,
		.origin = c->nodes[origin].mid,
		.epoch = cluster_node(c, origin)->own->epoch,
		.seq = seq,
		.content.name = {(const uint8_t *)"q", 1},
		.target = c->nodes[0].mid,
		.target_epoch = n->own->epoch,
		.timeout_ms = 60000,
	};

	kith_core_enter(n, cluster_clock(c, 0));
	assert_true(kith_broadcast_init(n));
	kith_inbox_query_in(n, kith_peer_find(n, &e.origin), &e);
	process_tick(&c->nodes[0]);
}

static void the_inbox_and_its_replies_are_bounded(void **state)
{
	enum { ORIGINS = KITH_INBOX_MAX / KITH_QUERIES_OPEN_MAX, LAST = ORIGINS + 1 };
	const struct kith_query_result empty = {.outcome = KITH_OUTCOME_EMPTY};
	struct cluster *c = story_joined(LAST + 1, 6);
	struct kith_node *n = cluster_node(c, 0);
	struct kith_broadcast q;

	(void)state;
	for (uint32_t origin = 1; origin <= ORIGINS; origin++) {
		for (uint32_t seq = 1; seq <= KITH_QUERIES_OPEN_MAX + 1; seq++)
			receive_query(c, origin, seq);
		assert_int_equal(n->stats.drops.record_quota, origin);
	}
	assert_int_equal(n->limited[KITH_LIMITED_EVENT_RATE],
			 KITH_INBOX_MAX - KITH_BROADCAST_REPLIES_BURST);
	receive_query(c, LAST, 1);
	assert_false(kith_node_query_next(n, KITH_INBOX_MAX, &q));

	/* An answered query makes room for the repeat, and does not run again itself. */
	assert_int_equal(kith_node_query_answer(n, cluster_clock(c, 0), 2, &empty), 0);
	receive_query(c, LAST, 1);
	assert_true(kith_node_query_next(n, KITH_INBOX_MAX, &q));
	assert_string_equal(q.certificate->name, c->nodes[LAST].name);
	assert_int_equal(kith_node_query_answer(n, cluster_clock(c, 0), 2, &empty), KITH_ENOTFOUND);
	assert_int_equal(kith_node_query_answer(n, cluster_clock(c, 0), 1, &empty), 0);
	receive_query(c, 1, 2);
	assert_false(kith_node_query_next(n, KITH_INBOX_MAX + 1, &q));
	cluster_free(&c);
}

/* Host 0 asks host 1, whose program reads queries and must not see this one. */
static struct kith_query_result ask_built_in(struct cluster *c, const char *name)
{
	const struct kith_query query = {.content.name = {(const uint8_t *)name, strlen(name)},
					 .targets = &c->nodes[1].mid,
					 .target_count = 1,
					 .timeout_ms = 1000};
	struct kith_node *n = cluster_node(c, 0);
	struct kith_query_result r;
	uint32_t token;

	assert_int_equal(kith_node_query(n, cluster_clock(c, 0), &query, &token), 0);
	process_tick(&c->nodes[0]);
	cluster_run(c, 50 * MS);
	assert_int_equal(answer_all(c, 1), 0);
	assert_true(kith_node_query_result_next(n, token, &r));
	assert_int_equal(r.outcome, KITH_OUTCOME_ACK);
	assert_true(kith_node_query_result_next(n, token, &r));
	return r;
}

static void the_node_answers_built_in_queries_itself(void **state)
{
	struct cluster *c = story_new(2, 7);
	struct kith_query_result r;
	struct kith_config cfg;

	(void)state;
	cluster_start(c, 0);
	cluster_config(c, 1, &cfg);
	memset(cfg.cluster_keys[cfg.cluster_key_count++], 7, KITH_KEY_LEN);
	assert_int_equal(cluster_start_with(c, 1, &cfg), 0);
	cluster_join(c, 1, 0);
	cluster_wait_all_see_all(c, 5 * S);
	assert_int_equal(ask_built_in(c, KITH_QUERY_PING).outcome, KITH_OUTCOME_EMPTY);
	r = ask_built_in(c, KITH_QUERY_KEYS);
	assert_int_equal(r.outcome, KITH_OUTCOME_ANSWERED);
	assert_int_equal(r.payload.len, 2 * KITH_KEY_ID_LEN);
	assert_memory_equal(r.payload.p, cluster_node(c, 0)->gates[0].id, KITH_KEY_ID_LEN);
	assert_memory_equal(r.payload.p + KITH_KEY_ID_LEN, cluster_node(c, 1)->gates[1].id,
			    KITH_KEY_ID_LEN);
	cluster_free(&c);
}

static void only_an_inquiry_needs_no_right(void **state)
{
	struct cluster *c = story_joined(HOSTS, 8);
	struct kith_node *n = cluster_node(c, 1);
	const struct kith_query inquiry = {
		.content.name = {(const uint8_t *)KITH_QUERY_ADMITTED, strlen(KITH_QUERY_ADMITTED)},
		.targets = &c->nodes[1].mid,
		.target_count = 1,
		.timeout_ms = 1000};
	struct kith_broadcast q;
	uint32_t token;

	(void)state;
	assert_int_equal(ask(c, 2, 1000, &token), 0); /* it arrives after the right has ended */
	cluster_node(c, 0)->own->certificate->c.rights = 0;
	kith_peer_find(n, &c->nodes[0].mid)->certificate->c.rights = 0;
	assert_int_equal(ask(c, 2, 1000, &token), KITH_ERIGHT);
	assert_int_equal(ask_built_in(c, KITH_QUERY_ADMITTED).outcome, KITH_OUTCOME_EMPTY);
	kith_node_query_admitted(n);
	assert_int_equal(kith_node_query(cluster_node(c, 0), cluster_clock(c, 0), &inquiry, &token),
			 0);
	process_tick(&c->nodes[0]);
	cluster_run(c, 50 * MS);
	assert_true(kith_node_query_next(n, 0, &q));
	assert_int_equal(q.content.name.len, inquiry.content.name.len);
	assert_int_equal(n->stats.drops.record_quota, 0);
	kith_core_enter(n, cluster_clock(c, 1));
	for (int repeat = 0; repeat <= 2 * KITH_QUERIES_BURST; repeat++)
		kith_inbox_query_in(
			n, kith_peer_find(n, &q.origin),
			&(struct kith_envelope){.seq = token, .content = inquiry.content});
	assert_true(n->stats.drops.record_quota > 0);
	cluster_free(&c);
}

static void tracing_can_be_switched_at_run_time(void **state)
{
	struct cluster *c = story_joined(2, 5);

	(void)state;
	for (int on = 0; on <= 1; on++) {
		const uint64_t before = c->line_count;

		kith_node_trace(cluster_node(c, 0), on);
		kith_node_trace(cluster_node(c, 1), on);
		cluster_run(c, 3 * S);
		assert_int_equal(c->line_count > before, on);
	}
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_host_that_reads_no_queries_answers_empty),
		cmocka_unit_test(it_ends_early_or_at_its_timeout),
		cmocka_unit_test(it_runs_once_despite_loss_and_a_cut_link),
		cmocka_unit_test(a_relay_cannot_replay_or_redirect_it),
		cmocka_unit_test(a_session_does_not_replace_the_signature),
		cmocka_unit_test(open_queries_are_bounded),
		cmocka_unit_test(the_inbox_and_its_replies_are_bounded),
		cmocka_unit_test(the_node_answers_built_in_queries_itself),
		cmocka_unit_test(only_an_inquiry_needs_no_right),
		cmocka_unit_test(tracing_can_be_switched_at_run_time),
	};

	return story_run(tests);
}
