/* SPDX-License-Identifier: ISC */
/*
 * Large partial meshes with three hubs, each on a link of 100 Mbit/s. The branches are behind a NAT
 * each, 30 ms away. In `branches` all other hosts are branches; in `laptops` they are servers beside
 * the hubs, except for 50.
 *
 * All hosts start at once. After a rest, a branch changes a tag, another loses power, and then a
 * third of the branches are cut off. Some hubs may restart shortly before each of those faults.
 *
 * hub_in_start is what a hub sends until a minute after all hosts agree. The last two columns are
 * what it sends until all hosts know of each fault.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/faults.h"
#include "sim/world/topology.h"

enum { HUBS = 3, LAPTOPS = 50, BRANCHES_MIN = 4, HUB_BYTES_PER_S = 100000000 / 8 };

static const kith_us rest_us = 31 * KITH_SECOND, patience_us = 300 * KITH_SECOND;

static const struct sim_table tables[] = SIM_ONE_TABLE(
	"meshes", {"hosts", "", 0}, {"loss", "%", 0}, {"false", "", 0}, {"start", "s", 1},
	{"start_max", "s", 1}, {"hub_in_start", "MB", 0}, {"change", "s", 2},
	{"change_max", "s", 2}, {"death", "s", 1}, {"death_max", "s", 1}, {"outage", "s", 1},
	{"outage_max", "s", 1}, {"branch", "B/s", 0}, {"hub", "B/s", 0}, {"hub_in_death", "KB", 0},
	{"hub_in_outage", "MB", 1});

struct sums {
	uint32_t false_failures;
	struct sim_samples start, hub_in_start, change, death, outage, branch, hub;
	struct sim_samples hub_in_death, hub_in_outage;
};

/* Hosts from `first` up to, but without, `end`. */
struct hosts {
	uint32_t first, end;
};

static bool is_connected(const struct cluster *c, uint32_t i)
{
	return cluster_is_running(c, i) && !c->net.hosts[i].offline;
}

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct sums *s = ctx;

	s->false_failures += e->kind == KITH_EVENT_FAILED && is_connected(n->cluster, n->index) &&
			     is_connected(n->cluster, cluster_index(n->cluster, &e->mid));
}

static double mean_bytes(const struct cluster *c, struct hosts h)
{
	uint64_t sum = 0;

	for (uint32_t i = h.first; i < h.end; i++)
		sum += c->net.hosts[i].udp_bytes_sent + c->net.hosts[i].tcp_bytes_sent;
	return (double)sum / (h.end - h.first);
}

static bool all_see_tag(struct cluster *c, void *arg)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (!cluster_tag_is(c, i, *(uint32_t *)arg, "role", "db"))
			return false;
	return true;
}

/* The lost hosts are the last ones, and all before them observe. */
static bool all_see_loss(struct cluster *c, void *arg)
{
	const struct hosts *lost = arg;

	for (uint32_t i = 0; i < lost->first; i++)
		for (uint32_t who = lost->first; who < lost->end; who++)
			if (cluster_status(c, i, who) != KITH_STATUS_FAILED)
				return false;
	return true;
}

static void start_all(struct cluster *c, uint32_t first_branch, uint32_t loss_ppm)
{
	struct net_weather wan = c->net.weather;

	wan.delay_us = 30 * KITH_MS;
	wan.loss_ppm = loss_ppm;
	net_zone_weather(&c->net, 0, 1, &wan);
	net_zone_weather(&c->net, 1, 1, &wan);
	if (first_branch == HUBS)
		c->net.weather = wan;
	c->opts.is_mesh_partial = true;
	for (uint32_t i = 0; i < c->count; i++) {
		if (i < HUBS) {
			c->net.hosts[i].link = (uint8_t)(i + 1);
			c->net.links[i + 1].shape = (struct link_shape){
				.bytes_per_s = HUB_BYTES_PER_S, .queue_us = 100 * KITH_MS};
		} else if (i >= first_branch) {
			c->net.hosts[i].zone = 1;
			topology_place(&c->net, i, i, 30 * KITH_SECOND);
		}
		c->nodes[i].seed_hosts = (1u << HUBS) - 1;
		cluster_start(c, i);
		cluster_set_seeds(c, i);
	}
}

static void measure_rest(struct cluster *c, struct hosts branches, struct sums *s)
{
	const struct hosts hubs = {0, HUBS};
	const double branch_bytes = mean_bytes(c, branches), hub_bytes = mean_bytes(c, hubs);
	const double rest_s = (double)rest_us / 1e6;

	cluster_run(c, rest_us);
	sim_samples_add(&s->branch, (mean_bytes(c, branches) - branch_bytes) / rest_s);
	sim_samples_add(&s->hub, (mean_bytes(c, hubs) - hub_bytes) / rest_s);
}

static void restart_hubs(struct cluster *c, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		cluster_keep(c, i);
		(void)cluster_announce_restart(c, i, 30);
		cluster_run(c, 100 * KITH_MS);
		cluster_restart(c, i);
		cluster_set_seeds(c, i);
	}
	if (count > 0)
		cluster_run(c, 3 * KITH_SECOND);
}

/* Returns the bytes that a hub sends until all know of the loss. */
static double measure_loss(struct cluster *c, struct hosts lost, struct sim_samples *times)
{
	const struct hosts hubs = {0, HUBS};
	const double before_bytes = mean_bytes(c, hubs);

	sim_samples_add_us(times,
			   cluster_wait(c, patience_us, all_see_loss, &lost, "all see the loss"));
	return mean_bytes(c, hubs) - before_bytes;
}

static void measure(struct cluster *c, struct hosts branches, uint32_t restarted, struct sums *s)
{
	struct hosts dead = {c->count - 1, c->count};
	struct hosts cut = {dead.first - (branches.end - branches.first) / 3, dead.first};

	sim_samples_add_us(&s->start,
			   cluster_wait(c, patience_us, sim_all_agree, NULL, "all agree"));
	cluster_run(c, 2 * rest_us);
	sim_samples_add(&s->hub_in_start, mean_bytes(c, (struct hosts){0, HUBS}) / 1e6);
	measure_rest(c, branches, s);
	(void)cluster_tag(c, branches.first, "role", "db");
	sim_samples_add_us(&s->change, cluster_wait(c, patience_us, all_see_tag, &branches.first,
						    "all see the tag"));
	restart_hubs(c, restarted);
	cluster_power_off(c, dead.first);
	sim_samples_add(&s->hub_in_death, measure_loss(c, dead, &s->death) / 1e3);
	cluster_run(c, rest_us / 3);
	restart_hubs(c, restarted);
	for (uint32_t i = cut.first; i < cut.end; i++)
		cluster_cut_off(c, i);
	sim_samples_add(&s->hub_in_outage, measure_loss(c, cut, &s->outage) / 1e6);
}

static bool run_row(struct sim_trial *t, struct hosts branches, uint32_t loss_ppm,
		    uint32_t restarted)
{
	struct sums s = {0};

	for (uint32_t run = 0; run < t->runs; run++) {
		struct cluster *c = sim_large_cluster(branches.end, t->seed + run, on_event, &s);

		sim_progress(t, "%u hosts, run %u of %u", c->count, run + 1, t->runs);
		start_all(c, branches.first, loss_ppm);
		measure(c, branches, restarted, &s);
		cluster_free(&c);
	}
	sim_result_row(&t->result, &tables[0],
		       (struct sim_value[]){
			       SIM_NUMBER(branches.end), SIM_NUMBER(loss_ppm / 1e4),
			       SIM_NUMBER(s.false_failures), sim_samples_at(&s.start, 500),
			       sim_samples_at(&s.start, 1000), sim_samples_at(&s.hub_in_start, 500),
			       sim_samples_at(&s.change, 500), sim_samples_at(&s.change, 1000),
			       sim_samples_at(&s.death, 500), sim_samples_at(&s.death, 1000),
			       sim_samples_at(&s.outage, 500), sim_samples_at(&s.outage, 1000),
			       sim_samples_at(&s.branch, 500), sim_samples_at(&s.hub, 500),
			       sim_samples_at(&s.hub_in_death, 500),
			       sim_samples_at(&s.hub_in_outage, 500)});
	SIM_SAMPLES_FREE(&s.start, &s.hub_in_start, &s.change, &s.death, &s.outage, &s.branch,
			 &s.hub, &s.hub_in_death, &s.hub_in_outage);
	return s.false_failures == 0;
}

static enum sim_exit run(struct sim_trial *t)
{
	const bool has_servers = t->experiment == &sim_laptops;
	enum sim_exit result = SIM_HELD;
	struct sim_list losses;
	uint64_t restarted;

	if (!sim_has_hosts(t, HUBS + (has_servers ? LAPTOPS + 1 : BRANCHES_MIN)) ||
	    !sim_args_number(t->args, "restarted", 0, HUBS, 0, &restarted) ||
	    !sim_list_shares(t->args, "loss", "0%,2%", &losses))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++) {
		const uint32_t count = (uint32_t)t->hosts.values[i];
		const struct hosts branches = {has_servers ? count - LAPTOPS : HUBS, count};

		for (uint32_t k = 0; k < losses.count; k++)
			if (!run_row(t, branches, (uint32_t)losses.values[k], (uint32_t)restarted))
				result = SIM_BROKEN;
	}
	return result;
}

static const char plot[] = "set xlabel 'hosts'\nset ylabel 'seconds'\n"
			   "plot $data using 1:9 title 'a death is known everywhere'\n";

const struct sim_experiment sim_branches = {
	.name = "branches",
	.synopsis =
		"three hubs watch branches behind NAT: a start, a change, a death and an outage",
	.takes = " loss restarted ",
	.hosts = "33,103",
	.runs = 3,
	.tables = tables,
	.plot = plot,
	.run = run,
};

const struct sim_experiment sim_laptops = {
	.name = "laptops",
	.synopsis = "the same with 50 laptops behind NAT beside many servers",
	.takes = " loss restarted ",
	.hosts = "150",
	.runs = 3,
	.tables = tables,
	.plot = plot,
	.run = run,
};
