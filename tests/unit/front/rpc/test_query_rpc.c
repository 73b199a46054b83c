/* SPDX-License-Identifier: ISC */
#include "front/rpc/rpc.h"
#include "api/calls/native.h"
#include "sim/common/alloc_fail.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void a_server_wants_its_host(void **state)
{
	struct rpc_world w;
	struct kith_rpc_host host;

	(void)state;
	rpc_world_init(&w, NULL, NULL);
	host = rpc_world_host(&w);
	host.node = NULL;
	assert_int_equal(rpc_world_restart(&w, &host), KITH_EINVAL);
	host = rpc_world_host(&w);
	host.leave = NULL;
	assert_int_equal(rpc_world_restart(&w, &host), KITH_EINVAL);
	host = rpc_world_host(&w);
	host.cluster = NULL;
	assert_int_equal(rpc_world_restart(&w, &host), KITH_EINVAL);
	host = rpc_world_host(&w);
	host.version = NULL;
	assert_int_equal(rpc_world_restart(&w, &host), KITH_EINVAL);
	assert_null(w.server);
	rpc_world_fini(&w);
}

/* The least that a host must bring: no log, no counters, no paths. */
static void a_plain_host_suffices(void **state)
{
	struct rpc_world w;
	struct kith_rpc_host host;
	struct kith_rpc_conn *c;

	(void)state;
	rpc_world_init(&w, NULL, NULL);
	host = (struct kith_rpc_host){.node = w.node, .directory = &w.directory, .cluster = "c",
				      .version = "0", .ctx = &w,
				      .leave = rpc_world_host(&w).leave};
	assert_int_equal(rpc_world_restart(&w, &host), 0);
	c = rpc_connect(&w, KITH_RPC_TCP);
	rpc_ask(&w, c, "kith.status", 1, "{}");
	(void)rpc_take(&w, c);
	rpc_holds(rpc_take(&w, c), "'daemon':{'config_path':'','state_dir':'',");
	rpc_ask(&w, c, "kith.stats", 1, "{}");
	(void)rpc_take(&w, c);
	rpc_holds(rpc_take(&w, c), "'rpc':{");
	rpc_ask(&w, c, "auth", 1, "{'AuthKey':'x'}");
	rpc_expect(&w, c, "{'Error':'Invalid authentication token','Seq':1}");
	rpc_send_text(&w, c, "5");
	assert_true(kith_rpc_is_closed(c));
	rpc_world_fini(&w);
}

static void freeing_takes_everything_along(void **state)
{
	struct alloc_fail heap;
	struct kith_alloc alloc;
	struct rpc_world w;

	(void)state;
	alloc_fail_init(&heap);
	alloc = alloc_fail_hook(&heap);
	rpc_world_init(&w, NULL, &alloc);
	for (int i = 0; i < 5; i++) {
		struct kith_rpc_conn *c = rpc_connect(&w, KITH_RPC_TCP);

		rpc_ask(&w, c, "stream", 1, "{}");
		rpc_ask(&w, c, "monitor", 2, "{'LogLevel':'trace'}");
		kith_rpc_log(w.server, w.t, KITH_RPC_INFO, "line");
		rpc_ask(&w, c, "join", 3, "{'Existing':['10.0.0.9']}");
	}
	rpc_world_event(&w, &(struct kith_event){.kind = KITH_EVENT_FAILED});
	assert_true(heap.blocks > 20);
	rpc_world_fini(&w);
	assert_int_equal(heap.blocks, 0);
}

static void connections_that_idle_take_little(void **state)
{
	struct alloc_fail heap;
	struct kith_alloc alloc;
	struct rpc_world w;
	size_t before;

	(void)state;
	alloc_fail_init(&heap);
	alloc = alloc_fail_hook(&heap);
	rpc_world_init(&w, NULL, &alloc);
	for (int i = 0; i < 400; i++)
		fake_node_add(w.node, "m", KITH_STATUS_ALIVE, w.t.now);
	before = heap.bytes;
	for (int i = 0; i < 10; i++) {
		struct kith_rpc_conn *c = rpc_connect(&w, KITH_RPC_TCP);

		rpc_ask(&w, c, "members", 1, NULL);
		while (rpc_take(&w, c)[0] != '\0')
			;
	}
	assert_true(heap.bytes - before < 10 * (size_t)(24 << 10));
	rpc_world_fini(&w);
}

/* Before anything is asked for, nothing is sent: a client that did not ask gets no records. */
static void nothing_comes_unasked(void **state)
{
	struct rpc_world w;
	struct kith_rpc_conn *c;

	(void)state;
	rpc_world_init(&w, NULL, NULL);
	c = rpc_connect(&w, KITH_RPC_TCP);
	for (int kind = 0; kind < KITH_EVENT_COUNT; kind++)
		rpc_world_event(&w, &(struct kith_event){.kind = (enum kith_event_kind)kind});
	kith_rpc_log(w.server, w.t, KITH_RPC_ERR, "line");
	rpc_world_run(&w, 100 * KITH_SECOND);
	rpc_expect(&w, c, "");
	assert_true(rpc_world_deadline(&w) == KITH_NEVER);
	rpc_world_fini(&w);
}

/* Returns the body of the reply. Required arguments get a value of their type. */
static const char *call(struct rpc_world *w, struct kith_rpc_conn *c, const struct kith_call *row)
{
	static const char *const values[] = {[KITH_ARG_TEXT] = "'x'",
					     [KITH_ARG_BYTES] = "'x'",
					     [KITH_ARG_TEXTS] = "['x']",
					     [KITH_ARG_TEXT_MAP] = "{'x':'x'}",
					     [KITH_ARG_BOOL] = "true",
					     [KITH_ARG_UINT] = "1"};
	char body[200];
	struct kith_text t;

	kith_text_init(&t, body, sizeof(body));
	kith_text_str(&t, "{");
	for (const struct kith_arg *a = row->args; a != NULL && a->name != NULL; a++) {
		if (!a->is_required)
			continue;
		kith_text_str(&t, t.len > 1 ? ",'" : "'");
		kith_text_str(&t, a->name);
		kith_text_str(&t, "':");
		kith_text_str(&t, values[a->type]);
	}
	kith_text_str(&t, "}");
	rpc_ask(w, c, row->name, 1, body);
	(void)rpc_take(w, c);
	return rpc_take(w, c);
}

static void tcp_without_a_key_takes_only_serfs_changes(void **state)
{
	struct rpc_world w;
	struct kith_rpc_conn *c;
	unsigned refused = 0;

	(void)state;
	rpc_world_init(&w, NULL, NULL);
	c = rpc_connect(&w, KITH_RPC_TCP);
	for (const struct kith_call *row = kith_calls; row->name != NULL; row++) {
		if (row->right != KITH_CALL_CHANGE || row->lists_if_bare)
			continue;
		rpc_holds(call(&w, c, row), "'code':'not_allowed'");
		refused++;
	}
	rpc_ask(&w, c, "kith.tags", 1, "{}");
	(void)rpc_take(&w, c);
	rpc_holds(rpc_take(&w, c), "'ok':true");
	rpc_ask(&w, c, "kith.tags", 1, "{'set':{'a':'b'}}");
	(void)rpc_take(&w, c);
	rpc_holds(rpc_take(&w, c), "'code':'not_allowed'");
	assert_true(refused + 1 >= 20); /* with kith.tags */
	assert_int_equal(w.left + w.reloads + w.stops + w.node->put_count, 0);
	rpc_holds(call(&w, c, kith_call_find(kith_calls, kith_bytes_of("kith.members"))),
		  "'ok':true");
	rpc_ask(&w, c, "tags", 2, "{'Tags':{'a':'b'}}");
	rpc_expect(&w, c, "{'Error':'','Seq':2}");
	rpc_world_fini(&w);
}

static void a_key_or_local_changes_allow_kiths_changes(void **state)
{
	const struct kith_call *reload = kith_call_find(kith_calls, kith_bytes_of("kith.reload"));
	struct kith_rpc_host host;
	struct kith_rpc_conn *c;
	struct rpc_world w;

	(void)state;
	rpc_world_init(&w, "key", NULL);
	c = rpc_connect(&w, KITH_RPC_TCP);
	rpc_ask(&w, c, "auth", 1, "{'AuthKey':'key'}");
	rpc_expect(&w, c, "{'Error':'','Seq':1}");
	(void)call(&w, c, reload);
	assert_int_equal(w.reloads, 1);

	host = rpc_world_host(&w);
	host.auth_key = NULL;
	host.is_loopback_trusted = true;
	assert_int_equal(rpc_world_restart(&w, &host), 0);
	(void)call(&w, rpc_connect(&w, KITH_RPC_TCP), reload);
	assert_int_equal(w.reloads, 2);
	rpc_world_fini(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_server_wants_its_host),
		cmocka_unit_test(a_plain_host_suffices),
		cmocka_unit_test(freeing_takes_everything_along),
		cmocka_unit_test(connections_that_idle_take_little),
		cmocka_unit_test(nothing_comes_unasked),
		cmocka_unit_test(tcp_without_a_key_takes_only_serfs_changes),
		cmocka_unit_test(a_key_or_local_changes_allow_kiths_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
