/* SPDX-License-Identifier: ISC */
/* When an announced stop is a fault, as the status and kith why report it. */
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct rpc_world w;
static struct kith_rpc_conn *c;

static int set_up(void **state)
{
	(void)state;
	rpc_world_init_small(&w, NULL, NULL, 16);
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

static struct kith_member *add_stopped(bool has_shut_down, int minutes_ago)
{
	struct kith_member *m = fake_node_add(w.node, "db-1", KITH_STATUS_FAILED, w.t.now);

	w.node->has_authority = true;
	m->back_s = 30;
	m->shutdown = has_shut_down;
	m->since = w.t.now - minutes_ago * 60 * KITH_SECOND;
	return m;
}

/* Only an overdue host is a fault, and only its hint is to revoke it. */
static void expect_overdue(bool is_overdue)
{
	const char *body = ask("kith.status", "{}");

	rpc_holds(body, is_overdue ? "'code':'member_overdue'" : "'state':'healthy'");
	assert_int_equal(strstr(body, "kith revoke") != NULL, is_overdue);
	assert_int_equal(strstr(ask("kith.why", "{'name':'db-1'}"), "kith revoke") != NULL,
			 is_overdue);
}

static void a_shutdown_is_overdue_after_15_minutes(void **state)
{
	struct kith_member *m = add_stopped(true, 14);

	(void)state;
	fake_node_offer(w.node, m, "db", 5432)->maintenance = true; /* by the shutdown */
	expect_overdue(false);
	m->since -= 60 * KITH_SECOND;
	expect_overdue(true);
	m->drained = true;
	expect_overdue(false);
	m->drained = false;
	m->absence_mode = KITH_ABSENCE_MODE_SLEEP;
	expect_overdue(false);
	m->absence_mode = KITH_ABSENCE_MODE_AUTO;
	m->proto_max = 4; /* a stored record of 1.7.0 cannot state its drain */
	expect_overdue(false);
}

static void a_stop_is_excused_by_a_drain_of_the_host_or_of_all_services(void **state)
{
	struct kith_member *m = add_stopped(false, 60);

	(void)state;
	expect_overdue(true);
	m->drained = true;
	expect_overdue(false);
	rpc_holds(ask("kith.why", "{'name':'db-1'}"), "'drained':true");
	m->drained = false;
	fake_node_offer(w.node, m, "db", 5432)->maintenance = true;
	expect_overdue(false);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_shutdown_is_overdue_after_15_minutes),
		TEST(a_stop_is_excused_by_a_drain_of_the_host_or_of_all_services),
	};

	return cmocka_run_group_tests_name("query/absence", tests, NULL, NULL);
}
