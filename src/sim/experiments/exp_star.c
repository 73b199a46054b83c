/* SPDX-License-Identifier: ISC */
/*
 * A partial mesh of two hubs, and branches that are each behind a NAT of their own, 20 ms away.
 * All hosts start at once. After a rest, a branch changes a tag, another loses power, and then a
 * hub loses power.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/topology.h"

enum { HUBS = 2 };

static const kith_us rest_us = 20 * KITH_SECOND, patience_us = 300 * KITH_SECOND;

static const struct sim_table tables[] = SIM_ONE_TABLE(
	"stars", {"hosts", "", 0}, {"loss", "%", 0}, {"false", "", 0}, {"change", "s", 2},
	{"change_max", "s", 2}, {"death", "s", 1}, {"death_max", "s", 1}, {"hub", "B/s", 0},
	{"hub_in_death", "B/s", 0}, {"last_hub", "B/s", 0});

struct sums {
	uint32_t false_failures;
	struct sim_samples change, death, hub, hub_in_death, last_hub;
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct sums *s = ctx;

	s->false_failures += e->kind == KITH_EVENT_FAILED &&
			     cluster_is_running(n->cluster, cluster_index(n->cluster, &e->mid));
}

static uint64_t hub_bytes(const struct cluster *c)
{
	return c->net.hosts[0].udp_bytes_sent + c->net.hosts[0].tcp_bytes_sent;
}

/* Runs for rest_us, or longer until all know that `victim` has died. Returns the time that took. */
static kith_us sample_hub(struct cluster *c, uint32_t victim, struct sim_samples *bytes_per_s)
{
	const uint64_t before = hub_bytes(c);
	const kith_us began = cluster_now(c);
	kith_us known_us = 0;

	if (victim != CLUSTER_ANY) {
		cluster_power_off(c, victim);
		known_us =
			cluster_wait_status_everywhere(c, victim, KITH_STATUS_FAILED, patience_us);
	}
	if (known_us < rest_us)
		cluster_run(c, rest_us - known_us);
	sim_samples_add(bytes_per_s,
			(double)(hub_bytes(c) - before) * 1e6 / (double)(cluster_now(c) - began));
	return known_us;
}

static bool is_tagged(struct cluster *c, void *)
{
	struct kith_member m;

	for (uint32_t i = 0; i < c->count; i++)
		if (!cluster_member(c, i, HUBS, &m) || m.tags.len <= 1)
			return false;
	return true;
}

static void run_once(uint32_t hosts, uint32_t loss_ppm, uint64_t seed, struct sums *s)
{
	struct cluster *c = sim_large_cluster(hosts, seed, on_event, s);

	c->opts.is_mesh_partial = true;
	c->net.weather.delay_us = 10 * KITH_MS;
	c->net.weather.loss_ppm = loss_ppm;
	for (uint32_t i = 0; i < hosts; i++) {
		if (i >= HUBS)
			topology_place(&c->net, i, i, 30 * KITH_SECOND);
		c->nodes[i].seed_hosts = (1u << HUBS) - 1;
		cluster_start(c, i);
		cluster_set_seeds(c, i);
	}
	cluster_wait_all_see_all(c, patience_us);
	cluster_run(c, 2 * rest_us);
	sample_hub(c, CLUSTER_ANY, &s->hub);
	(void)cluster_tag(c, HUBS, "role", "db");
	sim_samples_add_us(&s->change,
			   cluster_wait(c, patience_us, is_tagged, NULL, "all see the tag"));
	sim_samples_add_us(&s->death, sample_hub(c, hosts - 1, &s->hub_in_death));
	sample_hub(c, 1, &s->last_hub);
	cluster_free(&c);
}

static bool run_row(struct sim_trial *t, uint32_t hosts, uint32_t loss_ppm)
{
	struct sums s = {0};

	for (uint32_t run = 0; run < t->runs; run++) {
		sim_progress(t, "%u hosts, run %u of %u", hosts, run + 1, t->runs);
		run_once(hosts, loss_ppm, t->seed + run, &s);
	}
	sim_result_row(
		&t->result, &tables[0],
		(struct sim_value[]){SIM_NUMBER(hosts), SIM_NUMBER(loss_ppm / 1e4),
				     SIM_NUMBER(s.false_failures), sim_samples_at(&s.change, 500),
				     sim_samples_at(&s.change, 1000), sim_samples_at(&s.death, 500),
				     sim_samples_at(&s.death, 1000), sim_samples_at(&s.hub, 1000),
				     sim_samples_at(&s.hub_in_death, 1000),
				     sim_samples_at(&s.last_hub, 1000)});
	SIM_SAMPLES_FREE(&s.change, &s.death, &s.hub, &s.hub_in_death, &s.last_hub);
	return s.false_failures == 0;
}

static enum sim_exit run(struct sim_trial *t)
{
	enum sim_exit result = SIM_HELD;
	struct sim_list losses;

	if (!sim_has_hosts(t, HUBS + 2) || !sim_list_shares(t->args, "loss", "0%,5%", &losses))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++)
		for (uint32_t k = 0; k < losses.count; k++)
			if (!run_row(t, (uint32_t)t->hosts.values[i], (uint32_t)losses.values[k]))
				result = SIM_BROKEN;
	return result;
}

const struct sim_experiment sim_star = {
	.name = "star",
	.synopsis = "branches behind NAT reach only two hubs: delays, and the load of a hub",
	.takes = " loss ",
	.hosts = "32,102",
	.runs = 3,
	.tables = tables,
	.plot = "set xlabel 'hosts'\nset ylabel 'seconds'\n"
		"plot $data using 1:7 title 'a death is known everywhere'\n",
	.run = run,
};
