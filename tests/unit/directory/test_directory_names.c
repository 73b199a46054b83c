/* SPDX-License-Identifier: ISC */
/* Which member holds a shared name, and what a name or an id means in a call. */
#include "directory/grade.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define SECOND_ID "00020202020202020202020202020202"

static struct rpc_world w;
static struct kith_rpc_conn *conn;
static struct kith_certificate certificates[8];

/* The directory sees the changes, and then time passes. */
static void pass(int seconds)
{
	w.node->view.changes++;
	rpc_world_run(&w, 0);
	rpc_world_run(&w, seconds * KITH_SECOND);
	w.node->members[0].heard = w.t.now;
}

static struct kith_member *arrive(const char *name, uint64_t serial)
{
	struct kith_certificate *c = &certificates[w.node->count];
	struct kith_member *m = fake_node_add(w.node, name, KITH_STATUS_ALIVE, w.t.now);

	*c = (struct kith_certificate){.serial = serial};
	m->certificate = (struct kith_bytes){(const uint8_t *)c, sizeof(*c)};
	return m;
}

static const char *ask(const char *call, const char *body)
{
	rpc_ask(&w, conn, call, 1, body);
	(void)rpc_take(&w, conn);
	return rpc_take(&w, conn);
}

/* The directory and the calls agree that `m` holds the name "db". */
static bool holds(const struct kith_member *m)
{
	char wanted[] = "'member':{'name':'db','id':'000?";

	pass(0);
	wanted[strlen(wanted) - 1] = (char)('0' + m->mid.b[1]);
	rpc_holds(ask("kith.why", "{'name':'db'}"), wanted);
	return kith_directory_member(&w.directory, kith_bytes_of("db"))->mid.b[1] == m->mid.b[1];
}

static int setup(void **state)
{
	(void)state;
	rpc_world_init(&w, NULL, NULL);
	w.node->view.joined = true;
	w.node->members[0].heard = w.t.now;
	conn = rpc_connect(&w, KITH_RPC_UNIX);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	rpc_world_fini(&w);
	return 0;
}

static void a_backdated_certificate_and_a_new_name_take_nothing(void **state)
{
	struct kith_member *renamed = arrive("other", 1), *first, *late;

	(void)state;
	pass(60);
	first = arrive("db", 900);
	pass(5);
	late = arrive("db", 2);
	late->epoch = UINT32_MAX;
	assert_true(holds(first));
	renamed->name = "db"; /* it is the oldest member, and has the lowest id */
	assert_true(holds(first));
	certificates[2].serial = 5000; /* a renewal */
	assert_true(holds(first));
	assert_int_equal(kith_directory_displaced(&w.directory, NULL), 2);
}

static void only_an_absent_holder_gives_way(void **state)
{
	static const enum kith_status present[] = {KITH_STATUS_SUSPECT, KITH_STATUS_RESTARTING,
						   KITH_STATUS_ALIVE};
	struct kith_member *first = arrive("db", 900), *second;

	(void)state;
	pass(5);
	second = arrive("db", 1);
	for (size_t i = 0; i < sizeof(present) / sizeof(*present); i++) {
		first->status = KITH_STATUS_FAILED;
		assert_true(holds(second));
		assert_int_equal(kith_directory_displaced(&w.directory, NULL), 0);
		first->status = present[i];
		assert_true(holds(first));
	}
	first->unconfirmed = true;
	assert_true(holds(second));
}

static void a_replacement_holds_its_name_against_the_next(void **state)
{
	struct kith_member *first = arrive("db", 800), *second;

	(void)state;
	pass(5);
	first->status = KITH_STATUS_FAILED;
	second = arrive("db", 900);
	pass(5);
	first->name = "gone";
	(void)arrive("db", 1);
	assert_true(holds(second));
}

static void close_arrivals_go_by_their_certificates(void **state)
{
	(void)state;
	(void)arrive("db", 900);
	pass(4);
	assert_true(holds(arrive("db", 800)));
}

static void the_order_of_a_join_does_not_count(void **state)
{
	(void)state;
	w.node->view.joined = false;
	(void)arrive("db", 900);
	pass(60);
	assert_true(holds(arrive("db", 800)));
}

static void a_restored_member_comes_first_before_the_join(void **state)
{
	const struct kith_member *first = arrive("db", 900);

	(void)state;
	w.node->view.joined = false;
	assert_int_equal(kith_directory_restore(&w.directory), 0);
	(void)arrive("db", 1);
	assert_true(holds(first));
}

static void a_full_id_is_never_a_name(void **state)
{
	(void)state;
	(void)arrive("db", 1);
	(void)arrive(SECOND_ID, 1);
	(void)arrive("99999999999999999999999999999999", 1);
	pass(0);
	rpc_holds(ask("kith.member", "{'name':'" SECOND_ID "'}"), "'member':{'name':'db',");
	rpc_holds(ask("kith.member", "{'name':'99999999999999999999999999999999'}"),
		  "no member has the id");
	w.node->members[2].status = KITH_STATUS_FAILED;
	rpc_holds(ask("kith.why", "{'name':'" SECOND_ID "'}"), "'member':{'name':'db',");
	rpc_holds(ask("kith.status", "{}"), "kith why 00030303030303030303030303030303");
}

static bool serves(void)
{
	pass(0);
	return kith_offer_is_usable(kith_directory_offer(&w.directory, 0));
}

static void a_host_that_is_admitted_again_loses_its_services(void **state)
{
	struct kith_member *old = arrive("db", 1), *next = arrive("db", 2);

	(void)state;
	w.node->has_authority = true;
	(void)fake_node_offer(w.node, old, "web", 80);
	assert_true(serves());
	next->addrs[0] = old->addrs[0];
	assert_false(serves());
	next->status = KITH_STATUS_RESTARTING; /* the earlier state directory is put back */
	assert_true(serves());
	next->status = KITH_STATUS_ALIVE;
	next->issuer[0] ^= 1; /* a ticket */
	old->status = KITH_STATUS_RESTARTING;
	assert_true(serves());
	old->issuer[0] = next->issuer[0];
	assert_false(serves());
	old->status = KITH_STATUS_ALIVE;
	assert_true(serves());
	old->status = KITH_STATUS_RESTARTING;
	assert_false(serves());
	w.node->count--; /* the new member is revoked */
	assert_true(serves());
}

static void a_dead_member_never_replaces_its_successor(void **state)
{
	struct kith_member *dead = arrive("db", 1), *next = arrive("db", 2);

	(void)state;
	w.node->has_authority = true;
	(void)fake_node_offer(w.node, next, "web", 80);
	next->addrs[0] = dead->addrs[0];
	assert_true(serves());
	next->status = KITH_STATUS_RESTARTING;
	assert_true(serves());
	next->status = KITH_STATUS_SUSPECT;
	assert_true(serves());
}

static void only_an_admitted_host_succeeds_an_admitted_one(void **state)
{
	struct kith_member *failed = arrive("db", 1), *next = arrive("db", 2);

	(void)state;
	w.node->has_authority = true;
	failed->status = KITH_STATUS_FAILED;
	pass(0);
	assert_true(kith_directory_has_successor(&w.directory, &failed->mid));
	next->issuer[0] ^= 1; /* a ticket */
	pass(0);
	assert_false(kith_directory_has_successor(&w.directory, &failed->mid));
	failed->issuer[0] = next->issuer[0];
	pass(0);
	assert_true(kith_directory_has_successor(&w.directory, &failed->mid));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_backdated_certificate_and_a_new_name_take_nothing),
		TEST(only_an_absent_holder_gives_way),
		TEST(a_replacement_holds_its_name_against_the_next),
		TEST(close_arrivals_go_by_their_certificates),
		TEST(the_order_of_a_join_does_not_count),
		TEST(a_restored_member_comes_first_before_the_join),
		TEST(a_full_id_is_never_a_name),
		TEST(a_host_that_is_admitted_again_loses_its_services),
		TEST(a_dead_member_never_replaces_its_successor),
		TEST(only_an_admitted_host_succeeds_an_admitted_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
