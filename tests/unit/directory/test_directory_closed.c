/* SPDX-License-Identifier: ISC */
#include "unit/directory/closed_fixture.h"

/* --- what is tested --- */

static void a_sound_network_gets_one_connection_for_each_owner(void **state)
{
	(void)state;
	set_results(ALL, KITH_DIAL_ACCEPTED, KITH_DIAL_SILENT);
	set_results(H1, KITH_DIAL_REFUSED, KITH_DIAL_SILENT);
	assert_int_equal(answer_after_s(1800), ALL);
	for (int i = 0; i < HOSTS; i++) {
		assert_int_equal(tests[i][GOSSIP], i > 0);
		assert_int_equal(tests[i][SERVICE], 0);
	}
	assert_null(d->closed.queue);
}

static void only_a_lookup_starts_tests_and_they_end(void **state)
{
	(void)state;
	(void)by_api("GET /kith/v1/services");
	(void)by_usable_key();
	run_s(60);
	assert_int_equal(tests[1][GOSSIP], 0);
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	run_s(2 * 3600 + 60);
	assert_null(d->closed.queue);
	assert_int_equal(by_usable_key(), ALL);
}

static void an_open_port_behind_a_silent_gossip_port_is_rarely_tested(void **state)
{
	(void)state;
	set_results(H1, KITH_DIAL_SILENT, KITH_DIAL_ACCEPTED);
	set_results(H2, KITH_DIAL_SILENT, KITH_DIAL_REFUSED);
	assert_int_equal(answer_after_s(1500), ALL);
	assert_int_equal(tests[1][SERVICE], 3);
	assert_int_equal(tests[2][SERVICE], 3);
	assert_int_equal(tests[1][GOSSIP], 4);
	assert_false(status_has("port_closed"));
}

/* Two SYNs in 30 s stay below ufw limit. */
static void a_silent_port_gets_a_short_test_every_30_s(void **state)
{
	struct kith_closed_test t;

	(void)state;
	(void)answer_after_s(10);
	assert_int_equal(tests[1][SERVICE], 2);
	run_s(300);
	assert_int_equal(tests[1][SERVICE], 12);
	assert_true(kith_closed_next(d, kith_closed_deadline(&d->closed), &t));
	assert_in_range(t.timeout_us, KITH_SECOND, 2 * KITH_SECOND - 1);
}

static void hosts_that_are_down_or_elsewhere_get_no_test(void **state)
{
	(void)state;
	drop_all(REMOTE);
	w.rpc.node->relayed = H1;
	member(2)->status = KITH_STATUS_FAILED;
	web[3].maintenance = true;
	web[4].addrs = bytes("\x91\xa8"
			     "10.9.9.9");
	web[5].port = 0;
	settle();
	(void)answer_after_s(60);
	for (int i = 1; i <= 5; i++)
		assert_int_equal(tests[i][GOSSIP] + tests[i][SERVICE], 0);
}

static void critical_and_external_instances_get_no_test(void **state)
{
	(void)state;
	web[1].health = KITH_SERVICE_CRITICAL;
	web[2].addrs = bytes("\x91\xa8"
			     "10.0.0.3");
	web[2].meta = bytes("\x81\xad"
			    "kith-external\xa4true");
	settle();
	(void)answer_after_s(60);
	assert_int_equal(tests[1][GOSSIP] + tests[2][GOSSIP], 0);
}

/* Starts the next test when it is due, and leaves its end to the caller. */
static struct kith_closed_test next_test(void)
{
	struct kith_closed_test t;

	http_run(&w, kith_us_max(kith_closed_deadline(&d->closed), w.rpc.t.now) - w.rpc.t.now);
	assert_true(kith_closed_next(d, w.rpc.t.now, &t));
	return t;
}

/* Leaves the gossip port of host 1 as the only one to test. */
static void look_up_one_owner(void)
{
	for (int i = 0; i < HOSTS; i++)
		web[i].port = i == 1 ? web[i].port : 0;
	silence(H1);
	(void)answer();
}

static void tests_do_not_start_in_a_burst(void **state)
{
	struct kith_closed_test t;

	(void)state;
	(void)answer();
	t = next_test();
	assert_false(kith_closed_next(d, t.started_at, &t));
}

/* --- what is closed --- */

/* Each test here ends at once, as it does after an ICMP error. */
static void both_ports_need_two_misses_at_different_times(void **state)
{
	struct kith_closed_test t, gossip;

	(void)state;
	look_up_one_owner();
	gossip = next_test();
	kith_closed_conclude(d, &gossip, true);
	t = next_test();
	assert_int_equal(t.path.port, PORT + 1);
	kith_closed_conclude(d, &t, true);
	gossip = next_test();
	assert_int_equal(gossip.path.port, 0);
	assert_in_range(kith_closed_deadline(&d->closed) - t.started_at, 3 * KITH_SECOND,
			4 * KITH_SECOND);
	t = next_test();
	kith_closed_conclude(d, &t, true);
	assert_false(kith_directory_offer(d, 1)->is_closed);
	kith_closed_conclude(d, &gossip, true);
	assert_true(kith_directory_offer(d, 1)->is_closed);
}

static void a_reply_from_a_former_address_does_not_count(void **state)
{
	struct kith_closed_test former;

	(void)state;
	look_up_one_owner();
	former = next_test();
	member(1)->addrs[0].ip[2] = 9;
	settle();
	assert_int_equal(next_test().path.to[0].ip[2], 9);
	former.path.results[0] = KITH_DIAL_ACCEPTED;
	kith_closed_conclude(d, &former, true);
	assert_non_null(d->closed.queue);
}

static void a_closed_instance_leaves_after_8_s_and_is_explained(void **state)
{
	const uint64_t index = kith_directory_offers(d, bytes("web")).index;

	(void)state;
	assert_int_equal(answer_after_s(7), ALL);
	assert_int_equal(answer_after_s(1), ALL & ~H1);
	assert_in_range(kith_directory_offers(d, bytes("web")).index, index + 1, d->index);
	assert_int_equal(by_api("GET /kith/v1/services?name=web"), ALL & ~H1);
	assert_int_equal(by_consul("GET /v1/health/service/web?passing"), ALL & ~H1);
	assert_int_equal(by_usable_key(), ALL & ~H1);
	assert_int_equal(by_api("GET /kith/v1/services?all=true&filter=state%3Dclosed"), H1);
	assert_non_null(strstr(w.text, "\"grade\":\"doubtful\",\"reason\":\"closed\""));
	assert_int_equal(in_history, ALL & ~H1);
	assert_non_null(strstr(last_reason, "port closed"));
	assert_int_equal(d->states[KITH_OFFER_DOUBTFUL], 1);
	assert_true(status_has("port 8001 of n1 get no reply"));
}

static void picks_and_waits_disregard_closed_ports(void **state)
{
	(void)state;
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	assert_int_equal(by_pick(), ALL);
	http_is(&w, "GET /kith/v1/services?name=web", 200);
	assert_non_null(strstr(w.text, "\"steady_total\":7"));
}

static void either_port_brings_it_back_within_30_s(void **state)
{
	for (int kind = GOSSIP; kind <= SERVICE; kind++) {
		tear_down(state);
		set_up_closed(state);
		assert_int_equal(answer_after_s(100), ALL & ~H1);
		results[1][kind] = KITH_DIAL_REFUSED;
		assert_int_equal(answer_after_s(30), ALL);
		assert_int_equal(in_history, ALL);
		assert_false(status_has("port_closed"));
	}
}

/* The host was down during the tests. Its firewall may admit either port. */
static void a_host_that_returns_is_tested_at_once(void **state)
{
	for (int kind = GOSSIP; kind <= SERVICE; kind++) {
		tear_down(state);
		set_up_closed(state);
		silence(H1);
		assert_int_equal(answer_after_s(10), ALL & ~H1);
		results[1][kind] = KITH_DIAL_ACCEPTED;
		silence(0);
		assert_int_equal(answer_after_s(1), ALL);
	}
}

static void a_host_that_keeps_returning_gets_a_test_every_5_s(void **state)
{
	(void)state;
	(void)answer_after_s(10);
	for (int i = 0; i < 30; i++) {
		silence(H1);
		run_s(1);
		silence(0);
		run_s(1);
	}
	assert_in_range(tests[1][SERVICE], 2 + 10, 2 + 13);
}

static void a_service_on_udp_stays_unless_its_host_is_silent(void **state)
{
	unsigned witnesses = 0;

	(void)state;
	set_results(ALL & ~H1, KITH_DIAL_ACCEPTED, KITH_DIAL_REFUSED);
	assert_int_equal(answer_after_s(3000), ALL);
	for (int i = 0; i < HOSTS; i++)
		witnesses += i != 1 ? tests[i][SERVICE] : 0;
	assert_in_range(witnesses, HOSTS, 14);
	silence(H1);
	assert_int_equal(kith_offer_reason(kith_directory_offer(d, 1)), KITH_REASON_CLOSED);
}

static void a_later_witness_proves_tcp(void **state)
{
	(void)state;
	set_results(ALL & ~H1, KITH_DIAL_ACCEPTED, KITH_DIAL_REFUSED);
	results[4][SERVICE] = KITH_DIAL_ACCEPTED;
	assert_int_equal(answer_after_s(10), ALL);
	assert_int_equal(answer_after_s(60), ALL & ~H1);
}

static void one_open_named_port_keeps_the_instance(void **state)
{
	for (int is_open = 0; is_open <= 1; is_open++) {
		tear_down(state);
		set_up_closed(state);
		web[1].ports = bytes("\x81\xa3"
				     "api\x51");
		open_port = is_open ? 0x51 : 0;
		settle();
		assert_int_equal(answer_after_s(20), is_open ? ALL : ALL & ~H1);
	}
}

/* A server on 0.0.0.0 publishes the IPv4 address of its host. */
static void both_families_must_be_silent(void **state)
{
	struct kith_closed_test t;

	(void)state;
	member(1)->addrs[1] = (struct kith_addr){.family = 6, .port = 5484, .ip = {0xfd}};
	member(1)->addr_count = 2;
	web[1].addrs = bytes("\x91\xa8"
			     "10.0.0.2");
	settle();
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	assert_true(kith_closed_next(d, kith_closed_deadline(&d->closed), &t));
	assert_int_equal(t.path.to[0].family, 4);
	assert_int_equal(t.path.to[1].family, 6);
	t.path.results[1] = KITH_DIAL_ACCEPTED;
	kith_closed_conclude(d, &t, true);
	settle();
	assert_int_equal(answer(), ALL);
}

static void a_host_with_two_cards_gets_no_test(void **state)
{
	(void)state;
	member(1)->addrs[1] = (struct kith_addr){.family = 4, .port = 5484, .ip = {100, 64, 0, 2}};
	member(1)->addr_count = 2;
	settle();
	assert_int_equal(answer_after_s(60), ALL);
	assert_int_equal(tests[1][GOSSIP], 0);
}

/* The owner lists them for a service at localhost, or beside one at a further address. */
static void an_instance_at_both_cards_is_tested_in_a_partial_mesh(void **state)
{
	(void)state;
	w.rpc.node->unanswered = 1; /* which makes the mesh partial */
	for (int i = 1; i <= 2; i++) {
		member(i)->addrs[1] =
			(struct kith_addr){.family = 4, .port = 5484, .ip = {10, 1, 0, i + 1}};
		member(i)->addr_count = 2;
	}
	web[1].addrs = bytes("\x92\xa8"
			     "10.0.0.2\xa8"
			     "10.1.0.2");
	web[2].addrs = bytes("\x92\xa8"
			     "10.0.0.3\xa8"
			     "10.9.9.9");
	drop_all(H1 | H2);
	settle();
	assert_int_equal(answer_after_s(60), ALL & ~H1);
}

static void a_move_starts_anew(void **state)
{
	(void)state;
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	drop_all(H2);
	member(1)->addrs[0].ip[2] = member(2)->addrs[0].ip[2] = 9;
	settle();
	assert_int_equal(answer(), ALL);
	assert_int_equal(answer_after_s(10), ALL & ~H1 & ~H2);
	drop_all(REMOTE);
	member(0)->addrs[0].ip[2] = 9;
	settle();
	assert_int_equal(answer_after_s(10), 1);
	web[1].port = 0;
	web[2].addrs = bytes("\x91\xa8"
			     "10.9.9.9");
	settle();
	assert_false(kith_directory_offer(d, 1)->is_closed);
	assert_false(kith_directory_offer(d, 2)->is_closed);
}

static void a_test_that_was_not_made_is_no_miss(void **state)
{
	(void)state;
	has_descriptors = false;
	drop_all(REMOTE);
	silence(H1);
	(void)answer_after_s(200);
	assert_int_equal(kith_closed_summarize(d, NULL).count, 0);
	has_descriptors = true;
	assert_int_equal(answer_after_s(40), 1);
}

static void the_switch_ends_it_all(void **state)
{
	(void)state;
	assert_int_equal(answer_after_s(10), ALL & ~H1);
	kith_closed_configure(d, false);
	settle();
	assert_int_equal(answer_after_s(60), ALL);
	assert_int_equal(tests[1][SERVICE], 2);
	kith_closed_configure(d, true);
	assert_int_equal(answer_after_s(10), ALL & ~H1);
}

/* --- answers --- */

static void no_answer_becomes_empty(void **state)
{
	(void)state;
	drop_all(REMOTE);
	assert_int_equal(answer_after_s(10), 1); /* the floor would keep four */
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
		set_results(H2, KITH_DIAL_SILENT, KITH_DIAL_ACCEPTED);
		assert_int_equal(answer_after_s(21), ALL & ~H1);
		assert_int_equal(tests[2][SERVICE], 1);
		assert_int_equal(tests[3][GOSSIP], 1);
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
	set_results(REMOTE, KITH_DIAL_SILENT, KITH_DIAL_ACCEPTED);
	loss_percent = 10;
	for (int hour = 0; hour < 240; hour++)
		assert_int_equal(answer_after_s(3600), ALL);
	assert_in_range(tests[1][SERVICE], 1400, 1480);
	assert_int_equal(d->last.services, index);
}

static void a_port_that_has_replied_needs_three_misses(void **state)
{
	(void)state;
	results[1][SERVICE] = KITH_DIAL_ACCEPTED;
	(void)answer_after_s(10);
	drop_all(H1);
	assert_int_equal(answer_after_s(599), ALL);
	assert_int_equal(answer_after_s(4), ALL & ~H1);
	assert_int_equal(tests[1][SERVICE], 1 + 3);
}

static void hundreds_of_closed_ports_are_all_found(void **state)
{
	struct kith_node *n = w.rpc.node;
	static char ids[FAKE_SERVICES][8];

	(void)state;
	while (n->service_count < FAKE_SERVICES) {
		const uint32_t i = n->service_count;

		(void)snprintf(ids[i], sizeof(ids[i]), "w%u", i);
		fake_node_offer(n, member(HOSTS - 1), ids[i], (uint16_t)(9000 + i))->name =
			bytes("web");
	}
	drop_all(1 << (HOSTS - 1));
	settle();
	(void)answer_after_s(60);
	assert_int_equal(d->states[KITH_OFFER_DOUBTFUL], FAKE_SERVICES - HOSTS + 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_closed, tear_down)

int main(void)
{
	const struct CMUnitTest all[] = {
		TEST(a_sound_network_gets_one_connection_for_each_owner),
		TEST(only_a_lookup_starts_tests_and_they_end),
		TEST(an_open_port_behind_a_silent_gossip_port_is_rarely_tested),
		TEST(a_silent_port_gets_a_short_test_every_30_s),
		TEST(hosts_that_are_down_or_elsewhere_get_no_test),
		TEST(critical_and_external_instances_get_no_test),
		TEST(tests_do_not_start_in_a_burst),
		TEST(both_ports_need_two_misses_at_different_times),
		TEST(a_reply_from_a_former_address_does_not_count),
		TEST(a_closed_instance_leaves_after_8_s_and_is_explained),
		TEST(picks_and_waits_disregard_closed_ports),
		TEST(either_port_brings_it_back_within_30_s),
		TEST(a_host_that_returns_is_tested_at_once),
		TEST(a_host_that_keeps_returning_gets_a_test_every_5_s),
		TEST(a_service_on_udp_stays_unless_its_host_is_silent),
		TEST(a_later_witness_proves_tcp),
		TEST(one_open_named_port_keeps_the_instance),
		TEST(both_families_must_be_silent),
		TEST(a_host_with_two_cards_gets_no_test),
		TEST(an_instance_at_both_cards_is_tested_in_a_partial_mesh),
		TEST(a_move_starts_anew),
		TEST(a_test_that_was_not_made_is_no_miss),
		TEST(the_switch_ends_it_all),
		TEST(no_answer_becomes_empty),
		TEST(a_silent_instance_does_not_count_as_preferred),
		TEST(an_omission_brings_no_silent_instance_back),
		TEST(closed_instances_leave_the_floor_to_the_others),
		TEST(a_round_trip_of_2_s_closes_no_open_port),
		TEST(loss_closes_no_open_port),
		TEST(a_port_that_has_replied_needs_three_misses),
		TEST(hundreds_of_closed_ports_are_all_found),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}
