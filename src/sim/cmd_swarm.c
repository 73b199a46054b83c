/* SPDX-License-Identifier: ISC */
/* `kith-sim swarm`: many seeds, one after the other, until one breaks something. */
#include "sim/command.h"

#include "sim/common/figures.h"
#include "sim/swarm/marks.h"
#include "sim/swarm/swarm.h"
#include "sim/swarm/swarm_life.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

const struct sim_flag sim_swarm_flags[] = {
	{"seed", "N", "first seed (default 1)"},
	{"count", "N", "number of consecutive seeds (default 1)"},
	{"hosts", "N", "number of hosts, 2 to 64 (default: random)"},
	{"seconds", "N", "duration of the faults, 1 to 3600 (default: random)"},
	{"for", "TIME", "start no new seed after this much real time"},
	{"log", NULL, "print each plan, fault and result"},
	{"trace", NULL, "also print every decision of every node"},
	{"partial", NULL, "run a partial mesh, with stars and NAT"},
	{"metered", NULL, "with --partial or --convert: some sites and hosts are metered"},
	{"no-udp", NULL, "with --partial: most sites are behind a NAT that drops UDP"},
	{"convert", NULL, "convert the full mesh during the faults; with --partial, before them"},
	{"same-key", NULL, "leave out the rotations of the cluster key"},
	{"one-link", NULL, "leave out the offices with links of their own, and the steady churn"},
	{"life", NULL, "run only the second half: restarts, clock steps, expiry and expulsion"},
	{"no-readiness", NULL, "run only the first half, with nodes that do not judge their readiness"},
	{"marks", NULL, "list the rare branches that no seed reached"},
	SIM_CLEAR_FLAG,
	{NULL, NULL, NULL},
};

static double wall_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

struct order {
	uint64_t seed, count, hosts, seconds;
	kith_us at_most;
	bool tells;
	struct look look;
	bool is_clear, keeps_key, has_one_link, is_only_life, lacks_readiness, is_partial, converts;
	bool has_metered, blocks_udp;
};

static bool read_order(const struct sim_args *a, struct order *o)
{
	o->is_clear = sim_args_has(a, "clear");
	o->is_partial = sim_args_has(a, "partial");
	o->has_metered = sim_args_has(a, "metered");
	o->blocks_udp = sim_args_has(a, "no-udp");
	o->converts = sim_args_has(a, "convert");
	o->keeps_key = sim_args_has(a, "same-key");
	o->has_one_link = sim_args_has(a, "one-link");
	o->is_only_life = sim_args_has(a, "life");
	o->lacks_readiness = sim_args_has(a, "no-readiness");
	o->tells = sim_args_has(a, "log") || sim_args_has(a, "trace");
	o->look = (struct look){.trace = sim_args_has(a, "trace")};
	return sim_args_number(a, "seed", 0, UINT64_MAX, 1, &o->seed) &&
	       sim_args_number(a, "count", 1, UINT64_MAX, 1, &o->count) &&
	       sim_args_number(a, "hosts", SWARM_HOSTS_MIN, SWARM_HOSTS_MAX, 0, &o->hosts) &&
	       sim_args_number(a, "seconds", 1, 3600, 0, &o->seconds) &&
	       sim_args_us(a, "for", KITH_NEVER, &o->at_most);
}

static void run_seed(const struct order *o, uint64_t seed, struct marks *marks,
		     struct swarm_result *result)
{
	char replay[160], text[SWARM_PLAN_TEXT];
	struct look life_look = o->look;
	struct swarm_plan plan;
	int len = snprintf(replay, sizeof(replay), "kith-sim swarm --seed %" PRIu64, seed);

	if (o->hosts != 0)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --hosts %" PRIu64, o->hosts);
	if (o->seconds != 0)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --seconds %" PRIu64,
				o->seconds);
	if (o->is_partial)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --partial");
	if (o->has_metered)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --metered");
	if (o->blocks_udp)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --no-udp");
	if (o->converts)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --convert");
	if (o->keeps_key)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --same-key");
	if (o->has_one_link)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --one-link");
	if (o->lacks_readiness)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --no-readiness");
	if (o->is_clear)
		len += snprintf(replay + len, sizeof(replay) - (size_t)len, " --clear");
	swarm_plan(&plan, seed, (uint32_t)o->hosts, (kith_us)o->seconds * KITH_SECOND, o->has_one_link);
	if (o->is_partial)
		plan.hubs = 1 + (plan.hosts > 2 && seed % 2 == 0);
	else
		plan.gaps[SWARM_HUBS] = o->converts ? plan.faults_for / 3 : 0;
	plan.is_converted = o->is_partial && o->converts;
	if (o->keeps_key)
		plan.gaps[SWARM_ROTATE] = 0;
	plan.has_metered = o->has_metered;
	plan.blocks_udp = o->blocks_udp;
	plan.has_readiness = !o->lacks_readiness;
	if (o->tells && !o->is_only_life) {
		swarm_plan_text(&plan, text);
		printf("%s\n", text);
		fflush(stdout);
	}
	*result = (struct swarm_result){0};
	if (!o->is_only_life)
		swarm_run(&plan, o->tells, &o->look, replay, marks, result);
	snprintf(replay + len, sizeof(replay) - (size_t)len, " --life");
	life_look.pcap = o->is_only_life ? o->look.pcap : NULL; /* its time begins anew */
	if (!o->lacks_readiness)
		swarm_life_run(&plan, o->tells, &life_look, replay, result);
	if (o->tells)
		printf("seed %" PRIu64 ": passed; converged %.3f s after the faults; hash %016" PRIx64 "\n",
		       seed,
		       (double)result->healed_us / 1e6, result->hash);
}

enum sim_exit sim_cmd_swarm(const struct sim_args *a)
{
	static struct figures healed;
	struct marks marks = {{0}};
	struct swarm_result result;
	const double start = wall_s();
	double simulated_s = 0, took;
	uint64_t done = 0;
	struct order o;

	if (!read_order(a, &o))
		return SIM_USAGE;
	figures_init(&healed, "swarm, time to converge");
	while (done < o.count && (wall_s() - start) * 1e6 < (double)o.at_most) {
		run_seed(&o, o.seed + done++, &marks, &result);
		simulated_s += (double)result.ran_us / 1e6;
		if (healed.count < FIGURES_MAX)
			figures_add(&healed, result.healed_us);
	}
	took = wall_s() - start;
	if (o.tells)
		figures_print(&healed);
	if (sim_args_get(a, "marks") != NULL)
		marks_print(&marks, stdout);
	printf("swarm: %" PRIu64 " seeds passed, %.2f cluster hours in %.1f s: %.0f times real time\n",
	       done,
	       simulated_s / 3600, took, simulated_s / (took > 0 ? took : 1));
	return SIM_HELD;
}

const struct sim_flag sim_replay_flags[] = {
	{"hosts", "N", "number of hosts, as in the failure report"},
	{"seconds", "N", "duration of the faults, as in the failure report"},
	{"trace", NULL, "also print every decision of every node"},
	{"life", NULL, "run only the second half"},
	{"pcap", "FILE", "write all packets of one half to FILE, for tcpdump and Wireshark"},
	SIM_CLEAR_FLAG,
	{NULL, NULL, NULL},
};

enum sim_exit sim_cmd_replay(const struct sim_args *a)
{
	struct order o = {.count = 1, .tells = true, .is_clear = sim_args_has(a, "clear")};
	const char *pcap = sim_args_get(a, "pcap");
	struct swarm_result result;
	uint64_t seed;

	if (!sim_number_parse(a->operands[0], UINT64_MAX, &seed)) {
		fprintf(stderr, "kith-sim: '%s' is not a seed: use a whole number\n", a->operands[0]);
		return SIM_USAGE;
	}
	if (!sim_args_number(a, "hosts", SWARM_HOSTS_MIN, SWARM_HOSTS_MAX, 0, &o.hosts) ||
	    !sim_args_number(a, "seconds", 1, 3600, 0, &o.seconds))
		return SIM_USAGE;
	o.is_only_life = sim_args_has(a, "life");
	o.look.events = true;
	o.look.trace = sim_args_has(a, "trace");
	if (pcap != NULL && (o.look.pcap = pcap_open(pcap)) == NULL) {
		perror(pcap);
		return SIM_NO_ROOM;
	}
	run_seed(&o, seed, NULL, &result);
	if (o.look.pcap != NULL && !pcap_close(&o.look.pcap)) {
		perror(pcap);
		return SIM_NO_ROOM;
	}
	return SIM_HELD;
}
