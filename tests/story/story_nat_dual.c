/* SPDX-License-Identifier: ISC */
/* Reports of closed ports, and the way back of a host with IPv6. Host 3 shares its cloud with host 1. */
#include "story/nat.h"

enum { FAR, NEIGHBOUR, OTHER_FAR, OWNER };

static bool is_outside(struct cluster *c)
{
	return kith_addresses_result(cluster_node(c, OWNER)).is_advertised;
}

/* The simulator carries only IPv4 here, so the story notes the seed's contact itself. */
static void add_ipv6(struct cluster *c, uint32_t i)
{
	const struct kith_addr both[] = {cluster_addr(c, i),
					 {.family = 6,
					  .port = CLUSTER_PORT,
					  .ip = {0x20, 1, 0xd, 0xb8, [15] = (uint8_t)(i + 1)}}};

	assert_int_equal(kith_node_advertise(cluster_node(c, i), cluster_clock(c, i), both, 2), 0);
	process_tick(&c->nodes[i]);
	cluster_node(c, i)->nat->facts.aside_at = cluster_clock(c, i);
	cluster_run(c, 10 * S);
}

static struct cluster *with_hosts_outside(void)
{
	struct cluster *c = with_two_clouds(false);

	c->opts.check = false;
	cluster_run(c, 60 * S);
	return c;
}

static void report(struct cluster *c, uint32_t asker)
{
	kith_node_report_closed(cluster_node(c, asker), &c->nodes[OWNER].mid);
	process_tick(&c->nodes[asker]);
	cluster_run(c, 120 * S);
}

/* No path leads from the other cloud to the inner address, and another stream proves nothing. */
static void a_report_needs_the_member_at_the_inner_address(void)
{
	struct cluster *c = with_hosts_outside();
	const struct kith_stream elsewhere = {.id = UINT64_MAX,
					      .purpose = KITH_STREAM_FOR_NAT,
					      .peer = c->nodes[OWNER].mid,
					      .addr = outer_of(OWNER)};
	struct kith_addr inner;

	assert_true(kith_node_inner_address(cluster_node(c, FAR), &c->nodes[OWNER].mid, &inner));
	assert_true(kith_addr_eq(&inner, &c->net.hosts[OWNER].addrs[0]));
	process_tick(&c->nodes[FAR]);
	kith_nat_on_end(cluster_node(c, FAR), &elsewhere, KITH_SEED_JOINED);
	report(c, FAR);
	assert_int_equal(cluster_node(c, OWNER)->nat->service_doubt.until, 0);
	cluster_free(&c);
}

static void with_ipv6_one_neighbour_leads_a_host_inside_for_good(void)
{
	for (int lacks_one = 0; lacks_one < 2; lacks_one++) {
		struct cluster *c = with_hosts_outside();

		for (uint32_t i = lacks_one; i < c->count; i++)
			add_ipv6(c, i);
		report(c, NEIGHBOUR);
		assert_int_equal(is_outside(c), lacks_one);
		cluster_free(&c);
	}
}

static void and_so_do_its_own_programs(void)
{
	struct cluster *c = with_hosts_outside();

	report(c, OWNER);
	assert_int_equal(cluster_node(c, OWNER)->nat->service_doubt.until, 0);
	for (uint32_t i = 0; i < c->count; i++)
		add_ipv6(c, i);
	report(c, OWNER);
	assert_false(is_outside(c));
	cluster_free(&c);
}

static void a_restart_keeps_that_ipv6_works(void)
{
	struct cluster *c = with_hosts_outside();

	cluster_node(c, OWNER)->nat->facts.aside_at = 0;
	restart_from_snapshot(c, OWNER);
	assert_int_not_equal(cluster_node(c, OWNER)->nat->facts.aside_at, KITH_NEVER);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CALM_SCENE(a_report_needs_the_member_at_the_inner_address),
		CALM_SCENE(with_ipv6_one_neighbour_leads_a_host_inside_for_good),
		CALM_SCENE(and_so_do_its_own_programs),
		CALM_SCENE(a_restart_keeps_that_ipv6_works),
	};

	return story_run(tests);
}
