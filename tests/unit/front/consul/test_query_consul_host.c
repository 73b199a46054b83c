/* SPDX-License-Identifier: ISC */
/* Consul's routes about this host: maintenance, membership and its own addresses. */
#include <config.h>

#include "base/addr.h"
#include "base/mem.h"
#include "directory/address.h"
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

static bool is_own(void *ctx, const char *host)
{
	(void)ctx;
	return strcmp(host, "box.example.org") == 0 || strcmp(host, "192.168.5.1") == 0;
}

static struct kith_member *self(void)
{
	return &w.rpc.node->members[w.rpc.node->self];
}

static int set_up(void **state)
{
	(void)state;
	http_world_init(&w);
	kith_offers_set_own_test(w.rpc.offers, is_own, NULL);
	self()->rights = KITH_RIGHT_SERVICE | KITH_RIGHT_EVENT;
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
	(void)fake_node_offer(w.rpc.node, self(), "web", 80);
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
	put("/v1/agent/force-leave/gone?prune", "", 500); /* the fake node sends no events */
	http_holds(&w, "this host has not started yet");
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

/* Returns the first address of the record that the node got last. */
static const char *published(void)
{
	static char text[64];
	struct kith_bytes host = kith_bytes_of("");
	size_t at = 0;

	(void)kith_text_next(w.rpc.node->puts[w.rpc.node->put_count - 1].addrs, &at, &host);
	(void)snprintf(text, sizeof(text), "%.*s", (int)host.len, (const char *)host.p);
	return text;
}

static void own_names_publish_the_advertised_address(void **state)
{
	static const struct {
		const char *given, *plain, *with_external;
	} rows[] = {
		{"web-1", "10.0.0.1", "10.0.0.1"},
		{"localhost", "10.0.0.1", "10.0.0.1"},
		{"::1", "10.0.0.1", "10.0.0.1"},
		{"WEB-1", "10.0.0.1", "WEB-1"},
		{"box.example.org.", "10.0.0.1", "box.example.org."},
		{"192.168.5.1", "10.0.0.1", "192.168.5.1"},
		{"172.17.0.2", "172.17.0.2", "172.17.0.2"},
		{"", "", ""},
	};
	char text[100];

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
		self()->rights = KITH_RIGHT_SERVICE | (i % 2 == 1 ? KITH_RIGHT_EXTERNAL : 0);
		w.rpc.node->put_count = 0;
		(void)snprintf(text, sizeof(text), "{'Name':'a','Address':'%s'}",
			       rows[i / 2].given);
		put(REGISTER, text, 200);
		assert_string_equal(published(),
				    i % 2 == 1 ? rows[i / 2].with_external : rows[i / 2].plain);
		(void)snprintf(text, sizeof(text), "'Address':'%s'", rows[i / 2].given);
		assert_true(lists("/v1/agent/services", text));
	}
}

static void an_own_name_follows_the_hosts_address(void **state)
{
	(void)state;
	put("/kith/v1/services/a", "{'name':'a','addrs':['192.168.5.1']}", 200);
	assert_true(lists("/kith/v1/status", "'code':'address_not_advertised'"));
	put("/kith/v1/services/a", "{'name':'a','addrs':['192.168.5.1']}", 200);
	http_holds(&w, "\"change\":\"none\"");
	assert_int_equal(kith_addr_scan("10.9.9.9", 1, &self()->addrs[0]), 0);
	kith_offers_tick(w.rpc.offers, w.rpc.t.now);
	assert_string_equal(published(), "10.9.9.9");
	assert_int_equal(kith_addr_scan("192.168.5.1", 1, &self()->addrs[self()->addr_count++]), 0);
	kith_offers_tick(w.rpc.offers, w.rpc.t.now);
	assert_string_equal(published(), "192.168.5.1");
	assert_false(lists("/kith/v1/status", "address_not_advertised"));
}

/* An older release reads "addrs" alone, and would need the right for an external address. */
static void an_own_name_is_stored_under_its_own_key(void **state)
{
	char id[KITH_SERVICE_ID_MAX + 1];
	struct kith_buf entry;
	uint32_t at = 0;

	(void)state;
	put(REGISTER, "{'Name':'a','Address':'192.168.5.1'}", 200);
	kith_buf_init(&entry, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	assert_int_equal(kith_offers_entry(w.rpc.offers, &at, &entry), 1);
	assert_null(memmem(entry.p, entry.len,
			   "\xA5"
			   "addrs",
			   6));
	put("/v1/agent/service/deregister/a", "", 200);
	kith_offers_set_own_test(w.rpc.offers, NULL, NULL); /* the interface is not up yet */
	assert_int_equal(kith_offers_restore(w.rpc.offers, w.rpc.t.now,
					     (struct kith_bytes){entry.p, entry.len}, id),
			 0);
	assert_string_equal(published(), "10.0.0.1");
	assert_true(lists("/v1/agent/services", "'Address':'192.168.5.1'"));
	kith_buf_fini(&entry);
}

static void a_refusal_prints_the_command(void **state)
{
	(void)state;
	w.rpc.node->put_rc = KITH_ERIGHT;
	put(REGISTER, "{'Name':'a','Address':'172.17.0.2'}", 403);
	http_holds(&w, "authority file: kith renew web-1 --service 'a' --external");
	put(REGISTER, "{'Name':'a','Address':'box.example.org'}", 403);
	http_holds(&w, "kith renew web-1 --service 'a'");
	assert_null(strstr(w.text, "external"));
}

static void tagged_addresses_are_checked_by_the_reader(void **state)
{
	static const char *const registered[] = {
		"'grpc':{'Address':'grpc://10.0.0.1:91?tls=1','Port':91}",
		"'http':{'Address':'http://box.example.org:81/a','Port':81}",
		"'wan':{'Address':'203.0.113.5','Port':80}"};
	struct kith_service_def def;
	struct kith_service *s;
	char body[400];

	(void)state;
	(void)snprintf(body, sizeof(body), "{'Name':'a','TaggedAddresses':{%s,%s,%s}}",
		       registered[0], registered[1], registered[2]);
	put(REGISTER, body, 200);
	for (size_t i = 0; i < 3; i++)
		assert_true(lists("/v1/agent/services", registered[i]));
	assert_true(lists("/kith/v1/status", "TaggedAddresses"));
	kith_definition_def(kith_offers_find(w.rpc.offers, "a"), &def);
	s = fake_node_offer(w.rpc.node, self(), "a", 80);
	s->ports = def.ports;
	s->meta = def.meta;
	assert_true(
		lists("/v1/health/service/a",
		      "'TaggedAddresses':{'grpc':{'Address':'grpc://10.0.0.1:91?tls=1','Port':91},"
		      "'http':{'Address':'http://10.0.0.1:81/a','Port':81}},'Meta':{}"));
	self()->rights |= KITH_RIGHT_EXTERNAL;
	w.rpc.node->view.changes++;
	for (size_t i = 0; i < 3; i++)
		assert_true(lists("/v1/health/service/a", registered[i]));
}

static void an_ambiguous_url_has_no_host(void **state)
{
	static const char *const rows[][2] = {
		{"grpc://a.b:1/x?y", "a.b"},
		{"h2c://[fd00::1]:1", "[fd00::1]"},
		{"a:1", "a"},
		{"fd00::1", NULL},
		{"http://10.0.0.1@b", NULL},
		{"http://10.0.0.1:1\\@b", NULL},
		{"//b/x://10.0.0.1", NULL},
		{"unix:///run/a", NULL},
		{"dns://10.0.0.1/b:443", NULL},
		{"b.example://10.0.0.1", NULL},
		{"10.0.0.1://b", NULL},
		{"http://[", NULL},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_true(kith_bytes_are(kith_address_host(kith_bytes_of(rows[i][0])),
					   rows[i][rows[i][1] != NULL]));
}

static void a_definition_wakes_the_list_of_services_and_health_does_not(void **state)
{
	struct kith_service *s = fake_node_offer(w.rpc.node, self(), "a", 80);
	char request[100];

	(void)state;
	http_is(&w, "GET /v1/catalog/services", 200);
	(void)snprintf(request, sizeof(request), "GET /v1/catalog/services?index=%s",
		       http_header(&w, "X-Consul-Index"));
	assert_non_null(http_ask(&w, request));
	s->health = KITH_SERVICE_CRITICAL;
	w.rpc.node->view.service_changes++;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	s->port++;
	w.rpc.node->view.service_changes++;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 200);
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
		TEST(own_names_publish_the_advertised_address),
		TEST(an_own_name_follows_the_hosts_address),
		TEST(an_own_name_is_stored_under_its_own_key),
		TEST(a_refusal_prints_the_command),
		TEST(tagged_addresses_are_checked_by_the_reader),
		cmocka_unit_test(an_ambiguous_url_has_no_host),
		TEST(a_definition_wakes_the_list_of_services_and_health_does_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
