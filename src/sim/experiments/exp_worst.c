/* SPDX-License-Identifier: ISC */
/*
 * Measures the time until the last host knows of a failure, for the faults that have long tails.
 * Each run has a seed and a cluster of its own.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/cpu.h"
#include "sim/world/faults.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WITHIN_US (600 * KITH_SECOND)
#define AFTER_US (5 * KITH_SECOND) /* false failures may come late */
#define OUTAGE_US (2 * KITH_SECOND)

static const struct sim_table tables[] =
	SIM_ONE_TABLE("faults", {"hosts", "", 0}, {"fault", "", -1}, {"runs", "", 0},
		      {"median", "s", 2}, {"worst", "s", 2}, {"worst_seed", "", 0},
		      {"missed", "", 0}, {"false", "", 0}, SIM_TRAFFIC_TOTAL_COLUMNS);

enum blow { KILL, POWER_OFF, SPLIT };

/* The second thing that happens at the same time. */
enum circumstance {
	SETTLED,
	OUTAGE,	 /* one survivor has no network; the time counts from the end of that */
	RESTART, /* one survivor is down, and starts from its snapshot; the same */
	YOUNG,	 /* the cluster has just formed */
	OVERLOAD /* six hosts share a thousandth of a core */
};

static const struct fault {
	const char *name;
	enum blow blow;
	uint32_t permille; /* of the hosts; one at least */
	enum circumstance circumstance;
} faults[] = {
	{"killed", KILL, 0, SETTLED},	       {"killed-outage", KILL, 0, OUTAGE},
	{"killed-restart", KILL, 0, RESTART},  {"dead", POWER_OFF, 0, SETTLED},
	{"dead-outage", POWER_OFF, 0, OUTAGE}, {"dead-overload", POWER_OFF, 0, OVERLOAD},
	{"third-killed", KILL, 334, SETTLED},  {"halves", SPLIT, 500, SETTLED},
	{"halves-young", SPLIT, 500, YOUNG},   {"most-dead", POWER_OFF, 800, SETTLED},
};
enum { FAULT_COUNT = sizeof(faults) / sizeof(faults[0]) };

struct run {
	const struct fault *fault;
	struct sim_trial *trial;
	bool *is_struck; /* by host */
	uint32_t struck;
	uint32_t absent; /* the survivor with the outage, or CLUSTER_ANY */
	uint32_t wrong;
	kith_us last_at; /* of a right verdict */
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct run *r = ctx;
	const uint32_t who = cluster_index(n->cluster, &e->mid);

	if (e->kind != KITH_EVENT_FAILED)
		return;
	if (r->is_struck[who] != r->is_struck[n->index])
		r->last_at = cluster_now(n->cluster);
	else if (who != r->absent)
		r->wrong++;
}

static bool knows_all(struct cluster *c, const struct run *r, uint32_t host)
{
	struct kith_view v;

	cluster_view(c, host, &v);
	if (v.failed < (r->is_struck[host] ? c->count - r->struck : r->struck))
		return false;
	for (uint32_t who = 0; who < c->count; who++)
		if (r->is_struck[who] != r->is_struck[host] &&
		    cluster_status(c, host, who) != KITH_STATUS_FAILED)
			return false;
	return true;
}

static bool all_know(struct cluster *c, void *arg)
{
	const struct run *r = arg;

	sim_progress(r->trial, "%u hosts, %s, seed %llu", c->count, r->fault->name,
		     (unsigned long long)c->opts.seed);
	for (uint32_t host = 0; host < c->count; host++)
		if (c->nodes[host].node != NULL && !knows_all(c, r, host))
			return false;
	return true;
}

static bool prepare(struct cluster *c, const struct run *r, uint32_t number)
{
	if (r->fault->circumstance == YOUNG) {
		cluster_start_all(c);
		for (uint32_t host = 1; host < c->count; host++)
			cluster_join(c, host, 0);
		return cluster_try_wait(c, WITHIN_US, sim_all_agree, NULL);
	}
	if (!sim_join_all(r->trial, c, number))
		return false;
	if (r->fault->circumstance == OVERLOAD) {
		struct cpu_budget *budget = cpu_budget_new(c, (c->count + 5) / 6);

		for (uint32_t host = 0; host < c->count; host++)
			cpu_assign(budget, host);
		cluster_run(c, 10 * KITH_SECOND);
	}
	return true;
}

static void strike(struct cluster *c, struct run *r)
{
	r->struck = c->count * r->fault->permille / 1000;
	r->struck += r->struck == 0;
	sim_pick(c, r->is_struck, r->struck);
	for (uint32_t host = 0; host < c->count; host++) {
		if (!r->is_struck[host])
			continue;
		if (r->fault->blow == KILL)
			cluster_crash(c, host);
		else if (r->fault->blow == POWER_OFF)
			cluster_power_off(c, host);
		else
			c->net.hosts[host].group = 1;
	}
}

static void miss_it(struct cluster *c, struct run *r)
{
	do
		r->absent = (uint32_t)world_below(&c->world, c->count);
	while (r->is_struck[r->absent]);
	if (r->fault->circumstance == OUTAGE) {
		cluster_cut_off(c, r->absent);
		cluster_run(c, OUTAGE_US);
		cluster_reconnect(c, r->absent);
	} else {
		cluster_keep(c, r->absent);
		cluster_crash(c, r->absent);
		cluster_run(c, OUTAGE_US);
		cluster_start(c, r->absent);
	}
}

struct sums {
	struct sim_samples took, datagrams, sent;
	kith_us worst_us;
	uint64_t worst_seed;
	uint32_t missed, wrong;
};

static void measure(struct cluster *c, struct run *r, struct sums *s)
{
	struct sim_traffic before;
	kith_us began, took_us;

	cluster_run(c, (kith_us)world_below(&c->world, 2 * KITH_SECOND));
	before = sim_traffic_of(c);
	strike(c, r);
	if (r->fault->circumstance == OUTAGE || r->fault->circumstance == RESTART)
		miss_it(c, r);
	began = cluster_now(c);
	s->missed += !cluster_try_wait(c, WITHIN_US, all_know, r);
	took_us = r->last_at > began ? r->last_at - began : 0;
	sim_samples_add_us(&s->took, took_us);
	if (took_us >= s->worst_us) {
		s->worst_us = took_us;
		s->worst_seed = c->opts.seed;
	}
	cluster_run(c, AFTER_US);
	sim_traffic_note(c, before, r->fault->blow == SPLIT ? c->count : c->count - r->struck,
			 &s->datagrams, &s->sent);
	s->wrong += r->wrong;
}

static bool run_fault(struct sim_trial *t, uint32_t hosts, const struct fault *f)
{
	struct sums s = {.missed = 0};

	for (uint32_t i = 0; i < t->runs; i++) {
		struct run r = {.fault = f, .trial = t, .absent = CLUSTER_ANY};
		struct cluster *c;

		r.is_struck = calloc(hosts, sizeof(*r.is_struck));
		assert(r.is_struck != NULL);
		c = sim_large_cluster(hosts, t->seed + i, on_event, &r);
		if (prepare(c, &r, i))
			measure(c, &r, &s);
		else
			s.missed++;
		cluster_free(&c);
		free(r.is_struck);
	}
	sim_result_row(&t->result, &tables[0],
		       (struct sim_value[]){
			       SIM_NUMBER(hosts), SIM_TEXT(f->name), SIM_NUMBER(t->runs),
			       sim_samples_at(&s.took, 500), sim_samples_at(&s.took, 1000),
			       SIM_NUMBER(s.worst_seed), SIM_NUMBER(s.missed), SIM_NUMBER(s.wrong),
			       sim_samples_mean(&s.datagrams), sim_samples_mean(&s.sent)});
	SIM_SAMPLES_FREE(&s.took, &s.datagrams, &s.sent);
	return s.missed == 0 && s.wrong == 0;
}

static const struct fault *find_fault(const char *name)
{
	for (size_t i = 0; i < FAULT_COUNT; i++)
		if (strcmp(faults[i].name, name) == 0)
			return &faults[i];
	fprintf(stderr, "kith-sim: '%s' is not a fault: use one of", name);
	for (size_t i = 0; i < FAULT_COUNT; i++)
		fprintf(stderr, " %s", faults[i].name);
	fputc('\n', stderr);
	return NULL;
}

static enum sim_exit run(struct sim_trial *t)
{
	enum { HOSTS_MIN = 10 };
	const char *name = sim_args_get(t->args, "fault");
	const struct fault *only = name != NULL ? find_fault(name) : NULL;
	enum sim_exit result = SIM_HELD;

	if ((name != NULL && only == NULL) || !sim_has_hosts(t, HOSTS_MIN))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++)
		for (const struct fault *f = faults; f < faults + FAULT_COUNT; f++)
			if ((only == NULL || f == only) &&
			    !run_fault(t, (uint32_t)t->hosts.values[i], f))
				result = SIM_BROKEN;
	return result;
}

const struct sim_experiment sim_worst = {
	.name = "worst",
	.synopsis = "time until the last host knows, after outages and mass failures",
	.takes = " fault met ",
	.hosts = "60",
	.runs = 10,
	.tables = tables,
	.plot = "set ylabel 's'\nset style data histograms\nset style fill solid\n"
		"set xtics rotate by -45\n"
		"plot $data using 4:xtic(2) title 'median', $data using 5 title 'worst'\n",
	.run = run,
};
