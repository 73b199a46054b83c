/* SPDX-License-Identifier: ISC */
#include "sim/world/answers.h"

#include "base/mem.h"
#include "directory/grade.h"
#include "sim/common/hash.h"
#include "sim/world/report.h"
#include "sim/world/topology.h"

#include <assert.h>
#include <kith/mesh.h>
#include <stdlib.h>
#include <string.h>

struct key {
	uint32_t owner;
	char name[32];
};

struct entry {
	struct key key;
	struct answers_instance is;
	uint16_t next_port; /* during an update */
	UT_hash_handle hh;
};

struct answers {
	struct kith_directory directory;
	struct entry *entries; /* owned hash */
};

static struct key key_of(uint32_t owner, const void *name, size_t len)
{
	struct key key = {.owner = owner};

	memcpy(key.name, name, len < sizeof(key.name) ? len : sizeof(key.name));
	return key;
}

static struct entry *find(const struct answers *a, const struct key *key)
{
	struct entry *e;

	HASH_FIND(hh, a->entries, key, sizeof(*key), e);
	return e;
}

static void note_selected(struct cluster_node *n, const struct kith_service *s)
{
	const struct key key = key_of(cluster_index(n->cluster, &s->owner), s->name.p, s->name.len);
	struct entry *e = find(n->answers, &key);

	if (e == NULL) {
		e = calloc(1, sizeof(*e));
		assert(e != NULL);
		e->key = key;
		HASH_ADD(hh, n->answers->entries, key, sizeof(key), e);
	}
	e->next_port = s->port;
}

static void select_all(struct cluster_node *n)
{
	const struct kith_directory *d = &n->answers->directory;

	for (uint32_t rank = 0; rank < d->offer_count;) {
		struct kith_selection s = {.range = kith_directory_offers(
						   d, kith_directory_offer(d, rank)->service.name)};

		kith_select_quietly(&s);
		for (uint32_t i = 0; i < s.range.count; i++)
			if (kith_selects(&s, kith_range_offer(&s.range, i)))
				note_selected(n, &kith_range_offer(&s.range, i)->service);
		rank += s.range.count;
	}
}

void answers_rely(struct cluster_node *n, kith_us now, const struct kith_event *e)
{
	struct kith_service s;
	uint64_t cursor = 0;

	if (e->kind == KITH_EVENT_SERVICE)
		(void)kith_node_rely(n->node, now, &e->mid, true); /* it may be forgotten by now */
	while (e->kind == KITH_EVENT_STARTED && kith_node_services(n->node, &cursor, &s))
		(void)kith_node_rely(n->node, now, &s.owner, true);
}

/* An insider can acknowledge a ping that it never got. A NAT that keeps the port lets a greeting in
 * as an answer, and no datagram shows that it would stop a connection. */
static void check_reach(struct cluster_node *n, const struct entry *e)
{
	struct cluster *c = n->cluster;

	if (e->next_port != 0 && e->key.owner != CLUSTER_ANY &&
	    kith_node_mesh(n->node) == KITH_MESH_PARTIAL &&
	    c->nodes[e->key.owner].insider == NULL && !c->net.hosts[e->key.owner].keeps_port)
		CLUSTER_CHECK(c, !topology_hides(&c->net, n->index, e->key.owner),
			      "%s names an instance of %s, which it cannot reach", n->name,
			      c->nodes[e->key.owner].name);
}

bool answers_update(struct cluster_node *n)
{
	if (n->answers == NULL) {
		n->answers = calloc(1, sizeof(*n->answers));
		assert(n->answers != NULL);
		kith_directory_init(&n->answers->directory, n->node, &kith_alloc_libc,
				    CLUSTER_UNIX_MS);
	}
	if (kith_directory_is_current(&n->answers->directory))
		return false;
	CLUSTER_CHECK(n->cluster, kith_directory_update(&n->answers->directory) == 0,
		      "no memory for the answers of %s", n->name);
	select_all(n);
	for (struct entry *e = n->answers->entries; e != NULL; e = e->hh.next) {
		if ((e->next_port != 0) != (e->is.port != 0)) {
			check_reach(n, e);
			e->is.changes++;
			e->is.run++;
		}
		e->is.port = e->next_port;
		e->next_port = 0;
	}
	return true;
}

void answers_close(struct cluster_node *n)
{
	struct entry *e;

	if (n->answers == NULL)
		return;
	e = n->answers->entries;
	HASH_CLEAR(hh, n->answers->entries);
	for (struct entry *next; e != NULL; e = next) {
		next = e->hh.next;
		free(e);
	}
	kith_directory_fini(&n->answers->directory);
	free(n->answers);
	n->answers = NULL;
}

struct answers_instance answers_find(struct cluster_node *n, uint32_t owner, const char *name)
{
	const struct key key = key_of(owner, name, strlen(name));
	const struct entry *e;

	answers_update(n);
	e = find(n->answers, &key);
	return e != NULL ? e->is : (struct answers_instance){0};
}

bool answers_are_stale(struct cluster_node *n)
{
	answers_update(n);
	return kith_alone_is_keeping(&n->answers->directory.alone);
}

static struct entry *first_entry(const struct cluster_node *n)
{
	return n->answers != NULL ? n->answers->entries : NULL;
}

uint32_t answers_longest_run(const struct cluster_node *n, uint32_t *owner)
{
	uint32_t longest = 0;

	for (const struct entry *e = first_entry(n); e != NULL; e = e->hh.next)
		if (e->is.run > longest) {
			longest = e->is.run;
			*owner = e->key.owner;
		}
	return longest;
}

void answers_mark(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		for (struct entry *e = first_entry(&c->nodes[i]); e != NULL; e = e->hh.next)
			e->is.changes = 0;
}

void answers_end_runs(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		for (struct entry *e = first_entry(&c->nodes[i]); e != NULL; e = e->hh.next)
			e->is.run = 0;
}
