/* SPDX-License-Identifier: ISC */
#include "front/consul/consul.h"
#include "codec/limits.h"
#include "support/fake_node.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct http_world w;
static struct kith_member *self, *other;

static struct kith_bytes bytes(const char *s)
{
	return (struct kith_bytes){(const uint8_t *)s, strlen(s)};
}

/* web-1 and web-2 offer web; web-2 also db, which does not pass. */
static int set_up(void **state)
{
	struct kith_node *node;
	struct kith_service *s;

	(void)state;
	http_world_init(&w);
	node = w.rpc.node;
	self = &node->members[node->self];
	other = fake_node_add(node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);
	other->zone = "b";
	(void)fake_node_offer(node, self, "web", 80);
	fake_node_offer(node, other, "web", 81)->tags = bytes("\x92\xA2v2\xA1x");
	s = fake_node_offer(node, other, "db", 5432);
	s->health = KITH_SERVICE_CRITICAL;
	s->meta = bytes("\x81\xA3" "env\xA4prod");
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	http_world_fini(&w);
	return 0;
}

/* How often a text is in the body. */
static int count(const char *part)
{
	int n = 0;

	for (const char *p = w.text; (p = strstr(p, part)) != NULL; p++)
		n++;
	return n;
}

#define ENTRY "\"Weights\""

static void instances_are_found_by_what_is_said_of_them(void **state)
{
	static const struct {
		const char *request;
		int entries;
	} rows[] = {
		{"GET /v1/health/service/web", 2},
		{"GET /v1/health/service/WEB?dc=&tag=", 2},
		{"GET /v1/health/service/web?tag=v2&tag=X", 1},
		{"GET /v1/health/service/web?tag=v2&tag=v3", 0},
		{"GET /v1/health/service/web?dc=prod", 2},
		{"GET /v1/health/service/web?dc=b", 1},
		{"GET /v1/health/service/web?node-meta=zone:b", 1},
		{"GET /v1/health/service/web?node-meta=zone:", 0},
		{"GET /v1/health/service/web?node-meta=zone", 0},
		{"GET /v1/health/service/db", 1},
		{"GET /v1/health/service/db?passing", 0},
		{"GET /v1/health/service/db?passing=1", 0},
		{"GET /v1/health/service/db?passing=false", 1},
		{"GET /v1/health/service/no", 0},
		{"GET /v1/health/service/web?ns=default&near=nobody&stale&unknown=1", 2},
		{"GET /v1/health/connect/web", 0},
		{"GET /v1/health/service/web?filter=Service.Port%3D%3D81", 1},
		{"GET /v1/health/service/web?filter=%22v2%22+in+Service.Tags", 1},
		{"GET /v1/health/service/web?filter=Checks.Status+!%3D+%22passing%22", 0},
		{"GET /v1/health/service/db?filter=Checks.Status+!%3D+%22passing%22", 1},
		{"GET /v1/health/service/db?filter=Service.Meta.env==prod+and+Node.Meta.zone==b", 1},
		{"GET /v1/health/service/web?filter=Service.Kind+==+%22%22", 2},
		{"GET /v1/health/service/db?filter=Service.Meta.env+is+empty", 0},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		http_is(&w, rows[i].request, 200);
		if (count(ENTRY) != rows[i].entries)
			fail_msg("%s has not %d entries: %s", rows[i].request, rows[i].entries, w.text);
		assert_true(strtoull(http_header(&w, "X-Consul-Index"), NULL, 10) > 0);
		assert_string_equal(http_header(&w, "X-Consul-Knownleader"), "true");
	}
	assert_string_equal(w.text, "[]");
}

static void an_idle_instance_is_omitted_beside_one_with_a_weight(void **state)
{
	static const struct {
		const char *request;
		int entries;
	} rows[] = {
		{"GET /v1/health/service/api", 3}, /* the one with a weight, a warning and a critical one */
		{"GET /v1/health/service/api?passing", 1},
		{"GET /v1/health/service/api?filter=Service.Port%3D%3D2", 1},
		{"GET /v1/health/service/api?dc=b", 1},
		{"GET /v1/health/service/db", 2}, /* the one with a weight is critical */
	};
	struct kith_service *s;

	(void)state;
	fake_node_offer(w.rpc.node, self, "api", 1)->weight = 1;
	fake_node_offer(w.rpc.node, other, "api", 2)->weight = 0;
	s = fake_node_offer(w.rpc.node, fake_node_add(w.rpc.node, "c", KITH_STATUS_ALIVE, 0), "api", 3);
	s->weight = 0;
	s->health = KITH_SERVICE_CRITICAL;
	s = fake_node_offer(w.rpc.node, fake_node_add(w.rpc.node, "d", KITH_STATUS_ALIVE, 0), "api", 4);
	s->weight = 0;
	s->health = KITH_SERVICE_WARNING;
	s->meta = bytes("\x81\xACkith-weights\xA3" "5,0");
	fake_node_offer(w.rpc.node, self, "db", 5)->weight = 0;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		http_is(&w, rows[i].request, 200);
		if (count(ENTRY) != rows[i].entries)
			fail_msg("%s has not %d entries: %s", rows[i].request, rows[i].entries, w.text);
	}
	http_is(&w, "GET /v1/catalog/service/api", 200);
	assert_int_equal(count("ServiceWeights"), 3);
	http_is(&w, "GET /v1/catalog/service/db", 200);
	assert_int_equal(count("ServiceWeights"), 2);
}

/* As most clients write them; one that is refused stops all that Traefik tells. */
static void a_name_has_its_slashes(void **state)
{
	(void)state;
	(void)fake_node_offer(w.rpc.node, self, "a/b//", 82);
	http_is(&w, "GET /v1/health/service/a/b//", 200);
	assert_int_equal(count(ENTRY), 1);
	http_is(&w, "GET /v1/health/service/a%2Fb%2F%2F", 200);
	assert_int_equal(count(ENTRY), 1);
	http_is(&w, "GET /v1/health/service/a/b", 200);
	assert_string_equal(w.text, "[]");
}

static void a_wrong_question_is_refused_in_consuls_words(void **state)
{
	static const struct {
		const char *request;
		unsigned status;
		const char *text;
	} rows[] = {
		{"GET /v1/health/service/web?dc=dc9", 500, "No path to datacenter"},
		{"GET /v1/health/service/", 400, "Missing service name"},
		{"GET /v1/health/node/", 400, "Missing node name"},
		{"GET /v1/health/state/", 400, "Missing check state"},
		{"GET /v1/health/service/web?index=-1", 400, "Invalid index"},
		{"GET /v1/health/service/web?index=18446744073709551616", 400, "Invalid index"},
		{"GET /v1/health/service/web?index=1&wait=x", 400, "Invalid wait time"},
		{"GET /v1/health/service/web?passing=maybe", 400, "Invalid value for ?passing"},
		{"GET /v1/catalog/services?stale=false&consistent=", 400,
		 "Cannot specify ?stale with ?consistent, conflicting semantics."},
		{"GET /v1/catalog/nodes?ns=x", 400,
		 "Bad request: Invalid query parameter: \"ns\" - "
		 "Namespaces are a Consul Enterprise feature"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		http_is(&w, rows[i].request, rows[i].status);
		assert_string_equal(w.text, rows[i].text);
	}
	http_is(&w, "GET /v1/catalog/nodes?filter=Foo%3D%3D1", 500);
	http_holds(&w, "Failed to create boolean expression evaluator: ");
	http_holds(&w, "unknown field");
}

static void names_have_the_tags_of_all_their_instances(void **state)
{
	(void)state;
	(void)fake_node_offer(w.rpc.node, other, "Web", 82);
	w.rpc.node->services[0].tags = bytes("\x92\xA1x\xA1" "a");
	http_is(&w, "GET /v1/catalog/services", 200);
	assert_string_equal(w.text, "{\"db\":[],\"Web\":[],\"web\":[\"a\",\"v2\",\"x\"]}");
	http_is(&w, "GET /v1/catalog/services?filter=ServiceTags+contains+v2", 200);
	assert_string_equal(w.text, "{\"web\":[\"v2\",\"x\"]}");
	http_is(&w, "GET /v1/catalog/services?node-meta=zone:c", 200);
	assert_string_equal(w.text, "{}");
}

static void a_node_is_told_with_its_services(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/catalog/node/web-2", 200);
	http_holds(&w, "{\"Node\":{\"ID\":\"");
	http_holds(&w, "\"Services\":{\"db\":{\"ID\":\"db\",");
	http_is(&w, "GET /v1/catalog/node-services/web-2", 200);
	http_holds(&w, "\"Services\":[{\"ID\":\"db\",");
	http_is(&w, "GET /v1/catalog/node/nobody", 200);
	assert_string_equal(w.text, "null");
	http_is(&w, "GET /v1/health/node/web-2", 200);
	assert_int_equal(count("\"CheckID\""), 3);
	http_is(&w, "GET /v1/health/node/nobody", 200);
	assert_string_equal(w.text, "[]");
	http_is(&w, "GET /v1/catalog/nodes", 200);
	assert_int_equal(count("\"TaggedAddresses\""), 2);
}

static void who_left_is_gone_and_who_failed_is_critical(void **state)
{
	(void)state;
	other->status = w.rpc.node->services[1].status = KITH_STATUS_FAILED;
	http_is(&w, "GET /v1/health/state/critical", 200);
	assert_int_equal(count("\"CheckID\""), 2);
	http_holds(&w, "\"CheckID\":\"serfHealth\"");
	http_is(&w, "GET /v1/health/state/passing", 200);
	assert_int_equal(count("\"CheckID\""), 3);
	http_is(&w, "GET /v1/health/state/any", 200);
	assert_int_equal(count("\"CheckID\""), 5);
	http_is(&w, "GET /v1/health/state/good", 200);
	assert_string_equal(w.text, "[]");
	http_is(&w, "GET /v1/health/service/web?passing", 200);
	assert_int_equal(count(ENTRY), 1);
	other->status = KITH_STATUS_LEFT;
	http_is(&w, "GET /v1/catalog/nodes", 200);
	assert_int_equal(count("\"TaggedAddresses\""), 1);
	http_is(&w, "GET /v1/catalog/node/web-2", 200);
	assert_string_equal(w.text, "null");
}

/* Where a node is in the answer. */
static const char *node_at(const char *name)
{
	char key[32];

	(void)snprintf(key, sizeof(key), "\"Node\":\"%s\"", name);
	return strstr(w.text, key);
}

static void the_nearest_comes_first(void **state)
{
	struct kith_member *far = fake_node_add(w.rpc.node, "a", KITH_STATUS_ALIVE, w.rpc.t.now);

	(void)state;
	self->has_coordinate = other->has_coordinate = far->has_coordinate = true;
	other->coordinate.at_us[0] = 1000;
	far->coordinate.at_us[0] = 9000;
	http_is(&w, "GET /v1/catalog/nodes", 200);
	assert_true(node_at("a") < node_at("web-1"));
	http_is(&w, "GET /v1/catalog/nodes?near=_agent", 200);
	assert_true(node_at("web-1") < node_at("web-2"));
	assert_true(node_at("web-2") < node_at("a"));
	http_is(&w, "GET /v1/coordinate/nodes", 200);
	http_holds(&w, "{\"Node\":\"a\",\"Segment\":\"\",\"Coord\":{"
		       "\"Vec\":[0.0089999999999999993,0,0,0,0,0,0,0],"
		       "\"Error\":0,\"Adjustment\":0,\"Height\":0}}");
	http_is(&w, "GET /v1/catalog/nodes?near=a", 200);
	assert_true(node_at("a") < node_at("web-2"));
	assert_true(node_at("web-2") < node_at("web-1"));
}

/* --- waits ----------------------------------------------------------------------------------- */

/* Asks with the index of the last answer. */
static struct kith_http_call *ask_again(const char *path, const char *rest)
{
	char request[160];

	(void)snprintf(request, sizeof(request), "GET %s?index=%s%s", path,
		       http_header(&w, "X-Consul-Index"), rest);
	return http_ask(&w, request);
}

static void who_has_the_index_waits_for_a_change_of_his_own(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/health/service/web?index=0&wait=10s", 200);
	assert_non_null(ask_again("/v1/health/service/web", "&wait=600s"));
	(void)fake_node_offer(w.rpc.node, self, "unrelated", 1);
	w.rpc.node->view.service_changes++;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	w.rpc.node->services[1].health = KITH_SERVICE_WARNING;
	w.rpc.node->view.service_changes++;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 200);
	http_holds(&w, "\"warning\"");
	assert_non_null(ask_again("/v1/health/service/web", ""));
}

static void set_status(struct kith_member *m, enum kith_status status)
{
	m->status = status;
	m->since++;
	w.rpc.node->view.changes++;
}

/* Clients reload when a body differs, and Traefik then ignores the next change for two seconds. */
static void a_suspicion_or_a_restart_changes_no_body(void **state)
{
	static const char *const requests[] = {
		"GET /v1/health/state/any",    "GET /v1/health/service/web",
		"GET /v1/health/checks/web",   "GET /v1/health/node/web-2",
		"GET /v1/catalog/service/web", "GET /v1/catalog/node/web-2",
		"GET /v1/catalog/nodes",
	};
	static const enum kith_status statuses[] = {KITH_STATUS_SUSPECT, KITH_STATUS_ALIVE,
						    KITH_STATUS_RESTARTING, KITH_STATUS_ALIVE};

	(void)state;
	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		char *before;

		http_is(&w, requests[i], 200);
		before = strdup(w.text);
		assert_non_null(before);
		for (size_t j = 0; j < sizeof(statuses) / sizeof(*statuses); j++) {
			set_status(other, statuses[j]);
			http_is(&w, requests[i], 200);
			assert_string_equal(w.text, before);
		}
		other->epoch++;
		set_status(other, KITH_STATUS_ALIVE);
		http_is(&w, requests[i], 200);
		assert_string_equal(w.text, before);

		/* Only the indexes can tell of a failure that is over. */
		set_status(other, KITH_STATUS_FAILED);
		http_is(&w, requests[i], 200);
		set_status(other, KITH_STATUS_ALIVE);
		http_is(&w, requests[i], 200);
		assert_string_not_equal(w.text, before);
		free(before);
	}
}

/* Of some instances the names change with these. */
static void names_of_some_are_waited_for(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/catalog/services?node-meta=env:prod", 200);
	assert_string_equal(w.text, "{}");
	assert_non_null(ask_again("/v1/catalog/services", "&node-meta=env:prod"));
	fake_node_tags(self, "\x81\xA3" "env\xA4" "prod", 10);
	w.rpc.node->view.changes++;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 200);
	http_holds(&w, "\"web\"");
}

static void a_wait_ends_in_time(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/catalog/nodes", 200);
	assert_non_null(ask_again("/v1/catalog/nodes", "&wait=16s"));
	http_run(&w, 16 * KITH_SECOND - 1);
	assert_int_equal(w.status, 0);
	http_run(&w, KITH_SECOND + 2);
	assert_int_equal(w.status, 200);
	assert_int_equal(count("\"TaggedAddresses\""), 2);
	assert_non_null(ask_again("/v1/catalog/nodes", ""));
	http_run(&w, KITH_CONSUL_WAIT - 1);
	assert_int_equal(w.status, 0);
	http_run(&w, KITH_CONSUL_WAIT / 16 + 2);
	assert_int_equal(w.status, 200);
	assert_non_null(ask_again("/v1/catalog/nodes", "&wait=3h"));
	http_run(&w, KITH_CONSUL_WAIT_MAX / 16 * 17 + 1);
	assert_int_equal(w.status, 200);
}

static void a_wrong_filter_is_refused_before_the_wait(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/health/service/web", 200);
	assert_non_null(ask_again("/v1/health/service/web", "&wait=10s&filter=Service.Port%3D%3D80"));
	http_run(&w, 11 * KITH_SECOND);
	assert_int_equal(w.status, 200);
	assert_null(ask_again("/v1/health/service/web", "&wait=10s&filter=Foo%3D%3D1"));
	assert_int_equal(w.status, 500);
	http_holds(&w, "unknown field");
}

/* It is another host's: the client begins anew with ours. */
static void an_index_above_ours_is_answered_at_once(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/catalog/services?index=9999999999999999&wait=60s", 200);
	assert_true(strtoull(http_header(&w, "X-Consul-Index"), NULL, 10) < 9999999999999999);
}

static void there_is_no_key_and_never_will_be(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/kv/fabio/config?recurse=&consistent=", 404);
	assert_string_equal(http_header(&w, "X-Consul-Effective-Consistency"), "stale");
	assert_string_equal(w.text, "");
	assert_string_equal(http_header(&w, "X-Consul-Index"), "1");
	assert_non_null(http_ask(&w, "GET /v1/kv/fabio/config?index=1&wait=10s"));
	http_run(&w, 11 * KITH_SECOND);
	assert_int_equal(w.status, 404);
}

static void the_cluster_is_a_datacenter_with_a_leader(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/catalog/datacenters", 200);
	assert_string_equal(w.text, "[\"prod\"]");
	http_is(&w, "GET /v1/status/leader", 200);
	assert_string_equal(w.text, "\"10.0.0.1:5484\"");
	self->status = KITH_STATUS_FAILED;
	http_is(&w, "GET /v1/status/peers", 200);
	assert_string_equal(w.text, "[\"10.0.0.2:5484\"]");
	http_is(&w, "GET /v1/status/leader", 200);
	assert_string_equal(w.text, "\"10.0.0.2:5484\"");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(instances_are_found_by_what_is_said_of_them),
		TEST(an_idle_instance_is_omitted_beside_one_with_a_weight),
		TEST(a_name_has_its_slashes),
		TEST(a_wrong_question_is_refused_in_consuls_words),
		TEST(names_have_the_tags_of_all_their_instances),
		TEST(a_node_is_told_with_its_services),
		TEST(who_left_is_gone_and_who_failed_is_critical),
		TEST(the_nearest_comes_first),
		TEST(who_has_the_index_waits_for_a_change_of_his_own),
		TEST(a_suspicion_or_a_restart_changes_no_body),
		TEST(a_wrong_filter_is_refused_before_the_wait),
		TEST(names_of_some_are_waited_for),
		TEST(a_wait_ends_in_time),
		TEST(an_index_above_ours_is_answered_at_once),
		TEST(there_is_no_key_and_never_will_be),
		TEST(the_cluster_is_a_datacenter_with_a_leader),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
