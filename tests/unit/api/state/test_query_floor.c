/* SPDX-License-Identifier: ISC */
/* How kith status and kith why report a member below the floor; see codec/floor.h. */
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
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

static const char *ask(const char *call, const char *args)
{
	rpc_ask(&w, c, call, 1, args);
	rpc_expect(&w, c, "{'Error':'','Seq':1}");
	return rpc_take(&w, c);
}

static void running_members_below_the_floor_are_named(void **state)
{
	static const struct {
		uint8_t proto_max, version[3];
		bool is_too_old;
	} rows[] = {{5, {2, 1, 0}, false}, {5, {0, 0, 0}, false}, {5, {1, 0, 0}, false},
		    {6, {2, 0, 0}, false}, {1, {9, 9, 9}, true},  {4, {2, 4, 0}, true},
		    {4, {1, 7, 0}, true},  {5, {2, 0, 1}, true},  {5, {2, 0, 0}, true}};
	struct kith_member *m = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		m->proto_max = rows[i].proto_max;
		memcpy(m->version, rows[i].version, sizeof(m->version));
		rpc_holds(ask("kith.status", "{}"),
			  rows[i].is_too_old ? "'code':'member_too_old'" : "'problems':[]}");
		rpc_holds(ask("kith.why", "{'name':'db-1'}"),
			  rows[i].is_too_old ? "'verdict':'too_old'" : "'verdict':'answers'");
	}
	rpc_holds(ask("kith.status", "{}"), "'state':'degraded'");
	rpc_holds(ask("kith.status", "{}"),
		  "'db-1 (2.0.0) runs a release before 2.1.0, so answers may be wrong','hint':"
		  "'upgrade it through 2.1.0, or stop all members and upgrade them together'");
	fake_node_add(w.node, "db-2", KITH_STATUS_SUSPECT, w.t.now)->proto_max = 3;
	fake_node_add(w.node, "db-3", KITH_STATUS_FAILED, w.t.now)->proto_max = 3;
	fake_node_add(w.node, "db-4", KITH_STATUS_LEFT, w.t.now)->proto_max = 3;
	fake_node_add(w.node, "db-5", KITH_STATUS_RESTARTING, w.t.now)->proto_max = 3;
	rpc_holds(ask("kith.status", "{}"), "'db-1 (2.0.0) and 1 more run a release before");
}

static void a_member_of_the_snapshot_counts_once_it_has_answered(void **state)
{
	struct kith_member *m = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);

	(void)state;
	m->proto_max = 3;
	m->heard = KITH_NEVER;
	assert_int_equal(kith_directory_restore(&w.directory), 0);
	rpc_holds(ask("kith.status", "{}"), "'problems':[]}");
	m->heard = w.t.now;
	rpc_holds(ask("kith.status", "{}"), "'code':'member_too_old'");
}

static void a_member_below_the_floor_blocks_no_rotation(void **)
{
	struct kith_member *m = fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);

	m->proto_max = 5;
	memcpy(m->version, (uint8_t[]){2, 0, 0}, sizeof(m->version));
	rpc_holds(ask("kith.status", "{}"), "'code':'member_too_old'");
	rpc_holds(ask("kith.rotation", "{}"), "'too_old':{'names':[],'count':0}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_member_of_the_snapshot_counts_once_it_has_answered, set_up, tear_down),
		cmocka_unit_test_setup_teardown(running_members_below_the_floor_are_named, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_member_below_the_floor_blocks_no_rotation, set_up,
						tear_down),
	};

	return cmocka_run_group_tests_name("query/floor", tests, NULL, NULL);
}
