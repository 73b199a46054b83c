/* SPDX-License-Identifier: ISC */
/*
 * `kith-sim experiment NAME`: reads the flags, runs the experiment of that
 * name and shows its result.
 */
#include "sim/command.h"

#include "sim/experiments/experiment.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const struct sim_experiment *const experiments[] = {
	&sim_autoscale,
	&sim_availability,
	&sim_bootstrap, &sim_branches,
	&sim_change,
	&sim_churn,
	&sim_crash,
	&sim_crossing,
	&sim_crowd,
	&sim_flipflop,
	&sim_heal,
	&sim_hubs,
	&sim_insiders,
	&sim_join,
	&sim_laptops,
	&sim_lifeguard,
	&sim_line,
	&sim_lossy,
	&sim_overload,
	&sim_partial,
	&sim_regions,
	&sim_scale,
	&sim_star, &sim_storm,
	&sim_worst,
};
enum { EXPERIMENT_COUNT = sizeof(experiments) / sizeof(experiments[0]) };

/* Those of all come first; each experiment names the others that it takes. */
const struct sim_flag sim_experiment_flags[] = {
	{"hosts", "N,...", "cluster sizes"},
	{"runs", "N", "runs per size, with consecutive seeds"},
	{"seed", "N", "seed of the first run (default 1)"},
	{"json", NULL, "print each row as a line of JSON"},
	{"plot", "FILE", "draw the rows with gnuplot into an SVG file"},
	{"progress", NULL, "report progress on standard error (default on a terminal)"},
	SIM_CLEAR_FLAG,
	{"hours", "N", "autoscale: simulated hours (24)"},
	{"listed", "N", "autoscale: timing.forget-after, in hours (1)"},
	{"day", "T", "availability: simulated time (24h)"},
	{"classic", NULL, "availability: answers follow member states alone"},
	{"down", "T", "availability: time without a daemon in each host's upgrade (500ms)"},
	{"restarted", "N", "branches, laptops: hubs that restart 3 s before each fault (0)"},
	{"hubs", "N", "line: number of hubs (3)"},
	{"crashed", "N", "crash: hosts that fail at once (10)"},
	{"silent", NULL, "crash: power the hosts off, so that probes time out"},
	{"loss", "P,...", "change (0%,30%), insiders (30%), join (10%,20%,30%), line (0%,2%), star (0%,5%): packet loss"},
	{"met", NULL, "churn, crash, flipflop, insiders, lossy, scale, storm, worst: start with a formed cluster"},
	{"insiders", "N,...", "change (0), insiders (2): number of malicious members"},
	{"way", "WORD", "insiders: run only this attack"},
	{"faulty", "N", "flipflop, lossy: number of faulty hosts (1 %)"},
	{"cut", "T,...", "heal: duration of the partition (60s)"},
	{"island", "N", "heal: hosts on the smaller side (half)"},
	{"churn", "P,...", "heal: share of hosts that restart during the partition (1%)"},
	{"session", "T,...", "churn: mean uptime of a host (1h,10m)"},
	{"fault", "NAME", "worst: run only this fault"},
	{"steps", "NAME,...", "scale: run only these steps after the start"},
	{"rate", "N,...", "storm: changes per second in the whole cluster (10,100)"},
	{"millicores", "N", "overload: processor time that all hosts share (2000, two cores)"},
	{"blocked", "N,...", "lifeguard: hosts that block at once (4,16,32)"},
	{"during", "T,...", "lifeguard: how long they block (32768ms)"},
	{"pause", "T,...", "lifeguard: time between blocks (4ms,1024ms)"},
	{"length", "T", "run time: flipflop, lossy (20m), churn, insiders, partial, regions (10m), lifeguard (2m), scale (1m)"},
	{"stop", NULL, "lifeguard: stop the processes and their timers, like SIGSTOP"},
	{NULL, NULL, NULL},
};
enum { FLAGS_OF_ALL = 7 };

static void print_names(FILE *f)
{
	int i;

	for (i = 0; i < EXPERIMENT_COUNT; i++)
		fprintf(f, "  %-12s %s\n", experiments[i]->name, experiments[i]->synopsis);
}

static const struct sim_experiment *find(const char *name)
{
	int i;

	for (i = 0; i < EXPERIMENT_COUNT; i++)
		if (strcmp(experiments[i]->name, name) == 0)
			return experiments[i];
	fprintf(stderr, "kith-sim: unknown experiment %s; choose one of:\n", name);
	print_names(stderr);
	return NULL;
}

/* A flag of another experiment would be a misunderstanding. */
static bool takes_all(const struct sim_experiment *e, const struct sim_args *a)
{
	char word[32];
	int i;

	for (i = FLAGS_OF_ALL; a->flags[i].name != NULL; i++) {
		snprintf(word, sizeof(word), " %s ", a->flags[i].name);
		if (a->values[i] == NULL || strstr(e->takes, word) != NULL)
			continue;
		fprintf(stderr, "kith-sim: experiment %s takes no --%s\n", e->name,
			a->flags[i].name);
		return false;
	}
	return true;
}

enum sim_exit sim_cmd_experiment(const struct sim_args *a)
{
	struct sim_trial t = {.args = a};
	uint64_t runs;
	enum sim_exit result;

	if (a->operand_count == 0) {
		print_names(stdout);
		return SIM_HELD;
	}
	t.experiment = find(a->operands[0]);
	if (t.experiment == NULL || !takes_all(t.experiment, a) ||
	    !sim_list_numbers(a, "hosts", 2, CLUSTER_NODES_MAX, t.experiment->hosts, &t.hosts) ||
	    !sim_args_number(a, "runs", 1, 100000, t.experiment->runs, &runs) ||
	    !sim_args_number(a, "seed", 0, UINT64_MAX, 1, &t.seed))
		return SIM_USAGE;
	t.runs = (uint32_t)runs;
	if (sim_args_has(a, "met"))
		cluster_share_usually(true);
	t.is_line = isatty(STDERR_FILENO) == 1;
	t.is_shown = t.is_line || sim_args_get(a, "progress") != NULL;
	if (!sim_result_begin(&t.result, t.experiment->name, t.experiment->tables,
			      t.experiment->plot, sim_args_get(a, "json") != NULL,
			      sim_args_get(a, "plot")))
		return SIM_NO_ROOM;
	result = t.experiment->run(&t);
	if (t.is_line)
		fprintf(stderr, "\r\033[K");
	if (result == SIM_USAGE)
		return result;
	return sim_result_end(&t.result) ? result : SIM_NO_ROOM;
}
