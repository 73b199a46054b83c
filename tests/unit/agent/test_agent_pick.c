/* SPDX-License-Identifier: ISC */
/* Gives random clusters to kith_agent_pick() and to kithd's call kith.pick. */
#include "agent/agent.h"
#include "base/bytes.h"
#include "registry/checks.h"
#include "support/rpc_client.h"
#include <stdio.h>
#include <stdlib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

#define EXTERNAL "\255kith-external\244true"
#define FAIL_OPEN "\256kith-fail-open\244true"

static struct rpc_world w;
static struct kith_agent agent;

static unsigned below(unsigned bound)
{
	static uint64_t state = 1;

	state = state * UINT64_C(6364136223846793005) + 1;
	return (unsigned)(state >> 33) % bound;
}

static void offer(const struct kith_member *m, const char *id, unsigned critical_in_4)
{
	static const char *const metas[] = {"", "\201" FAIL_OPEN, "\201" EXTERNAL,
					    "\202" EXTERNAL FAIL_OPEN};
	struct kith_service *s = fake_node_offer(w.node, m, below(8) ? "web" : "Web", 80);

	s->id = kith_bytes_of(id);
	s->weight = (uint16_t)below(4);
	s->health = below(4) < critical_in_4 ? KITH_SERVICE_CRITICAL : below(2);
	s->maintenance = below(8) == 0;
	s->note = kith_bytes_of(below(6) ? "" : KITH_CHECKS_UNCHECKED);
	s->meta = kith_bytes_of(metas[below(4)]);
	s->addrs = kith_bytes_of(below(8) ? "\221\241x" : "");
	s->quarantined = m->quarantined;
	s->unconfirmed = m->unconfirmed;
	s->silent = m->silent;
}

/* Gives the member the name and address of an earlier one, as a replaced container has. */
static void make_namesake(struct kith_member *m, struct kith_certificate *certificate)
{
	const struct kith_member *other = &w.node->members[below(w.node->count - 1)];

	m->name = other->name;
	m->addrs[0] = other->addrs[0];
	certificate->serial = below(4);
	m->certificate = (struct kith_bytes){(const uint8_t *)certificate, sizeof *certificate};
}

static void populate(void)
{
	static struct kith_certificate certificates[9];
	const unsigned critical_in_4 = below(5), quarantined_in_4 = below(5);

	for (unsigned left = below(9); left > 0; left--) {
		const char name[] = {(char)('a' + below(26)), (char)('0' + left), '\0'};
		const enum kith_status status =
			below(2) ? KITH_STATUS_ALIVE : below(KITH_STATUS_COUNT);
		struct kith_member *m = fake_node_add(w.node, name, status, w.t.now);

		if (below(4) == 0)
			make_namesake(m, &certificates[left]);
		m->zone = below(2) ? "a" : "b";
		m->quarantined = below(4) < quarantined_in_4;
		m->unconfirmed = below(8) == 0;
		m->silent = below(4) == 0;
		offer(m, "one", critical_in_4);
		offer(m, "two", critical_in_4);
	}
}

/* Checks the next value of a key in kithd's answer, and returns the text behind it. */
static const char *expect(const char *text, const char *key, struct kith_bytes value)
{
	const char *at = strstr(text, key);

	assert_non_null(at);
	assert_memory_equal(at + strlen(key), value.p, value.len);
	return at + strlen(key);
}

static int compare(const char *key, unsigned most)
{
	struct kith_rpc_conn *c = rpc_connect(&w, KITH_RPC_UNIX);
	struct kith_service picked[16];
	const int count = kith_agent_pick(&agent, "web", key, strlen(key), picked, most);
	const char *ids, *nodes;
	char args[64];

	snprintf(args, sizeof args, "{'key':'%s','name':'web','count':%u}", key, most);
	rpc_ask(&w, c, "kith.pick", 1, args);
	rpc_expect(&w, c, "{'Error':'','Seq':1}");
	ids = nodes = rpc_take(&w, c);
	assert_in_range(count, 0, most);
	for (int i = 0; i < count; i++) {
		ids = expect(ids, "'id':'", picked[i].id);
		nodes = expect(nodes, "'node':'", kith_bytes_of(picked[i].node));
	}
	assert_null(strstr(nodes, "'node':'"));
	return count;
}

static void both_pick_the_same_records_in_the_same_order(void **state)
{
	int total = 0;

	(void)state;
	for (int i = 0; i < 2000; i++) {
		rpc_world_init_small(&w, NULL, NULL, 16);
		agent.node = w.node;
		agent.picks = kith_pick_cache_new();
		populate();
		total += compare("all", 16) + compare("few", 1 + below(3));
		kith_pick_cache_free(&agent.picks);
		rpc_world_fini(&w);
	}
	assert_true(total > 4000);
}

static void workers_without_a_path_keep_their_keys(void **state)
{
	(void)state;
	rpc_world_init_small(&w, NULL, NULL, 16);
	agent.node = w.node;
	agent.picks = kith_pick_cache_new();
	for (char name[] = "a"; name[0] <= 'e'; name[0]++) {
		const struct kith_member *m = fake_node_add(w.node, name, KITH_STATUS_ALIVE, 0);

		fake_node_offer(w.node, m, "web", name[0] == 'e' ? 80 : 0)->unreachable = true;
	}
	w.node->relayed = ~1u;
	assert_int_equal(compare("all", 16), 4);
	kith_pick_cache_free(&agent.picks);
	rpc_world_fini(&w);
}

/* These are the owners that 1.3.0 picks. A change would move keys during an upgrade. */
static void keys_keep_their_owners(void **state)
{
	static const char owners[] = "debbdbccdbedddbcbeacbabababbbdbecbbbbdba";
	char picks[sizeof owners] = "";

	(void)state;
	rpc_world_init_small(&w, NULL, NULL, 16);
	agent.node = w.node;
	agent.picks = kith_pick_cache_new();
	for (char name[] = "a"; name[0] <= 'e'; name[0]++) {
		const struct kith_member *m = fake_node_add(w.node, name, KITH_STATUS_ALIVE, 0);
		struct kith_service *s = fake_node_offer(w.node, m, "web", 80);

		s->weight = name[0] == 'b' ? 3 : 1;
		s->addrs = kith_bytes_of("\221\241x");
		s->meta = kith_bytes_of(name[0] == 'e' ? "\201" EXTERNAL : "");
	}
	for (size_t i = 0; i < strlen(owners); i++) {
		struct kith_service s;
		char key[8];

		snprintf(key, sizeof key, "k%zu", i);
		assert_int_equal(compare(key, 1), 1);
		assert_int_equal(kith_agent_pick(&agent, "web", key, strlen(key), &s, 1), 1);
		picks[i] = s.node[0];
	}
	assert_string_equal(picks, owners);
	kith_pick_cache_free(&agent.picks);
	rpc_world_fini(&w);
}

static void lose(uint32_t i, kith_us at)
{
	w.node->members[i].status = w.node->services[i - 1].status = KITH_STATUS_FAILED;
	w.node->members[i].since = w.node->members[0].heard = at;
	w.node->view.changes++;
}

static int count_picks(void)
{
	struct kith_service picked[16];

	return kith_agent_pick(&agent, "web", "k", 1, picked, 16);
}

/* Member 1 fails before the last contact, and the others after it. */
static void picks_outlast_a_cut_however_rare_they_are(void **state)
{
	(void)state;
	for (int has_picked = 0; has_picked <= 1; has_picked++) {
		const char *news;

		rpc_world_init_small(&w, NULL, NULL, 16);
		agent.node = w.node;
		agent.picks = kith_pick_cache_new();
		for (char name[] = "a"; name[0] <= 'c'; name[0]++)
			fake_node_offer(w.node, fake_node_add(w.node, name, KITH_STATUS_ALIVE, 0),
					"web", 80);
		w.node->view.answered = w.t.now;
		if (has_picked)
			assert_int_equal(count_picks(), 3);
		lose(1, w.t.now + KITH_SECOND);
		assert_null(kith_pick_cache_follow(agent.picks, w.t.now));
		w.node->view.answered = w.t.now + 5 * KITH_SECOND;
		assert_null(kith_pick_cache_follow(agent.picks, w.t.now));
		lose(2, w.t.now + 20 * KITH_SECOND);
		lose(3, w.t.now + 20 * KITH_SECOND);
		kith_pick_cache_set_move(agent.picks, w.t.now + 10 * KITH_SECOND);
		assert_int_equal(count_picks(), 0);
		kith_pick_cache_set_move(agent.picks, KITH_NEVER);
		assert_int_equal(count_picks(), 2);
		news = kith_pick_cache_follow(agent.picks, w.t.now);
		assert_non_null(news);
		assert_string_equal(news, "stale");
		assert_false(w.node->retains_failed); /* they are forgotten as usual */
		for (int i = 2; i <= 3; i++)
			w.node->members[i].status = KITH_STATUS_ALIVE;
		w.node->view.changes++;
		news = kith_pick_cache_follow(agent.picks, w.t.now);
		assert_non_null(news);
		assert_string_equal(news, "current");
		kith_pick_cache_free(&agent.picks);
		rpc_world_fini(&w);
	}
}

static void a_pick_omits_the_tag_of_a_superseded_instance(void **)
{
	static const char *const claims[] = {"\x81\xaakith-claim\xaaprimary 5y",
					     "\x81\xaakith-claim\xabprimary 7py"};
	struct kith_service picked[2];

	rpc_world_init_small(&w, NULL, NULL, 16);
	agent.node = w.node;
	agent.picks = kith_pick_cache_new();
	for (uint16_t i = 0; i < 2; i++) {
		const struct kith_member *m =
			fake_node_add(w.node, i == 0 ? "old" : "new", KITH_STATUS_ALIVE, 0);
		struct kith_service *s = fake_node_offer(w.node, m, "web", 80 + i);

		s->tags = kith_bytes_of("\x92\xa2v2\xa7primary");
		s->meta = kith_bytes_of(claims[i]);
	}
	assert_int_equal(kith_agent_pick(&agent, "web", "k", 1, picked, 2), 2);
	for (int i = 0; i < 2; i++)
		assert_true(kith_bytes_are(picked[i].tags, picked[i].port == 80
								   ? "\x91\xa2v2"
								   : "\x92\xa2v2\xa7primary"));
	kith_pick_cache_free(&agent.picks);
	rpc_world_fini(&w);
}

static void bad_arguments_are_refused(void **state)
{
	struct kith_service s[17];

	(void)state;
	assert_int_equal(kith_agent_pick(&agent, NULL, "k", 1, s, 1), KITH_EINVAL);
	assert_int_equal(kith_agent_pick(&agent, "web", NULL, 1, s, 1), KITH_EINVAL);
	assert_int_equal(kith_agent_pick(&agent, "web", "k", 1, NULL, 1), KITH_EINVAL);
	assert_int_equal(kith_agent_pick(&agent, "web", "k", 1, s, 0), KITH_EINVAL);
	assert_int_equal(kith_agent_pick(&agent, "web", "k", 1, s, 17), KITH_EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_pick_the_same_records_in_the_same_order),
		cmocka_unit_test(workers_without_a_path_keep_their_keys),
		cmocka_unit_test(keys_keep_their_owners),
		cmocka_unit_test(picks_outlast_a_cut_however_rare_they_are),
		cmocka_unit_test(a_pick_omits_the_tag_of_a_superseded_instance),
		cmocka_unit_test(bad_arguments_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
