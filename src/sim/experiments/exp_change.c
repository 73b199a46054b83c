/* SPDX-License-Identifier: ISC */
/*
 * Change: in a cluster at rest one host after the other sets a tag. Measured for each: when each of the
 * others knew, when all did, and what all sent from there on until then. With loss, who is missed by
 * gossip has to find out. `cost` is the traffic above that at rest, with IPv4 and UDP headers.
 */
#include "sim/world/claims.h"
#include "sim/experiments/experiment.h"
#include "sim/world/insider.h"

#include <stdio.h>

#define WITHIN (60 * KITH_SECOND)
#define BETWEEN (10 * KITH_SECOND) /* the news of one are over before the next */
#define SETTLE (45 * KITH_SECOND)  /* young sessions send large introductions */
enum { CHANGES = 20, UDP_HEADERS = 28 };

static const struct sim_table tables[] = SIM_ONE_TABLE("sizes",
	{"hosts", "", 0},
	{"loss", "%", 1},
	{"changes", "", 0},
	{"each_median", "s", 3},
	{"each_p99", "s", 3},
	{"all_median", "s", 3},
	{"all_p99", "s", 3},
	{"all_max", "s", 3},
	{"missed", "", 0},
	{"datagrams", "/host", 1},
	{"sent", "B/host", 0},
	{"cost", "B/host", 0});

struct sums {
	struct sim_samples each, all, datagrams, sent, cost;
	double rest_bytes_per_us;
	uint32_t missed;
};

struct watch {
	struct sums *sums;
	uint32_t who, known;
	kith_us began, last; /* began 0: nothing is asked */
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct watch *w = ctx;

	if (w->began == 0 || e->kind != KITH_EVENT_UPDATED || cluster_index(n->cluster, &e->mid) != w->who)
		return;
	w->known++;
	w->last = cluster_now(n->cluster);
	sim_samples_add_us(&w->sums->each, w->last - w->began);
}

static bool is_known(struct cluster *c, void *arg)
{
	const struct watch *w = arg;

	return w->known == c->count - 1;
}

static double bytes_since(const struct cluster *c, struct sim_traffic before)
{
	const struct sim_traffic now = sim_traffic_of(c);

	return (double)(now.bytes - before.bytes +
			UDP_HEADERS * (now.datagrams - before.datagrams));
}

static double measure_rest(struct cluster *c)
{
	struct sim_traffic before;

	cluster_run(c, SETTLE);
	before = sim_traffic_of(c);
	cluster_run(c, 2 * BETWEEN);
	return bytes_since(c, before) / (2.0 * BETWEEN);
}

static void change(struct cluster *c, struct watch *w, uint32_t number)
{
	const struct sim_traffic before = sim_traffic_of(c);
	const kith_us began = cluster_now(c);
	struct sums *s = w->sums;
	char value[16];
	double rest_bytes;

	snprintf(value, sizeof(value), "%u", number);
	w->who = (uint32_t)world_below(&c->world, c->count);
	w->known = 0;
	w->began = began;
	if (cluster_tag(c, w->who, "number", value) != 0 || !cluster_try_wait(c, WITHIN, is_known, w))
		s->missed++;
	else
		sim_samples_add_us(&s->all, w->last - w->began);
	w->began = 0;
	cluster_run(c, BETWEEN);
	sim_traffic_note(c, before, c->count, &s->datagrams, &s->sent);
	rest_bytes = s->rest_bytes_per_us * (double)(cluster_now(c) - began);
	sim_samples_add(&s->cost, (bytes_since(c, before) - rest_bytes) / c->count);
}

/* Under heavy loss, the traffic at rest can vary by more than a change costs. */
static struct sim_value mean_cost(struct sim_samples *cost)
{
	return sim_samples_at(cost, 100).number > 0 ? sim_samples_mean(cost) : SIM_UNKNOWN;
}

static bool run_row(struct sim_trial *t, uint32_t hosts, uint32_t loss_ppm, uint32_t insiders)
{
	struct sums s = {.missed = 0};
	struct watch w = {.sums = &s};
	struct cluster *c;
	bool is_fine = true;
	uint32_t k, i;

	for (k = 0; k < t->runs && is_fine; k++) {
		c = sim_large_cluster(hosts, t->seed + k, on_event, &w);
		is_fine = sim_join_all(t, c, k);
		c->net.weather.loss_ppm = loss_ppm;
		for (i = 0; i < insiders && i < hosts; i++)
			cluster_insider(c, i, 1 << INSIDER_WITHHOLD);
		s.rest_bytes_per_us = measure_rest(c);
		for (i = 0; i < CHANGES && is_fine; i++) {
			sim_progress(t, "%u hosts, run %u of %u: change %u of %d", hosts, k + 1, t->runs,
				     i + 1, CHANGES);
			change(c, &w, i);
		}
		cluster_free(&c);
	}
	sim_result_row(&t->result, &tables[0], (struct sim_value[]){
		SIM_NUMBER(hosts), SIM_NUMBER(loss_ppm / 1e4), SIM_NUMBER(s.all.count + s.missed),
		sim_samples_at(&s.each, 500), sim_samples_at(&s.each, 990), sim_samples_at(&s.all, 500),
		sim_samples_at(&s.all, 990), sim_samples_at(&s.all, 1000), SIM_NUMBER(s.missed),
		sim_samples_mean(&s.datagrams), sim_samples_mean(&s.sent), mean_cost(&s.cost)});
	is_fine = is_fine && s.missed == 0;
	SIM_SAMPLES_FREE(&s.each, &s.all, &s.datagrams, &s.sent, &s.cost);
	return is_fine;
}

static enum sim_exit run(struct sim_trial *t)
{
	enum sim_exit result = SIM_HELD;
	struct sim_list loss;
	uint64_t insiders;
	uint32_t i, k;

	if (!sim_list_shares(t->args, "loss", "0%,30%", &loss) ||
	    !sim_args_number(t->args, "insiders", 0, CLUSTER_NODES_MAX, 0, &insiders))
		return SIM_USAGE;
	for (i = 0; i < t->hosts.count; i++)
		for (k = 0; k < loss.count; k++)
			if (!run_row(t, (uint32_t)t->hosts.values[i], (uint32_t)loss.values[k],
				     (uint32_t)insiders))
				result = SIM_BROKEN;
	return result;
}

const struct sim_experiment sim_change = {
	.name = "change",
	.synopsis = "one host sets a tag: propagation time",
	.takes = " loss insiders ",
	.hosts = "32,128",
	.runs = 1,
	.tables = tables,
	.plot = "set xlabel 'hosts'\nset ylabel 's to reach all hosts'\n"
		"plot $data using 1:6 with points pointtype 7 title 'median', "
		"$data using 1:8 with points pointtype 6 title 'max'\n",
	.run = run,
};
