/* SPDX-License-Identifier: ISC */
/* Tables that no other test fills, filled as members with good keys can; tests/FOES.md lists them all. */
#include "core/detector/relay.h"
#include "core/members/tomb.h"
#include "core/runtime/out.h"
#include "core/transport/gossip.h"
#include "core/transport/stream.h"
#include "unit/core/core_fix.h"

#include "base/cur.h"
#include <stdlib.h>

/* Who joins and leaves again and again under new names fills them; the one that counts the shortest goes,
 * so none that still keeps out a record. */
static void the_tomb_that_expires_first_makes_room(void **state)
{
	struct kith_mid mid = {{0}};
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	for (i = 0; i < KITH_TOMBS_MAX; i++) {
		kith_put_u32(mid.b, i);
		kith_tomb_bury(f.n, &mid, 1, 1, FIX_UNIX_S + 1000 + (i + 5) % KITH_TOMBS_MAX);
	}
	assert_int_equal(f.n->stats.drops.table_full, 0);
	memset(mid.b, 0xff, sizeof(mid.b));
	kith_tomb_bury(f.n, &mid, 1, 1, FIX_UNIX_S + FIX_LIFE_S);
	assert_int_equal(f.n->tombs->count, KITH_TOMBS_MAX);
	assert_int_equal(f.n->stats.drops.table_full, 1);
	assert_true(kith_tomb_covers(f.n, &mid, 1, 1));
	memset(mid.b, 0, sizeof(mid.b));
	assert_true(kith_tomb_covers(f.n, &mid, 1, 1));
	kith_put_u32(mid.b, KITH_TOMBS_MAX - 5);
	assert_false(kith_tomb_covers(f.n, &mid, 1, 1));
	fix_end(&f);
}

/* Each member has a rate, so it takes several; a second later there is room again. */
static void relays_above_the_table_are_not_carried(void **state)
{
	enum { MEMBERS = 8, EACH = KITH_RELAYS_MAX / MEMBERS };
	static const uint8_t blob[64];
	struct person people[MEMBERS + 1], *target = &people[MEMBERS];
	struct kith_msg ask = {.kind = KITH_MSG_RELAY, .blob = {blob, sizeof(blob)}};
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	f.n->disabled = KITH_FEATURE_BUDGET; /* it would stop before the table is full */
	for (i = 0; i <= MEMBERS; i++) {
		person_joins(&f, &people[i], i + 1);
		person_pair(&f, &people[i]);
	}
	ask.mid = target->id.mid.b;
	for (i = 0; i < KITH_RELAYS_MAX; i++) {
		ask.n = i + 1;
		person_say(&f, &people[i / EACH], &ask);
	}
	assert_int_equal(f.n->stats.relays, KITH_RELAYS_MAX);
	ask.n++;
	person_say(&f, &people[0], &ask);
	assert_int_equal(f.n->stats.relays, KITH_RELAYS_MAX);
	assert_int_equal(f.n->stats.drops.rate, 1);
	fix_run(&f, 2 * KITH_RELAY_KEPT);
	person_say(&f, &people[0], &ask);
	assert_int_equal(f.n->stats.relays, KITH_RELAYS_MAX + 1);
	f.n->disabled = 0;
	kith_budget_spend(f.n, NULL, KITH_TRAFFIC_RELAY, 20000);
	ask.n++;
	person_say(&f, &people[0], &ask); /* the table has room, and the budget has none */
	assert_int_equal(f.n->stats.relays, KITH_RELAYS_MAX + 1);
	fix_check(&f);
	fix_end(&f);
}

/* What was told most often makes room, so what is new is told whatever a member floods us with. */
static void the_gossip_queue_has_room_for_news(void **state)
{
	struct kith_fact *record;
	uint32_t *rumors, i, news = 0;
	struct kith_peer *p;
	struct person a;
	struct fix f;

	(void)state;
	fix_setup(&f);
	p = person_joins(&f, &a, 1);
	record = &p->record->fact;
	rumors = calloc(KITH_GOSSIP_MAX, sizeof(*rumors));
	assert_non_null(rumors);
	for (i = 0; i < KITH_GOSSIP_MAX; i++)
		kith_gossip_put(f.n, &rumors[i], record, KITH_LANE_RECORD);
	assert_int_equal(f.n->gossip->count, KITH_GOSSIP_MAX);
	assert_true(f.n->stats.gossip_full > 0); /* its own and ours were there before */
	kith_gossip_put(f.n, &news, record, KITH_LANE_URGENT);
	assert_int_equal(f.n->gossip->count, KITH_GOSSIP_MAX);
	assert_non_null(kith_rumor_of(f.n, news, record));
	kith_rumor_drop(f.n, &news, record);
	for (i = 0; i < KITH_GOSSIP_MAX; i++)
		kith_rumor_drop(f.n, &rumors[i], record);
	free(rumors);
	fix_end(&f);
}

static void one_source_has_64_unproven_streams(void **state)
{
	struct kith_addr from = {.ip = {10, 9, 9, 9}, .port = 1, .family = 4};
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	for (i = 0; i < KITH_STREAMS_PER_SOURCE; i++)
		kith_node_stream(f.n, f.now, 100 + 2 * i, KITH_STREAM_ACCEPTED, &from);
	assert_int_equal(f.n->streams->unproven, KITH_STREAMS_PER_SOURCE);
	kith_node_stream(f.n, f.now, 4000, KITH_STREAM_ACCEPTED, &from);
	assert_int_equal(f.n->streams->unproven, KITH_STREAMS_PER_SOURCE);
	assert_int_equal(f.n->stats.drops.stream_rate, 1);
	from.ip[3]++;
	kith_node_stream(f.n, f.now, 4002, KITH_STREAM_ACCEPTED, &from);
	assert_int_equal(f.n->streams->unproven, KITH_STREAMS_PER_SOURCE + 1);
	fix_end(&f);
}

/* Those of the last eight seconds at the highest rate there is. */
static void so_many_first_messages_are_remembered(void **state)
{
	const struct kith_addr from = {.ip = {10, 9, 9, 9}, .port = 1, .family = 4};
	uint8_t m1[KITH_M1_LEN];
	struct kith_handshake hs;
	struct person a;
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	for (i = 0; i <= KITH_M1_KEPT + 1; i++) {
		if (i <= KITH_M1_KEPT)
			kith_hs_start(&hs, &f.cid, &f.gate, &f.secret, a.session.siv_key, m1);
		kith_node_stream(f.n, f.now, 100 + 2 * i, KITH_STREAM_ACCEPTED, &from);
		kith_node_stream_data(f.n, f.now, 100 + 2 * i, m1, sizeof(m1));
		kith_node_stream(f.n, f.now, 100 + 2 * i, KITH_STREAM_CLOSED, NULL);
		fix_forget(&f);
	}
	assert_int_equal(f.n->streams->m1_at, KITH_M1_KEPT + 1); /* the last came twice, and counted once */
	assert_true(f.n->streams->m1_room <= 2 * KITH_M1_KEPT);
	fix_end(&f);
}

/* Somebody has the cluster's key: what is above the rate of one source takes nothing from the others. */
static void one_source_leaves_room_for_others(void **state)
{
	const struct kith_addr loud = {.ip = {10, 9, 9, 9}, .port = 1, .family = 4};
	const struct kith_addr other = {.ip = {10, 9, 9, 8}, .port = 1, .family = 4};
	uint8_t intro[KITH_DATAGRAM_MAX];
	struct person a;
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	for (i = 0; i < 2000; i++) {
		a.seq++;
		person_intro(&f, &a, 0, NULL, intro);
		kith_node_datagram(f.n, f.now, &loud, intro, sizeof(intro));
		fix_forget(&f);
	}
	assert_int_equal(f.n->stats.intros_received, 400);
	assert_int_equal(f.n->stats.drops.rate, 1600);
	kith_node_datagram(f.n, f.now, &other, intro, sizeof(intro));
	assert_int_equal(f.n->stats.intros_received, 401);
	fix_end(&f);
}

/* Nobody needs a key to send a recorded packet again, in the name of any source. */
static void repeated_introductions_leave_room_for_newcomers(void **state)
{
	struct kith_addr from = {.ip = {10, 9}, .port = 1, .family = 4};
	uint8_t intro[KITH_DATAGRAM_MAX];
	struct person a, newcomer;
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	person_intro(&f, &a, 0, NULL, intro);
	for (i = 0; i < 2000; i++) {
		kith_put_u16(from.ip + 2, (uint16_t)i);
		kith_node_datagram(f.n, f.now, &from, intro, sizeof(intro));
		fix_forget(&f);
	}
	person_init(&f, &newcomer, 2);
	person_intro(&f, &newcomer, 0, NULL, intro);
	kith_node_datagram(f.n, f.now, &newcomer.addr, intro, sizeof(intro));
	assert_non_null(person_peer(&f, &newcomer));
	fix_end(&f);
}

/* The host does not collect: datagrams are lost, as they are on any network, and events are not. */
static void what_the_host_leaves_is_bounded(void **state)
{
	struct kith_event e = {.kind = KITH_EVENT_DUPLICATE};
	uint8_t bytes[KITH_DATAGRAM_MAX] = {0};
	struct fix f;
	uint32_t i;

	(void)state;
	fix_setup(&f);
	fix_forget(&f);
	for (i = 0; i < KITH_OUT_MAX / KITH_DATAGRAM_MAX + 100; i++)
		kith_out_datagram(f.n, &f.config.addrs[0], bytes, sizeof(bytes));
	assert_true(f.n->stats.out_dropped >= 100);
	assert_true(f.n->out.room <= 2 * KITH_OUT_MAX);
	kith_out_event(f.n, &e);
	fix_collect(&f);
	assert_int_equal(fix_events(&f, KITH_EVENT_DUPLICATE), 1);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_tomb_that_expires_first_makes_room),
		cmocka_unit_test(relays_above_the_table_are_not_carried),
		cmocka_unit_test(the_gossip_queue_has_room_for_news),
		cmocka_unit_test(one_source_has_64_unproven_streams),
		cmocka_unit_test(so_many_first_messages_are_remembered),
		cmocka_unit_test(one_source_leaves_room_for_others),
		cmocka_unit_test(repeated_introductions_leave_room_for_newcomers),
		cmocka_unit_test(what_the_host_leaves_is_bounded),
	};

	return cmocka_run_group_tests_name("core/limits", tests, NULL, NULL);
}
