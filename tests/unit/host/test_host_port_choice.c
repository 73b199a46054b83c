/* SPDX-License-Identifier: ISC */
/* The choice of a port in a full mesh, on paths with delay, loss and a NAT's dead flow. */
#include <config.h>
#include "base/addr.h"
#include "base/rng.h"
#include "host/port_choice.h"
#include "support/stand_in.h"
#include <kith/mesh.h>
#include <string.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

enum { MEMBERS = 1000, BOX = 0, ACKS_MAX = 64, NAT_TIMEOUT_S = 120, HOUR_S = 3600 };

static struct world {
	kith_us now, rtt_us, known_rtt_us;
	kith_us dead_until; /* of the gossip port's flow, which each datagram renews */
	enum kith_mesh mesh;
	enum kith_status status;
	uint32_t epoch, loss_percent; /* in each direction */
	uint32_t relayed_count;	      /* the first members answer only through relays */
	bool has_only_tcp, has_firewall, lacks_budget;
	unsigned pings, spare_pings, walks;
	struct ack {
		kith_us at; /* 0: none */
		struct kith_receipt receipt;
	} acks[ACKS_MAX];
	struct kith_stats stats;
	struct kith_rng rng;
	struct kith_port_choice *choice;
} w;

static struct kith_member member(uint32_t i)
{
	const uint8_t ip[] = {10, 1, (uint8_t)(i >> 8), (uint8_t)i};
	struct kith_member m = {.addrs = {kith_addr_make(4, ip, 5484)},
				.status = w.status,
				.epoch = w.epoch,
				.rtt = w.known_rtt_us,
				.indirect = i < w.relayed_count};

	memcpy(&m.mid, &i, sizeof i);
	return m;
}

static struct kith_member member_of(const struct kith_mid *mid)
{
	uint32_t i;

	memcpy(&i, mid, sizeof i);
	return member(i);
}

STAND_IN(enum kith_mesh, kith_node_mesh, const struct kith_node *n)
{
	return w.mesh;
}

STAND_IN(void, kith_node_stats, const struct kith_node *n, struct kith_stats *s)
{
	*s = w.stats;
}

STAND_IN(int, kith_node_symptoms, const struct kith_node *n, uint32_t *cursor,
	 struct kith_symptom *s)
{
	*s = (struct kith_symptom){.mid = member(BOX).mid, .kind = KITH_SYMPTOM_NO_UDP};
	return w.has_only_tcp && (*cursor)++ == 0;
}

STAND_IN(int, kith_node_members, const struct kith_node *n, uint32_t *cursor, struct kith_member *m)
{
	w.walks += *cursor == 0;
	*m = member(*cursor);
	return (*cursor)++ < MEMBERS;
}

STAND_IN(int, kith_node_member, const struct kith_node *n, const struct kith_mid *mid,
	 struct kith_member *m)
{
	*m = member_of(mid);
	return 0;
}

STAND_IN(int, kith_node_port_ping, struct kith_node *n, kith_us now, const struct kith_mid *mid,
	 enum kith_port port, struct kith_port_ping *ping)
{
	ping->to = member_of(mid).addrs[0];
	memcpy(ping->data, mid, sizeof *mid);
	return w.lacks_budget ? KITH_EFULL : 0;
}

static bool is_lost(void)
{
	return kith_rng_below(&w.rng, 100) < w.loss_percent;
}

static bool enters_dead_flow(enum kith_port port)
{
	if (port != KITH_PORT_GOSSIP || w.now >= w.dead_until)
		return false;
	w.dead_until = w.now + NAT_TIMEOUT_S * KITH_SECOND;
	return true;
}

static void carry(void *ctx, enum kith_port port, const struct kith_port_ping *ping)
{
	struct ack *ack = &w.acks[w.pings++ % ACKS_MAX];

	w.spare_pings += port == KITH_PORT_SPARE;
	if (w.has_firewall || enters_dead_flow(port) || is_lost() || is_lost())
		return;
	*ack = (struct ack){.at = w.now + w.rtt_us, .receipt.acked = port};
	memcpy(&ack->receipt.sender, ping->data, sizeof ack->receipt.sender);
}

static enum kith_port port_of(uint32_t i)
{
	const struct kith_member m = member(i);

	return kith_port_choice_of(w.choice, &m.addrs[0]);
}

/* Lets a second pass, in which the node probes the box. */
static void step(void)
{
	w.now += KITH_SECOND;
	for (struct ack *a = w.acks; a < w.acks + ACKS_MAX; a++)
		if (a->at != 0 && a->at <= w.now) {
			kith_port_choice_on_receipt(w.choice, &a->receipt);
			a->at = 0;
		}
	(void)enters_dead_flow(port_of(BOX));
	w.stats.rounds_stream += w.has_only_tcp;
	w.stats.rounds_relayed += w.relayed_count > 0;
	kith_port_choice_tick(w.choice, w.now);
}

/* Returns the seconds until the box gets this port, or -1. */
static int await_port(enum kith_port port, int limit_s)
{
	for (int s = 0; s < limit_s; s++, step())
		if (port_of(BOX) == port)
			return s;
	return -1;
}

static int begin(void **state)
{
	w = (struct world){.mesh = KITH_MESH_FULL, .status = KITH_STATUS_ALIVE};
	w.rtt_us = w.known_rtt_us = KITH_MS;
	kith_rng_init_u64(&w.rng, 1);
	w.choice = kith_port_choice_new(NULL, carry, NULL);
	return w.choice != NULL ? 0 : -1;
}

static int end(void **state)
{
	kith_port_choice_free(&w.choice);
	return 0;
}

static void kill_flow(void)
{
	w.dead_until = KITH_NEVER;
	w.has_only_tcp = true;
}

static void leave_dead_flow(void)
{
	kill_flow();
	assert_in_range(await_port(KITH_PORT_SPARE, 60), 4, 6);
	w.has_only_tcp = false;
}

static void a_healthy_mesh_costs_nothing(void **state)
{
	assert_int_equal(await_port(KITH_PORT_SPARE, HOUR_S), -1);
	assert_int_equal(w.pings + w.walks, 0);
}

static void a_dead_flow_is_left_until_it_has_expired(void **state)
{
	unsigned pings;

	leave_dead_flow();
	assert_int_equal(port_of(BOX + 1), KITH_PORT_GOSSIP);
	assert_in_range(await_port(KITH_PORT_GOSSIP, HOUR_S), NAT_TIMEOUT_S, 3 * NAT_TIMEOUT_S);
	pings = w.pings;
	assert_int_equal(await_port(KITH_PORT_SPARE, HOUR_S), -1);
	assert_int_equal(w.pings, pings);
}

static void relays_do_not_hide_a_dead_flow(void **state)
{
	w.dead_until = KITH_NEVER;
	w.relayed_count = 1;
	assert_in_range(await_port(KITH_PORT_SPARE, 60), 4, 6);
}

static void a_slow_and_lossy_path_recovers_too(void **state)
{
	for (uint64_t seed = 1; seed <= 200; seed++) {
		end(state);
		begin(state);
		kith_rng_init_u64(&w.rng, seed);
		w.loss_percent = 10;
		w.rtt_us = 2 * KITH_SECOND;
		w.known_rtt_us = seed % 2 == 0 ? w.rtt_us : -1;
		kill_flow();
		assert_in_range(await_port(KITH_PORT_SPARE, 60), 4, 35);
	}
}

/* The box always seems to need a relay, and restarts each minute, so the tests stay frequent. */
static void loss_and_delay_seldom_move_a_working_flow(void **state)
{
	enum { DAY_S = 24 * HOUR_S };
	unsigned moved_s = 0;

	w.loss_percent = 10;
	w.rtt_us = w.known_rtt_us = 2 * KITH_SECOND;
	w.relayed_count = 1;
	for (int s = 0; s < DAY_S; s++, step()) {
		w.epoch += s % 60 == 0;
		moved_s += port_of(BOX) == KITH_PORT_SPARE;
	}
	assert_in_range(moved_s, 0, DAY_S / 500);
	assert_in_range(w.spare_pings, 1, w.pings / 4);
}

static void a_firewall_costs_few_pings_until_the_member_restarts(void **state)
{
	w.has_only_tcp = w.has_firewall = true;
	assert_int_equal(await_port(KITH_PORT_SPARE, HOUR_S), -1);
	assert_in_range(w.pings, 1, 70);
	w.has_firewall = false;
	w.epoch++;
	leave_dead_flow();
}

static void a_spare_port_that_stops_working_is_left(void **state)
{
	leave_dead_flow();
	w.has_firewall = true;
	assert_in_range(await_port(KITH_PORT_GOSSIP, 60), 1, 15);
}

static void a_try_without_budget_is_no_evidence(void **state)
{
	leave_dead_flow();
	w.lacks_budget = true;
	assert_int_equal(await_port(KITH_PORT_GOSSIP, HOUR_S), -1);
}

static void an_outage_of_all_members_costs_eight_pings_at_a_time(void **state)
{
	w.relayed_count = MEMBERS;
	w.has_firewall = true;
	for (int s = 0; s < 100; s++) {
		w.pings = 0;
		step();
		assert_in_range(w.pings, 0, 8);
	}
	assert_true(w.spare_pings > 0);
}

static void a_failure_ends_the_choice(void **state)
{
	leave_dead_flow();
	w.status = KITH_STATUS_FAILED;
	assert_int_equal(await_port(KITH_PORT_GOSSIP, 60), 1);
}

static void a_partial_mesh_ends_the_choice(void **state)
{
	leave_dead_flow();
	w.mesh = KITH_MESH_PARTIAL;
	kill_flow();
	assert_int_equal(await_port(KITH_PORT_GOSSIP, 60), 1);
	assert_int_equal(await_port(KITH_PORT_SPARE, 60), -1);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(a_healthy_mesh_costs_nothing),
		TEST(a_dead_flow_is_left_until_it_has_expired),
		TEST(relays_do_not_hide_a_dead_flow),
		TEST(a_slow_and_lossy_path_recovers_too),
		TEST(loss_and_delay_seldom_move_a_working_flow),
		TEST(a_firewall_costs_few_pings_until_the_member_restarts),
		TEST(a_spare_port_that_stops_working_is_left),
		TEST(a_try_without_budget_is_no_evidence),
		TEST(an_outage_of_all_members_costs_eight_pings_at_a_time),
		TEST(a_failure_ends_the_choice),
		TEST(a_partial_mesh_ends_the_choice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
