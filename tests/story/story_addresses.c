/* SPDX-License-Identifier: ISC */
/* Members send only to addresses that can answer. */
#include "story/story.h"

#include <kith/service.h>
#include <kith/tags.h>

static const struct kith_addr second = {.family = 4, .ip = {192, 0, 2, 7}};

static int advertise(struct cluster *c, struct kith_addr first, struct kith_addr next)
{
	return kith_node_advertise(cluster_node(c, 0), cluster_clock(c, 0),
				   (struct kith_addr[]){first, next}, next.family != 0 ? 2 : 1);
}

static bool lists_service(struct cluster *c, uint32_t viewer)
{
	struct kith_service s;

	return kith_node_services(cluster_node(c, viewer), &(uint64_t){0}, &s) == 1;
}

/* The simulator fails any datagram to an address that no kith_member lists. */
static void an_address_without_a_port_serves_only_services(void **state)
{
	struct cluster *c = story_joined(4, 10101);
	uint8_t addrs[32];
	struct kith_service_def def = {.name = "db", .addrs = {addrs, sizeof addrs}};
	struct kith_member m;

	(void)state;
	assert_int_equal(
		kith_texts_encode((const char *[]){"192.0.2.7", NULL}, addrs, &def.addrs.len), 0);
	assert_int_equal(kith_node_service_put(cluster_node(c, 0), cluster_clock(c, 0), &def),
			 KITH_ERIGHT);
	assert_int_equal(advertise(c, second, cluster_addr(c, 0)), KITH_EINVAL);
	assert_int_equal(advertise(c, second, (struct kith_addr){0}), KITH_EINVAL);
	assert_int_equal(advertise(c, cluster_addr(c, 0), (struct kith_addr){.family = 4}),
			 KITH_EINVAL);
	assert_int_equal(advertise(c, cluster_addr(c, 0), second), 0);
	assert_int_equal(kith_node_service_put(cluster_node(c, 0), cluster_clock(c, 0), &def), 0);
	cluster_run(c, 5 * S);
	assert_true(lists_service(c, 1));
	for (uint32_t at = 0; kith_node_members(cluster_node(c, 1), &at, &m);)
		assert_int_equal(m.addr_count, 1);

	cluster_pause(c, 0); /* the probes now try each address */
	cluster_run(c, 5 * S);
	cluster_resume(c, 0);
	assert_int_equal(advertise(c, cluster_addr(c, 0), (struct kith_addr){0}), 0);
	cluster_run(c, 5 * S);
	assert_false(lists_service(c, 1));
	cluster_free(&c);
}

static void a_node_starts_with_a_family_that_it_has(void **state)
{
	const struct kith_addr v6 = {.family = 6, .port = CLUSTER_PORT, .ip = {0xfd, [15] = 1}};
	struct cluster *c = story_joined(8, 10102);
	struct kith_member self, m;
	struct kith_out out;
	uint64_t token;

	(void)state;
	kith_node_self(cluster_node(c, 0), &self);
	assert_int_equal(advertise(c, v6, cluster_addr(c, 0)), 0);
	cluster_run(c, 2 * S);
	for (uint32_t i = 1; i < c->count; i++) {
		struct kith_node *n = cluster_node(c, i);
		uint8_t dialled = 0;

		assert_int_equal(kith_node_member(n, &self.mid, &m), 0);
		assert_int_equal(m.addrs[0].family, 6);
		assert_int_equal(kith_node_ping(n, cluster_clock(c, i), &self.mid, &token), 0);
		while (kith_node_next(n, &out))
			dialled = out.kind == KITH_OUT_CONNECT ? out.addr.family : dialled;
		assert_int_equal(dialled, 4);
	}
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_without_a_port_serves_only_services),
		cmocka_unit_test(a_node_starts_with_a_family_that_it_has),
	};

	return story_run(tests);
}
