/* SPDX-License-Identifier: ISC */
/* kithd's batches, applied by libkith-client, must give the answers of the plain calls. */
#include "api/state/feed.h"
#include "base/bytes.h"
#include "base/rng.h"
#include "client/topic.h"
#include "directory/grade.h"
#include "directory/pause.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { HOSTS = 9 };

static struct rpc_world w;
static struct kith_rpc_conn *watcher, *plain;
static struct kith_topics topics;
static struct kith_reply reply;
static unsigned rows_sent, rtts_sent, snapshots;
static void (*between_calls)(void);

static bool take(struct kith_rpc_conn *c)
{
	for (int part = 0; part < 2; part++) { /* the header, then the body */
		const uint8_t *p;
		size_t used, len = kith_rpc_output(c, &p);

		if (len == 0)
			return false;
		kith_reply_fini(&reply);
		assert_int_equal(kith_reply_feed(&reply, p, len, &used), 1);
		kith_rpc_consume(c, w.t, used);
	}
	return true;
}

/* Asks only when kithd says so, and therefore also notices a missing push. */
static void follow(void)
{
	while (take(watcher)) {
		struct kith_value_walk walk =
			kith_value_walk(kith_value_get(reply.root, "batches"));
		struct kith_value batch;

		assert_true(kith_reply_bool(reply.root, "ok", false));
		while (kith_value_next(&walk, &batch)) {
			rows_sent += kith_value_count(kith_value_get(batch, "services")) +
				     kith_value_count(kith_value_get(batch, "members"));
			rtts_sent += kith_value_count(kith_value_get(batch, "rtts_us"));
			snapshots += kith_reply_bool(batch, "snapshot", false);
			assert_int_equal(kith_topics_apply(&topics, batch), 0);
		}
		if (kith_reply_bool(reply.root, "current", false))
			continue;
		if (between_calls != NULL)
			between_calls();
		rpc_ask(&w, watcher, "kith.watch", 1, "{}");
	}
}

static struct kith_topic *watch(enum kith_topic_kind kind, const char *name, const char *filter)
{
	struct kith_topic *t =
		kith_topic_get(&topics, (struct kith_topic_key){kind, name, filter, false});
	char body[200];

	t->source = KITH_SOURCE_WATCH;
	snprintf(body, sizeof(body), "{'set':[{'id':%d,'kind':'%s','name':'%s','filter':'%s'}]}",
		 (int)t->id, kith_topic_is_members(t) ? "members" : "services", name, filter);
	rpc_ask(&w, watcher, "kith.watch", 1, body);
	follow();
	return t;
}

static void settle(void)
{
	for (uint32_t i = 0; i < w.node->service_count; i++) {
		const struct kith_member *m = &w.node->members[i];
		struct kith_service *s = &w.node->services[i];

		s->status = m->status;
		s->silent = m->silent;
		s->quarantined = m->quarantined;
		s->unreachable = i < HOSTS && (w.node->relayed >> i & 1) != 0;
	}
	w.node->view.changes++;
	kith_directory_expire(&w.directory);
	rpc_world_run(&w, KITH_MS);
	while (kith_rpc_ready(w.server) != NULL)
		;
}

static void add_hosts(uint32_t count)
{
	for (char name[16]; w.node->count < count;) {
		snprintf(name, sizeof(name), "n%u", w.node->count * 7 % 4096);
		fake_node_add(w.node, name, KITH_STATUS_ALIVE, w.t.now)->zone =
			w.node->count % 2 ? "a" : "b";
	}
}

static int set_up(void **state)
{
	(void)state;
	rpc_world_init(&w, NULL, NULL);
	add_hosts(HOSTS);
	for (int i = 0; i < HOSTS; i++)
		fake_node_offer(w.node, &w.node->members[i], "web", 80);
	watcher = rpc_connect(&w, KITH_RPC_UNIX);
	plain = rpc_connect(&w, KITH_RPC_UNIX);
	topics = (struct kith_topics){0};
	rows_sent = rtts_sent = snapshots = 0;
	between_calls = NULL;
	settle();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	kith_rpc_close(&watcher, w.t);
	assert_int_equal(w.app.feeds.row_count, 0);
	kith_topics_free(&topics);
	kith_reply_fini(&reply);
	rpc_world_fini(&w);
	return 0;
}

static struct kith_value_walk ask(const char *call, const char *body, const char *list,
				  size_t count)
{
	rpc_ask(&w, plain, call, 1, body);
	assert_true(take(plain) && kith_reply_bool(reply.root, "ok", false));
	assert_int_equal(kith_value_count(kith_value_get(reply.root, list)), count);
	return kith_value_walk(kith_value_get(reply.root, list));
}

static void compare_members(const struct kith_topic *t)
{
	const struct kith_client_member *m = t->copy->answer.members;
	struct kith_value_walk walk;
	struct kith_value item;
	char body[200];

	snprintf(body, sizeof(body), "{'filter':['%s']}", t->key.filter);
	for (walk = ask("kith.members", body, "members", t->copy->answer.count);
	     kith_value_next(&walk, &item); m++) {
		assert_string_equal(m->id, kith_reply_text(&reply, item, "id", ""));
		assert_string_equal(kith_client_status_name(m->status),
				    kith_reply_text(&reply, item, "state", ""));
	}
}

static void compare_services(const struct kith_topic *t)
{
	const struct kith_client_service *s = t->copy->answer.services, *picked[KITH_PICKED_MAX];
	const uint32_t count =
		kith_copy_pick(t->copy, kith_rendezvous_key(kith_bytes_of("k")), 16, picked);
	size_t downloaded = 0; /* the candidates of a client that has no watch */
	struct kith_value_walk walk;
	struct kith_value item;
	char body[200];

	snprintf(body, sizeof(body), "{'name':'%s','filter':['%s'],'all':false}", t->key.name,
		 t->key.filter);
	for (walk = ask("kith.services", body, "services", t->copy->answer.count);
	     kith_value_next(&walk, &item); s++) {
		assert_string_equal(s->node, kith_reply_text(&reply, item, "node", ""));
		assert_int_equal(s->weight, kith_reply_uint(item, "weight", 0));
		downloaded += kith_reply_bool(item, "steady", true);
	}
	for (walk = kith_value_walk(kith_value_get(reply.root, "silent"));
	     kith_value_next(&walk, &item);)
		downloaded += kith_reply_bool(item, "steady", true);
	downloaded += kith_value_count(kith_value_get(reply.root, "quarantined"));
	assert_int_equal(downloaded, t->copy->candidate_count);
	if (strcmp(t->key.name, "web") != 0)
		return;
	snprintf(body, sizeof(body), "{'name':'web','filter':['%s'],'key':'k','count':16}",
		 t->key.filter);
	walk = ask("kith.pick", body, "picked", count);
	for (uint32_t i = 0; kith_value_next(&walk, &item); i++)
		assert_string_equal(picked[i]->node, kith_reply_text(&reply, item, "node", ""));
}

/* The directory's counters must agree with a walk of its instances. */
static void compare_counters(const struct kith_directory *d)
{
	uint32_t states[KITH_OFFER_STATE_COUNT] = {0}, names = 0;

	for (struct kith_offer_range range = {0}; kith_directory_next_name(d, &range); names++) {
		struct kith_counts walked = {0};

		for (uint32_t i = 0; i < range.count; i++) {
			const struct kith_offer *o = kith_range_offer(&range, i);

			assert_int_equal(kith_directory_offers(d, o->service.name).rank,
					 range.rank);
			walked.instances += !o->route.is_duplicate;
			walked.usable += kith_offer_is_usable(o);
			walked.warning += kith_offer_is_usable(o) &&
					  o->service.health == KITH_SERVICE_WARNING;
			states[kith_offer_state(o)] += !o->route.is_duplicate;
		}
		assert_int_equal(kith_range_counts(&range).instances, walked.instances);
		assert_int_equal(kith_range_counts(&range).usable, walked.usable);
		assert_int_equal(kith_range_counts(&range).warning, walked.warning);
	}
	assert_int_equal(names, d->name_count);
	assert_memory_equal(states, d->states, sizeof(states));
}

static void change(struct kith_rng *rng, bool is_exotic)
{
	static const char *const names[] = {"web", "web", "Web", "db"};
	static const char *const metas[] = {"", "", "\x81\xadkith-external\xa4true",
					    "\x81\xaekith-fail-open\xa4true"};
	const uint32_t host = kith_rng_below(rng, HOSTS), draw = kith_rng_below(rng, 4);
	struct kith_service *s = &w.node->services[host];
	struct kith_member *m = &w.node->members[host];
	char body[100];

	switch (kith_rng_below(rng, is_exotic ? 9 : 6)) {
	case 0:
		m->silent = draw < 2;
		break;
	case 1:
		m->quarantined = draw == 0;
		break;
	case 2:
		m->status = draw == 0 ? kith_rng_below(rng, KITH_STATUS_COUNT) : KITH_STATUS_ALIVE;
		break;
	case 3:
		s->health = draw % KITH_SERVICE_HEALTH_COUNT;
		s->weight = (uint16_t)kith_rng_below(rng, 4);
		break;
	case 4:
		w.node->service_count = HOSTS - draw;
		break;
	case 5:
		s->name = kith_bytes_of(names[draw]);
		break;
	case 6:
		s->meta = kith_bytes_of(metas[draw]);
		s->addrs = kith_bytes_of("\x91\xa3::1");
		break;
	default:
		snprintf(body, sizeof(body), "{'name':'web','instance':'%s','outcome':'%s'}",
			 m->name, draw == 0 ? "fail" : "reset");
		for (int i = 0; i < 5; i++) {
			rpc_ask(&w, plain, "kith.report", 1, body);
			assert_true(take(plain));
		}
	}
}

static void change_path_or_port(struct kith_rng *rng)
{
	const uint32_t host = kith_rng_below(rng, HOSTS);

	if (kith_rng_below(rng, 2) == 0)
		w.node->relayed ^= 1u << host & ~1u; /* the first member is this host */
	else
		w.node->services[host].port = kith_rng_below(rng, 4) == 0 ? 80 : 0;
}

static void compare_under_changes(bool is_partial)
{
	static const char *const filters[] = {"", "zone=b", "state!=suspect", "health=passing"};
	struct kith_rng rng;

	kith_rng_init(&rng, (const uint8_t[16]){1});
	for (int i = 0; i < 4; i++) {
		watch(KITH_TOPIC_SERVICES, "web", filters[i]);
		watch(KITH_TOPIC_SERVICES, "*", filters[i]);
		watch(KITH_TOPIC_SERVICES, "w*", filters[i]);
		if (i < 3)
			watch(KITH_TOPIC_MEMBERS, "", filters[i]);
	}
	for (int step = 0; step < 3000; step++) {
		kith_routing_set_classic(&w.directory, step > 2700);
		w.directory.sieves.span_min = step % 4 == 0 ? UINT32_MAX : 1;
		kith_alone_configure(&w.directory.alone,
				     step % 500 > 250 ? KITH_ALONE_KEEP : KITH_ALONE_EMPTY);
		if (step % 50 == 0)
			w.node->view.answered = w.t.now;
		change(&rng, step > 1500);
		if (is_partial)
			change_path_or_port(&rng);
		if (step % 100 > 80)
			w.node->members[kith_rng_below(&rng, HOSTS)].status = KITH_STATUS_FAILED;
		settle();
		compare_counters(&w.directory);
		if (kith_rng_below(&rng, 3) == 0)
			continue;
		follow();
		for (uint32_t i = 0; i < topics.count; i++)
			(kith_topic_is_members(topics.all[i]) ? compare_members
							      : compare_services)(topics.all[i]);
	}
	assert_int_equal(snapshots, topics.count);
}

static void copies_equal_the_plain_answers(void **state)
{
	(void)state;
	compare_under_changes(false);
}

static void copies_equal_the_plain_answers_in_a_partial_mesh(void **state)
{
	(void)state;
	compare_under_changes(true);
}

static void a_copy_picks_among_workers_without_a_path(void **state)
{
	const struct kith_topic *t = watch(KITH_TOPIC_SERVICES, "web", "");

	(void)state;
	for (int i = 0; i < HOSTS; i++)
		w.node->services[i].port = 0;
	w.node->relayed = ~1u;
	settle();
	follow();
	assert_int_equal(t->copy->answer.count, 1);
	assert_int_equal(t->copy->candidate_count, HOSTS);
	compare_services(t);
}

static void a_push_has_one_row_and_precedes_other_replies(void **state)
{
	(void)state;
	watch(KITH_TOPIC_SERVICES, "web", "");
	settle();
	assert_false(take(watcher));
	w.node->services[3].port++;
	w.node->view.service_changes++;
	rpc_ask(&w, plain, "kith.services", 1, "{}");
	assert_ptr_equal(kith_rpc_ready(w.server), watcher);
	follow();
	assert_int_equal(rows_sent, HOSTS + 1);
}

static void a_new_round_trip_costs_one_number_for_each_host(void **state)
{
	struct kith_member *far = &w.node->members[3];
	const struct kith_topic *t;
	unsigned moved = 0;

	(void)state;
	fake_node_offer(w.node, far, "db", 81);
	w.node->members[0].has_coordinate = far->has_coordinate = true;
	t = watch(KITH_TOPIC_SERVICES, "*", "");
	far->coordinate.height_us += 50000;
	rpc_world_run(&w, KITH_FEED_SCAN_S * KITH_SECOND);
	assert_false(take(watcher));
	for (int i = 0; i < 2; i++) {
		rpc_ask(&w, watcher, "kith.watch", 1, "{}");
		follow();
	}
	for (size_t i = 0; i < t->copy->answer.count; i++)
		moved += t->copy->answer.services[i].rtt_us >= 50000;
	assert_int_equal(moved, 2);
	assert_int_equal(rows_sent, HOSTS + 1);
	assert_int_equal(rtts_sent, 1);
}

static void many_rows_come_in_pages_and_many_removals_as_a_snapshot(void **state)
{
	const struct kith_topic *t = watch(KITH_TOPIC_MEMBERS, "", "");

	(void)state;
	add_hosts(2600);
	settle();
	follow();
	assert_int_equal(t->copy->answer.count, 2600);
	w.node->count = 2200;
	settle();
	follow();
	assert_int_equal(t->copy->answer.count, 2200);
	assert_int_equal(snapshots, 2);
	assert_int_equal(w.app.feeds.row_count, 2200 + KITH_FEED_REMOVALS_KEPT);
}

static void a_query_beyond_a_limit_is_left_to_downloads(void **state)
{
	const struct kith_topic *t = watch(KITH_TOPIC_MEMBERS, "", "");
	char filter[32];

	(void)state;
	assert_int_equal(watch(KITH_TOPIC_SERVICES, "web", "((")->source, KITH_SOURCE_DOWNLOAD);
	for (int i = 0; i <= KITH_FEEDS_FILTERED_MAX; i++) {
		snprintf(filter, sizeof(filter), "port=%d", i);
		assert_int_equal(watch(KITH_TOPIC_SERVICES, "web", filter)->source ==
					 KITH_SOURCE_WATCH,
				 i < KITH_FEEDS_FILTERED_MAX);
	}
	w.app.feeds.row_count += KITH_FEED_ROWS_MAX;
	add_hosts(HOSTS + 1);
	settle();
	follow();
	w.app.feeds.row_count -= KITH_FEED_ROWS_MAX;
	assert_int_equal(t->source, KITH_SOURCE_DOWNLOAD);
	assert_int_equal(w.app.counters.watches_over_limit, 2);
}

static void fill_share(uint32_t uid)
{
	enum { SHARE = KITH_FEEDS_FILTERED_MAX / KITH_FEED_USER_SHARE };
	char filter[32];

	watcher = kith_rpc_open_limited(w.server, w.t, KITH_ACCESS_READ, uid, NULL);
	rpc_ask(&w, watcher, "handshake", 0, "{'Version':1}");
	rpc_take(&w, watcher);
	for (int i = 0; i <= SHARE; i++) {
		snprintf(filter, sizeof(filter), "port=%d", i);
		assert_int_equal(watch(KITH_TOPIC_SERVICES, "web", filter)->source ==
					 KITH_SOURCE_WATCH,
				 i < SHARE);
	}
}

static void one_user_leaves_room_for_others(void **state)
{
	(void)state;
	fill_share(1000);
}

static void root_has_the_same_share_on_the_application_socket(void **state)
{
	(void)state;
	fill_share(0);
}

static void a_rescan_takes_turns_and_misses_no_row(void **state)
{
	enum { MANY = 200, ROWS_LEFT = 60 };
	const struct kith_topic *services, *members;
	unsigned turns = 0;

	(void)state;
	add_hosts(MANY);
	for (uint32_t i = HOSTS; i < MANY; i++)
		fake_node_offer(w.node, &w.node->members[i], i < MANY - 40 ? "web" : "db", 80);
	for (uint32_t i = 0; i < MANY; i++) {
		w.node->members[i].has_coordinate = true;
		w.node->members[i].rtt = 0;
	}
	settle();
	services = watch(KITH_TOPIC_SERVICES, "*", "");
	members = watch(KITH_TOPIC_MEMBERS, "", "rtt>40ms");
	assert_int_equal(members->copy->answer.count, 0);
	for (uint32_t i = 1; i < MANY; i++) {
		w.node->members[i].coordinate.height_us += 50000;
		w.node->members[i].rtt = 50000;
	}
	w.t.now += KITH_FEED_SCAN_S * KITH_SECOND;
	do {
		w.node->service_count -= 3; /* of db, so the ranks of web fall */
		w.node->view.changes++;
		kith_directory_expire(&w.directory);
		kith_app_tick(&w.app, w.t);
		w.app.feeds.rescanned += KITH_SLICE_STEPS - ROWS_LEFT; /* as by other feeds */
		kith_feeds_update(&w.app);
		turns++;
	} while (kith_app_deadline(&w.app) <= w.t.now && turns < 10);
	assert_in_range(turns, 6, 8);
	settle();
	follow();
	assert_int_equal(members->copy->answer.count, MANY - 1);
	assert_int_equal(services->copy->answer.count, w.node->service_count);
	for (size_t i = 0, near = 0; i < services->copy->answer.count; i++) {
		near += services->copy->answer.services[i].rtt_us < 50000;
		assert_in_range(near, 0, 1); /* this host */
	}
}

static void a_view_follows_a_round_trip_within_a_second(void **state)
{
	struct kith_topic *near;

	(void)state;
	settle();
	near = watch(KITH_TOPIC_SERVICES, "web", "rtt<5ms");
	assert_int_equal(near->copy->answer.count, 1); /* this host */
	w.node->members[1].rtt = 1000;
	assert_in_range(kith_feeds_deadline(&w.app) - w.t.now, 1, KITH_SECOND);
	rpc_world_run(&w, kith_feeds_deadline(&w.app) - w.t.now);
	while (kith_rpc_ready(w.server) != NULL)
		;
	follow();
	assert_int_equal(near->copy->answer.count, 2);
}

static struct kith_rng dice;
static unsigned calls;

static void change_in_a_new_turn(void)
{
	assert_in_range(++calls, 1, 100000);
	if (kith_rng_below(&dice, 3) == 0)
		change(&dice, true);
	settle();
}

static void a_snapshot_over_many_turns_ends_with_the_plain_answer(void **state)
{
	static const char *const filters[] = {"", "zone=b", "state!=suspect"};
	enum { SEEDS = 300 };

	calls = 0;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		const bool is_members = seed % 4 == 0;
		const struct kith_topic *t;

		tear_down(state);
		set_up(state);
		kith_rng_init_u64(&dice, seed);
		for (int i = 0; i < 10; i++)
			change(&dice, true);
		settle();
		w.directory.pause.slice_steps = 2;
		between_calls = change_in_a_new_turn;
		t = watch(is_members ? KITH_TOPIC_MEMBERS : KITH_TOPIC_SERVICES,
			  is_members ? "" : "*", filters[seed % 3]);
		w.directory.pause.slice_steps = KITH_SLICE_STEPS;
		(is_members ? compare_members : compare_services)(t);
	}
	assert_true(calls > 2 * SEEDS);
}

static void a_closed_feed_frees_its_rows_in_the_next_turns(void **)
{
	(void)watch(KITH_TOPIC_SERVICES, "web", "");
	kith_rpc_close(&watcher, w.t);
	assert_non_null(w.app.feeds.dropped);
	assert_int_equal(kith_feeds_deadline(&w.app), w.t.now);
	kith_feeds_tick(&w.app);
	assert_null(w.app.feeds.dropped);
}

/* A judgement would also bring the row's round trip up to date. */
static void a_change_under_a_floor_leaves_the_preferred_rows_alone(void **)
{
	const struct kith_topic *t;

	for (int i = 0; i < HOSTS; i++)
		w.node->members[i].has_coordinate = true;
	w.node->members[1].silent = true;
	settle();
	t = watch(KITH_TOPIC_SERVICES, "web", "port=80");
	assert_int_equal(t->copy->answer.count, HOSTS - 1);
	w.node->members[3].rtt = 50000;
	w.t.now += 2 * KITH_SECOND;
	w.node->members[2].silent = true;
	settle();
	follow();
	assert_int_equal(t->copy->answer.count, HOSTS - 2);
	assert_int_equal(rtts_sent, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_snapshot_over_many_turns_ends_with_the_plain_answer),
		TEST(a_closed_feed_frees_its_rows_in_the_next_turns),
		TEST(a_change_under_a_floor_leaves_the_preferred_rows_alone),
		TEST(copies_equal_the_plain_answers),
		TEST(copies_equal_the_plain_answers_in_a_partial_mesh),
		TEST(a_copy_picks_among_workers_without_a_path),
		TEST(a_push_has_one_row_and_precedes_other_replies),
		TEST(a_new_round_trip_costs_one_number_for_each_host),
		TEST(many_rows_come_in_pages_and_many_removals_as_a_snapshot),
		TEST(a_query_beyond_a_limit_is_left_to_downloads),
		TEST(one_user_leaves_room_for_others),
		TEST(root_has_the_same_share_on_the_application_socket),
		TEST(a_rescan_takes_turns_and_misses_no_row),
		TEST(a_view_follows_a_round_trip_within_a_second),
	};

	return cmocka_run_group_tests_name("query/feed", tests, NULL, NULL);
}
