/* SPDX-License-Identifier: ISC */
/*
 * What members achieve that lie (sim/world/insider.h): a row for each of their ways, after one without
 * them. For a while they do as they like at loss; then an honest host loses its power. Measured at the
 * honest hosts: how often one of them was held suspect and failed by another, and signed that it lives;
 * what each checked and sent for it; and how long it took until all knew of the one that was gone.
 */
#include "sim/world/claims.h"
#include "sim/experiments/experiment.h"
#include "sim/world/insider.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GONE_WITHIN (120 * KITH_SECOND)

static const struct sim_table tables[] = SIM_ONE_TABLE("ways",
	{"way", "", -1},
	{"hosts", "", 0},
	{"insiders", "", 0},
	{"minutes", "", 0},
	{"failed", "", 0},
	{"suspected", "/min", 2},
	{"refuted", "/min", 1},
	{"checked", "/s/host", 1},
	SIM_TRAFFIC_RATE_COLUMNS,
	{"gone_max", "s", 1},
	{"missed", "", 0});

struct sums {
	struct sim_samples checked, datagrams, sent, gone;
	uint32_t failed, missed;
	uint64_t suspected, refuted;
};

struct watch {
	struct sums *sums;
	bool *is_insider; /* by host */
	uint32_t gone;    /* CLUSTER_ANY: nobody yet */
	bool is_on;
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct watch *w = ctx;
	const uint32_t who = cluster_index(n->cluster, &e->mid);

	if (!w->is_on || who == CLUSTER_ANY || who == w->gone || w->is_insider[who] ||
	    w->is_insider[n->index])
		return;
	w->sums->suspected += e->kind == KITH_EVENT_SUSPECT;
	w->sums->failed += e->kind == KITH_EVENT_FAILED;
}

/* What the honest hosts have done so far. */
struct work {
	uint64_t refuted, checked, datagrams, bytes;
};

static struct work work_of(struct cluster *c, const struct watch *w)
{
	struct work sum = {0, 0, 0, 0};
	struct kith_stats s;
	uint32_t i;

	for (i = 0; i < c->count; i++) {
		if (w->is_insider[i])
			continue;
		kith_node_stats(c->nodes[i].node, &s);
		sum.refuted += s.refutations;
		sum.checked += s.signatures_checked;
		sum.datagrams += c->net.hosts[i].udp_sent;
		sum.bytes += c->net.hosts[i].udp_bytes_sent + c->net.hosts[i].tcp_bytes_sent;
	}
	return sum;
}

static bool is_known(struct cluster *c, void *arg)
{
	const struct watch *w = arg;
	uint32_t i;

	for (i = 0; i < c->count; i++)
		if (i != w->gone && !w->is_insider[i] &&
		    cluster_status(c, i, w->gone) != KITH_STATUS_FAILED)
			return false;
	return true;
}

static void lose_one(struct cluster *c, struct watch *w)
{
	const kith_us began = cluster_now(c);

	do
		w->gone = (uint32_t)world_below(&c->world, c->count);
	while (w->is_insider[w->gone]);
	cluster_power_off(c, w->gone);
	if (cluster_try_wait(c, GONE_WITHIN, is_known, w))
		sim_samples_add_us(&w->sums->gone, cluster_now(c) - began);
	else
		w->sums->missed++;
}

/* One setting of an experiment. */
struct setting {
	const char *way;
	uint32_t ways, hosts, insiders, loss_ppm;
	kith_us length;
};

static void go_on(struct sim_trial *t, struct cluster *c, const struct setting *g, struct watch *w,
		  uint32_t run)
{
	const double host_s = (double)g->length / 1e6 * (g->hosts - g->insiders);
	const kith_us until = cluster_now(c) + g->length;
	const struct work before = work_of(c, w);
	struct work after;

	while (cluster_now(c) < until) {
		cluster_run(c, until - cluster_now(c) < KITH_SECOND ? until - cluster_now(c) : KITH_SECOND);
		sim_progress(t, "%s, %u insiders of %u, run %u of %u: %.0f s left", g->way, g->insiders, g->hosts,
			     run + 1, t->runs, (double)(until - cluster_now(c)) / 1e6);
	}
	after = work_of(c, w);
	w->sums->refuted += after.refuted - before.refuted;
	sim_samples_add(&w->sums->checked, (double)(after.checked - before.checked) / host_s);
	sim_samples_add(&w->sums->datagrams, (double)(after.datagrams - before.datagrams) / host_s);
	sim_samples_add(&w->sums->sent, (double)(after.bytes - before.bytes) / host_s);
}

static bool run_once(struct sim_trial *t, const struct setting *g, uint32_t run, struct sums *s)
{
	struct watch w = {.sums = s, .gone = CLUSTER_ANY};
	struct cluster *c;
	uint32_t i;
	bool has_joined;

	c = sim_large_cluster(g->hosts, t->seed + run, on_event, &w);
	w.is_insider = calloc(g->hosts, sizeof(*w.is_insider));
	assert(w.is_insider != NULL);
	has_joined = sim_join_all(t, c, run);
	if (has_joined) {
		c->net.weather.loss_ppm = g->loss_ppm;
		sim_pick(c, w.is_insider, g->insiders);
		for (i = 0; i < c->count; i++)
			if (w.is_insider[i])
				cluster_insider(c, i, g->ways);
		w.is_on = true;
		go_on(t, c, g, &w, run);
		lose_one(c, &w);
	}
	cluster_free(&c);
	free(w.is_insider);
	return has_joined;
}

static bool run_setting(struct sim_trial *t, const struct setting *g)
{
	const double minutes = (double)g->length / 60e6 * t->runs;
	struct sums s = {.failed = 0};
	bool is_fine = true;
	uint32_t k;

	for (k = 0; k < t->runs && is_fine; k++)
		is_fine = run_once(t, g, k, &s);
	sim_result_row(&t->result, &tables[0], (struct sim_value[]){
		SIM_TEXT(g->way), SIM_NUMBER(g->hosts), SIM_NUMBER(g->insiders), SIM_NUMBER(minutes),
		SIM_NUMBER(s.failed), SIM_NUMBER((double)s.suspected / minutes),
		SIM_NUMBER((double)s.refuted / minutes), sim_samples_mean(&s.checked),
		sim_samples_mean(&s.datagrams), sim_samples_mean(&s.sent), sim_samples_at(&s.gone, 1000),
		SIM_NUMBER(s.missed)});
	SIM_SAMPLES_FREE(&s.checked, &s.datagrams, &s.sent, &s.gone);
	return is_fine && s.failed == 0 && s.missed == 0;
}

/* All of them, or the one that is named. */
static bool run_ways(struct sim_trial *t, struct setting *g, const char *only)
{
	bool is_fine = true;
	uint32_t w;

	for (w = 0; w <= INSIDER_WAY_COUNT; w++) {
		g->way = w < INSIDER_WAY_COUNT ? insider_way_name((enum insider_way)w) : "all";
		g->ways = w < INSIDER_WAY_COUNT ? 1u << w : (uint32_t)INSIDER_ALL_WAYS;
		if (only == NULL || strcmp(only, g->way) == 0)
			is_fine &= run_setting(t, g);
	}
	return is_fine;
}

static bool is_way(const char *text)
{
	uint32_t w = 0;

	while (w < INSIDER_WAY_COUNT && strcmp(text, insider_way_name((enum insider_way)w)) != 0)
		w++;
	if (w == INSIDER_WAY_COUNT && strcmp(text, "all") != 0)
		fprintf(stderr, "kith-sim: --way %s: unknown attack; see kith-sim help statements\n",
			text);
	return w < INSIDER_WAY_COUNT || strcmp(text, "all") == 0;
}

static enum sim_exit run(struct sim_trial *t)
{
	const char *way = sim_args_get(t->args, "way");
	enum sim_exit result = SIM_HELD;
	struct sim_list insiders, loss;
	struct setting g;
	uint32_t i, k, l;

	if (!sim_list_numbers(t->args, "insiders", 0, CLUSTER_NODES_MAX, "2", &insiders) ||
	    !sim_list_shares(t->args, "loss", "30%", &loss) ||
	    !sim_args_us(t->args, "length", 600 * KITH_SECOND, &g.length) || (way != NULL && !is_way(way)))
		return SIM_USAGE;
	for (i = 0; i < t->hosts.count; i++)
		for (k = 0; k < insiders.count; k++)
			if (2 * insiders.values[k] >= t->hosts.values[i]) {
				fprintf(stderr, "kith-sim: most hosts must be honest; lower --insiders\n");
				return SIM_USAGE;
			}
	for (i = 0; i < t->hosts.count; i++)
		for (l = 0; l < loss.count; l++)
			for (k = 0; k < insiders.count; k++) {
				g.hosts = (uint32_t)t->hosts.values[i];
				g.loss_ppm = (uint32_t)loss.values[l];
				g.insiders = (uint32_t)insiders.values[k];
				g.way = "none";
				g.ways = 0;
				if (g.insiders == 0 ? !run_setting(t, &g) : !run_ways(t, &g, way))
					result = SIM_BROKEN;
			}
	return result;
}

const struct sim_experiment sim_insiders = {
	.name = "insiders",
	.synopsis = "members with valid keys attack the cluster: effect of each attack",
	.takes = " insiders way loss length met ",
	.hosts = "100",
	.runs = 1,
	.tables = tables,
	.plot = "set ylabel 'signatures checked, /s/host'\nset style fill solid\n"
		"plot $data using 0:8:xtic(1) with boxes notitle\n",
	.run = run,
};
