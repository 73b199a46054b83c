/* SPDX-License-Identifier: ISC */
/* What the front ends answer until the host is ready; story_readiness.c has the rules. */
#include "support/http_world.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct http_world w;

static int set_up(void **state)
{
	(void)state;
	http_world_init(&w);
	kith_app_set_readiness(&w.rpc.app, w.rpc.t, "it has not synchronised with any member yet");
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	http_world_fini(&w);
	return 0;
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
	kith_app_set_readiness(&w.rpc.app, w.rpc.t, NULL);
	http_run(&w, 0);
	assert_int_equal(w.status, 200);
	(void)rpc_take(&w.rpc, lookup);
	rpc_holds(rpc_take(&w.rpc, lookup), "'services':[]");
	(void)rpc_take(&w.rpc, watch);
	rpc_holds(rpc_take(&w.rpc, watch), "'unlisted':true");
	http_is(&w, "GET /kith/v1/ready", 200);
}

static void read_ahead(void)
{
	(void)fake_node_offer(w.rpc.node, &w.rpc.node->members[0], "db", 5432);
	w.rpc.app.host.directory->early_node = w.rpc.node;
	w.rpc.node->expedited = KITH_EXPEDITED_ALL;
}

static void one_service_is_answered_once_it_is_checked(void **state)
{
	static const char *const requests[] = {
		"GET /kith/v1/services?name=db",
		"GET /kith/v1/pick/db?key=k",
		"GET /v1/health/service/db?passing&near=_agent",
		"GET /v1/catalog/service/db?index=7",
	};

	(void)state;
	read_ahead();
	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		w.rpc.node->expedited = KITH_EXPEDITED_SOME;
		assert_non_null(http_ask(&w, requests[i]));
		w.rpc.node->expedited = KITH_EXPEDITED_ALL;
		http_run(&w, 0);
		assert_int_equal(w.status, 200);
		http_holds(&w, "5432");
	}
}

static void no_other_answer_comes_early(void **state)
{
	static const char *const requests[] = {
		"GET /kith/v1/services",
		"GET /kith/v1/services?name=d*",
		"GET /kith/v1/services?name=DB",
		"GET /kith/v1/services?name=db&filter=port==1",
		"GET /kith/v1/pick/db?key=k&filter=port==1",
		"GET /v1/health/service/db?tag=none",
		"GET /v1/health/service/db?filter=Service.Port==1",
		"GET /v1/health/service/db?near=db-1",
		"GET /v1/health/service/none",
		"GET /v1/catalog/services",
	};
	struct kith_rpc_conn *conn = rpc_connect(&w.rpc, KITH_RPC_TCP);

	(void)state;
	read_ahead();
	rpc_ask(&w.rpc, conn, "kith.services", 1, "{'name':'db'}");
	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		ask_and_wait(requests[i]);
		assert_int_equal(w.status, strstr(requests[i], " /v1/") != NULL ? 500 : 503);
		http_holds(&w, "has not synchronised with any member");
	}
	(void)rpc_take(&w.rpc, conn);
	rpc_holds(rpc_take(&w.rpc, conn), "not_ready");
	http_is(&w, "GET /kith/v1/ready", 503);
}

static void a_command_waits_longer_after_an_early_answer(void **state)
{
	struct kith_rpc_conn *conn = rpc_connect(&w.rpc, KITH_RPC_TCP);

	(void)state;
	read_ahead();
	http_is(&w, "GET /v1/health/service/db", 200);
	rpc_ask(&w.rpc, conn, "kith.services", 1, "{'name':'db'}");
	http_run(&w, 3 * KITH_SECOND);
	w.rpc.directory.unready[0] = '\0';
	http_run(&w, 0);
	(void)rpc_take(&w.rpc, conn);
	rpc_holds(rpc_take(&w.rpc, conn), "5432");
}

static void an_early_index_blocks(void **state)
{
	static const char *const paths[] = {"/v1/health/service/db?wait=9s",
					    "/kith/v1/services?name=db&wait_ms=9000"};
	char request[128];

	(void)state;
	read_ahead();
	for (size_t i = 0; i < 2; i++) {
		http_is(&w, "GET /v1/health/service/db", 200);
		snprintf(request, sizeof(request), "GET %s&index=%s", paths[i],
			 http_header(&w, "X-Consul-Index"));
		ask_and_wait(request);
		assert_int_equal(w.status, 0);
		http_run(&w, 10 * KITH_SECOND);
		assert_int_equal(w.status, 200);
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(lookups_fail_and_name_the_cause),
		TEST(one_service_is_answered_once_it_is_checked),
		TEST(no_other_answer_comes_early),
		TEST(a_command_waits_longer_after_an_early_answer),
		TEST(an_early_index_blocks),
		TEST(calls_about_this_host_work),
		TEST(waiting_requests_are_answered_when_the_host_is_ready),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
