/* SPDX-License-Identifier: ISC */
/* When a host becomes ready, and what the front ends answer until then. */
#include "base/lifetime.h"
#include "support/http_world.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct http_world w;
static struct kith_node *node;
static struct kith_readiness *const readiness = &w.rpc.directory.readiness;
static struct kith_readiness_inputs inputs;

static bool is_ready_after(kith_us time_us)
{
	http_run(&w, time_us);
	(void)kith_app_update_readiness(&w.rpc.app, w.rpc.t, inputs);
	return kith_is_ready(readiness);
}

static void start(void)
{
	kith_readiness_begin(readiness, node, w.rpc.t.now);
}

/* A new host whose only seed is silent. */
static int set_up(void **state)
{
	(void)state;
	http_world_init(&w);
	node = w.rpc.node;
	node->view.started = true;
	node->view.joined = false;
	node->view.answered = node->view.synced = KITH_NEVER;
	node->seed_count = 1;
	node->seeds[0] = (struct kith_seed){.tried = true, .result = KITH_SEED_TIMEOUT};
	inputs = (struct kith_readiness_inputs){0};
	start();
	node->seeds[0].addr = (struct kith_addr){.family = 4, .ip = {10, 0, 0, 3}, .port = 5484};
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	http_world_fini(&w);
	return 0;
}

static void meet_a_newcomer(void)
{
	(void)fake_node_add(node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);
	node->view.joined = true;
	node->view.synced = w.rpc.t.now;
	assert_false(is_ready_after(0));
	assert_non_null(strstr(readiness->cause, "joining too"));
}

static void a_new_host_needs_a_member_that_has_joined(void **state)
{
	(void)state;
	assert_false(is_ready_after(86400 * KITH_SECOND));
	node->view.informed = true;
	assert_true(is_ready_after(0));
}

static void a_sync_that_brought_no_member_is_no_cold_start(void **state)
{
	node->seeds[0].result = KITH_SEED_EXPIRED;
	node->view.synced = w.rpc.t.now;
	a_new_host_needs_a_member_that_has_joined(state);
}

static void a_recent_snapshot_counts_once_the_node_has_started(void **state)
{
	(void)state;
	node->view.answered = w.rpc.t.now - KITH_SECOND;
	start();
	assert_false(is_ready_after(0));
	assert_non_null(strstr(readiness->cause, "too old"));
	node->view.informed = true;
	node->view.started = false;
	start();
	assert_false(is_ready_after(0));
	node->view.started = true;
	assert_true(is_ready_after(0));
	node->view.isolated = true;
	assert_true(is_ready_after(86400 * KITH_SECOND));
}

static void the_first_host_is_ready_at_once(void **state)
{
	(void)state;
	node->seed_count = 0;
	node->view.joined = true;
	inputs.has_unresolved_seed = true;
	assert_false(is_ready_after(KITH_READY_SEEDS_US));
	inputs.has_unresolved_seed = false;
	inputs.is_first_host = true;
	start();
	assert_true(is_ready_after(0));
}

static void a_later_host_whose_seed_led_to_itself_waits_for_members(void **state)
{
	(void)state;
	node->seeds[0].result = KITH_SEED_SELF;
	node->view.joined = true;
	assert_false(is_ready_after(KITH_READY_ALONE_US - 1));
	assert_true(is_ready_after(1));
}

static void so_does_a_first_host_that_remembers_members(void **state)
{
	(void)state;
	inputs.is_first_host = true;
	node->view.answered = w.rpc.t.now;
	start();
	assert_false(is_ready_after(KITH_READY_ALONE_US - 1));
	assert_true(is_ready_after(1));
}

static void refuse_a_certificate(void)
{
	const struct kith_event e = {.kind = KITH_EVENT_DROPPED,
				     .dropped = KITH_DROPPED_CERTIFICATE,
				     .addr = node->seeds[0].addr};

	kith_app_event(&w.rpc.app, w.rpc.t, &e);
}

static void a_first_host_is_not_alone_while_it_refuses_certificates(void **state)
{
	(void)state;
	inputs.is_first_host = true;
	node->view.answered = w.rpc.t.now;
	start();
	refuse_a_certificate();
	assert_false(is_ready_after(KITH_READY_REFUSAL_US - 1));
	refuse_a_certificate();
	assert_false(is_ready_after(KITH_READY_REFUSAL_US - 1));
	assert_non_null(strstr(readiness->cause, "refuses"));
	assert_int_equal(readiness->due, w.rpc.t.now + 1);
	assert_true(is_ready_after(1));
}

static void refusals_delay_neither_a_new_cluster_nor_a_host_with_a_peer(void **state)
{
	(void)state;
	inputs.is_first_host = true;
	refuse_a_certificate();
	assert_true(is_ready_after(KITH_READY_FIRST_US));
	node->view.answered = node->view.synced = w.rpc.t.now;
	(void)fake_node_add(node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);
	start();
	assert_true(is_ready_after(KITH_READY_FIRST_US));
}

static void an_expelled_first_host_is_never_ready_alone(void **state)
{
	(void)state;
	node->seeds[0].result = KITH_SEED_SELF;
	node->view.joined = inputs.is_first_host = inputs.was_expelled = true;
	assert_false(is_ready_after(86400 * KITH_SECOND));
	assert_non_null(strstr(readiness->cause, "expelled"));
	node->view.informed = true;
	assert_true(is_ready_after(0));
}

static struct kith_readiness_clock wall;

static bool is_ready_at(int64_t unix_s, kith_us after_us)
{
	http_run(&w, after_us);
	wall.unix_s = unix_s;
	kith_readiness_check_time(readiness, node, w.rpc.t.now, wall);
	return is_ready_after(0);
}

static void a_dropped_host_is_not_ready_until_its_renewal(void **state)
{
	const int64_t over_s = node->members[node->self].certificate_not_after + INT64_C(3421);

	(void)state;
	node->view.informed = true;
	assert_true(is_ready_at(over_s, KITH_SECOND));
	assert_true(is_ready_at(over_s, KITH_READY_EXPIRED_US)); /* it never had a peer */
	node->view.answered = w.rpc.t.now;
	node->view.clock_ahead_s = -86400;
	assert_true(is_ready_at(over_s - 1, KITH_SECOND));
	assert_true(is_ready_at(over_s - 1, KITH_READY_EXPIRED_US)); /* a peer's clock is ahead */
	node->view.clock_ahead_s = 1;
	assert_true(is_ready_at(over_s, KITH_READY_EXPIRED_US)); /* its clock is ahead */
	node->view.clock_ahead_s = 0;
	assert_true(is_ready_at(over_s, KITH_SECOND));
	assert_false(is_ready_at(over_s, KITH_READY_EXPIRED_US));
	assert_non_null(strstr(readiness->cause, "expired"));
	node->members[node->self].certificate_not_after++;
	assert_false(is_ready_at(over_s, KITH_SECOND));
	assert_false(is_ready_at(over_s, KITH_SECOND));
	assert_non_null(strstr(readiness->cause, "since its renewal"));
	node->view.answered = w.rpc.t.now;
	assert_true(is_ready_at(over_s, KITH_SECOND));
}

/* Returns whether the host stays ready if it loses one of its peers after the step. */
static bool outlasts_step(int64_t step_s, int64_t ahead_s, int64_t unix_s, enum kith_status to)
{
	node->view.informed = true;
	node->members[node->count - 1].status = KITH_STATUS_ALIVE;
	node->view.clock_ahead_s = 0;
	assert_true(is_ready_at(0, KITH_SECOND));
	wall = (struct kith_readiness_clock){.step_s = step_s, .stepped_at = w.rpc.t.now};
	node->view.clock_ahead_s = ahead_s;
	assert_true(is_ready_at(unix_s, 1));
	node->members[node->count - 1].status = to;
	return is_ready_at(unix_s, 1);
}

static void a_host_that_loses_members_to_its_clock_is_not_ready(void **state)
{
	const int64_t unset_s = INT64_C(56) * 365 * 86400;
	const enum kith_status lost = KITH_STATUS_SUSPECT;
	const int64_t far_s = KITH_RECORD_AHEAD_S + 1;
	const int64_t over_s = node->members[node->self].certificate_not_after + INT64_C(3601);

	(void)state;
	(void)fake_node_add(node, "web-3", KITH_STATUS_ALIVE, w.rpc.t.now);
	assert_true(outlasts_step(86400, far_s, 0, lost));     /* the others are behind */
	assert_true(outlasts_step(far_s, far_s - 1, 0, lost)); /* it still accepts their records */
	assert_true(outlasts_step(unset_s, unset_s, 0, lost)); /* they booted in 1970 */
	assert_true(outlasts_step(far_s, far_s, 0, KITH_STATUS_LEFT));
	for (int is_expired = 0; is_expired < 2; is_expired++) {
		assert_false(is_expired ? outlasts_step(7200, 7200, over_s, lost)
					: outlasts_step(far_s, far_s, 0, lost));
		assert_non_null(strstr(readiness->cause, "far ahead"));
		node->view.clock_ahead_s = 0;
		assert_false(is_ready_at(0, KITH_SECOND));
		assert_non_null(strstr(readiness->cause, "no member has answered"));
		node->view.answered = w.rpc.t.now + 1;
		assert_true(is_ready_at(0, KITH_SECOND));
	}
}

static void a_first_host_whose_clock_is_far_ahead_is_not_alone(void **state)
{
	(void)state;
	inputs.is_first_host = readiness->has_old_snapshot = true;
	node->view.clock_ahead_s = KITH_RECORD_AHEAD_S + 1;
	node->view.synced = w.rpc.t.now;
	assert_false(is_ready_after(KITH_READY_REFUSAL_US - 1));
	assert_true(is_ready_after(1)); /* the host with the other clock has gone */
}

static void a_listed_seed_must_finish_its_sync(void **state)
{
	(void)state;
	meet_a_newcomer();
	(void)fake_node_add(node, "web-3", KITH_STATUS_ALIVE, w.rpc.t.now);
	assert_false(is_ready_after(0));
	node->seeds[0].result = KITH_SEED_JOINED;
	assert_true(is_ready_after(0));
}

static void a_ready_member_rules_out_a_cold_start(void **state)
{
	(void)state;
	meet_a_newcomer();
	node->seeds[0].result = KITH_SEED_JOINED;
	node->view.learning = inputs.is_first_host = true;
	assert_false(is_ready_after(KITH_READY_LEARNING_US - 1));
	assert_true(is_ready_after(1));
}

static void the_first_host_waits_briefly_for_others(void **state)
{
	(void)state;
	inputs.is_first_host = true;
	assert_false(is_ready_after(0));
	assert_int_equal(readiness->due, w.rpc.t.now + KITH_READY_FIRST_US);
	assert_true(is_ready_after(KITH_READY_FIRST_US));
}

/* A node without a seed address counts as joined. */
static void the_first_host_waits_briefly_for_a_seed_name(void **state)
{
	node->seed_count = 0;
	node->view.joined = inputs.has_unresolved_seed = true;
	the_first_host_waits_briefly_for_others(state);
}

static void newcomers_wait_for_a_silent_seed_but_not_for_ever(void **state)
{
	(void)state;
	meet_a_newcomer();
	node->view.synced += KITH_SECOND;
	assert_false(is_ready_after(KITH_READY_SEEDS_US - 1));
	assert_true(kith_app_deadline(&w.rpc.app) <= w.rpc.t.now + 1);
	assert_true(is_ready_after(1));
}

static void hosts_that_start_together_are_ready_once_they_know_all_seeds(void **state)
{
	(void)state;
	meet_a_newcomer();
	(void)fake_node_add(node, "web-3", KITH_STATUS_FAILED, w.rpc.t.now);
	assert_true(is_ready_after(0));
}

static void ask_and_wait(const char *request)
{
	assert_non_null(http_ask(&w, request));
	http_run(&w, KITH_RPC_READY_WAIT);
}

static void lookups_fail_and_name_the_cause(void **state)
{
	static const char *const requests[] = {
		"GET /kith/v1/services",
		"GET /kith/v1/services?index=18446744073709&wait_ms=60000",
		"GET /kith/v1/pick/db?key=k",
		"GET /kith/v1/failover/db",
		"GET /kith/v1/prometheus/services",
		"GET /kith/v1/prometheus/members?port=9100",
		"GET /v1/health/service/db?passing",
		"GET /v1/health/service/db?index=7&stale",
		"GET /v1/catalog/services",
		"GET /v1/catalog/nodes",
		"GET /v1/catalog/node/db-1",
	};

	(void)state;
	assert_false(is_ready_after(0));
	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		const bool is_consul = strstr(requests[i], " /v1/") != NULL;

		ask_and_wait(requests[i]);
		assert_int_equal(w.status, is_consul ? 500 : 503);
		http_holds(&w, "has not synchronised with any member");
		assert_int_equal(strstr(w.text, "No cluster leader") == w.text, is_consul);
	}
	http_is(&w, "GET /kith/v1/ready", 503);
	http_is(&w, "GET /kith/v1/members/db-1", 503);
	http_is(&w, "GET /kith/v1/members?filter=db-1", 503);
	http_is(&w, "GET /v1/status/leader", 200);
	assert_string_equal(w.text, "\"\"");
}

static void calls_about_this_host_work(void **state)
{
	(void)state;
	assert_false(is_ready_after(0));
	http_is(&w, "GET /kith/v1/members", 200);
	http_holds(&w, "\"ready\":false");
	http_is(&w, "GET /kith/v1/members/web-1", 200);
	http_is(&w, "GET /kith/v1/status", 200);
	http_holds(&w, "\"code\":\"not_ready\"");
	http_is(&w, "GET /metrics", 200);
	http_holds(&w, "\nkith_ready 0\n");
	http_is(&w, "PUT /kith/v1/services/db?name=db", 200);
	http_is(&w, "GET /v1/agent/service/db", 200);
	http_is(&w, "GET /v1/agent/members", 200);
}

static void waiting_requests_are_answered_when_the_host_is_ready(void **state)
{
	struct kith_rpc_conn *lookup = rpc_connect(&w.rpc, KITH_RPC_TCP);
	struct kith_rpc_conn *watch = rpc_connect(&w.rpc, KITH_RPC_TCP);

	(void)state;
	assert_non_null(http_ask(&w, "GET /v1/catalog/services"));
	rpc_ask(&w.rpc, lookup, "kith.services", 1, "{}");
	rpc_ask(&w.rpc, watch, "kith.changes", 1, "{'wait_ms':60000,'kinds':['service']}");
	node->view.informed = true;
	assert_true(is_ready_after(0));
	http_run(&w, 0);
	assert_int_equal(w.status, 200);
	(void)rpc_take(&w.rpc, lookup);
	rpc_holds(rpc_take(&w.rpc, lookup), "'services':[]");
	(void)rpc_take(&w.rpc, watch);
	rpc_holds(rpc_take(&w.rpc, watch), "'unlisted':true");
	http_is(&w, "GET /kith/v1/ready", 200);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_new_host_needs_a_member_that_has_joined),
		TEST(a_sync_that_brought_no_member_is_no_cold_start),
		TEST(a_recent_snapshot_counts_once_the_node_has_started),
		TEST(the_first_host_is_ready_at_once),
		TEST(a_later_host_whose_seed_led_to_itself_waits_for_members),
		TEST(so_does_a_first_host_that_remembers_members),
		TEST(a_dropped_host_is_not_ready_until_its_renewal),
		TEST(a_host_that_loses_members_to_its_clock_is_not_ready),
		TEST(a_first_host_whose_clock_is_far_ahead_is_not_alone),
		TEST(a_first_host_is_not_alone_while_it_refuses_certificates),
		TEST(refusals_delay_neither_a_new_cluster_nor_a_host_with_a_peer),
		TEST(an_expelled_first_host_is_never_ready_alone),
		TEST(a_listed_seed_must_finish_its_sync),
		TEST(a_ready_member_rules_out_a_cold_start),
		TEST(the_first_host_waits_briefly_for_others),
		TEST(the_first_host_waits_briefly_for_a_seed_name),
		TEST(newcomers_wait_for_a_silent_seed_but_not_for_ever),
		TEST(hosts_that_start_together_are_ready_once_they_know_all_seeds),
		TEST(lookups_fail_and_name_the_cause),
		TEST(calls_about_this_host_work),
		TEST(waiting_requests_are_answered_when_the_host_is_ready),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
