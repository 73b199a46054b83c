/* SPDX-License-Identifier: ISC */
/* When a port that has worked gets another test. Host 1 has the primary, and the others replicas. */
#include "api/state/feed.h"
#include "unit/directory/closed_fixture.h"

static struct kith_feed *feed;

static void set_up_primary(void **state)
{
	tear_down(state);
	set_up_closed(state);
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	for (int i = 0; i < HOSTS; i++)
		web[i].tags = bytes(i == 1 ? "\x91\xa7primary" : "");
	lists[0] = (struct kith_failover){"db", 1, {{.service = "web", .tags = "primary "}}};
	kith_changes_failovers(&w.rpc.app, lists, 1);
	settle();
}

/* A watch asks only once. */
static unsigned by_watch(const char *filter)
{
	const struct kith_feed_query query = {.name = bytes("web"), .filter = bytes(filter)};
	char why[KITH_EXPR_WHY_MAX];

	if (feed == NULL)
		assert_int_equal(kith_feed_join(&w.rpc.app, &query, &feed, why), 0);
	kith_feeds_update(&w.rpc.app);
	return 1u << kith_ranked_count(feed->rows);
}

static void each_interface_repeats_only_the_instance_that_it_names(void **state)
{
	static const struct {
		unsigned (*ask)(const char *question);
		const char *question;
	} rows[] = {{by_dns, "primary.web.service.kith"},
		    {by_dns, "db.query.kith"},
		    {by_api, "GET /kith/v1/services?name=web&filter=tag%3Dprimary"},
		    {by_api, "GET /kith/v1/services?name=web&filter=tag%3Dprimary&near=true"},
		    {by_api, "GET /kith/v1/pick/web?key=k&filter=tag%3Dprimary"},
		    {by_api, "GET /kith/v1/failover/db"},
		    {by_consul, "GET /v1/health/service/web?tag=primary"},
		    {by_consul, "GET /v1/query/db/execute"},
		    {by_watch, "tag=primary"}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		set_up_primary(state);
		for (int minute = 0; minute < 35; minute++) {
			assert_int_equal(rows[i].ask(rows[i].question), H1);
			(void)by_usable_key(); /* a monitor lists all instances */
			run_s(60);
		}
		kith_feed_leave(feed);
		feed = NULL;
		for (int host = 0; host < HOSTS; host++)
			if (tests[host][SERVICE] != (host == 1 ? 4 : 1))
				fail_msg("%s: host %d got %u tests", rows[i].question, host,
					 tests[host][SERVICE]);
	}
}

static void a_firewall_that_later_rejects_is_found(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	assert_int_equal(answer_after_s(10), ALL);
	results[1][SERVICE] = KITH_DIAL_REFUSED;
	rejecting = H1;
	assert_int_equal(answer_after_s(600), ALL & ~H1);
}

static void a_replica_is_tested_once_beside_a_port_that_stays_closed(void **state)
{
	set_up_primary(state);
	results[2][SERVICE] = KITH_DIAL_SILENT;
	for (int minute = 0; minute < 300; minute++) {
		assert_int_equal(by_dns("primary.web.service.kith"), H1);
		run_s(60);
	}
	assert_true(is_closed(2));
	assert_int_equal(tests[3][SERVICE], 1);
}

static void a_late_answer_brings_the_repeat_after_the_call_of_its_program(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	(void)answer();
	run_s(3000);
	(void)answer();
	run_ms(200);
	use(2, web[2].port);
	run_s(10);
	assert_int_equal(tests[1][SERVICE], 2);
	assert_int_equal(tests[2][SERVICE], 1);
}

/* A firewall that rejects has reached host 2, and host 1 gets a new server behind it. */
static void a_miss_at_another_instance_brings_one_test_at_once(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	(void)answer_after_s(60);
	set_results(H1 | H2, KITH_DIAL_ACCEPTED, KITH_DIAL_REFUSED);
	web[1].port = PORT + 9;
	settle();
	assert_int_equal(answer_after_s(10), ALL & ~H1 & ~H2);
	run_s(500);
	assert_int_equal(tests[3][SERVICE], 2);
}

/* A new firewall denies only kithd, and then host 1 gets a new server. */
static void an_old_success_closes_no_new_port(void **)
{
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	web[0].maintenance = true;
	settle();
	(void)answer_after_s(300);
	set_results(REMOTE, KITH_DIAL_ACCEPTED, KITH_DIAL_SILENT);
	web[1].port = PORT + 9;
	settle();
	for (int second = 0; second < 60; second++)
		assert_int_equal(answer_after_s(1), (REMOTE & ~H1) | 1 << 9);
}

int main(void)
{
	const struct CMUnitTest all[] = {
		TEST(each_interface_repeats_only_the_instance_that_it_names),
		TEST(a_firewall_that_later_rejects_is_found),
		TEST(a_replica_is_tested_once_beside_a_port_that_stays_closed),
		TEST(a_late_answer_brings_the_repeat_after_the_call_of_its_program),
		TEST(a_miss_at_another_instance_brings_one_test_at_once),
		TEST(an_old_success_closes_no_new_port),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}
