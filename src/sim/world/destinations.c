/* SPDX-License-Identifier: ISC */
#include "sim/world/destinations.h"

#include "base/time.h"
#include "sim/common/hash.h"
#include "sim/world/report.h"

#include <assert.h>
#include <kith/mesh.h>
#include <stdlib.h>
#include <string.h>

/* The stated bound. It is not read from the core, which would then always agree with it. */
static const kith_us source_life_us = 60 * KITH_SECOND;

struct cluster_listed {
	struct kith_addr addr;
	kith_us until; /* on the node's clock */
	UT_hash_handle hh;
};

static struct cluster_listed *find(const struct cluster_node *n, const struct kith_addr *a)
{
	struct cluster_listed *l = NULL;

	HASH_FIND(hh, n->listed, a, sizeof(*a), l);
	return l;
}

static bool is_listed(const struct cluster_node *n, const struct kith_addr *a)
{
	const struct cluster_listed *l = find(n, a);

	return l != NULL && cluster_clock(n->cluster, n->index) <= l->until;
}

static void allow(struct cluster_node *n, const struct kith_addr *a, kith_us until)
{
	struct cluster_listed *l = find(n, a);

	if (l == NULL) {
		l = calloc(1, sizeof(*l));
		assert(l != NULL);
		l->addr = *a;
		HASH_ADD(hh, n->listed, addr, sizeof(l->addr), l);
	}
	l->until = kith_us_max(l->until, until);
}

void destinations_add_source(struct cluster_node *n, const struct kith_addr *source)
{
	if (n->cluster->opts.check && kith_node_mesh(n->node) == KITH_MESH_PARTIAL)
		allow(n, source, cluster_clock(n->cluster, n->index) + source_life_us);
}

void destinations_add_member(struct cluster_node *n, const struct kith_member *m)
{
	for (uint8_t i = 0; i < m->addr_count; i++)
		allow(n, &m->addrs[i], KITH_NEVER);
}

void destinations_add_all(struct cluster_node *n)
{
	struct kith_member m;
	uint32_t cursor = 0;

	while (kith_node_members(n->node, &cursor, &m))
		destinations_add_member(n, &m);
}

void destinations_clear(struct cluster_node *n)
{
	struct cluster_listed *l = n->listed;

	HASH_CLEAR(hh, n->listed);
	for (struct cluster_listed *next; l != NULL; l = next) {
		next = l->hh.next;
		free(l);
	}
}

/* A reflection goes where a verified record lists that was not taken over: it is older than the one
 * held, late or replayed, so its owner may be gone or elsewhere by now. Only introductions reflect. */
static bool reflects(const struct cluster_node *n, const struct kith_out *out)
{
	const struct cluster *c = n->cluster;
	uint32_t i;

	for (i = 0; i < c->count && out->len == KITH_DATAGRAM_MAX; i++)
		if (cluster_had_addr(c, i, &out->addr))
			return true;
	return false;
}

/* Whether it introduces itself to a seed. */
static bool greets(const struct cluster_node *n, const struct kith_out *out)
{
	struct kith_seed s;
	uint32_t cursor = 0;

	while (out->len == KITH_DATAGRAM_MAX && kith_node_seeds(n->node, &cursor, &s))
		if (memcmp(&s.addr, &out->addr, sizeof(out->addr)) == 0)
			return true;
	return false;
}

void destinations_check(struct cluster_node *n, const struct kith_out *out)
{
	struct cluster *c = n->cluster;
	char text[64];

	CLUSTER_CHECK(c, n->started, "%s sent a datagram before its epoch was on disk", n->name);
	CLUSTER_CHECK(c, out->len > 0 && out->len <= KITH_DATAGRAM_MAX,
		      "%s sent a datagram of %zu bytes", n->name, out->len);
	if (!c->opts.check || is_listed(n, &out->addr))
		return;
	destinations_add_all(n);
	CLUSTER_CHECK(c, is_listed(n, &out->addr) || reflects(n, out) || greets(n, out),
		      "%s sent a datagram to %s, which no member record lists", n->name,
		      kith_addr_text(&out->addr, text, sizeof(text)));
}
