/* SPDX-License-Identifier: ISC */
#include "sim/scorecard/cell.h"

#include "sim/world/claims.h"
#include "sim/world/cpu.h"
#include "sim/world/faults.h"
#include "sim/world/offers.h"

#include <stdio.h>

/* MAIN has the first half of the hosts, and OFFICE the last few. */
enum site { MAIN, SECOND, OFFICE };
enum { OFFICE_INSTANCES = 3, OTHER_INSTANCES = 7, RESTART_BATCHES = 20 };
/* An instance's record has about 190 bytes, and its deletion 125. */
enum { MANY_INSTANCES = 500, BACKLOG_INSTANCES = 650, TAG_BYTES = 48, BUSY_HOST = 2 };

static const kith_us settle_us = 30 * KITH_SECOND;
static const kith_us event_us = 70 * KITH_SECOND, recovery_us = 30 * KITH_SECOND;

/* --- the shape -------------------------------------------------------------------------------- */

static uint32_t first_of_office(const struct cluster *c)
{
	return c->count - (c->count < 100 ? 4 : 10);
}

static enum site site_of(const struct cluster *c, uint32_t host)
{
	return host < c->count / 2 ? MAIN : host < first_of_office(c) ? SECOND : OFFICE;
}

/* The host that a single failure strikes. It is in the office, and always has an instance. */
static uint32_t victim(const struct cluster *c)
{
	return c->count - 1;
}

static bool has_instance(const struct grid_cell *cell, const struct cluster *c, uint32_t host)
{
	if (cell->is_all_used)
		return true;
	if (site_of(c, host) == OFFICE)
		return host >= c->count - OFFICE_INSTANCES;
	return host * OTHER_INSTANCES % first_of_office(c) < OTHER_INSTANCES;
}

static void start_host(const struct grid_cell *cell, struct cluster *c, uint32_t host)
{
	cluster_start(c, host);
	if (has_instance(cell, c, host))
		CLUSTER_CHECK(c, cluster_offer(c, host, SCORE_SERVICE, 80, 0) == 0,
			      "%s cannot register its service", c->nodes[host].name);
	if (host != 1)
		cluster_join(c, host, 1);
}

/* Registers the many instances of one release, or withdraws them if port is 0. */
static void offer_release(const struct grid_cell *cell, struct cluster *c, int release,
			  uint16_t port)
{
	const uint32_t count = cell->event == GRID_BACKLOG ? BACKLOG_INSTANCES : MANY_INSTANCES;
	const uint32_t hosts = cell->event == GRID_BACKLOG ? c->count : c->count / 2;

	for (uint32_t i = 0; i < count; i++) {
		const uint32_t host = cell->event == GRID_RESTART ? BUSY_HOST : i % hosts;
		char name[32];

		snprintf(name, sizeof(name), "app%d-%u", release, i);
		CLUSTER_CHECK(c, cluster_offer(c, host, name, port, TAG_BYTES) == 0,
			      "%s cannot change %s", c->nodes[host].name, name);
	}
}

static struct cluster *form_cluster(const struct grid_cell *cell, uint64_t seed)
{
	static const char *const zones[] = {"main", "second", "office"};
	struct cluster *c = score_cluster(cell->hosts, seed, cell->name);

	for (uint32_t host = 0; host < c->count; host++) {
		if (cell->has_zones)
			cluster_zone(c, host, zones[site_of(c, host)]);
		if (site_of(c, host) == OFFICE)
			c->net.hosts[host].link = SCORE_LINK;
		if (cell->event != GRID_DOUBLING || host % 2 == 1)
			start_host(cell, c, host);
	}
	cluster_wait_all_see_all(c, 60 * KITH_SECOND);
	if (grid_changes_services(cell->event))
		offer_release(cell, c, 1, 80);
	cluster_wait_equal_roots(c, 120 * KITH_SECOND);
	cluster_run(c, settle_us);
	return c;
}

/* --- the background --------------------------------------------------------------------------- */

static void stutter(struct cluster *c)
{
	for (int i = 0; i < 2; i++) {
		cluster_run(c, 10 * KITH_SECOND);
		cluster_pause(c, victim(c));
		cluster_run(c, 2800 * KITH_MS);
		cluster_resume(c, victim(c));
	}
}

static void flap_link(struct cluster *c)
{
	for (int i = 0; i < 4; i++) {
		cluster_run(c, i > 0 ? settle_us : 0);
		cluster_partition(c, first_of_office(c));
		cluster_run(c, 15 * KITH_SECOND);
		cluster_heal(c);
	}
}

/* The hosts share five times the processor time that they are measured to need at rest. */
static void starve(struct cluster *c)
{
	enum { AMPLE_MILLICORES = 1000000, MEASURED_MS = 16000, TIMES_THE_NEED = 5 };
	struct cpu_budget *budget = cpu_budget_new(c, AMPLE_MILLICORES);

	for (uint32_t host = 0; host < c->count; host++)
		cpu_assign(budget, host);
	cluster_run(c, 2 * KITH_SECOND);
	budget->used_ns = 0;
	cluster_run(c, MEASURED_MS * KITH_MS);
	budget->millicores = (uint32_t)(TIMES_THE_NEED * budget->used_ns / MEASURED_MS / 1000);
}

static void set_background(struct cluster *c, enum grid_background background)
{
	struct link_shape *link = &c->net.links[SCORE_LINK].shape;

	switch (background) {
	case GRID_LOSS_5:
		c->net.weather.loss_ppm = NET_EVERY / 20;
		break;
	case GRID_LOSS_25:
		c->net.weather.loss_ppm = NET_EVERY / 4;
		break;
	case GRID_THIN:
		*link = (struct link_shape){.bytes_per_s = 125000,
					    .queue_us = NET_EGRESS_QUEUE,
					    .delay_us = 20 * KITH_MS};
		break;
	case GRID_SLOW:
		link->delay_us = 100 * KITH_MS;
		break;
	case GRID_STUTTERS:
		stutter(c);
		break;
	case GRID_FLAPS:
		flap_link(c);
		break;
	case GRID_STARVED:
		starve(c);
		break;
	case GRID_SOUND:
	case GRID_BACKGROUND_COUNT:
		break;
	}
	cluster_run(c, settle_us);
}

/* --- the event -------------------------------------------------------------------------------- */

static void cut_office_from_second(struct cluster *c)
{
	for (uint32_t a = c->count / 2; a < first_of_office(c); a++)
		for (uint32_t b = first_of_office(c); b < c->count; b++)
			cluster_cut(c, a, b);
}

static void restart_batch(struct cluster *c, struct score *s, uint32_t batch, uint32_t batches)
{
	for (uint32_t host = batch; host < c->count; host += batches) {
		score_keep_up(s, host);
		CLUSTER_CHECK(c, cluster_announce_restart(c, host, 30) == 0,
			      "%s cannot announce its restart", c->nodes[host].name);
	}
	score_run(s, KITH_SECOND);
	for (uint32_t host = batch; host < c->count; host += batches) {
		cluster_keep(c, host);
		cluster_crash(c, host);
	}
	score_run(s, KITH_SECOND);
	for (uint32_t host = batch; host < c->count; host += batches) {
		cluster_restart(c, host);
		cluster_join(c, host, (host + RESTART_BATCHES / 2) % c->count);
	}
}

static void deploy(const struct grid_cell *cell, struct cluster *c)
{
	offer_release(cell, c, 2, 80);
	offer_release(cell, c, 1, 0);
}

static void build_backlog(const struct grid_cell *cell, struct cluster *c)
{
	cluster_partition(c, first_of_office(c));
	cluster_run(c, settle_us);
	deploy(cell, c);
	cluster_run(c, settle_us);
}

static void strike(const struct grid_cell *cell, struct cluster *c, struct score *s)
{
	switch (cell->event) {
	case GRID_KILL:
		cluster_crash(c, victim(c));
		break;
	case GRID_POWER:
		cluster_power_off(c, victim(c));
		break;
	case GRID_FREEZE:
		cluster_pause(c, victim(c));
		break;
	case GRID_THIRD:
		for (uint32_t host = victim(c) % 3; host < c->count; host += 3)
			cluster_power_off(c, host);
		break;
	case GRID_SITE:
		cluster_partition(c, first_of_office(c));
		break;
	case GRID_RELAYED:
		cut_office_from_second(c);
		break;
	case GRID_HALVES:
		cluster_partition(c, c->count / 2);
		break;
	case GRID_ROLLING:
		for (uint32_t batch = 0; batch < RESTART_BATCHES; batch++) {
			restart_batch(c, s, batch, RESTART_BATCHES);
			score_run(s, KITH_SECOND);
		}
		break;
	case GRID_DEPLOY:
		deploy(cell, c);
		break;
	case GRID_RESTART:
		restart_batch(c, s, BUSY_HOST, c->count);
		break;
	case GRID_BACKLOG:
		cluster_heal(c);
		break;
	case GRID_DOUBLING:
		for (uint32_t host = 0; host < c->count; host += 2)
			start_host(cell, c, host);
		break;
	case GRID_NONE:
	case GRID_EVENT_COUNT:
		break;
	}
}

/* Links come back and a frozen host continues, but the dead stay dead. */
static void recover(struct cluster *c, enum grid_event event)
{
	if (event == GRID_FREEZE)
		cluster_resume(c, victim(c));
	if (event == GRID_SITE || event == GRID_RELAYED || event == GRID_HALVES)
		cluster_heal(c);
}

void cell_run(const struct grid_cell *cell, uint64_t seed, bool is_traced,
	      double figures[SCORE_FIGURE_COUNT])
{
	struct cluster *c = form_cluster(cell, seed);
	struct score *s;
	kith_us recover_at;

	set_background(c, cell->background);
	if (cell->event == GRID_BACKLOG)
		build_backlog(cell, c);
	s = score_begin(c, is_traced);
	recover_at = cluster_now(c) + event_us;
	strike(cell, c, s);
	if (grid_changes_services(cell->event))
		score_await(s, cluster_have_equal_roots);
	score_run(s, recover_at - cluster_now(c));
	recover(c, cell->event);
	score_run(s, recovery_us);
	score_end(s, figures);
	cluster_free(&c);
}
