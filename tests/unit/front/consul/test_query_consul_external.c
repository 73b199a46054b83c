/* SPDX-License-Identifier: ISC */
/* catalog/register and catalog/deregister: checks, nodes, and what only another host can change. */
#include "base/bytes.h"
#include "base/mem.h"
#include "support/fake_node.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define FAR "'Node':'far','Address':'192.0.2.7',"
#define DB FAR "'Service':{'Service':'db'}"
#define WEB FAR "'Service':{'Service':'web'}"

enum {
	PASSING = KITH_SERVICE_PASSING,
	WARNING = KITH_SERVICE_WARNING,
	CRITICAL = KITH_SERVICE_CRITICAL
};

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

/* `fields` is the inside of a JSON object, with single quotes. */
static void put(const char *request, const char *fields, unsigned status)
{
	char text[2048];

	(void)snprintf(text, sizeof(text), "{%s}", fields);
	for (char *p = text; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	w.body = text;
	http_is(&w, request, status);
	w.body = NULL;
}

static void add(const char *fields, unsigned status)
{
	put("PUT /v1/catalog/register", fields, status);
}

static void drop(const char *fields, unsigned status)
{
	put("PUT /v1/catalog/deregister", fields, status);
}

static const struct kith_definition *offered(const char *id)
{
	const struct kith_definition *d = kith_offers_find(w.rpc.offers, id);

	assert_non_null(d);
	return d;
}

static void assert_health(int db, int web)
{
	assert_int_equal(offered("@far:db")->health, db);
	assert_int_equal(offered("@far:web")->health, web);
}

static void assert_address(const char *id, const char *address)
{
	struct kith_service_def def;
	struct kith_bytes first;
	size_t at = 0;

	kith_definition_def(offered(id), &def);
	assert_true(kith_text_next(def.addrs, &at, &first));
	assert_true(kith_bytes_are(first, address));
}

static void restore(struct kith_bytes entry)
{
	char id[KITH_SERVICE_ID_MAX + 1];

	assert_int_equal(kith_offers_restore(w.rpc.offers, w.rpc.t.now, entry, id), 0);
}

static void the_defaults_of_gos_client_count_as_absent(void **state)
{
	(void)state;
	add(FAR
	    "'Service':{'ID':'','Service':'db','Weights':{'Passing':0,'Warning':0}},"
	    "'Check':{'CheckID':'a','Definition':{'Interval':'0s','Header':null}},'Checks':null",
	    200);
	assert_string_equal(offered("@far:db")->ignored, "");
	http_is(&w, "GET /v1/agent/service/@far:db", 200);
	http_holds(&w, "\"Weights\":{\"Passing\":1,\"Warning\":1}");
	put("PUT /v1/agent/service/register", "'Name':'a','Weights':{'Passing':0}", 400);
}

static void a_check_stays_until_it_is_replaced_or_removed(void **state)
{
	(void)state;
	add(WEB, 200);
	add(DB ",'Checks':[{'CheckID':'a','ServiceID':'db','Status':'warning'},"
	       "{'Name':'b','ServiceID':'db'}]",
	    200);
	assert_health(CRITICAL, PASSING);
	add(DB, 200);
	assert_health(CRITICAL, PASSING);
	add(FAR "'Check':{'CheckID':'b','ServiceID':'web','Status':'critical'}", 200);
	assert_health(WARNING, CRITICAL);
	drop("'Node':'far','CheckID':'a'", 200);
	assert_health(PASSING, CRITICAL);
	drop("'Node':'far','ServiceID':'web','CheckID':'b'", 200);
	add(WEB, 200);
	assert_health(PASSING, PASSING);
}

static void a_node_shares_its_checks_and_address(void **state)
{
	(void)state;
	add(DB ",'Checks':[{'CheckID':'ping','Status':'warning'},{'CheckID':'a','ServiceID':'db'}]",
	    200);
	add(FAR "'Service':{'Service':'web','Address':'192.0.2.9'}", 200);
	assert_health(CRITICAL, WARNING);
	add("'Node':'FAR','Address':'far.example.org','Check':{'CheckID':'ping'}", 200);
	assert_health(CRITICAL, CRITICAL);
	assert_address("@far:db", "far.example.org");
	assert_address("@far:web", "192.0.2.9");
	add(WEB ",'SkipNodeUpdate':true", 200);
	assert_address("@far:web", "far.example.org");
	drop("'Node':'far','CheckID':'ping'", 200);
	assert_health(CRITICAL, PASSING);
}

static void a_refused_registration_changes_nothing(void **state)
{
	char fields[1500];

	(void)state;
	add(DB, 200);
	add(WEB, 200);
	add(DB ",'Checks':[{'CheckID':'ping'},{'CheckID':'a','ServiceID':'none'}]", 500);
	http_holds(&w, "Missing service registration");
	add(DB ",'Check':{'CheckID':'ping','Node':'near'}", 500);
	add(FAR "'Check':{'Status':'critical'}", 400);
	add("'Node':'far','Address':'0.0.0.0','Check':{'CheckID':'ping'}", 400);
	add(FAR "'Service':{'Service':'db','Port':70000},'Check':{'CheckID':'ping'}", 400);
	(void)snprintf(fields, sizeof(fields),
		       DB ",'Checks':[{'CheckID':'ping'},{'CheckID':'%01020d','ServiceID':'web'}]",
		       0);
	add(fields, 400);
	http_holds(&w, "exceed 1 KiB");
	assert_health(PASSING, PASSING);
	assert_address("@far:web", "192.0.2.7");
}

static void checks_and_the_node_survive_a_restart(void **state)
{
	uint64_t revision;
	struct kith_buf entry;
	uint32_t at = 0;

	(void)state;
	add(DB ",'Check':{'CheckID':'ping','Status':'warning'}", 200);
	revision = kith_offers_revision(w.rpc.offers);
	add(DB ",'Check':{'CheckID':'a','ServiceID':'db','Status':'warning'}", 200);
	assert_true(kith_offers_revision(w.rpc.offers) > revision);
	kith_buf_init(&entry, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	assert_int_equal(kith_offers_entry(w.rpc.offers, &at, &entry), 1);
	drop("'Node':'far'", 200);
	restore((struct kith_bytes){entry.p, entry.len});
	kith_buf_fini(&entry);
	add("'Node':'far','Address':'192.0.2.8','Service':{'Service':'web'}", 200);
	assert_address("@far:db", "192.0.2.8");
	assert_health(WARNING, WARNING);
	drop("'Node':'far','CheckID':'ping'", 200);
	assert_health(WARNING, PASSING);
}

static void an_entry_of_an_older_release_keeps_its_health(void **state)
{
	(void)state;
	/* {"name": "db", "id": "@far:db", "addrs": ["192.0.2.7"], "health": "warning"} */
	restore(kith_bytes_of("\204\244name\242db\242id\247@far:db\245addrs\221\251192.0.2.7"
			      "\246health\247warning"));
	drop("'Node':'far','CheckID':'a'", 400);
	add(WEB, 200);
	assert_health(WARNING, PASSING);
	add(FAR "'Check':{'CheckID':'a','ServiceID':'db','Status':'passing'}", 200);
	assert_health(PASSING, PASSING);
}

static void a_service_is_removed_as_the_catalogue_lists_it(void **state)
{
	(void)state;
	add(DB, 200);
	put("PUT /v1/agent/service/register", "'Name':'own'", 200);
	drop("'Node':'web-1','CheckID':'service:@far:db'", 400);
	drop("'Node':'web-1'", 400);
	drop("'Node':'web-1','ServiceID':'own'", 400);
	http_holds(&w, "agent/service/deregister");
	drop("'Node':'web-1','ServiceID':'@far:db'", 200);
	assert_null(kith_offers_find(w.rpc.offers, "@far:db"));
	(void)offered("own");
}

static void another_hosts_service_is_refused(void **state)
{
	struct kith_member *other =
		fake_node_add(w.rpc.node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);

	(void)state;
	fake_node_offer(w.rpc.node, other, "db", 80)->id = kith_bytes_of("@far:db");
	add(DB, 400);
	http_holds(&w, "@far:db is registered through web-2");
	add(FAR "'Check':{'CheckID':'ping'}", 400);
	http_holds(&w, "through web-2");
	drop("'Node':'far','ServiceID':'db'", 400);
	drop("'Node':'far','CheckID':'a'", 400);
	drop("'Node':'web-2','ServiceID':'@far:db'", 400);
	drop("'Node':'far','ServiceID':'none'", 200);
}

/* web-2 has the passing service db of the node, as DB registers it. */
static void register_db_elsewhere(void)
{
	struct kith_member *other =
		fake_node_add(w.rpc.node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);
	struct kith_service *s = fake_node_offer(w.rpc.node, other, "db", 0);

	s->id = kith_bytes_of("@far:db");
	s->addrs = kith_bytes_of("\221\251192.0.2.7");
}

static void a_split_node_changes_whole_or_not_at_all(void **state)
{
	(void)state;
	register_db_elsewhere();
	add("'Node':'far','Address':'192.0.2.8','Service':{'Service':'web'}", 400);
	add(WEB ",'Check':{'CheckID':'ping'}", 400);
	assert_null(kith_offers_find(w.rpc.offers, "@far:web"));
	add(WEB ",'Check':{'CheckID':'ping','Status':'passing'}", 200);
	add("'Node':'far','Address':'192.0.2.8'", 400);
	add(FAR "'Check':{'CheckID':'ping','Status':'warning'}", 400);
	drop("'Node':'far'", 400);
	http_holds(&w, "@far:db is registered through web-2");
	http_holds(&w, "to one host");
	assert_address("@far:web", "192.0.2.7");
	assert_int_equal(offered("@far:web")->health, PASSING);
	add(FAR "'Check':{'CheckID':'a','ServiceID':'web'}", 200);
	drop("'Node':'far','CheckID':'a'", 200);
	drop("'Node':'far','ServiceID':'web'", 200);
	assert_null(kith_offers_find(w.rpc.offers, "@far:web"));
}

static void several_hosts_may_have_a_copy(void **state)
{
	(void)state;
	register_db_elsewhere();
	add(FAR "'Service':{'Service':'db','Port':81}", 400);
	add(DB ",'Check':{'CheckID':'ping'}", 200);
	add("'Node':'far','Address':'192.0.2.8'", 200);
	assert_address("@far:db", "192.0.2.8");
	drop("'Node':'web-2','ServiceID':'@far:db'", 400);
	drop("'Node':'far'", 200);
	assert_null(kith_offers_find(w.rpc.offers, "@far:db"));
}

static void a_missing_right_for_one_service_changes_none(void **state)
{
	(void)state;
	add(DB, 200);
	add(WEB, 200);
	w.rpc.node->put_rc = KITH_ERIGHT;
	w.rpc.node->put_rc_id = "@far:web";
	add("'Node':'far','Address':'192.0.2.8','Service':{'Service':'db'}", 403);
	assert_address("@far:db", "192.0.2.7");
}

static void a_colon_in_a_name_does_not_join_two_nodes(void **state)
{
	struct kith_buf entry;
	uint32_t at = 0;

	(void)state;
	add("'Node':'far:5432','Address':'192.0.2.9','Service':{'Service':'db'}", 200);
	kith_buf_init(&entry, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	assert_int_equal(kith_offers_entry(w.rpc.offers, &at, &entry), 1);
	restore((struct kith_bytes){entry.p, entry.len});
	kith_buf_fini(&entry);
	add(WEB, 200);
	drop("'Node':'far'", 200);
	assert_address("@far:5432:db", "192.0.2.9");
}

static void the_catalogue_removes_only_its_own_services(void **state)
{
	static struct kith_definition d;

	(void)state;
	add(DB, 200);
	kith_definition_copy(&d, offered("@far:db"));
	(void)snprintf(d.id, sizeof(d.id), "@far:run");
	assert_int_equal(kith_offers_put(w.rpc.offers, w.rpc.t.now, &d, KITH_OFFER_SESSION, &d), 0);
	drop("'Node':'far','ServiceID':'run'", 400);
	drop("'Node':'far'", 200);
	(void)offered("@far:run");
	put("PUT /v1/agent/service/register", "'Name':'db'", 200);
	add("'Node':'web-1','Address':'192.0.2.7','Service':{'Service':'db'}", 200);
	drop("'Node':'web-1','ServiceID':'db'", 200);
	assert_null(kith_offers_find(w.rpc.offers, "@web-1:db"));
	(void)offered("db");
}

static void the_service_of_a_failed_host_can_be_registered_again(void **state)
{
	struct kith_member *other =
		fake_node_add(w.rpc.node, "web-2", KITH_STATUS_FAILED, w.rpc.t.now);

	(void)state;
	fake_node_offer(w.rpc.node, other, "db", 80)->id = kith_bytes_of("@far:db");
	drop("'Node':'far'", 400);
	http_holds(&w, "agent/force-leave");
	add(DB, 200);
	drop("'Node':'far'", 200);
}

static void a_rebuilt_host_registers_its_services_again(void **state)
{
	struct kith_member *old =
		fake_node_add(w.rpc.node, "web-1", KITH_STATUS_ALIVE, w.rpc.t.now);

	(void)state;
	fake_node_offer(w.rpc.node, old, "db", 80)->id = kith_bytes_of("@far:db");
	add(DB, 200);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(the_defaults_of_gos_client_count_as_absent),
		TEST(a_check_stays_until_it_is_replaced_or_removed),
		TEST(a_node_shares_its_checks_and_address),
		TEST(a_refused_registration_changes_nothing),
		TEST(checks_and_the_node_survive_a_restart),
		TEST(an_entry_of_an_older_release_keeps_its_health),
		TEST(a_service_is_removed_as_the_catalogue_lists_it),
		TEST(another_hosts_service_is_refused),
		TEST(a_split_node_changes_whole_or_not_at_all),
		TEST(several_hosts_may_have_a_copy),
		TEST(a_missing_right_for_one_service_changes_none),
		TEST(a_colon_in_a_name_does_not_join_two_nodes),
		TEST(the_catalogue_removes_only_its_own_services),
		TEST(the_service_of_a_failed_host_can_be_registered_again),
		TEST(a_rebuilt_host_registers_its_services_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
