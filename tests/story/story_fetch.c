/* SPDX-License-Identifier: ISC */
/* A joining host fetches a large catalogue once, from its own zone if it can. */
#include "story/story.h"

#include "sim/world/insider.h"
#include "sim/world/offers.h"
#include <stdio.h>

enum { SEEDS = 3, OWNER = 3, OFFICE = 8, NEWCOMER = 13, HOSTS = 14 };
enum { LINK = 1, SEED_LINK = 2, THIN_BYTES_PER_S = 125000 };
enum { OWNERS = 4, EACH = 400, TAG_BYTES = 680, COPY_BYTES = OWNERS * EACH * (TAG_BYTES + 140) };

struct cost {
	kith_us informed_us, joined_us;
	uint64_t link_bytes, received_bytes;
};

static struct link_shape link_of(uint32_t bytes_per_s, kith_us delay_us)
{
	return (struct link_shape){
		.bytes_per_s = bytes_per_s, .queue_us = NET_EGRESS_QUEUE, .delay_us = delay_us};
}

/* The seeds are in the main zone. The office and the newcomer are behind a thin link. */
static struct cluster *two_sites(const char *newcomer_zone)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(8400));
	o.share = true;
	o.check = o.watch = o.trace = false; /* each would walk the catalogue after every step */
	c = cluster_new(HOSTS, &o);
	for (uint32_t host = 0; host < HOSTS; host++) {
		cluster_zone(c, host,
			     host == NEWCOMER ? newcomer_zone
			     : host < OFFICE  ? "main"
					      : "office");
		c->net.hosts[host].link = host < OFFICE ? 0 : LINK;
	}
	c->net.links[LINK].shape = link_of(0, 20 * MS);
	for (uint32_t host = 0; host < NEWCOMER; host++) {
		cluster_start(c, host);
		cluster_join(c, host, 0);
	}
	cluster_run(c, 5 * S);
	for (uint32_t i = 0; i < OWNERS * EACH; i++) {
		char name[16];

		snprintf(name, sizeof(name), "s%u", i);
		assert_int_equal(cluster_offer(c, OWNER + i % OWNERS, name, 80, TAG_BYTES), 0);
	}
	cluster_run(c, 45 * S); /* outlasts the manifests; a change as a join begins costs a copy */
	c->net.links[LINK].shape.bytes_per_s = THIN_BYTES_PER_S;
	return c;
}

static bool is_informed(struct cluster *c, void *host)
{
	struct kith_view view;

	cluster_view(c, *(uint32_t *)host, &view);
	return view.informed;
}

static bool is_joined(struct cluster *c, void *host)
{
	struct kith_view view;

	cluster_view(c, *(uint32_t *)host, &view);
	return view.joined;
}

static void start(struct cluster *c, uint32_t host, uint32_t first_seed)
{
	c->net.links[LINK].offered_bytes = c->net.hosts[host].wire_bytes_to = 0;
	cluster_restart(c, host);
	for (uint32_t i = 0; i < SEEDS; i++)
		cluster_join(c, host, first_seed + i);
}

static struct cost finish_join(struct cluster *c, uint32_t host)
{
	struct cost cost;

	cost.informed_us = cluster_wait(c, 300 * S, is_informed, &host, "informed");
	for (uint32_t i = 0; host == NEWCOMER && i < OWNERS; i++)
		assert_int_equal(
			cluster_offered(c, host, OWNER + i, (char[]){'s', (char)('0' + i), 0}), 80);
	cost.joined_us = cost.informed_us + cluster_wait(c, 300 * S, is_joined, &host, "joined");
	cluster_run(c, 8 * S);
	cost.link_bytes = c->net.links[LINK].offered_bytes;
	cost.received_bytes = c->net.hosts[host].wire_bytes_to;
	printf("# informed after %d ms, joined after %d ms; received %d KB, link %d KB\n",
	       (int)(cost.informed_us / MS), (int)(cost.joined_us / MS),
	       (int)(cost.received_bytes / 1000), (int)(cost.link_bytes / 1000));
	return cost;
}

static void assert_all_seeds_joined(struct cluster *c, uint32_t host)
{
	struct kith_seed seed;

	for (uint32_t at = 0; kith_node_seeds(cluster_node(c, host), &at, &seed);) {
		assert_true(seed.tried);
		assert_int_equal(seed.result, KITH_SEED_JOINED);
		assert_int_equal(seed.attempts, 1);
	}
	cluster_check_services(c);
}

static void one_copy_comes_from_the_own_zone(void **state)
{
	(void)state;
	for (uint32_t first_seed = 0; first_seed <= OFFICE; first_seed += OFFICE) {
		struct cluster *c = two_sites("office");
		struct cost cost;

		start(c, NEWCOMER, first_seed);
		cost = finish_join(c, NEWCOMER);
		assert_in_range(cost.received_bytes, COPY_BYTES, COPY_BYTES * 5 / 4);
		assert_in_range(cost.link_bytes, 0, COPY_BYTES / 10);
		assert_in_range(cost.joined_us, 0, 500 * MS);
		assert_all_seeds_joined(c, NEWCOMER);
		cluster_free(&c);
	}
}

/* The fetch lasts longer than a silent stream may live. */
static void the_first_host_of_a_zone_fetches_one_copy(void **state)
{
	struct cluster *c = two_sites("new");

	(void)state;
	for (uint32_t host = OFFICE; host < NEWCOMER; host++)
		c->net.hosts[host].link = 0;
	c->net.links[LINK].shape.bytes_per_s = COPY_BYTES / 31;
	start(c, NEWCOMER, 0);
	assert_in_range(finish_join(c, NEWCOMER).received_bytes, COPY_BYTES, COPY_BYTES * 5 / 4);
	assert_all_seeds_joined(c, NEWCOMER);
	cluster_free(&c);
}

static void withhold(struct cluster *c, uint32_t host)
{
	cluster_insider(c, host, 1u << INSIDER_WITHHOLD);
}

static void start_unready(struct cluster *c, uint32_t host)
{
	cluster_restart(c, host);
	kith_node_set_ready(cluster_node(c, host), KITH_READY_WAITING);
}

static void cut_from_newcomer(struct cluster *c, uint32_t host)
{
	cluster_cut(c, host, NEWCOMER);
}

static void a_useless_zone_costs_half_a_second(void **state)
{
	void (*const faults[])(struct cluster *, uint32_t) = {cluster_power_off, start_unready,
							      cut_from_newcomer, withhold};

	(void)state;
	for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++) {
		struct cluster *c = two_sites("office");

		c->net.links[LINK].shape.bytes_per_s = 0;
		for (uint32_t host = OFFICE; host < NEWCOMER; host++)
			faults[i](c, host);
		start(c, NEWCOMER, 0);
		assert_in_range(finish_join(c, NEWCOMER).joined_us, 0,
				faults[i] == start_unready ? S : 2 * S);
		cluster_free(&c);
	}
}

/* The first seed answers alone, and then slows down or stops in the middle of the catalogue. */
static void a_slow_first_peer_is_overtaken(void **state)
{
	(void)state;
	for (int stalls = 0; stalls <= 1; stalls++) {
		struct cluster *c = two_sites("main");

		c->net.hosts[NEWCOMER].link = 0;
		c->net.hosts[0].link = SEED_LINK;
		c->net.links[SEED_LINK].shape = link_of(THIN_BYTES_PER_S, 0);
		for (uint32_t host = 1; host < NEWCOMER; host++)
			cluster_clog(c, host, 100 * MS);
		start(c, NEWCOMER, 0);
		cluster_run(c, 100 * MS);
		if (stalls)
			cluster_stall(c, 0, NEWCOMER);
		assert_in_range(finish_join(c, NEWCOMER).joined_us, 0, S);
		cluster_free(&c);
	}
}

static void the_services_of_a_restarted_host_cross_once(void **state)
{
	struct cluster *c = two_sites("office");

	(void)state;
	cluster_keep(c, OWNER);
	start(c, OWNER, OFFICE);
	assert_in_range(finish_join(c, OWNER).link_bytes, 0, 2 * COPY_BYTES / OWNERS);
	assert_all_seeds_joined(c, OWNER);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_copy_comes_from_the_own_zone),
		cmocka_unit_test(the_first_host_of_a_zone_fetches_one_copy),
		cmocka_unit_test(a_useless_zone_costs_half_a_second),
		cmocka_unit_test(a_slow_first_peer_is_overtaken),
		cmocka_unit_test(the_services_of_a_restarted_host_cross_once),
	};

	return story_run(tests);
}
