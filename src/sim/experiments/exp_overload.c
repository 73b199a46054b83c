/* SPDX-License-Identifier: ISC */
/*
 * Overload: all hosts share one processor budget. Each run has two phases:
 *
 *	start	all hosts start at once and join through one seed
 *	starve	for a minute, the budget is a tenth of the cluster's use at rest
 *
 * No host fails, so every verdict is false.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/cpu.h"

#define WITHIN (120 * KITH_SECOND)
#define STARVED (60 * KITH_SECOND)
#define WINDOW (2 * KITH_SECOND)

enum { REST_BYTES_PER_S = 250 }; /* payload per host; one and a half times the idle rate */
enum phase { START, STARVE, PHASES };

static const struct sim_table tables[] = SIM_ONE_TABLE(
	"sizes", {"hosts", "", 0}, {"phase", "", -1}, {"alive", "s", 1}, {"rest", "s", 1},
	{"missed", "", 0}, {"suspicions", "", 0}, {"failures", "", 0}, {"turn", "s", 1},
	{"cpu", "ms/host", 0}, SIM_TRAFFIC_TOTAL_COLUMNS);

struct sums {
	struct sim_samples alive, rest, turn, cpu, datagrams, sent;
	uint64_t missed, suspicions, failures;
};

static bool is_at_rest(struct cluster *c)
{
	const uint64_t before = sim_traffic_of(c).bytes;

	cluster_run(c, WINDOW);
	return (sim_traffic_of(c).bytes - before) / c->count <
		       REST_BYTES_PER_S * (WINDOW / KITH_SECOND) &&
	       sim_all_agree(c, NULL);
}

static bool recover(struct cluster *c, struct sums *s)
{
	const kith_us began = cluster_now(c);

	if (!cluster_try_wait(c, WITHIN, sim_all_see_all, NULL))
		return false;
	sim_samples_add_us(&s->alive, cluster_now(c) - began);
	while (!is_at_rest(c))
		if (cluster_now(c) - began > WITHIN)
			return false;
	sim_samples_add_us(&s->rest, cluster_now(c) - WINDOW - began);
	return true;
}

static void start(struct cluster *c)
{
	for (uint32_t i = 1; i < c->count; i++) {
		cluster_start(c, i);
		cluster_join(c, i, 0);
	}
}

static void starve(struct cluster *c, struct cpu_budget *b)
{
	const uint32_t millicores = b->millicores;
	const uint64_t before_ns = b->used_ns;

	cluster_run(c, WINDOW);
	b->millicores = 1 + (uint32_t)((b->used_ns - before_ns) / WINDOW / 10);
	cluster_run(c, STARVED);
	b->millicores = millicores;
}

/* Returns whether the cluster came to rest. */
static bool run_phase(struct cluster *c, struct cpu_budget *b, enum phase phase, struct sums *s)
{
	const uint64_t suspicions = CLUSTER_TOTAL(c, suspicions_sent);
	const uint64_t failures = CLUSTER_TOTAL(c, members_failed);
	const struct sim_traffic traffic = sim_traffic_of(c);
	bool is_recovered;

	b->used_ns = 0;
	b->longest_turn_us = 0;
	if (phase == START)
		start(c);
	else
		starve(c, b);
	is_recovered = recover(c, s);
	s->missed += !is_recovered;
	s->suspicions += CLUSTER_TOTAL(c, suspicions_sent) - suspicions;
	s->failures += CLUSTER_TOTAL(c, members_failed) - failures;
	sim_samples_add_us(&s->turn, b->longest_turn_us);
	sim_samples_add(&s->cpu, (double)b->used_ns / 1e6 / c->count);
	sim_traffic_note(c, traffic, c->count, &s->datagrams, &s->sent);
	return is_recovered;
}

static void run_once(uint32_t hosts, uint32_t millicores, uint64_t seed, struct sums s[PHASES])
{
	struct cluster *c = sim_large_cluster(hosts, seed, NULL, NULL);
	struct cpu_budget *b = cpu_budget_new(c, millicores);

	for (uint32_t i = 0; i < hosts; i++)
		cpu_assign(b, i);
	cluster_start(c, 0);
	cluster_run(c, KITH_SECOND);
	if (run_phase(c, b, START, &s[START]))
		(void)run_phase(c, b, STARVE, &s[STARVE]);
	else
		s[STARVE].missed++;
	cluster_free(&c);
}

static void add_row(struct sim_trial *t, uint32_t hosts, const char *phase, struct sums *s)
{
	sim_result_row(&t->result, &tables[0],
		       (struct sim_value[]){
			       SIM_NUMBER(hosts), SIM_TEXT(phase), sim_samples_at(&s->alive, 500),
			       sim_samples_at(&s->rest, 500), SIM_NUMBER(s->missed),
			       SIM_NUMBER(s->suspicions), SIM_NUMBER(s->failures),
			       sim_samples_at(&s->turn, 1000), sim_samples_mean(&s->cpu),
			       sim_samples_mean(&s->datagrams), sim_samples_mean(&s->sent)});
	SIM_SAMPLES_FREE(&s->alive, &s->rest, &s->turn, &s->cpu, &s->datagrams, &s->sent);
}

static enum sim_exit run(struct sim_trial *t)
{
	enum sim_exit result = SIM_HELD;
	uint64_t millicores;

	if (!sim_args_number(t->args, "millicores", 1, 1000000, 2000, &millicores))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++) {
		const uint32_t hosts = (uint32_t)t->hosts.values[i];
		struct sums s[PHASES] = {{.missed = 0}};

		for (uint32_t k = 0; k < t->runs; k++) {
			sim_progress(t, "%u hosts, run %u of %u", hosts, k + 1, t->runs);
			run_once(hosts, (uint32_t)millicores, t->seed + k, s);
		}
		if (s[STARVE].missed > 0)
			result = SIM_BROKEN;
		add_row(t, hosts, "start", &s[START]);
		add_row(t, hosts, "starve", &s[STARVE]);
	}
	return result;
}

const struct sim_experiment sim_overload = {
	.name = "overload",
	.synopsis = "all hosts share too little processor time: time to recover",
	.takes = " millicores ",
	.hosts = "250",
	.runs = 3,
	.tables = tables,
	.plot = "set xlabel 'hosts'\nset ylabel 's after a mass start'\n"
		"plot $data every 2 using 1:3 with linespoints pointtype 7 title 'all alive', "
		"$data every 2 using 1:4 with linespoints pointtype 6 title 'at rest'\n",
	.run = run,
};
