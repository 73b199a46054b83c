/* SPDX-License-Identifier: ISC */
#include "sim/world/truth.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "base/time.h"
#include "directory/early.h"
#include "sim/world/answers.h"
#include "sim/world/reach.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The limits of core/node/readiness.h. The core would always agree with its own constants. */
static const kith_us snapshot_life_us = 3600 * KITH_SECOND, seed_wait_us = 30 * KITH_SECOND,
		     refusal_wait_us = 90 * KITH_SECOND, absence_max_us = 60 * KITH_SECOND;

struct host {
	uint32_t starts;
	uint64_t state;	     /* its process, and whether that is established or gone */
	kith_us changed_at;  /* that, or its offers */
	kith_us valid_since; /* KITH_NEVER: it is not valid */
	kith_us ready_since; /* and valid; KITH_NEVER: it is not */
	kith_us running_since;
	kith_us knows_until;	     /* it must know every change up to then */
	kith_us kept_at, kept_until; /* its last snapshot, and `knows_until` at that time */
};

struct truth {
	struct cluster *c;
	checker_fail_fn *fail;
	kith_us sound_since; /* of the network; KITH_NEVER: it has a fault */
	kith_us long_us;
	kith_us others_ran_at; /* a host besides host 0, which alone can be the first */
	struct host hosts[];
};

struct truth *truth_new(struct cluster *c, checker_fail_fn *fail)
{
	struct truth *t = calloc(1, sizeof(*t) + c->count * sizeof(t->hosts[0]));

	assert(t != NULL);
	*t = (struct truth){.c = c, .fail = fail, .sound_since = KITH_NEVER};
	for (uint32_t i = 0; i < c->count; i++)
		t->hosts[i].valid_since = t->hosts[i].ready_since = KITH_NEVER;
	return t;
}

static bool has_lasted(const struct truth *t, kith_us since, kith_us time_us)
{
	return since != KITH_NEVER && t->c->world.now - since >= time_us;
}

static void follow(const struct truth *t, kith_us *since, bool holds)
{
	*since = holds ? kith_us_min(*since, t->c->world.now) : KITH_NEVER;
}

static void follow_host(struct truth *t, uint32_t i)
{
	const struct cluster_node *n = &t->c->nodes[i];
	struct host *h = &t->hosts[i];
	uint64_t state = n->starts;

	if (h->starts != n->starts)
		h->valid_since = h->ready_since = KITH_NEVER;
	h->starts = n->starts;
	if (h->kept_at != n->kept_at)
		h->kept_until = h->knows_until;
	h->kept_at = n->kept_at;
	follow(t, &h->valid_since, reach_is_sound(t->c, i));
	follow(t, &h->ready_since, h->valid_since != KITH_NEVER && n->unready == NULL);
	state = 4 * state + 2 * (uint64_t)(n->node == NULL) + (h->ready_since != KITH_NEVER);
	if (state != h->state)
		h->changed_at = t->c->world.now;
	h->changed_at = kith_us_max(h->changed_at, n->offered_at);
	h->state = state;
	if (i != 0 && n->node != NULL)
		t->others_ran_at = t->c->world.now;
}

/* Without a valid hub, the sites of a partial mesh are partitioned. The last host has all seeds. */
static bool lacks_hub(const struct cluster *c)
{
	const uint64_t seeds = c->nodes[c->count - 1].seed_hosts;

	for (uint32_t i = 0; c->opts.is_mesh_partial && i < CLUSTER_SEEDS_MAX; i++)
		if ((seeds >> i & 1) != 0 && reach_is_sound(c, i))
			return false;
	return c->opts.is_mesh_partial;
}

static void follow_all(struct truth *t, kith_us long_us)
{
	follow(t, &t->sound_since, long_us != KITH_NEVER && !lacks_hub(t->c));
	t->long_us = long_us != KITH_NEVER ? long_us : t->long_us;
	for (uint32_t i = 0; i < t->c->count; i++)
		follow_host(t, i);
}

/* --- connected hosts ------------------------------------------------------------------------- */

static bool is_seed_of(const struct truth *t, uint32_t seed, uint32_t host)
{
	return (t->c->nodes[host].seed_hosts >> seed & 1) != 0;
}

/* Returns whether a member that is ready has been one of the host's seeds for long. */
static bool has_ready_seed(const struct truth *t, uint32_t host)
{
	for (uint32_t seed = 0; seed < t->c->count; seed++)
		if (seed != host && is_seed_of(t, seed, host) &&
		    has_lasted(t, t->hosts[seed].ready_since, t->long_us))
			return true;
	return false;
}

/* The members dial such a host, because it is their only seed. */
static bool is_only_seed(const struct truth *t, uint32_t host)
{
	return host == 0 && t->c->nodes[0].seed_hosts <= 1;
}

/* Returns whether the host and another one, of which one dials the other, are valid for so long. */
static bool has_valid_peer(const struct truth *t, uint32_t host, kith_us time_us)
{
	for (uint32_t peer = 0; peer < t->c->count; peer++)
		if (peer != host && has_lasted(t, t->hosts[peer].valid_since, time_us) &&
		    (is_seed_of(t, peer, host) || is_seed_of(t, host, peer)))
			return true;
	return false;
}

static kith_us known_by_now(const struct truth *t, uint32_t host)
{
	return has_lasted(t, t->sound_since, t->long_us) &&
			       (has_ready_seed(t, host) || is_only_seed(t, host))
		       ? t->c->world.now - t->long_us
		       : 0;
}

/* Hosts that start together cannot tell a running cluster from a cold start, unless a seed can. */
static void excuse_cold_start(struct truth *t)
{
	const struct cluster_node *nodes = t->c->nodes;

	if (nodes[0].unready == NULL || nodes[0].is_revoked || !is_only_seed(t, 0))
		return;
	for (uint32_t i = 1; i < t->c->count; i++)
		if (nodes[i].node != NULL && nodes[i].unready != NULL)
			t->hosts[0].knows_until = 0;
}

void truth_begin(struct truth *t, uint32_t host, kith_us long_us)
{
	const struct cluster_node *n = &t->c->nodes[host];
	struct host *h = &t->hosts[host];

	follow_all(t, long_us);
	h->running_since = t->c->world.now;
	h->knows_until = known_by_now(t, host);
	excuse_cold_start(t);
	if (n->is_revoked)
		return;
	if (n->kept_count > 0 && !has_lasted(t, h->kept_at, snapshot_life_us + KITH_SECOND))
		h->knows_until = kith_us_min(h->knows_until, h->kept_until);
	else if (n->kept_count == 0 && (n->ready_inputs & KITH_READY_FIRST) != 0)
		h->knows_until = 0;
}

/* --- the invariants -------------------------------------------------------------------------- */

static void report(const struct truth *t, uint32_t host, const char *verb, const char *name,
		   uint32_t owner)
{
	char text[200];

	snprintf(text, sizeof(text), "it %s and %s %s of %s, whose last change is %.0f s old",
		 t->c->nodes[host].unready == NULL ? "is ready" : "answers early", verb, name,
		 t->c->nodes[owner].name,
		 (double)(t->c->world.now - t->hosts[owner].changed_at) / 1e6);
	t->fail(t->c, host, CHECKER_TRUTHFUL, text);
}

static bool is_offered(const struct cluster_node *n, const char *name)
{
	for (uint32_t k = 0; k < n->offer_count; k++)
		if (strcmp(n->offers[k].name, name) == 0)
			return n->node != NULL;
	return false;
}

/* A stopped owner may have announced a restart, during which its instances stay. */
static bool must_know(const struct truth *t, uint32_t host, uint32_t owner)
{
	const struct cluster_node *n = &t->c->nodes[owner];
	const struct host *o = &t->hosts[owner];

	if (owner == host || n->insider != NULL ||
	    (n->node != NULL && o->ready_since == KITH_NEVER))
		return false;
	return o->changed_at + (n->node == NULL ? absence_max_us : 0) < t->hosts[host].knows_until;
}

/* `only` is the name of one service, or NULL for all. A host that is alone cannot tell stopped owners
 * from a cut, so it may keep their instances if it says so. */
static void check_answers(const struct truth *t, uint32_t host, const char *only)
{
	struct cluster_node *n = &t->c->nodes[host];
	struct kith_service s;
	struct kith_member m;

	for (uint32_t owner = 0; owner < t->c->count; owner++) {
		const struct cluster_node *o = &t->c->nodes[owner];

		if (o->node == NULL || !must_know(t, host, owner) ||
		    reach_is_barred(t->c, host, owner) ||
		    (kith_node_member(n->node, &o->mid, &m) == 0 && m.quarantined))
			continue;
		for (uint32_t k = 0; k < o->offer_count; k++)
			if ((only == NULL || strcmp(only, o->offers[k].name) == 0) &&
			    answers_find(n, owner, o->offers[k].name).port != o->offers[k].port)
				report(t, host, "denies", o->offers[k].name, owner);
	}
	for (uint64_t cursor = 0; kith_node_services(n->node, &cursor, &s);) {
		const uint32_t owner = cluster_index(t->c, &s.owner);
		char name[KITH_SERVICE_NAME_MAX + 1];

		snprintf(name, sizeof(name), "%.*s", (int)s.name.len, s.name.p);
		if (owner != CLUSTER_ANY && must_know(t, host, owner) &&
		    (only == NULL || strcmp(only, name) == 0) &&
		    !is_offered(&t->c->nodes[owner], name) &&
		    answers_find(n, owner, name).port != 0 &&
		    !(t->c->nodes[owner].node == NULL && answers_are_stale(n)))
			report(t, host, "keeps", name, owner);
	}
}

static void check_progress(const struct truth *t, uint32_t host)
{
	const struct cluster_node *n = &t->c->nodes[host];
	const struct host *h = &t->hosts[host];
	const kith_us bound_us = t->long_us + seed_wait_us;
	const bool is_sole_founder = n->ready_inputs == KITH_READY_FIRST &&
				     h->valid_since - h->running_since < bound_us &&
				     has_lasted(t, t->others_ran_at, refusal_wait_us + bound_us);
	char text[200];

	if (!has_lasted(t, h->valid_since, bound_us) || !has_lasted(t, t->sound_since, bound_us) ||
	    !(has_valid_peer(t, host, bound_us) || is_sole_founder))
		return;
	snprintf(text, sizeof(text), "it is not ready after %.0f s: %s", (double)bound_us / 1e6,
		 n->unready);
	t->fail(t->c, host, CHECKER_READY, text);
}

static void check(const struct truth *t, uint32_t host)
{
	if (t->c->nodes[host].unready != NULL)
		check_progress(t, host);
	else if (has_lasted(t, t->sound_since, t->long_us))
		check_answers(t, host, NULL);
}

void truth_check_host(struct truth *t, uint32_t host, kith_us long_us)
{
	follow_all(t, long_us);
	check(t, host);
}

void truth_ask_early(struct truth *t, uint32_t host, kith_us long_us)
{
	struct cluster *c = t->c;
	const struct cluster_node *owner = &c->nodes[c->world.steps % c->count];
	struct kith_directory d;
	const char *name;

	if (owner->offer_count == 0)
		return;
	name = owner->offers[c->world.steps / c->count % owner->offer_count].name;
	kith_directory_init(&d, c->nodes[host].node, &kith_alloc_libc, CLUSTER_UNIX_MS);
	d.early_node = c->nodes[host].node;
	d.early_until = KITH_NEVER; /* no wait runs out */
	if (kith_early_prepare(&d, KITH_NAME_SERVICE, kith_bytes_of(name), 0) ==
	    KITH_EXPEDITED_ALL) {
		c->early_answers++;
		follow_all(t, long_us);
		if (has_lasted(t, t->sound_since, t->long_us))
			check_answers(t, host, name);
	}
	kith_directory_fini(&d);
}

void truth_check(struct truth *t, kith_us long_us)
{
	follow_all(t, long_us);
	for (uint32_t host = 0; host < t->c->count; host++) {
		struct host *h = &t->hosts[host];

		if (t->c->nodes[host].node == NULL || t->c->nodes[host].insider != NULL)
			continue;
		if (has_lasted(t, h->running_since, t->long_us))
			h->knows_until = kith_us_max(h->knows_until, known_by_now(t, host));
		check(t, host);
	}
}
