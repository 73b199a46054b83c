/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_route.h"
#include "base/bytes.h"
#include "support/fake_node.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct http_world w;

/* web-1, in zone a, and web-2, in zone b, offer web. web-2 has a named port and two tags. */
static int set_up(void **state)
{
	static const char tags[] = "\x82\xA4rack\xA2r2\xA5spare\xA0", ports[] = "\x81\xA3rpc\x52";
	struct kith_member *other;

	(void)state;
	http_world_init(&w);
	other = fake_node_add(w.rpc.node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);
	other->zone = "b";
	fake_node_tags(other, tags, strlen(tags));
	(void)fake_node_offer(w.rpc.node, &w.rpc.node->members[w.rpc.node->self], "web", 80);
	fake_node_offer(w.rpc.node, other, "web", 81)->ports = kith_bytes_of(ports);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	http_world_fini(&w);
	return 0;
}

static void assert_count(const char *request, const char *part, int wanted)
{
	int count = 0;

	http_is(&w, request, 200);
	for (const char *p = w.text; (p = strstr(p, part)) != NULL; p++)
		count++;
	if (count != wanted)
		fail_msg("%s has %s %d times, not %d: %s", request, part, count, wanted, w.text);
}

static void assert_instances(const char *query, int wanted)
{
	char request[256];

	(void)snprintf(request, sizeof(request), "GET /v1/health/service/web?%s", query);
	assert_count(request, "\"Weights\"", wanted);
}

static void assert_refused(const struct kith_http_route *route, const char *query, const char *name)
{
	char request[160];

	(void)snprintf(request, sizeof(request), "%s %s?%s", route->is_change ? "PUT" : "GET",
		       route->path, query);
	http_is(&w, request, 400);
	http_holds(&w, name);
	http_run(&w, 0); /* a turn of the loop answers a bounded number */
}

static void every_route_refuses_another_scope(void **state)
{
	static const char *const names[] = {"ns", "namespace",	    "partition", "ap",
					    "sg", "sameness-group", "peer"};
	const struct kith_http_route *route;
	char query[64];
	int routes = 0;

	(void)state;
	for (size_t i = 0; (route = kith_http_route_at(w.http, i)) != NULL; i++) {
		if (strncmp(route->path, "/v1/", 4) != 0)
			continue;
		routes++;
		for (size_t j = 0; j < sizeof(names) / sizeof(names[0]); j++) {
			(void)snprintf(query, sizeof(query), "%s=&%s=other", names[j], names[j]);
			assert_refused(route, query, names[j]);
		}
		w.consul_namespace = "other";
		assert_refused(route, "", "X-Consul-Namespace");
		w.consul_namespace = "default";
		w.consul_partition = "other";
		assert_refused(route, "", "X-Consul-Partition");
		w.consul_partition = "";
	}
	assert_true(routes > 40);
	assert_instances("ns=default&partition=default&peer=&sg=", 2);
	assert_instances("ns=*", 2);
	http_is(&w, "PUT /v1/agent/maintenance?enable=true&ns=*", 400);
}

static void a_body_for_another_scope_is_refused(void **state)
{
	static const char *const bodies[] = {
		"{\"Name\":\"db\",\"Namespace\":\"other\"}",
		"{\"Name\":\"db\",\"partition\":\"other\"}",
		"{\"Name\":\"db\",\"PeerName\":\"other\"}",
		"{\"Name\":\"db\",\"Checks\":[{\"TTL\":\"1h\",\"Namespace\":\"other\"}]}",
		"{\"Name\":\"db\",\"Node\":\"x\",\"Service\":{\"Namespace\":\"other\"}}",
	};
	static const char *const requests[] = {"PUT /v1/agent/service/register",
					       "PUT /v1/catalog/register",
					       "PUT /v1/catalog/deregister"};

	(void)state;
	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		w.body = bodies[i];
		for (size_t j = 0; j < sizeof(requests) / sizeof(requests[0]); j++) {
			http_is(&w, requests[j], 400);
			http_holds(&w, "Invalid field");
		}
	}
	assert_count("GET /v1/agent/services", "db", 0);
}

static void a_value_that_cannot_be_honoured_is_refused(void **state)
{
	static const struct {
		const char *request;
		unsigned status;
	} rows[] = {
		{"GET /v1/agent/members?wan=false&segment=_all", 200},
		{"GET /v1/agent/members?segment=a", 400},
		{"GET /v1/coordinate/nodes?segment=a", 400},
		{"PUT /v1/agent/join/127.0.0.1?wan=1", 400},
		{"PUT /v1/agent/force-leave/web-2?wan", 400},
		{"GET /v1/catalog/nodes?near=_ip", 400},
		{"GET /v1/catalog/nodes?max_stale=soon", 400},
		{"GET /v1/catalog/nodes?max_stale=1s&consistent", 400},
		{"GET /v1/query/shop/execute?limit=few", 400},
		{"PUT /v1/agent/service/register?replace-existing-checks=maybe", 400},
		{"GET /v1/catalog/nodes?datacenter=other", 500},
		{"GET /v1/status/leader?dc=other", 500},
		{"PUT /v1/catalog/deregister?dc=b", 500},
		{"GET /v1/catalog/node/none?filter=None==1", 500},
		{"GET /v1/coordinate/nodes?filter=Address==x", 500},
		{"GET /v1/health/service/web?filter=web+in+Checks", 500},
		{"GET /v1/health/service/web?filter=Service.TaggedAddresses.rpc.port==82", 500},
		{"GET /v1/health/service/web?filter=Service.TaggedAddresses.rpc.Port==x", 500},
		/* Clients send their options to routes that do not have them. */
		{"GET /v1/agent/self?dc=other&stale&consistent&index=x&wan=1", 200},
		{"GET /v1/catalog/nodes?passing=maybe&limit=few&unknown", 200},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		http_is(&w, rows[i].request, rows[i].status);
}

static void parameters_select(void **state)
{
	char request[96];

	(void)state;
	assert_instances("datacenter=b", 1);
	assert_instances("node-meta=spare", 1);
	assert_instances("node-meta=rack", 0);
	assert_instances("cached", 2);
	assert_string_equal(http_header(&w, "X-Cache"), "MISS");
	assert_count("GET /v1/agent/members?wan=1", "\"Name\"", 0);
	assert_count("GET /v1/status/peers?dc=b", "10.0.0.", 1);
	assert_count("GET /v1/status/leader?dc=b", "10.0.0.2", 1);
	assert_count("GET /v1/catalog/node/web-1?dc=b", "web-1", 0);
	assert_count("GET /v1/catalog/node/web-2?dc=b", "\"Weights\"", 1);
	(void)snprintf(request, sizeof(request), "GET /v1/health/node/%.36s",
		       w.text + strlen("{\"Node\":{\"ID\":\""));
	assert_count(request, "\"web-2\"", 2);
}

static void filters_select(void **state)
{
	(void)state;
	assert_instances("filter=Service.EnableTagOverride==False", 2);
	assert_instances("filter=Node[\"Meta\"][\"rack\"]==\"r\\x32\"", 1);
	assert_instances("filter=Service.TaggedAddresses[\"rpc\"][\"Port\"]==\"0x52\"", 1);
	assert_instances("filter=Service.TaggedAddresses.rpc.Port>9", 1);
	assert_instances("filter=Service.TaggedAddresses.rpc.Port!=0", 2);
	assert_instances("filter=\"\"+in+Checks.ServiceTags", 0);
	assert_count("GET /v1/catalog/connect/web?filter=ServicePort==1", "[]", 1);
	assert_count("GET /v1/agent/members?filter=Tags.rack==r2+and+Status==1", "\"Name\"", 1);
}

static void pretty_indents(void **state)
{
	static const char tags[] = "\x91\xA6[\\\"{,:";

	(void)state;
	w.rpc.node->services[0].tags = kith_bytes_of(tags);
	(void)fake_node_offer(w.rpc.node, &w.rpc.node->members[w.rpc.node->self], "db", 1);
	http_is(&w, "GET /v1/catalog/services?pretty", 200);
	assert_string_equal(w.text, "{\n    \"db\": [],\n    \"web\": [\n"
				    "        \"[\\\\\\\"{,:\"\n    ]\n}\n");
}

static void a_reason_with_a_line_break_is_kept(void **state)
{
	(void)state;
	(void)http_ask(&w, "PUT /v1/agent/maintenance?enable=true&reason=new%0Adisk%FF%C3%A9");
	http_run(&w, 6 * KITH_SECOND);
	assert_count("GET /v1/agent/checks", "\"new disk \xC3\xA9\"", 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(every_route_refuses_another_scope),
		TEST(a_body_for_another_scope_is_refused),
		TEST(a_value_that_cannot_be_honoured_is_refused),
		TEST(parameters_select),
		TEST(filters_select),
		TEST(pretty_indents),
		TEST(a_reason_with_a_line_break_is_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
