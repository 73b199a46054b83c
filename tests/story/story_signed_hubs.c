/* SPDX-License-Identifier: ISC */
/* Signed hubs in a star. tests/unit/core/local/test_core_hubs.c has the rules of trust. */
#include "story/mesh.h"

#include "sim/world/hubs.h"

enum { OLD, NEW, SERVER, ANN, BOB, HOSTS };

static bool all_follow(struct cluster *c, void *entry)
{
	return cluster_are_hubs_followed(c, *(const uint32_t *)entry);
}

static bool lacks_hub(struct cluster *c, void *unused)
{
	(void)unused;
	return kith_node_lacks_hub(cluster_node(c, ANN));
}

static struct cluster *signed_star(void)
{
	struct cluster *c = mesh_new(1, ANN - 1, HOSTS - ANN);

	cluster_sign_hubs(c, 1u << OLD);
	return mesh_settle(c);
}

static void publish(struct cluster *c, uint64_t hubs, uint32_t entry)
{
	cluster_sign_hubs(c, hubs);
	assert_int_equal(cluster_publish_hubs(c, entry), 0);
}

static void also_advertise(struct cluster *c, uint32_t i, struct kith_addr addr)
{
	const struct kith_addr addrs[] = {cluster_addr(c, i), addr};

	assert_int_equal(kith_node_advertise(cluster_node(c, i), cluster_clock(c, i), addrs, 2), 0);
	process_tick(&c->nodes[i]);
}

static void a_list_that_enters_at_a_laptop_replaces_the_hub(void **state)
{
	struct cluster *c = signed_star();

	(void)state;
	for (uint32_t i = NEW; i < HOSTS; i++)
		cluster_forbid(c, CLUSTER_ANY, i, KITH_STATUS_FAILED);
	publish(c, 1u << NEW, BOB);
	cluster_wait(c, 5 * S, all_follow, &(uint32_t){BOB}, "all follow");
	cluster_power_off(c, OLD);
	cluster_wait_status_everywhere(c, OLD, KITH_STATUS_FAILED, 30 * S);
	cluster_run(c, 60 * S);
	assert_int_equal(c->nodes[ANN].seed_hosts, 1u << NEW);
	assert_false(lacks_hub(c, NULL));
	cluster_free(&c);
}

static void a_laptop_that_cannot_reach_the_new_hub_does_not_fail(void **state)
{
	struct cluster *c = signed_star();

	(void)state;
	cluster_cut(c, ANN, NEW);
	cluster_run(c, 90 * S);
	cluster_forbid(c, CLUSTER_ANY, ANN, KITH_STATUS_FAILED);
	publish(c, 1u << NEW, NEW);
	cluster_run(c, 120 * S);
	assert_int_equal(kith_node_hubs_of(cluster_node(c, NEW), &c->nodes[ANN].mid),
			 KITH_HUBS_PENDING);
	assert_false(lacks_hub(c, NULL));
	cluster_heal(c);
	cluster_wait(c, 60 * S, all_follow, &(uint32_t){NEW}, "all follow");
	cluster_free(&c);
}

/* The operator lists an address of the old hub that does not lead there, such as its private one. */
static void a_hub_is_proven_at_each_address_anew(void **state)
{
	struct cluster *c = signed_star();

	(void)state;
	cluster_power_off(c, NEW);
	also_advertise(c, OLD, cluster_addr(c, NEW));
	publish(c, 1u << NEW, SERVER);
	cluster_run(c, 60 * S);
	assert_int_equal(c->nodes[ANN].seed_hosts, 1u << OLD | 1u << NEW);
	assert_false(lacks_hub(c, NULL));
	cluster_free(&c);
}

static void an_advertised_address_makes_no_hub(void **state)
{
	struct cluster *c = signed_star();

	(void)state;
	also_advertise(c, SERVER, cluster_addr(c, OLD));
	cluster_run(c, 20 * S);
	assert_false(kith_mesh_is_hub(cluster_node(c, ANN), mesh_peer(c, ANN, SERVER)));
	cluster_power_off(c, OLD);
	cluster_wait(c, 30 * S, lacks_hub, NULL, "the laptop reports that it has no hub");
	cluster_free(&c);
}

/* The new hub knows no member, so the members have to call it. */
static void an_advertised_address_hides_no_hub(void **state)
{
	struct cluster *c = mesh_new(1, ANN - 1, HOSTS - ANN);

	(void)state;
	for (uint32_t i = 0; i < HOSTS; i++)
		if (i != NEW)
			mesh_start(c, i);
	cluster_run(c, 20 * S);
	also_advertise(c, SERVER, cluster_addr(c, NEW));
	cluster_run(c, 5 * S);
	publish(c, 1u << NEW, OLD);
	cluster_run(c, 60 * S);
	mesh_start(c, NEW);
	mesh_wait_reach(c, ANN, NEW, KITH_REACH_DIRECT, 15 * S);
	cluster_free(&c);
}

/* Its NAT changes the source port, so only a stream proves the new hub. The first dials fail, and
 * only eight members of a cluster take part in each sweep of the seeds. */
static void a_member_that_may_be_a_hub_is_dialled_until_it_answers(void **state)
{
	struct cluster *c = mesh_new(1, 30, 0);

	(void)state;
	mesh_place(c, NEW, NEW);
	c->net.hosts[NEW].is_forwarded = true;
	cluster_sign_hubs(c, 1u << OLD);
	mesh_settle(c);
	for (uint32_t i = SERVER; i < c->count; i++)
		cluster_stall(c, i, NEW);
	publish(c, 1u << OLD | 1u << NEW, OLD);
	cluster_run(c, 60 * S);
	assert_false(kith_mesh_is_hub(cluster_node(c, SERVER), mesh_peer(c, SERVER, NEW)));
	cluster_heal(c);
	cluster_run(c, 15 * S);
	for (uint32_t i = SERVER; i < c->count; i++)
		assert_true(kith_mesh_is_hub(cluster_node(c, i), mesh_peer(c, i, NEW)));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_list_that_enters_at_a_laptop_replaces_the_hub),
		cmocka_unit_test(a_laptop_that_cannot_reach_the_new_hub_does_not_fail),
		cmocka_unit_test(a_hub_is_proven_at_each_address_anew),
		cmocka_unit_test(an_advertised_address_makes_no_hub),
		cmocka_unit_test(an_advertised_address_hides_no_hub),
		cmocka_unit_test(a_member_that_may_be_a_hub_is_dialled_until_it_answers),
	};

	return story_run(tests);
}
