/* SPDX-License-Identifier: ISC */
/* The choice of a source on a host with a primary and a floating address. No datagram is sent. */
#include <config.h>
#include "base/addr.h"
#include "host/sources.h"
#include "support/stand_in.h"
#include <kith/mesh.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static const struct kith_addr primary = {.family = 4, .ip = {192, 0, 2, 1}, .port = 5484},
			      floating = {.family = 4, .ip = {192, 0, 2, 9}, .port = 5484},
			      seed = {.family = 4, .ip = {192, 0, 2, 2}, .port = 5484},
			      laptop = {.family = 4, .ip = {198, 51, 100, 1}, .port = 1024},
			      kernel = {0};
static const struct kith_listens listens = {.all = {{.addr = {.family = 4, .port = 5484}}},
					    .count = 1};

static struct world {
	kith_us now;
	enum kith_mesh mesh;
	bool is_hub;
	struct kith_addr route; /* the kernel's choice */
	unsigned lookups;
	struct kith_sources *sources;
} w;

STAND_IN(enum kith_mesh, kith_node_mesh, const struct kith_node *n)
{
	return w.mesh;
}

STAND_IN(bool, kith_node_is_hub, const struct kith_node *n, const struct kith_mid *mid)
{
	return w.is_hub;
}

STAND_IN(int, kith_node_seeds, const struct kith_node *n, uint32_t *cursor, struct kith_seed *s)
{
	*s = (struct kith_seed){.addr = seed};
	return (*cursor)++ == 0;
}

STAND_IN(struct kith_addr, kith_route_source, const struct kith_addr *to)
{
	w.lookups++;
	return kith_addr_make(4, w.route.ip, 0);
}

static int begin(void **state)
{
	w = (struct world){.now = KITH_SECOND, .mesh = KITH_MESH_PARTIAL, .route = primary};
	w.sources = kith_sources_new(NULL, &listens);
	return w.sources != NULL ? 0 : -1;
}

static int end(void **state)
{
	kith_sources_free(&w.sources);
	return 0;
}

static void call(struct kith_addr peer, struct kith_addr called)
{
	kith_sources_note(w.sources, w.now, &peer, &called);
}

static void pass(unsigned seconds)
{
	kith_sources_end_turn(w.sources);
	w.now += seconds * KITH_SECOND;
}

static bool is_sent_from(struct kith_addr peer, struct kith_addr expected)
{
	const struct kith_addr source = kith_sources_choose(w.sources, w.now, &peer);

	return kith_addr_eq(&source, &expected);
}

static void the_kernel_chooses_until_the_mesh_is_partial(void **state)
{
	w.mesh = KITH_MESH_FULL;
	call(laptop, floating);
	assert_true(is_sent_from(laptop, kernel));
	w.mesh = KITH_MESH_PARTIAL;
	call(laptop, floating);
	assert_true(is_sent_from(laptop, floating));
}

static void a_floating_address_serves_as_long_as_the_source_of_its_caller(void **state)
{
	call(laptop, floating);
	pass(60);
	assert_true(is_sent_from(laptop, floating));
	pass(10);
	assert_true(is_sent_from(laptop, kernel));
}

static void a_seed_gets_only_its_replies_from_there(void **state)
{
	call(seed, floating);
	assert_true(is_sent_from(seed, floating));
	pass(0);
	assert_true(is_sent_from(seed, kernel));
}

/* The peer goes on sending to the former address, which the new route does not carry. */
static void a_host_follows_its_new_route(void **state)
{
	call(laptop, primary);
	w.route = floating;
	pass(1);
	call(laptop, primary);
	assert_true(is_sent_from(laptop, primary));
	pass(0);
	assert_true(is_sent_from(laptop, kernel));
	assert_int_equal(w.lookups, 1);
}

/* Linux prefers the newest IPv6 address. */
static void a_hub_stays_at_the_called_address_whatever_its_route(void **state)
{
	w.is_hub = true;
	call(laptop, primary);
	w.route = floating;
	pass(1);
	assert_true(is_sent_from(laptop, primary));
}

/* Otherwise a greeting to both addresses would draw a neighbour's traffic to the public one. */
static void the_usual_address_wins_while_it_is_called(void **state)
{
	call(laptop, primary);
	pass(14);
	call(laptop, floating);
	assert_true(is_sent_from(laptop, primary));
	pass(1);
	call(laptop, floating);
	assert_true(is_sent_from(laptop, floating));
	call(laptop, primary);
	assert_true(is_sent_from(laptop, primary));
}

static void a_forgotten_address_returns_with_the_next_call(void **state)
{
	call(laptop, floating);
	kith_sources_forget(w.sources, &laptop);
	assert_true(is_sent_from(laptop, kernel));
	call(laptop, floating);
	assert_true(is_sent_from(laptop, floating));
}

static struct kith_addr nth_laptop(unsigned i)
{
	const uint8_t ip[] = {10, 0, (uint8_t)(i / 10 >> 8), (uint8_t)(i / 10)};

	return kith_addr_make(4, ip, (uint16_t)(1024 + i % 10));
}

/* Ten laptops share each NAT, and call the two addresses in turn. */
static void a_hub_remembers_ten_thousand_callers(void **state)
{
	for (unsigned i = 0; i < 10000; i++)
		call(nth_laptop(i), i % 2 == 0 ? floating : primary);
	for (unsigned i = 0; i < 10000; i++)
		assert_true(is_sent_from(nth_laptop(i), i % 2 == 0 ? floating : primary));
}

static void a_full_table_drops_the_oldest_callers(void **state)
{
	for (unsigned i = 0; i < 100000; i++, w.now++) {
		call(nth_laptop(i), floating);
		assert_true(is_sent_from(nth_laptop(i), floating));
	}
	assert_true(is_sent_from(nth_laptop(0), kernel));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(the_kernel_chooses_until_the_mesh_is_partial),
		TEST(a_floating_address_serves_as_long_as_the_source_of_its_caller),
		TEST(a_seed_gets_only_its_replies_from_there),
		TEST(a_host_follows_its_new_route),
		TEST(a_hub_stays_at_the_called_address_whatever_its_route),
		TEST(the_usual_address_wins_while_it_is_called),
		TEST(a_forgotten_address_returns_with_the_next_call),
		TEST(a_hub_remembers_ten_thousand_callers),
		TEST(a_full_table_drops_the_oldest_callers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
