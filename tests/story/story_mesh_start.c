/* SPDX-License-Identifier: ISC */
/* What the members of a partial mesh take from their snapshots, and when they start alone. */
#include "story/mesh.h"

enum { HUB, OTHER_HUB, SHOP, TILL };

static bool is_ready(struct cluster *c, void *host)
{
	return c->nodes[*(uint32_t *)host].unready == NULL;
}

static bool becomes_ready(struct cluster *c, uint32_t host, kith_us within_us)
{
	return cluster_try_wait(c, within_us, is_ready, &host);
}

static void advertise(struct cluster *c, uint32_t i, struct kith_addr addr)
{
	assert_int_equal(kith_node_advertise(cluster_node(c, i), cluster_clock(c, i), &addr, 1), 0);
	process_tick(&c->nodes[i]);
}

/* All hosts have had no power for ten hours. */
static struct cluster *after_a_blackout(bool has_snapshots)
{
	struct cluster *c = mesh_new(2, 0, 1);

	c->opts.readiness = true;
	c->nodes[HUB].ready_inputs = KITH_READY_FIRST;
	mesh_settle(c);
	c->nodes[HUB].ready_inputs = 0;
	for (uint32_t i = 0; i < c->count; i++) {
		if (has_snapshots)
			cluster_keep(c, i);
		cluster_power_off(c, i);
	}
	cluster_run(c, 36000 * S);
	return c;
}

static void a_branch_with_a_snapshot_starts_without_its_line(void **state)
{
	(void)state;
	for (int has_snapshot = 0; has_snapshot <= 1; has_snapshot++) {
		struct cluster *c = after_a_blackout(has_snapshot);

		mesh_start(c, SHOP);
		assert_false(becomes_ready(c, SHOP, 44 * S));
		assert_int_equal(becomes_ready(c, SHOP, 4 * S), has_snapshot);
		cluster_free(&c);
	}
}

static void a_host_without_an_address_does_not_start_alone(void **state)
{
	struct cluster *c = after_a_blackout(true);

	(void)state;
	mesh_start(c, SHOP);
	advertise(c, SHOP, (struct kith_addr){.family = 4, .port = 5484, .ip = {127, 0, 0, 1}});
	assert_false(becomes_ready(c, SHOP, 60 * S));
	assert_false(kith_node_may_name_own(cluster_node(c, SHOP)));
	advertise(c, SHOP, cluster_addr(c, SHOP));
	assert_false(becomes_ready(c, SHOP, 44 * S));
	assert_true(becomes_ready(c, SHOP, 4 * S));
	cluster_free(&c);
}

/* A cold start waits for no seed that has failed meanwhile, so the shop has one that is no member. */
static void a_branch_that_started_alone_makes_no_hub_ready(void **state)
{
	struct cluster *c = after_a_blackout(true);
	const struct kith_addr seeds[] = {cluster_addr(c, HUB),
					  cluster_addr(c, OTHER_HUB),
					  {.family = 4, .port = 5484, .ip = {192, 0, 2, 1}}};

	(void)state;
	cluster_restart(c, SHOP);
	assert_int_equal(
		kith_node_set_seeds(cluster_node(c, SHOP), cluster_clock(c, SHOP), seeds, 3), 0);
	process_tick(&c->nodes[SHOP]);
	assert_true(becomes_ready(c, SHOP, 48 * S));
	mesh_start(c, HUB);
	assert_false(becomes_ready(c, HUB, 20 * S));
	assert_int_equal(mesh_reach(c, SHOP, HUB), KITH_REACH_DIRECT);
	assert_null(c->nodes[SHOP].unready);
	mesh_start(c, OTHER_HUB);
	assert_true(becomes_ready(c, HUB, 10 * S));
	cluster_free(&c);
}

/* The seed address is on a tunnel that comes late, also after a further restart. */
static void a_hub_without_its_seed_address_does_not_start_alone(void **state)
{
	const struct kith_addr other = {.family = 4, .port = 5484, .ip = {192, 0, 2, 1}};
	struct cluster *c = after_a_blackout(true);

	(void)state;
	for (int start = 0; start < 2; start++) {
		mesh_start(c, HUB);
		cluster_cut_off(c, HUB);
		advertise(c, HUB, other);
		assert_false(becomes_ready(c, HUB, 60 * S));
		cluster_keep(c, HUB);
		cluster_crash(c, HUB);
	}
	cluster_free(&c);
}

/* Only a sync as an ordinary member ends the role. */
static void a_hub_that_has_lost_its_seed_address_keeps_its_role(void **state)
{
	struct cluster *c = mesh_running(2, 0, 1);
	const struct kith_addr other_hub = cluster_addr(c, OTHER_HUB);
	struct kith_node *n = cluster_node(c, HUB);

	(void)state;
	cluster_cut_off(c, HUB);
	assert_int_equal(kith_node_set_seeds(n, cluster_clock(c, HUB), &other_hub, 1), 0);
	cluster_run(c, 60 * S);
	assert_false(kith_node_is_hub(n, NULL));
	assert_true(kith_mesh_self_was_hub(n));
	cluster_reconnect(c, HUB);
	cluster_run(c, 30 * S);
	cluster_join(c, HUB, OTHER_HUB); /* the views agree, so a sync would come only by chance */
	cluster_run(c, S);
	assert_false(kith_mesh_self_was_hub(n));
	cluster_free(&c);
}

/* A node without any seed counts as a hub, as does a branch until its names resolve. */
static void a_branch_that_lacked_its_seeds_was_no_hub(void **state)
{
	struct cluster *c = mesh_running(2, 0, 1);
	struct kith_node *n = cluster_node(c, SHOP);

	(void)state;
	assert_int_equal(kith_node_set_seeds(n, cluster_clock(c, SHOP), NULL, 0), 0);
	cluster_run(c, 2 * S);
	assert_true(kith_node_is_hub(n, NULL));
	cluster_cut_off(c, SHOP);
	cluster_set_seeds(c, SHOP);
	cluster_run(c, 2 * S);
	assert_false(kith_mesh_self_was_hub(n));
	cluster_free(&c);
}

static bool has_reached(struct cluster *c, uint32_t from, uint32_t to)
{
	return kith_node_has_reached(cluster_node(c, from), &c->nodes[to].mid);
}

/* The snapshot has both laptops before the till enters the shop. */
static void a_restart_keeps_which_members_were_reached(void **state)
{
	struct cluster *c = mesh_running(2, 0, 3);
	const uint32_t distant = TILL + 1;

	(void)state;
	cluster_keep(c, SHOP);
	assert_false(has_reached(c, SHOP, TILL));
	mesh_place(c, TILL, SHOP);
	mesh_wait_reach(c, SHOP, TILL, KITH_REACH_DIRECT, 20 * S);
	cluster_keep(c, SHOP);
	cluster_power_off(c, TILL);
	cluster_crash(c, SHOP);
	mesh_start(c, SHOP);
	cluster_wait_status(c, SHOP, TILL, KITH_STATUS_FAILED, 60 * S);
	assert_true(has_reached(c, SHOP, TILL));
	assert_false(has_reached(c, SHOP, distant));
	cluster_free(&c);
}

/* --- overlapping restarts -------------------------------------------------------------------- */

static void announce_and_stop(struct cluster *c, uint32_t i)
{
	assert_int_equal(kith_node_restart(cluster_node(c, i), cluster_clock(c, i), 60), 0);
	process_tick(&c->nodes[i]);
	cluster_run(c, AT_ONCE);
	cluster_keep(c, i);
	cluster_crash(c, i);
}

static bool lacks_path(struct cluster *c, void *arg)
{
	return !mesh_has_reach(c, arg);
}

static void restart_beside(struct cluster *c, uint32_t host, uint32_t server, bool is_server_first)
{
	announce_and_stop(c, is_server_first ? server : host);
	announce_and_stop(c, is_server_first ? host : server);
	mesh_start(c, host);
	cluster_wait_status(c, host, server, KITH_STATUS_RESTARTING, S);
}

static void a_restart_keeps_the_path_to_a_restarting_member(void **state)
{
	struct mesh_path path = {SHOP, TILL, KITH_REACH_DIRECT};

	(void)state;
	for (int is_server_first = 0; is_server_first <= 1; is_server_first++) {
		struct cluster *c = mesh_running(2, 2, 0);

		restart_beside(c, SHOP, TILL, is_server_first);
		assert_true(cluster_try_wait(c, S, mesh_has_reach, &path));
		assert_false(cluster_try_wait(c, 20 * S, lacks_path, &path));
		mesh_start(c, TILL);
		assert_false(cluster_try_wait(c, 20 * S, lacks_path, &path));
		cluster_free(&c);
	}
}

/* The laptop was in the shop when the first snapshot was written. */
static void a_restart_opens_no_path_that_was_closed(void **state)
{
	struct cluster *c = mesh_new(2, 0, 2);
	struct mesh_path path = {SHOP, TILL, KITH_REACH_DIRECT};

	(void)state;
	mesh_place(c, TILL, SHOP);
	mesh_settle(c);
	assert_true(mesh_has_reach(c, &path));
	cluster_keep(c, SHOP);
	mesh_place(c, TILL, TILL);
	cluster_wait(c, 60 * S, lacks_path, &path, "the path closes");
	restart_beside(c, SHOP, TILL, false);
	assert_false(cluster_try_wait(c, 20 * S, mesh_has_reach, &path));
	assert_true(has_reached(c, SHOP, TILL));
	cluster_free(&c);
}

static void a_path_that_closes_after_a_restart_stays_closed(void **state)
{
	struct cluster *c = mesh_new(2, 0, 2);
	struct mesh_path path = {SHOP, TILL, KITH_REACH_DIRECT};

	(void)state;
	mesh_place(c, TILL, SHOP);
	mesh_settle(c);
	announce_and_stop(c, SHOP);
	mesh_start(c, SHOP);
	mesh_wait_reach(c, SHOP, TILL, KITH_REACH_DIRECT, 5 * S);
	mesh_place(c, TILL, TILL);
	cluster_wait(c, 60 * S, lacks_path, &path, "the path closes");
	restart_beside(c, SHOP, TILL, false);
	assert_false(cluster_try_wait(c, 20 * S, mesh_has_reach, &path));
	cluster_free(&c);
}

static void a_restart_keeps_the_leading_address_of_a_restarting_member(void **state)
{
	struct cluster *c = mesh_running(2, 2, 0);
	const struct kith_addr addrs[] = {{.family = 4, .port = 5484, .ip = {192, 0, 2, 1}},
					  cluster_addr(c, TILL)};

	(void)state;
	cluster_keep(c, SHOP);
	assert_int_equal(
		kith_node_advertise(cluster_node(c, TILL), cluster_clock(c, TILL), addrs, 2), 0);
	process_tick(&c->nodes[TILL]);
	cluster_run(c, AT_ONCE);
	cluster_keep(c, SHOP);
	cluster_run(c, 20 * S);
	restart_beside(c, SHOP, TILL, false);
	mesh_wait_reach(c, SHOP, TILL, KITH_REACH_DIRECT, S);
	assert_int_equal(kith_node_unanswered(cluster_node(c, SHOP), &c->nodes[TILL].mid), 1);
	cluster_free(&c);
}

static void a_restarting_member_has_no_path_at_a_new_address(void **state)
{
	struct cluster *c = mesh_running(2, 2, 0);
	struct mesh_path path = {SHOP, TILL, KITH_REACH_DIRECT};
	const struct kith_addr addrs[] = {{.family = 4, .port = 5484, .ip = {192, 0, 2, 1}},
					  cluster_addr(c, TILL)};

	(void)state;
	announce_and_stop(c, SHOP);
	assert_int_equal(
		kith_node_advertise(cluster_node(c, TILL), cluster_clock(c, TILL), addrs, 2), 0);
	process_tick(&c->nodes[TILL]);
	announce_and_stop(c, TILL);
	mesh_start(c, SHOP);
	assert_false(cluster_try_wait(c, 20 * S, mesh_has_reach, &path));
	cluster_free(&c);
}

/* Each first greeting is an introduction of 1,200 bytes, and ten of those make a batch. */
static void a_newcomer_spreads_its_greetings(void **state)
{
	struct cluster *c = mesh_new(1, 40, 1);
	const uint32_t laptop = c->count - 1;
	uint64_t most = 0;

	(void)state;
	for (uint32_t i = 0; i < laptop; i++)
		mesh_start(c, i);
	cluster_run(c, 10 * S);
	mesh_start(c, laptop);
	for (int step = 0; step < 40; step++) {
		const uint64_t before = c->net.hosts[laptop].udp_bytes_sent;

		cluster_run(c, 50 * MS);
		if (c->net.hosts[laptop].udp_bytes_sent - before > most)
			most = c->net.hosts[laptop].udp_bytes_sent - before;
	}
	assert_in_range(most, 10 * KITH_DATAGRAM_MAX, 15 * KITH_DATAGRAM_MAX);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_branch_with_a_snapshot_starts_without_its_line),
		cmocka_unit_test(a_host_without_an_address_does_not_start_alone),
		cmocka_unit_test(a_branch_that_started_alone_makes_no_hub_ready),
		cmocka_unit_test(a_hub_without_its_seed_address_does_not_start_alone),
		cmocka_unit_test(a_hub_that_has_lost_its_seed_address_keeps_its_role),
		cmocka_unit_test(a_branch_that_lacked_its_seeds_was_no_hub),
		cmocka_unit_test(a_restart_keeps_which_members_were_reached),
		cmocka_unit_test(a_restart_keeps_the_path_to_a_restarting_member),
		cmocka_unit_test(a_restart_opens_no_path_that_was_closed),
		cmocka_unit_test(a_path_that_closes_after_a_restart_stays_closed),
		cmocka_unit_test(a_restart_keeps_the_leading_address_of_a_restarting_member),
		cmocka_unit_test(a_restarting_member_has_no_path_at_a_new_address),
		cmocka_unit_test(a_newcomer_spreads_its_greetings),
	};

	return story_run(tests);
}
