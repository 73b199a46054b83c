/* SPDX-License-Identifier: ISC */
/* What is registered in Consul's words, and how this host tells of it. */
#include "front/consul/consul.h"
#include "front/consul/consul_word.h"
#include "codec/limits.h"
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

/* A body with ' for ", and the answer's status. */
static void put(const char *path, const char *body, unsigned status)
{
	char text[2048], request[300];

	(void)snprintf(text, sizeof(text), "%s", body);
	for (char *p = text; *p != '\0'; p++)
		if (*p == '\'')
			*p = '"';
	w.body = text;
	(void)snprintf(request, sizeof(request), "PUT %s", path);
	http_is(&w, request, status);
	w.body = NULL;
}

static const struct kith_definition *offered(const char *id)
{
	const struct kith_definition *o = kith_offers_find(w.rpc.offers, id);

	assert_non_null(o);
	return o;
}

#define REGISTER "/v1/agent/service/register"

/* --- services -------------------------------------------------------------------------------- */

static void a_service_is_registered_as_clients_write_it(void **state)
{
	const struct kith_definition *o;

	(void)state;
	/* Go's client sends each field that it has. */
	put(REGISTER, "{'ID':'web-a','Name':'web','Tags':['v1'],'Port':8080,'Address':'10.0.0.1',"
		      "'Meta':{'env':'prod'},'TaggedAddresses':{'admin':{'Address':'','Port':9},"
		      "'language':{'Port':7},'lan_ipv4':{'Address':'10.0.0.1','Port':8080}},"
		      "'Weights':{'Passing':5,'Warning':1},"
		      "'EnableTagOverride':false,'Check':null,'Checks':null,'Proxy':null,'Connect':null,"
		      "'SocketPath':'','Locality':null}", 200);
	assert_string_equal(w.text, "");
	assert_string_equal(w.type, "");
	o = offered("web-a");
	assert_string_equal(o->name, "web");
	assert_int_equal(o->port, 8080);
	assert_int_equal(o->weight, 5);
	assert_int_equal(o->health, KITH_SERVICE_PASSING);
	assert_int_equal(o->origin, KITH_OFFER_REGISTERED);
	http_is(&w, "GET /v1/agent/services", 200);
	http_holds(&w, "{\"web-a\":{\"ID\":\"web-a\",\"Service\":\"web\",\"Tags\":[\"v1\"],"
		       "\"Address\":\"10.0.0.1\","
		       "\"TaggedAddresses\":{\"admin\":{\"Address\":\"10.0.0.1\",\"Port\":9},"
		       "\"language\":{\"Address\":\"10.0.0.1\",\"Port\":7},"
		       "\"lan_ipv4\":{\"Address\":\"10.0.0.1\",\"Port\":8080}},"
		       "\"Meta\":{\"env\":\"prod\"},\"Port\":8080,\"Weights\":{\"Passing\":5,");
	http_holds(&w, "\"Datacenter\":\"prod\"}}");
	/* python's writes small letters. */
	put(REGISTER, "{'name':'db','id':null,'port':5432,'tags':null,'address':'127.0.0.1',"
		      "'enabletagoverride':false,'check':{'ttl':'10s'}}", 200);
	assert_true(offered("db")->is_at_host);
	assert_string_equal(offered("db")->checks[0].id, "service:db");
	http_is(&w, "GET /v1/agent/services?filter=Service+%3D%3D+db", 200);
	http_holds(&w, "{\"db\":{");
	assert_null(strstr(w.text, "web-a"));
	put("/v1/agent/service/deregister/db", "", 200);
	assert_null(kith_offers_find(w.rpc.offers, "db"));
	put("/v1/agent/service/deregister/db", "", 404);
	http_holds(&w, "Unknown service ID \"db\". Ensure that the service ID is passed, not the service "
		       "name.");
}

static void what_is_wrong_is_refused_in_consuls_words(void **state)
{
	static const struct {
		const char *body, *text;
		unsigned status;
	} rows[] = {
		{"", "Request decode failed: EOF", 400},
		{"{", "Request decode failed: line", 400},
		{"[]", "Request decode failed: the body is not a JSON object", 400},
		{"{}", "Missing service name", 400},
		{"{'Name':7}", "Request decode failed: Name is not a string", 400},
		{"{'Name':'a','Port':'80'}", "Request decode failed: Port is not a number", 400},
		{"{'Name':'a','Port':-1}", "Request decode failed: Port is not a number", 400},
		{"{'Name':'a','Port':70000}", "Invalid service: 'port' must be 0 to 65535", 400},
		{"{'Name':'a','Address':'0.0.0.0'}", "Invalid service address", 400},
		{"{'Name':'a','Weights':{'Passing':0}}", "Invalid Weights: Passing must be greater than 0",
		 400},
		{"{'Name':'a','Check':{'Name':'x'}}", "Invalid check: TTL must be > 0 for TTL checks", 400},
		{"{'Name':'a','Check':{'TCP':'h:1'}}", "Invalid check: Interval must be > 0", 400},
		{"{'Name':'a','Check':{'TCP':'h:1','Interval':'1s','TTL':'1s'}}",
		 "Interval and TTL cannot both be specified", 400},
		{"{'Name':'a','Check':{'TTL':'abc'}}", "time: invalid duration", 400},
		{"{'Name':'a','Check':{'TTL':'1s','Status':'good'}}",
		 "Status for checks must 'passing', 'warning', 'critical'", 400},
		{"{'Name':'a','Check':{'Args':['true'],'Interval':'1s'}}",
		 "Scripts are disabled on this agent from remote calls", 500},
		{"{'Name':'a','Check':{'H2PING':'h:1','Interval':'1s'}}", "H2PING is not supported", 400},
		{"{'Name':'a','Check':{'HTTP':'http://h/','Method':'post','Interval':'1s'}}",
		 "'method' of a check must be in capital letters, such as GET", 400},
		{"{'Name':'a','Check':{'HTTP':'http://h/','Body':{'a':1},'Interval':'1s'}}",
		 "Body is not a string", 400},
		{"{'Name':'a','Check':{'HTTP':'http://h/','Header':{'a b':['x']},'Interval':'1s'}}",
		 "'headers' of a check must be strings like 'NAME: VALUE'", 400},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		put(REGISTER, rows[i].body, rows[i].status);
		http_holds(&w, rows[i].text);
	}
	assert_null(kith_offers_at(w.rpc.offers, 0));
	w.rpc.node->put_rc = KITH_ERIGHT;
	put(REGISTER, "{'Name':'a'}", 403);
	http_holds(&w, "the certificate of this host does not allow the service a;");
}

static void what_others_look_after_is_not_taken(void **state)
{
	struct kith_definition d = {.name = "web", .id = "web", .weight = 1};
	uint32_t failed;

	(void)state;
	assert_int_equal(kith_offers_configure(w.rpc.offers, w.rpc.t.now,
			(const struct kith_definition *[]){&d}, 1, &failed), 0);
	put(REGISTER, "{'Name':'web'}", 400);
	http_holds(&w, "web is defined in kith.conf");
	put("/v1/agent/service/deregister/web", "", 400);
	memcpy(d.id, "job", 4);
	assert_int_equal(kith_offers_put(w.rpc.offers, w.rpc.t.now, &d, KITH_OFFER_SESSION, &w), 0);
	put(REGISTER, "{'Name':'web','ID':'job'}", 400);
	http_holds(&w, "job is registered by a running program");
}

/* --- checks ---------------------------------------------------------------------------------- */

static void a_program_says_how_it_is(void **state)
{
	(void)state;
	put(REGISTER, "{'Name':'web','Check':{'TTL':'30s','DeregisterCriticalServiceAfter':'10s'}}", 200);
	assert_int_equal(offered("web")->checks[0].deregister_after_ms, KITH_DEREGISTER_MS_MIN);
	http_is(&w, "GET /v1/agent/health/service/id/web", 503);
	put("/v1/agent/check/pass/service%3Aweb?note=all+well", "", 200);
	http_is(&w, "GET /v1/agent/health/service/id/web", 200);
	http_holds(&w, "{\"AggregatedStatus\":\"passing\",\"Service\":{\"ID\":\"web\",");
	assert_string_equal(http_header(&w, "X-Consul-Reason"), "passing");
	http_is(&w, "GET /v1/agent/checks", 200);
	http_holds(&w, "{\"service:web\":{\"Node\":\"web-1\",\"CheckID\":\"service:web\","
		       "\"Name\":\"Service 'web' check\",\"Status\":\"passing\",\"Notes\":\"\","
		       "\"Output\":\"all well\",\"ServiceID\":\"web\"");
	http_holds(&w, "\"Type\":\"ttl\",\"Interval\":\"\"");
	put("/v1/agent/check/warn/service:web", "", 200);
	http_is(&w, "GET /v1/agent/health/service/name/web?format=text", 429);
	assert_string_equal(w.text, "warning");
	put("/v1/agent/check/update/service:web", "{'Status':'critical','Output':'no disk'}", 200);
	http_is(&w, "GET /v1/agent/health/service/name/web", 503);
	http_holds(&w, "no disk");
	put("/v1/agent/check/update/service:web", "{'Status':'bogus'}", 400);
	assert_string_equal(w.text, "Invalid check status: 'bogus'");
	put("/v1/agent/check/fail/web", "", 404);
	http_holds(&w, "Unknown check ID \"web\". Ensure that the check ID is passed, not the check name.");
	http_is(&w, "GET /v1/agent/health/service/id/no", 404);
	http_is(&w, "GET /v1/agent/health/service/name/no", 404);
	assert_string_equal(w.text, "[]");
}

static void several_checks_have_numbers_and_stay(void **state)
{
	(void)state;
	put(REGISTER, "{'Name':'web','Checks':[{'TTL':'30s'},{'HTTP':'http://127.0.0.1/',"
		      "'Interval':'1500ms','Timeout':'2s','Method':'GET'}]}", 200);
	assert_string_equal(offered("web")->checks[0].id, "service:web:1");
	assert_string_equal(offered("web")->checks[1].id, "service:web:2");
	http_is(&w, "GET /v1/agent/checks?filter=Type%3D%3Dhttp", 200);
	http_holds(&w, "\"Interval\":\"1500ms\",\"Timeout\":\"2s\"");
	put("/v1/agent/check/pass/service:web:2", "", 500);
	http_holds(&w, "CheckID \"service:web:2\" does not have associated TTL");
	put(REGISTER, "{'Name':'web','Port':1}", 200);
	assert_int_equal(offered("web")->check_count, 2);
	put(REGISTER "?replace-existing-checks=false", "{'Name':'web','Check':{'CheckID':'c','TTL':'1m'}}",
	    200);
	assert_int_equal(offered("web")->check_count, 3);
	put(REGISTER "?replace-existing-checks", "{'Name':'web','Check':{'CheckID':'d','TTL':'1m'}}", 200);
	assert_int_equal(offered("web")->check_count, 1);
}

static void a_check_is_registered_by_itself(void **state)
{
	(void)state;
	put("/v1/agent/check/register", "{'Name':'mem','ServiceID':'web','TTL':'15s'}", 404);
	assert_string_equal(w.text, "ServiceID \"web\" does not exist");
	put("/v1/agent/check/register", "{'TTL':'15s'}", 400);
	assert_string_equal(w.text, "Missing check name");
	put(REGISTER, "{'Name':'web'}", 200);
	put("/v1/agent/check/register",
	    "{'Name':'mem','service_id':'web','TTL':'15s','deregister_critical_service_after':'2m'}", 200);
	assert_string_equal(offered("web")->checks[0].id, "mem");
	assert_int_equal(offered("web")->checks[0].deregister_after_ms, 120000);
	put("/v1/agent/check/register", "{'ID':'host','Name':'disk','TTL':'15s','Status':'passing'}", 200);
	http_is(&w, "GET /v1/agent/checks", 200);
	http_holds(&w, "\"host\":{\"Node\":\"web-1\",\"CheckID\":\"host\","
		       "\"Name\":\"disk\",\"Status\":\"passing\"");
	put("/v1/agent/check/deregister/mem", "", 200);
	assert_int_equal(offered("web")->check_count, 0);
	put("/v1/agent/check/deregister/mem", "", 404);
}

#define CATALOG "/v1/catalog/register"

/* What runs where no kithd does is offered by this host, which says whose it is in the id. */
static void a_host_without_kithd_has_somebody_to_answer_for_it(void **state)
{
	const struct kith_definition *o;

	(void)state;
	put(CATALOG, "{'Datacenter':'prod','Node':'printer','Address':'10.0.0.1',"
		     "'Service':{'Service':'lpd','Port':515,'Tags':['a4']},'Checks':[{'Status':'passing'},"
		     "{'Status':'warning'}]}", 200);
	assert_string_equal(w.text, "true");
	o = offered("@printer:lpd");
	assert_string_equal(o->name, "lpd");
	assert_int_equal(o->port, 515);
	assert_int_equal(o->health, KITH_SERVICE_WARNING);
	assert_int_equal(o->check_count, 0);
	put(CATALOG, "{'Node':'printer','SkipNodeUpdate':true,"
		     "'Service':{'Service':'web','ID':'w','Address':'10.0.0.1'},"
		     "'Check':{'Status':'critical'}}", 200);
	assert_int_equal(offered("@printer:w")->health, KITH_SERVICE_CRITICAL);
	put(CATALOG, "{'Node':'print','SkipNodeUpdate':true,"
		     "'Service':{'Service':'web','Address':'::1'}}", 400);
	http_holds(&w, "Invalid service address"); /* and not ours */
	put(CATALOG, "{'Node':'print','Address':'10.0.0.1','Service':{'Service':'web'}}", 200);

	/* As Consul's manual has it: the loopback of that host is not ours. */
	put(CATALOG, "{'Node':'far','Address':'10.0.0.1',"
		     "'Service':{'Service':'redis','Address':'127.0.0.1'}}", 200);
	assert_int_equal(offered("@far:redis")->addrs_len, strlen("..10.0.0.1"));

	put("/v1/catalog/deregister", "{'Node':'printer','ServiceID':'none'}", 200);
	put("/v1/catalog/deregister", "{'Node':'printer','CheckID':'c'}", 200);
	put("/v1/catalog/deregister", "{'Node':'printer','ServiceID':7}", 400);
	(void)offered("@printer:w");
	put("/v1/catalog/deregister", "{'Datacenter':'elsewhere','Node':'printer'}", 500);
	assert_string_equal(w.text, "No path to datacenter");
	put("/v1/catalog/deregister", "{'Node':'printer','ServiceID':'w'}", 200);
	assert_string_equal(w.text, "true");
	assert_null(kith_offers_find(w.rpc.offers, "@printer:w"));
	(void)offered("@printer:lpd");
	put(REGISTER, "{'Name':'web','ID':'printer:8080'}", 200); /* this host's own */
	put("/v1/catalog/deregister", "{'Node':'printer'}", 200);
	(void)offered("printer:8080");
	assert_null(kith_offers_find(w.rpc.offers, "@printer:lpd"));
	(void)offered("@print:web");
}

static void a_host_without_kithd_has_to_say_enough(void **state)
{
	(void)state;
	put(CATALOG, "{'Address':'10.0.0.1'}", 500);
	http_holds(&w, "Must provide node");
	put(CATALOG, "{'Node':'printer'}", 500);
	http_holds(&w, "Must provide address if SkipNodeUpdate is not set");
	put(CATALOG, "{'Node':'printer','Address':'10.0.0.1'}", 400);
	http_holds(&w, "Missing service name");
	put(CATALOG, "{'Node':'printer','Address':7,'Service':{'Service':'lpd'}}", 400);
	put(CATALOG, "{'Node':'printer','Address':'10.0.0.1','Service':{'Service':'lpd'},"
		     "'Checks':[{'Status':'broken'}]}", 400);
	put(CATALOG, "[]", 400);
	put("/v1/catalog/deregister", "{'ServiceID':'lpd'}", 500);
	assert_null(kith_offers_at(w.rpc.offers, 0));
}

static void maintenance_takes_a_service_out(void **state)
{
	(void)state;
	put(REGISTER, "{'Name':'web'}", 200);
	put("/v1/agent/service/maintenance/web", "", 400);
	assert_string_equal(w.text, "Missing value for enable");
	put("/v1/agent/service/maintenance/web?enable=maybe", "", 400);
	assert_string_equal(w.text, "Invalid value for enable: \"maybe\"");
	put("/v1/agent/service/maintenance/no?enable=true", "", 404);
	assert_string_equal(w.text, "No service registered with ID \"no\"");
	put("/v1/agent/service/maintenance/web?enable=True&reason=new+disk", "", 200);
	assert_true(offered("web")->is_drained);
	http_is(&w, "GET /v1/agent/checks", 200);
	http_holds(&w, "{\"_service_maintenance:web\":{");
	http_holds(&w, "\"Notes\":\"new disk\"");
	http_is(&w, "GET /v1/agent/health/service/id/web", 503);
	assert_string_equal(http_header(&w, "X-Consul-Reason"), "maintenance");
	put("/v1/agent/service/maintenance/web?enable=false", "", 200);
	assert_false(offered("web")->is_drained);
	put("/v1/agent/maintenance?enable=true", "", 200);
	assert_true(kith_offers_is_drained(w.rpc.offers));
}

/* --- this host ------------------------------------------------------------------------------- */

static void a_named_port_is_where_the_service_is(void **state)
{
	(void)state;
	put(REGISTER, "{'Name':'web','TaggedAddresses':{'a':{'Address':'10.0.0.1','Port':1},"
		      "'b':{'Address':'127.0.0.1','Port':2},"
		      "'virtual':{'Address':'240.0.0.1','Port':3}}}", 200);
	http_is(&w, "GET /v1/agent/service/web", 200);
	http_holds(&w, "\"TaggedAddresses\":{\"a\":{\"Address\":\"10.0.0.1\",\"Port\":1},"
		       "\"b\":{\"Address\":\"127.0.0.1\",\"Port\":2},");
	http_is(&w, "GET /kith/v1/status", 200);
	http_holds(&w, "TaggedAddresses");
	put(CATALOG, "{'Node':'printer','Address':'10.0.0.1','Service':{'Service':'lpd','TaggedAddresses':"
		     "{'a':{'Address':'10.0.0.1','Port':1},'b':{'Address':'10.0.0.2','Port':2}}}}", 200);
	http_is(&w, "GET /v1/agent/service/@printer:lpd", 200);
	http_holds(&w, "\"TaggedAddresses\":{\"a\":{\"Address\":\"10.0.0.1\",\"Port\":1},");
}

static void the_agent_names_itself_and_its_datacenter(void **state)
{
	(void)state;
	http_is(&w, "GET /v1/agent/self", 200);
	http_holds(&w, "{\"Config\":{\"Datacenter\":\"prod\",\"PrimaryDatacenter\":\"prod\","
		       "\"NodeName\":\"web-1\",");
	http_holds(&w, "\"Revision\":\"0.1.0\",\"Server\":false,\"Version\":\"1.12.0\"}");
	http_is(&w, "GET /v1/agent/members", 200);
	http_holds(&w, "[{\"Name\":\"web-1\",\"Addr\":\"10.0.0.1\",\"Port\":5484,");
}

static void a_service_is_watched_by_its_hash(void **state)
{
	char request[100], said[40];

	(void)state;
	http_is(&w, "GET /v1/agent/service/web", 404);
	assert_string_equal(w.text, "unknown service ID: web");
	put(REGISTER, "{'Name':'web'}", 200);
	http_is(&w, "GET /v1/agent/service/web", 200);
	(void)snprintf(request, sizeof(request), "GET /v1/agent/service/web?hash=%s&wait=60s",
		       http_header(&w, "X-Consul-Contenthash"));
	(void)snprintf(said, sizeof(said), "\"ContentHash\":\"%s\"}", http_header(&w, "X-Consul-Contenthash"));
	http_holds(&w, said);
	assert_non_null(http_ask(&w, request));
	put(REGISTER, "{'Name':'web','Port':80}", 200);
	http_is(&w, request, 200);
}

/* --- words ----------------------------------------------------------------------------------- */

static void a_change_is_answered_after_its_write(void **state)
{
	(void)state;
	for (uint64_t ticket = 1; ticket <= 2; ticket++) {
		w.rpc.keep_ticket = ticket;
		w.body = "{\"Name\":\"db\"}";
		assert_non_null(http_ask(&w, "PUT /v1/agent/service/register"));
		http_run(&w, KITH_SECOND);
		assert_int_equal(w.status, 0);
		kith_wait_kept(&w.rpc.app, w.rpc.t, KITH_RPC_KEEP_SERVICES, ticket, ticket == 1);
		http_run(&w, 0);
		assert_int_equal(w.status, 200);
		assert_string_equal(http_header(&w, "X-Kith-Kept"), ticket == 1 ? "" : "false");
	}
}

static void durations_are_gos(void **state)
{
	static const struct {
		const char *text;
		kith_us us; /* -1: it is none */
	} rows[] = {
		{"0", 0}, {"10s", 10000000}, {"1m30s", 90000000}, {"1500ms", 1500000}, {"1.5h", 5400000000},
		{".5s", 500000}, {"1.s", 1000000}, {"60000ms", 60000000}, {"5us", 5}, {"5\xC2\xB5s", 5},
		{"1999ns", 1}, {"99999999999999999999999h", 365 * 86400 * KITH_SECOND}, {"", -1}, {"5", -1},
		{"s", -1}, {".s", -1}, {"5d", -1}, {"-5s", -1}, {"5s ", -1}, {"1m30", -1},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct kith_bytes text = {(const uint8_t *)rows[i].text, strlen(rows[i].text)};
		kith_us us = -1;

		if (kith_consul_duration(text, &us) != (rows[i].us >= 0) || us != rows[i].us)
			fail_msg("\"%s\" is %lld", rows[i].text, (long long)us);
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_service_is_registered_as_clients_write_it),
		TEST(a_change_is_answered_after_its_write),
		TEST(what_is_wrong_is_refused_in_consuls_words),
		TEST(what_others_look_after_is_not_taken),
		TEST(a_program_says_how_it_is),
		TEST(several_checks_have_numbers_and_stay),
		TEST(a_check_is_registered_by_itself),
		TEST(a_host_without_kithd_has_somebody_to_answer_for_it),
		TEST(a_host_without_kithd_has_to_say_enough),
		TEST(maintenance_takes_a_service_out),
		TEST(a_named_port_is_where_the_service_is),
		TEST(the_agent_names_itself_and_its_datacenter),
		TEST(a_service_is_watched_by_its_hash),
		cmocka_unit_test(durations_are_gos),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
