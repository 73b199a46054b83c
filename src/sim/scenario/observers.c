/* SPDX-License-Identifier: ISC */
#include "sim/scenario/observers.h"

#include "sim/world/report.h"

#include <stdlib.h>

struct unobserved {
	struct unobserved *next;
	const struct scenario_value *at, *subjects;
	unsigned line;
	bool sees_itself;
};

static bool lists(const struct scenario_value *v, uint32_t host)
{
	for (uint32_t i = 0; v != NULL && i < v->host_count; i++)
		if (v->hosts[i] == host)
			return true;
	return false;
}

static bool is_named(const struct observers *o)
{
	return o->at != NULL && o->at->given;
}

bool observers_has(const struct observers *o, uint32_t host, uint32_t subject)
{
	const struct cluster *c = o->cluster;

	if (is_named(o))
		return lists(o->at, host);
	if (c->nodes[host].node == NULL || c->net.hosts[host].stopped || c->net.hosts[host].offline)
		return false;
	return o->is_mutual ? host != subject : !lists(o->subjects, host);
}

static uint32_t count_running(const struct observers *o)
{
	uint32_t count = 0;

	for (uint32_t host = 0; host < o->cluster->count; host++)
		count +=
			o->cluster->nodes[host].node != NULL && observers_has(o, host, CLUSTER_ANY);
	return count;
}

void observers_require(const struct observers *o)
{
	CLUSTER_CHECK(o->cluster, count_running(o) >= (o->is_mutual ? 2 : 1),
		      "the assertion has no observer: %s",
		      is_named(o) ? "name a running host after 'at'"
				  : "start, resume or reconnect a host first");
}

struct observers observers_choose(struct scenario *s, const struct scenario_value *at,
				  const struct scenario_value *subjects)
{
	struct observers o = {.cluster = s->cluster, .at = at, .subjects = subjects};

	if (o.cluster->count == 1) /* the only host observes itself */
		o.subjects = NULL;
	o.is_mutual = count_running(&o) == 0;
	observers_require(&o);
	return o;
}

void observers_await(struct scenario *s, const struct scenario_value *at,
		     const struct scenario_value *subjects, bool sees_itself)
{
	struct unobserved *u = malloc(sizeof(*u));

	CLUSTER_CHECK(s->cluster, u != NULL, "no memory for the assertion");
	*u = (struct unobserved){s->unobserved, at, subjects, s->line, sees_itself};
	s->unobserved = u;
}

static bool has_observer(const struct cluster *c, const struct unobserved *u)
{
	for (uint32_t host = 0; host < c->count; host++) {
		if (c->nodes[host].node == NULL || (u->at->given && !lists(u->at, host)))
			continue;
		for (uint32_t i = 0; i < u->subjects->host_count; i++)
			if (u->sees_itself || u->subjects->hosts[i] != host)
				return true;
	}
	return false;
}

void observers_review(struct scenario *s)
{
	for (struct unobserved **link = &s->unobserved; *link != NULL;) {
		struct unobserved *u = *link;

		if (has_observer(s->cluster, u)) {
			*link = u->next;
			free(u);
		} else {
			link = &u->next;
		}
	}
}

void observers_settle(struct scenario *s)
{
	CLUSTER_CHECK(
		s->cluster, s->unobserved == NULL,
		"the assertion of line %u had no observer: start one before the assertion ends",
		s->unobserved->line);
}
