/* SPDX-License-Identifier: ISC */
#include "sim/world/offers.h"

#include "base/bytes.h"
#include "sim/world/answers.h"
#include "sim/world/claims.h"
#include "sim/world/process.h"
#include "sim/world/report.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One tag of that length, which says another thing on another port. */
static int put(struct cluster *c, uint32_t i, const struct cluster_offer *o)
{
	uint8_t tags[KITH_SERVICE_WORDS_MAX] = {0x91, 0xda, (uint8_t)(o->words >> 8), (uint8_t)o->words};
	struct kith_service_def def = {.name = o->name, .port = o->port, .weight = 1};

	if (o->words > 0) {
		memset(tags + 4, 'a' + o->port % 26, o->words);
		def.tags = (struct kith_bytes){tags, 4 + (size_t)o->words};
	}
	return kith_node_service_put(c->nodes[i].node, cluster_clock(c, i), &def);
}

static struct cluster_offer *find(struct cluster_node *n, const char *name)
{
	uint32_t k;

	for (k = 0; k < n->offer_count; k++)
		if (strcmp(n->offers[k].name, name) == 0)
			return &n->offers[k];
	return NULL;
}

/* What the host offers from now on. */
static struct cluster_offer *note(struct cluster *c, struct cluster_node *n, const char *name,
				  uint16_t port, uint16_t words)
{
	struct cluster_offer *o = find(n, name);

	if (o == NULL) {
		n->offers = realloc(n->offers, (n->offer_count + 1) * sizeof(*n->offers));
		CLUSTER_CHECK(c, n->offers != NULL, "no memory for the services of %s", n->name);
		o = &n->offers[n->offer_count++];
		*o = (struct cluster_offer){.port = 0};
		snprintf(o->name, sizeof(o->name), "%s", name);
	}
	o->port = port;
	o->words = words;
	return o;
}

int cluster_offer(struct cluster *c, uint32_t i, const char *name, uint16_t port, uint16_t words)
{
	struct cluster_node *n = &c->nodes[i];
	struct cluster_offer *o;
	int err;

	n->offered_at = c->world.now;
	if (port != 0) {
		err = put(c, i, note(c, n, name, port, words));
	} else {
		o = find(n, name);
		if (o == NULL)
			return KITH_ENOTFOUND;
		*o = n->offers[--n->offer_count];
		err = kith_node_service_drop(n->node, cluster_clock(c, i), name);
	}
	process_tick(n);
	return err;
}

void cluster_offer_again(struct cluster *c, uint32_t i)
{
	uint32_t k;

	for (k = 0; k < c->nodes[i].offer_count; k++) {
		const int err = put(c, i, &c->nodes[i].offers[k]);

		CLUSTER_CHECK(c, err == 0, "kith_node_service_put: %s", kith_strerror(err));
	}
}

uint16_t cluster_offered(struct cluster *c, uint32_t observer, uint32_t who, const char *name)
{
	CLUSTER_CHECK(c, c->nodes[observer].node != NULL, "%s is not running", c->nodes[observer].name);
	return answers_find(&c->nodes[observer], who, name).port;
}

/* --- claims ------------------------------------------------------------------------------------ */

void cluster_steady(struct cluster *c, uint32_t observer, uint32_t who, const char *name)
{
	struct cluster_steady *all = realloc(c->steady, (c->steady_count + 1) * sizeof(*all));

	assert(all != NULL);
	c->steady = all;
	c->steady[c->steady_count] = (struct cluster_steady){.observer = observer, .who = who};
	snprintf(c->steady[c->steady_count++].name, sizeof(all->name), "%s", name);
	cluster_check_steady(c);
}

void cluster_check_steady(struct cluster *c)
{
	uint32_t i, o;

	for (i = 0; i < c->steady_count; i++) {
		const struct cluster_steady *s = &c->steady[i];

		for (o = 0; o < c->count; o++)
			if (c->nodes[o].node != NULL && o != s->who &&
			    (s->observer == CLUSTER_ANY || s->observer == o))
				CLUSTER_CHECK(c, cluster_offered(c, o, s->who, s->name) != 0,
					      "%s does not list %s of %s, which must always be listed",
					      c->nodes[o].name, s->name, c->nodes[s->who].name);
	}
}

/* --- agreement --------------------------------------------------------------------------------- */

static bool is_same(const struct kith_service *a, const struct kith_service *b)
{
	return memcmp(a->key, b->key, sizeof(a->key)) == 0 && a->epoch == b->epoch && a->seq == b->seq &&
	       a->port == b->port && a->name.len == b->name.len &&
	       memcmp(a->name.p, b->name.p, a->name.len) == 0 && a->tags.len == b->tags.len &&
	       (a->tags.len == 0 || memcmp(a->tags.p, b->tags.p, a->tags.len) == 0);
}

/* What the observer lists of this host, beginning there, but for what is left of a life before; its own
 * list is in the same order. */
static bool next_of(struct cluster *c, uint32_t observer, uint32_t who, const char *except,
		    uint64_t *cursor, struct kith_service *s)
{
	struct kith_member self;

	kith_node_self(c->nodes[who].node, &self);
	while (kith_node_services(c->nodes[observer].node, cursor, s))
		if (memcmp(s->owner.b, self.mid.b, sizeof(s->owner.b)) == 0 && s->epoch == self.epoch &&
		    (except == NULL || !kith_bytes_equal(s->name, kith_bytes_of(except))))
			return true;
	return false;
}

bool cluster_lists_services(struct cluster *c, uint32_t observer, uint32_t who, const char *except)
{
	struct kith_service seen, own;
	uint64_t at_seen = 0, at_own = 0;

	while (next_of(c, who, who, except, &at_own, &own))
		if (!next_of(c, observer, who, except, &at_seen, &seen) || !is_same(&seen, &own))
			return false;
	return !next_of(c, observer, who, except, &at_seen, &seen);
}

void cluster_check_services(struct cluster *c)
{
	for (uint32_t o = 0; o < c->count; o++)
		for (uint32_t w = 0; w < c->count; w++)
			if (cluster_is_running(c, o) && cluster_is_running(c, w) &&
			    cluster_status(c, o, w) == KITH_STATUS_ALIVE)
				CLUSTER_CHECK(c, cluster_lists_services(c, o, w, NULL),
					      "%s does not list the services of %s", c->nodes[o].name,
					      c->nodes[w].name);
}
