/* SPDX-License-Identifier: ISC */
/* Consul's routes about this host: maintenance, membership and its own addresses. */
#include "support/fake_node.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define REGISTER "/v1/agent/service/register"

static struct http_world w;

static int set_up(void **state)
{
	(void)state;
	http_world_init(&w);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	http_world_fini(&w);
	return 0;
}

/* Copies JSON that is written with single quotes. */
static const char *quoted(const char *json, char out[1024])
{
	(void)snprintf(out, 1024, "%s", json);
	for (char *p = out; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	return out;
}

static void put(const char *path, const char *body, unsigned status)
{
	char text[1024], request[300];

	w.body = quoted(body, text);
	(void)snprintf(request, sizeof(request), "PUT %s", path);
	http_is(&w, request, status);
	w.body = NULL;
}

static bool lists(const char *path, const char *part)
{
	char text[1024], request[300];

	(void)snprintf(request, sizeof(request), "GET %s", path);
	assert_null(http_ask(&w, request));
	return strstr(w.text, quoted(part, text)) != NULL;
}

static void the_host_has_its_own_maintenance_check(void **state)
{
	static const char *const paths[] = {"/v1/agent/checks", "/v1/agent/health/service/id/web",
					    "/v1/health/node/web-1", "/v1/health/state/critical",
					    "/v1/health/service/web"};
	static const char check[] = "'CheckID':'_node_maintenance','Name':'Node Maintenance Mode',"
				    "'Status':'critical','Notes':'disk'";

	(void)state;
	put(REGISTER, "{'Name':'web'}", 200);
	(void)fake_node_offer(w.rpc.node, &w.rpc.node->members[0], "web", 80);
	put("/v1/agent/maintenance?enable=true&reason=disk", "", 200);
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		assert_true(lists(paths[i], check));
	assert_false(lists("/v1/agent/checks", "_service_maintenance"));
	assert_false(lists("/v1/health/state/passing", "_node_maintenance"));
	put("/v1/agent/maintenance?enable=false", "", 200);
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		assert_false(lists(paths[i], "_node_maintenance"));
}

static void a_drain_without_services_wakes_a_watch(void **state)
{
	char request[100];

	(void)state;
	http_is(&w, "GET /v1/health/node/web-1", 200);
	(void)snprintf(request, sizeof(request), "GET /v1/health/node/web-1?index=%s",
		       http_header(&w, "X-Consul-Index"));
	assert_non_null(http_ask(&w, request));
	assert_int_equal(kith_offers_drain(w.rpc.offers, w.rpc.t.now, NULL, true, ""), 0);
	http_run(&w, 0);
	assert_int_equal(w.status, 200);
	http_holds(&w, "enabled for this node, but no reason was provided");
}

static void host_and_service_maintenance_are_independent(void **state)
{
	(void)state;
	put(REGISTER, "{'Name':'web'}", 200);
	put("/v1/agent/service/maintenance/web?enable=true", "", 200);
	put("/v1/agent/maintenance?enable=true", "", 200);
	put("/v1/agent/maintenance?enable=false", "", 200);
	http_is(&w, "GET /v1/agent/health/service/id/web", 503);
	put("/v1/agent/maintenance?enable=true", "", 200);
	put("/v1/agent/service/maintenance/web?enable=false", "", 200);
	http_is(&w, "GET /v1/agent/health/service/id/web", 503);
	put("/v1/agent/maintenance?enable=false", "", 200);
	http_is(&w, "GET /v1/agent/health/service/id/web", 200);

	put("/v1/agent/service/maintenance/web?enable=true", "", 200);
	http_is(&w, "POST /kith/v1/maintenance?on=false", 200);
	http_is(&w, "GET /v1/agent/health/service/id/web", 200);
}

static void reload_and_leave_run_their_calls(void **state)
{
	const struct kith_event done = {.kind = KITH_EVENT_LEAVE_DONE};

	(void)state;
	put("/v1/agent/reload", "", 200);
	assert_string_equal(w.text, "");
	w.rpc.reload_rc = KITH_EINVAL;
	w.rpc.said = "kith.conf:3: unknown key";
	put("/v1/agent/reload", "", 500);
	http_holds(&w, "kith.conf:3: unknown key; nothing has changed");
	assert_int_equal(w.rpc.reloads, 2);
	assert_non_null(http_ask(&w, "PUT /v1/agent/leave"));
	assert_int_equal(w.rpc.left, 1);
	rpc_world_event(&w.rpc, &done);
	http_run(&w, 0);
	assert_int_equal(w.status, 200);
}

static void join_and_force_leave_run_their_calls(void **state)
{
	struct kith_event seed = {.kind = KITH_EVENT_SEED, .result = KITH_SEED_JOINED};

	(void)state;
	assert_non_null(http_ask(&w, "PUT /v1/agent/join/10.0.0.7:99"));
	seed.addr = w.rpc.node->joined[0];
	assert_int_equal(seed.addr.port, 99);
	rpc_world_event(&w.rpc, &seed);
	http_run(&w, 0);
	assert_int_equal(w.status, 200);
	put("/v1/agent/join/a%20b", "", 500);
	http_holds(&w, "no seed could be joined: not an address");

	(void)fake_node_add(w.rpc.node, "gone", KITH_STATUS_FAILED, w.rpc.t.now);
	put("/v1/agent/force-leave/gone?prune", "", 200);
	put("/v1/agent/force-leave/nobody", "", 500);
	http_holds(&w, "nobody");
}

static void cluster_changes_need_the_right(void **state)
{
	static const char *const paths[] = {"/v1/agent/reload", "/v1/agent/leave",
					    "/v1/agent/join/10.0.0.7", "/v1/agent/force-leave/a"};

	(void)state;
	w.from = KITH_HTTP_LOOPBACK;
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		put(paths[i], "", 403);
	assert_int_equal(w.rpc.reloads + w.rpc.left + w.rpc.node->joined_count, 0);
}

static void an_error_is_always_text(void **state)
{
	const struct kith_http_asked asked = {
		.method = "PUT", .target = "/v1/agent/reload", .idempotency_key = "a\xFFz"};
	struct kith_http_call *c = kith_http_ask(w.http, w.rpc.t, &asked, NULL);

	(void)state;
	assert_non_null(c);
	http_run(&w, 0);
	assert_int_equal(w.status, 400);
	http_holds(&w, "'a\xEF\xBF\xBDz' is not an idempotency key");
	put("/v1/agent/service/deregister/%FF", "", 404);
	http_holds(&w, "\"\xEF\xBF\xBD\"");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(the_host_has_its_own_maintenance_check),
		TEST(a_drain_without_services_wakes_a_watch),
		TEST(host_and_service_maintenance_are_independent),
		TEST(reload_and_leave_run_their_calls),
		TEST(join_and_force_leave_run_their_calls),
		TEST(cluster_changes_need_the_right),
		TEST(an_error_is_always_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
