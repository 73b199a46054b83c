/* SPDX-License-Identifier: ISC */
/* The choice of ports among 1,000 members, of which the first is a hub. No datagram is sent. */
#include <config.h>
#include "base/addr.h"
#include "host/spare.h"
#include "support/stand_in.h"
#include <kith/mesh.h>
#include <string.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

enum { MEMBERS = 1000, HUB = 0, SERVER = 1, GOSSIP_FD = 9999, NAT_TIMEOUT_S = 300 };

static const struct kith_addr local = {.family = 4, .ip = {127, 0, 0, 1}, .port = 5484};

static struct world {
	kith_us now;
	enum kith_mesh mesh;
	enum kith_reach reach;
	uint64_t changes;
	kith_us heard[MEMBERS];
	unsigned open, opened;
	struct kith_spare *spare;
} w;

static struct kith_addr address(unsigned i)
{
	return kith_addr_make(4, (const uint8_t[]){10, 1, (uint8_t)(i >> 8), (uint8_t)i}, 5484);
}

static struct kith_member member(uint32_t i)
{
	struct kith_member m = {.addrs = {address(i)}, .addr_count = 1, .heard = w.heard[i]};

	memcpy(&m.mid, &i, sizeof i);
	return m;
}

STAND_IN(enum kith_mesh, kith_node_mesh, const struct kith_node *n)
{
	return w.mesh;
}

STAND_IN(void, kith_node_view, const struct kith_node *n, struct kith_view *v)
{
	*v = (struct kith_view){.changes = ++w.changes};
}

STAND_IN(int, kith_node_members, const struct kith_node *n, uint32_t *cursor, struct kith_member *m)
{
	if (*cursor == MEMBERS)
		return 0;
	*m = member((*cursor)++);
	return 1;
}

STAND_IN(int, kith_node_member, const struct kith_node *n, const struct kith_mid *mid,
	 struct kith_member *m)
{
	uint32_t i;

	memcpy(&i, mid, sizeof i);
	*m = member(i);
	return 0;
}

STAND_IN(enum kith_reach, kith_node_reach, const struct kith_node *n, const struct kith_mid *mid)
{
	return w.reach;
}

STAND_IN(int, kith_node_seeds, const struct kith_node *n, uint32_t *cursor, struct kith_seed *s)
{
	*s = (struct kith_seed){.addr = address(HUB)};
	return (*cursor)++ == 0;
}

static bool watch(void *ctx, size_t slot, int fd, bool is_open)
{
	assert_in_range(slot, 0, KITH_SPARES_MAX - 1);
	w.open = is_open ? w.open + 1 : w.open - 1;
	w.opened += is_open;
	return true;
}

static void pass(unsigned seconds)
{
	w.now += seconds * KITH_SECOND;
	kith_spare_tick(w.spare, w.now);
}

static int end(void **state)
{
	kith_spare_free(&w.spare);
	return w.open == 0 ? 0 : -1;
}

static void begin(enum kith_mesh mesh, enum kith_reach reach)
{
	w = (struct world){.mesh = mesh, .reach = reach};
	w.spare = kith_spare_new(NULL, watch, NULL);
	assert_non_null(w.spare);
	pass(100);
}

static struct kith_spare_plan ping(unsigned i)
{
	const struct kith_addr to = address(i);

	return kith_spare_plan(w.spare, w.now, &local, &to);
}

static void receive(unsigned i, int fd, uint16_t port, bool is_authentic)
{
	struct kith_addr from = address(i);

	from.port = port;
	w.now++;
	if (is_authentic)
		w.heard[i] = w.now;
	kith_spare_on_datagram(w.spare, w.now, fd, &from);
}

static void answer(unsigned i, int fd)
{
	receive(i, fd, local.port, true);
}

/* Pings once a second without an answer. Returns the socket of the first copy, or -1. */
static int await_copy(unsigned i)
{
	for (int s = 0; s < 4; s++, pass(1)) {
		const struct kith_spare_plan plan = ping(i);

		if (plan.uses_gossip_port && plan.count > 0)
			return plan.fds[0];
	}
	return -1;
}

static int move_to_spare(unsigned i)
{
	const int fd = await_copy(i);

	assert_true(fd >= 0);
	answer(i, fd);
	assert_false(ping(i).uses_gossip_port);
	answer(i, fd);
	return fd;
}

static void a_full_mesh_has_no_spare_port(void **state)
{
	begin(KITH_MESH_FULL, KITH_REACH_DIRECT);
	assert_int_equal(await_copy(HUB), -1);
}

static void members_that_answer_get_no_copies(void **state)
{
	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	for (int round = 0; round < 10; round++, pass(30))
		for (unsigned i = 0; i < MEMBERS; i++) {
			answer(i, GOSSIP_FD);
			ping(i);
		}
	assert_int_equal(w.opened, 0);
}

static void a_beat_takes_the_port_in_use_and_counts_as_no_miss(void **state)
{
	const struct kith_addr to = address(HUB);
	struct kith_spare_plan plan;
	int fd;

	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	for (int beat = 0; beat < 7; beat++, pass(12))
		assert_true(kith_spare_plan_one_way(w.spare, w.now, &local, &to).uses_gossip_port);
	assert_int_equal(ping(HUB).count, 0);
	assert_int_equal(w.opened, 0);
	fd = move_to_spare(HUB);
	pass(12);
	plan = kith_spare_plan_one_way(w.spare, w.now, &local, &to);
	assert_false(plan.uses_gossip_port);
	assert_int_equal(plan.count, 1);
	assert_int_equal(plan.fds[0], fd);
}

static void only_seeds_and_hosts_that_have_answered_get_copies(void **state)
{
	begin(KITH_MESH_PARTIAL, KITH_REACH_INBOUND);
	assert_true(await_copy(HUB) >= 0);
	receive(SERVER, GOSSIP_FD, 1024, false);
	assert_int_equal(await_copy(SERVER), -1);
	receive(SERVER, GOSSIP_FD, 1024, true);
	assert_true(await_copy(SERVER) >= 0);
}

/* Pings once a second. Returns the seconds until a spare port sends a datagram alone, or -1. */
static int await_move(unsigned i, int limit_s, int *fd)
{
	for (int s = 0; s < limit_s; s++, pass(1)) {
		const struct kith_spare_plan plan = ping(i);

		if (!plan.uses_gossip_port) {
			assert_int_equal(plan.count, 1);
			*fd = plan.fds[0];
			return s;
		}
	}
	return -1;
}

/* The peer answers the original into the dead flow, and drops its copy as a replay. */
static void a_flow_that_loses_only_answers_is_left(void **state)
{
	int fd = -1;

	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	assert_in_range(await_move(HUB, 10, &fd), 4, 9);
	for (int s = 0; s < NAT_TIMEOUT_S; s++, pass(1)) {
		if (s % 5 == 0) /* acks and gossip get no answer */
			answer(HUB, fd);
		assert_false(ping(HUB).uses_gossip_port);
	}
	for (int s = 0; s < NAT_TIMEOUT_S; s++, pass(1)) {
		answer(HUB, fd);
		if (ping(HUB).uses_gossip_port)
			return;
	}
	fail_msg("the gossip port got no try");
}

static void a_server_that_has_never_answered_is_tried_from_a_spare_port(void **state)
{
	int fd = -1;

	begin(KITH_MESH_PARTIAL, KITH_REACH_RELAYED);
	assert_int_equal(await_move(SERVER, 10, &fd), 4);
	answer(SERVER, fd);
	assert_false(ping(SERVER).uses_gossip_port);
}

static void a_stranger_gets_no_further_datagram_and_few_from_other_ports(void **state)
{
	unsigned moved = 0;

	begin(KITH_MESH_PARTIAL, KITH_REACH_RELAYED);
	for (int s = 0; s < 3600; s++, pass(1)) {
		const struct kith_spare_plan plan = ping(SERVER);

		assert_int_equal(plan.uses_gossip_port + plan.count, 1);
		moved += !plan.uses_gossip_port;
	}
	assert_in_range(moved, 1, 12);
}

static void the_return_of_a_hub_ends_the_wait_of_the_other_servers(void **state)
{
	int fd = -1;

	begin(KITH_MESH_PARTIAL, KITH_REACH_RELAYED);
	for (int s = 0; s < 600; s++, pass(1))
		ping(SERVER);
	assert_int_equal(await_move(SERVER, 60, &fd), -1);
	move_to_spare(HUB);
	assert_int_equal(await_move(SERVER, 60, &fd), 0);
}

static void forged_datagrams_steer_nothing(void **state)
{
	int fd;

	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	fd = await_copy(HUB);
	receive(HUB, fd, local.port, false);
	assert_true(ping(HUB).uses_gossip_port);
	answer(HUB, fd);
	receive(HUB, GOSSIP_FD, local.port, false);
	assert_false(ping(HUB).uses_gossip_port);
}

static void the_gossip_port_returns_a_second_after_loss(void **state)
{
	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	move_to_spare(HUB);
	pass(1);
	assert_true(ping(HUB).uses_gossip_port);
	answer(HUB, GOSSIP_FD);
	assert_int_equal(ping(HUB).count, 0);
	pass(60);
	assert_int_equal(w.open, 1); /* a peer may still answer there */
	pass(10);
	assert_int_equal(w.open, 0);
}

static void the_gossip_port_returns_once_its_dead_flow_has_expired(void **state)
{
	kith_us used_at;
	int fd;

	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	fd = move_to_spare(HUB);
	used_at = w.now;
	for (int s = 0; s < 4 * NAT_TIMEOUT_S; s++, pass(1)) {
		const struct kith_spare_plan plan = ping(HUB);

		assert_true(plan.count == 1 && plan.fds[0] == fd);
		if (plan.uses_gossip_port && w.now - used_at > NAT_TIMEOUT_S * KITH_SECOND)
			return;
		if (plan.uses_gossip_port)
			used_at = w.now;
		answer(HUB, fd);
	}
	fail_msg("the tries kept the dead flow alive");
}

static void a_dead_spare_port_is_replaced_while_others_use_it(void **state)
{
	struct kith_spare_plan plan = {0};
	int fd;

	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	fd = move_to_spare(HUB);
	assert_int_equal(move_to_spare(SERVER), fd);
	for (int s = 0; s < 20 && plan.count < 2; s++, pass(1)) {
		plan = ping(HUB);
		assert_int_equal(ping(SERVER).fds[0], fd);
		answer(SERVER, fd);
	}
	assert_true(plan.uses_gossip_port && plan.count == 2 && plan.fds[1] != fd);
}

static void an_outage_of_all_members_costs_few_copies_and_sockets(void **state)
{
	enum { OUTAGE_S = 200 };
	size_t copies = 0, of_hub = 0;

	begin(KITH_MESH_PARTIAL, KITH_REACH_DIRECT);
	for (int s = 0; s < OUTAGE_S; s++, pass(1)) {
		for (unsigned i = SERVER; i < MEMBERS; i++)
			copies += ping(i).count;
		of_hub += ping(HUB).count;
		assert_in_range(w.open, 0, 6);
	}
	assert_in_range(copies, OUTAGE_S, 4 * OUTAGE_S + 16);
	assert_in_range(of_hub, OUTAGE_S / 2 - 2, OUTAGE_S / 2);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_teardown(f, end)
	const struct CMUnitTest tests[] = {
		TEST(a_full_mesh_has_no_spare_port),
		TEST(members_that_answer_get_no_copies),
		TEST(a_beat_takes_the_port_in_use_and_counts_as_no_miss),
		TEST(only_seeds_and_hosts_that_have_answered_get_copies),
		TEST(a_flow_that_loses_only_answers_is_left),
		TEST(a_server_that_has_never_answered_is_tried_from_a_spare_port),
		TEST(a_stranger_gets_no_further_datagram_and_few_from_other_ports),
		TEST(the_return_of_a_hub_ends_the_wait_of_the_other_servers),
		TEST(forged_datagrams_steer_nothing),
		TEST(the_gossip_port_returns_a_second_after_loss),
		TEST(the_gossip_port_returns_once_its_dead_flow_has_expired),
		TEST(a_dead_spare_port_is_replaced_while_others_use_it),
		TEST(an_outage_of_all_members_costs_few_copies_and_sockets),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
