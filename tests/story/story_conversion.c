/* SPDX-License-Identifier: ISC */
/* Signed hubs convert a running full mesh. tests/scenario/convert_*.scn have the slow networks. */
#include "story/mesh.h"

#include "sim/world/authorities.h"
#include "sim/world/hubs.h"
#include "sim/world/offers.h"
#include "sim/world/rotation.h"

enum { HUB, SERVER, OTHER, ANN, HOSTS };

static struct cluster *full_mesh(uint32_t hosts)
{
	struct cluster *c = mesh_new(1, hosts - 1, 0);

	c->opts.is_mesh_partial = false;
	c->opts.count_heap = true;
	return c;
}

static bool all_follow(struct cluster *c, void *unused)
{
	(void)unused;
	return cluster_are_hubs_followed(c, HUB);
}

static void convert_at(struct cluster *c, uint32_t entry)
{
	cluster_sign_conversion(c, 1u << HUB);
	assert_int_equal(cluster_publish_hubs(c, entry), 0);
}

static bool is_partial(struct cluster *c, uint32_t i)
{
	return kith_node_mesh(cluster_node(c, i)) == KITH_MESH_PARTIAL;
}

static void mark_behind_nat(struct cluster *c, uint32_t i)
{
	process_tick(&c->nodes[i]);
	cluster_node(c, i)->own->body.profile |= KITH_MEMBER_BEHIND_NAT;
	kith_own_sign(cluster_node(c, i), KITH_OWN_ADDRESS);
	process_tick(&c->nodes[i]);
	cluster_run(c, AT_ONCE);
}

static void a_conversion_loses_no_answer_and_greets_only_the_hubs(void **state)
{
	enum { MANY = 30 };
	struct cluster *c = mesh_settle(full_mesh(MANY));

	(void)state;
	assert_null(cluster_node(c, SERVER)->mesh->links);
	for (uint32_t i = 0; i < MANY; i++)
		assert_int_equal(cluster_offer(c, i, "web", 80, 0), 0);
	cluster_run(c, 10 * S);
	for (uint32_t i = 0; i < MANY; i++) {
		cluster_steady(c, CLUSTER_ANY, i, "web");
		cluster_forbid(c, CLUSTER_ANY, i, KITH_STATUS_SUSPECT);
	}
	convert_at(c, SERVER);
	for (uint32_t i = OTHER; i < MANY; i++) {
		assert_int_equal(mesh_reach(c, SERVER, i), KITH_REACH_DIRECT);
		assert_int_equal(
			kith_mesh_greeting_at(cluster_node(c, SERVER), mesh_peer(c, SERVER, i)),
			KITH_NEVER);
	}
	cluster_wait(c, 10 * S, all_follow, NULL, "all follow");
	cluster_run(c, 60 * S);
	assert_true(kith_node_is_hub(cluster_node(c, HUB), NULL));
	cluster_free(&c);
}

static void a_hub_is_proven_at_once(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));
	const struct kith_addr seed = cluster_addr(c, HUB);

	(void)state;
	convert_at(c, SERVER);
	assert_true(kith_mesh_greeting_at(cluster_node(c, SERVER), mesh_peer(c, SERVER, HUB)) !=
		    KITH_NEVER);
	cluster_run(c, AT_ONCE);
	assert_true(kith_node_hub_at(cluster_node(c, SERVER), &seed, NULL));
	cluster_free(&c);
}

static void a_member_behind_nat_must_answer_a_greeting(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	mark_behind_nat(c, ANN);
	convert_at(c, SERVER);
	assert_int_equal(mesh_reach(c, SERVER, ANN), KITH_REACH_PENDING);
	assert_int_equal(mesh_reach(c, SERVER, OTHER), KITH_REACH_DIRECT);
	mesh_wait_reach(c, SERVER, ANN, KITH_REACH_DIRECT, AT_ONCE);
	cluster_free(&c);
}

static void a_node_behind_nat_greets_every_member(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	mark_behind_nat(c, ANN);
	convert_at(c, ANN);
	assert_int_equal(mesh_reach(c, ANN, OTHER), KITH_REACH_PENDING);
	mesh_wait_reach(c, ANN, OTHER, KITH_REACH_DIRECT, AT_ONCE);
	cluster_free(&c);
}

static bool is_relay_only(struct cluster *c, void *unused)
{
	(void)unused;
	return kith_silence_is_relay_only(mesh_peer(c, SERVER, OTHER));
}

static void a_member_that_only_relays_reach_is_not_reachable(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	assert_int_equal(cluster_offer(c, OTHER, "web", 80, 0), 0);
	cluster_cut(c, SERVER, OTHER);
	cluster_wait(c, 60 * S, is_relay_only, NULL, "only relays reach it");
	cluster_forbid(c, CLUSTER_ANY, OTHER, KITH_STATUS_FAILED);
	convert_at(c, SERVER);
	assert_int_equal(mesh_reach(c, SERVER, OTHER), KITH_REACH_PENDING);
	mesh_wait_reach(c, SERVER, OTHER, KITH_REACH_RELAYED, 10 * S);
	cluster_run(c, 60 * S);
	cluster_free(&c);
}

/* Nothing marks this host, as with a written network.advertise. */
static void a_conversion_cures_a_host_behind_nat(void **state)
{
	struct cluster *c = full_mesh(HOSTS);

	(void)state;
	mesh_place(c, ANN, ANN);
	for (uint32_t i = 0; i < HOSTS; i++)
		mesh_start(c, i);
	cluster_wait_status_everywhere(c, ANN, KITH_STATUS_FAILED, 120 * S);
	convert_at(c, SERVER);
	cluster_wait_all_see_all(c, 30 * S);
	cluster_wait(c, 10 * S, all_follow, NULL, "all follow");
	cluster_forbid(c, CLUSTER_ANY, ANN, KITH_STATUS_FAILED);
	mesh_wait_reach(c, HUB, ANN, KITH_REACH_INBOUND, 10 * S);
	cluster_run(c, 5 * S);
	assert_int_not_equal(mesh_reach(c, OTHER, ANN), KITH_REACH_DIRECT);
	cluster_run(c, 120 * S);
	cluster_free(&c);
}

static void a_host_that_was_off_converts_when_it_returns(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	cluster_keep(c, OTHER);
	cluster_power_off(c, OTHER);
	cluster_wait_status_everywhere(c, OTHER, KITH_STATUS_FAILED, 30 * S);
	convert_at(c, SERVER);
	assert_true(kith_node_has_reached(cluster_node(c, SERVER), &c->nodes[OTHER].mid));
	cluster_run(c, 60 * S);
	mesh_start(c, OTHER);
	assert_false(is_partial(c, OTHER));
	cluster_wait_all_see_all(c, 10 * S);
	cluster_wait(c, 10 * S, all_follow, NULL, "all follow");
	assert_true(is_partial(c, OTHER));
	cluster_free(&c);
}

static void a_node_converts_only_with_the_leave_of_its_host(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	cluster_sign_conversion(c, 1u << HUB);
	kith_node_allow_conversion(cluster_node(c, OTHER), false);
	assert_false(kith_node_may_convert(cluster_node(c, OTHER)));
	assert_int_equal(cluster_publish_hubs(c, OTHER), KITH_ESTATE);
	assert_int_equal(cluster_publish_hubs(c, SERVER), 0);
	for (uint32_t i = 0; i < HOSTS; i++)
		cluster_forbid(c, CLUSTER_ANY, i, KITH_STATUS_SUSPECT);
	cluster_run(c, 120 * S);
	assert_true(is_partial(c, ANN) && !is_partial(c, OTHER));
	kith_node_allow_conversion(cluster_node(c, OTHER), true);
	cluster_wait(c, 10 * S, all_follow, NULL, "all follow");
	assert_false(kith_node_may_convert(cluster_node(c, OTHER)));
	cluster_free(&c);
}

static void a_conversion_without_memory_is_repeated(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	cluster_sign_conversion(c, 1u << HUB);
	alloc_fail_next(&c->nodes[SERVER].heap, 1, false);
	assert_int_equal(cluster_publish_hubs(c, SERVER), KITH_ENOMEM);
	assert_false(is_partial(c, SERVER));
	assert_int_equal(kith_node_hubs(cluster_node(c, SERVER)).len, 0);
	assert_int_equal(cluster_publish_hubs(c, OTHER), 0);
	cluster_run(c, AT_ONCE);
	alloc_fail_next(&c->nodes[SERVER].heap, 1, true);
	cluster_run(c, 2 * S);
	alloc_fail_next(&c->nodes[SERVER].heap, 0, false);
	cluster_wait(c, 20 * S, all_follow, NULL, "all follow");
	assert_true(is_partial(c, SERVER));
	cluster_free(&c);
}

static void the_snapshot_gets_the_paths_of_a_conversion(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	cluster_keep(c, SERVER);
	convert_at(c, SERVER);
	cluster_run(c, S / 2);
	cluster_keep(c, SERVER);
	cluster_crash(c, SERVER);
	cluster_restart(c, SERVER);
	assert_true(is_partial(c, SERVER));
	assert_true(kith_node_has_reached(cluster_node(c, SERVER), &c->nodes[OTHER].mid));
	cluster_free(&c);
}

static void a_member_that_was_suspected_must_answer_a_greeting(void **state)
{
	struct cluster *c = full_mesh(HOSTS);

	(void)state;
	mesh_place(c, ANN, ANN);
	for (uint32_t i = 0; i < HOSTS; i++)
		mesh_start(c, i);
	cluster_wait_status(c, SERVER, ANN, KITH_STATUS_SUSPECT, 120 * S);
	convert_at(c, SERVER);
	assert_int_equal(mesh_reach(c, SERVER, ANN), KITH_REACH_PENDING);
	cluster_wait_all_see_all(c, 60 * S);
	cluster_free(&c);
}

static void a_member_reported_as_failed_must_answer_a_greeting(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	cluster_keep(c, SERVER);
	cluster_power_off(c, SERVER);
	mesh_start(c, SERVER);
	cluster_run(c, ONE_WAY);
	process_tick(&c->nodes[SERVER]);
	assert_true(kith_peer_unconfirm(cluster_node(c, SERVER), mesh_peer(c, SERVER, OTHER),
					cluster_clock(c, SERVER)));
	convert_at(c, SERVER);
	assert_int_equal(mesh_reach(c, SERVER, OTHER), KITH_REACH_PENDING);
	mesh_wait_reach(c, SERVER, OTHER, KITH_REACH_DIRECT, S);
	cluster_free(&c);
}

/* As after a return to a full mesh. */
static void the_list_of_a_dead_member_converts_nobody(void **state)
{
	struct cluster *c = mesh_settle(full_mesh(HOSTS));

	(void)state;
	cluster_sign_conversion(c, 1u << HUB);
	for (uint32_t i = 0; i < HOSTS; i++)
		kith_node_allow_conversion(cluster_node(c, i), i == OTHER);
	assert_int_equal(cluster_publish_hubs(c, OTHER), 0);
	cluster_run(c, 5 * S);
	cluster_power_off(c, OTHER);
	cluster_wait_status_everywhere(c, OTHER, KITH_STATUS_FAILED, 30 * S);
	kith_node_allow_conversion(cluster_node(c, SERVER), true);
	cluster_run(c, 10 * S);
	assert_false(is_partial(c, SERVER));
	mesh_start(c, OTHER);
	cluster_wait_all_see_all(c, 10 * S);
	cluster_run(c, 5 * S);
	assert_true(is_partial(c, SERVER));
	cluster_free(&c);
}

/* --- zones --- */

enum { ZONE = 12, FAR_HUB = ZONE, FAR_SERVER, LAST = 2 * ZONE - 1 };

/* No process runs yet. Each of the two zones has a hub. */
static struct cluster *converted_zones(void)
{
	const uint64_t hubs = 1u << HUB | 1u << FAR_HUB;
	struct cluster *c = full_mesh(2 * ZONE);

	for (uint32_t i = 0; i < c->count; i++) {
		cluster_zone(c, i, i < ZONE ? "a" : "b");
		c->nodes[i].seed_hosts = hubs;
	}
	cluster_sign_conversion(c, hubs);
	return c;
}

static void one_laptop_leaves_its_zone_a_group(void **state)
{
	struct cluster *c = converted_zones();

	(void)state;
	mesh_place(c, LAST, LAST);
	mesh_settle(c);
	assert_int_not_equal(mesh_reach(c, FAR_SERVER, LAST), KITH_REACH_DIRECT);
	assert_true(kith_mesh_has_groups(cluster_node(c, FAR_SERVER)));
	cluster_free(&c);
}

static uint32_t count_served(struct cluster *c, uint32_t hub, uint32_t from, uint32_t to)
{
	uint32_t count = 0;

	for (uint32_t i = from; i <= to; i++)
		count += kith_mesh_serves(cluster_node(c, hub), mesh_peer(c, hub, i));
	return count;
}

static void a_hub_pushes_no_news_to_the_servers_of_a_far_group(void **state)
{
	struct cluster *c = mesh_settle(converted_zones());

	(void)state;
	assert_int_equal(count_served(c, HUB, FAR_SERVER, LAST), 0);
	assert_int_equal(count_served(c, HUB, FAR_HUB, FAR_HUB), 1);
	cluster_free(&c);
}

static bool are_branches_served(struct cluster *c, void *unused)
{
	(void)unused;
	return count_served(c, HUB, FAR_SERVER, LAST) +
		       count_served(c, FAR_HUB, FAR_SERVER, LAST) ==
	       ZONE - 1;
}

/* These hosts reach only the hubs, which can dial them. A further probe of a hub hides the rhythm of
 * a branch for a few periods. */
static void a_hub_pushes_news_to_the_branches_of_a_far_group(void **state)
{
	struct cluster *c = converted_zones();

	(void)state;
	for (uint32_t i = SERVER; i <= LAST; i++)
		if (i != FAR_HUB)
			topology_place(&c->net, i, i < ZONE ? SERVER : i, 0);
	mesh_settle(c);
	assert_int_equal(mesh_reach(c, HUB, LAST), KITH_REACH_DIRECT);
	cluster_wait(c, 10 * S, are_branches_served, NULL, "one hub serves each branch");
	cluster_free(&c);
}

static void a_hub_pushes_news_to_the_metered_branches_of_a_far_group(void **state)
{
	struct cluster *c = converted_zones();

	(void)state;
	for (uint32_t i = SERVER; i <= LAST; i++)
		if (i != FAR_HUB) {
			topology_place(&c->net, i, i < ZONE ? SERVER : i, 0);
			cluster_meter(c, i, true);
		}
	mesh_settle(c);
	cluster_run(c, 20 * S);
	assert_true(are_branches_served(c, NULL));
	cluster_free(&c);
}

static void the_news_of_a_hub_reaches_its_whole_group_at_once(void **state)
{
	struct cluster *c = mesh_settle(converted_zones());

	(void)state;
	assert_int_equal(cluster_offer(c, HUB, "web", 80, 0), 0);
	cluster_run(c, 4 * ONE_WAY);
	for (uint32_t i = 0; i < ZONE; i++)
		assert_int_equal(cluster_offered(c, i, HUB, "web"), 80);
	cluster_free(&c);
}

static bool have_all_keys(struct cluster *c, void *unused)
{
	(void)unused;
	return cluster_is_step_confirmed(c, LAST);
}

/* A stream to another zone usually ends after its handshake. */
static void an_office_brings_its_keys_to_a_hub_of_another_zone(void **state)
{
	struct cluster *c = converted_zones();

	(void)state;
	cluster_zone(c, FAR_HUB, "a");
	for (uint32_t i = FAR_SERVER; i <= LAST; i++)
		mesh_place(c, i, FAR_SERVER);
	mesh_settle(c);
	assert_int_equal(cluster_rotate(c, LAST, CLUSTER_ROOT, 0), 0);
	cluster_wait(c, 30 * S, have_all_keys, NULL, "all have the keys");
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_conversion_loses_no_answer_and_greets_only_the_hubs),
		cmocka_unit_test(a_hub_is_proven_at_once),
		cmocka_unit_test(a_member_behind_nat_must_answer_a_greeting),
		cmocka_unit_test(a_node_behind_nat_greets_every_member),
		cmocka_unit_test(a_member_that_only_relays_reach_is_not_reachable),
		cmocka_unit_test(a_conversion_cures_a_host_behind_nat),
		cmocka_unit_test(a_host_that_was_off_converts_when_it_returns),
		cmocka_unit_test(a_node_converts_only_with_the_leave_of_its_host),
		cmocka_unit_test(a_conversion_without_memory_is_repeated),
		cmocka_unit_test(the_snapshot_gets_the_paths_of_a_conversion),
		cmocka_unit_test(a_member_that_was_suspected_must_answer_a_greeting),
		cmocka_unit_test(a_member_reported_as_failed_must_answer_a_greeting),
		cmocka_unit_test(the_list_of_a_dead_member_converts_nobody),
		cmocka_unit_test(one_laptop_leaves_its_zone_a_group),
		cmocka_unit_test(a_hub_pushes_no_news_to_the_servers_of_a_far_group),
		cmocka_unit_test(a_hub_pushes_news_to_the_branches_of_a_far_group),
		cmocka_unit_test(a_hub_pushes_news_to_the_metered_branches_of_a_far_group),
		cmocka_unit_test(the_news_of_a_hub_reaches_its_whole_group_at_once),
		cmocka_unit_test(an_office_brings_its_keys_to_a_hub_of_another_zone),
	};

	return story_run(tests);
}
