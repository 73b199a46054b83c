/* SPDX-License-Identifier: ISC */
#include "api/state/changes.h"
#include "sim/common/alloc_fail.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define START 1795410764120u

static struct rpc_world w;
static struct kith_rpc_conn *c;
static struct kith_member *db;

static int set_up(void **state)
{
	(void)state;
	rpc_world_init(&w, NULL, NULL);
	c = rpc_connect(&w, KITH_RPC_UNIX);
	db = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	rpc_world_fini(&w);
	return 0;
}

static void event(enum kith_event_kind kind, enum kith_status from, enum kith_status to)
{
	rpc_world_event(&w, &(struct kith_event){.kind = kind, .mid = db->mid, .from = from,
							   .to = to});
}

static const char *ask(const char *args)
{
	rpc_ask(&w, c, "kith.changes", 1, args);
	rpc_expect(&w, c, "{'Error':'','Seq':1}");
	return rpc_take(&w, c);
}

static void changes_are_told_since_an_index(void **state)
{
	(void)state;
	rpc_holds(ask("{}"), "'index':1795410764120,'age_ms':null,'isolated':false,'changes':[],"
			     "'lost':false}");
	event(KITH_EVENT_JOINED, KITH_STATUS_LEFT, KITH_STATUS_ALIVE);
	assert_string_equal(
		strstr(ask("{'from':1795410764120}"), "'changes'"),
		"'changes':[{'index':1795410764121,'at':'2026-11-23T05:12:44.120Z','kind':'member',"
		"'node':'db-1','id':'00020202020202020202020202020202','from':null,'to':'alive',"
		"'cause':'joined','by':null,'evidence':0,'need':0}],'lost':false}");
	rpc_world_event(&w, &(struct kith_event){
		.kind = KITH_EVENT_SUSPECT, .mid = db->mid, .by = w.node->members[0].mid,
		.from = KITH_STATUS_ALIVE, .to = KITH_STATUS_SUSPECT, .evidence = 2, .need = 3});
	rpc_holds(ask("{'from':1795410764121}"),
		  "'changes':[{'index':1795410764122,'at':'2026-11-23T05:12:44.120Z','kind':'member',"
		  "'node':'db-1','id':'00020202020202020202020202020202','from':'alive',"
		  "'to':'suspect','cause':'suspect','by':{'name':'web-1',"
		  "'id':'00010101010101010101010101010101'},'evidence':2,'need':3}]");
	/* Events that concern no member are none. */
	rpc_world_event(&w, &(struct kith_event){.kind = KITH_EVENT_ISOLATED});
	rpc_holds(ask("{'from':1795410764122}"), "'changes':[],'lost':false");
}

static void service_event(enum kith_service_change change)
{
	rpc_world_event(&w, &(struct kith_event){
		.kind = KITH_EVENT_SERVICE, .mid = db->mid, .change = change, .service = "web",
		.service_id = "web-1", .maintenance = change == KITH_SERVICE_REMOVED,
		.health = change == KITH_SERVICE_REMOVED ? KITH_SERVICE_WARNING : KITH_SERVICE_PASSING});
}

static void services_change_too(void **state)
{
	(void)state;
	service_event(KITH_SERVICE_ADDED);
	event(KITH_EVENT_FAILED, KITH_STATUS_SUSPECT, KITH_STATUS_FAILED);
	service_event(KITH_SERVICE_REMOVED);
	assert_string_equal(
		strstr(ask("{'from':1795410764120,'kinds':['service']}"), "'changes'"),
		"'changes':[{'index':1795410764121,'at':'2026-11-23T05:12:44.120Z','kind':'service',"
		"'service':'web','id':'web-1','node':'db-1','node_id':'00020202020202020202020202020202',"
		"'change':'added','health':'passing','maintenance':false},"
		"{'index':1795410764123,'at':'2026-11-23T05:12:44.120Z','kind':'service',"
		"'service':'web','id':'web-1','node':'db-1','node_id':'00020202020202020202020202020202',"
		"'change':'removed','health':'warning','maintenance':true}],'lost':false}");
	rpc_holds(ask("{'from':1795410764121,'kinds':['member']}"), "'changes':[{'index':1795410764122,");
	rpc_holds(ask("{'from':1795410764122}"), "'changes':[{'index':1795410764123,");
	rpc_ask(&w, c, "kith.changes", 1, "{'kinds':['x']}");
	rpc_holds(rpc_take(&w, c), "'kinds' must be member or service");
	(void)rpc_take(&w, c);
}

static void nobody_is_woken_for_the_other_kind(void **state)
{
	struct kith_rpc_conn *other = rpc_connect(&w, KITH_RPC_UNIX);

	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':5000,'kinds':['member']}");
	rpc_ask(&w, other, "kith.changes", 8, "{'wait_ms':5000,'kinds':['service']}");
	service_event(KITH_SERVICE_CHANGED);
	rpc_world_run(&w, 0);
	rpc_expect(&w, c, "");
	rpc_expect(&w, other, "{'Error':'','Seq':8}");
	rpc_holds(rpc_take(&w, other), "'change':'changed'");
	rpc_world_run(&w, 0); /* who was answered may ask again */
	service_event(KITH_SERVICE_CHANGED);
	assert_true(rpc_world_deadline(&w) > w.t.now);
	event(KITH_EVENT_FAILED, KITH_STATUS_SUSPECT, KITH_STATUS_FAILED);
	rpc_world_run(&w, 0);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	rpc_holds(rpc_take(&w, c), "'cause':'failed'");
}

static void the_start_of_the_node_itself_wakes(void **state)
{
	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':5000,'kinds':['member']}");
	rpc_world_event(&w, &(struct kith_event){.kind = KITH_EVENT_STARTED});
	rpc_world_run(&w, 0);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	rpc_holds(rpc_take(&w, c), "'changes':[],'lost':false");
}

static void changes_are_filtered(void **state)
{
	static const struct {
		const char *filter, *told;
	} rows[] = {
		{"db-1", "'index':1795410764122,"}, {"web", "'index':1795410764121,"},
		{"node=db-*", "'index':1795410764121,"},
		{"kind=member", "'index':1795410764122,"},
		{"change=added", "'index':1795410764121,"},
		{"change=failed", "'index':1795410764122,"}, {"state=failed", "'index':1795410764122,"},
		{"state=alive", "'index':1795410764121,"},
		{"zone=a kind=service", "'index':1795410764121,"},
		{"zone=b", "'changes':[],'lost':false"},
		{"node_id=0002* version=0.1.0", "'index':1795410764121,"},
	};
	char args[128];

	(void)state;
	service_event(KITH_SERVICE_ADDED);
	event(KITH_EVENT_FAILED, KITH_STATUS_SUSPECT, KITH_STATUS_FAILED);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		(void)snprintf(args, sizeof(args), "{'from':1795410764120,'filter':['%s']}",
			       rows[i].filter);
		rpc_holds(strstr(ask(args), "'changes'"), rows[i].told);
	}
	rpc_holds(ask("{'from':1795410764120}"), "'index':1795410764121,'at'");
	rpc_ask(&w, c, "kith.changes", 1, "{'filter':['x=1']}");
	rpc_holds(rpc_take(&w, c), "unknown field");
}

/* Nor does one that waits lose what it wants among much that it does not. */
static void nobody_is_woken_for_what_is_filtered_out(void **state)
{
	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':5000,'filter':['state=failed']}");
	for (uint32_t i = 0; i < KITH_RPC_CHANGED_KEPT + 2; i++) {
		event(KITH_EVENT_UPDATED, KITH_STATUS_ALIVE, KITH_STATUS_ALIVE);
		rpc_world_run(&w, 0);
	}
	rpc_expect(&w, c, "");
	event(KITH_EVENT_FAILED, KITH_STATUS_SUSPECT, KITH_STATUS_FAILED);
	rpc_world_run(&w, 0);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	rpc_holds(rpc_take(&w, c), "'cause':'failed','by':null,'evidence':0,'need':0}],'lost':false");
}

static void one_that_is_reaped_has_its_name(void **state)
{
	(void)state;
	db->status = KITH_STATUS_FAILED;
	event(KITH_EVENT_FAILED, KITH_STATUS_SUSPECT, KITH_STATUS_FAILED);
	w.node->count = 1;
	event(KITH_EVENT_REAPED, KITH_STATUS_FAILED, KITH_STATUS_FAILED);
	rpc_holds(ask("{'from':1795410764121}"), "'node':'db-1'");
	rpc_holds(ask("{'from':1795410764121}"), "'from':'failed','to':null,'cause':'reaped'");
}

static void a_wait_ends_with_the_news(void **state)
{
	struct kith_rpc_conn *other = rpc_connect(&w, KITH_RPC_UNIX);

	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':5000}");
	rpc_ask(&w, other, "kith.changes", 8, "{'from':1795410764120,'wait_ms':9000}");
	rpc_expect(&w, c, "");
	assert_true(rpc_world_deadline(&w) == w.t.now + 5 * KITH_SECOND);
	event(KITH_EVENT_SUSPECT, KITH_STATUS_ALIVE, KITH_STATUS_SUSPECT);
	event(KITH_EVENT_FAILED, KITH_STATUS_SUSPECT, KITH_STATUS_FAILED);
	rpc_expect(&w, c, "");
	assert_true(rpc_world_deadline(&w) <= w.t.now); /* at the end of the host's turn */
	rpc_world_run(&w, 0);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	rpc_holds(rpc_take(&w, c), "'cause':'failed'");
	rpc_expect(&w, other, "{'Error':'','Seq':8}");
	rpc_holds(rpc_take(&w, other), "'cause':'suspect'");
	/* What is known already is not waited for. */
	rpc_holds(ask("{'from':1795410764121,'wait_ms':5000}"), "'cause':'failed'");
}

static void a_wait_has_an_end(void **state)
{
	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':5000}");
	rpc_world_run(&w, 5 * KITH_SECOND - 1);
	rpc_expect(&w, c, "");
	rpc_world_run(&w, 1);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	rpc_holds(rpc_take(&w, c), "'changes':[],'lost':false");
	assert_true(rpc_world_deadline(&w) <= w.t.now); /* the next request may be taken */
	rpc_world_run(&w, 0);
	assert_true(rpc_world_deadline(&w) == KITH_NEVER);
	rpc_ask(&w, c, "kith.changes", 1, "{'wait_ms':600001}");
	rpc_holds(rpc_take(&w, c), "must be 0 to 600000");
}

static void who_is_gone_waits_no_longer(void **state)
{
	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':600000}");
	assert_true(kith_rpc_wants_input(c)); /* or nobody would notice */
	kith_rpc_eof(c, w.t);
	assert_true(rpc_world_deadline(&w) <= w.t.now);
	rpc_world_run(&w, 0);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	rpc_holds(rpc_take(&w, c), "'changes':[]");
	assert_true(kith_rpc_is_closed(c));
}

static void one_request_ahead_waits_its_turn(void **state)
{
	(void)state;
	rpc_ask(&w, c, "kith.changes", 7, "{'wait_ms':5000}");
	rpc_ask(&w, c, "kith.version", 8, "{}");
	rpc_expect(&w, c, "");
	assert_false(kith_rpc_wants_input(c));
	rpc_world_run(&w, 5 * KITH_SECOND);
	rpc_expect(&w, c, "{'Error':'','Seq':7}");
	(void)rpc_take(&w, c);
	rpc_expect(&w, c, "{'Error':'','Seq':8}");
}

static void what_is_kept_has_a_bound(void **state)
{
	char args[64];

	(void)state;
	for (uint32_t i = 0; i < KITH_RPC_CHANGED_KEPT + 2; i++)
		event(KITH_EVENT_UPDATED, KITH_STATUS_ALIVE, KITH_STATUS_ALIVE);
	rpc_holds(ask("{'from':1795410764122}"), "'lost':false");
	rpc_holds(ask("{'from':1795410764122}"), "[{'index':1795410764123,");
	rpc_holds(ask("{'from':1795410764121}"), "'lost':true");
	(void)snprintf(args, sizeof(args), "{'from':%llu}",
		       (unsigned long long)START + KITH_RPC_CHANGED_KEPT + 1);
	rpc_holds(ask(args), "'changes':[{'index':1795410764634,");
	/* Another life's index: older, or by a clock that was ahead. */
	rpc_holds(ask("{'from':5}"), "'lost':true");
	rpc_holds(ask("{'from':1895410764122,'wait_ms':9000}"), "'changes':[],'lost':true");
}

static void without_memory_it_says_so(void **state)
{
	struct alloc_fail fail;
	struct kith_alloc alloc = alloc_fail_hook(&fail);
	struct rpc_world tight;
	struct kith_rpc_conn *k;

	(void)state;
	alloc_fail_init(&fail);
	rpc_world_init(&tight, NULL, &alloc);
	k = rpc_connect(&tight, KITH_RPC_UNIX);
	alloc_fail_next(&fail, 1, false);
	rpc_world_event(&tight, &(struct kith_event){.kind = KITH_EVENT_UPDATED});
	alloc_fail_next(&fail, 0, false);
	rpc_ask(&tight, k, "kith.changes", 1, "{'from':1795410764120}");
	rpc_expect(&tight, k, "{'Error':'','Seq':1}");
	rpc_holds(rpc_take(&tight, k), "'changes':[],'lost':true");
	rpc_world_fini(&tight);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(changes_are_told_since_an_index),
		TEST(services_change_too),
		TEST(nobody_is_woken_for_the_other_kind),
		TEST(the_start_of_the_node_itself_wakes),
		TEST(changes_are_filtered),
		TEST(nobody_is_woken_for_what_is_filtered_out),
		TEST(one_that_is_reaped_has_its_name),
		TEST(a_wait_ends_with_the_news),
		TEST(a_wait_has_an_end),
		TEST(who_is_gone_waits_no_longer),
		TEST(one_request_ahead_waits_its_turn),
		TEST(what_is_kept_has_a_bound),
		TEST(without_memory_it_says_so),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
