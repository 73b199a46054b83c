/* SPDX-License-Identifier: ISC */
/*
 * Sessions come to their end (4-security.md §5.8): after a day, and when a machine went back to a
 * snapshot, so that others take its packets for old ones.
 */
#include "story/story.h"

#include "sim/world/process.h"

#include <string.h>

#define HOUR (3600 * S)

/* --- a machine with snapshots ----------------------------------------------------------------- */

enum { MACHINE_MEMORY = 64 * 1024 * 1024, MACHINE_LINE = 16 };

/* All memory of one node, which lies where it lay when it is taken back. Nothing is used twice. */
struct machine {
	uint32_t host;
	size_t used, used_then;
	uint64_t last_stream;
	alignas(MACHINE_LINE) uint8_t memory[MACHINE_MEMORY];
	uint8_t snapshot[MACHINE_MEMORY];
};
static struct machine machine;

static void *machine_realloc(void *ctx, void *p, size_t size)
{
	struct machine *m = ctx;
	uint8_t *new = m->memory + m->used + MACHINE_LINE;
	size_t had = 0;

	assert_true(size <= MACHINE_MEMORY - m->used - 2 * MACHINE_LINE);
	memcpy(new - sizeof(size), &size, sizeof(size));
	if (p != NULL)
		memcpy(&had, (uint8_t *)p - sizeof(had), sizeof(had));
	memcpy(new, p != NULL ? p : new, had < size ? had : size);
	m->used += MACHINE_LINE + (size + MACHINE_LINE - 1) / MACHINE_LINE * MACHINE_LINE;
	return new;
}

static void machine_free(void *ctx, void *p)
{
	(void)ctx;
	(void)p;
}

static void machine_start(struct cluster *c, uint32_t i)
{
	struct kith_config config;

	machine.host = i;
	machine.used = 0;
	cluster_config(c, i, &config);
	config.alloc = (struct kith_alloc){machine_realloc, machine_free, &machine};
	assert_int_equal(cluster_start_with(c, i, &config), 0);
}

static bool has_only_idle_streams(struct cluster *c, void *arg)
{
	const struct machine *m = arg;
	struct kith_stats stats;

	cluster_stats(c, m->host, &stats);
	return stats.streams == 2;
}

/* Only the two idle connections, which carry no data, survive the return to a snapshot. */
static void machine_save(struct cluster *c)
{
	cluster_wait(c, 60 * S, has_only_idle_streams, &machine, "only idle connections");
	memcpy(machine.snapshot, machine.memory, machine.used);
	machine.used_then = machine.used;
	machine.last_stream = c->nodes[machine.host].last_stream;
}

static void machine_revert(struct cluster *c)
{
	static const uint8_t entropy[32] = {1};

	cluster_wait(c, 60 * S, has_only_idle_streams, &machine, "only idle connections");
	memcpy(machine.memory, machine.snapshot, machine.used_then);
	machine.used = machine.used_then;
	c->nodes[machine.host].last_stream = machine.last_stream;
	kith_node_reseed(c->nodes[machine.host].node, entropy);
	process_tick(&c->nodes[machine.host]);
}

/* --- back to a snapshot ------------------------------------------------------------------------ */

static struct cluster *with_machine(uint32_t n, uint64_t seed)
{
	struct cluster *c = story_new(n, seed);
	uint32_t i;

	machine_start(c, n - 1);
	for (i = 0; i < n - 1; i++)
		cluster_start(c, i);
	cluster_run(c, S);
	for (i = 1; i < n; i++)
		cluster_join(c, i, 0);
	cluster_wait_all_see_all(c, 10 * S);
	cluster_run(c, 20 * S);
	return c;
}

/* Counters begin where they were, ten minutes of packets behind: nobody would open one of this machine for
 * as long. */
static void a_snapshot_is_heard_soon(void **state)
{
	static const uint32_t sizes[] = {2, 6};
	size_t k;

	(void)state;
	for (k = 0; k < 2; k++) {
		struct cluster *c = with_machine(sizes[k], 2400 + k);
		uint64_t replays, by_stream;

		machine_save(c);
		cluster_run(c, 600 * S);
		cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_FAILED);
		replays = CLUSTER_TOTAL(c, drops.replay);
		machine_revert(c);
		cluster_run(c, 20 * S);
		assert_true(CLUSTER_TOTAL(c, drops.replay) > replays);
		replays = CLUSTER_TOTAL(c, drops.replay);
		by_stream = CLUSTER_TOTAL(c, rounds_stream);
		cluster_run(c, 60 * S);
		assert_int_equal(CLUSTER_TOTAL(c, drops.replay), replays);
		assert_int_equal(CLUSTER_TOTAL(c, rounds_stream), by_stream);
		cluster_free(&c);
	}
}

/* The machine's own time went on from the snapshot, and its wall clock is put right at once. */
static void a_clock_that_jumps_is_enough(void **state)
{
	struct cluster *c = with_machine(6, 2410);
	struct cluster_node *n = &c->nodes[5];
	const uint64_t sessions = CLUSTER_TOTAL(c, sessions);
	uint64_t by_stream;

	(void)state;
	machine_save(c);
	n->clock_base = cluster_clock(c, 5);
	n->world_base = cluster_now(c);
	cluster_run(c, 600 * S);
	by_stream = CLUSTER_TOTAL(c, rounds_stream);
	n->world_base = cluster_now(c);
	machine_revert(c);
	cluster_wall_skew(c, 5, 0, true);
	assert_int_equal(CLUSTER_TOTAL(c, sessions), sessions + 1);
	cluster_run(c, 60 * S);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_stream), by_stream);
	cluster_free(&c);
}

/* --- under way ---------------------------------------------------------------------------------- */

static uint64_t troubles(struct cluster *c)
{
	return CLUSTER_TOTAL(c, rounds_failed) + CLUSTER_TOTAL(c, rounds_relayed) +
	       CLUSTER_TOTAL(c, rounds_stream) + CLUSTER_TOTAL(c, drops.replay);
}

/* A hundred probes a second in all, and each answered by a datagram, whoever begins a new session, one
 * after the other or all at once. */
static void no_probe_fails(void **state)
{
	struct cluster_opts o;
	struct cluster *c;
	uint64_t before, rounds, sessions;
	uint32_t i;

	(void)state;
	cluster_opts_init(&o, cluster_seed(2420));
	o.timing.period = 100 * MS;
	o.timing.probe_timeout = 40 * MS;
	o.timing.relay_timeout = 40 * MS;
	c = cluster_new(10, &o);
	cluster_join_all(c);
	before = troubles(c);
	rounds = CLUSTER_TOTAL(c, rounds);
	sessions = CLUSTER_TOTAL(c, sessions);
	for (i = 0; i < 10; i++) {
		cluster_wall_skew(c, i, 6000, true);
		cluster_run(c, S);
	}
	cluster_run(c, 600 * S);
	for (i = 0; i < 10; i++)
		cluster_wall_skew(c, i, 0, true);
	cluster_run(c, 200 * S);
	assert_int_equal(CLUSTER_TOTAL(c, sessions), sessions + 20);
	assert_true(CLUSTER_TOTAL(c, rounds) - rounds > 80000);
	assert_int_equal(troubles(c), before);
	cluster_free(&c);
}

/* Hosts that talk once a minute: three days are short. One misses a day, and with it all the others' new
 * sessions, and they its. */
static void every_day_has_its_session(void **state)
{
	struct cluster_opts o;
	struct cluster *c;

	(void)state;
	cluster_opts_init(&o, cluster_seed(2430));
	o.timing.period = 60 * S;
	o.timing.gossip_tick = 10 * S;
	o.reap_after = 100 * HOUR;
	c = cluster_new(5, &o);
	cluster_join_all(c);
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_SUSPECT);
	cluster_run(c, 24 * HOUR);
	assert_int_equal(CLUSTER_TOTAL(c, sessions), 10);
	cluster_run(c, 24 * HOUR);
	assert_true(CLUSTER_TOTAL(c, sessions) >= 15);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_failed), 0);
	cluster_allow_all(c);
	cluster_cut_off(c, 4);
	cluster_run(c, 25 * HOUR);
	cluster_reconnect(c, 4);
	cluster_wait_all_see_all(c, 10 * 60 * S);
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_FAILED);
	cluster_run(c, 5 * HOUR);
	cluster_free(&c);
}

/* What it signs is from the future for the others. They know the session that it had before. */
static void a_wrong_clock_keeps_its_session(void **state)
{
	struct cluster_opts o;
	struct cluster *c;

	(void)state;
	cluster_opts_init(&o, cluster_seed(2440));
	o.timing.period = 60 * S;
	o.timing.gossip_tick = 10 * S;
	c = cluster_new(5, &o);
	cluster_join_all(c);
	cluster_run(c, HOUR);
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_SUSPECT);
	cluster_wall_skew(c, 3, 30 * HOUR / MS, true);
	cluster_run(c, 40 * HOUR);
	cluster_wall_skew(c, 3, 0, true);
	cluster_run(c, HOUR);
	assert_true(cluster_have_equal_roots(c));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_snapshot_is_heard_soon),
		cmocka_unit_test(a_clock_that_jumps_is_enough),
		cmocka_unit_test(no_probe_fails),
		cmocka_unit_test(every_day_has_its_session),
		cmocka_unit_test(a_wrong_clock_keeps_its_session),
	};

	return story_run(tests);
}
