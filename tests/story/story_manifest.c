/* SPDX-License-Identifier: ISC */
/* A new host checks one signature for the services of each owner, and the others later. */
#include "story/story.h"

#include "core/node/node.h"
#include "sim/world/cpu.h"
#include "sim/world/offers.h"

#include <stdio.h>

enum { SEED, OWNERS = 8, NEWCOMER = OWNERS, HOSTS };
enum { EACH = 100, ALL = OWNERS * EACH, PORT = 80 };

static struct kith_stats stats_of(struct cluster *c, uint32_t host)
{
	struct kith_stats stats;

	kith_node_stats(cluster_node(c, host), &stats);
	return stats;
}

static void offer(struct cluster *c, uint32_t host, uint32_t number, uint16_t port)
{
	char id[16];

	snprintf(id, sizeof(id), "s%u", number);
	assert_int_equal(cluster_offer(c, host, id, port, 0), 0);
}

static bool is_ready(struct cluster *c, void *host)
{
	return c->nodes[*(uint32_t *)host].unready == NULL;
}

/* Returns the signatures that the host has checked by the time it is ready. */
static uint64_t join(struct cluster *c, uint32_t host, uint32_t seed)
{
	cluster_restart(c, host);
	cluster_join(c, host, seed);
	cluster_wait(c, 60 * S, is_ready, &host, "readiness");
	kith_node_check(cluster_node(c, host));
	return stats_of(c, host).signatures_checked;
}

static struct cluster *large_catalogue(uint64_t seed)
{
	struct cluster_opts o;

	cluster_opts_init(&o, cluster_seed(seed));
	o.share = o.readiness = true;
	o.check = o.watch = o.trace = false; /* each would walk the catalogue after every step */
	struct cluster *c = cluster_new(HOSTS, &o);

	c->nodes[SEED].ready_inputs = KITH_READY_FIRST;
	for (uint32_t host = 0; host < OWNERS; host++)
		(void)join(c, host, SEED);
	for (uint32_t i = 0; i < ALL; i++)
		offer(c, i / EACH, i % EACH, PORT);
	cluster_run(c, 15 * S);
	cpu_assign(cpu_budget_new(c, 500), NEWCOMER);
	return c;
}

static void a_new_host_checks_few_signatures(void **)
{
	struct cluster *c = large_catalogue(16900);

	offer(c, 1, 7, PORT + 1);
	offer(c, 2, 7, 0);
	cluster_run(c, 5 * S);
	assert_in_range(join(c, NEWCOMER, SEED), 1, EACH - 1);
	assert_int_equal(stats_of(c, NEWCOMER).service_records, stats_of(c, SEED).service_records);
	cluster_free(&c);
}

static void a_manifest_outlasts_the_deletion_that_had_it(void **)
{
	struct cluster *c = large_catalogue(16960);

	offer(c, 2, 7, 0);
	cluster_run(c, KITH_SERVICE_BURIED + 60 * S);
	assert_in_range(join(c, NEWCOMER, SEED), 1, EACH - 1);
	cluster_free(&c);
}

static void a_deployment_gets_one_manifest_at_its_end(void **)
{
	struct cluster *c = large_catalogue(16950);
	const uint64_t before = stats_of(c, 1).signatures_made;
	uint32_t manifests = 0;

	for (uint32_t i = 0; i < EACH; i++)
		offer(c, 1, i, PORT + 1);
	cluster_run(c, 60 * S);
	assert_int_equal(stats_of(c, 1).signatures_made - before, EACH + 1);
	const struct kith_node *n = cluster_node(c, 1);
	const struct kith_service_entries *os = kith_catalogue_of(n, n->own->peer);

	for (uint32_t i = 0; i < os->count; i++) {
		const struct kith_service_record *s = os->table[i].record;

		manifests += kith_service_manifest((struct kith_bytes){s->fact.raw.p + s->body_at,
								       s->body_len}) != NULL;
	}
	assert_in_range(manifests, 1, 17);
	assert_in_range(join(c, NEWCOMER, SEED), 1, EACH - 1);
	cluster_free(&c);
}

/* Returns whether the host, cut off, is ready from its snapshot. */
static bool restarts_ready(struct cluster *c)
{
	cluster_keep(c, NEWCOMER);
	cluster_mute(c, NEWCOMER, true);
	cluster_restart(c, NEWCOMER);
	cluster_run(c, 1 * S);
	return is_ready(c, &(uint32_t){NEWCOMER});
}

static void a_new_host_checks_the_rest_when_it_is_ready(void **)
{
	struct cluster *c = large_catalogue(16910);

	(void)join(c, NEWCOMER, SEED);
	cluster_run(c, 2 * S);
	assert_in_range(stats_of(c, NEWCOMER).signatures_checked, ALL, ALL + EACH);
	assert_true(restarts_ready(c));
	assert_int_equal(stats_of(c, NEWCOMER).service_records, ALL);
	cluster_free(&c);
}

static void a_snapshot_without_all_services_makes_no_start_ready(void **)
{
	struct cluster *c = large_catalogue(16930);

	(void)join(c, NEWCOMER, SEED);
	assert_false(restarts_ready(c));
	assert_in_range(stats_of(c, NEWCOMER).service_records, 0, EACH);
	cluster_free(&c);
}

static void a_stop_checks_and_stores_all(void **)
{
	struct cluster *c = large_catalogue(16940);

	(void)join(c, NEWCOMER, SEED);
	assert_int_equal(cluster_announce_restart(c, NEWCOMER, 30), 0);
	cluster_wait_event(c, NEWCOMER, KITH_EVENT_LEAVE_DONE, CLUSTER_ANY, 3 * S + MS);
	assert_true(kith_node_is_checking(cluster_node(c, NEWCOMER)));
	assert_true(restarts_ready(c));
	assert_int_equal(stats_of(c, NEWCOMER).service_records, ALL);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_host_checks_few_signatures),
		cmocka_unit_test(a_manifest_outlasts_the_deletion_that_had_it),
		cmocka_unit_test(a_deployment_gets_one_manifest_at_its_end),
		cmocka_unit_test(a_new_host_checks_the_rest_when_it_is_ready),
		cmocka_unit_test(a_snapshot_without_all_services_makes_no_start_ready),
		cmocka_unit_test(a_stop_checks_and_stores_all),
	};

	return story_run(tests);
}
