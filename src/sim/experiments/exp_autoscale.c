/* SPDX-License-Identifier: ISC */
/*
 * Autoscale: each worker is replaced every hour by a host with a new identity and address. One seed
 * stays. The workers leave, stop with an announced restart, and lose power, in turn.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/offers.h"

#include <stdio.h>

#define HOUR_US (3600 * KITH_SECOND)

enum { SEED = 0, ROWS = 8, GRACE_S = 30, WORKERS_MAX = 1000 };

static const struct sim_table tables[] = SIM_ONE_TABLE(
	"hours", {"hosts", "", 0}, {"hour", "", 0}, {"members", "", 0}, {"services", "", 0},
	{"heap", "KB", 0}, {"seed_members", "", 0}, {"seed_heap", "KB", 0});

struct plan {
	uint32_t workers, hours;
	kith_us forget_after_us;
	uint64_t seed;
};

/* The largest values since the last row. */
struct peak {
	uint64_t members, services, heap_bytes;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static void measure(struct cluster *c, uint32_t host, struct peak *peak)
{
	struct kith_stats stats;
	struct kith_view v;

	cluster_view(c, host, &v);
	cluster_stats(c, host, &stats);
	peak->members =
		larger(peak->members, v.alive + v.suspect + v.restarting + v.failed + v.left);
	peak->services = larger(peak->services, stats.service_records);
	peak->heap_bytes = larger(peak->heap_bytes, c->nodes[host].heap.bytes);
}

static void launch(struct cluster *c, uint32_t host)
{
	cluster_start(c, host);
	cluster_join(c, host, SEED);
	CLUSTER_CHECK(c, cluster_offer(c, host, "web", 80, 0) == 0, "cannot register a service");
}

static void terminate(struct cluster *c, uint32_t host)
{
	const int error = host % 3 == 0	  ? cluster_leave(c, host)
			  : host % 3 == 1 ? cluster_announce_restart(c, host, GRACE_S)
					  : 0;

	CLUSTER_CHECK(c, error == 0, "cannot stop a worker: %s", kith_strerror(error));
	cluster_run(c, KITH_SECOND);
	cluster_power_off(c, host);
}

static void add_row(struct sim_trial *t, const struct plan *p, uint32_t hour,
		    const struct peak *worker, const struct peak *seed)
{
	sim_result_row(
		&t->result, &tables[0],
		(struct sim_value[]){
			SIM_NUMBER(p->workers + 1), SIM_NUMBER(hour), SIM_NUMBER(worker->members),
			SIM_NUMBER(worker->services), SIM_NUMBER((double)worker->heap_bytes / 1000),
			SIM_NUMBER(seed->members), SIM_NUMBER((double)seed->heap_bytes / 1000)});
}

static void run_once(struct sim_trial *t, const struct plan *p)
{
	struct peak worker = {0}, seed = {0};
	struct cluster_opts o;
	struct cluster *c;
	uint32_t oldest = SEED + 1;

	sim_large_opts(&o, p->seed);
	o.count_heap = true;
	o.share = false; /* each host pays for its own records */
	o.reap_after = p->forget_after_us;
	c = cluster_new(1 + p->workers * (p->hours + 1), &o);
	cluster_start(c, SEED);
	for (uint32_t i = 0; i < p->workers; i++)
		launch(c, oldest + i);
	for (uint32_t hour = 1; hour <= p->hours; hour++) {
		for (uint32_t i = 0; i < p->workers; i++, oldest++) {
			cluster_run(c, HOUR_US / p->workers - KITH_SECOND);
			measure(c, oldest, &worker);
			measure(c, SEED, &seed);
			launch(c, oldest + p->workers);
			terminate(c, oldest);
		}
		sim_progress(t, "%u hosts, hour %u of %u", p->workers + 1, hour, p->hours);
		if (hour * ROWS / p->hours == (hour - 1) * ROWS / p->hours)
			continue;
		add_row(t, p, hour, &worker, &seed);
		worker = seed = (struct peak){0};
	}
	cluster_free(&c);
}

static enum sim_exit run(struct sim_trial *t)
{
	uint64_t hours, listed_hours;

	if (!sim_args_number(t->args, "hours", 1, 1000, 24, &hours) ||
	    !sim_args_number(t->args, "listed", 1, 720, 1, &listed_hours))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++) {
		const uint64_t workers = t->hosts.values[i] - 1;

		if (workers > WORKERS_MAX || workers * (hours + 1) >= CLUSTER_NODES_MAX) {
			fprintf(stderr,
				"kith-sim: too many hosts: use at most %d workers, and %d over all "
				"hours\n",
				WORKERS_MAX, CLUSTER_NODES_MAX);
			return SIM_USAGE;
		}
		for (uint32_t k = 0; k < t->runs; k++)
			run_once(t, &(struct plan){(uint32_t)workers, (uint32_t)hours,
						   (kith_us)listed_hours * HOUR_US, t->seed + k});
	}
	return SIM_HELD;
}

const struct sim_experiment sim_autoscale = {
	.name = "autoscale",
	.synopsis = "every worker is replaced hourly: table sizes and memory",
	.takes = " hours listed ",
	.hosts = "7",
	.runs = 1,
	.tables = tables,
	.plot = "set xlabel 'hours'\nset ylabel 'KB'\n"
		"plot $data using 2:5 with linespoints pointtype 7 title 'worker', "
		"$data using 2:7 with linespoints pointtype 7 title 'seed'\n",
	.run = run,
};
