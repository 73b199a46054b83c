/* SPDX-License-Identifier: ISC */
/*
 * The bytes on the line of an idle branch, and the delays that it accepts to save them.
 *
 * Each branch is behind a NAT of its own, 30 ms from the hubs and the servers, and uses a service
 * of each server. Every figure comes from a new cluster that has come to rest.
 *
 * The bytes are IP packets in both directions, scaled to 30 days. The delays are measured at the
 * first loss of the list, and end when the hubs know of a death, the branch's answers omit a
 * server, the branch reports its lost line, or an event of a hub reaches the branch.
 */
#include "sim/experiments/experiment.h"
#include "sim/world/answers.h"
#include "sim/world/claims.h"
#include "sim/world/faults.h"
#include "sim/world/offers.h"
#include "sim/world/topology.h"
#include "sim/world/user_events.h"

#include <stdlib.h>

enum { SERVERS_MAX = 5, HUBS_MAX = 8, MONTH_S = 30 * 24 * 3600 };
enum setting { DEFAULT, SLOW, METERED, SETTINGS };

static const char *const setting_names[SETTINGS] = {"default", "slow", "metered"};
static const kith_us settle_us = 300 * KITH_SECOND, count_us = 1024 * KITH_SECOND;
static const kith_us patience_us = 600 * KITH_SECOND, slow_period_us = 30 * KITH_SECOND;

static const struct sim_table tables[] = {{.name = "bytes",
					   .columns = {{"hosts", "", 0},
						       {"servers", "", 0},
						       {"loss", "%", 0},
						       {"setting", "", -1},
						       {"false", "", 0},
						       {"month", "MB", 0},
						       {"month_max", "MB", 0}}},
					  {.name = "delays",
					   .columns = {{"hosts", "", 0},
						       {"fault", "", -1},
						       {"setting", "", -1},
						       {"false", "", 0},
						       {"delay", "s", 1},
						       {"delay_max", "s", 1}}},
					  {.name = NULL}};

/* The hosts are the hubs, then the servers, then the branches. */
struct star {
	uint32_t hubs, servers, hosts, loss_ppm;
	enum setting setting;
	struct cluster *cluster; /* owned */
	uint32_t branch;	 /* the first one */
	uint32_t lost;		 /* the host that a fault has struck, or CLUSTER_ANY */
	uint32_t false_failures;
	uint64_t *line_bytes; /* owned; by host */
};

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct star *s = ctx;

	answers_rely(n, cluster_clock(n->cluster, n->index), e);
	s->false_failures += e->kind == KITH_EVENT_FAILED && n->index != s->lost &&
			     cluster_index(n->cluster, &e->mid) != s->lost;
}

/* A datagram to the private address of a branch crosses only the line of its sender. */
static void count_bytes(void *ctx, const struct net_sent *sent)
{
	struct star *s = ctx;
	const size_t bytes = sent->len + (sent->stream ? NETTCP_HEADERS : NET_UDP_HEADERS);
	uint8_t plane;
	const int to = net_find(&s->cluster->net, &sent->to, &plane);

	s->line_bytes[sent->host] += bytes;
	if (to >= 0 && (sent->stream || sent->to.port != CLUSTER_PORT))
		s->line_bytes[to] += bytes;
}

static void start(struct star *s, uint32_t i)
{
	struct cluster *c = s->cluster;

	c->opts.timing.period = i >= s->branch && s->setting == SLOW ? slow_period_us : 0;
	c->nodes[i].is_metered = i >= s->branch && s->setting == METERED;
	c->nodes[i].seed_hosts = (1u << s->hubs) - 1;
	cluster_restart(c, i);
	cluster_set_seeds(c, i);
}

static void build(struct star *s, uint64_t seed)
{
	struct cluster *c = s->cluster = sim_large_cluster(s->hosts, seed, on_event, s);
	struct net_weather wan = c->net.weather;

	s->branch = s->hubs + s->servers;
	s->lost = CLUSTER_ANY;
	wan.delay_us = 30 * KITH_MS;
	wan.loss_ppm = s->loss_ppm;
	net_zone_weather(&c->net, 0, 1, &wan);
	c->opts.is_mesh_partial = true;
	for (uint32_t i = s->branch; i < s->hosts; i++) {
		c->net.hosts[i].zone = 1;
		topology_place(&c->net, i, i, 30 * KITH_SECOND);
	}
	for (uint32_t i = 0; i < s->hosts; i++)
		start(s, i);
	cluster_wait_all_see_all(c, patience_us);
	for (uint32_t i = s->hubs; i < s->branch; i++)
		CLUSTER_CHECK(c, cluster_offer(c, i, "web", 80, 0) == 0,
			      "a server has refused its service");
	cluster_run(c, settle_us + (kith_us)world_below(&c->world, settle_us));
}

/* --- the bytes ------------------------------------------------------------------------------- */

static void measure_bytes(struct star *s, struct sim_samples *month_mb)
{
	struct cluster *c = s->cluster;

	s->line_bytes = calloc(s->hosts, sizeof(*s->line_bytes));
	CLUSTER_CHECK(c, s->line_bytes != NULL, "out of memory");
	c->sniff = count_bytes;
	c->sniff_ctx = s;
	cluster_run(c, count_us);
	c->sniff = NULL;
	for (uint32_t i = s->branch; i < s->hosts; i++)
		sim_samples_add(month_mb, (double)s->line_bytes[i] * MONTH_S / (double)count_us);
	free(s->line_bytes);
}

static uint32_t run_bytes(struct sim_trial *t, struct star s)
{
	struct sim_samples month_mb = {0};

	for (uint32_t run = 0; run < t->runs; run++) {
		sim_progress(t, "bytes, %s, run %u of %u", setting_names[s.setting], run + 1,
			     t->runs);
		build(&s, t->seed + run);
		measure_bytes(&s, &month_mb);
		cluster_free(&s.cluster);
	}
	sim_result_row(&t->result, &tables[0],
		       (struct sim_value[]){
			       SIM_NUMBER(s.hosts), SIM_NUMBER(s.servers),
			       SIM_NUMBER(s.loss_ppm / 1e4), SIM_TEXT(setting_names[s.setting]),
			       SIM_NUMBER(s.false_failures), sim_samples_at(&month_mb, 500),
			       sim_samples_at(&month_mb, 1000)});
	sim_samples_free(&month_mb);
	return s.false_failures;
}

/* --- the delays ------------------------------------------------------------------------------ */

static void kill_branch(struct star *s)
{
	s->lost = s->branch;
	cluster_power_off(s->cluster, s->lost);
}

static void kill_server(struct star *s)
{
	s->lost = s->hubs;
	cluster_power_off(s->cluster, s->lost);
}

static void cut_path(struct star *s)
{
	cluster_cut(s->cluster, s->branch, s->hubs);
}

static void cut_line(struct star *s)
{
	s->lost = s->branch;
	cluster_cut_off(s->cluster, s->lost);
}

static void send_event(struct star *s)
{
	CLUSTER_CHECK(s->cluster, user_events_send(s->cluster, 0, "e", 20) == 0,
		      "a hub has refused an event");
}

static void crash_hubs(struct star *s)
{
	for (uint32_t i = 0; i < s->hubs; i++) {
		cluster_keep(s->cluster, i);
		start(s, i);
	}
	cluster_run(s->cluster, KITH_SECOND);
	send_event(s);
}

static void change_port(struct star *s)
{
	topology_rebind(&s->cluster->net, s->branch);
	send_event(s);
}

static bool hubs_know_loss(struct cluster *c, void *arg)
{
	const struct star *s = arg;

	for (uint32_t i = 0; i < s->hubs; i++)
		if (cluster_status(c, i, s->lost) != KITH_STATUS_FAILED)
			return false;
	return true;
}

static bool omits_server(struct cluster *c, void *arg)
{
	const struct star *s = arg;

	answers_update(&c->nodes[s->branch]);
	return answers_find(&c->nodes[s->branch], s->hubs, "web").port == 0;
}

static bool is_isolated(struct cluster *c, void *arg)
{
	struct kith_view view;

	kith_node_view(cluster_node(c, ((const struct star *)arg)->branch), &view);
	return view.isolated;
}

static bool has_event(struct cluster *c, void *arg)
{
	return user_events_read(c, ((const struct star *)arg)->branch, 0, "e").count > 0;
}

static const struct fault {
	const char *name;
	uint32_t servers;
	void (*strike)(struct star *s);
	cluster_predicate *is_noticed;
} faults[] = {
	{"branch-death", 2, kill_branch, hubs_know_loss},
	{"server-death", 2, kill_server, hubs_know_loss},
	{"dead-answer", 2, kill_server, omits_server},
	{"lost-path", 1, cut_path, omits_server},
	{"lost-path-of-5", SERVERS_MAX, cut_path, omits_server},
	{"lost-line", 2, cut_line, is_isolated},
	{"event", 2, send_event, has_event},
	{"hubs-crash", 2, crash_hubs, has_event},
	{"new-port", 2, change_port, has_event},
};

/* The run goes on for a while, because a false verdict may come after the event. */
static uint32_t run_delay(struct sim_trial *t, struct star s, const struct fault *f)
{
	struct sim_samples delays = {0};

	s.servers = f->servers;
	for (uint32_t run = 0; run < t->runs; run++) {
		sim_progress(t, "%s, run %u of %u", f->name, run + 1, t->runs);
		build(&s, t->seed + run);
		CLUSTER_CHECK(s.cluster, !omits_server(s.cluster, &s),
			      "no answer names the server");
		f->strike(&s);
		sim_samples_add_us(
			&delays, cluster_wait(s.cluster, patience_us, f->is_noticed, &s, f->name));
		cluster_run(s.cluster, 60 * KITH_SECOND);
		cluster_free(&s.cluster);
	}
	sim_result_row(&t->result, &tables[1],
		       (struct sim_value[]){
			       SIM_NUMBER(s.hosts), SIM_TEXT(f->name),
			       SIM_TEXT(setting_names[s.setting]), SIM_NUMBER(s.false_failures),
			       sim_samples_at(&delays, 500), sim_samples_at(&delays, 1000)});
	sim_samples_free(&delays);
	return s.false_failures;
}

/* Slow branches are measured for comparison, and are known to fail after a crash of all hubs. */
static bool run_setting(struct sim_trial *t, struct star s, const struct sim_list *losses)
{
	uint32_t false_failures = 0;

	for (uint32_t k = 0; k < losses->count; k++) {
		s.loss_ppm = (uint32_t)losses->values[k];
		for (s.servers = 0; s.servers <= SERVERS_MAX; s.servers += SERVERS_MAX)
			false_failures += run_bytes(t, s);
	}
	s.loss_ppm = (uint32_t)losses->values[0];
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
		false_failures += run_delay(t, s, &faults[i]);
	return false_failures == 0 || s.setting == SLOW;
}

static enum sim_exit run(struct sim_trial *t)
{
	enum sim_exit result = SIM_HELD;
	struct sim_list losses;
	uint64_t hubs;

	if (!sim_args_number(t->args, "hubs", 1, HUBS_MAX, 3, &hubs) ||
	    !sim_has_hosts(t, (uint32_t)hubs + SERVERS_MAX + 2) ||
	    !sim_list_shares(t->args, "loss", "0%,2%", &losses))
		return SIM_USAGE;
	for (uint32_t i = 0; i < t->hosts.count; i++) {
		struct star s = {.hubs = (uint32_t)hubs, .hosts = (uint32_t)t->hosts.values[i]};

		for (; s.setting < SETTINGS; s.setting++)
			if (!run_setting(t, s, &losses))
				result = SIM_BROKEN;
	}
	return result;
}

const struct sim_experiment sim_line = {
	.name = "line",
	.synopsis = "the bytes of an idle branch with and without network.metered, and the delays",
	.takes = " loss hubs ",
	.hosts = "28",
	.runs = 10,
	.tables = tables,
	.plot = "set xlabel 'servers'\nset ylabel 'MB a month'\n"
		"plot $data using 2:6 with points title 'an idle branch'\n",
	.run = run,
};
