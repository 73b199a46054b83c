/* SPDX-License-Identifier: ISC */
#include "api/state/revoked.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static struct rpc_world w;

/* Revokes and drops a member whose id is abcd, then `number`. */
static void expel(const char *name, unsigned number)
{
	struct kith_member *m = fake_node_add(w.node, name, KITH_STATUS_LEFT, w.t.now);
	const struct kith_event e = {
		.kind = KITH_EVENT_REVOKED,
		.mid = {{0xab, 0xcd, (uint8_t)(number >> 8), (uint8_t)number}}};

	m->mid = e.mid;
	rpc_world_event(&w, &e);
	w.node->count--;
}

static void expect_why(const char *arguments, const char *part)
{
	struct kith_rpc_conn *c = rpc_connect(&w, KITH_RPC_UNIX);

	rpc_ask(&w, c, "kith.why", 1, arguments);
	assert_non_null(rpc_take(&w, c)); /* the header */
	rpc_holds(rpc_take(&w, c), part);
	kith_rpc_close(&c, w.t);
}

static void the_latest_revoked_members_are_kept(void **state)
{
	(void)state;
	rpc_world_init(&w, NULL, NULL);
	expel("first", 0);
	for (unsigned i = 1; i < KITH_REVOKED_KEPT; i++)
		expel("job", i);
	expect_why("{'name':'first'}", "'verdict':'revoked'");
	expel("job", 0xffff);
	expect_why("{'name':'first'}", "'code':'not_found'");
	expect_why("{'name':'job'}", "'id':'abcdffff");
	expect_why("{'name':'abcd0001'}", "'name':'job'");
	expect_why("{'name':'abcd'}", "'code':'ambiguous'");
	fake_node_add(w.node, "job", KITH_STATUS_ALIVE, w.t.now);
	expect_why("{'name':'job'}", "'state':'alive'");
	rpc_world_fini(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_latest_revoked_members_are_kept)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
