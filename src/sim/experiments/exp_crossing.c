/* SPDX-License-Identifier: ISC */
/*
 * Crossing: what one service change or one event costs between two zones, and how long it takes to
 * reach the whole far zone when the usual way fails. The first half of the hosts is the origin's
 * zone.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/faults.h"
#include "sim/world/insider.h"
#include "sim/world/offers.h"
#include "sim/world/user_events.h"

#include <stdio.h>

enum { LINK = 1, CHANGES = 16, TAG_BYTES = 165, PAYLOAD_BYTES = 335 };
enum fault { SOUND, LOST, DEAD, WITHHELD, UNREACHED, ORPHANED, FAULT_COUNT };
static const char *const fault_names[] = {"none",     "lost",	   "dead",
					  "withheld", "unreached", "orphaned"};

/* Far probes repeat after eight periods, so each turn has the same traffic at rest. */
static const kith_us turn_us = 8 * KITH_SECOND, step_us = 10 * KITH_MS;

static const struct sim_table tables[] =
	SIM_ONE_TABLE("faults", {"hosts", "", 0}, {"news", "", -1}, {"fault", "", -1},
		      {"all_median", "s", 2}, {"all_max", "s", 2}, {"cost", "B", 0});

struct change {
	bool is_event;
	enum fault fault;
	uint32_t origin;
	char name[24];
};

static bool is_struck(const struct change *x, uint32_t far_host)
{
	return (x->fault == DEAD || x->fault == WITHHELD) && far_host % 3 == 0;
}

static bool has_arrived(struct cluster *c, const struct change *x)
{
	for (uint32_t host = c->count / 2; host < c->count; host++)
		if (!is_struck(x, host) &&
		    (x->is_event ? user_events_read(c, host, x->origin, x->name).count
				 : cluster_offered(c, host, x->origin, x->name)) == 0)
			return false;
	return true;
}

static void strike(struct cluster *c, const struct change *x)
{
	c->net.links[LINK].shape.loss_ppm = x->fault == LOST ? NET_EVERY : 0;
	for (uint32_t host = c->count / 2; host < c->count; host++) {
		if (x->fault == DEAD && is_struck(x, host))
			cluster_cut_off(c, host);
		if (x->fault == WITHHELD && is_struck(x, host))
			cluster_insider(c, host, 1 << INSIDER_WITHHOLD);
		if (x->fault >= UNREACHED)
			cluster_cut(c, x->origin, host);
	}
}

static void mend(struct cluster *c, const struct change *x)
{
	cluster_heal(c);
	for (uint32_t host = c->count / 2; x->fault == WITHHELD && host < c->count; host++)
		cluster_insider(c, host, 0);
}

/* Runs one turn. Returns the time until the news had arrived, or the whole turn. */
static kith_us run_change(struct cluster *c, const struct change *x)
{
	kith_us took_us = step_us;

	strike(c, x);
	CLUSTER_CHECK(c,
		      (x->is_event ? user_events_send(c, x->origin, x->name, PAYLOAD_BYTES)
				   : cluster_offer(c, x->origin, x->name, 80, TAG_BYTES)) == 0,
		      "%s cannot send its news", c->nodes[x->origin].name);
	cluster_run(c, step_us);
	c->net.links[LINK].shape.loss_ppm = 0;
	if (x->fault == ORPHANED)
		cluster_cut_off(c, x->origin);
	for (; took_us < turn_us && !has_arrived(c, x); took_us += step_us)
		cluster_run(c, step_us);
	mend(c, x);
	cluster_run(c, turn_us - took_us);
	return took_us;
}

/* The turn after a change measures the traffic at rest. */
static bool run_row(struct sim_trial *t, struct cluster *c, struct change *x)
{
	uint64_t *link_bytes = &c->net.links[LINK].offered_bytes;
	struct sim_samples all = {0}, cost = {0};
	bool has_missed = false;

	for (int i = 0; i < CHANGES; i++) {
		uint64_t turn_bytes;
		kith_us took_us;

		sim_progress(t, "%u hosts, fault %s: change %d", c->count, fault_names[x->fault],
			     i + 1);
		x->origin = (uint32_t)world_below(&c->world, c->count / 2);
		snprintf(x->name, sizeof(x->name), "s%d-%d", (int)x->fault, i);
		*link_bytes = 0;
		took_us = run_change(c, x);
		has_missed |= took_us == turn_us;
		sim_samples_add_us(&all, took_us);
		if (x->fault != SOUND)
			continue;
		turn_bytes = *link_bytes;
		cluster_run(c, turn_us);
		sim_samples_add(&cost, 2 * (double)turn_bytes - (double)*link_bytes);
	}
	sim_result_row(&t->result, &tables[0],
		       (struct sim_value[]){
			       SIM_NUMBER(c->count), SIM_TEXT(x->is_event ? "event" : "service"),
			       SIM_TEXT(fault_names[x->fault]), sim_samples_at(&all, 500),
			       sim_samples_at(&all, 1000), sim_samples_at(&cost, 500)});
	SIM_SAMPLES_FREE(&all, &cost);
	return !has_missed;
}

static bool run_cluster(struct sim_trial *t, uint32_t hosts, uint32_t run)
{
	struct cluster *c = sim_large_cluster(hosts, t->seed + run, NULL, NULL);
	bool is_fine;

	for (uint32_t host = 0; host < hosts; host++) {
		cluster_zone(c, host, host < hosts / 2 ? "west" : "east");
		c->net.hosts[host].link = host < hosts / 2 ? 0 : LINK;
	}
	c->net.links[LINK].shape.delay_us = 20 * KITH_MS;
	is_fine = sim_join_all(t, c, run);
	cluster_run(c, 60 * KITH_SECOND); /* young sessions send large introductions */
	for (int row = 0; is_fine && row < 2 * FAULT_COUNT; row++)
		is_fine = run_row(t, c, &(struct change){.is_event = row % 2, .fault = row / 2});
	cluster_free(&c);
	return is_fine;
}

static enum sim_exit run(struct sim_trial *t)
{
	if (!sim_has_hosts(t, 12))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count * t->runs; i++)
		if (!run_cluster(t, (uint32_t)t->hosts.values[i / t->runs], i % t->runs))
			return SIM_BROKEN;
	return SIM_HELD;
}

const struct sim_experiment sim_crossing = {
	.name = "crossing",
	.synopsis = "news between two zones: cost, and delay under faults",
	.takes = " met ",
	.hosts = "20,100",
	.runs = 1,
	.tables = tables,
	.plot = "set xlabel 'hosts'\nset ylabel 's to reach the far zone'\n"
		"plot $data using 1:4 with points pointtype 7 title 'median'\n",
	.run = run,
};
