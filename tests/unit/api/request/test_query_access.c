/* SPDX-License-Identifier: ISC */
/* The limits of the application socket. tests/system/services/apps.sh tries them as real users. */
#include "api/calls/native.h"
#include "front/serf/serf.h"
#include "registry/overrides.h"
#include "registry/owner.h"
#include "support/rpc_client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { ANN = 1000, BOB = 1001 };

static struct rpc_world w;
static struct kith_rpc_conn *root, *ann, *bob;

static struct kith_rpc_conn *connect_as(enum kith_access access, uint32_t uid)
{
	struct kith_rpc_conn *c = kith_rpc_open_limited(w.server, w.t, access, uid, &w);

	assert_non_null(c);
	rpc_ask(&w, c, "handshake", 0, "{'Version':1}");
	rpc_expect(&w, c, "{'Error':'','Seq':0}");
	return c;
}

static int set_up(void **state)
{
	(void)state;
	rpc_world_init(&w, NULL, NULL);
	root = rpc_connect(&w, KITH_RPC_UNIX);
	ann = connect_as(KITH_ACCESS_APP, ANN);
	bob = connect_as(KITH_ACCESS_APP, BOB);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	rpc_world_fini(&w);
	return 0;
}

/* Returns the body of the reply. */
__attribute__((format(printf, 3, 4))) static const char *
ask(struct kith_rpc_conn *c, const char *call, const char *format, ...)
{
	char args[8192];
	va_list ap;

	va_start(ap, format);
	vsnprintf(args, sizeof(args), format, ap);
	va_end(ap);
	w.node->put_count = 0; /* the fake node has room for only a few */
	rpc_ask(&w, c, call, 1, args);
	rpc_holds(rpc_take(&w, c), "'Seq':1");
	return rpc_take(&w, c);
}

#define DONE(...) rpc_holds(ask(__VA_ARGS__), "'ok':true")
#define DENIED(...) rpc_holds(ask(__VA_ARGS__), "'code':'not_allowed'")

/* --- calls --- */

static void list_allowed(const struct kith_call *rows, enum kith_access access, char *out,
			 size_t size)
{
	for (; rows->name != NULL; rows++) {
		struct kith_rpc_conn *c = connect_as(access, ANN);

		rpc_ask(&w, c, rows->name, 1, rows->has_body ? "{}" : NULL);
		if (strstr(rpc_take(&w, c), " is not allowed: this user ") == NULL)
			snprintf(out + strlen(out), size - strlen(out), "%s ", rows->name);
		kith_rpc_close(&c, w.t);
	}
}

static void expect_allowed(enum kith_access access, const char *names)
{
	char allowed[2048] = "";

	list_allowed(kith_calls, access, allowed, sizeof(allowed));
	list_allowed(kith_serf_calls, access, allowed, sizeof(allowed));
	assert_string_equal(allowed, names);
}

#define READS                                                                                      \
	"kith.version kith.status kith.fleet kith.ready kith.members kith.member kith.why "        \
	"kith.rtt "                                                                                \
	"kith.dns kith.changes "                                                                   \
	"kith.services kith.counts kith.pick kith.failovers kith.failover kith.proxy "             \
	"kith.checks kith.stats "

/* Before you add a name, make sure that the call shows no secret and changes nothing of another
 * user. */
static void every_call_is_refused_unless_listed_here(void **state)
{
	(void)state;
	expect_allowed(KITH_ACCESS_NONE, "");
	expect_allowed(KITH_ACCESS_READ, READS "kith.watch kith.proxy_report ");
	expect_allowed(KITH_ACCESS_APP, READS
		       "kith.register kith.deregister kith.check kith.maintenance kith.idempotency "
		       "kith.watch kith.proxy_report ");
	assert_int_equal(w.left + w.stops + w.reloads, 0);
}

/* --- ownership --- */

static void only_the_owner_and_the_operator_change_a_service(void **state)
{
	static const char ttl[] = "'checks':[{'kind':'ttl'}]";

	(void)state;
	DONE(root, "kith.register", "{'name':'db',%s}", ttl);
	DONE(ann, "kith.register", "{'name':'web',%s}", ttl);
	for (int i = 0; i < 2; i++) {
		const char *id = i == 0 ? "db" : "web";

		DENIED(bob, "kith.register", "{'name':'x','id':'%s'}", id);
		DENIED(bob, "kith.register", "{'name':'%s','id':'x'}", id);
		DENIED(bob, "kith.register",
		       "{'name':'x','checks':[{'kind':'ttl','id':'service:%s'}]}", id);
		DENIED(bob, "kith.register", "{'name':'x','checks':[{'kind':'ttl','id':'%s'}]}",
		       id);
		DENIED(bob, "kith.check", "{'id':'%s','health':'passing'}", id);
		DENIED(bob, "kith.check", "{'id':'service:%s','health':'passing'}", id);
		DENIED(bob, "kith.maintenance", "{'id':'%s','on':true}", id);
		DENIED(bob, "kith.deregister", "{'id':'%s'}", id);
	}
	DENIED(bob, "kith.register", "{'name':'DB.','id':'x'}");
	DENIED(bob, "kith.register", "{'name':'x','id':'WEB'}");
	DENIED(bob, "kith.register", "{'name':'x','id':'db:2'}");
	DENIED(bob, "kith.register", "{'name':'x','id':'@node:db'}");
	DENIED(ann, "kith.maintenance", "{'on':true}");
	DENIED(ann, "kith.maintenance", "{'on':false}");
	DONE(bob, "kith.register", "{'name':'x','id':'x-10.0.0.1:8080',%s}", ttl);
	DONE(ann, "kith.check", "{'id':'web','health':'passing'}");
	DONE(ann, "kith.maintenance", "{'id':'web','on':true}");
	DONE(root, "kith.maintenance", "{'id':'web','on':false}");
	DONE(ann, "kith.deregister", "{'id':'web'}");
}

static void the_operator_queues_behind_an_application(void **state)
{
	static const char lasting[] = "{'name':'db','session':true,'lasting':true}";

	(void)state;
	DONE(ann, "kith.register", lasting);
	rpc_holds(ask(root, "kith.register", "{'name':'db','session':true}"), "'code':'refused'");
	rpc_holds(ask(root, "kith.register", lasting), "gets the id when that program ends");
	DONE(root, "kith.deregister", "{'id':'db','lasting':true}");
	assert_ptr_equal(kith_offers_find(w.offers, "db")->session, ann);
	rpc_holds(ask(root, "kith.register", lasting), "gets the id when that program ends");
	kith_rpc_close(&ann, w.t);
	assert_ptr_equal(kith_offers_find(w.offers, "db")->session, root);
}

static void the_operators_session_replaces_no_persistent_service(void **state)
{
	(void)state;
	DONE(ann, "kith.register", "{'name':'db'}");
	rpc_holds(ask(root, "kith.register", "{'name':'db','session':true,'lasting':true}"),
		  "kith deregister db");
	kith_rpc_close(&root, w.t);
	assert_int_equal(kith_offers_find(w.offers, "db")->owner.uid, ANN);
}

static void the_operator_takes_an_id_without_its_state(void **state)
{
	(void)state;
	DONE(ann, "kith.register", "{'name':'db','checks':[{'kind':'ttl'}]}");
	DONE(ann, "kith.check", "{'id':'db','health':'passing'}");
	DONE(ann, "kith.maintenance", "{'id':'db','on':true}");
	DONE(root, "kith.register", "{'name':'db','checks':[{'kind':'ttl'}]}");
	DENIED(ann, "kith.deregister", "{'id':'db'}");
	assert_false(kith_offers_find(w.offers, "db")->is_drained);
	rpc_holds(ask(root, "kith.checks", "{}"), "'health':'critical'");
}

static void the_operator_deregisters_a_squatter(void **state)
{
	struct kith_rpc_conn *command = rpc_connect(&w, KITH_RPC_UNIX);

	(void)state;
	DONE(ann, "kith.register", "{'name':'db','session':true}");
	rpc_holds(ask(root, "kith.register", "{'name':'db','session':true,'lasting':true}"),
		  "gets the id when that program ends");
	DONE(command, "kith.deregister", "{'id':'db'}");
	DENIED(ann, "kith.register", "{'name':'db','session':true,'lasting':true}");
	kith_rpc_close(&ann, w.t);
	assert_ptr_equal(kith_offers_find(w.offers, "db")->session, root);
}

static void a_running_service_does_not_become_persistent(void **state)
{
	(void)state;
	DONE(ann, "kith.register", "{'name':'db','session':true}");
	rpc_holds(ask(root, "kith.register", "{'name':'db','weight':7}"), "kith override");
	assert_ptr_equal(kith_offers_find(w.offers, "db")->session, ann);
	DONE(root, "kith.deregister", "{'id':'db'}");
	DONE(root, "kith.register", "{'name':'db','weight':7}");
	DONE(ann, "kith.register", "{'name':'web'}");
	DONE(root, "kith.register", "{'name':'web'}");
}

static void only_the_operator_overrides_or_times_a_drain(void **state)
{
	(void)state;
	DONE(ann, "kith.register", "{'name':'db'}");
	DENIED(ann, "kith.override", "{'id':'db','weight':2}");
	DENIED(ann, "kith.maintenance", "{'id':'db','on':true,'duration_ms':5000}");
	DONE(root, "kith.maintenance", "{'id':'db','on':true,'duration_ms':5000}");
	DENIED(ann, "kith.maintenance", "{'id':'db','on':false}");
	DONE(ann, "kith.maintenance", "{'id':'db','on':true}");
	DONE(ann, "kith.deregister", "{'id':'db'}");
	DONE(ann, "kith.register", "{'name':'db','session':true}");
	DONE(ann, "kith.maintenance", "{'id':'db','on':false}");
	assert_non_null(kith_timed_drain_reason(w.offers, "db"));
}

/* --- checks and addresses --- */

static void an_application_stays_on_its_host(void **state)
{
	static const char *const elsewhere[] = {
		"'tcp','target':'192.0.2.1:80'",
		"'tcp','target':'web-1:80'",
		"'grpc','target':'192.0.2.1:80/localhost'",
		"'http','target':'http://192.0.2.1/'",
		"'http','target':'http://localhost.example.org/'",
		"'http','target':'http://127.0.0.1@192.0.2.1/'",
		"'http','target':'http://127.0.0.1:80@192.0.2.1/'",
		"'http','target':'http://[::1]@192.0.2.1/'",
		"'http','target':'http://192.0.2.1#@127.0.0.1/'",
		"'http','target':'http://127.0.0.1/','method':'POST'",
		"'http','target':'http://127.0.0.1/','body':'x'",
		"'http','target':'http://127.0.0.1/','contains':'x'",
		"'http','target':'http://127.0.0.1/','interval_ms':999",
		"'tcp','target':'80','timeout_ms':30001",
		"'ttl'},{'kind':'ttl'},{'kind':'ttl'},{'kind':'ttl'},{'kind':'ttl'"};
	static const char *const here[] = {
		"'tcp','target':'80'", "'tcp','target':'[::1]:80'",
		"'grpc','target':'localhost:80/a'",
		"'http','target':'https://localhost/a?b','method':'HEAD','headers':['A: b']"};

	(void)state;
	for (size_t i = 0; i < sizeof(elsewhere) / sizeof(*elsewhere); i++) {
		DENIED(ann, "kith.register", "{'name':'web','checks':[{'kind':%s}]}", elsewhere[i]);
		DONE(root, "kith.register", "{'name':'db','checks':[{'kind':%s}]}", elsewhere[i]);
	}
	for (size_t i = 0; i < sizeof(here) / sizeof(*here); i++)
		DONE(ann, "kith.register", "{'name':'web','checks':[{'kind':%s}]}", here[i]);
	assert_true(kith_offers_find(w.offers, "web")->checks[0].ignores_redirects);
	rpc_holds(
		ask(ann, "kith.register", "{'name':'x','checks':[{'kind':'exec','target':'id'}]}"),
		"cannot run a command");
	rpc_holds(ask(ann, "kith.register", "{'name':'x','addrs':['localhost','192.0.2.1']}"),
		  "is not this host");
	DENIED(ann, "kith.register", "{'name':'x','meta':{'kith-external':'true'}}");
	DENIED(ann, "kith.register",
	       "{'name':'x','meta':{'kith-tagged-lan':'1 external 192.0.2.1'}}");
	DONE(ann, "kith.register", "{'name':'x','fail_open':true,'weight':3,'warning_weight':2}");
}

static void a_check_shows_its_secrets_only_to_its_owner(void **state)
{
	static const char checks[] =
		"'checks':[{'kind':'ttl','notes':'secret'},"
		"{'kind':'http','target':'http://localhost/secret','headers':['Key: secret']}]";
	const char *seen;

	(void)state;
	DONE(root, "kith.register", "{'name':'db',%s}", checks);
	DONE(ann, "kith.register", "{'name':'web',%s}", checks);
	DONE(root, "kith.check", "{'id':'db','health':'passing','note':'secret'}");
	DONE(ann, "kith.check", "{'id':'web','health':'passing','note':'secret\nmore'}");
	for (int i = 0; i < 2; i++) {
		seen = ask(i == 0 ? bob : connect_as(KITH_ACCESS_READ, ANN), "kith.checks", "{}");
		rpc_holds(seen, "'id':'service:web:2'");
		assert_null(strstr(seen, "secret"));
	}
	seen = ask(ann, "kith.checks", "{'id':'web'}");
	rpc_holds(seen, "'Key: secret'");
	rpc_holds(seen, "'output':'secret'");
	rpc_holds(ask(root, "kith.checks", "{'id':'web'}"), "more'");
}

/* --- bounds --- */

static void connections_leave_room_for_wider_access(void **state)
{
	(void)state;
	kith_rpc_close(&ann, w.t);
	kith_rpc_close(&bob, w.t);
	for (int access = KITH_ACCESS_NONE; access > KITH_ACCESS_FULL; access--) {
		for (uint32_t i = 0; i < KITH_APP_CONNS_MAX; i++) {
			connect_as((enum kith_access)access, i / KITH_APP_USER_CONNS_MAX);
			if (i + 1 == KITH_APP_USER_CONNS_MAX)
				assert_null(kith_rpc_open_limited(w.server, w.t,
								  (enum kith_access)access, 0, &w));
		}
		assert_null(
			kith_rpc_open_limited(w.server, w.t, (enum kith_access)access, ANN, &w));
	}
	for (uint32_t i = 1; i < KITH_RPC_CONNS_MAX + KITH_RPC_CONNS_CONTROL; i++)
		rpc_connect(&w, KITH_RPC_UNIX);
}

static void services_leave_room_for_the_operator(void **state)
{
	struct kith_rpc_conn *c = NULL;

	(void)state;
	for (uint32_t i = 0; i < KITH_APP_RECORDS_MAX; i++) {
		if (i % KITH_APP_USER_RECORDS_MAX == 0)
			c = connect_as(KITH_ACCESS_APP, i);
		if (i + 3 == KITH_APP_USER_RECORDS_MAX)
			rpc_holds(ask(c, "kith.register", "{'name':'big','tags':['%02000d']}", 0),
				  "limit of 32");
		DONE(c, "kith.register", "{'name':'s%u'}", i);
		if (i + 1 == KITH_APP_USER_RECORDS_MAX)
			rpc_holds(ask(c, "kith.register", "{'name':'more'}"), "limit of 32");
	}
	DONE(c, "kith.register", "{'name':'s%d','port':1}", KITH_APP_RECORDS_MAX - 1);
	rpc_holds(ask(ann, "kith.register", "{'name':'more'}"), "limit of 128");
	DONE(root, "kith.register", "{'name':'more'}");
}

/* Returns the number of changes that the client could make before a refusal. */
static uint32_t exhaust(struct kith_rpc_conn *c)
{
	uint32_t count = 0;

	while (count < 1000 &&
	       strstr(ask(c, "kith.register", "{'name':'x%p'}", (void *)c), "'ok':true") != NULL)
		count++;
	return count;
}

static void changes_have_a_rate(void **state)
{
	(void)state;
	DONE(ann, "kith.register", "{'name':'web','checks':[{'kind':'ttl','initial':'passing'}]}");
	assert_int_equal(exhaust(ann), KITH_APP_USER_CHANGES_BURST - 1);
	DONE(ann, "kith.check", "{'id':'web','health':'passing'}");
	assert_int_equal(exhaust(bob), KITH_APP_CHANGES_BURST - KITH_APP_USER_CHANGES_BURST);
	assert_int_equal(exhaust(connect_as(KITH_ACCESS_APP, 7)), 0);
	assert_int_equal(exhaust(root), 1000);
	DONE(ann, "kith.check", "{'id':'web','health':'critical'}");
	rpc_holds(ask(ann, "kith.check", "{'id':'web','health':'passing'}"), "too many changes");
	rpc_world_run(&w, 3 * KITH_SECOND);
	assert_int_equal(exhaust(bob), 3 * KITH_APP_USER_CHANGES_RATE);
	DONE(ann, "kith.check", "{'id':'web','health':'passing'}");
}

static void the_report_of_a_crash_costs_nothing(void **state)
{
	(void)state;
	for (int i = 0; i < KITH_APP_USER_CHANGES_BURST; i++) {
		DONE(ann, "kith.register", "{'name':'web','session':true}");
		DONE(ann, "kith.deregister", "{'id':'web','exit_status':1}");
	}
	assert_int_equal(exhaust(ann), 0);
}

static unsigned recorded;

static void count_entry(void *ctx, const struct kith_history_entry *e)
{
	(void)ctx;
	recorded += strcmp(e->kind, "change") == 0;
}

static void refused_calls_cost_nothing(void **state)
{
	(void)state;
	DONE(ann, "kith.register",
	     "{'name':'web','checks':[{'kind':'tcp','target':'127.0.0.1:1','initial':'passing'}]}");
	w.app.host.record = count_entry;
	for (int i = 0; i < 600; i++) {
		rpc_holds(ask(ann, "kith.check", "{'id':'web','health':'critical'}"),
			  "runs this check itself");
		rpc_holds(ask(ann, "kith.deregister", "{'id':'x'}"), "'code':'not_found'");
		DENIED(bob, "kith.register", "{'name':'web'}");
	}
	assert_int_equal(recorded, KITH_APP_USER_CHANGES_BURST);
	assert_int_equal(exhaust(ann), KITH_APP_USER_CHANGES_BURST - 1);
	assert_int_equal(exhaust(bob), KITH_APP_USER_CHANGES_BURST);
}

static void one_users_debt_locks_out_no_other(void **state)
{
	(void)state;
	for (int i = 1; i < KITH_APP_USER_RECORDS_MAX; i++)
		DONE(ann, "kith.register",
		     "{'name':'s%d','checks':[{'kind':'ttl','initial':'passing'}]}", i);
	(void)exhaust(ann);
	for (int i = 1; i < KITH_APP_USER_RECORDS_MAX; i++) {
		DONE(ann, "kith.check", "{'id':'s%d','health':'warning'}", i);
		DONE(ann, "kith.check", "{'id':'s%d','health':'critical'}", i);
	}
	assert_int_equal(exhaust(bob), KITH_APP_USER_CHANGES_BURST);
	rpc_world_run(&w, 10 * KITH_SECOND);
	assert_int_equal(exhaust(ann), 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_call_is_refused_unless_listed_here),
		TEST(only_the_owner_and_the_operator_change_a_service),
		TEST(the_operator_queues_behind_an_application),
		TEST(the_operators_session_replaces_no_persistent_service),
		TEST(the_operator_takes_an_id_without_its_state),
		TEST(the_operator_deregisters_a_squatter),
		TEST(a_running_service_does_not_become_persistent),
		TEST(only_the_operator_overrides_or_times_a_drain),
		TEST(an_application_stays_on_its_host),
		TEST(a_check_shows_its_secrets_only_to_its_owner),
		TEST(connections_leave_room_for_wider_access),
		TEST(services_leave_room_for_the_operator),
		TEST(changes_have_a_rate),
		TEST(the_report_of_a_crash_costs_nothing),
		TEST(refused_calls_cost_nothing),
		TEST(one_users_debt_locks_out_no_other),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
