/* SPDX-License-Identifier: ISC */
/* A restarted member signs its inventory once its clients have had time to return. */
#include "story/story.h"

#include "base/grace.h"
#include "sim/world/offers.h"
#include "sim/world/process.h"

#include <stdio.h>
#include <string.h>

enum { HOSTS = 5, WITNESS = 0, OWNER = 1, ABSENT = 2, WITHDRAWN = 100 };

#define DEFAULT_GRACE_US (30 * S)

/* Port 0 withdraws them. */
static void offer_many(struct cluster *c, const char *prefix, uint32_t count, uint16_t port)
{
	char name[16];

	for (uint32_t i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "%s%u", prefix, i);
		assert_int_equal(cluster_offer(c, OWNER, name, port, 0), 0);
	}
}

/* Unlike cluster_offer(), this is not repeated after a restart. */
static int put(struct cluster *c, const struct kith_service_def *def)
{
	const int rc = kith_node_service_put(c->nodes[OWNER].node, cluster_clock(c, OWNER), def);

	process_tick(&c->nodes[OWNER]);
	return rc;
}

static uint32_t count_listed(struct cluster *c, uint32_t observer)
{
	struct kith_service s;
	uint64_t cursor = 0;
	uint32_t count = 0;

	while (kith_node_services(c->nodes[observer].node, &cursor, &s))
		count++;
	return count;
}

static void restart(struct cluster *c, uint32_t host)
{
	cluster_restart(c, host);
	cluster_join(c, host, WITNESS);
}

/* Runs for this time, and fails if the observer ever lists fewer instances. */
static void run_listing(struct cluster *c, uint32_t observer, uint32_t least, kith_us during_us)
{
	for (kith_us us = 0; us < during_us; us += 10 * MS) {
		cluster_run(c, 10 * MS);
		assert_in_range(count_listed(c, observer), least, UINT32_MAX);
	}
}

static void miss_withdrawals(uint32_t live, uint32_t restarts)
{
	struct cluster *c = story_joined(HOSTS, 640 + live + restarts);

	offer_many(c, "live", live, 80);
	offer_many(c, "old", WITHDRAWN, 81);
	cluster_run(c, 10 * S);
	cluster_keep(c, ABSENT);
	cluster_crash(c, ABSENT);
	offer_many(c, "old", WITHDRAWN, 0);
	for (uint32_t i = 0; i < restarts; i++) {
		cluster_run(c, 2 * S);
		restart(c, OWNER);
	}
	run_listing(c, WITNESS, live, DEFAULT_GRACE_US + S);
	restart(c, ABSENT);
	assert_int_equal(count_listed(c, ABSENT), live + WITHDRAWN);
	run_listing(c, ABSENT, live, 2 * S);
	assert_int_equal(count_listed(c, ABSENT), live);
	cluster_free(&c);
}

/* No service takes the flag, one takes page 0, and 200 take the eight other pages. */
static void missed_withdrawals_end_within_two_seconds(void **state)
{
	(void)state;
	for (uint32_t restarts = 1; restarts <= 2; restarts++) {
		miss_withdrawals(0, restarts);
		miss_withdrawals(1, restarts);
		miss_withdrawals(200, restarts);
	}
}

/* The owner's next process, whose program has registered nothing yet. */
static struct cluster *restart_with_grace(uint64_t seed, uint32_t live, kith_us grace_us)
{
	const struct kith_service_def late = {.name = "late", .port = 82, .weight = 1};
	const struct kith_service_def old = {.name = "old", .port = 81, .weight = 1};
	struct cluster *c = story_joined(HOSTS, seed);

	offer_many(c, "live", live, 80);
	assert_int_equal(put(c, &late), 0);
	assert_int_equal(put(c, &old), 0);
	cluster_run(c, 10 * S);
	if (grace_us != KITH_INVENTORY_GRACE_US) /* the simulator must use kithd's by itself */
		c->opts.inventory_grace_us = grace_us == DEFAULT_GRACE_US ? 0 : grace_us;
	restart(c, OWNER);
	return c;
}

static void return_late(struct cluster *c, uint32_t live, kith_us grace_us)
{
	const struct kith_service_def late = {.name = "late", .port = 82, .weight = 1};

	run_listing(c, WITNESS, live + 2, grace_us - 500 * MS);
	assert_int_equal(put(c, &late), 0);
	run_listing(c, WITNESS, live + 1, 2 * S);
	assert_int_equal(cluster_offered(c, WITNESS, OWNER, "old"), 0);
	run_listing(c, WITNESS, live + 1, 40 * S);
	cluster_free(&c);
}

static void a_client_may_return_until_the_grace_ends(void **state)
{
	(void)state;
	for (uint32_t live = 0; live <= 1; live++) {
		return_late(restart_with_grace(649, live, KITH_INVENTORY_GRACE_US), live,
			    KITH_INVENTORY_GRACE_US);
		return_late(restart_with_grace(650, live, 6 * S), live, 6 * S);
		return_late(restart_with_grace(651, live, DEFAULT_GRACE_US), live,
			    DEFAULT_GRACE_US);
	}
}

/* So many deletions would otherwise bring the inventory at once. */
static void many_deletions_do_not_shorten_the_grace(void **state)
{
	struct cluster *c = restart_with_grace(652, 0, 6 * S);

	(void)state;
	offer_many(c, "brief", 400, 80);
	offer_many(c, "brief", 400, 0);
	for (int step = 0; step < 500; step++) {
		cluster_run(c, 10 * MS);
		assert_int_equal(cluster_offered(c, WITNESS, OWNER, "late"), 82);
	}
	cluster_run(c, 5 * S);
	assert_int_equal(count_listed(c, WITNESS), 0);
	cluster_free(&c);
}

/* The second process ends before its grace, and the third waits anew. */
static void a_second_restart_keeps_the_service_of_an_absent_client(void **state)
{
	struct cluster *c = restart_with_grace(653, 0, 6 * S);

	(void)state;
	run_listing(c, WITNESS, 2, 4 * S);
	c->opts.inventory_grace_us = 0; /* this time, as an embedding program sets it */
	restart(c, OWNER);
	kith_node_service_grace(c->nodes[OWNER].node, cluster_clock(c, OWNER), 6 * S);
	return_late(c, 0, 6 * S);
}

/* Deletions use up the burst, so the large service and its fragments are signed after the
 * inventory. */
static void the_inventory_lists_a_service_that_waits_for_its_signature(void **state)
{
	static uint8_t tags[KITH_SERVICE_WORDS_MAX] = {0x91, 0xda, 2000 >> 8, 2000 & 0xff};
	const struct kith_service_def large = {
		.name = "late", .port = 82, .weight = 1, .tags = {tags, 2004}};
	struct cluster *c = restart_with_grace(654, 500, 2 * S);

	(void)state;
	memset(tags + 4, 'a', 2000);
	cluster_run(c, S);
	offer_many(c, "live", 100, 0);
	assert_int_equal(put(c, &large), 0);
	for (int step = 0; step < 300; step++) {
		cluster_run(c, 10 * MS);
		assert_int_equal(cluster_offered(c, WITNESS, OWNER, "late"), 82);
	}
	assert_int_equal(cluster_offered(c, WITNESS, OWNER, "old"), 0);
	assert_true(kith_node_services_queued(c->nodes[OWNER].node, "late") > 0);
	cluster_free(&c);
}

static uint64_t count_signatures(struct cluster *c)
{
	struct kith_stats stats;
	uint64_t count = 0;

	for (uint32_t host = 0; host < HOSTS; host++) {
		kith_node_stats(c->nodes[host].node, &stats);
		count += stats.signatures_made;
	}
	return count;
}

static void a_first_start_signs_no_inventory(void **state)
{
	struct cluster *c = story_joined(HOSTS, 655);
	uint64_t signed_before;

	(void)state;
	offer_many(c, "live", 1, 80);
	signed_before = count_signatures(c);
	cluster_run(c, 2 * DEFAULT_GRACE_US);
	assert_int_equal(count_signatures(c), signed_before);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(missed_withdrawals_end_within_two_seconds),
		cmocka_unit_test(a_client_may_return_until_the_grace_ends),
		cmocka_unit_test(many_deletions_do_not_shorten_the_grace),
		cmocka_unit_test(a_second_restart_keeps_the_service_of_an_absent_client),
		cmocka_unit_test(the_inventory_lists_a_service_that_waits_for_its_signature),
		cmocka_unit_test(a_first_start_signs_no_inventory),
	};

	return story_run(tests);
}
