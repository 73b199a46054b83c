/* SPDX-License-Identifier: ISC */
/* How often one of 1,000 members looks up the names of seeds, and which addresses it keeps.
 * Stand-ins replace the node and the clock. */
#include <config.h>
#include "base/addr.h"
#include "host/advertise.h"
#include "host/lookup.h"
#include "host/seeds.h"
#include "support/stand_in.h"
#include <kith/mesh.h>
#include <netdb.h>
#include <string.h>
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
	const char *answer; /* 4 and 6 for the families, and L for a loopback address */
	struct kith_seeder *seeder;
} w;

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

int __real_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		       struct addrinfo **list);

/* /etc/hosts has this host's name a.example, and the name of a tunnel's end. */
STAND_IN(int, getaddrinfo, const char *name, const char *service, const struct addrinfo *hints,
	 struct addrinfo **list)
{
	const char *address = strcmp(name, "a.example") == 0	    ? "127.0.1.1"
			      : strcmp(name, "tunnel.example") == 0 ? "127.0.0.1"
								    : "192.0.2.1";

	return __real_getaddrinfo(address, service, hints, list);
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

static void give_answer(void *ctx, const char *host, uint16_t port, uint64_t ticket)
{
	struct kith_addr addrs[3];
	size_t count = 0;

	for (const char *c = w.answer; *c != '\0'; c++) {
		const char *text = *c == 'L'   ? "127.0.1.1"
				   : *c == '4' ? "192.0.2.1"
					       : "2001:db8::1";

		assert_int_equal(kith_addr_scan(text, port, &addrs[count++]), 0);
	}
	kith_seeder_resolved(w.seeder, ticket, addrs, count, "failed");
}

/* Returns the addresses of a.example after a time with this answer, in the same notation. */
static const char *kept_after(const char *answer, unsigned seconds)
{
	static char kept[KITH_RESOLVED_MAX + 1];
	const kith_us end = w.now + seconds * KITH_SECOND;
	const struct kith_addr *addrs;
	size_t count;

	w.answer = answer;
	for (; w.now < end; w.now += KITH_SECOND)
		kith_seeder_tick(w.seeder);
	addrs = kith_seeder_find(w.seeder, "a.example", &count);
	for (size_t i = 0; i < count; i++)
		kept[i] = (char)(kith_addr_is_loopback(&addrs[i]) ? 'L' : '0' + addrs[i].family);
	kept[count] = '\0';
	return kept;
}

static void be_hub(const struct kith_seeds_list *list, const char *answer)
{
	begin(KITH_MESH_PARTIAL);
	w.hubs[0].self = true;
	w.answer = answer;
	w.seeder = kith_seeder_new(NULL, give_answer, NULL);
	assert_non_null(w.seeder);
	kith_seeder_set(w.seeder, list);
}

static const struct kith_seeds_list relative = {{"a.example"}, 1}, absolute = {{"a.example.:7"}, 1};

static void a_family_outlasts_failed_queries_but_not_its_removal(void **state)
{
	be_hub(&relative, "46");
	assert_string_equal(kept_after("6", 280), "46");
	assert_string_equal(kept_after("4", 280), "46");
	assert_string_equal(kept_after("4", 40), "4");
	assert_string_equal(kept_after("", HOUR_S), "4");
	assert_string_equal(kept_after("6", 280), "46");
	assert_string_equal(kept_after("", HOUR_S), "46");
	assert_string_equal(kept_after("6", 280), "46");
	assert_string_equal(kept_after("6", 40), "6");
	kith_seeder_free(&w.seeder);
}

static void an_alias_in_etc_hosts_does_not_hide_a_failed_lookup(void **state)
{
	be_hub(&relative, "L");
	assert_string_equal(kept_after("L46", 20), "L46");
	assert_string_equal(kept_after("L6", 20), "L46");
	assert_string_equal(kept_after("L", HOUR_S), "L46");
	kith_seeder_free(&w.seeder);
}

static void a_lookup_passes_over_the_alias_of_this_host_alone(void **state)
{
	const struct kith_addr public = address(0);
	struct kith_lookup_answer own = {0}, other = {0};

	kith_lookup_seed((struct kith_lookup_query){.host = "a.example", .port = 5484}, &own);
	assert_true(kith_addr_is_among(&public, own.addrs, own.count));
	kith_lookup_seed((struct kith_lookup_query){.host = "tunnel.example", .port = 5484},
			 &other);
	assert_true(other.count == 1 && kith_addr_is_loopback(other.addrs));
}

static void a_hub_advertises_its_name_with_or_without_a_last_dot(void **state)
{
	struct kith_advertise_setting setting = {.count = 1};

	for (unsigned way = 0; way < 4; way++) {
		const struct kith_seeds_list *list = way & 1 ? &absolute : &relative;
		size_t count;

		be_hub(list, "4");
		assert_true(kith_selector_read_advertise(setting.all,
							 way & 2 ? "a.example." : "a.example"));
		assert_int_equal(kith_advertise_find_bad_name(&setting, list), 1);
		assert_non_null(kith_seeder_find(w.seeder, setting.all[0].name, &count));
		assert_null(kith_seeder_find(w.seeder, "a.exam", &count));
		kith_seeder_free(&w.seeder);
	}
	assert_false(kith_selector_read_advertise(setting.all, "eth0."));
	assert_false(kith_selector_read_advertise(setting.all, "l0.0.0.5."));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(most_lookups_are_skipped_at_rest),
		cmocka_unit_test(the_name_of_a_lost_hub_is_never_skipped),
		cmocka_unit_test(a_full_mesh_skips_the_name_of_a_lost_seed),
		cmocka_unit_test(a_family_outlasts_failed_queries_but_not_its_removal),
		cmocka_unit_test(an_alias_in_etc_hosts_does_not_hide_a_failed_lookup),
		cmocka_unit_test(a_lookup_passes_over_the_alias_of_this_host_alone),
		cmocka_unit_test(a_hub_advertises_its_name_with_or_without_a_last_dot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
