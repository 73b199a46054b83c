/* SPDX-License-Identifier: ISC */
#include "sim/scorecard/sites.h"

#include "sim/world/claims.h"
#include "sim/world/faults.h"
#include "sim/world/offers.h"

#include <stdio.h>

enum { NEW_INSTANCES = 240, TAG_BYTES = 48 };

static const kith_us measured_us = 30 * KITH_SECOND, churn_gap_us = 500 * KITH_MS;

struct run {
	const struct layout *layout;
	struct cluster *cluster;
	struct score *score;
	bool is_traced;
};

struct layout {
	const char *name;
	void (*event)(struct run *r);
	uint32_t main_hosts, offices, office_hosts;
	uint32_t link_bytes_per_s; /* 0: no limit */
	kith_us link_delay_us;	   /* 0: there are no links */
	bool is_bare;		   /* the hosts start at once, and have no services */
};

/* --- the cluster ------------------------------------------------------------------------------ */

/* The last office is the one that faults strike, and its link is the measured one. */
static uint32_t first_of_last_office(const struct run *r)
{
	return r->cluster->count - r->layout->office_hosts;
}

static uint32_t site_of(const struct run *r, uint32_t host)
{
	const struct layout *l = r->layout;

	return host < l->main_hosts ? 0
				    : SCORE_LINK + (r->cluster->count - 1 - host) / l->office_hosts;
}

static void lay_links(const struct run *r)
{
	const struct layout *l = r->layout;
	struct net *net = &r->cluster->net;

	for (uint32_t host = l->main_hosts; l->link_delay_us > 0 && host < r->cluster->count;
	     host++) {
		net->hosts[host].link = (uint8_t)site_of(r, host);
		net->links[site_of(r, host)].shape =
			(struct link_shape){.bytes_per_s = l->link_bytes_per_s,
					    .queue_us = NET_EGRESS_QUEUE,
					    .delay_us = l->link_delay_us};
	}
}

static void offer(struct cluster *c, uint32_t host, const char *name, uint16_t port, uint16_t bytes)
{
	CLUSTER_CHECK(c, cluster_offer(c, host, name, port, bytes) == 0, "%s cannot change %s",
		      c->nodes[host].name, name);
}

static void start_hosts(const struct run *r, kith_us gap_us)
{
	struct cluster *c = r->cluster;

	for (uint32_t host = 0; host < c->count; host++) {
		char zone[24];

		snprintf(zone, sizeof(zone), "site%u", site_of(r, host));
		cluster_zone(c, host, zone);
		cluster_start(c, host);
		if (!r->layout->is_bare)
			offer(c, host, SCORE_SERVICE, 80, 0);
		if (host > 0)
			cluster_join(c, host, 0);
		cluster_run(c, gap_us);
	}
}

/* As in the grid, the links get their limits once the cluster has formed. */
static void form_cluster(const struct run *r)
{
	start_hosts(r, r->layout->is_bare ? 0 : 20 * KITH_MS);
	cluster_wait_all_see_all(r->cluster, 60 * KITH_SECOND);
	cluster_wait_equal_roots(r->cluster, 120 * KITH_SECOND);
	cluster_run(r->cluster, 20 * KITH_SECOND);
	lay_links(r);
	cluster_run(r->cluster, r->layout->link_delay_us > 0 ? 60 * KITH_SECOND : 0);
}

/* --- the events ------------------------------------------------------------------------------- */

static void begin(struct run *r, score_goal *goal)
{
	r->score = score_begin(r->cluster, r->is_traced);
	score_await(r->score, goal);
}

/* Hosts of the main site change another service in turn, so that no digest stands still. */
static void churn(struct run *r, kith_us during_us)
{
	struct cluster *c = r->cluster;

	for (; during_us > 0; during_us -= churn_gap_us) {
		const uint32_t step = (uint32_t)(cluster_now(c) / churn_gap_us);

		offer(c, 2 + step % 4, "job", (uint16_t)(1 + step % 60000), 0);
		if (r->score != NULL)
			score_run(r->score, churn_gap_us);
		else
			cluster_run(c, churn_gap_us);
	}
}

static void outage(struct run *r)
{
	struct cluster *c = r->cluster;

	cluster_partition(c, first_of_last_office(r));
	churn(r, 5 * KITH_SECOND);
	for (uint32_t host = 1; host < c->count; host += r->layout->office_hosts)
		offer(c, host, SCORE_SERVICE, 0, 0);
	churn(r, 25 * KITH_SECOND);
	cluster_heal(c);
	begin(r, cluster_have_equal_roots);
	churn(r, measured_us);
}

static void steady(struct run *r)
{
	begin(r, NULL);
	churn(r, 4 * measured_us);
}

static void deploy(struct run *r)
{
	begin(r, cluster_have_equal_roots);
	for (uint32_t i = 0; i < NEW_INSTANCES; i++) {
		char name[32];

		snprintf(name, sizeof(name), "app%u", i / r->cluster->count);
		offer(r->cluster, i % r->cluster->count, name, 80, TAG_BYTES);
	}
	score_run(r->score, measured_us);
}

static void change(struct run *r)
{
	begin(r, cluster_have_equal_roots);
	offer(r->cluster, r->cluster->count / 2, "job", 80, 0);
	score_run(r->score, measured_us);
}

static bool are_dead_failed(struct cluster *c)
{
	for (uint32_t dead = 0; dead < c->count; dead++)
		for (uint32_t host = 0; !cluster_is_running(c, dead) && host < c->count; host++)
			if (cluster_is_running(c, host) &&
			    cluster_status(c, host, dead) != KITH_STATUS_FAILED)
				return false;
	return true;
}

static void power_off(struct run *r)
{
	begin(r, are_dead_failed);
	for (uint32_t host = first_of_last_office(r); host < r->cluster->count; host++)
		cluster_power_off(r->cluster, host);
	score_run(r->score, measured_us);
}

static void cold_start(struct run *r)
{
	lay_links(r);
	start_hosts(r, 0);
	begin(r, cluster_have_equal_roots);
	score_run(r->score, 4 * measured_us);
}

static void lose_most(struct run *r)
{
	struct link_shape *link = &r->cluster->net.links[SCORE_LINK].shape;

	link->loss_ppm = NET_EVERY / 5 * 4;
	cluster_run(r->cluster, 10 * KITH_SECOND);
	link->loss_ppm = 0;
	begin(r, NULL);
	score_run(r->score, measured_us);
}

static const struct layout layouts[SITES_CELLS] = {
	{"sites/outage", outage, 8, 2, 8, 0, 50 * KITH_MS, false},
	{"sites/steady", steady, 8, 2, 8, 0, 50 * KITH_MS, false},
	{"sites/offices", deploy, 16, 8, 4, 125000, 20 * KITH_MS, false},
	{"sites/small-office", deploy, 21, 1, 3, 125000, 20 * KITH_MS, false},
	{"sites/eighty", change, 4, 79, 4, 0, 0, false},
	{"sites/dark", power_off, 20, 2, 20, 0, 0, true},
	{"sites/small-dark", power_off, 3, 2, 3, 0, 0, false},
	{"sites/five-dark", power_off, 5, 2, 5, 0, 0, false},
	{"sites/office-dark", power_off, 12, 8, 2, 125000, 20 * KITH_MS, false},
	{"sites/branch-dark", power_off, 5, 1, 2, 0, 0, false},
	{"sites/cold-start", cold_start, 30, 1, 30, 0, 830 * KITH_MS, false},
	{"sites/loss-80", lose_most, 12, 1, 12, 125000, KITH_MS, false},
};

const char *sites_name(uint32_t index)
{
	return layouts[index].name;
}

void sites_run(uint32_t index, uint64_t seed, bool is_traced, double figures[SCORE_FIGURE_COUNT])
{
	const struct layout *l = &layouts[index];
	struct run r = {l,
			score_cluster(l->main_hosts + l->offices * l->office_hosts, seed, l->name),
			NULL, is_traced};

	if (l->event != cold_start)
		form_cluster(&r);
	l->event(&r);
	score_end(r.score, figures);
	cluster_free(&r.cluster);
}
