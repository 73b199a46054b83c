/* SPDX-License-Identifier: ISC */
#include "core/transport/fallback.h"

#include "base/addr.h"
#include "base/mem.h"
#include "core/members/rtt.h"
#include "core/members/trace.h"
#include "core/mesh/mesh.h"
#include "core/transport/stream.h"
#include "wire/framing.h"
#include <string.h>

enum { SETS = 128 };

/* A proxy may acknowledge what it no longer forwards, and a new connection is quicker than TCP's later
 * retransmissions. */
static const kith_us stall_us = 3 * KITH_SECOND;
static const kith_us idle_us = 60 * KITH_SECOND; /* the life of a source address */

struct kith_fallback_conn {
	struct kith_link by_id;
	struct kith_link by_end; /* among the dialled ones, or the proven ones of `peer` */
	uint64_t id;
	struct kith_addr addr;
	struct kith_mid peer; /* once proven */
	bool is_up, is_proven;
	uint32_t ahead_bytes;
	kith_us heard_at;
	struct kith_timer timer; /* gives it up */
	struct kith_framing input;
};

struct kith_fallback_sets {
	struct kith_link by_id[SETS], by_peer[SETS], dialled;
};

/* --- the table ------------------------------------------------------------------------------- */

static bool is_dialled(const struct kith_fallback_conn *c)
{
	return c->id % 2 == 1;
}

static bool is_of(const struct kith_fallback_conn *c, const struct kith_peer *p)
{
	return c->is_proven && memcmp(&c->peer, &p->record->mid, sizeof(c->peer)) == 0;
}

static struct kith_link *set_of_id(const struct kith_node *n, uint64_t id)
{
	return &n->fallback->sets->by_id[id / 2 % SETS];
}

static struct kith_link *set_of_peer(const struct kith_node *n, const struct kith_peer *p)
{
	return &n->fallback->sets->by_peer[p->record->mid.b[0] % SETS];
}

/* Walks a list of by_end links. c is NULL at the start, and so is the result at the end. */
static struct kith_fallback_conn *after(struct kith_link *list, const struct kith_fallback_conn *c)
{
	struct kith_link *l = c != NULL ? c->by_end.next : list->next;

	return l != list ? KITH_CONTAINER(l, struct kith_fallback_conn, by_end) : NULL;
}

static struct kith_fallback_conn *next_dialled(const struct kith_node *n,
					       const struct kith_fallback_conn *c)
{
	return n->fallback->sets != NULL ? after(&n->fallback->sets->dialled, c) : NULL;
}

static struct kith_fallback_conn *find(const struct kith_node *n, uint64_t id)
{
	struct kith_link *set = n->fallback->sets != NULL ? set_of_id(n, id) : NULL;

	for (struct kith_link *l = set != NULL ? set->next : NULL; l != set; l = l->next)
		if (KITH_CONTAINER(l, struct kith_fallback_conn, by_id)->id == id)
			return KITH_CONTAINER(l, struct kith_fallback_conn, by_id);
	return NULL;
}

static struct kith_fallback_conn *find_dialled(const struct kith_node *n,
					       const struct kith_addr *to)
{
	struct kith_fallback_conn *c = next_dialled(n, NULL);

	while (c != NULL && !kith_addr_eq(&c->addr, to))
		c = next_dialled(n, c);
	return c;
}

/* The accepted connections of one member. */
struct share {
	struct kith_fallback_conn *latest, *quietest;
	uint32_t count;
};

static struct share share_of(const struct kith_node *n, const struct kith_peer *p)
{
	struct kith_link *set = set_of_peer(n, p);
	struct share s = {};

	for (struct kith_fallback_conn *c = after(set, NULL); c != NULL; c = after(set, c)) {
		if (!is_of(c, p))
			continue;
		if (s.count == 0 || c->heard_at >= s.latest->heard_at)
			s.latest = c;
		if (s.count++ == 0 || c->heard_at < s.quietest->heard_at)
			s.quietest = c;
	}
	return s;
}

static bool make_sets(struct kith_node *n)
{
	struct kith_fallback_sets *sets = kith_mem_bytes(&n->alloc, sizeof(*sets));

	if (sets == NULL)
		return false;
	for (int i = 0; i < SETS; i++) {
		kith_list_init(&sets->by_id[i]);
		kith_list_init(&sets->by_peer[i]);
	}
	kith_list_init(&sets->dialled);
	n->fallback->sets = sets;
	return true;
}

/* Returns NULL without memory. */
static struct kith_fallback_conn *add(struct kith_node *n, uint64_t id,
				      const struct kith_addr *addr)
{
	struct kith_fallback_conn *c = n->fallback->sets != NULL || make_sets(n)
					       ? kith_mem_new(&n->alloc, 1, sizeof(*c))
					       : NULL;

	if (c == NULL || !kith_timer_init(n, &c->timer, KITH_TIMER_FALLBACK, c)) {
		kith_mem_free(&n->alloc, c);
		return NULL;
	}
	c->id = id;
	c->addr = *addr;
	kith_list_append(set_of_id(n, id), &c->by_id);
	return c;
}

/* The datagram in hand lies in its connection, so kith_fallback_on_data() frees that one. */
static void forget(struct kith_node *n, struct kith_fallback_conn *c)
{
	n->fallback->accepted_count -= c->is_proven && !is_dialled(c);
	kith_list_remove(&c->by_id);
	kith_list_remove(&c->by_end);
	kith_timer_fini(n, &c->timer);
	if (c != n->fallback->reading)
		kith_mem_free(&n->alloc, c);
}

static bool is_forgotten(const struct kith_fallback_conn *c)
{
	return !kith_list_has(&c->by_id);
}

static void hang_up(struct kith_node *n, struct kith_fallback_conn *c)
{
	kith_out_put(n, &(struct kith_out){.kind = KITH_OUT_STREAM_CLOSE, .stream = c->id});
	forget(n, c);
}

/* Ends a connection that has failed. With is_gone, the host has closed it already. */
static void end(struct kith_node *n, struct kith_fallback_conn *c, bool is_gone)
{
	const struct kith_addr to = c->addr;
	const bool was_dialled = is_dialled(c);
	const enum kith_fallback_end how = c->is_proven		 ? KITH_FALLBACK_LOST
					   : c->is_up && is_gone ? KITH_FALLBACK_REJECTED
								 : KITH_FALLBACK_SILENT;

	if (is_gone)
		forget(n, c);
	else
		hang_up(n, c);
	if (was_dialled)
		n->fallback->hooks->ended(n, &to, how);
}

void kith_fallback_on_timer(struct kith_node *n, void *owner)
{
	end(n, owner, false);
}

void kith_fallback_fini(struct kith_node *n)
{
	struct kith_fallback_sets *sets = n->fallback->sets;

	for (int i = 0; sets != NULL && i < SETS; i++)
		while (!kith_list_is_empty(&sets->by_id[i]))
			forget(n, KITH_CONTAINER(sets->by_id[i].next, struct kith_fallback_conn,
						 by_id));
	kith_mem_free(&n->alloc, sets);
}

/* --- at a member ----------------------------------------------------------------------------- */

void kith_fallback_dial(struct kith_node *n, const struct kith_addr *to)
{
	struct kith_fallback_conn *c =
		find_dialled(n, to) == NULL ? add(n, n->streams->next_id, to) : NULL;

	if (c == NULL)
		return;
	n->streams->next_id += 2;
	kith_list_append(&n->fallback->sets->dialled, &c->by_end);
	kith_timer_set(n, &c->timer, n->now + KITH_HANDSHAKE_TIME);
	KITH_COUNT(n, streams_opened);
	kith_out_put(n, &(struct kith_out){.kind = KITH_OUT_CONNECT, .addr = *to, .stream = c->id});
}

bool kith_fallback_is_dialled(const struct kith_node *n, const struct kith_addr *to)
{
	return find_dialled(n, to) != NULL;
}

const struct kith_addr *kith_fallback_address_of(const struct kith_node *n,
						 const struct kith_peer *p)
{
	for (struct kith_fallback_conn *c = next_dialled(n, NULL); c != NULL;
	     c = next_dialled(n, c))
		if (is_of(c, p))
			return &c->addr;
	return NULL;
}

void kith_fallback_hang_up(struct kith_node *n, bool keeps_seeds)
{
	for (struct kith_fallback_conn *c = next_dialled(n, NULL), *next; c != NULL; c = next) {
		next = next_dialled(n, c);
		if (!keeps_seeds || !n->peer_hooks->is_seed_address(n, &c->addr))
			hang_up(n, c);
	}
}

/* Of the connections to the addresses of one hub, the first that works stays. */
static void hang_up_rivals(struct kith_node *n, const struct kith_peer *p)
{
	for (struct kith_fallback_conn *c = next_dialled(n, NULL), *next; c != NULL; c = next) {
		next = next_dialled(n, c);
		if (!c->is_proven && kith_peer_lists(p, &c->addr) >= 0)
			hang_up(n, c);
	}
}

/* --- at a hub -------------------------------------------------------------------------------- */

bool kith_fallback_accept(struct kith_node *n, uint64_t id, const struct kith_addr *from)
{
	struct kith_fallback_conn *c = add(n, id, from);

	if (c != NULL)
		c->is_up = true;
	return c != NULL;
}

void kith_fallback_forget(struct kith_node *n, uint64_t id)
{
	struct kith_fallback_conn *c = find(n, id);

	if (c != NULL)
		forget(n, c);
}

bool kith_fallback_is_unproven(const struct kith_node *n, uint64_t id)
{
	const struct kith_fallback_conn *c = find(n, id);

	return c != NULL && !c->is_proven;
}

static bool make_room(struct kith_node *n, const struct kith_peer *p)
{
	const struct share share = share_of(n, p);

	if (share.count == KITH_FALLBACK_PER_MEMBER)
		hang_up(n, share.quietest);
	return n->fallback->accepted_count < KITH_FALLBACK_MAX;
}

/* --- datagrams ------------------------------------------------------------------------------- */

static bool prove(struct kith_node *n, struct kith_fallback_conn *c, const struct kith_peer *p)
{
	if (!is_dialled(c) && !make_room(n, p)) {
		KITH_DROP(n, stream_rate);
		hang_up(n, c);
		return false;
	}
	c->is_proven = true;
	c->peer = p->record->mid;
	if (is_dialled(c)) {
		hang_up_rivals(n, p);
	} else {
		kith_list_append(set_of_peer(n, p), &c->by_end);
		n->fallback->accepted_count++;
	}
	kith_trace(n, "fallback.open", p, NULL);
	return true;
}

/* The firewall drops the pings that test UDP, so an eavesdropper has old datagrams that are no replays. */
bool kith_fallback_admit(struct kith_node *n, const struct kith_peer *p, bool is_newest)
{
	struct kith_fallback_conn *c = n->fallback->reading;

	if (c == NULL)
		return true;
	if (is_forgotten(c) || !(c->is_proven ? is_of(c, p) : is_newest && prove(n, c, p)))
		return false;
	if (!is_newest)
		return true;
	c->heard_at = n->now;
	/* A metered member hears little, so only the hub ends an idle connection. */
	if (is_dialled(c))
		kith_timer_stop(n, &c->timer);
	else
		kith_timer_set(n, &c->timer, n->now + idle_us);
	return true;
}

bool kith_fallback_is_connected(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_fallback_address_of(n, p) != NULL ||
	       (n->fallback->accepted_count > 0 && share_of(n, p).count > 0);
}

bool kith_fallback_is_reading(const struct kith_node *n)
{
	return n->fallback->reading != NULL;
}

static void write_frame(struct kith_node *n, struct kith_fallback_conn *c,
			struct kith_bytes datagram)
{
	uint8_t frame[KITH_FRAMING_MAX_BYTES];
	const size_t len = kith_framing_write(frame, datagram);

	if (c->ahead_bytes + len > KITH_FALLBACK_AHEAD_BYTES) {
		KITH_COUNT(n, out_dropped);
		return;
	}
	c->ahead_bytes += (uint32_t)len;
	KITH_COUNT(n, datagrams_sent);
	n->stats.bytes_sent += datagram.len;
	kith_out_put(n, &(struct kith_out){.kind = KITH_OUT_STREAM_DATA,
					   .stream = c->id,
					   .data = frame,
					   .len = len,
					   .token = KITH_STREAM_DATAGRAMS});
}

bool kith_fallback_send(struct kith_node *n, const struct kith_peer *p, const struct kith_addr *to,
			struct kith_bytes datagram, bool is_ping)
{
	struct kith_fallback_conn *c = find_dialled(n, to);

	if (c != NULL && c->is_up) {
		write_frame(n, c, datagram);
		if (is_ping && is_of(c, p))
			kith_timer_set_earlier(n, &c->timer,
					       n->now + stall_us + 2 * kith_rtt_expected_us(n, p));
		return true;
	}
	if (!kith_mesh_is_tcp_source(n, p, to))
		return false;
	/* Without its connection, the source is a TCP port of a NAT, where UDP leads nowhere. */
	c = share_of(n, p).latest;
	if (c != NULL)
		write_frame(n, c, datagram);
	return true;
}

/* --- inputs ---------------------------------------------------------------------------------- */

void kith_fallback_on_data(struct kith_node *n, uint64_t id, struct kith_bytes data)
{
	struct kith_fallback_conn *c = find(n, id);
	struct kith_bytes datagram;
	int r = 0;

	if (c == NULL)
		return;
	n->fallback->reading = c;
	while (!is_forgotten(c) && (r = kith_framing_next(&c->input, &data, &datagram)) == 1)
		n->fallback->hooks->datagram(n, &c->addr, datagram.p, datagram.len);
	n->fallback->reading = NULL;
	if (is_forgotten(c)) {
		kith_mem_free(&n->alloc, c);
	} else if (r < 0) {
		KITH_DROP(n, stream_frame);
		end(n, c, false);
	}
}

void kith_fallback_on_stream(struct kith_node *n, uint64_t id, enum kith_stream_what what)
{
	struct kith_fallback_conn *c = find(n, id);
	struct kith_addr to;

	if (c == NULL)
		return;
	if (what == KITH_STREAM_WRITABLE) {
		c->ahead_bytes = 0;
	} else if (what != KITH_STREAM_CONNECTED) {
		end(n, c, true);
	} else if (!c->is_up) {
		c->is_up = true;
		to = c->addr;
		kith_timer_set(n, &c->timer, n->now + KITH_HANDSHAKE_TIME);
		n->fallback->hooks->connected(n, &to);
	}
}
