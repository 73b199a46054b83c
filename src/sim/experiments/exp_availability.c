/* SPDX-License-Identifier: ISC */
/*
 * Availability: a day of routine faults, as the callers of one service see it.
 *
 * Every host that is powered on looks the service up once a second, in a query directory of its
 * own. That includes hosts whose daemon is restarting or has not joined yet. An instance is
 * reachable if its host is powered on, not paused, and on the caller's side of any partition. An
 * answer is incomplete if it lacks a reachable instance whose daemon runs.
 */
#include "base/time.h"
#include "directory/grade.h"
#include "directory/review.h"
#include "sim/experiments/experiment.h"
#include "sim/world/claims.h"
#include "sim/world/faults.h"
#include "sim/world/offers.h"
#include "sim/world/process.h"
#include "sim/world/report.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define SERVICE "web"
#define STEP_US (10 * KITH_MS)
#define PARTITION_US (60 * KITH_SECOND)
#define REBOOT_US (300 * KITH_SECOND)
#define STOP_PATIENCE_US (3500 * KITH_MS) /* as in kithd */
#define PAUSE_US (10 * KITH_SECOND)
#define DAY_MIN_US (1200 * KITH_SECOND)

enum { INSTANCES = 10, CRASHES = 10, PORT = 80, RESTART_GRACE_S = 30, FLAPS = 5 };
enum { LOSS_PPM = 10000, HEAVY_LOSS_PPM = 50000 };
enum { HOSTS_MIN = INSTANCES + 2, HOSTS_MAX = CLUSTER_NODES_MAX / 4 * 3 };
enum { STEPS_PER_S = KITH_SECOND / STEP_US };

static const struct sim_table tables[] = SIM_ONE_TABLE(
	"phases", {"hosts", "", 0}, {"phase", "", -1}, {"until", "h", 2}, {"lookups", "", 0},
	{"no_daemon", "", 0}, {"empty", "", 0}, {"unreachable", "", 0}, {"answered", "%", 5},
	{"reachable", "%", 5}, {"members", "", 0}, {"heap", "KB/host", 0}, {"incomplete", "%", 4});

enum outcome { REACHABLE, UNREACHABLE, EMPTY, NO_DAEMON, INCOMPLETE, OUTCOMES };

struct host {
	struct kith_directory directory;
	struct alloc_fail heap; /* of the directory */
	struct kith_alloc alloc;
	bool is_on, is_instance, may_stop;
};

struct day {
	struct sim_trial *trial;
	struct cluster *cluster;
	struct host *hosts; /* the first `size`, then their replacements */
	uint32_t size;
	uint32_t instances[INSTANCES]; /* their hosts */
	bool is_classic;
	kith_us began_us, phase_began_us, phase_us, down_us;
	uint64_t steps, outcomes[OUTCOMES]; /* outcomes: of this phase */
};

/* --- look-ups --- */

static bool is_reachable(const struct day *d, uint32_t caller, uint32_t target)
{
	const struct net_host *hosts = d->cluster->net.hosts;

	return d->hosts[target].is_on && !hosts[target].stopped &&
	       hosts[target].group == hosts[caller].group;
}

static uint32_t count_healthy(const struct day *d, uint32_t caller)
{
	uint32_t count = 0;

	for (uint32_t k = 0; k < INSTANCES; k++)
		count += is_reachable(d, caller, d->instances[k]) &&
			 cluster_is_running(d->cluster, d->instances[k]);
	return count;
}

/* Chooses as a DNS answer does: any instance of the answer, but a suspected or doubtful one only if
 * all are. Returns CLUSTER_ANY if the answer is empty. */
static uint32_t first_instance(struct day *d, uint32_t caller)
{
	const struct kith_bytes name = {(const uint8_t *)SERVICE, sizeof(SERVICE) - 1};
	struct kith_directory *directory = &d->hosts[caller].directory;
	struct kith_selection s = {.range = kith_directory_offers(directory, name)};
	uint32_t chosen[2] = {CLUSTER_ANY, CLUSTER_ANY}, seen[2] = {0, 0}, healthy = 0;
	struct cluster *c = d->cluster;

	kith_select(directory, &s);
	for (uint32_t i = 0; i < s.range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&s.range, i);
		const uint32_t host = cluster_index(c, &o->service.owner);
		const bool is_last = o->service.status == KITH_STATUS_SUSPECT ||
				     kith_offer_grade(o) == KITH_GRADE_DOUBTFUL;

		if (!kith_selects(&s, o))
			continue;
		healthy += is_reachable(d, caller, host) && cluster_is_running(c, host);
		if (world_below(&c->world, ++seen[is_last]) == 0)
			chosen[is_last] = host;
	}
	d->outcomes[INCOMPLETE] += healthy < count_healthy(d, caller);
	return chosen[0] != CLUSTER_ANY ? chosen[0] : chosen[1];
}

static enum outcome look_up(struct day *d, uint32_t caller)
{
	struct cluster *c = d->cluster;
	struct kith_directory *directory = &d->hosts[caller].directory;
	uint32_t target;

	if (!cluster_is_running(c, caller) || !c->nodes[caller].started ||
	    kith_directory_follow(directory, cluster_clock(c, caller)) != 0)
		return NO_DAEMON;
	target = first_instance(d, caller);
	if (kith_review_is_due(directory)) {
		kith_review(directory, &(struct kith_review){.node = cluster_node(c, caller),
							     .now = cluster_clock(c, caller)});
		process_tick(&c->nodes[caller]);
	}
	if (target == CLUSTER_ANY)
		return EMPTY;
	return is_reachable(d, caller, target) ? REACHABLE : UNREACHABLE;
}

/* Lets time pass. The hosts' look-ups are spread evenly over each second. */
static void pass(struct day *d, kith_us duration_us)
{
	struct cluster *c = d->cluster;

	for (; duration_us > 0; duration_us -= STEP_US) {
		const uint32_t first = (uint32_t)(d->steps++ % STEPS_PER_S);

		cluster_run(c, STEP_US);
		for (uint32_t i = first; i < c->count; i += STEPS_PER_S)
			if (d->hosts[i].is_on && !c->net.hosts[i].stopped)
				d->outcomes[look_up(d, i)]++;
		if (first == 0)
			sim_progress(d->trial, "%u hosts: hour %.1f", d->size,
				     (double)(cluster_now(c) - d->began_us) / 3600e6);
	}
}

/* Waits for a random moment early in part k of the phase's `parts`. */
static void await_turn(struct day *d, uint32_t k, uint32_t parts)
{
	const kith_us part_us = d->phase_us / parts;
	const kith_us offset_us = (kith_us)world_below(&d->cluster->world, (uint64_t)part_us / 4);

	pass(d, d->phase_began_us + k * part_us + offset_us - cluster_now(d->cluster));
}

/* --- hosts --- */

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct day *d = ctx;

	if (e->kind == KITH_EVENT_LEAVE_DONE)
		d->hosts[n->index].may_stop = true;
}

/* Returns a random host whose daemon runs, among the first `count`. */
static uint32_t any_running(struct day *d, uint32_t count)
{
	uint32_t i;

	do
		i = (uint32_t)world_below(&d->cluster->world, count);
	while (!cluster_is_running(d->cluster, i));
	return i;
}

static uint32_t any_with_role(struct day *d, bool is_instance)
{
	uint32_t i;

	do
		i = any_running(d, d->size);
	while (d->hosts[i].is_instance != is_instance);
	return i;
}

static void open_directory(struct day *d, uint32_t i)
{
	struct host *h = &d->hosts[i];

	alloc_fail_init(&h->heap);
	h->alloc = alloc_fail_hook(&h->heap);
	kith_directory_init(&h->directory, cluster_node(d->cluster, i), &h->alloc, CLUSTER_UNIX_MS);
	kith_routing_set_classic(&h->directory, d->is_classic);
	h->is_on = true;
	h->may_stop = false;
}

static void start(struct day *d, uint32_t i)
{
	const uint32_t seed = any_running(d, d->cluster->count);

	d->cluster->net.hosts[i].offline = false;
	cluster_start(d->cluster, i);
	cluster_join(d->cluster, i, seed);
	open_directory(d, i);
}

static void expect_success(struct day *d, int rc)
{
	CLUSTER_CHECK(d->cluster, rc == 0, "a node refused a command: %s", kith_strerror(rc));
}

static void add_instance(struct day *d, uint32_t k, uint32_t i)
{
	d->instances[k] = i;
	expect_success(d, cluster_offer(d->cluster, i, SERVICE, PORT, 0));
	d->hosts[i].is_instance = true;
}

static void await_farewell(struct day *d, uint32_t i)
{
	for (kith_us us = 0; us < STOP_PATIENCE_US && !d->hosts[i].may_stop; us += STEP_US)
		pass(d, STEP_US);
}

static void power_off(struct day *d, uint32_t i)
{
	kith_directory_fini(&d->hosts[i].directory);
	cluster_power_off(d->cluster, i);
	d->hosts[i].is_on = false;
}

/* --- phases --- */

static void stop_for_restart(struct day *d, uint32_t i)
{
	expect_success(d, cluster_announce_restart(d->cluster, i, RESTART_GRACE_S));
	await_farewell(d, i);
	cluster_keep(d->cluster, i);
}

static void kill_daemon(struct day *d, uint32_t i)
{
	kith_directory_fini(&d->hosts[i].directory);
	cluster_crash(d->cluster, i);
}

static void upgrade(struct day *d)
{
	for (uint32_t i = 0; i < d->size; i++) {
		await_turn(d, i, d->size);
		stop_for_restart(d, i);
		kill_daemon(d, i);
		pass(d, d->down_us);
		start(d, i);
	}
}

/* A host loses power, which takes longer to detect than a killed process. */
static void crashes(struct day *d)
{
	for (uint32_t k = 0; k < CRASHES; k++) {
		const uint32_t i = any_with_role(d, k == 0);

		await_turn(d, k, CRASHES);
		cluster_keep(d->cluster, i);
		power_off(d, i);
		pass(d, kith_us_min(REBOOT_US, d->phase_us / CRASHES * 3 / 4));
		start(d, i);
	}
}

/* The daemon has no sign of the shutdown, and announces a restart. */
static void reboots(struct day *d)
{
	const uint32_t i = any_with_role(d, true);

	await_turn(d, 0, 1);
	stop_for_restart(d, i);
	power_off(d, i);
	pass(d, kith_us_min(REBOOT_US, d->phase_us / 2));
	start(d, i);
}

static void pauses(struct day *d)
{
	for (uint32_t k = 0; k < 3; k++) {
		const uint32_t i = any_with_role(d, true);

		await_turn(d, k, 3);
		cluster_pause(d->cluster, i);
		pass(d, PAUSE_US);
		cluster_resume(d->cluster, i);
	}
}

/* The daemons of all instances crash in turn. One that is back before its failure escapes
 * quarantine. */
static void flaps(struct day *d)
{
	for (uint32_t k = 0; k < FLAPS; k++) {
		for (uint32_t i = 0; i < d->size; i++) {
			if (!d->hosts[i].is_instance)
				continue;
			cluster_keep(d->cluster, i);
			kill_daemon(d, i);
			pass(d, 3 * KITH_SECOND / 2);
			start(d, i);
			pass(d, KITH_SECOND / 2);
		}
	}
}

static void loss(struct day *d)
{
	d->cluster->net.weather.loss_ppm = HEAVY_LOSS_PPM;
	pass(d, d->phase_us);
	d->cluster->net.weather.loss_ppm = LOSS_PPM;
}

static void partition(struct day *d)
{
	await_turn(d, 0, 1);
	cluster_partition(d->cluster, d->size / 2);
	pass(d, PARTITION_US);
	cluster_heal(d->cluster);
}

static void replacement(struct day *d)
{
	const uint32_t count = d->cluster->count - d->size;

	for (uint32_t k = 0; k < count; k++) {
		const uint32_t old = any_running(d, d->size);

		await_turn(d, k, count);
		expect_success(d, cluster_leave(d->cluster, old));
		await_farewell(d, old);
		power_off(d, old);
		start(d, d->size + k);
		for (uint32_t slot = 0; slot < INSTANCES; slot++)
			if (d->instances[slot] == old)
				add_instance(d, slot, d->size + k);
	}
}

/* The upgrade comes first, so that its restarts cannot hide a growing heap. */
static const struct {
	const char *name;
	void (*faults)(struct day *d);
} phases[] = {
	{"upgrade", upgrade},	  {"quiet", NULL},	{"loss", loss},
	{"crashes", crashes},	  {"reboots", reboots}, {"pauses", pauses},
	{"partition", partition}, {"flaps", flaps},	{"replacement", replacement},
	{"quiet", NULL},
};
enum { PHASES = sizeof(phases) / sizeof(phases[0]) };

/* --- the run --- */

static void add_row(struct day *d, const char *name, const uint64_t outcomes[OUTCOMES])
{
	const double answered = (double)(outcomes[REACHABLE] + outcomes[UNREACHABLE]);
	const double all = answered + (double)(outcomes[EMPTY] + outcomes[NO_DAEMON]);
	double members = 0, heap_bytes = 0;

	for (uint32_t i = 0; i < d->cluster->count; i++) {
		members += d->hosts[i].directory.member_count;
		heap_bytes += (double)(d->hosts[i].heap.bytes + d->cluster->nodes[i].heap.bytes);
	}
	sim_result_row(&d->trial->result, &tables[0],
		       (struct sim_value[]){
			       SIM_NUMBER(d->size), SIM_TEXT(name),
			       SIM_NUMBER((double)(cluster_now(d->cluster) - d->began_us) / 3600e6),
			       SIM_NUMBER(all), SIM_NUMBER(outcomes[NO_DAEMON]),
			       SIM_NUMBER(outcomes[EMPTY]), SIM_NUMBER(outcomes[UNREACHABLE]),
			       SIM_NUMBER(100 * answered / all),
			       SIM_NUMBER(100 * (double)outcomes[REACHABLE] / all),
			       SIM_NUMBER(members / d->size),
			       SIM_NUMBER(heap_bytes / 1000 / d->size),
			       SIM_NUMBER(100 * (double)outcomes[INCOMPLETE] / all)});
}

static void run_phases(struct day *d)
{
	uint64_t total[OUTCOMES] = {0};

	for (uint32_t i = 0; i < d->size; i++)
		open_directory(d, i);
	for (uint32_t k = 0; k < INSTANCES; k++)
		add_instance(d, k, any_with_role(d, false));
	cluster_run(d->cluster, 10 * KITH_SECOND); /* the service exists before the day begins */
	d->cluster->net.weather.loss_ppm = LOSS_PPM;
	d->began_us = cluster_now(d->cluster);
	for (uint32_t p = 0; p < PHASES; p++) {
		d->phase_began_us = cluster_now(d->cluster);
		if (phases[p].faults != NULL)
			phases[p].faults(d);
		pass(d, d->phase_began_us + d->phase_us - cluster_now(d->cluster));
		add_row(d, phases[p].name, d->outcomes);
		for (int k = 0; k < OUTCOMES; k++) {
			total[k] += d->outcomes[k];
			d->outcomes[k] = 0;
		}
	}
	add_row(d, "all", total);
}

static bool run_day(struct day d, uint32_t run)
{
	const uint32_t count = d.size + d.size / 3;
	bool has_joined;

	d.cluster = sim_large_cluster(count, d.trial->seed + run, on_event, &d);
	d.cluster->opts.count_heap = true;
	d.hosts = calloc(count, sizeof(*d.hosts));
	assert(d.hosts != NULL);
	has_joined = sim_join_some(d.trial, d.cluster, d.size, run);
	if (has_joined)
		run_phases(&d);
	for (uint32_t i = 0; i < count; i++)
		kith_directory_fini(&d.hosts[i].directory);
	cluster_free(&d.cluster);
	free(d.hosts);
	return has_joined;
}

static enum sim_exit run(struct sim_trial *t)
{
	struct day d = {.trial = t};
	kith_us day_us;

	if (!sim_list_numbers(t->args, "hosts", HOSTS_MIN, HOSTS_MAX, t->experiment->hosts,
			      &t->hosts) ||
	    !sim_args_us(t->args, "day", 86400 * KITH_SECOND, &day_us) ||
	    !sim_args_us(t->args, "down", 500 * KITH_MS, &d.down_us))
		return SIM_USAGE;
	if (day_us < DAY_MIN_US) {
		fprintf(stderr,
			"kith-sim: --day: '%s' is too short for the faults: use 20m or more\n",
			sim_args_get(t->args, "day"));
		return SIM_USAGE;
	}
	d.phase_us = day_us / PHASES;
	d.is_classic = sim_args_has(t->args, "classic");
	for (uint32_t i = 0; i < t->hosts.count; i++) {
		d.size = (uint32_t)t->hosts.values[i];
		for (uint32_t k = 0; k < t->runs; k++)
			if (!run_day(d, k))
				return SIM_BROKEN;
	}
	return SIM_HELD;
}

const struct sim_experiment sim_availability = {
	.name = "availability",
	.synopsis = "a day of routine faults: look-ups answered, and with a reachable instance",
	.takes = " day down classic ",
	.hosts = "300",
	.runs = 1,
	.tables = tables,
	.plot = "set xlabel 'hours'\nset ylabel 'KB per host'\n"
		"plot $data using 3:11 with points pointtype 7 title 'heap'\n",
	.run = run,
};
