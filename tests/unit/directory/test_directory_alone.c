/* SPDX-License-Identifier: ISC */
/* answers.when-alone, through every interface. The local instance, number 0, is drained. */
#include "unit/directory/grade_fixture.h"

enum { REMOTE = ALL & ~1 };

static void set_status(unsigned hosts, enum kith_status status)
{
	for (int i = 0; i < HOSTS; i++) {
		struct kith_member *m = &w.rpc.node->members[i];

		if ((hosts >> i & 1) == 0)
			continue;
		m->status = status;
		m->since = w.rpc.t.now;
		m->silent = false;
	}
	settle();
}

static void have_contact(int length_s)
{
	for (int i = 0; i < length_s; i++) {
		w.rpc.node->view.answered = w.rpc.t.now;
		http_run(&w, KITH_SECOND);
	}
}

static int set_up_default(void **state)
{
	set_up(state);
	web[0].maintenance = true;
	have_contact(1);
	return 0;
}

static int set_up_keeping(void **state)
{
	set_up_default(state);
	kith_alone_configure(&w.rpc.directory.alone, KITH_ALONE_KEEP);
	return 0;
}

static bool is_dns_marked(void)
{
	static const uint8_t opt[] = {0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0},
			     stale[] = {0, 6, 0, 15, 0, 2, 0, 3};
	struct dns_query q = dns_query("web.service.kith", DNS_SRV);
	struct kith_bytes answer;

	q.p[11] = 1; /* additional records */
	memcpy(q.p + q.len, opt, sizeof(opt));
	answer = kith_dns_answer(dns, KITH_DNS_TCP, w.rpc.t,
				 (struct kith_bytes){q.p, q.len + sizeof(opt)});
	return memcmp(answer.p + answer.len - sizeof(stale), stale, sizeof(stale)) == 0;
}

static void expect(unsigned answer, bool is_stale)
{
	assert_int_equal(by_dns("web.service.kith"), answer);
	assert_int_equal(is_dns_marked(), is_stale);
	assert_int_equal(by_dns("all.query.kith"), answer);
	assert_int_equal(by_api("GET /kith/v1/services?name=web"), answer);
	assert_int_equal(strstr(w.text, "\"stale\":true") != NULL, is_stale);
	assert_int_equal(by_api("GET /kith/v1/failover/all"), answer);
	assert_int_equal(by_usable_key(), answer);
	assert_int_equal(by_pick(), answer);
	assert_int_equal(by_checks("GET /v1/health/service/web"), answer);
	assert_int_equal(by_consul("GET /v1/query/all/execute"), answer);
	assert_int_equal(strstr(w.text, "Stale: ") != NULL, is_stale);
	http_is(&w, "GET /v1/health/state/passing", 200);
	assert_int_equal(strstr(w.text, "Stale: ") != NULL, is_stale);
}

static bool is_reported(void)
{
	http_is(&w, "GET /kith/v1/status", 200);
	return strstr(w.text, "answers_stale") != NULL;
}

static void only_instances_that_were_usable_are_kept(void **state)
{
	(void)state;
	web[1].maintenance = true;
	web[2].health = KITH_SERVICE_CRITICAL;
	set_status(1 << 3, KITH_STATUS_LEFT);
	set_status(1 << 4, KITH_STATUS_FAILED);
	w.rpc.node->members[5].silent = true;
	settle();
	have_contact(1);
	w.rpc.node->members[6].silent = true;
	settle();
	set_status(0x66, KITH_STATUS_FAILED);
	expect(1 << 6, true);
	assert_true(is_reported());
}

static void the_instance_of_a_sleeper_is_not_kept(void **state)
{
	(void)state;
	w.rpc.node->members[1].absence_mode = KITH_ABSENCE_MODE_SLEEP;
	set_status(REMOTE, KITH_STATUS_FAILED);
	expect(REMOTE & ~(1U << 1), true);
}

static void an_answer_is_kept_before_the_host_knows_that_it_is_alone(void **state)
{
	(void)state;
	set_status(ZONE_B, KITH_STATUS_FAILED);
	expect(REMOTE & ~ZONE_B, false);
	assert_int_equal(by_dns("web.service.b.kith"), ZONE_B);
	assert_int_equal(by_consul("GET /v1/health/service/web?dc=b&passing"), ZONE_B);
	assert_false(is_reported());
	have_contact(1);
	assert_int_equal(by_dns("web.service.b.kith"), 0);
}

static void unanswered_probes_show_a_cut_before_all_members_fail(void **state)
{
	(void)state;
	set_status(ZONE_B, KITH_STATUS_FAILED);
	http_run(&w, KITH_ALONE_CUT_PERIODS * KITH_SECOND);
	w.rpc.node->members[0].heard = w.rpc.t.now; /* the node's clock */
	settle();
	assert_true(is_reported());
	have_contact(2);
	assert_int_equal(by_dns("web.service.b.kith"), ZONE_B);
}

static void members_have_time_to_return(void **state)
{
	(void)state;
	set_status(REMOTE, KITH_STATUS_FAILED);
	http_run(&w, 600 * KITH_SECOND);
	expect(REMOTE, true);
	assert_int_equal(in_history & REMOTE, REMOTE);
	for (int host = 1; host <= 2; host++) {
		have_contact(KITH_ALONE_RETURN_PERIODS - 2);
		set_status(1u << host, KITH_STATUS_ALIVE);
	}
	expect(0x06, false);
	http_run(&w, 600 * KITH_SECOND); /* contact ends again */
	have_contact(KITH_ALONE_RETURN_PERIODS - 2);
	assert_int_equal(by_dns("web.service.b.kith"), ZONE_B);
	have_contact(4);
	assert_int_equal(by_dns("web.service.b.kith"), 0);
	assert_false(is_reported());
}

static void answers_from_another_port_are_no_contact(void **state)
{
	(void)state;
	w.rpc.node->members[1].addrs[0].port = w.rpc.node->members[4].addrs[0].port = 5490;
	web[1].maintenance = true;
	w.rpc.node->port_closed_at = w.rpc.node->view.answered;
	set_status(REMOTE & ~2, KITH_STATUS_FAILED);
	have_contact(2 * KITH_ALONE_RETURN_PERIODS);
	w.rpc.node->members[0].heard = w.rpc.t.now;
	settle();
	expect(REMOTE & ~0x12, true); /* the failure on the other port counts */
	assert_true(is_reported());

	w.rpc.node->port_closed_at = w.rpc.node->view.answered = w.rpc.t.now; /* a single answer */
	set_status(1 << 2, KITH_STATUS_ALIVE);
	have_contact(KITH_ALONE_RETURN_PERIODS - 2);
	assert_int_equal(by_dns("web.service.b.kith"), ZONE_B & ~0x10);
	have_contact(4);
	assert_int_equal(by_dns("web.service.b.kith"), 0);
	assert_false(is_reported());
}

static void a_report_from_another_port_is_no_contact(void **state)
{
	(void)state;
	w.rpc.node->port_closed_at = w.rpc.node->view.answered;
	have_contact(KITH_ALONE_CUT_PERIODS);
	w.rpc.node->members[4].unconfirmed = true;
	settle();
	set_status(ZONE_B, KITH_STATUS_FAILED);
	assert_int_equal(by_dns("web.service.b.kith"), ZONE_B);
}

static void rare_probes_on_the_port_are_no_cut(void **state)
{
	(void)state;
	w.rpc.node->port_closed_at = w.rpc.node->view.answered;
	have_contact(100);
	w.rpc.node->members[0].heard = w.rpc.t.now;
	set_status(ZONE_B, KITH_STATUS_FAILED);
	assert_false(is_reported());
	w.rpc.node->port_closed_at = 0;
	have_contact(1);
	assert_int_equal(by_dns("web.service.b.kith"), 0);
}

static void the_setting_works_during_an_outage_and_wakes_watchers(void **state)
{
	char request[96];

	(void)state;
	kith_alone_configure(&w.rpc.directory.alone, KITH_ALONE_EMPTY);
	set_status(REMOTE, KITH_STATUS_FAILED);
	expect(0, false);
	for (int keeps = 1; keeps >= 0; keeps--) {
		(void)snprintf(request, sizeof(request),
			       "GET /kith/v1/changes?kinds=service&from=%llu",
			       (unsigned long long)w.rpc.directory.index);
		kith_alone_configure(&w.rpc.directory.alone,
				     keeps ? KITH_ALONE_KEEP : KITH_ALONE_EMPTY);
		settle();
		expect(keeps ? REMOTE : 0, keeps);
		assert_int_equal(is_reported(), keeps);
		http_is(&w, request, 200);
		http_holds(&w, keeps ? "\"usable\":true" : "\"usable\":false");
	}
}

static void a_working_entry_of_a_list_goes_first(void **state)
{
	(void)state;
	lists[1] = (struct kith_failover){
		"far", 2, {{.service = "web", .zone = "b"}, {.service = "web"}}};
	set_status(REMOTE, KITH_STATUS_FAILED);
	assert_int_equal(by_dns("far.query.kith"), ZONE_B);
	web[0].maintenance = false;
	settle();
	assert_int_equal(by_dns("far.query.kith"), 1);
}

static void report_all(unsigned hosts, bool has_failed)
{
	for (int i = 0; i < HOSTS; i++)
		if ((hosts >> i & 1) != 0)
			report(i, has_failed);
}

static void breakers_move_a_list_between_stale_entries(void **state)
{
	(void)state;
	lists[1] = (struct kith_failover){
		"far", 2, {{.service = "web", .zone = "b"}, {.service = "web", .zone = "a"}}};
	set_status(REMOTE, KITH_STATUS_FAILED);
	report_all(ZONE_B, true);
	assert_int_equal(by_dns("far.query.kith"), REMOTE & ~ZONE_B);
	report_all(REMOTE & ~ZONE_B, true); /* the first of two doubtful entries answers */
	assert_int_not_equal(by_dns("far.query.kith") & ZONE_B, 0);
	report_all(REMOTE, false);
	assert_int_equal(by_dns("far.query.kith"), ZONE_B);
}

static void the_other_rules_of_an_answer_still_apply(void **state)
{
	(void)state;
	set_status(REMOTE, KITH_STATUS_FAILED);
	report(1, true);
	expect(REMOTE & ~2, true);
	report(1, false);
	kith_routing_set_classic(&w.rpc.directory, true);
	expect(REMOTE, true);
	kith_routing_set_classic(&w.rpc.directory, false);
	for (int i = 0; i < HOSTS; i++)
		web[i].health = KITH_SERVICE_CRITICAL;
	web[2].meta = bytes("\x81\xaekith-fail-open\xa4true");
	settle();
	expect(1 << 2, true);
}

static void the_last_vote_decides_about_an_external_service(void **state)
{
	(void)state;
	for (int i = 0; i < HOSTS; i++) {
		web[i].meta = bytes("\x81\xadkith-external\xa4true");
		web[i].addrs = bytes("\x91\xa3::1");
		web[i].port = PORT;
	}
	web[1].health = KITH_SERVICE_CRITICAL;
	set_status(REMOTE, KITH_STATUS_FAILED);
	assert_int_equal(by_dns("web.service.kith"), 1);
	web[2].health = web[3].health = web[4].health = KITH_SERVICE_CRITICAL;
	settle();
	assert_int_equal(by_dns("web.service.kith"), 0);
}

/* --- auto --- */

static void lose_contact(void)
{
	http_run(&w, KITH_ALONE_CUT_PERIODS * KITH_SECOND);
	w.rpc.node->members[0].heard = w.rpc.t.now; /* the node's clock */
	settle();
}

/* Leaves this host with the members 1 and 2. */
static void shrink(void)
{
	set_status(REMOTE & ~0x06, KITH_STATUS_LEFT);
	have_contact(1);
}

static void the_second_loss_keeps_both_until_the_cut_ends(void **state)
{
	(void)state;
	shrink();
	lose_contact();
	set_status(1 << 1, KITH_STATUS_FAILED);
	assert_false(is_reported());
	w.rpc.node->members[2].status = web[2].status = KITH_STATUS_FAILED;
	w.rpc.node->view.changes++;
	w.rpc.node->view.service_changes++;
	assert_int_equal(kith_directory_update(&w.rpc.directory), 0);
	assert_true(kith_offer_is_stale(kith_directory_offer(&w.rpc.directory, 1))); /* at once */
	settle();
	expect(0x06, true);
	assert_true(is_reported());
	have_contact(1);
	web[1].maintenance = true;
	set_status(1 << 1, KITH_STATUS_ALIVE);
	expect(1 << 2, true);
	have_contact(KITH_ALONE_RETURN_PERIODS + 2);
	expect(0, false);
	set_status(1 << 1, KITH_STATUS_FAILED); /* the next cut starts anew */
	web[1].maintenance = false;
	lose_contact();
	expect(0, false);
}

static void move(kith_us at)
{
	kith_alone_set_move(&w.rpc.directory.alone, at);
	http_run(&w, 10 * KITH_MS);
}

static void lose_all(void)
{
	lose_contact();
	set_status(REMOTE, KITH_STATUS_FAILED);
	expect(REMOTE, true);
}

static void a_move_ends_the_private_addresses_until_the_host_is_back(void **)
{
	lose_all();
	move(w.rpc.t.now);
	expect(0, false);
	assert_false(is_reported());
	kith_alone_configure(&w.rpc.directory.alone, KITH_ALONE_KEEP);
	expect(REMOTE, true);
	kith_alone_configure(&w.rpc.directory.alone, KITH_ALONE_AUTO);
	have_contact(2); /* in the new network */
	expect(0, false);
	move(KITH_NEVER);
	expect(REMOTE, true);
}

static void a_move_keeps_the_public_addresses(void **)
{
	struct kith_member *members = w.rpc.node->members;

	members[1].addrs[0].ip[0] = members[2].addrs[0].ip[0] = 192;
	web[2].addrs = bytes("\x91\xa8"
			     "10.9.9.9");
	members[3].addrs[members[3].addr_count++] = members[3].addrs[0];
	members[3].addrs[0] = (struct kith_addr){.family = 6, .ip = {0xfd, [15] = 3}, .port = 5484};
	lose_contact();
	set_status(REMOTE, KITH_STATUS_FAILED);
	move(w.rpc.t.now);
	expect(1 << 1, true);
}

static void a_move_before_the_last_contact_ends_nothing(void **)
{
	move(w.rpc.t.now);
	have_contact(1);
	lose_all();
}

static void losses_in_turn_keep_nothing(void **state)
{
	(void)state;
	shrink();
	lose_contact();
	set_status(1 << 1, KITH_STATUS_FAILED);
	have_contact(1); /* too short to end the cut */
	lose_contact();
	set_status(1 << 2, KITH_STATUS_FAILED);
	expect(0, false);
}

static void a_host_with_contact_keeps_nothing(void **state)
{
	(void)state;
	set_status(ZONE_B, KITH_STATUS_FAILED);
	assert_int_equal(by_dns("web.service.b.kith"), 0);
}

static void an_announced_stop_is_no_loss(void **state)
{
	(void)state;
	shrink();
	w.rpc.node->members[1].back_s = 30;
	set_status(0x06, KITH_STATUS_FAILED);
	lose_contact();
	expect(0, false);
}

static void two_members_of_one_host_are_one_loss(void **state)
{
	struct kith_member *members = w.rpc.node->members;

	(void)state;
	members[2].addrs[0] = members[1].addrs[0];
	members[2].addrs[0].port = 5490;
	shrink();
	set_status(0x06, KITH_STATUS_FAILED);
	lose_contact();
	expect(0, false);
}

static void losses_on_two_ports_add_up(void **state)
{
	(void)state;
	w.rpc.node->members[2].addrs[0].port = 5490;
	shrink();
	set_status(0x06, KITH_STATUS_FAILED);
	lose_contact();
	expect(0x06, true);
	kith_alone_configure(&w.rpc.directory.alone, KITH_ALONE_EMPTY);
	expect(0, false);
}

static void only_keep_stops_the_forgetting(void **state)
{
	(void)state;
	shrink();
	set_status(0x06, KITH_STATUS_FAILED);
	lose_contact();
	http_run(&w, KITH_SECOND);
	expect(0x06, true);
	assert_false(w.rpc.node->retains_failed);
	kith_alone_configure(&w.rpc.directory.alone, KITH_ALONE_KEEP);
	http_run(&w, KITH_SECOND);
	assert_true(w.rpc.node->retains_failed);
}

static void a_crash_on_a_port_that_answers_does_not_add_up(void **state)
{
	(void)state;
	w.rpc.node->members[2].addrs[0].port = w.rpc.node->members[3].addrs[0].port = 5490;
	web[3].maintenance = true;
	set_status(ZONE_B, KITH_STATUS_LEFT);
	w.rpc.node->port_closed_at = w.rpc.node->view.answered;
	set_status(1 << 1, KITH_STATUS_FAILED);
	have_contact(2 * KITH_ALONE_CUT_PERIODS);
	w.rpc.node->members[0].heard = w.rpc.t.now;
	set_status(1 << 2, KITH_STATUS_FAILED);
	expect(0, false);
}

#define AUTO(name) cmocka_unit_test_setup_teardown(name, set_up_default, tear_down)
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_keeping, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_instances_that_were_usable_are_kept),
		TEST(the_instance_of_a_sleeper_is_not_kept),
		TEST(an_answer_is_kept_before_the_host_knows_that_it_is_alone),
		TEST(unanswered_probes_show_a_cut_before_all_members_fail),
		TEST(members_have_time_to_return),
		TEST(answers_from_another_port_are_no_contact),
		TEST(a_report_from_another_port_is_no_contact),
		TEST(rare_probes_on_the_port_are_no_cut),
		TEST(the_setting_works_during_an_outage_and_wakes_watchers),
		TEST(a_working_entry_of_a_list_goes_first),
		TEST(breakers_move_a_list_between_stale_entries),
		TEST(the_other_rules_of_an_answer_still_apply),
		TEST(the_last_vote_decides_about_an_external_service),
		AUTO(a_working_entry_of_a_list_goes_first),
		AUTO(the_second_loss_keeps_both_until_the_cut_ends),
		AUTO(a_move_ends_the_private_addresses_until_the_host_is_back),
		AUTO(a_move_keeps_the_public_addresses),
		AUTO(a_move_before_the_last_contact_ends_nothing),
		AUTO(losses_in_turn_keep_nothing),
		AUTO(a_host_with_contact_keeps_nothing),
		AUTO(an_announced_stop_is_no_loss),
		AUTO(two_members_of_one_host_are_one_loss),
		AUTO(losses_on_two_ports_add_up),
		AUTO(only_keep_stops_the_forgetting),
		AUTO(a_crash_on_a_port_that_answers_does_not_add_up),
	};

	return cmocka_run_group_tests_name("query/alone", tests, NULL, NULL);
}
