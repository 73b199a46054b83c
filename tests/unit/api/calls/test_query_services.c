/* SPDX-License-Identifier: ISC */
#include "api/calls/services.h"
#include "base/mem.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct rpc_world w;
static struct kith_rpc_conn *c;

static int set_up(void **state)
{
	(void)state;
	rpc_world_init(&w, NULL, NULL);
	c = rpc_connect(&w, KITH_RPC_UNIX);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	rpc_world_fini(&w);
	return 0;
}

/* Body of the answer to a call that goes well. */
static const char *ask_on(struct kith_rpc_conn *conn, const char *call, const char *args)
{
	rpc_ask(&w, conn, call, 1, args);
	rpc_expect(&w, conn, "{'Error':'','Seq':1}");
	return rpc_take(&w, conn);
}

static const char *ask(const char *call, const char *args)
{
	return ask_on(c, call, args);
}

/* Body of one that does not. */
static const char *refused(const char *call, const char *args, const char *message)
{
	char head[400];

	(void)snprintf(head, sizeof(head), "{'Error':'%s','Seq':1}", message);
	rpc_ask(&w, c, call, 1, args);
	rpc_expect(&w, c, head);
	return rpc_take(&w, c);
}

/* --- changes --------------------------------------------------------------------------------- */

static void a_service_is_registered_and_withdrawn(void **state)
{
	(void)state;
	rpc_holds(ask("kith.register", "{'name':'web','port':8080,'ports':{'admin':9}}"),
		  ",'registered':{'name':'web','id':'web','change':'added'},'kept':true}");
	assert_int_equal(w.node->put_count, 1);
	assert_string_equal(w.node->puts[0].name, "web");
	assert_int_equal(w.node->puts[0].port, 8080);
	rpc_holds(ask("kith.register", "{'name':'web','port':8080,'ports':{'admin':9}}"), "'change':'none'");
	rpc_holds(ask("kith.register", "{'name':'web','port':8081}"), "'change':'changed'");
	rpc_holds(ask("kith.deregister", "{'id':'web'}"),
		  ",'deregistered':{'name':'web','id':'web','change':'removed'},'kept':true}");
	assert_string_equal(w.node->dropped[0], "web");
	rpc_holds(refused("kith.deregister", "{'id':'web'}", "this host has no service with the id web"),
		  "'code':'not_found'");
	rpc_holds(refused("kith.register", "{'name':'web','port':70000}", "'port' must be 0 to 65535"),
		  "'code':'usage'");
	rpc_holds(refused("kith.register", "{'name':'web','ports':{'x':'y'}}",
			  "kith.register: 'ports' must be a map of numbers"), "'code':'usage'");
	rpc_holds(refused("kith.register", "{}", "kith.register: missing argument 'name'"), "'usage'");
}

static void a_reply_shows_the_backlog_that_its_change_is_in(void **state)
{
	(void)state;
	w.node->queued = 70;
	w.node->queued_id = "web";
	rpc_holds(ask("kith.register", "{'name':'db'}"), "'kept':true}");
	rpc_holds(ask("kith.register", "{'name':'web','checks':[{'kind':'ttl'}]}"), "'backlog':70,");
	rpc_holds(ask("kith.check", "{'id':'web','health':'passing'}"), "'backlog':70,");
	rpc_holds(ask("kith.maintenance", "{'on':false}"), "'backlog':70,");
	rpc_holds(ask("kith.status", "{}"), "70 changes of local services are not published yet");
}

static void a_change_that_changes_nothing_says_so(void **state)
{
	static const char *const calls[][2] = {
		{"kith.register", "{'name':'web'}"},
		{"kith.register", "{'name':'job','session':true}"},
		{"kith.maintenance", "{'id':'web','on':true}"},
		{"kith.maintenance", "{'id':'web','on':true,'reason':'move'}"},
		{"kith.maintenance", "{'id':'job','on':true}"},
		{"kith.maintenance", "{'on':false}"},
		{"kith.maintenance", "{'on':true}"},
		{"kith.tags", "{'set':{'a':'1'}}"},
		{"kith.tags", "{'set':{'a':'1'},'persist':true}"},
		{"kith.tags", "{'unset':['a']}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
		w.node->put_count = 0;
		assert_null(strstr(ask(calls[i][0], calls[i][1]), "unchanged"));
		rpc_holds(ask(calls[i][0], calls[i][1]), "'unchanged':true");
	}
}

static void a_service_says_how_it_is(void **state)
{
	static const char unknown[] = "no local check, or service with a check, has this id";

	(void)state;
	rpc_holds(ask("kith.checks", "{}"), ",'checks':[],'states':{},'warming':{}}");
	(void)ask("kith.register", "{'name':'web','checks':[{'kind':'tcp','target':'80'},{'kind':'ttl'}]}");
	assert_int_equal(w.node->puts[0].health, KITH_SERVICE_CRITICAL);
	rpc_holds(ask("kith.checks", "{'id':'service:web'}"),
		  "'service':'web','health':'critical','since':'");
	rpc_holds(ask("kith.check", "{'id':'web','health':'passing','note':'good'}"),
		  ",'checked':{'id':'service:web:2','service':'web','health':'passing'},'kept':true}");
	rpc_holds(ask("kith.check", "{'id':'web','health':'passing','note':'good'}"), "'kept':null}");
	rpc_holds(ask("kith.checks", "{'id':'web'}"),
		  "'output':'good'}],'states':{'web':'critical'},'warming':{}}");
	rpc_holds(refused("kith.check", "{'id':'service:web','health':'passing'}",
			  "kithd runs this check itself"), "'code':'refused'");
	rpc_holds(refused("kith.check", "{'id':'x','health':'passing'}", unknown), "'code':'not_found'");
	rpc_holds(refused("kith.checks", "{'id':'x'}", unknown), "'code':'not_found'");
	rpc_holds(refused("kith.check", "{'id':'web','health':'fine'}",
			  "'health' must be passing, warning or critical"), "'code':'usage'");
	rpc_holds(refused("kith.register", "{'name':'x','checks':[{'kind':'exec','target':'true'}]}",
			  "'checks' cannot run a command: use check.exec in kith.conf"),
		  "'code':'usage'");
	rpc_holds(refused("kith.register", "{'name':'x','checks':['tcp']}",
			  "kith.register: 'checks' must be a list of maps"), "'code':'usage'");
}

static void a_refusal_names_its_cure(void **state)
{
	(void)state;
	w.node->put_rc = KITH_ERIGHT;
	rpc_holds(refused("kith.register", "{'name':'db'}",
			  "the certificate of this host does not allow the service db"),
		  "'code':'not_allowed','message':'the certificate of this host does not allow the service db',"
		  "'hint':'on the host with the authority file: kith renew web-1 --service 'db'',"
		  "'exit':4");
	rpc_holds(refused("kith.register", "{'name':'db','addrs':['192.0.2.1']}",
			  "the certificate of this host does not allow the service db or an external address"),
		  "kith renew web-1 --service 'db' --external'");
	w.node->put_rc = KITH_ETOOBIG;
	rpc_holds(refused("kith.register", "{'name':'db'}",
			  "tags and meta must fit 8 KiB, and the other fields about 800 bytes"), "'too_big'");
	w.node->put_rc = KITH_EFULL;
	rpc_holds(refused("kith.register", "{'name':'db'}",
			  "this host has reached its limit of services"), "kith deregister ID");
	w.node->put_rc = KITH_ESTATE;
	rpc_holds(refused("kith.register", "{'name':'db'}", "this host is leaving the cluster"), "'refused'");
	w.node->put_rc = KITH_ENOMEM;
	rpc_holds(refused("kith.register", "{'name':'db'}", "kithd is out of memory"), "'no_memory'");
	w.node->put_rc = 0;
	rpc_holds(ask("kith.register", "{'name':'db'}"), "'change':'added'"); /* nothing of it stayed */
}

/* The answer goes out when the disk has it, and says whether that is so. */
static void what_is_kept_is_answered_from_the_disk(void **state)
{
	const uint8_t *p;

	(void)state;
	w.keep_ticket = 7;
	rpc_ask(&w, c, "kith.register", 1, "{'name':'web'}");
	assert_int_equal(w.kept, KITH_RPC_KEEP_SERVICES);
	assert_int_equal(w.node->put_count, 1); /* offered it is at once */
	assert_int_equal(kith_rpc_output(c, &p), 0);
	assert_false(kith_rpc_wants_input(c));
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_SERVICES, 6, true);
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_MEMBERS, 7, true);
	assert_int_equal(kith_rpc_output(c, &p), 0);
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_SERVICES, 7, true);
	rpc_expect(&w, c, "{'Error':'','Seq':1}");
	rpc_holds(rpc_take(&w, c), "'kept':true}");
	assert_true(kith_rpc_wants_input(c));

	rpc_ask(&w, c, "kith.deregister", 2, "{'id':'web'}");
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_SERVICES, 8, false);
	rpc_expect(&w, c, "{'Error':'','Seq':2}");
	rpc_holds(rpc_take(&w, c),
		  "'deregistered':{'name':'web','id':'web','change':'removed'},'kept':false}");

	rpc_ask(&w, c, "kith.maintenance", 3, "{'on':true,'reason':'move'}");
	rpc_world_run(&w, 5 * KITH_SECOND - 1);
	assert_int_equal(kith_rpc_output(c, &p), 0);
	rpc_world_run(&w, 1);
	rpc_expect(&w, c, "{'Error':'','Seq':3}");
	rpc_holds(rpc_take(&w, c), "'maintenance':{'id':null,'on':true,'reason':'move'},'kept':false}");
}

static void a_session_is_bound_to_its_connection(void **state)
{
	struct kith_rpc_conn *other = rpc_connect(&w, KITH_RPC_UNIX);

	(void)state;
	w.keep_ticket = 7; /* which is nothing to a session */
	rpc_holds(ask("kith.register", "{'name':'job','session':true}"), "'change':'added'},'kept':null}");
	rpc_holds(ask("kith.register", "{'name':'job','port':1,'session':true}"), "'change':'changed'");
	rpc_ask(&w, other, "kith.register", 1, "{'name':'job','session':true}");
	rpc_expect(&w, other, "{'Error':'job is registered by another running program','Seq':1}");
	rpc_holds(rpc_take(&w, other), "give another --id");
	rpc_holds(refused("kith.register", "{'name':'job'}", "job is already registered for this session"), "'refused'");
	(void)ask_on(other, "kith.register", "{'name':'job','id':'job-2','session':true}");
	kith_rpc_close(&c, w.t);
	assert_int_equal(w.node->dropped_count, 1);
	assert_string_equal(w.node->dropped[0], "job");
	kith_rpc_eof(other, w.t);
	assert_int_equal(w.node->dropped_count, 2);
	kith_rpc_close(&other, w.t);
	assert_int_equal(w.node->dropped_count, 2);
}

static void a_client_that_breaks_the_format_ends_its_session(void **state)
{
	(void)state;
	(void)ask("kith.register", "{'name':'job','session':true}");
	kith_rpc_input(c, w.t, (const uint8_t *)"\xC1", 1);
	assert_int_equal(w.node->dropped_count, 1);
	assert_true(kith_rpc_is_closed(c));
}

static void somebody_elses_id_is_not_taken(void **state)
{
	struct kith_definition d = {.name = "web", .id = "web", .weight = 1};
	uint32_t failed;

	(void)state;
	assert_int_equal(kith_offers_configure(w.offers, w.t.now,
			(const struct kith_definition *[]){&d}, 1, &failed), 0);
	rpc_holds(refused("kith.register", "{'name':'web'}", "web is defined in kith.conf"), "kith reload");
	rpc_holds(refused("kith.register", "{'name':'web','session':true}", "web is defined in kith.conf"),
		  "'refused'");
	rpc_holds(refused("kith.deregister", "{'id':'web'}", "web is defined in kith.conf"), "kith drain");
	rpc_holds(ask("kith.maintenance", "{'id':'web','on':true}"),
		  "'maintenance':{'id':'web','on':true,'reason':''},'kept':true}");
	(void)ask("kith.register", "{'name':'web','id':'r'}");
	rpc_holds(refused("kith.register", "{'name':'web','id':'r','session':true}",
			  "r is already registered persistently"), "kith deregister");
	/* Whoever may change may end another one's session. */
	(void)ask("kith.register", "{'name':'web','id':'s','session':true}");
	rpc_holds(ask_on(rpc_connect(&w, KITH_RPC_UNIX), "kith.deregister", "{'id':'s'}"), "'kept':true}");
}

static void a_drain_is_told(void **state)
{
	(void)state;
	(void)ask("kith.register", "{'name':'web'}");
	rpc_holds(ask("kith.maintenance", "{'id':'web','on':true,'reason':'new disk'}"),
		  "'maintenance':{'id':'web','on':true,'reason':'new disk'},'kept':true}");
	assert_string_equal(w.node->puts[w.node->put_count - 1].note, "new disk");
	(void)ask("kith.maintenance", "{'on':true}");
	rpc_holds(refused("kith.maintenance", "{'id':'web','on':false}",
			  "this host is drained, with all its services"), "kith undrain");
	rpc_holds(ask("kith.maintenance", "{'on':false,'reason':'x'}"),
		  "'maintenance':{'id':null,'on':false,'reason':''},'kept':true}");
	assert_false(w.node->puts[w.node->put_count - 1].maintenance);
	rpc_holds(refused("kith.maintenance", "{'id':'x','on':true}",
			  "this host has no service with the id x"), "'not_found'");
	rpc_holds(refused("kith.maintenance", "{'on':true,'reason':'a\n'}",
			  "'reason' must be a string of at most 80 bytes, without control characters"), "'usage'");
	rpc_holds(refused("kith.maintenance", "{'id':'web'}", "kith.maintenance: missing argument 'on'"), "'");
}

static void who_may_only_look_may_only_look(void **state)
{
	(void)state;
	kith_rpc_close(&c, w.t);
	c = rpc_connect(&w, KITH_RPC_UNIX_LOOKING);
	rpc_holds(ask("kith.services", "{}"), "'services':[]");
	rpc_holds(refused("kith.register", "{'name':'web'}", "this user has read-only access"),
		  "'not_allowed'");
	assert_int_equal(w.node->put_count, 0);
}

/* --- the list -------------------------------------------------------------------------------- */

static void a_service_has_all_its_keys(void **state)
{
	struct kith_member *m = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);
	struct kith_service *s = fake_node_offer(w.node, m, "db", 5432);
	struct kith_definition d = {.name = "own", .id = "own", .weight = 1};

	(void)state;
	rpc_holds(ask("kith.services", "{}"),
		  ",'services':[{'name':'db','id':'db','node':'db-1',"
		  "'node_id':'00020202020202020202020202020202',"
		  "'state':'alive','quarantined':false,'self':false,'origin':null,'zone':'a',"
		  "'addrs':['10.0.0.2'],'port':5432,'ports':{},'tags':[],'meta':{},'weight':1,"
		  "'health':'passing','health_since':null,'note':'','maintenance':false,'usable':true,"
		  "'grade':'preferred','reason':'passing',"
		  "'rtt_us':null}],"
		  "'total':1,'next':null}");
	s->id = (struct kith_bytes){(const uint8_t *)"db-x", 4};
	s->note = (struct kith_bytes){(const uint8_t *)"slow", 4};
	s->addrs = (struct kith_bytes){(const uint8_t *)"\x92\xA7" "fd00::5\xA1x", 11};
	s->ports = (struct kith_bytes){(const uint8_t *)"\x81\xA1y\x09", 4};
	s->tags = (struct kith_bytes){(const uint8_t *)"\x91\xA2v2", 4};
	s->meta = (struct kith_bytes){(const uint8_t *)"\x81\xA1k\xA1v", 5};
	s->port = 0;
	s->health = KITH_SERVICE_WARNING;
	s->health_since = 1795410764;
	s->maintenance = true;
	w.node->view.service_changes++;
	rpc_holds(ask("kith.services", "{'all':true}"),
		  "'id':'db-x',");
	rpc_holds(ask("kith.services", "{'all':true}"),
		  "'addrs':['fd00::5','x'],'port':null,'ports':{'y':9},'tags':['v2'],'meta':{'k':'v'},"
		  "'weight':1,'health':'warning','health_since':'2026-11-23T05:12:44.000Z','note':'slow',"
		  "'maintenance':true,'usable':false,");
	rpc_holds(ask("kith.services", "{}"), "'services':[],'total':0,'next':null}");
	/* Of this host's it is known who asked for them. */
	assert_int_equal(kith_offers_put(w.offers, w.t.now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	(void)fake_node_offer(w.node, &w.node->members[0], "own", 1);
	w.node->services[1].self = true;
	rpc_holds(ask("kith.services", "{}"), "'self':true,'origin':'registered','zone'");
}

/* Which one it is, is tests/unit/base/test_base_rendezvous.c's. */
static void a_key_is_given_to_usable_ones_of_the_name(void **state)
{
	struct kith_member *a, *b;

	(void)state;
	a = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);
	b = fake_node_add(w.node, "db-2", KITH_STATUS_FAILED, w.t.now);
	(void)fake_node_offer(w.node, a, "web", 1);
	(void)fake_node_offer(w.node, a, "Web", 2);
	(void)fake_node_offer(w.node, b, "web", 3);
	rpc_holds(ask("kith.pick", "{'key':'k','name':'web','count':16}"), "'port':1,");
	assert_null(strstr(ask("kith.pick", "{'key':'k','name':'web','count':16}"), "'port':2,"));
	assert_null(strstr(ask("kith.pick", "{'key':'k','name':'web','count':16}"), "'port':3,"));
	rpc_holds(ask("kith.pick", "{'key':'k','name':'x'}"), "'picked':[]");
	rpc_holds(refused("kith.pick", "{'key':'k','name':'web','count':0}", "kith.pick: 'count' must be 1 to 16"),
		  "'usage'");
	rpc_holds(refused("kith.pick", "{'key':'k','name':'web','count':17}", "kith.pick: 'count' must be 1 to 16"),
		  "'usage'");
}

static void lie_at(struct kith_member *m, int32_t at_us)
{
	m->has_coordinate = true;
	m->coordinate = (struct kith_coordinate){.at_us = {at_us}};
}

/* Distances are measured anew after ten seconds, though nothing visibly changed. */
static void the_nearest_come_first(void **state)
{
	struct kith_member *far, *near;

	(void)state;
	far = fake_node_add(w.node, "a-far", KITH_STATUS_ALIVE, w.t.now);
	near = fake_node_add(w.node, "b-near", KITH_STATUS_ALIVE, w.t.now);
	(void)fake_node_offer(w.node, far, "web", 1);
	(void)fake_node_offer(w.node, near, "web", 2);
	(void)fake_node_offer(w.node, &w.node->members[0], "web", 3);
	lie_at(&w.node->members[0], 0);
	lie_at(far, 9000);
	lie_at(near, 200);
	rpc_holds(ask("kith.services", "{'near':true,'limit':1}"), "'port':3,");
	rpc_holds(ask("kith.services", "{'near':true,'filter':['node=?-*'],'limit':1}"), "'port':2,");
	rpc_holds(ask("kith.services", "{'near':true,'filter':['node=?-*'],'limit':1}"),
		  "'rtt_us':200}],'total':2,'next':null");
	lie_at(far, 100);
	rpc_holds(ask("kith.services", "{'near':true,'filter':['node=?-*'],'limit':1}"), "'port':2,");
	w.t.unix_ms += 10000;
	rpc_holds(ask("kith.services", "{'near':true,'filter':['node=?-*'],'limit':1}"), "'port':1,");
	rpc_holds(refused("kith.services", "{'near':true,'after':'a\tb\t00000000000000000000000000000000\tc'}",
			  "kith.services: 'near' returns one page; omit 'after'"), "'usage'");
}

static void services_are_filtered(void **state)
{
	struct kith_member *a, *b;
	struct kith_service *s;

	(void)state;
	a = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);
	b = fake_node_add(w.node, "db-2", KITH_STATUS_FAILED, w.t.now);
	s = fake_node_offer(w.node, a, "web", 1);
	s->tags = (struct kith_bytes){(const uint8_t *)"\x92\xA1x\xA2v2", 6};
	(void)fake_node_offer(w.node, a, "web-admin", 2);
	(void)fake_node_offer(w.node, b, "web", 3);
	rpc_holds(ask("kith.services", "{}"), "'total':2,");
	rpc_holds(ask("kith.services", "{'all':true}"), "'total':3,");
	rpc_holds(ask("kith.services", "{'name':'web'}"), "'total':1,");
	rpc_holds(ask("kith.services", "{'name':'web*'}"), "'total':2,");
	rpc_holds(ask("kith.services", "{'name':'web','all':true}"), "'total':2,");
	rpc_holds(ask("kith.services", "{'filter':['tag=v?']}"), "'total':1,");
	rpc_holds(ask("kith.services", "{'filter':['tag=v']}"), "'total':0,");
	rpc_holds(ask("kith.services", "{'filter':['node=db-2'],'all':true}"), "'total':1,");
	rpc_holds(ask("kith.services", "{'filter':['web','web-admin','node=db-?'],'all':true}"), "'total':3,");
	/* who asks about what makes one unusable means those, too */
	rpc_holds(ask("kith.services", "{'filter':['state=failed']}"), "'node':'db-2'");
	rpc_holds(ask("kith.services", "{'filter':['health=passing']}"), "'total':2,");
	rpc_holds(ask("kith.services", "{'filter':['health=passing'],'all':true}"), "'total':3,");
	rpc_holds(refused("kith.services", "{'filter':['tag','==','v']}",
			  "filter, character 1, 'tag': the field has several values: use FIELD=GLOB, or FIELD "
			  "contains VALUE"), "'hint':'see kith-filter(7)','exit':2");
}

/* A tab as JSON writes it becomes one. */
static void unescape(char *text)
{
	char *at;

	while ((at = strstr(text, "\\t")) != NULL) {
		*at = '\t';
		memmove(at + 1, at + 2, strlen(at + 2) + 1);
	}
}

/* Through all pages: each once, and in order. */
static void pages_join(void **state)
{
	static const char *const wanted = "a/db-1 a/db-2 b/db-1 c d/db-1 c d/db-2 ";
	char args[400] = "{'limit':2}", seen[200] = "";

	(void)state;
	for (int i = 1; i <= 2; i++) {
		char name[8];
		struct kith_member *m;

		(void)snprintf(name, sizeof(name), "db-%d", i);
		m = fake_node_add(w.node, name, KITH_STATUS_ALIVE, w.t.now);
		(void)fake_node_offer(w.node, m, "c d", 1);
		(void)fake_node_offer(w.node, m, "a", 1);
		if (i == 1)
			(void)fake_node_offer(w.node, m, "b", 1);
	}
	for (int page = 0; page < 4 && args[0] != '\0'; page++) {
		const char *body = ask("kith.services", args), *at = body, *next;
		char name[64], node[64], after[200];

		while ((at = strstr(at, "{'name':'")) != NULL) {
			assert_int_equal(sscanf(at, "{'name':'%63[^']','id':'%*[^']','node':'%63[^']'",
						name, node), 2);
			(void)snprintf(seen + strlen(seen), sizeof(seen) - strlen(seen), "%s/%s ", name, node);
			at++;
		}
		rpc_holds(body, "'total':5");
		next = strstr(body, "'next':'");
		args[0] = '\0';
		if (next != NULL && sscanf(next, "'next':'%199[^']'", after) == 1)
			(void)snprintf(args, sizeof(args), "{'limit':2,'after':'%s'}", after);
		unescape(args);
	}
	assert_string_equal(seen, wanted);
	rpc_holds(refused("kith.services", "{'limit':0}", "kith.services: 'limit' must be 1 to 1000"), "'usage'");
	rpc_holds(refused("kith.services", "{'after':'x'}",
			  "kith.services: 'after' must be the 'next' of the previous page"), "'usage'");
	rpc_holds(refused("kith.services", "{'after':'a\tb\t00\tc'}",
			  "kith.services: 'after' must be the 'next' of the previous page"), "'usage'");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_service_is_registered_and_withdrawn),
		TEST(a_refusal_names_its_cure),
		TEST(a_reply_shows_the_backlog_that_its_change_is_in),
		TEST(a_change_that_changes_nothing_says_so),
		TEST(a_service_says_how_it_is),
		TEST(what_is_kept_is_answered_from_the_disk),
		TEST(a_session_is_bound_to_its_connection),
		TEST(a_client_that_breaks_the_format_ends_its_session),
		TEST(somebody_elses_id_is_not_taken),
		TEST(a_drain_is_told),
		TEST(who_may_only_look_may_only_look),
		TEST(a_service_has_all_its_keys),
		TEST(a_key_is_given_to_usable_ones_of_the_name),
		TEST(the_nearest_come_first),
		TEST(services_are_filtered),
		TEST(pages_join),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
