/* SPDX-License-Identifier: ISC */
/* The selection of instances, through every interface. */
#include "base/rng.h"
#include "unit/directory/grade_fixture.h"

/* --- the model --- */

static unsigned doubt_of(int i)
{
	return 4 * web[i].silent + 2 * (open_breakers >> i & 1) + web[i].quarantined;
}

static unsigned eligible_of(unsigned matching, bool only_passing)
{
	unsigned live = 0, passing = 0, failing_open = 0;

	for (int i = 0; i < HOSTS; i++) {
		if (web[i].status >= KITH_STATUS_FAILED || web[i].unconfirmed || web[i].maintenance)
			continue;
		live |= (web[i].health != KITH_SERVICE_CRITICAL ? 1u : 0) << i;
		passing |= (web[i].health == KITH_SERVICE_PASSING ? 1u : 0) << i;
		failing_open |= (web[i].meta.len > 0 ? 1u : 0) << i;
	}
	return matching & ((live & matching) == 0 ? failing_open : only_passing ? passing : live);
}

static void expect_floor(unsigned answer, unsigned matching, bool only_passing)
{
	const unsigned eligible = eligible_of(matching, only_passing), omitted = eligible & ~answer;
	unsigned doubtful = 0, only_quarantined = 0, removable;

	for (int i = 0; i < HOSTS; i++) {
		doubtful |= (doubt_of(i) > 0 ? eligible : 0) & 1u << i;
		only_quarantined |= (doubt_of(i) == 1 ? eligible : 0) & 1u << i;
		for (int k = 0; k < HOSTS; k++)
			if ((omitted >> i & 1) != 0 && (answer >> k & 1) != 0)
				assert_true(doubt_of(i) >= doubt_of(k));
	}
	removable = doubtful == eligible ? doubtful & ~only_quarantined : doubtful;
	assert_int_equal(answer & ~eligible, 0);
	assert_int_equal(omitted & ~removable, 0);
	assert_int_equal(count(omitted), count(removable) < count(eligible) / 2
						 ? count(removable)
						 : count(eligible) / 2);
}

static void change_record(int i, uint32_t choice)
{
	struct kith_event e = {.kind = KITH_EVENT_SERVICE,
			       .change = KITH_SERVICE_CHANGED,
			       .mid = web[i].owner,
			       .service = "web",
			       .service_id = "web"};

	if (choice < 3 && (web[i].maintenance || web[i].health == KITH_SERVICE_CRITICAL))
		open_breakers &= ~(1u << i); /* a new run */
	web[i].health = choice < 2   ? KITH_SERVICE_PASSING
			: choice < 3 ? KITH_SERVICE_WARNING
				     : KITH_SERVICE_CRITICAL;
	web[i].maintenance = choice == 3;
	web[i].meta = bytes(choice >= 5 ? "\x81\xaekith-fail-open\xa4true" : "");
	e.health = web[i].health;
	e.maintenance = web[i].maintenance;
	w.rpc.node->view.service_changes++;
	rpc_world_event(&w.rpc, &e);
}

static void change_something(struct kith_rng *rng, uint32_t sickness)
{
	const int i = (int)kith_rng_below(rng, HOSTS);
	const bool is_bad = kith_rng_below(rng, 10) < sickness;
	struct kith_member *m = &w.rpc.node->members[i];

	switch (kith_rng_below(rng, 6)) {
	case 0:
		m->status = kith_rng_below(rng, is_bad ? KITH_STATUS_COUNT : KITH_STATUS_FAILED);
		break;
	case 1:
		m->quarantined = is_bad;
		break;
	case 2:
		m->unconfirmed = is_bad && kith_rng_below(rng, 4) == 0;
		break;
	case 3:
		report(i, is_bad);
		break;
	default:
		change_record(i, is_bad ? kith_rng_below(rng, 7) : 0);
	}
	settle();
}

static void expect_agreement(void)
{
	const unsigned all = by_dns("web.service.kith"), far = by_dns("web.service.b.kith");
	const unsigned tagged = by_dns("v2.web.service.kith");
	char unusable[32];

	expect_floor(all, ALL, false);
	assert_int_equal(by_api("GET /kith/v1/services?name=web"), all);
	assert_int_equal(by_api("GET /kith/v1/services?near=true"), all);
	assert_int_equal(by_api("GET /kith/v1/failover/all"), all);
	assert_int_equal(by_dns("all.query.kith"), all);
	assert_int_equal(by_consul("GET /v1/query/all/execute"), all);
	assert_int_equal(by_consul("GET /v1/query/all/execute?connect=true"), 0);
	assert_int_equal(count(by_consul("GET /v1/query/all/execute?limit=1")), all != 0);
	assert_int_equal(by_checks("GET /v1/health/service/web"), all);
	assert_int_equal(by_usable_key(), all);
	assert_int_equal(in_history, all);
	(void)snprintf(unusable, sizeof(unusable), "\"unusable\":%u}", HOSTS - count(all));
	http_is(&w, "GET /kith/v1/status", 200);
	http_holds(&w, unusable);

	expect_floor(far, ZONE_B, false);
	assert_int_equal(by_api("GET /kith/v1/services?filter=zone%3Db"), far);
	assert_int_equal(by_api("GET /kith/v1/failover/far"), far);
	assert_int_equal(by_consul("GET /v1/query/far/execute"), far);
	assert_int_equal(by_checks("GET /v1/health/service/web?dc=b"), far);

	expect_floor(tagged, TAGGED, false);
	assert_int_equal(by_api("GET /kith/v1/services?filter=tag%3Dv2"), tagged);
	assert_int_equal(by_checks("GET /v1/health/service/web?tag=v2"), tagged);
	assert_int_equal(by_checks("GET /v1/health/service/web?filter=v2+in+Service.Tags"), tagged);

	set_only_passing(true);
	expect_floor(by_dns("web.service.kith"), ALL, true);
	assert_int_equal(by_consul("GET /v1/health/service/web?passing"),
			 by_dns("web.service.kith"));
	set_only_passing(false);
}

/* --- tests --- */

static void all_interfaces_agree_and_keep_the_floor(void **state)
{
	static const uint8_t seed[16] = {41};
	struct kith_rng rng;

	(void)state;
	kith_rng_init(&rng, seed);
	kith_alone_configure(&w.rpc.directory.alone,
			     KITH_ALONE_EMPTY); /* the model has no memory */
	for (uint32_t step = 0; step < 600; step++) {
		const uint32_t sickness = 1 + step / 60;
		struct kith_member *m = &w.rpc.node->members[kith_rng_below(&rng, HOSTS)];
		unsigned picked;

		change_something(&rng, sickness);
		picked = by_pick();
		m->silent = kith_rng_below(&rng, 15) < sickness;
		m->quarantined = kith_rng_below(&rng, 15) < sickness;
		settle();
		assert_int_equal(by_pick(), picked);
		expect_agreement();
	}
}

static void silence_omits_wakes_and_keeps_the_steady_count(void **state)
{
	char request[96];

	(void)state;
	(void)snprintf(
		request, sizeof(request), "GET /v1/health/service/web?passing&index=%llu",
		(unsigned long long)kith_directory_offers(&w.rpc.directory, bytes("web")).index);
	assert_non_null(http_ask(&w, request));
	w.rpc.node->members[2].silent = true;
	settle();
	assert_int_equal(ports_in(w.text, "\"Port\":"), ALL & ~4);
	assert_string_equal(last_reason,
			    "out of the answers: member silent: this host's last probe failed");
	http_is(&w, "GET /kith/v1/services", 200);
	http_holds(&w, "\"total\":6,\"steady_total\":7,\"silent\":[");
	http_holds(&w, "\"usable\":false,\"grade\":\"doubtful\",\"reason\":\"silent\"");
	http_is(&w, "GET /kith/v1/changes?from=1", 200);
	http_holds(&w, "\"reason\":\"silent\",\"usable\":false");
	http_is(&w, "GET /metrics", 200);
	http_holds(&w, "kith_services{state=\"doubtful\"} 1\n");
	http_is(&w, "GET /kith/v1/prometheus/services", 200);
	assert_int_equal(items_with("{\"targets\"", "10.0.0.3:", "_state\":\"doubtful\"", true), 4);
}

static void quarantine_omits_an_instance_but_moves_no_key(void **state)
{
	(void)state;
	w.rpc.node->members[2].quarantined = true;
	settle();
	assert_int_equal(by_pick(), ALL);
	assert_int_equal(by_dns("web.service.kith"), ALL & ~4);
	http_is(&w, "GET /kith/v1/services", 200);
	http_holds(&w, "\"total\":6,\"quarantined\":[{\"name\":\"web\"");
	assert_null(strstr(w.text, "steady")); /* kith wait does not count the instance */
}

/* Returns the hosts of the reply's instances, up to the key `end`. */
static unsigned hosts_of(const char *request, const char *end)
{
	static const char node[] = "\"node\":\"n";
	unsigned set = 0;

	settle();
	http_is(&w, request, 200);
	for (const char *p = w.text; (p = strstr(p, node)) != NULL && strstr(p, end) != NULL; p++)
		set |= 1u << (p[strlen(node)] - '0');
	return set;
}

static unsigned picked_hosts(void)
{
	return hosts_of("GET /kith/v1/pick/web?key=k&count=16", "]");
}

static void a_pick_without_a_port_needs_no_path(void **state)
{
	(void)state;
	for (int i = 0; i < HOSTS; i++)
		web[i].port = 0;
	w.rpc.node->relayed = ALL & ~3;
	assert_int_equal(picked_hosts(), ALL);
	assert_int_equal(hosts_of("GET /kith/v1/services", "\"total\""), 3);
	http_holds(&w, "\"total\":2,\"quarantined\":[{\"name\":\"web\"");
	assert_null(strstr(w.text, "steady")); /* kith wait counts only the usable ones */
	assert_int_equal(hosts_of("GET /kith/v1/services?limit=1", "\"next\""), 1 | 4);

	web[2].port = PORT;
	web[3].ports = bytes("\x81\xa4grpc\x51");
	web[4].maintenance = true;
	web[5].health = KITH_SERVICE_CRITICAL;
	assert_int_equal(picked_hosts(), 3 | 1 << 6);
	w.rpc.node->members[6].status = KITH_STATUS_FAILED;
	assert_int_equal(picked_hosts(), 3);
}

static void a_pick_without_a_port_fails_open_on_all_hosts_alike(void **state)
{
	(void)state;
	w.rpc.node->relayed = ALL & ~1;
	for (int i = 0; i < HOSTS; i++) {
		web[i].port = 0;
		web[i].meta = bytes("\x81\xaekith-fail-open\xa4true");
		web[i].health = i == 1 ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL;
	}
	assert_int_equal(picked_hosts(), 2);
	web[1].health = KITH_SERVICE_CRITICAL;
	assert_int_equal(picked_hosts(), ALL);
}

static void an_omitted_instance_has_no_passing_check(void **state)
{
	(void)state;
	report(1, true);
	http_is(&w, "GET /v1/health/checks/web?filter=Node==n1", 200);
	http_holds(&w, "\"_circuit_breaker:web\"");
	assert_null(strstr(w.text, "passing"));
}

static void the_classic_selection_follows_member_states(void **state)
{
	(void)state;
	kith_routing_set_classic(&w.rpc.directory, true);
	w.rpc.node->members[1].silent = w.rpc.node->members[2].unconfirmed = true;
	settle();
	assert_int_equal(by_dns("web.service.kith"), ALL);
	for (int i = 4; i < HOSTS; i++)
		report(i, true);
	assert_int_equal(by_dns("web.service.b.kith"), 0); /* the floor is the whole service's */
	for (int i = 0; i < HOSTS; i++)
		w.rpc.node->members[i].quarantined = true;
	settle();
	assert_int_equal(by_dns("web.service.kith"), 0);
	assert_false(w.rpc.node->is_relied_on[1]);
	kith_routing_set_classic(&w.rpc.directory, false);
	settle();
	assert_int_equal(by_dns("web.service.kith"), 0x49);
	assert_int_equal(in_history, 0x49);
}

static void a_host_relies_on_what_it_answered_with_for_an_hour_or_two(void **state)
{
	(void)state;
	assert_false(w.rpc.node->is_relied_on[1]);
	assert_int_equal(by_dns("web.service.kith"), ALL);
	for (int hour = 0; hour < 2; hour++) {
		settle();
		assert_true(w.rpc.node->is_relied_on[1]);
		http_run(&w, 3600 * KITH_SECOND);
	}
	assert_false(w.rpc.node->is_relied_on[1]);
}

static void an_external_service_is_in_every_zone_of_its_majority(void **state)
{
	static const char *const spellings[] = {"\x91\xab"
						"2001:db8::7",
						"\x91\xaf"
						"2001:DB8:0::007"};

	(void)state;
	for (int i = 0; i < HOSTS; i++) {
		web[i].port = PORT;
		web[i].addrs = bytes(spellings[i % 2]);
		web[i].meta = bytes("\x81\xadkith-external\xa4true");
	}
	w.rpc.node->members[0].silent = true;
	settle();
	assert_int_equal(by_dns("web.service.a.kith"), 1);
	assert_int_equal(by_dns("web.service.b.kith"), 1);
	assert_int_equal(by_consul("GET /v1/health/service/web?passing&dc=b"), 1);
	http_is(&w, "GET /kith/v1/services?filter=zone%3Db", 200);
	http_holds(&w, "\"total\":1,");
	http_is(&w, "GET /kith/v1/services", 200);
	http_holds(&w, "\"total\":1,");
	http_holds(&w, "\"grade\":\"preferred\"");
	http_is(&w, "GET /metrics", 200);
	http_holds(&w, "kith_services{state=\"passing\"} 1\n");
}

static void doubt_leaves_each_address_family_an_instance(void **state)
{
	const struct dns_query q = dns_query("web.service.kith", DNS_A);

	(void)state;
	for (int i = 0; i < HOSTS; i++)
		web[i].addrs = bytes(i == 1 ? "\x91\xa9"
					      "192.0.2.1"
					    : "\x91\xa3::1");
	w.rpc.node->members[1].silent = true;
	settle();
	assert_int_equal(by_dns("web.service.kith") & 2, 0);
	assert_non_null(strstr(dns_told(&q, kith_dns_answer(dns, KITH_DNS_TCP, w.rpc.t,
							    (struct kith_bytes){q.p, q.len})),
			       "192.0.2.1"));
}

static void a_watcher_that_heard_of_silence_hears_of_the_return(void **state)
{
	struct kith_member *m = &w.rpc.node->members[2];
	char request[96];

	(void)state;
	m->silent = true;
	settle();
	m->silent = false;
	m->status = KITH_STATUS_FAILED;
	settle();
	(void)snprintf(request, sizeof(request), "GET /kith/v1/changes?kinds=service&from=%llu",
		       (unsigned long long)w.rpc.directory.index);
	m->status = KITH_STATUS_ALIVE;
	settle();
	http_is(&w, request, 200);
	http_holds(&w, "\"node\":\"n2\"");
	assert_null(strstr(w.text, "silent"));
}

static void a_silent_minority_needs_no_decision(void **state)
{
	const struct kith_name_group *g =
		kith_directory_offers(&w.rpc.directory, bytes("web")).group;

	(void)state;
	for (int i = 0; i < HOSTS; i++) {
		w.rpc.node->members[i].silent = true;
		settle();
		assert_int_equal(g->is_decided, i >= HOSTS / 2);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* A share's owner counts the instances that other hosts use. */
static void an_instance_without_a_path_is_usable_nearby(void **)
{
	struct kith_offer o = {.service = {.status = KITH_STATUS_ALIVE,
					   .health = KITH_SERVICE_PASSING,
					   .port = 80,
					   .unreachable = true},
			       .is_closed = true};

	assert_false(kith_offer_is_usable(&o));
	assert_true(kith_offer_is_usable_nearby(&o));
	o.service.maintenance = true;
	assert_false(kith_offer_is_usable_nearby(&o));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(all_interfaces_agree_and_keep_the_floor),
		TEST(silence_omits_wakes_and_keeps_the_steady_count),
		TEST(quarantine_omits_an_instance_but_moves_no_key),
		TEST(a_pick_without_a_port_needs_no_path),
		TEST(an_instance_without_a_path_is_usable_nearby),
		TEST(a_pick_without_a_port_fails_open_on_all_hosts_alike),
		TEST(an_omitted_instance_has_no_passing_check),
		TEST(doubt_leaves_each_address_family_an_instance),
		TEST(a_watcher_that_heard_of_silence_hears_of_the_return),
		TEST(a_silent_minority_needs_no_decision),
		TEST(the_classic_selection_follows_member_states),
		TEST(a_host_relies_on_what_it_answered_with_for_an_hour_or_two),
		TEST(an_external_service_is_in_every_zone_of_its_majority),
	};

	return cmocka_run_group_tests_name("query/grade", tests, NULL, NULL);
}
