/* SPDX-License-Identifier: ISC */
/*
 * Puts one cluster through its start, idle time, failures and churn. Forming a cluster of ten
 * thousand hosts takes minutes, so all steps share it, and failed hosts return after each step.
 */
#include "sim/experiments/exp_churn.h"
#include "sim/world/claims.h"
#include "sim/world/faults.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WITHIN_US (600 * KITH_SECOND)
#define AFTER_US (5 * KITH_SECOND) /* false failures may come late */
#define OUTAGE_US (2 * KITH_SECOND)
#define SESSION_US (3600 * KITH_SECOND)

enum { HOSTS_MIN = 10, RACK_HOSTS = 100 };

static const struct sim_table tables[] = SIM_ONE_TABLE(
	"steps", {"hosts", "", 0}, {"step", "", -1}, {"samples", "", 0}, {"median", "s", 2},
	{"worst", "s", 2}, {"missed", "", 0}, {"false", "", 0}, SIM_TRAFFIC_RATE_COLUMNS);

enum step_kind { IDLE, FAULT, CHURN };

static const struct step {
	const char *name, *return_name;
	enum step_kind kind;
	bool is_silent, has_outage, is_rack;
} steps[] = {
	{"idle", NULL, IDLE, false, false, false},
	{"killed", "killed-return", FAULT, false, false, false},
	{"dead", NULL, FAULT, true, false, false},
	{"rack", "rack-return", FAULT, true, false, true},
	/* After the others, because the host with the outage then detects slowly for a while. */
	{"killed-outage", NULL, FAULT, false, true, false},
	{"churn", NULL, CHURN, false, false, false},
};
enum { STEP_COUNT = sizeof(steps) / sizeof(steps[0]) };

/* The results of one step. */
struct row {
	struct sim_samples took, datagrams, sent;
	uint32_t missed, wrong;
};

struct scale {
	struct sim_trial *trial;
	struct cluster *cluster;
	const char *step;
	bool *is_struck; /* by host */
	uint32_t struck[RACK_HOSTS], struck_count;
	uint32_t absent; /* the survivor with the outage, or CLUSTER_ANY */
	uint32_t wrong;
	kith_us failed_at, alive_at; /* of the last right verdict, and the last join or return */
	bool is_broken;
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct scale *s = ctx;
	uint32_t who;

	if (e->kind == KITH_EVENT_JOINED || e->kind == KITH_EVENT_ALIVE)
		s->alive_at = cluster_now(n->cluster);
	if (e->kind != KITH_EVENT_FAILED)
		return;
	who = cluster_index(n->cluster, &e->mid);
	if (s->is_struck[who])
		s->failed_at = cluster_now(n->cluster);
	else if (who != s->absent)
		s->wrong++;
}

static bool show_progress(struct cluster *c, void *arg)
{
	const struct scale *s = arg;

	sim_progress(s->trial, "%u hosts, %s: %.1f s simulated", c->count, s->step,
		     (double)(cluster_now(c) - WORLD_START) / 1e6);
	return false;
}

static bool all_are_alive(struct cluster *c, void *arg)
{
	return show_progress(c, arg) || cluster_all_see_all(c);
}

static bool all_know(struct cluster *c, void *arg)
{
	const struct scale *s = arg;

	(void)show_progress(c, arg);
	for (uint32_t host = 0; host < c->count; host++)
		for (uint32_t i = 0; !s->is_struck[host] && i < s->struck_count; i++)
			if (cluster_status(c, host, s->struck[i]) != KITH_STATUS_FAILED)
				return false;
	return true;
}

static void print_row(struct scale *s, const char *step, struct row *r)
{
	if (step != NULL)
		sim_result_row(&s->trial->result, &tables[0],
			       (struct sim_value[]){
				       SIM_NUMBER(s->cluster->count), SIM_TEXT(step),
				       SIM_NUMBER(r->took.count), sim_samples_at(&r->took, 500),
				       sim_samples_at(&r->took, 1000), SIM_NUMBER(r->missed),
				       SIM_NUMBER(r->wrong), sim_samples_mean(&r->datagrams),
				       sim_samples_mean(&r->sent)});
	s->is_broken |= r->missed > 0 || r->wrong > 0;
	SIM_SAMPLES_FREE(&r->took, &r->datagrams, &r->sent);
}

/* Waits for the condition, if any, and then `after_us` longer. Notes the time until *last_at. */
static void measure(struct scale *s, cluster_predicate *is_done, const kith_us *last_at,
		    kith_us after_us, struct row *r)
{
	struct cluster *c = s->cluster;
	const struct sim_traffic before = sim_traffic_of(c);
	const kith_us began = cluster_now(c);

	if (is_done != NULL) {
		r->missed += !cluster_try_wait(c, WITHIN_US, is_done, s);
		sim_samples_add_us(&r->took, *last_at > began ? *last_at - began : 0);
	}
	(void)cluster_try_wait(c, after_us, show_progress, s);
	sim_traffic_note(c, before,
			 (double)(cluster_now(c) - began) / 1e6 * (c->count - s->struck_count),
			 &r->datagrams, &r->sent);
	r->wrong += s->wrong;
	s->wrong = 0;
}

static bool start(struct scale *s)
{
	struct row r = {.missed = 0};

	s->step = "start";
	sim_start_some(s->trial, s->cluster, s->cluster->count);
	if (!sim_args_has(s->trial->args, "met")) {
		measure(s, all_are_alive, &s->alive_at, AFTER_US, &r);
		print_row(s, s->step, &r);
	}
	return sim_settle(s->trial, s->cluster, s->cluster->count, 0);
}

static void idle(struct scale *s, kith_us length_us)
{
	struct row r = {.missed = 0};

	measure(s, NULL, NULL, length_us, &r);
	print_row(s, s->step, &r);
}

/* Returns a running host other than the seed. */
static uint32_t pick_host(struct scale *s)
{
	uint32_t host;

	do
		host = 1 + (uint32_t)world_below(&s->cluster->world, s->cluster->count - 1);
	while (s->is_struck[host]);
	return host;
}

static void strike(struct scale *s, const struct step *f)
{
	struct cluster *c = s->cluster;
	const uint32_t rack = c->count / 10 < RACK_HOSTS ? c->count / 10 : RACK_HOSTS;

	cluster_run(c, (kith_us)world_below(&c->world, 2 * KITH_SECOND));
	while (s->struck_count < (f->is_rack ? rack : 1)) {
		const uint32_t host = pick_host(s);

		s->struck[s->struck_count++] = host;
		s->is_struck[host] = true;
		if (f->is_silent)
			cluster_power_off(c, host);
		else
			cluster_crash(c, host);
	}
	if (f->has_outage) {
		s->absent = pick_host(s);
		cluster_cut_off(c, s->absent);
		cluster_run(c, OUTAGE_US);
		cluster_reconnect(c, s->absent);
	}
}

/* The hosts have no snapshot, so each joins as a newcomer does. */
static void revive(struct scale *s)
{
	s->absent = CLUSTER_ANY;
	while (s->struck_count > 0) {
		const uint32_t host = s->struck[--s->struck_count];

		s->is_struck[host] = false;
		cluster_restart(s->cluster, host);
		cluster_join(s->cluster, host, 0);
	}
}

static void fail_and_return(struct scale *s, const struct step *f)
{
	struct row failure = {.missed = 0}, back = {.missed = 0};

	for (uint32_t i = 0; i < (f->is_rack ? 1 : s->trial->runs); i++) {
		strike(s, f);
		measure(s, all_know, &s->failed_at, AFTER_US, &failure);
		revive(s);
		measure(s, all_are_alive, &s->alive_at, AFTER_US, &back);
	}
	failure.missed += back.missed;
	failure.wrong += back.wrong;
	print_row(s, f->name, &failure);
	print_row(s, f->return_name, &back);
}

static void churn(struct scale *s, kith_us length_us)
{
	struct sim_churn_sums sums = {.lives = 0};

	sim_churn_cluster(s->trial, s->cluster, SESSION_US, length_us, 0, &sums);
	print_row(s, "churn-failed",
		  &(struct row){sums.failed, sums.datagrams, sums.sent, sums.missed, sums.wrong});
	print_row(s, "churn-left", &(struct row){.took = sums.left});
	print_row(s, "churn-return", &(struct row){.took = sums.back});
	sim_samples_free(&sums.same);
}

static bool run_size(struct sim_trial *t, uint32_t hosts, const bool *is_chosen, kith_us length_us)
{
	struct scale s = {.trial = t, .absent = CLUSTER_ANY};
	bool has_started;

	s.is_struck = calloc(hosts, sizeof(*s.is_struck));
	assert(s.is_struck != NULL);
	s.cluster = sim_large_cluster(hosts, t->seed, on_event, &s);
	has_started = start(&s);
	for (size_t i = 0; has_started && i < STEP_COUNT; i++) {
		if (!is_chosen[i])
			continue;
		s.step = steps[i].name;
		if (steps[i].kind == IDLE)
			idle(&s, length_us);
		else if (steps[i].kind == FAULT)
			fail_and_return(&s, &steps[i]);
		else
			churn(&s, length_us);
	}
	cluster_free(&s.cluster);
	free(s.is_struck);
	return has_started && !s.is_broken;
}

static bool choose_step(const char *name, size_t len, bool *is_chosen)
{
	for (size_t i = 0; i < STEP_COUNT; i++)
		if (strlen(steps[i].name) == len && memcmp(steps[i].name, name, len) == 0)
			return is_chosen[i] = true;
	fprintf(stderr, "kith-sim: '%.*s' is not a step: use one of", (int)len, name);
	for (size_t i = 0; i < STEP_COUNT; i++)
		fprintf(stderr, " %s", steps[i].name);
	fputc('\n', stderr);
	return false;
}

/* NULL chooses all. */
static bool choose_steps(const char *list, bool *is_chosen)
{
	for (size_t i = 0; i < STEP_COUNT; i++)
		is_chosen[i] = list == NULL;
	while (list != NULL) {
		const size_t len = strcspn(list, ",");

		if (!choose_step(list, len, is_chosen))
			return false;
		list = list[len] != '\0' ? list + len + 1 : NULL;
	}
	return true;
}

static enum sim_exit run(struct sim_trial *t)
{
	enum sim_exit result = SIM_HELD;
	bool is_chosen[STEP_COUNT];
	kith_us length_us;

	if (!sim_args_us(t->args, "length", 60 * KITH_SECOND, &length_us) ||
	    !choose_steps(sim_args_get(t->args, "steps"), is_chosen) ||
	    !sim_has_hosts(t, HOSTS_MIN))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++)
		if (!run_size(t, (uint32_t)t->hosts.values[i], is_chosen, length_us))
			result = SIM_BROKEN;
	return result;
}

const struct sim_experiment sim_scale = {
	.name = "scale",
	.synopsis = "start, idle traffic, failures and churn, all in one cluster",
	.takes = " length met steps ",
	.hosts = "100",
	.runs = 5,
	.tables = tables,
	.plot = "set ylabel 's'\nset style data histograms\nset style fill solid\n"
		"set xtics rotate by -45\n"
		"plot $data using 4:xtic(2) title 'median', $data using 5 title 'worst'\n",
	.run = run,
};
