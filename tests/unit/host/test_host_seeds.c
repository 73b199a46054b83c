/* SPDX-License-Identifier: ISC */
/* How often one of 1,000 members looks up the names of two seeds. Stand-ins replace node and clock. */
#include <config.h>
#include "base/addr.h"
#include "host/seeds.h"
#include <kith/mesh.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

enum { HUBS = 2, HOUR_S = 3600, EVERY_ROUND = HOUR_S / 10, SELDOM = 40 };

static struct world {
	kith_us now;
	enum kith_mesh mesh;
	struct kith_member hubs[HUBS];
	enum kith_reach reach[HUBS];
	unsigned lookups[HUBS];
	struct kith_seeder *seeder;
} w;

#define STAND_IN(type, name, ...)                                                                  \
	type __wrap_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__)
#pragma GCC diagnostic ignored "-Wunused-parameter"

STAND_IN(kith_us, kith_clock_now, void)
{
	return w.now;
}

STAND_IN(enum kith_mesh, kith_node_mesh, const struct kith_node *n)
{
	return w.mesh;
}

STAND_IN(void, kith_node_view, const struct kith_node *n, struct kith_view *v)
{
	*v = (struct kith_view){.alive = 1000, .joined = true};
}

STAND_IN(void, kith_node_self, const struct kith_node *n, struct kith_member *m)
{
	*m = (struct kith_member){.self = true};
}

STAND_IN(int, kith_node_members, const struct kith_node *n, uint32_t *cursor, struct kith_member *m)
{
	if (*cursor == HUBS)
		return 0;
	*m = w.hubs[(*cursor)++];
	return 1;
}

STAND_IN(enum kith_reach, kith_node_reach, const struct kith_node *n, const struct kith_mid *mid)
{
	return w.reach[*(const uint8_t *)mid];
}

STAND_IN(int, kith_node_set_seeds, struct kith_node *n, kith_us now, const struct kith_addr *addrs,
	 size_t count)
{
	return 0;
}

static struct kith_addr address(unsigned hub)
{
	return kith_addr_make(4, (const uint8_t[]){192, 0, 2, (uint8_t)(hub + 1)}, 5484);
}

/* No hub advertises the IPv6 address of its name. */
static void look_up(void *ctx, const char *host, uint16_t port, uint64_t ticket)
{
	const unsigned hub = (unsigned)(host[0] - 'a');
	const struct kith_addr a[] = {
		address(hub),
		{.family = 6, .port = 5484, .ip = {0x20, 1, 0xd, 0xb8, (uint8_t)hub}}};

	w.lookups[hub]++;
	kith_seeder_resolved(w.seeder, ticket, a, 2, NULL);
}

static void begin(enum kith_mesh mesh)
{
	w = (struct world){.mesh = mesh};
	for (unsigned i = 0; i < HUBS; i++) {
		w.hubs[i] = (struct kith_member){
			.status = KITH_STATUS_ALIVE, .addrs = {address(i)}, .addr_count = 1};
		*(uint8_t *)&w.hubs[i].mid = (uint8_t)i;
	}
}

/* Returns the lookups of the first name. The second hub always answers. */
static unsigned lookups_in_an_hour(void)
{
	static const struct kith_seeds_list list = {{"a.example", "b.example"}, HUBS};

	w.seeder = kith_seeder_new(NULL, look_up, NULL);
	assert_non_null(w.seeder);
	kith_seeder_set(w.seeder, &list);
	for (; w.now < HOUR_S * KITH_SECOND; w.now = kith_seeder_deadline(w.seeder))
		kith_seeder_tick(w.seeder);
	kith_seeder_free(&w.seeder);
	assert_in_range(w.lookups[1], 1, SELDOM);
	return w.lookups[0];
}

static void most_lookups_are_skipped_at_rest(void **state)
{
	begin(KITH_MESH_PARTIAL);
	assert_in_range(lookups_in_an_hour(), 1, SELDOM);
}

static void the_name_of_a_lost_hub_is_never_skipped(void **state)
{
	for (unsigned way = 0; way < 5; way++) {
		begin(KITH_MESH_PARTIAL);
		w.hubs[0].status = way == 0 ? KITH_STATUS_RESTARTING : KITH_STATUS_ALIVE;
		w.hubs[0].silent = way == 1;
		w.hubs[0].self = way == 4;
		w.reach[0] = way == 2 ? KITH_REACH_RELAYED : KITH_REACH_DIRECT;
		w.hubs[0].addrs[0] = address(way == 3 ? 9 : 0);
		assert_in_range(lookups_in_an_hour(), EVERY_ROUND, 2 * EVERY_ROUND);
	}
}

static void a_full_mesh_skips_the_name_of_a_lost_seed(void **state)
{
	begin(KITH_MESH_FULL);
	w.hubs[0].status = KITH_STATUS_FAILED;
	assert_in_range(lookups_in_an_hour(), 1, SELDOM);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(most_lookups_are_skipped_at_rest),
		cmocka_unit_test(the_name_of_a_lost_hub_is_never_skipped),
		cmocka_unit_test(a_full_mesh_skips_the_name_of_a_lost_seed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
