/* SPDX-License-Identifier: ISC */
/* A host that joins or restarts learns which members are gone, and since when. */
#include "story/story.h"

#include "sim/world/offers.h"

enum { SEED, DEAD, NEW, OTHER };
enum death { POWER_CUT, KILL, SIGTERM, LEAVE };

static struct cluster *new_cluster(uint32_t hosts, uint64_t seed, kith_us forget_after_us)
{
	struct cluster_opts o;

	cluster_opts_init(&o, cluster_seed(seed));
	o.reap_after = forget_after_us;
	return cluster_new(hosts, &o);
}

static void join(struct cluster *c, uint32_t host, uint32_t seed)
{
	cluster_start(c, host);
	cluster_join(c, host, seed);
}

/* Starts SEED, DEAD and the hosts from OTHER up to `end`. DEAD registers a service. */
static void boot(struct cluster *c, uint32_t end)
{
	cluster_start(c, SEED);
	join(c, DEAD, SEED);
	for (uint32_t i = OTHER; i < end; i++)
		join(c, i, SEED);
	cluster_wait_all_see_all(c, 20 * S);
	assert_int_equal(cluster_offer(c, DEAD, "web", 80, 0), 0);
	cluster_wait_equal_roots(c, 20 * S);
}

static void die(struct cluster *c, enum death death)
{
	if (death == SIGTERM) {
		assert_int_equal(cluster_announce_restart(c, DEAD, 30), 0);
		cluster_wait_status_everywhere(c, DEAD, KITH_STATUS_RESTARTING, 5 * S);
	} else if (death == LEAVE) {
		assert_int_equal(cluster_leave(c, DEAD), 0);
		cluster_wait_status_everywhere(c, DEAD, KITH_STATUS_LEFT, 5 * S);
	}
	(death == KILL ? cluster_crash : cluster_power_off)(c, DEAD);
	if (death != LEAVE)
		cluster_wait_status_everywhere(c, DEAD, KITH_STATUS_FAILED, 60 * S);
}

static bool is_served(struct cluster *c, uint32_t host)
{
	return cluster_is_running(c, host) && cluster_offered(c, host, DEAD, "web") != 0;
}

/* Runs until `host` has its own verdict, and checks the answers after every single input. */
static void never_served_until_failed(struct cluster *c, uint32_t host)
{
	const kith_us until = cluster_now(c) + 60 * S;

	while (cluster_status(c, host, DEAD) != KITH_STATUS_FAILED) {
		assert_true(cluster_step(c, until));
		assert_false(is_served(c, host));
	}
}

/* A lone survivor still has the service in its gossip queue, and has reported no suspicion. */
static void a_newcomer_never_serves_the_dead(void **state)
{
	(void)state;
	for (enum death death = POWER_CUT; death <= SIGTERM; death++)
		for (uint32_t hosts = OTHER; hosts <= 6; hosts += 3) {
			struct cluster *c = new_cluster(hosts, 4100 + death, 0);
			struct kith_member there, here;

			boot(c, hosts);
			die(c, death);
			join(c, NEW, SEED);
			never_served_until_failed(c, NEW);
			assert_true(cluster_member(c, SEED, DEAD, &there));
			assert_true(cluster_member(c, NEW, DEAD, &here));
			assert_false(here.unconfirmed);
			assert_true(cluster_clock(c, NEW) - here.since + 10 * MS >=
				    cluster_clock(c, SEED) - there.since);
			cluster_free(&c);
		}
}

static bool has_synced(struct cluster *c, void *unused)
{
	struct kith_view v;

	(void)unused;
	cluster_view(c, NEW, &v);
	return v.synced != KITH_NEVER;
}

/* The first newcomer has no verdict yet, and is the only source of the second. */
static void a_newcomer_passes_the_report_on(void **state)
{
	(void)state;
	for (enum death death = POWER_CUT; death <= SIGTERM; death++) {
		struct cluster *c = new_cluster(4, 4110 + death, 0);

		boot(c, OTHER);
		die(c, death);
		join(c, NEW, SEED);
		cluster_wait(c, S, has_synced, NULL, "the newcomer has synchronised");
		cluster_cut_off(c, SEED);
		join(c, OTHER, NEW);
		never_served_until_failed(c, OTHER);
		cluster_free(&c);
	}
}

/* After a power cut its records equal the seed's, so the sync itself transfers nothing. */
static void a_restarted_host_learns_at_first_contact(void **state)
{
	(void)state;
	for (enum death death = POWER_CUT; death <= SIGTERM; death++) {
		struct cluster *c = new_cluster(5, 4120 + death, 0);

		boot(c, 5);
		join(c, NEW, SEED);
		cluster_wait_all_see_all(c, 20 * S);
		cluster_wait_equal_roots(c, 20 * S);
		cluster_keep(c, NEW);
		cluster_crash(c, NEW);
		die(c, death);
		join(c, NEW, SEED);
		assert_true(is_served(c, NEW));
		cluster_wait(c, 10 * S, has_synced, NULL, "the host has synchronised");
		assert_false(is_served(c, NEW));
		/* Its snapshot keeps the report. */
		cluster_keep(c, NEW);
		cluster_restart(c, NEW);
		assert_false(is_served(c, NEW));
		never_served_until_failed(c, NEW);
		cluster_free(&c);
	}
}

static bool newcomer_serves(struct cluster *c, void *unused)
{
	(void)unused;
	return is_served(c, NEW);
}

/* The seed is cut off from a live member, and has considered it failed for almost forget-after. */
static void a_wrong_report_costs_a_round_trip(void **state)
{
	struct cluster *c = new_cluster(3, 4130, 100 * S);

	(void)state;
	boot(c, OTHER);
	cluster_cut(c, SEED, DEAD);
	cluster_wait_status(c, SEED, DEAD, KITH_STATUS_FAILED, 60 * S);
	cluster_run(c, 95 * S);
	join(c, NEW, SEED);
	cluster_wait(c, S, has_synced, NULL, "the newcomer has synchronised");
	cluster_wait(c, 10 * MS, newcomer_serves, NULL, "the newcomer serves the live member");
	cluster_steady(c, NEW, DEAD, "web");
	cluster_run(c, 130 * S);
	cluster_free(&c);
}

/* Each worker replaces the one before, sooner than a restart grace or a sweep would end. */
static void the_dead_are_not_handed_down(void **state)
{
	enum { HOSTS = 14 };

	(void)state;
	for (enum death death = POWER_CUT; death <= LEAVE; death++) {
		struct cluster *c = new_cluster(HOSTS, 4140 + death, 60 * S);
		kith_us due;

		boot(c, OTHER);
		die(c, death);
		due = cluster_now(c) + 60 * S;
		for (uint32_t i = NEW; i < HOSTS; i++) {
			const bool is_due = cluster_now(c) > due;

			join(c, i, i == NEW ? SEED : i - 1);
			cluster_run(c, 5 * S);
			if (i > NEW)
				assert_int_equal(cluster_leave(c, i - 1), 0);
			cluster_run(c, 11 * S);
			if (i > NEW)
				cluster_crash(c, i - 1);
			assert_int_equal(cluster_status(c, i, DEAD) == CLUSTER_UNKNOWN, is_due);
		}
		cluster_free(&c);
	}
}

/* The snapshot has two entries for the member: alive, and later failed. */
static void a_restart_does_not_revive_the_forgotten(void **state)
{
	struct cluster *c = new_cluster(4, 4150, 100 * S);

	(void)state;
	boot(c, 4);
	cluster_keep(c, SEED);
	die(c, KILL);
	cluster_run(c, 90 * S);
	cluster_keep(c, SEED);
	cluster_crash(c, SEED);
	cluster_run(c, 20 * S);
	cluster_start(c, SEED);
	assert_int_equal(cluster_status(c, SEED, OTHER), KITH_STATUS_ALIVE);
	assert_int_equal(cluster_status(c, SEED, DEAD), CLUSTER_UNKNOWN);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_newcomer_never_serves_the_dead),
		cmocka_unit_test(a_newcomer_passes_the_report_on),
		cmocka_unit_test(a_restarted_host_learns_at_first_contact),
		cmocka_unit_test(a_wrong_report_costs_a_round_trip),
		cmocka_unit_test(the_dead_are_not_handed_down),
		cmocka_unit_test(a_restart_does_not_revive_the_forgotten),
	};

	return story_run(tests);
}
