/* SPDX-License-Identifier: ISC */
/*
 * The authority replaces both hubs of a star whose branches are each behind a NAT of their own,
 * 20 ms away. The former hubs lose power as soon as a new hub lists every member as following.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/hubs.h"
#include "sim/world/topology.h"

#include <kith/mesh.h>

enum { PUBLIC_HOSTS = 4, OLD_HUBS = 0x3, NEW_HUBS = 0xc, ENTRY = 2 };

static const kith_us rest_us = 20 * KITH_SECOND, patience_us = 600 * KITH_SECOND;

static const struct sim_table tables[] =
	SIM_ONE_TABLE("changes", {"hosts", "", 0}, {"loss", "%", 0}, {"false", "", 0},
		      {"followed", "s", 1}, {"confirmed", "s", 1}, {"hubs_sent", "kB", 0},
		      {"branch_sent", "kB", 1}, {"branch_rest", "B/s", 0});

struct sums {
	uint32_t false_failures;
	struct sim_samples followed, confirmed, hubs_sent, branch_sent, branch_rest;
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct sums *s = ctx;

	s->false_failures += e->kind == KITH_EVENT_FAILED &&
			     cluster_is_running(n->cluster, cluster_index(n->cluster, &e->mid));
}

static double sent_bytes(const struct cluster *c, uint32_t first, uint32_t end)
{
	uint64_t sum = 0;

	for (uint32_t i = first; i < end; i++)
		sum += c->net.hosts[i].udp_bytes_sent + c->net.hosts[i].tcp_bytes_sent;
	return (double)sum;
}

static double branch_bytes(const struct cluster *c)
{
	return sent_bytes(c, PUBLIC_HOSTS, c->count) / (c->count - PUBLIC_HOSTS);
}

static bool all_follow(struct cluster *c, void *)
{
	for (uint32_t i = 0; i < c->count; i++)
		if ((c->nodes[i].seed_hosts & NEW_HUBS) == 0 ||
		    kith_node_hubs_of(c->nodes[i].node, &c->nodes[i].mid) != KITH_HUBS_FOLLOWED)
			return false;
	return true;
}

static bool is_confirmed(struct cluster *c, void *)
{
	return cluster_are_hubs_followed(c, ENTRY);
}

static void change(struct cluster *c, struct sums *s)
{
	const double hubs_before = sent_bytes(c, 0, PUBLIC_HOSTS), branch_before = branch_bytes(c);
	const kith_us began = cluster_now(c);

	cluster_sign_hubs(c, NEW_HUBS);
	(void)cluster_publish_hubs(c, ENTRY);
	sim_samples_add_us(&s->followed,
			   cluster_wait(c, patience_us, all_follow, NULL, "all follow"));
	cluster_wait(c, patience_us, is_confirmed, NULL, "all have confirmed the hubs");
	sim_samples_add_us(&s->confirmed, cluster_now(c) - began);
	cluster_power_off(c, 0);
	cluster_power_off(c, 1);
	cluster_run(c, 3 * rest_us);
	cluster_wait_status_everywhere(c, 0, KITH_STATUS_FAILED, patience_us);
	sim_samples_add(&s->hubs_sent, (sent_bytes(c, 0, PUBLIC_HOSTS) - hubs_before) / 1000);
	sim_samples_add(&s->branch_sent, (branch_bytes(c) - branch_before) / 1000);
}

static void run_once(uint32_t hosts, uint32_t loss_ppm, uint64_t seed, struct sums *s)
{
	struct cluster *c = sim_large_cluster(hosts, seed, on_event, s);
	double before;

	c->opts.is_mesh_partial = true;
	c->net.weather.delay_us = 10 * KITH_MS;
	c->net.weather.loss_ppm = loss_ppm;
	cluster_sign_hubs(c, OLD_HUBS);
	for (uint32_t i = 0; i < hosts; i++) {
		if (i >= PUBLIC_HOSTS)
			topology_place(&c->net, i, i, 30 * KITH_SECOND);
		cluster_start(c, i);
		cluster_set_seeds(c, i);
	}
	cluster_wait_all_see_all(c, patience_us);
	cluster_wait(c, patience_us, is_confirmed, NULL, "all have confirmed the first hubs");
	cluster_run(c, 2 * rest_us);
	before = branch_bytes(c);
	cluster_run(c, rest_us);
	sim_samples_add(&s->branch_rest, (branch_bytes(c) - before) * 1e6 / (double)rest_us);
	change(c, s);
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
		(struct sim_value[]){
			SIM_NUMBER(hosts), SIM_NUMBER(loss_ppm / 1e4), SIM_NUMBER(s.false_failures),
			sim_samples_at(&s.followed, 1000), sim_samples_at(&s.confirmed, 1000),
			sim_samples_at(&s.hubs_sent, 1000), sim_samples_at(&s.branch_sent, 1000),
			sim_samples_at(&s.branch_rest, 1000)});
	SIM_SAMPLES_FREE(&s.followed, &s.confirmed, &s.hubs_sent, &s.branch_sent, &s.branch_rest);
	return s.false_failures == 0;
}

static enum sim_exit run(struct sim_trial *t)
{
	enum sim_exit result = SIM_HELD;
	struct sim_list losses;

	if (!sim_has_hosts(t, PUBLIC_HOSTS + 1) ||
	    !sim_list_shares(t->args, "loss", "0%,5%", &losses))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++)
		for (uint32_t k = 0; k < losses.count; k++)
			if (!run_row(t, (uint32_t)t->hosts.values[i], (uint32_t)losses.values[k]))
				result = SIM_BROKEN;
	return result;
}

const struct sim_experiment sim_hubs = {
	.name = "hubs",
	.synopsis = "the authority replaces both hubs of a star: the time and the bytes",
	.takes = " loss ",
	.hosts = "34,104",
	.runs = 3,
	.tables = tables,
	.plot = "set xlabel 'hosts'\nset ylabel 'seconds'\n"
		"plot $data using 1:5 title 'the former hubs may stop'\n",
	.run = run,
};
