/* SPDX-License-Identifier: ISC */
/* The cache of picks, over a real node whose members and services change. */
#include "support/churn_world.h"

#include "agent/pick.h"
#include "base/bytes.h"
#include "base/rendezvous.h"
#include "core/detector/rounds.h"
#include <stdio.h>

enum { PEOPLE = 40, ACTIVE = 6 }; /* the node of a smaller cluster stores no deltas */

static const char *const names[] = {"web", "db", "api"};
static struct churn_world w;
static struct kith_pick_cache *cache;

static uint32_t below(uint32_t bound)
{
	static uint64_t state;

	return (uint32_t)(kith_rng_mix(++state) % bound);
}

static int setup(void **state)
{
	(void)state;
	churn_open(&w, PEOPLE);
	for (int i = 0; i < ACTIVE; i++) {
		person_may_offer(&w.fix, &w.people[i], KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL,
				 "*");
		w.people[i].seq++;
		assert_non_null(person_known(&w.fix, &w.people[i]));
	}
	cache = kith_pick_cache_new();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	kith_pick_cache_free(&cache);
	churn_close(&w);
	return 0;
}

static void offer(struct person *p, const char *name, uint16_t port)
{
	const struct kith_bytes text = kith_bytes_of(name);

	churn_offer(&w, p, (struct kith_service_body){.name = text, .id = text, .port = port});
}

/* An id can move to another name. */
static void change_service(struct person *p)
{
	struct kith_service_body body = {.name = kith_bytes_of(names[below(3)])};

	body.id = kith_bytes_of(names[below(3)]);
	body.meta = kith_bytes_of(below(3) ? "" : "\201\255kith-external\244true");
	body.addrs = kith_bytes_of(below(4) ? "\221\244h.ex" : "");
	body.port = (uint16_t)below(3);
	body.health = (uint8_t)below(KITH_SERVICE_HEALTH_COUNT);
	body.flags = below(8) ? 0 : KITH_SERVICE_MAINTENANCE;
	churn_offer(&w, p, body);
}

static void change_something(void)
{
	struct person *p = &w.people[below(ACTIVE)];
	struct kith_peer *peer = person_peer(&w.fix, p);

	if (peer == NULL || below(5) == 0) {
		p->epoch += peer == NULL || below(4) == 0;
		p->seq++;
		(void)person_known(&w.fix, p);
	} else if (below(8) != 0) {
		change_service(p);
	} else if (!kith_peer_is_up(peer)) {
		kith_peer_reap(w.fix.n, peer);
	} else if (below(2)) {
		assert_true(kith_peer_unconfirm(w.fix.n, peer, w.fix.now));
	} else {
		kith_peer_set_status(w.fix.n, peer, KITH_STATUS_FAILED, NULL);
	}
	if (below(100) == 0)
		fix_jump(&w.fix, 40 * KITH_SECOND);
	/* With contact, a pick does not depend on the order of the failures. */
	w.fix.n->probes->answered = w.fix.n->probes->answered_on_port = w.fix.n->now;
	fix_collect(&w.fix);
	fix_forget(&w.fix);
}

static int compare(const char *name)
{
	struct kith_pick_cache *fresh = kith_pick_cache_new();
	const struct kith_bytes key = kith_bytes_of("k");
	struct kith_service got[KITH_PICKED_MAX], wanted[KITH_PICKED_MAX];
	const uint32_t most = below(2) ? 1 : KITH_PICKED_MAX;
	const int count = kith_pick_cache_pick(fresh, w.fix.n, name, key, wanted, most);

	assert_int_equal(kith_pick_cache_pick(cache, w.fix.n, name, key, got, most), count);
	for (int i = 0; i < count; i++)
		assert_ptr_equal(got[i].id.p, wanted[i].id.p);
	kith_pick_cache_free(&fresh);
	return count;
}

static void a_cached_pick_equals_a_fresh_one(void **state)
{
	int total = 0;

	(void)state;
	for (int i = 0; i < 3000; i++) {
		change_something();
		total += compare("web");
		if (below(20) == 0) /* this one often misses more changes than the node stores */
			compare("db");
	}
	assert_in_range(total, 1000, 100000);
}

/* The cache selects a service's candidates again when this index changes. */
static uint64_t index_of(const char *name)
{
	assert_int_equal(kith_directory_update(&w.directory), 0);
	return kith_directory_offers(&w.directory, kith_bytes_of(name)).index;
}

static void other_services_and_hosts_cause_no_rebuild(void **state)
{
	uint64_t index;

	(void)state;
	offer(&w.people[0], "web", 80);
	index = index_of("web");
	offer(&w.people[0], "db", 80);
	offer(&w.people[0], "db", 0);
	person_leaves(&w.fix, &w.people[1]);
	assert_int_equal(index_of("web"), index);
}

static void any_number_of_names_can_be_picked(void **state)
{
	char name[2 * KITH_SERVICE_NAME_MAX];

	(void)state;
	offer(&w.people[0], "web", 80);
	assert_int_equal(compare("web"), 1);
	for (int i = 0; i < 3 * KITH_PICK_CACHE_SERVICES; i++) {
		snprintf(name, sizeof name, "%0*d", i % 100, i);
		assert_int_equal(compare(name), 0);
	}
	for (int i = 0; i < KITH_PICK_CACHE_SERVICES + 2; i++) {
		snprintf(name, sizeof name, "s%d", i);
		offer(&w.people[i % ACTIVE], name, 80);
		fix_forget(&w.fix);
		assert_int_equal(compare(name), 1);
	}
	assert_int_equal(compare("web"), 1);
}

static void only_the_first_names_cost_a_scan(void **)
{
	char name[16];

	offer(&w.people[0], "web", 80);
	for (int i = 0; i < 10 * KITH_PICK_CACHE_SCANS; i++) {
		snprintf(name, sizeof name, "s%d", i);
		assert_int_equal(compare(name), 0);
	}
	assert_int_equal(compare("web"), 1);
	assert_int_equal(kith_pick_cache_directory(cache)->scans, KITH_PICK_CACHE_SCANS);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_cached_pick_equals_a_fresh_one),
		TEST(other_services_and_hosts_cause_no_rebuild),
		TEST(any_number_of_names_can_be_picked),
		TEST(only_the_first_names_cost_a_scan),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
