/* SPDX-License-Identifier: ISC */
/* A reported change of tags is true. tests/system/process/restarts.py restarts a real kithd. */
#include "api/state/tags.h"

#include "api/request/wait.h"
#include "base/mem.h"
#include "registry/offers.h"
#include "support/rpc_client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct rpc_world w;
static struct kith_rpc_conn *c;

static int set_up(void **)
{
	rpc_world_init(&w, NULL, NULL);
	c = rpc_connect(&w, KITH_RPC_UNIX);
	return 0;
}

static int tear_down(void **)
{
	rpc_world_fini(&w);
	return 0;
}

/* Applies node.tag. */
__attribute__((format(printf, 1, 2))) static void configure(const char *format, ...)
{
	char map[1024];
	struct kith_buf buf;
	va_list ap;

	va_start(ap, format);
	vsnprintf(map, sizeof(map), format, ap);
	va_end(ap);
	kith_buf_init(&buf, &kith_alloc_libc, sizeof(map));
	rpc_pack(&buf, map);
	kith_offers_configure_tags(w.offers, (struct kith_bytes){buf.p, buf.len});
	assert_int_equal(
		kith_node_tags(w.app.host.node, w.t.now, (struct kith_bytes){buf.p, buf.len}), 0);
	kith_buf_fini(&buf);
}

static const char *take_body(void)
{
	rpc_holds(rpc_take(&w, c), "'Seq':1");
	return rpc_take(&w, c);
}

__attribute__((format(printf, 1, 2))) static const char *ask(const char *format, ...)
{
	char args[1024];
	va_list ap;

	va_start(ap, format);
	vsnprintf(args, sizeof(args), format, ap);
	va_end(ap);
	rpc_ask(&w, c, "kith.tags", 1, args);
	return take_body();
}

static void a_configured_tag_is_not_removed_for_good(void **)
{
	configure("{'a':'1'}");
	rpc_holds(ask("{'unset':['a'],'set':{'b':'2'},'persist':true}"), "a is set in node.tag");
	rpc_holds(ask("{}"), "'tags':{'a':'1'}");
	assert_int_equal(kith_offers_tags(w.offers).len, 0);
	rpc_holds(ask("{'unset':['a']}"), "'tags':{}");
	rpc_holds(ask("{'unset':['a'],'persist':true}"), "a is set in node.tag");
	rpc_holds(ask("{'unset':['a'],'set':{'a':'2'},'persist':true}"), "'tags':{'a':'2'}");
}

static void the_end_of_an_override_restores_the_configured_value(void **)
{
	configure("{'a':'1'}");
	rpc_holds(ask("{'set':{'a':'2','b':'2'},'persist':true}"), "'tags':{'a':'2','b':'2'}");
	rpc_holds(ask("{'unset':['a','b'],'persist':true}"), "'tags':{'a':'1'}");
	assert_int_equal(kith_offers_tags(w.offers).len, 0);
}

static void a_persistent_tag_must_fit_the_next_boot(void **)
{
	configure("{'a':'%0300d'}", 0);
	rpc_holds(ask("{'unset':['a']}"), "'tags':{}");
	rpc_holds(ask("{'set':{'b':'%0300d'},'persist':true}", 0), "'code':'too_big'");
	rpc_holds(ask("{'set':{'a':'1','b':'%0300d'},'persist':true}", 0), "'ok':true");
	rpc_holds(ask("{'unset':['b']}"), "'tags':{'a':'1'}");
	rpc_holds(ask("{'unset':['a'],'persist':true}"), "'code':'too_big'");
}

static void tags_that_no_longer_fit_can_only_be_removed(void **)
{
	rpc_holds(ask("{'set':{'b':'%0300d','c':'1'},'persist':true}", 0), "'ok':true");
	configure("{'a':'%0300d'}", 0);
	rpc_holds(ask("{'set':{'d':'1'},'persist':true}"), "'code':'too_big'");
	rpc_holds(ask("{'unset':['c'],'persist':true}"), "'ok':true");
	rpc_holds(ask("{'unset':['b'],'set':{'d':'1'},'persist':true}"), "'d':'1'}");
}

static void only_kithd_changes_the_tag_of_a_crash(void **)
{
	rpc_holds(ask("{'set':{'kith-crashed':'web'}}"), "is set by kithd");
	w.app.crashes.look_at = KITH_NEVER;
	assert_int_equal(kith_tags_set_transient(&w.app, KITH_TAG_CRASHED, "web"), 0);
	rpc_holds(ask("{'unset':['kith-crashed'],'persist':true}"), "is set by kithd");
	rpc_holds(ask("{'set':{'a':'1','kith-crashed':'web'}}"), "'ok':true");
	rpc_ask(&w, c, "tags", 1, "{'DeleteTags':['kith-crashed']}");
	rpc_holds(rpc_take(&w, c), "is set by kithd");
}

static void a_failed_write_is_reported(void **)
{
	w.keep_ticket = 7;
	rpc_ask(&w, c, "kith.tags", 1, "{'set':{'a':'1'}}");
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_SERVICES, 7, false);
	rpc_holds(take_body(), "'tags':{'a':'1'},'kept':false}");
	rpc_ask(&w, c, "tags", 1, "{'Tags':{'a':'2'}}");
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_SERVICES, 7, false);
	rpc_holds(rpc_take(&w, c), "could not store");
	rpc_ask(&w, c, "kith.tags", 1, "{'set':{'a':'2'}}");
	kith_wait_kept(&w.app, w.t, KITH_RPC_KEEP_SERVICES, 7, true);
	rpc_holds(take_body(), "'kept':true");
}

static void a_slow_write_is_neither_confirmed_nor_failed(void **)
{
	const char *body;

	w.keep_ticket = 7;
	rpc_ask(&w, c, "kith.tags", 1, "{'set':{'a':'1'}}");
	rpc_world_run(&w, KITH_SECOND);
	body = take_body();
	rpc_holds(body, "'tags':{'a':'1'}");
	assert_null(strstr(body, "kept"));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_configured_tag_is_not_removed_for_good),
		TEST(the_end_of_an_override_restores_the_configured_value),
		TEST(a_persistent_tag_must_fit_the_next_boot),
		TEST(tags_that_no_longer_fit_can_only_be_removed),
		TEST(only_kithd_changes_the_tag_of_a_crash),
		TEST(a_failed_write_is_reported),
		TEST(a_slow_write_is_neither_confirmed_nor_failed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
