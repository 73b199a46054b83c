/* SPDX-License-Identifier: ISC */
#include "sim/scorecard/score.h"

#include "sim/world/answers.h"
#include "sim/world/claims.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const kith_us sample_us = 100 * KITH_MS;

/* One instance, as one host sees it. */
struct pair {
	bool is_reachable, is_named;
	uint32_t named_samples, missing_samples; /* in which the answer was wrong */
};

struct host {
	bool is_judged, is_kept_up;
	bool is_right;	    /* at the last sample */
	struct pair *pairs; /* owned; by the host of the instance */
};

struct score {
	struct cluster *cluster;
	uint64_t changes, suspicions;
	score_goal *goal; /* NULL once it has held */
	uint32_t behind_samples;
	struct host hosts[];
};

static bool is_awake(const struct cluster *c, uint32_t host)
{
	return cluster_is_running(c, host) && !c->net.hosts[host].stopped;
}

static bool has_instance(const struct cluster *c, uint32_t host)
{
	return c->nodes[host].offer_count > 0 &&
	       strcmp(c->nodes[host].offers[0].name, SCORE_SERVICE) == 0;
}

static void read_truth(struct score *s, uint32_t host)
{
	const struct cluster *c = s->cluster;

	s->hosts[host].is_right = false;
	for (uint32_t owner = 0; owner < c->count; owner++)
		s->hosts[host].pairs[owner].is_reachable =
			has_instance(c, owner) &&
			(is_awake(c, owner) || s->hosts[owner].is_kept_up) &&
			net_path_is_open(&c->net, host, owner, 0, NET_CUT_TCP) &&
			net_path_is_open(&c->net, owner, host, 0, NET_CUT_TCP);
}

static void read_answer(struct score *s, uint32_t host)
{
	struct cluster *c = s->cluster;

	s->hosts[host].is_right = false;
	for (uint32_t owner = 0; owner < c->count; owner++) {
		struct pair *p = &s->hosts[host].pairs[owner];
		const bool is_named = answers_find(&c->nodes[host], owner, SCORE_SERVICE).port != 0;

		s->changes += is_named != p->is_named;
		p->is_named = is_named;
	}
}

static void sample(struct score *s, uint32_t host)
{
	struct host *h = &s->hosts[host];

	if (answers_update(&s->cluster->nodes[host]))
		read_answer(s, host);
	if (h->is_right)
		return;
	h->is_right = true;
	for (struct pair *p = h->pairs; p < h->pairs + s->cluster->count; p++) {
		if (p->is_named == p->is_reachable)
			continue;
		p->named_samples += p->is_named;
		p->missing_samples += p->is_reachable;
		h->is_right = false;
	}
}

static void rely(void *, struct cluster_node *n, const struct kith_event *e)
{
	answers_rely(n, cluster_clock(n->cluster, n->index), e);
}

/* The checker stays off, because it would consume the changes of the answers. */
struct cluster *score_cluster(uint32_t hosts, uint64_t seed, const char *name)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, seed);
	o.trace = o.check = o.diary = o.watch = false;
	o.ask_us = KITH_SECOND;
	c = cluster_new(hosts, &o);
	c->where = name;
	c->on_event = rely;
	return c;
}

struct score *score_begin(struct cluster *c, bool is_traced)
{
	struct score *s = calloc(1, sizeof(*s) + c->count * sizeof(s->hosts[0]));

	assert(s != NULL);
	s->cluster = c;
	c->opts.trace = c->opts.echo = is_traced;
	for (uint32_t host = 0; host < c->count; host++) {
		struct host *h = &s->hosts[host];

		h->pairs = calloc(c->count, sizeof(*h->pairs));
		assert(h->pairs != NULL);
		h->is_judged = cluster_is_running(c, host);
		if (h->is_judged)
			read_answer(s, host);
		if (h->is_judged && is_traced)
			kith_node_trace(cluster_node(c, host), true);
		c->net.hosts[host].wire_bytes_from = c->net.hosts[host].wire_bytes_to = 0;
	}
	s->changes = c->net.links[SCORE_LINK].offered_bytes = 0;
	return s;
}

void score_keep_up(struct score *s, uint32_t host)
{
	s->hosts[host].is_kept_up = true;
}

void score_await(struct score *s, score_goal *goal)
{
	s->goal = goal;
}

void score_run(struct score *s, kith_us during_us)
{
	struct cluster *c = s->cluster;
	const uint64_t suspicions_before = CLUSTER_TOTAL(c, suspicions_sent);

	for (uint32_t host = 0; host < c->count; host++)
		read_truth(s, host);
	for (; during_us > 0; during_us -= sample_us) {
		cluster_run(c, sample_us);
		if (s->goal != NULL && s->goal(c))
			s->goal = NULL;
		s->behind_samples += s->goal != NULL;
		for (uint32_t host = 0; host < c->count; host++)
			if (s->hosts[host].is_judged && is_awake(c, host))
				sample(s, host);
	}
	s->suspicions += CLUSTER_TOTAL(c, suspicions_sent) - suspicions_before;
}

static void raise_to(double *figure, double value)
{
	if (value > *figure)
		*figure = value;
}

void score_end(struct score *s, double figures[SCORE_FIGURE_COUNT])
{
	const struct cluster *c = s->cluster;
	const double sample_s = (double)sample_us / KITH_SECOND;
	double judged = 0;

	for (int i = 0; i < SCORE_FIGURE_COUNT; i++)
		figures[i] = 0;
	for (uint32_t host = 0; host < c->count; host++) {
		struct host *h = &s->hosts[host];

		for (const struct pair *p = h->pairs; p < h->pairs + c->count; p++) {
			if (c->opts.echo && p->named_samples + p->missing_samples > 0)
				printf("# %s was wrong about %s: named %.1f s, missing %.1f s\n",
				       c->nodes[host].name, c->nodes[p - h->pairs].name,
				       p->named_samples * sample_s, p->missing_samples * sample_s);
			raise_to(&figures[SCORE_NAMED], p->named_samples * sample_s);
			raise_to(&figures[SCORE_MISSING], p->missing_samples * sample_s);
		}
		raise_to(&figures[SCORE_SENT], (double)c->net.hosts[host].wire_bytes_from / 1000);
		raise_to(&figures[SCORE_RECEIVED], (double)c->net.hosts[host].wire_bytes_to / 1000);
		judged += h->is_judged;
		free(h->pairs);
	}
	figures[SCORE_CHANGES] = (double)s->changes / judged;
	figures[SCORE_LINK_KB] = (double)c->net.links[SCORE_LINK].offered_bytes / 1000;
	figures[SCORE_BEHIND] = s->behind_samples * sample_s;
	figures[SCORE_SUSPICIONS] = (double)s->suspicions;
	free(s);
}
