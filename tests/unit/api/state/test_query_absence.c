/* SPDX-License-Identifier: ISC */
/* When an announced stop is a fault, as the status and kith why report it, and when a ticket's
 * failed host is forgotten. */
#include "base/bytes.h"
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

static const kith_us minute_us = 60 * KITH_SECOND;

static void date_certificate(struct kith_member *m, struct kith_certificate *cert, int minutes_ago)
{
	*cert = (struct kith_certificate){
		.serial = (uint64_t)(w.t.unix_ms - minutes_ago * INT64_C(60000))};
	m->certificate = (struct kith_bytes){(const uint8_t *)cert, sizeof(*cert)};
}

static void offer_each(const struct kith_member *m, const char *const *names)
{
	for (; *names != NULL; names++)
		fake_node_offer(w.node, m, *names, 5432);
}

static void a_younger_host_with_its_services_relieves_a_ticket_host(void **state)
{
	static const struct {
		const char *name, *lost[3], *offered[3];
		int failed_minutes, signed_minutes, alive_minutes; /* ago */
		bool is_admitted, is_lasting, is_down, is_forgotten;
	} rows[] = {
		{"replaced", {"db"}, {"db"}, 12, 5, 5, .is_forgotten = true},
		{"replaced in advance", {"db"}, {"db", "web"}, 12, 20, 20, .is_forgotten = true},
		{"without services", {}, {}, 12, 5, 5, .is_forgotten = true},
		{"failed just now", {"db"}, {"db"}, 9, 5, 5, .is_forgotten = false},
		{"an old peer", {"db"}, {"db"}, 12, 100, 100, .is_forgotten = false},
		{"a renewed peer", {"db"}, {"db"}, 12, 5, 100, .is_forgotten = false},
		{"a restarted peer", {"db"}, {"db"}, 12, 100, 5, .is_forgotten = false},
		{"one service is left", {"db", "web"}, {"db"}, 12, 5, 5, .is_forgotten = false},
		{"another kind of host", {}, {"web"}, 12, 5, 5, .is_forgotten = false},
		{"a dead replacement", {"db"}, {"db"}, 12, 5, 5, .is_down = true},
		{"admitted", {"db"}, {"db"}, 12, 5, 5, .is_admitted = true},
		{"declared lasting", {"db"}, {"db"}, 12, 5, 5, .is_lasting = true},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct kith_member *next = fake_node_add(
			w.node, "db-2", rows[i].is_down ? KITH_STATUS_FAILED : KITH_STATUS_ALIVE,
			w.t.now);
		struct kith_member *old =
			fake_node_add(w.node, "db-1", KITH_STATUS_FAILED, w.t.now);
		struct kith_certificate cert;

		w.node->has_authority = rows[i].is_admitted;
		old->absence_mode =
			rows[i].is_lasting ? KITH_ABSENCE_MODE_FAILURE : KITH_ABSENCE_MODE_AUTO;
		old->since = w.t.now - rows[i].failed_minutes * minute_us;
		next->since = w.t.now - rows[i].alive_minutes * minute_us;
		date_certificate(next, &cert, rows[i].signed_minutes);
		offer_each(old, rows[i].lost);
		offer_each(next, rows[i].offered);
		assert_int_equal(kith_directory_update(&w.directory), 0);
		rpc_world_run(&w, 10 * KITH_SECOND);
		if (w.node->count != (rows[i].is_forgotten ? 2U : 3U))
			fail_msg("%s: %u members are listed", rows[i].name, w.node->count);
		tear_down(state);
		set_up(state);
	}
}

static void the_excuse_ends_with_the_drain_of_the_host(void **)
{
	struct kith_member *m = add_stopped(false, 60);

	fake_node_offer(w.node, m, "db", 5432)->maintenance = true; /* by the host's drain */
	m->drained = true;
	w.node->drain =
		(struct kith_drain){(uint32_t)(w.t.unix_ms / 1000) + 1, kith_bytes_of("disk")};
	expect_overdue(false);
	rpc_holds(ask("kith.why", "{'name':'db-1'}"), "'drain_reason':'disk'");
	w.t.unix_ms += 1000;
	expect_overdue(true);
	assert_null(strstr(ask("kith.why", "{'name':'db-1'}"), "'drained':true"));
	m->shutdown = true;
	expect_overdue(true);
	m->since = w.t.now; /* it may still be rebooting */
	expect_overdue(false);
}

static void the_excuse_ends_with_the_drain_of_a_service(void **)
{
	static const char meta[] = "\x81\xB2kith-drained-until\xAA"
				   "1800000000";
	struct kith_member *m = add_stopped(false, 60);
	struct kith_service *db = fake_node_offer(w.node, m, "db", 5432);

	db->maintenance = true;
	db->meta = kith_bytes_of(meta);
	w.t.unix_ms = INT64_C(1799999999999);
	expect_overdue(false);
	w.t.unix_ms++;
	expect_overdue(true);
}

/* A crash is a loss although the instance was drained, and a shutdown is no drain. */
static void the_counts_tell_a_drain_from_a_loss(void **)
{
	struct kith_member *m = add_stopped(true, 1);

	fake_node_offer(w.node, m, "db", 5432)->maintenance = true;
	assert_null(strstr(ask("kith.counts", "{}"), "'drained'"));
	m->drained = true;
	w.node->view.changes++;
	rpc_holds(ask("kith.counts", "{}"), "'drained':1");
	m->back_s = 0;
	m->shutdown = false;
	w.node->view.changes++;
	assert_null(strstr(ask("kith.counts", "{}"), "'drained'"));
	m->status = KITH_STATUS_ALIVE;
	w.node->services[0].status = KITH_STATUS_ALIVE;
	w.node->view.changes++;
	rpc_holds(ask("kith.counts", "{}"), "'drained':1");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_shutdown_is_overdue_after_15_minutes),
		TEST(a_stop_is_excused_by_a_drain_of_the_host_or_of_all_services),
		TEST(a_younger_host_with_its_services_relieves_a_ticket_host),
		TEST(the_excuse_ends_with_the_drain_of_the_host),
		TEST(the_excuse_ends_with_the_drain_of_a_service),
		TEST(the_counts_tell_a_drain_from_a_loss),
	};

	return cmocka_run_group_tests_name("query/absence", tests, NULL, NULL);
}
