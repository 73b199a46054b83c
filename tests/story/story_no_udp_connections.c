/* SPDX-License-Identifier: ISC */
/* The connections of members without UDP: strangers, stalls, restarts, loss and their limits. */
#include "story/no_udp.h"

#include "sim/world/process.h"
#include "wire/framing.h"
#include <string.h>

enum { HUB, LAPTOP };

static struct cluster *with_one_hub(void)
{
	struct cluster *c = hotel_new(1, 0, 1);

	block_udp(c, LAPTOP);
	return hotel_settle(c);
}

/* --- strangers ------------------------------------------------------------------------------- */

static void connect_and_send(struct cluster *c, struct cluster_stranger *s, const uint8_t *bytes,
			     size_t len)
{
	cluster_stranger_connect(s, HUB);
	cluster_run(c, AT_ONCE);
	assert_true(s->connected);
	cluster_stranger_send(s, bytes, len);
	cluster_run(c, AT_ONCE);
}

static void a_stranger_gets_no_byte_and_three_seconds(void)
{
	struct cluster *c = with_one_hub();
	struct cluster_stranger *s = cluster_stranger(c);
	uint8_t junk[KITH_DATAGRAM_MAX] = {KITH_TYPE_DATA}, frame[KITH_FRAMING_MAX_BYTES];
	const size_t len = kith_framing_write(frame, (struct kith_bytes){junk, sizeof(junk)});

	connect_and_send(c, s, frame, len);
	cluster_run(c, 2 * S);
	cluster_stranger_send(s, frame, len);
	assert_false(s->closed);
	cluster_run(c, S);
	assert_true(s->closed);
	frame[1] = UINT8_MAX;
	connect_and_send(c, s, frame, len);
	assert_true(s->closed);
	assert_int_equal(s->stream_bytes + s->bytes, 0);
	cluster_free(&c);
}

static void a_replayed_connection_gets_no_byte(void)
{
	struct cluster *c = hotel_settle(hotel_new(1, 0, 1));
	struct cluster_stranger *s = cluster_stranger(c);
	uint8_t replay[8 * KITH_FRAMING_MAX_BYTES];
	size_t len = 0;

	cluster_record(c, true);
	block_udp(c, LAPTOP);
	wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_TCP, 5 * S);
	cluster_run(c, AT_ONCE);
	for (const struct cluster_packet *p = c->packets; p < c->packets + c->packet_count; p++)
		if (p->sent.stream && p->sent.host == LAPTOP && p->bytes[0] == KITH_FRAMING_TYPE &&
		    len + p->sent.len <= sizeof(replay)) {
			memcpy(replay + len, p->bytes, p->sent.len);
			len += p->sent.len;
		}
	assert_true(len > KITH_FRAMING_MAX_BYTES);
	connect_and_send(c, s, replay, len);
	cluster_run(c, 3 * S);
	assert_true(s->closed);
	assert_int_equal(s->stream_bytes + s->bytes, 0);
	assert_int_equal(connections_of(c, HUB), 1);
	cluster_free(&c);
}

/* Passes bytes to the hub on a stream that the network lacks, and drops what the hub sends there.
 * Returns how many bytes that was. */
static size_t feed_hub(struct cluster *c, uint64_t id, const uint8_t *bytes, size_t len)
{
	const struct kith_addr from = {.family = 4, .port = 999, .ip = {198, 51, (uint8_t)id, 1}};
	struct kith_node *hub = cluster_node(c, HUB);
	const kith_us now = cluster_clock(c, HUB);
	struct kith_out out;
	size_t written = 0;

	kith_node_stream(hub, now, id, KITH_STREAM_ACCEPTED, &from);
	kith_node_stream_data(hub, now, id, bytes, len);
	while (kith_node_next(hub, &out))
		written += out.kind == KITH_OUT_STREAM_DATA ? out.len : 0;
	return written;
}

/* Writes a fresh ping of the member as a frame, and returns its length. */
static size_t frame_ping(struct cluster *c, uint32_t member, uint8_t *frame)
{
	struct kith_port_ping ping;

	assert_int_equal(kith_node_port_ping(cluster_node(c, member), cluster_clock(c, member),
					     &c->nodes[HUB].mid, KITH_PORT_GOSSIP, &ping),
			 0);
	return kith_framing_write(frame, (struct kith_bytes){ping.data, ping.len});
}

enum { FIRST_ID = 1000000 };

static void an_old_datagram_proves_no_connection(void)
{
	struct cluster *c = with_one_hub();
	uint8_t frame[KITH_FRAMING_MAX_BYTES];
	const size_t len = frame_ping(c, LAPTOP, frame);

	cluster_run(c, 2 * S);
	assert_int_equal(feed_hub(c, FIRST_ID, frame, len), 0);
	assert_int_equal(connections_of(c, HUB), 1);
	cluster_free(&c);
}

static void strangers_keep_no_member_out(void)
{
	struct cluster *c = with_one_hub();
	uint8_t frame[KITH_FRAMING_MAX_BYTES] = {KITH_FRAMING_TYPE};
	uint64_t id = FIRST_ID;

	for (int i = 0; i < 2 * KITH_FALLBACK_MAX; i++)
		assert_int_equal(feed_hub(c, id += 2, frame, 1), 0);
	assert_int_equal(cluster_node(c, HUB)->streams->unproven, KITH_STREAMS_UNPROVEN_MAX);
	assert_true(feed_hub(c, id + 2, frame, frame_ping(c, LAPTOP, frame)) > 0);
	assert_int_equal(connections_of(c, HUB), 2);
	cluster_free(&c);
}

/* --- limits ---------------------------------------------------------------------------------- */

static void a_member_has_four_connections_at_most(void)
{
	struct cluster *c = with_one_hub();
	uint8_t frame[KITH_FRAMING_MAX_BYTES];

	for (uint64_t id = FIRST_ID; id < FIRST_ID + 20; id += 2)
		assert_true(feed_hub(c, id, frame, frame_ping(c, LAPTOP, frame)) > 0);
	assert_int_equal(connections_of(c, HUB), KITH_FALLBACK_PER_MEMBER);
	cluster_free(&c);
}

static void a_full_hub_answers_no_further_connection(void)
{
	struct cluster *c = with_one_hub();
	uint8_t frame[KITH_FRAMING_MAX_BYTES];

	cluster_node(c, HUB)->fallback->accepted_count = KITH_FALLBACK_MAX;
	assert_int_equal(feed_hub(c, FIRST_ID, frame, frame_ping(c, LAPTOP, frame)), 0);
	assert_int_equal(connections_of(c, HUB), KITH_FALLBACK_MAX);
	cluster_free(&c);
}

static void a_connection_carries_only_its_member(void)
{
	struct cluster *c = hotel_settle(hotel_new(1, 0, 2));
	uint8_t frames[2 * KITH_FRAMING_MAX_BYTES];
	size_t len = frame_ping(c, LAPTOP, frames);

	len += frame_ping(c, LAPTOP + 1, frames + len);
	assert_true(feed_hub(c, FIRST_ID, frames, len) > 0);
	assert_int_equal(fallback_of(c, HUB, LAPTOP), KITH_FALLBACK_TCP);
	assert_int_equal(fallback_of(c, HUB, LAPTOP + 1), KITH_FALLBACK_NONE);
	cluster_free(&c);
}

static void a_connection_that_takes_nothing_drops_the_excess(void)
{
	struct cluster *c = with_one_hub();
	struct kith_node *hub = cluster_node(c, HUB);
	struct kith_out out;
	size_t written = 0;

	kith_core_enter(hub, cluster_clock(c, HUB));
	for (int i = 0; i < 1000; i++)
		kith_packet_send_ping(hub, mesh_peer(c, HUB, LAPTOP));
	while (kith_node_next(hub, &out)) {
		assert_int_equal(out.kind, KITH_OUT_STREAM_DATA);
		written += out.len;
	}
	assert_in_range(written, KITH_FALLBACK_AHEAD_BYTES / 2, KITH_FALLBACK_AHEAD_BYTES);
	cluster_free(&c);
}

/* --- connections that end -------------------------------------------------------------------- */

static void the_hub_closes_an_idle_connection(void)
{
	struct cluster *c = with_one_hub();

	cluster_pause(c, LAPTOP);
	cluster_run(c, 55 * S);
	assert_int_equal(connections_of(c, HUB), 1);
	cluster_run(c, 6 * S);
	assert_int_equal(connections_of(c, HUB), 0);
	cluster_resume(c, LAPTOP);
	cluster_wait_all_see_all(c, 5 * S);
	cluster_free(&c);
}

static bool has_two_connections(struct cluster *c, void *)
{
	return connections_of(c, HUB) == 2;
}

static void a_silent_connection_is_replaced(void)
{
	struct cluster *c = with_one_hub();

	story_others_stay_alive(c, CLUSTER_ANY);
	cluster_run(c, 300 * S);
	nettcp_break(&c->net, LAPTOP);
	cluster_wait(c, NETTCP_STUCK - 500 * MS, has_two_connections, NULL,
		     "the laptop has dialled");
	cluster_run(c, 30 * S);
	cluster_free(&c);
}

static void it_finds_its_only_hub_after_a_crash(void)
{
	struct cluster *c = with_one_hub();

	cluster_forbid(c, HUB, LAPTOP, KITH_STATUS_FAILED);
	for (kith_us down_us = 0; down_us < 700 * S; down_us = 3 * down_us + S) {
		cluster_run(c, 300 * S);
		cluster_keep(c, HUB);
		cluster_crash(c, HUB);
		cluster_run(c, down_us);
		start(c, HUB);
		wait_fallback(c, HUB, LAPTOP, KITH_FALLBACK_TCP, 10 * S);
	}
	cluster_free(&c);
}

static void it_finds_a_second_hub_after_a_crash(void)
{
	struct cluster *c = hotel_new(2, 0, 1);

	block_udp(c, 2);
	cluster_crash(hotel_settle(c), HUB);
	wait_fallback(c, 2, HUB, KITH_FALLBACK_NONE, AT_ONCE);
	cluster_run(c, 400 * S);
	start(c, HUB);
	wait_fallback(c, HUB, 2, KITH_FALLBACK_TCP, 2 * S);
	cluster_free(&c);
}

static void it_finds_a_second_hub_after_a_cut(void)
{
	struct cluster *c = hotel_new(2, 0, 1);

	block_udp(c, 2);
	cluster_cut(hotel_settle(c), HUB, 2);
	cluster_run(c, 400 * S);
	assert_int_equal(fallback_of(c, HUB, 2), KITH_FALLBACK_NONE);
	cluster_mend(c, HUB, 2);
	wait_fallback(c, HUB, 2, KITH_FALLBACK_TCP, 25 * S); /* KITH_DIAL_MAX and a test */
	cluster_free(&c);
}

static void an_outage_of_the_hubs_ends_on_udp(void)
{
	for (kith_us down_us = 15 * S; down_us < 21 * S; down_us += 200 * MS) {
		struct cluster *c = hotel_settle(hotel_new(1, 0, 1));
		uint32_t samples = 0;

		cluster_cut_off(c, HUB);
		cluster_run(c, down_us);
		cluster_reconnect(c, HUB);
		for (int i = 0; i < 100; i++) {
			cluster_run(c, 50 * MS);
			samples += connections_of(c, HUB);
		}
		assert_in_range(samples, 0, 25); /* a connection may last until the next test */
		cluster_free(&c);
	}
}

/* --- loss ------------------------------------------------------------------------------------ */

enum { BRANCHES = 20, QUERIES = 40 };

/* Returns the answers that the hub has got from the odd branches within three seconds. */
static uint32_t query_all(struct cluster *c)
{
	const struct kith_query_result answer = {.outcome = KITH_OUTCOME_FAILED};
	struct kith_mid targets[BRANCHES];
	const struct kith_query query = {.content.name = {(const uint8_t *)"q", 1},
					 .targets = targets,
					 .target_count = BRANCHES,
					 .timeout_ms = 3000};
	struct kith_query_result r;
	struct kith_broadcast q;
	uint32_t token, answers = 0;

	for (uint32_t i = 0; i < BRANCHES; i++)
		targets[i] = c->nodes[i + 1].mid;
	assert_int_equal(
		kith_node_query(cluster_node(c, HUB), cluster_clock(c, HUB), &query, &token), 0);
	for (kith_us t = 0; t < 4 * S; t += ONE_WAY) {
		for (uint32_t i = 0; i < c->count; i++) {
			while (kith_node_query_next(cluster_node(c, i), 0, &q))
				assert_int_equal(kith_node_query_answer(cluster_node(c, i),
									cluster_clock(c, i),
									q.index, &answer),
						 0);
			process_tick(&c->nodes[i]);
		}
		cluster_run(c, ONE_WAY);
		while (kith_node_query_result_next(cluster_node(c, HUB), token, &r))
			answers += r.outcome == KITH_OUTCOME_FAILED && r.target % 2 == 0;
	}
	return answers;
}

static void delays_of_tcp_do_not_slow_the_queries_of_others(void)
{
	const struct weather *calm = weather;
	uint32_t answers[2] = {};

	weather = &weathers[2];
	for (int has_tcp = 0; has_tcp < 2; has_tcp++) {
		struct cluster *c = hotel_new(1, 0, BRANCHES);

		for (uint32_t i = 2; has_tcp && i <= BRANCHES; i += 2)
			block_udp(c, i);
		hotel_settle(c);
		for (int i = 0; i < QUERIES; i++)
			answers[has_tcp] += query_all(c);
		cluster_free(&c);
	}
	weather = calm;
	assert_in_range(answers[1], answers[0] - answers[0] / 100, QUERIES * BRANCHES / 2);
}

/* A long round trip of the path would lengthen the timeouts for all members. */
static void retransmissions_do_not_count_for_the_path(void)
{
	const struct weather *calm = weather;
	const struct kith_rtts *path;
	struct cluster *c;
	uint32_t samples;

	weather = &weathers[2];
	c = with_one_hub();
	path = &cluster_node(c, HUB)->zones->list[0].rtts;
	samples = path->samples;
	story_others_stay_alive(c, CLUSTER_ANY);
	cluster_run(c, 600 * S);
	/* Each probe that outlasts its timeout costs the laptop a handshake. */
	assert_in_range(CLUSTER_TOTAL(c, streams_opened), 1, 60);
	assert_int_equal(path->samples, samples);
	assert_int_equal(path->slow_answers, 0);
	weather = calm;
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CALM_SCENE(a_stranger_gets_no_byte_and_three_seconds),
		CALM_SCENE(a_replayed_connection_gets_no_byte),
		CALM_SCENE(an_old_datagram_proves_no_connection),
		CALM_SCENE(strangers_keep_no_member_out),
		CALM_SCENE(a_member_has_four_connections_at_most),
		CALM_SCENE(a_full_hub_answers_no_further_connection),
		CALM_SCENE(a_connection_carries_only_its_member),
		CALM_SCENE(a_connection_that_takes_nothing_drops_the_excess),
		CALM_SCENE(the_hub_closes_an_idle_connection),
		CALM_SCENE(a_silent_connection_is_replaced),
		CALM_SCENE(it_finds_its_only_hub_after_a_crash),
		CALM_SCENE(it_finds_a_second_hub_after_a_crash),
		CALM_SCENE(it_finds_a_second_hub_after_a_cut),
		CALM_SCENE(an_outage_of_the_hubs_ends_on_udp),
		CALM_SCENE(delays_of_tcp_do_not_slow_the_queries_of_others),
		CALM_SCENE(retransmissions_do_not_count_for_the_path),
	};

	return story_run(tests);
}
