/* SPDX-License-Identifier: ISC */
/* Hosts behind NAT that restart in a changed network. */
#include "story/nat.h"

static void a_host_with_a_new_inner_address_is_a_newcomer_again(void)
{
	struct cluster *c = with_two_clouds(false);

	for (uint32_t i = 0; i < c->count; i++)
		wait_addresses(c, i, OUTER);
	cluster_run(c, 90 * S);
	cluster_keep(c, 3);
	cluster_crash(c, 3);
	cluster_move(c, 3);
	mesh_start(c, 3);
	wait_addresses(c, 3, OUTER);
	cluster_free(&c);
}

static struct cluster *with_founder_outside(void)
{
	struct cluster *c = with_seeds(false, 1, 2);

	put_in_cloud(c, 0, EAST);
	c->nodes[0].seed_hosts = 0;
	start_rest(c);
	wait_addresses(c, 0, OUTER);
	cluster_run(c, 30 * S);
	cluster_keep(c, 0);
	cluster_crash(c, 0);
	return c;
}

static void a_founder_with_a_new_inner_address_finds_the_outer_one_again(void)
{
	struct cluster *c = with_founder_outside();

	cluster_move(c, 0);
	mesh_start(c, 0);
	cluster_run(c, 300 * S);
	wait_addresses(c, 0, OUTER);
	cluster_free(&c);
}

static void a_founder_that_returns_with_another_outer_address_takes_that(void)
{
	struct cluster *c = with_founder_outside();

	topology_translate(&c->net, 0, outer_of(50), EAST);
	mesh_start(c, 0);
	cluster_set_seeds(c, 1); /* the name of the seed has followed */
	cluster_run(c, 300 * S);
	wait_addresses(c, 0, OUTER);
	cluster_free(&c);
}

static void a_host_that_returns_without_nat_gives_up_its_outer_address(void)
{
	struct cluster *c = with_seeds(false, 1, 2);

	put_in_cloud(c, 1, EAST);
	start_rest(c);
	wait_addresses(c, 1, OUTER);
	cluster_run(c, 30 * S);
	topology_translate(&c->net, 1, (struct kith_addr){0}, 0);
	restart_from_snapshot(c, 1);
	cluster_run(c, 300 * S);
	wait_addresses(c, 1, INNER);
	wait_all_answers(c);
	cluster_free(&c);
}

static void a_member_cannot_plant_the_address_of_a_stopped_hub(void)
{
	struct cluster *c = with_seeds(true, 1, 3);
	const struct kith_stream liar = {.peer = c->nodes[2].mid};

	start_rest(c);
	cluster_run(c, 60 * S);
	cluster_crash(c, 0);
	restart_from_snapshot(c, 1);
	cluster_run(c, 60 * S);
	process_tick(&c->nodes[1]);
	kith_nat_on_found(cluster_node(c, 1), &liar, cluster_addr(c, 0), false);
	process_tick(&c->nodes[1]);
	keep_addresses(c, 1, 1, INNER);
	cluster_free(&c);
}

/* It reaches a seed over IPv6 meanwhile. */
static void a_gap_in_the_lease_keeps_the_outer_address(void)
{
	struct cluster *c = with_two_clouds(false);
	const struct kith_addr inner = cluster_addr(c, 3);
	const struct kith_addr six = {
		.family = 6, .ip = {0x20, 1, 0xd, 0xb8, [15] = 3}, .port = CLUSTER_PORT};
	const struct kith_stream sync = {.id = UINT64_MAX,
					 .purpose = KITH_STREAM_FOR_SEED,
					 .peer = c->nodes[0].mid,
					 .addr = outer_of(0)};

	cluster_run(c, 120 * S);
	process_tick(&c->nodes[3]);
	kith_nat_set_inner(cluster_node(c, 3), &six, 1);
	kith_nat_on_end(cluster_node(c, 3), &sync, KITH_SEED_JOINED);
	kith_nat_set_inner(cluster_node(c, 3), &inner, 1);
	assert_int_equal(advertised(c, 3), OUTER);
	cluster_free(&c);
}

static void the_only_hub_needs_no_hairpin_nat_after_a_return_to_a_full_mesh(void)
{
	struct cluster *c = with_seeds(true, 1, 2);

	put_in_cloud(c, 0, EAST);
	put_in_cloud(c, 1, WEST);
	c->net.hosts[0].has_hairpin = false;
	start_rest(c);
	cluster_run(c, 120 * S);
	for (uint32_t i = 0; i < c->count; i++) {
		cluster_keep(c, i);
		cluster_crash(c, i);
	}
	c->opts.is_mesh_partial = false;
	start_rest(c);
	cluster_run(c, 300 * S);
	assert_int_equal(advertised(c, 0), OUTER);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENE(a_host_with_a_new_inner_address_is_a_newcomer_again),
		SCENE(a_founder_with_a_new_inner_address_finds_the_outer_one_again),
		SCENE(a_founder_that_returns_with_another_outer_address_takes_that),
		SCENE(a_host_that_returns_without_nat_gives_up_its_outer_address),
		SCENE(a_member_cannot_plant_the_address_of_a_stopped_hub),
		CALM_SCENE(a_gap_in_the_lease_keeps_the_outer_address),
		CALM_SCENE(the_only_hub_needs_no_hairpin_nat_after_a_return_to_a_full_mesh),
	};

	return story_run(tests);
}
