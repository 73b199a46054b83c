/* SPDX-License-Identifier: ISC */
/*
 * Random promotions, crashes, reboots, cuts and wrong clocks, against a model that reads only the records.
 * KITH_SEED replays one run, and KITH_RUNS sets their number.
 */
#include "story/servers.h"

#include "base/rng.h"

#include <stdlib.h>

enum { LAST = C, RUNS = 20, FAULTS = 25 };

static unsigned defeats_seen;

/* Returns the claim in the viewer's record of the host, which has the term 0 and no flags if absent. */
static struct kith_role_claim recorded(uint32_t viewer, uint32_t host)
{
	struct kith_service s;
	struct kith_role_claim c;

	return kith_node_service(cluster_node(cluster, viewer), &cluster->nodes[host].mid,
				 kith_bytes_of("db"), &s) == 0 &&
			       kith_claim_of(&s, &c)
		       ? c
		       : (struct kith_role_claim){};
}

static unsigned known_as_superseded(uint32_t viewer)
{
	unsigned hosts = 0;

	for (uint32_t i = A; i <= LAST; i++) {
		const struct kith_role_claim own = recorded(viewer, i);

		if (own.tag.len == 0 || (own.flags & KITH_CLAIM_ENDED) != 0)
			continue;
		hosts |= (own.flags & KITH_CLAIM_SUPERSEDED) != 0 ? ONLY(i) : 0;
		for (uint32_t k = A; k <= LAST; k++) {
			const struct kith_role_claim other = recorded(viewer, k);

			if ((other.flags & KITH_CLAIM_PROMOTION) != 0 && other.term > own.term)
				hosts |= ONLY(i);
		}
	}
	return hosts;
}

static void run_checked(kith_us span_us)
{
	for (kith_us at = 0; at < span_us; at += STEP_US) {
		step();
		for (uint32_t i = 0; i <= LAST; i++) {
			const unsigned superseded = is_awake(i) ? known_as_superseded(i) : 0;

			defeats_seen += superseded != 0;
			CLUSTER_CHECK(cluster, superseded == 0 || (named_by(i) & superseded) == 0,
				      "%s names a superseded claim", cluster->nodes[i].name);
		}
	}
}

static void strike(struct kith_rng *rng)
{
	const uint32_t host = A + kith_rng_below(rng, LAST);
	struct server *s = &servers[host];

	if (!cluster_is_running(cluster, host)) {
		boot(host);
		return;
	}
	if (!is_awake(host)) {
		cluster_resume(cluster, host);
		return;
	}
	switch (kith_rng_below(rng, 12)) {
	case 0:
		s->is_down = !s->is_down;
		break;
	case 1:
		s->is_starting = !s->is_starting;
		break;
	case 2:
		power_off(host);
		break;
	case 3:
		restart_kithd(host);
		break;
	case 4:
		cluster_cut_off(cluster, host);
		break;
	case 5:
		cluster_heal(cluster);
		break;
	case 6:
		cluster_pause(cluster, host);
		break;
	case 7:
		cluster_wall_skew(cluster, host, (int64_t)kith_rng_below(rng, 7200000) - 3600000,
				  false);
		break;
	case 8:
		(void)kith_promote(host);
		break;
	default:
		s->is_primary = !s->is_primary;
	}
}

static void heal(void)
{
	cluster_heal(cluster);
	for (uint32_t i = A; i <= LAST; i++) {
		servers[i].is_down = servers[i].is_starting = false;
		if (!cluster_is_running(cluster, i))
			boot(i);
		else if (!is_awake(i))
			cluster_resume(cluster, i);
	}
	cluster_wait_all_see_all(cluster, 300 * S);
	cluster_wait_equal_roots(cluster, 300 * S);
	run_checked(3 * SETTLE_US);
}

static void try_seed(uint64_t seed)
{
	struct kith_rng rng;
	unsigned primaries = 0;
	uint32_t survivor;

	open_servers((struct role){"primary", seed % 2 == 0}, LAST, ONLY(A), seed);
	kith_rng_init_u64(&rng, seed);
	for (int i = 0; i < FAULTS; i++) {
		strike(&rng);
		run_checked(kith_rng_below(&rng, 25000) * MS);
	}
	heal();
	for (uint32_t i = A; i <= LAST; i++)
		primaries |= servers[i].is_primary ? ONLY(i) : 0;
	for (uint32_t i = 0; i <= LAST; i++)
		CLUSTER_CHECK(cluster, named_by(i) == (primaries & ~known_as_superseded(CLIENT)),
			      "after healing, %s names the hosts %#x", cluster->nodes[i].name,
			      named_by(i));
	/* No defeat is left when all other servers are replicas. */
	survivor = A + kith_rng_below(&rng, LAST);
	for (uint32_t i = A; i <= LAST; i++)
		servers[i].is_primary = i == survivor;
	run_checked(2 * SETTLE_US);
	for (uint32_t i = 0; i <= LAST; i++)
		CLUSTER_CHECK(cluster, named_by(i) == ONLY(survivor),
			      "%s does not name the only primary, %s", cluster->nodes[i].name,
			      cluster->nodes[survivor].name);
	close_servers();
}

static void all_hosts_follow_the_model(void **)
{
	const char *runs = getenv("KITH_RUNS");

	if (getenv("KITH_SEED") != NULL) {
		try_seed(cluster_seed(0));
		return;
	}
	for (uint64_t seed = 1; seed <= (runs != NULL ? strtoul(runs, NULL, 10) : RUNS); seed++)
		try_seed(seed);
	assert_true(defeats_seen > 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(all_hosts_follow_the_model)};

	return story_run(tests);
}
