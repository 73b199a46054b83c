/* SPDX-License-Identifier: ISC */
/* The tests of both address families, against a network that is a table of results. */
#include "base/rng.h"
#include "directory/address.h"
#include "directory/moves.h"
#include "directory/pause.h"
#include "directory/targets.h"
#include "unit/directory/grade_fixture.h"

enum { V4 = 1, V6 = 2, BOTH = 3, V6_FIRST = 7, GOSSIP = 0, SERVICE = 1, ROUND_S = 2 * HOSTS * 10 };

static struct kith_directory *const d = &w.rpc.directory;
static enum kith_dial_result results[2][2]; /* by kind of port, and family */
static unsigned test_count, port_test_count, loss_percent, tests_by_port[UINT16_MAX + 1];
static struct kith_rng rng;

static void set_results(int kind, enum kith_dial_result v4, enum kith_dial_result v6)
{
	results[kind][0] = v4;
	results[kind][1] = v6;
}

static void add_ipv6(struct kith_member *m)
{
	m->addrs[1] = (struct kith_addr){.family = 6, .port = 5484};
	memset(m->addrs[1].ip, 0xfd, sizeof(m->addrs[1].ip));
	m->addr_count = 2;
}

static void run_s(int length_s)
{
	struct kith_path_test t;

	for (int i = 0; i < length_s; i++) {
		while (kith_families_next(d, w.rpc.t.now, &t)) {
			for (int k = 0; k < 2; k++)
				if (kith_rng_below(&rng, 100) >= loss_percent)
					t.results[k] = results[t.port != 0][t.to[k].family == 6];
			(void)kith_families_conclude(d, w.rpc.t.now, &t);
			test_count++;
			port_test_count += t.port != 0;
			tests_by_port[t.port]++;
		}
		http_run(&w, KITH_SECOND);
	}
}

static unsigned families_of(const struct kith_offer *o)
{
	unsigned families = 0;
	struct kith_bytes text;
	struct kith_addr a;

	for (size_t at = 0; kith_text_next(o->service.addrs, &at, &text);) {
		assert_true(kith_address_scan(text, &a));
		families |= a.family == 6 ? V6 : families == V6 ? V6_FIRST : V4;
	}
	return families != 0 ? families : BOTH;
}

static bool all_have(unsigned families)
{
	for (uint32_t i = 0; i < d->offer_count; i++)
		if (!kith_directory_offer(d, i)->service.self &&
		    families_of(kith_directory_offer(d, i)) != families)
			return false;
	return d->offer_count >= HOSTS;
}

static bool node_has_aaaa(void)
{
	const struct dns_query q = dns_query("n1.node.kith", DNS_AAAA);

	return strstr(dns_told(&q, kith_dns_answer(dns, KITH_DNS_TCP, w.rpc.t,
						   (struct kith_bytes){q.p, q.len})),
		      "fdfd") != NULL;
}

static void become_dual(void)
{
	for (int i = 0; i < HOSTS; i++)
		add_ipv6(&w.rpc.node->members[i]);
	settle();
}

static bool look_up(void)
{
	return kith_families_look_up(d, bytes("web"), w.rpc.t.now);
}

static int set_up_idle(void **state)
{
	set_up(state);
	kith_rng_init(&rng, (const uint8_t[16]){101});
	test_count = port_test_count = loss_percent = 0;
	set_results(GOSSIP, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	set_results(SERVICE, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	kith_families_configure(d, true);
	become_dual();
	return 0;
}

static int set_up_dual(void **state)
{
	set_up_idle(state);
	assert_true(look_up());
	return 0;
}

static void ask_in_a_pause(void *outcome)
{
	const struct dns_query q = dns_query("web.service.kith", DNS_A);
	struct kith_bytes answer;

	*(enum kith_dns_outcome *)outcome =
		kith_dns_try_answer(dns, (struct kith_dns_client){0}, w.rpc.t,
				    (struct kith_bytes){q.p, q.len}, &answer);
}

static void a_lookup_that_starts_tests_waits_for_the_end_of_a_walk(void **state)
{
	enum kith_dns_outcome outcome = KITH_DNS_ANSWERED;

	(void)state;
	d->pause.serve = ask_in_a_pause;
	d->pause.ctx = &outcome;
	kith_pause_now(d);
	assert_int_equal(outcome, KITH_DNS_DEFERRED);
	assert_true(look_up());
	run_s(ROUND_S);
	kith_pause_now(d);
	assert_int_equal(outcome, KITH_DNS_ANSWERED);
	d->pause.serve = NULL;
}

static void a_family_appears_once_it_has_answered(void **state)
{
	const uint64_t index = kith_directory_offers(d, bytes("web")).index;

	(void)state;
	assert_true(all_have(V4));
	assert_false(node_has_aaaa());
	run_s(1);
	assert_true(all_have(BOTH));
	assert_true(node_has_aaaa());
	assert_in_range(kith_directory_offers(d, bytes("web")).index, index + 1, d->index);
	assert_int_equal(d->families.revision, 0);
	test_count = 0;
	run_s(600);
	assert_int_equal(test_count, 60);
}

static void each_pair_of_results_has_its_answer(void **state)
{
	/* By the result in IPv4, and in IPv6; 0: the gossip port decides. */
	static const unsigned expected[3][3] = {
		{0, 0, V6_FIRST}, {V4, 0, V6_FIRST}, {V4, V4, BOTH}};

	for (unsigned i = 0; i < 2 * 9; i++) {
		const unsigned v4 = i % 3, v6 = i / 3 % 3, by_gossip = i < 9 ? BOTH : V4;

		tear_down(state);
		set_up_dual(state);
		results[GOSSIP][1] = by_gossip == BOTH ? KITH_DIAL_ACCEPTED : KITH_DIAL_SILENT;
		set_results(SERVICE, v4, v6);
		run_s(5);
		assert_true(all_have(expected[v4][v6] != 0 ? expected[v4][v6] : by_gossip));
		assert_int_equal(node_has_aaaa(), by_gossip == BOTH || v6 == KITH_DIAL_ACCEPTED);
	}
}

static void a_late_server_is_tested_again(void **state)
{
	(void)state;
	set_results(SERVICE, KITH_DIAL_SILENT, KITH_DIAL_REFUSED);
	run_s(5);
	results[SERVICE][1] = KITH_DIAL_ACCEPTED;
	run_s(5);
	assert_true(all_have(V6_FIRST));
}

static void loss_and_outages_change_no_answer(void **state)
{
	uint64_t index;

	(void)state;
	run_s(1);
	index = d->last.services;
	loss_percent = 2; /* of whole tests, each of which has three tries */
	run_s(1800);
	(void)look_up();
	run_s(1800);
	set_results(SERVICE, KITH_DIAL_REFUSED, KITH_DIAL_SILENT);
	set_results(GOSSIP, KITH_DIAL_SILENT, KITH_DIAL_SILENT);
	run_s(3 * ROUND_S);
	assert_int_equal(d->last.services, index);
}

static void a_common_fault_is_found_in_less_than_a_round(void **state)
{
	(void)state;
	run_s(1);
	results[GOSSIP][1] = results[SERVICE][1] = KITH_DIAL_SILENT;
	run_s(20);
	assert_true(all_have(V4));
	kith_families_configure(d, false);
	assert_true(all_have(BOTH) && node_has_aaaa());
	kith_families_configure(d, true);
	assert_true(all_have(V4));
	results[GOSSIP][1] = results[SERVICE][1] = KITH_DIAL_ACCEPTED;
	run_s(11);
	assert_true(all_have(BOTH));
}

static void a_large_cluster_is_sampled(void **state)
{
	(void)state;
	for (int i = 0; i < 200; i++) {
		struct kith_member *m;
		char name[16];

		(void)snprintf(name, sizeof(name), "m%d", i);
		m = fake_node_add(w.rpc.node, name, KITH_STATUS_ALIVE, w.rpc.t.now);
		add_ipv6(m);
		fake_node_offer(w.rpc.node, m, "db", PORT);
	}
	run_s(5);
	assert_int_equal(test_count - port_test_count, KITH_PATHS_SAMPLE);
	assert_int_equal(port_test_count, HOSTS - 1);
	assert_true(all_have(BOTH));
	results[GOSSIP][1] = results[SERVICE][1] = KITH_DIAL_SILENT;
	run_s(60);
	assert_true(all_have(V4));

	results[SERVICE][1] = KITH_DIAL_ACCEPTED;
	test_count = 0;
	(void)by_dns("db.service.kith");
	run_s(1);
	assert_true(test_count >= 200); /* an answer waits for these tests, so none is put off */
	for (uint32_t i = 0; i < 200; i++)
		assert_int_equal(families_of(kith_directory_offer(d, i)), BOTH);
}

/* ufw limit refuses a client's sixth connection to a port within 30 seconds. */
static void an_outage_leaves_room_in_a_firewall_limit(void **state)
{
	enum { SERVERS = 240, FIRST_PORT = 20000, UFW_SPAN_S = 30, UFW_ALLOWED = 5 };

	(void)state;
	for (int i = 0; i < SERVERS; i++) {
		struct kith_member *m;
		char name[16];

		(void)snprintf(name, sizeof(name), "m%d", i);
		m = fake_node_add(w.rpc.node, name, KITH_STATUS_ALIVE, w.rpc.t.now);
		add_ipv6(m);
		fake_node_offer(w.rpc.node, m, "db", (uint16_t)(FIRST_PORT + i));
	}
	run_s(5);
	(void)by_dns("db.service.kith");
	run_s(UFW_SPAN_S);
	assert_true(all_have(BOTH));
	results[GOSSIP][1] = results[SERVICE][1] = KITH_DIAL_SILENT;
	for (int span = 0; span < 10; span++) {
		memset(tests_by_port, 0, sizeof(tests_by_port));
		run_s(UFW_SPAN_S);
		for (int i = 0; i < SERVERS; i++)
			assert_in_range(tests_by_port[FIRST_PORT + i], 0, UFW_ALLOWED - 1);
		assert_true(all_have(V4)); /* the limit must not keep dead addresses */
	}
}

static void stored_results_apply_before_the_first_test(void **state)
{
	uint8_t entries[2 * HOSTS][KITH_PATH_ENTRY_BYTES];
	unsigned stored = 0;

	results[SERVICE][1] = KITH_DIAL_SILENT;
	run_s(1);
	for (struct kith_link *at = NULL; kith_families_entry(d, &at, entries[stored]);)
		stored++;
	assert_int_equal(stored, HOSTS - 1);
	assert_memory_equal(entries[0] + 16, "\x41\x1f\x06\x01", 4);
	tear_down(state);
	set_up(state);
	become_dual();
	for (unsigned i = 0; i < stored; i++)
		assert_true(
			kith_families_restore(d, w.rpc.t.now, (struct kith_bytes){entries[i], 20}));
	assert_false(kith_families_restore(d, w.rpc.t.now, (struct kith_bytes){entries[0], 19}));
	entries[0][18] = 5;
	assert_false(kith_families_restore(d, w.rpc.t.now, (struct kith_bytes){entries[0], 20}));
	kith_families_configure(d, true);
	assert_true(all_have(V4) && node_has_aaaa());
	port_test_count = 0;
	run_s(301);
	assert_int_equal(port_test_count, 0);
	assert_true(all_have(BOTH));
}

static void only_a_lookup_starts_tests_and_they_end(void **state)
{
	(void)state;
	results[SERVICE][1] = KITH_DIAL_SILENT;
	http_is(&w, "GET /kith/v1/services", 200);
	http_is(&w, "GET /kith/v1/services?name=web&all=true", 200);
	http_is(&w, "GET /v1/catalog/services", 200);
	run_s(600);
	assert_true(node_has_aaaa() && all_have(BOTH));
	assert_int_equal(port_test_count, 0);
	(void)by_dns("web.service.kith");
	run_s(3500);
	assert_true(all_have(V4));
	run_s(3800);
	port_test_count = 0;
	run_s(600);
	assert_int_equal(port_test_count, 0);
	assert_true(all_have(BOTH));
}

static void the_first_answer_waits_for_its_tests(void **state)
{
	struct kith_path_test t;

	(void)state;
	while (kith_families_next(d, w.rpc.t.now, &t)) {
		assert_int_equal(t.is_awaited, t.port != 0);
		assert_true(t.port == 0 || look_up());
		(void)kith_families_conclude(d, w.rpc.t.now, &t);
	}
	assert_int_equal(d->families.resume_at, w.rpc.t.now);
	assert_false(look_up());
}

static void a_slow_family_neither_delays_the_answer_nor_repeats_the_test(void **state)
{
	struct kith_path_test t;

	(void)state;
	run_s(1);
	assert_true(look_up() && kith_families_next(d, w.rpc.t.now, &t));
	t.results[0] = KITH_DIAL_ACCEPTED;
	kith_families_anticipate(d, w.rpc.t.now, &t);
	assert_int_equal(families_of(kith_directory_offer(d, 1)), V4);
	t.results[1] = KITH_DIAL_ACCEPTED;
	assert_int_equal(kith_families_conclude(d, w.rpc.t.now, &t), -1);
	run_s(29);
	assert_true(all_have(BOTH));
	assert_int_equal(port_test_count, HOSTS - 2);
}

static void a_late_first_family_changes_no_target(void **state)
{
	struct kith_path_test t;

	(void)state;
	for (int i = 0; i < HOSTS; i++) {
		kith_address_demote(&w.rpc.node->members[i], 4);
		memcpy(w.rpc.node->members[i].version, (uint8_t[]){1, 4, 0}, 3);
	}
	run_s(2);
	assert_true(look_up() && kith_families_next(d, w.rpc.t.now, &t));
	t.results[1] = KITH_DIAL_ACCEPTED;
	kith_families_anticipate(d, w.rpc.t.now, &t);
	assert_int_equal(families_of(kith_directory_offer(d, 1)), V4);
	assert_true(kith_target_is_member(d, kith_directory_offer(d, 1)));
	assert_int_equal(kith_families_conclude(d, w.rpc.t.now, &t), 6);
	assert_false(kith_target_is_member(d, kith_directory_offer(d, 1)));
}

static void an_instance_that_passes_before_its_test_has_the_main_family(void **state)
{
	(void)state;
	web[1].health = KITH_SERVICE_CRITICAL;
	run_s(1);
	assert_true(look_up());
	run_s(5);
	assert_int_equal(port_test_count, HOSTS - 2);
	web[1].health = KITH_SERVICE_PASSING;
	settle();
	assert_int_equal(families_of(kith_directory_offer(d, 1)), V4);
}

static void a_silent_port_keeps_both_families_and_gets_no_quick_retry(void **state)
{
	(void)state;
	set_results(SERVICE, KITH_DIAL_SILENT, KITH_DIAL_SILENT);
	run_s(1);
	assert_true(look_up());
	http_run(&w, KITH_FAMILIES_HOLD_US);
	assert_false(look_up());
	assert_true(all_have(BOTH));
	run_s(30);
	assert_int_equal(port_test_count, HOSTS - 1);
	assert_true(all_have(BOTH));
}

static void a_member_keeps_a_family_that_only_its_gossip_port_lacks(void **state)
{
	(void)state;
	for (int i = 0; i < 20; i++)
		fake_node_offer(w.rpc.node, &w.rpc.node->members[1], &"abcdefghijklmnopqrst"[i],
				(uint16_t)(100 + i));
	results[GOSSIP][1] = KITH_DIAL_SILENT;
	run_s(60);
	assert_int_equal(port_test_count, 0);
	(void)node_has_aaaa();
	assert_int_not_equal(d->families.resume_at, 0);
	run_s(5);
	assert_true(node_has_aaaa());
	assert_int_equal(port_test_count, 3);
}

static void every_list_leads_with_a_working_address(void **state)
{
	static const char *const lists_of_members[][2] = {
		{"GET /v1/catalog/nodes", "\"Address\":\"fdfd"},
		{"GET /v1/agent/members", "\"Addr\":\"fdfd"},
		{"GET /kith/v1/members", "\"addrs\":[\"[fdfd"},
		{"GET /kith/v1/prometheus/members?port=1", "\"targets\":[\"[fdfd"},
	};

	(void)state;
	for (int round = 0; round < 2; round++) {
		const uint64_t index = d->last.members;

		results[GOSSIP][0] = round == 0 ? KITH_DIAL_SILENT : KITH_DIAL_ACCEPTED;
		run_s(20);
		assert_in_range(d->last.members, index + 1, d->index);
		assert_false(kith_moves_note(d, &w.rpc.node->members[1].mid));
		for (size_t i = 0; i < sizeof(lists_of_members) / sizeof(*lists_of_members); i++) {
			http_is(&w, lists_of_members[i][0], 200);
			assert_int_equal(strstr(w.text, lists_of_members[i][1]) != NULL,
					 round == 0);
		}
	}
}

/* An entry as release 1.4.0 wrote it for a starting container: port 8001, proven dead in IPv4. */
static void a_stored_result_of_the_last_release_only_demotes_ipv4(void **state)
{
	uint8_t entry[KITH_PATH_ENTRY_BYTES] = {[16] = 0x41, 0x1f, 4, 1};

	(void)state;
	memcpy(entry, &w.rpc.node->members[1].mid, 16);
	kith_families_configure(d, false);
	assert_true(
		kith_families_restore(d, w.rpc.t.now, (struct kith_bytes){entry, sizeof(entry)}));
	kith_families_configure(d, true);
	assert_int_equal(families_of(kith_directory_offer(d, 1)), V6_FIRST);
	http_is(&w, "GET /kith/v1/status", 200);
	http_holds(&w, "IPv4 comes last, because this host could not reach port 8001");
}

static void each_first_lookup_gets_the_result_of_its_tests(void **state)
{
	static const char *const requests[] = {
		"GET /kith/v1/services?name=web",	"GET /kith/v1/services?filter=web",
		"GET /kith/v1/pick/web?key=k&count=16", "GET /kith/v1/failover/all",
		"GET /kith/v1/prometheus/services",	"GET /v1/health/service/web",
		"GET /v1/catalog/service/web",		"GET /v1/query/all/execute",
	};

	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		tear_down(state);
		set_up_idle(state);
		results[SERVICE][0] = KITH_DIAL_SILENT;
		run_s(1);
		assert_non_null(http_ask(&w, requests[i]));
		run_s(1);
		assert_true(strstr(w.text, "[\"fdfd") != NULL ||
			    strstr(w.text, "[\"[fdfd") != NULL ||
			    strstr(w.text, "Address\":\"fdfd") != NULL);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_dual, tear_down)
#define IDLE(name) cmocka_unit_test_setup_teardown(name, set_up_idle, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_family_appears_once_it_has_answered),
		TEST(each_pair_of_results_has_its_answer),
		TEST(a_late_server_is_tested_again),
		TEST(loss_and_outages_change_no_answer),
		TEST(a_common_fault_is_found_in_less_than_a_round),
		TEST(a_large_cluster_is_sampled),
		TEST(an_outage_leaves_room_in_a_firewall_limit),
		TEST(stored_results_apply_before_the_first_test),
		IDLE(only_a_lookup_starts_tests_and_they_end),
		IDLE(a_lookup_that_starts_tests_waits_for_the_end_of_a_walk),
		TEST(the_first_answer_waits_for_its_tests),
		IDLE(a_slow_family_neither_delays_the_answer_nor_repeats_the_test),
		IDLE(a_late_first_family_changes_no_target),
		IDLE(an_instance_that_passes_before_its_test_has_the_main_family),
		IDLE(a_silent_port_keeps_both_families_and_gets_no_quick_retry),
		IDLE(a_member_keeps_a_family_that_only_its_gossip_port_lacks),
		IDLE(every_list_leads_with_a_working_address),
		IDLE(each_first_lookup_gets_the_result_of_its_tests),
		IDLE(a_stored_result_of_the_last_release_only_demotes_ipv4),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
