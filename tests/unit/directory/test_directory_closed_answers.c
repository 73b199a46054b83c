/* SPDX-License-Identifier: ISC */
/* What the tests of ports mean for the answers. */
#include "unit/directory/closed_fixture.h"

/* --- owners that see no socket --- */

/* A firewall rule forwards the port of host 2. */
static void an_accepted_test_overrules_the_owner(void **state)
{
	(void)state;
	web[1].health = web[2].health = KITH_SERVICE_CRITICAL;
	state_socket(H1 | H2, "none");
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	assert_int_equal(kith_offer_reason(kith_directory_offer(d, 2)), KITH_REASON_WARNING);
	assert_int_equal(steady_total(), HOSTS - 1);
	assert_false(status_has("port_closed"));
	results[2][SERVICE] = KITH_DIAL_REFUSED;
	assert_int_equal(answer_after_s(21), ALL & ~H1 & ~H2);
}

static void a_test_from_before_the_loss_of_the_socket_overrules_nothing(void **state)
{
	(void)state;
	(void)answer_after_s(10);
	results[2][SERVICE] = KITH_DIAL_REFUSED;
	web[2].health = KITH_SERVICE_CRITICAL;
	state_socket(H2, "none");
	assert_int_equal(answer(), ALL & ~H1 & ~H2);
}

/* Host 1 gets UDP through a redirect, so it refuses TCP like a server that never started. */
static void a_sign_of_udp_keeps_a_port_without_a_socket(void **state)
{
	static const struct {
		const char *sibling, *tags;
		bool stays;
	} rows[] = {{"tcp", "", false},
		    {"udp", "", true},
		    {"both", "", true},
		    {"tcp", "\x92\xa2v2\xa3UDP", true},
		    {"tcp", "\x91\xa4udpx", false}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		tear_down(state);
		set_up_closed(state);
		results[1][SERVICE] = KITH_DIAL_REFUSED;
		web[1].tags = bytes(rows[i].tags);
		state_socket(H1, NULL);
		state_socket(H2, rows[i].sibling);
		for (int hours = 0; hours < 3; hours++) {
			assert_int_equal(answer_after_s(20), rows[i].stays ? ALL : ALL & ~H1);
			run_s(3000);
		}
		state_socket(H1, "tcp");
		assert_int_equal(answer_after_s(20), ALL & ~H1);
	}
}

/* Further tests would use up a rate limit. */
static void a_refused_port_rests_for_20_s(void **)
{
	results[1][SERVICE] = KITH_DIAL_REFUSED;
	assert_int_equal(answer_after_s(5), ALL & ~H1);
	results[1][SERVICE] = KITH_DIAL_ACCEPTED;
	run_s(17);
	assert_int_equal(tests[1][SERVICE], 2);
	assert_int_equal(answer_after_s(3), ALL);
}

static void a_rejected_port_rests_for_a_minute(void **)
{
	results[1][SERVICE] = KITH_DIAL_REFUSED;
	rejecting = H1;
	assert_int_equal(answer_after_s(5), ALL & ~H1);
	results[1][SERVICE] = KITH_DIAL_ACCEPTED;
	run_s(57);
	assert_int_equal(tests[1][SERVICE], 2);
	assert_int_equal(answer_after_s(3), ALL);
}

static void an_empty_answer_waits_for_that_test(void **state)
{
	(void)state;
	for (int i = 0; i < HOSTS; i++)
		web[i].health = KITH_SERVICE_CRITICAL;
	state_socket(H2, "none");
	assert_true(kith_closed_look_up(d, bytes("web"), w.rpc.t.now));
	assert_int_equal(d->families.resume_at, w.rpc.t.now + KITH_FAMILIES_HOLD_US);
	run_ms(KITH_FAMILIES_HOLD_US / KITH_MS);
	assert_false(kith_closed_look_up(d, bytes("web"), w.rpc.t.now));
	assert_int_equal(answer(), H2);
}

static void a_server_that_has_gone_keeps_its_name_but_ends_no_wait(void **state)
{
	(void)state;
	set_results(ALL, KITH_DIAL_ACCEPTED, KITH_DIAL_REFUSED);
	for (int i = 0; i < HOSTS; i++)
		web[i].health = KITH_SERVICE_CRITICAL;
	web[2].meta = bytes("\x82\xaekith-fail-open\xa4true\xabkith-socket\xa4none");
	settle();
	assert_false(kith_closed_look_up(d, bytes("web"), w.rpc.t.now));
	assert_int_equal(answer_after_s(10), H2);
	assert_int_equal(by_pick(), H2);
	assert_int_equal(steady_total(), 0);
	kith_routing_set_classic(d, true);
	settle();
	assert_int_equal(answer(), H2);
	kith_routing_set_classic(d, false);
	results[2][SERVICE] = KITH_DIAL_ACCEPTED;
	(void)answer_after_s(30);
	assert_int_equal(by_consul("GET /v1/health/service/web?passing"), H2);
}

/* --- answers --- */

static void picks_and_waits_omit_it_only_on_a_host_without_an_instance(void **state)
{
	(void)state;
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	assert_int_equal(by_pick(), ALL);
	assert_int_equal(steady_total(), HOSTS);
	withdraw_own();
	assert_int_equal(by_pick(), REMOTE & ~H1);
	assert_int_equal(steady_total(), HOSTS - 2);
}

static void a_failover_list_keeps_its_closed_entry_under_test(void **state)
{
	(void)state;
	web[2].name = bytes("www");
	for (int i = 0; i < HOSTS; i++)
		web[i].maintenance = i != 1 && i != 2;
	drop_all(H1);
	lists[0] = (struct kith_failover){"all", 2, {{.service = "web"}, {.service = "www"}}};
	kith_changes_failovers(&w.rpc.app, lists, 2);
	settle();
	assert_int_equal(by_dns("all.query.kith"), H1);
	for (int i = 0; i < 4 * 60; i++) {
		run_s(60);
		assert_int_equal(by_dns("all.query.kith"), H2);
	}
}

/* Four of seven stop accepting, and three leave at once. */
static void ports_that_may_be_overloaded_stay_for_ten_minutes(void **state)
{
	(void)state;
	results[1][SERVICE] = KITH_DIAL_ACCEPTED;
	(void)answer_after_s(10);
	for (int i = 1; i <= 4; i++) {
		results[i][SERVICE] = KITH_DIAL_SILENT;
		hang(i);
	}
	assert_int_equal(answer_after_s(590), ALL & ~0x0e);
	assert_int_equal(answer_after_s(50), ALL & ~0x1e);
}

static void so_do_ports_that_only_programs_have_used(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	(void)answer();
	for (int i = 1; i < HOSTS; i++)
		use(i, web[i].port);
	run_s(10);
	set_results(REMOTE & ~H1, KITH_DIAL_ACCEPTED, KITH_DIAL_SILENT);
	for (int i = 2; i < HOSTS; i++)
		hang(i);
	assert_int_equal(answer_after_s(60), ALL & ~0x1c);
	assert_true(is_closed(6));
}

/* Host 2 has the only other instance, whose new container may still be starting. */
static void an_untried_instance_displaces_no_closed_one(void **)
{
	for (int i = 0; i < HOSTS; i++)
		web[i].maintenance = i != 1 && i != 2;
	settle();
	assert_int_equal(answer_after_s(10), H2);
	web[2].maintenance = true;
	settle();
	results[2][SERVICE] = KITH_DIAL_REFUSED;
	web[2].maintenance = false;
	settle();
	for (int i = 0; i < 60; i++)
		assert_int_equal(answer_after_s(1), H1 | H2);
	results[2][SERVICE] = KITH_DIAL_ACCEPTED;
	assert_int_equal(answer_after_s(31), H2);
}

/* A query can come between the update that adds an instance and the review that adds its port. */
static void nor_does_a_new_instance_before_its_review(void **)
{
	for (int i = 0; i < HOSTS; i++)
		web[i].maintenance = i != 1 && i != 2;
	settle();
	assert_int_equal(answer_after_s(10), H2);
	web[2].port = PORT + 9;
	kith_directory_rescan(d);
	assert_int_equal(kith_directory_update(d), 0);
	assert_int_equal(by_dns("web.service.kith"), H1 | 1 << 9);
}

static void no_answer_becomes_empty(void **state)
{
	(void)state;
	drop_all(REMOTE);
	assert_int_equal(answer_after_s(12), 1); /* the floor would keep four */
	assert_true(status_has("likewise for 5 more ports"));
	assert_int_equal(by_dns("far.query.kith"), ZONE_B);
	assert_int_equal(by_api("GET /kith/v1/services?name=web&filter=zone%3Db"), ZONE_B);
	web[0].maintenance = true;
	settle();
	assert_int_equal(answer(), REMOTE);
	assert_int_equal(by_usable_key(), REMOTE);
	assert_int_equal(by_checks("GET /v1/health/service/web"), REMOTE);
	for (int i = 0; i < HOSTS; i++) {
		web[i].maintenance = false;
		web[i].health = KITH_SERVICE_CRITICAL;
		web[i].meta = bytes("\x81\xaekith-fail-open\xa4true");
	}
	settle();
	assert_int_equal(answer(), ALL);
}

static void a_silent_instance_does_not_count_as_preferred(void **state)
{
	(void)state;
	drop_all(REMOTE & ~H2);
	assert_int_equal(answer_after_s(10), 1 | H2);
	web[0].maintenance = true;
	silence(H2);
	assert_int_equal(answer(), REMOTE & ~H2);
}

static void an_omission_brings_no_silent_instance_back(void **state)
{
	(void)state;
	drop_all(0x0e);
	silence(ZONE_B);
	assert_int_equal(answer(), ALL & ~ZONE_B);
	assert_int_equal(answer_after_s(10), 1);
}

static void closed_instances_leave_the_floor_to_the_others(void **state)
{
	(void)state;
	drop_all(0x0e);
	silence(0x3e);
	assert_int_equal(answer_after_s(10), ALL & ~0x3e);
}

/* --- bad networks and large ones --- */

static void a_round_trip_of_2_s_closes_no_open_port(void **state)
{
	for (int is_measured = 0; is_measured <= 1; is_measured++) {
		tear_down(state);
		set_up_closed(state);
		set_rtt(2 * KITH_SECOND, is_measured ? 2 * KITH_SECOND : -1);
		assert_int_equal(answer_after_s(21), ALL & ~H1);
		assert_int_equal(tests[2][SERVICE], 1);
		results[1][SERVICE] = KITH_DIAL_ACCEPTED;
		assert_int_equal(answer_after_s(32), ALL);
	}
}

/* Six ports for ten days are 8640 rounds. With two misses of two SYNs, 11 of those would fail. */
static void loss_closes_no_open_port(void **state)
{
	const uint64_t index = d->last.services;

	(void)state;
	set_rtt(2 * KITH_SECOND, 2 * KITH_SECOND);
	set_results(REMOTE, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	loss_percent = 10;
	for (int half_round = 0; half_round < 2 * 1440; half_round++)
		assert_int_equal(answer_after_s(300), ALL);
	assert_in_range(tests[1][SERVICE], 1400, 1480);
	assert_int_equal(d->last.services, index);
}

static void a_wall_is_found_without_a_scan(void **state)
{
	(void)state;
	add_ports(FAKE_SERVICES - HOSTS);
	results[HOSTS - 1][SERVICE] = KITH_DIAL_SILENT;
	(void)answer_after_s(15);
	assert_int_equal(d->states[KITH_OFFER_DOUBTFUL], FAKE_SERVICES - HOSTS + 2);
	assert_in_range(unanswered_syns[HOSTS - 1], 1, 16);
	run_s(600);
	assert_in_range(unanswered_syns[HOSTS - 1], 1, 16 + 10 * 12);
	results[HOSTS - 1][SERVICE] = KITH_DIAL_ACCEPTED;
	(void)answer_after_s(30);
	assert_in_range(d->states[KITH_OFFER_DOUBTFUL], 1, 5);
}

/* The last host runs 20 other services, whose ports it drops. */
static void the_latest_lookup_behind_a_wall_is_tested_first(void **state)
{
	struct kith_node *n = w.rpc.node;

	(void)state;
	add_ports(20);
	for (uint32_t i = HOSTS; i < n->service_count; i++)
		n->services[i].name = bytes("zzz");
	fake_node_offer(n, member(2), "zzz", 1)->meta = web[2].meta;
	open_port = web[HOSTS - 1].port = 9999;
	results[HOSTS - 1][SERVICE] = KITH_DIAL_SILENT;
	settle();
	(void)kith_closed_look_up(d, bytes("zzz"), w.rpc.t.now);
	run_s(15);
	(void)answer_after_s(1);
	assert_true(is_closed(HOSTS - 1));
	(void)answer_after_s(30);
	assert_false(is_closed(HOSTS - 1));
}

static void a_port_in_use_is_not_presumed_closed(void **)
{
	add_ports(20);
	results[HOSTS - 1][SERVICE] = KITH_DIAL_SILENT;
	(void)answer();
	use(HOSTS - 1, 9019);
	(void)answer_after_s(15);
	assert_int_equal(d->states[KITH_OFFER_DOUBTFUL], 1 + 20);
}

static void an_open_port_in_a_wall_stays(void **state)
{
	(void)state;
	open_port = PORT + HOSTS - 1;
	(void)answer_after_s(10);
	add_ports(20);
	results[HOSTS - 1][SERVICE] = KITH_DIAL_SILENT;
	for (int i = 0; i < 30; i++)
		assert_int_equal(answer_after_s(30), ALL & ~H1);
	assert_int_equal(d->states[KITH_OFFER_DOUBTFUL], 1 + 20);
}

int main(void)
{
	const struct CMUnitTest all[] = {
		TEST(an_accepted_test_overrules_the_owner),
		TEST(a_test_from_before_the_loss_of_the_socket_overrules_nothing),
		TEST(a_sign_of_udp_keeps_a_port_without_a_socket),
		TEST(a_refused_port_rests_for_20_s),
		TEST(a_rejected_port_rests_for_a_minute),
		TEST(an_empty_answer_waits_for_that_test),
		TEST(a_server_that_has_gone_keeps_its_name_but_ends_no_wait),
		TEST(picks_and_waits_omit_it_only_on_a_host_without_an_instance),
		TEST(a_failover_list_keeps_its_closed_entry_under_test),
		TEST(ports_that_may_be_overloaded_stay_for_ten_minutes),
		TEST(so_do_ports_that_only_programs_have_used),
		TEST(an_untried_instance_displaces_no_closed_one),
		TEST(nor_does_a_new_instance_before_its_review),
		TEST(no_answer_becomes_empty),
		TEST(a_silent_instance_does_not_count_as_preferred),
		TEST(an_omission_brings_no_silent_instance_back),
		TEST(closed_instances_leave_the_floor_to_the_others),
		TEST(a_round_trip_of_2_s_closes_no_open_port),
		TEST(loss_closes_no_open_port),
		TEST(a_wall_is_found_without_a_scan),
		TEST(the_latest_lookup_behind_a_wall_is_tested_first),
		TEST(a_port_in_use_is_not_presumed_closed),
		TEST(an_open_port_in_a_wall_stays),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}
