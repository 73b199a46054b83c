/* SPDX-License-Identifier: ISC */
#include "host/sources.h"
#include "base/addr.h"
#include "base/crc.h"
#include "host/route.h"
#include <kith/mesh.h>
#include <stdlib.h>

enum { WAYS = 8, SETS_MAX = 8192 }; /* at most 4 MB, which hold the peers of the largest hub */

static const kith_us life_us = 65 * KITH_SECOND; /* the node sends to a peer's source for 60 s */
static const kith_us flow_us = 15 * KITH_SECOND; /* some NATs forget a flow after 30 s */

struct call {
	struct kith_addr peer; /* family 0: the entry is vacant */
	struct kith_addr called;
	bool is_usual; /* `called` was the kernel's choice when the calls began */
	bool is_of_seed;
	kith_us called_at;
	uint64_t turn; /* of the peer's last datagram */
};

struct kith_sources {
	const struct kith_node *node;
	const struct kith_listens *listens;
	struct call *calls; /* owned; set_count sets of WAYS entries */
	size_t set_count;
	uint64_t turn;
};

/* --- the table ------------------------------------------------------------------------------- */

/* The hosts behind one NAT differ only in their ports. */
static struct call *set_of(const struct kith_sources *s, const struct kith_addr *peer)
{
	const size_t hash = kith_crc32(peer->ip, sizeof peer->ip) ^
			    kith_crc32((const uint8_t *)&peer->port, sizeof peer->port);

	return &s->calls[hash % s->set_count * WAYS];
}

static bool is_live(const struct call *c, kith_us now)
{
	return c->peer.family != 0 && now - c->called_at < life_us;
}

static struct call *find(const struct kith_sources *s, const struct kith_addr *peer)
{
	struct call *set = set_of(s, peer);

	for (struct call *c = set; c < set + WAYS; c++)
		if (kith_addr_eq(&c->peer, peer))
			return c;
	return NULL;
}

/* Returns a vacant entry of the peer's set, or else the oldest. */
static struct call *spare_entry(const struct kith_sources *s, const struct kith_addr *peer)
{
	struct call *set = set_of(s, peer), *oldest = set;

	for (struct call *c = set; c < set + WAYS; c++) {
		if (c->peer.family == 0)
			return c;
		if (c->called_at < oldest->called_at)
			oldest = c;
	}
	return oldest;
}

static bool grow(struct kith_sources *s)
{
	struct call *former = s->calls;
	const size_t count = s->set_count * WAYS;
	struct call *calls = s->set_count < SETS_MAX ? calloc(2 * count, sizeof *calls) : NULL;

	if (calls == NULL)
		return false;
	s->calls = calls;
	s->set_count *= 2;
	for (size_t i = 0; i < count; i++)
		if (former[i].peer.family != 0)
			*spare_entry(s, &former[i].peer) = former[i];
	free(former);
	return true;
}

/* A live entry makes room only if the table cannot grow. */
static struct call *make_room(struct kith_sources *s, kith_us now, const struct kith_addr *peer)
{
	struct call *c = spare_entry(s, peer);

	while (is_live(c, now) && grow(s))
		c = spare_entry(s, peer);
	return c;
}

/* --- the rules ------------------------------------------------------------------------------- */

static bool is_usual(const struct kith_sources *s, const struct kith_addr *peer,
		     const struct kith_addr *called)
{
	const size_t i = kith_route_listener(s->listens, peer);
	struct kith_addr usual;

	if (i == s->listens->count)
		return false;
	usual = s->listens->all[i].addr;
	if (kith_addr_is_unspecified(&usual)) {
		usual = kith_route_source(peer);
		usual.port = s->listens->all[i].addr.port;
	}
	return kith_addr_eq(&usual, called);
}

static bool is_seed(const struct kith_sources *s, const struct kith_addr *peer)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(s->node, &cursor, &seed);)
		if (kith_addr_eq(&seed.addr, peer))
			return true;
	return false;
}

void kith_sources_note(struct kith_sources *s, kith_us now, const struct kith_addr *peer,
		       const struct kith_addr *called)
{
	struct call *c = find(s, peer);

	if (kith_node_mesh(s->node) != KITH_MESH_PARTIAL)
		return;
	if (c == NULL || !is_live(c, now) || !kith_addr_eq(&c->called, called)) {
		const struct call next = {.peer = *peer,
					  .called = *called,
					  .is_usual = is_usual(s, peer, called),
					  .is_of_seed = is_seed(s, peer)};

		if (c != NULL && c->is_usual && !next.is_usual && now - c->called_at < flow_us) {
			c->turn = s->turn;
			return;
		}
		c = c != NULL ? c : make_room(s, now, peer);
		*c = next;
	}
	c->called_at = now;
	c->turn = s->turn;
}

struct kith_addr kith_sources_choose(const struct kith_sources *s, kith_us now,
				     const struct kith_addr *peer)
{
	const struct call *c = find(s, peer);

	if (c != NULL && is_live(c, now) &&
	    (c->turn == s->turn || !(c->is_usual || c->is_of_seed) ||
	     kith_node_is_hub(s->node, NULL)))
		return c->called;
	return (struct kith_addr){0};
}

void kith_sources_end_turn(struct kith_sources *s)
{
	s->turn++;
}

void kith_sources_forget(struct kith_sources *s, const struct kith_addr *peer)
{
	struct call *c = find(s, peer);

	if (c != NULL)
		*c = (struct call){0};
}

/* --- life ------------------------------------------------------------------------------------ */

struct kith_sources *kith_sources_new(const struct kith_node *node,
				      const struct kith_listens *listens)
{
	struct kith_sources *s = calloc(1, sizeof *s);

	if (s == NULL)
		return NULL;
	*s = (struct kith_sources){.node = node, .listens = listens, .set_count = 1};
	s->calls = calloc(WAYS, sizeof *s->calls);
	if (s->calls == NULL)
		kith_sources_free(&s);
	return s;
}

void kith_sources_free(struct kith_sources **s)
{
	if (*s != NULL)
		free((*s)->calls);
	free(*s);
	*s = NULL;
}
