/* SPDX-License-Identifier: ISC */
#include "core/local/udp_test.h"

#include "base/addr.h"
#include "core/local/join.h"
#include "core/local/nat.h"
#include "core/members/ring.h"
#include "core/members/trace.h"
#include "core/mesh/mesh.h"
#include "core/transport/packet.h"
#include "core/trust/self.h"

enum { TEST_PINGS = 5 };

static const kith_us ping_gap_us = 150 * KITH_MS, least_gap_us = KITH_SECOND;
static const kith_us first_gap_us = 5 * KITH_SECOND, rejected_gap_us = 30 * KITH_SECOND;
static const kith_us longest_gap_us = 160 * KITH_SECOND; /* Linux forgets a dead flow after 120 s */

bool kith_udp_test_init(struct kith_node *n)
{
	n->udp_test->synced_at = KITH_NEVER;
	return kith_timer_init(n, &n->udp_test->timer, KITH_TIMER_UDP_TEST, NULL);
}

void kith_udp_test_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->udp_test->timer);
}

/* --- one test -------------------------------------------------------------------------------- */

/* The ack has the number 0, so silence is no evidence against the hub. */
static void ping(struct kith_node *n, struct kith_peer *p, const struct kith_addr *to,
		 enum kith_packet_form form, bool needs_udp)
{
	struct kith_packet pk;
	struct kith_msg m;
	uint8_t root[8];

	kith_packet_ping(n, KITH_MSG_PING, 0, root, &m);
	if (kith_packet_begin_as(n, &pk, p, form, KITH_TRAFFIC_VITAL) && kith_packet_add(&pk, &m)) {
		pk.needs_udp = needs_udp;
		kith_packet_send_at(n, &pk, to);
	}
}

static void ping_by_udp(struct kith_node *n, struct kith_peer *p, const struct kith_addr *seed)
{
	ping(n, p, seed, KITH_PACKET_DATA, true);
}

static void dial(struct kith_node *n, struct kith_peer *p, const struct kith_addr *seed)
{
	if (kith_fallback_address_of(n, p) == NULL)
		kith_fallback_dial(n, seed);
}

/* Where UDP passes only outwards, the test has drawn the hub's datagrams away from the connection. */
static void ping_by_tcp(struct kith_node *n, struct kith_peer *p, const struct kith_addr *seed)
{
	const struct kith_addr *connected = kith_fallback_address_of(n, p);

	if (connected != NULL && kith_addr_eq(connected, seed))
		ping(n, p, seed, KITH_PACKET_DATA, false);
}

/* The hub may lack the node's record, which only an introduction brings, or the cluster key, which only
 * an introduction needs. */
static void open_connection(struct kith_node *n, struct kith_peer *p, const struct kith_addr *seed)
{
	ping(n, p, seed, KITH_PACKET_DATA, false);
	ping(n, p, seed, KITH_PACKET_INTRO, false);
}

/* Visits each member with each seed that it advertises, or only with this one. */
static void visit_hubs(struct kith_node *n, const struct kith_addr *only,
		       void (*visit)(struct kith_node *, struct kith_peer *,
				     const struct kith_addr *))
{
	for (uint32_t i = 0; i < n->peers->count; i++) {
		struct kith_peer *p = kith_ring_at(n, i);
		const struct kith_member_body *body = &p->record->body;

		if (p->is_self || p->status == KITH_STATUS_LEFT || kith_mesh_is_marked(p))
			continue;
		for (const struct kith_addr *a = body->addrs; a < body->addrs + body->addr_count;
		     a++)
			if (only != NULL ? kith_addr_eq(a, only) : kith_join_is_seed_address(n, a))
				visit(n, p, a);
	}
}

static void begin_test(struct kith_node *n)
{
	n->udp_test->began_at = n->now;
	kith_trace(n, "udp.test", NULL, NULL);
	kith_fallback_hang_up(n, true);
	if (kith_mesh_lacks_udp(n)) /* the hubs' probes would not wait for the result */
		visit_hubs(n, NULL, dial);
}

static void end_test(struct kith_node *n)
{
	struct kith_udp_test *t = n->udp_test;

	visit_hubs(n, NULL, ping_by_tcp);
	visit_hubs(n, NULL, dial);
	t->pings = 0;
	if (n->now >= t->due_at) {
		t->gap_us = kith_us_min(kith_us_max(2 * t->gap_us, first_gap_us), longest_gap_us);
		t->due_at = n->now + t->gap_us;
	}
	kith_timer_set(n, &t->timer, t->due_at);
}

void kith_udp_test_on_timer(struct kith_node *n, void *)
{
	struct kith_udp_test *t = n->udp_test;

	if (n->own->is_over)
		return;
	if (t->pings == TEST_PINGS) {
		end_test(n);
		return;
	}
	if (t->pings++ == 0)
		begin_test(n);
	visit_hubs(n, NULL, ping_by_udp);
	kith_timer_set(n, &t->timer, n->now + ping_gap_us);
}

/* --- the reasons to test --------------------------------------------------------------------- */

/* A running test dials at its end anyway. */
static void hurry(struct kith_node *n, kith_us gap_us)
{
	struct kith_udp_test *t = n->udp_test;

	if (t->is_on && t->pings == 0)
		kith_timer_set_earlier(n, &t->timer, kith_us_max(n->now, t->began_at + gap_us));
}

static void begin_anew(struct kith_node *n)
{
	n->udp_test->gap_us = 0;
	n->udp_test->due_at = n->now;
	hurry(n, least_gap_us);
}

void kith_udp_test_review(struct kith_node *n)
{
	struct kith_udp_test *t = n->udp_test;

	/* An outage may have ended while the node was dialling, so UDP gets another try. */
	if (kith_mesh_lacks_udp(n) && !t->has_fallen_back)
		begin_anew(n);
	t->has_fallen_back = kith_mesh_lacks_udp(n);
	if (t->is_on == kith_mesh_doubts_udp(n))
		return;
	t->is_on = !t->is_on;
	t->on_at = n->now;
	t->pings = 0;
	for (uint32_t i = 0; i < n->join->seed_count; i++)
		n->join->dials[i].rejects_frames = false;
	kith_timer_stop(n, &t->timer);
	kith_fallback_hang_up(n, false);
	begin_anew(n);
}

/* The hubs may have refused an earlier record, so a new one gets the same time. */
bool kith_udp_test_is_pending(const struct kith_node *n)
{
	const struct kith_udp_test *t = n->udp_test;

	return n->nat->was_seen && kith_mesh_doubts_udp(n) && !kith_mesh_lacks_udp(n) &&
	       (!t->is_on ||
		n->now < kith_us_max(t->on_at, n->own->signed_at) + KITH_HANDSHAKE_TIME);
}

bool kith_udp_test_is_futile(const struct kith_node *n)
{
	const struct kith_udp_test *t = n->udp_test;
	const struct kith_join_state *j = n->join;
	bool is_rejected = false;

	if (!t->is_on || kith_mesh_lacks_udp(n) || t->synced_at < n->own->signed_at ||
	    kith_us_elapsed(t->synced_at, n->now) >= rejected_gap_us)
		return false;
	for (const struct kith_dial *d = j->dials; d < j->dials + j->seed_count; d++)
		is_rejected |= d->rejects_frames;
	return is_rejected;
}

/* A hub completes syncs and rejects all frames if its mesh is full, or if one of the clocks is wrong. */
static void seek(struct kith_node *n, const struct kith_peer *p, bool heeds_rejection)
{
	const struct kith_join_state *j = n->join;

	if (!n->udp_test->is_on || kith_mesh_is_marked(p) || kith_fallback_address_of(n, p) != NULL)
		return;
	for (const struct kith_dial *d = j->dials; d < j->dials + j->seed_count; d++)
		if (kith_peer_lists(p, &d->seed.addr) >= 0 &&
		    !kith_fallback_is_dialled(n, &d->seed.addr))
			hurry(n, heeds_rejection && d->rejects_frames ? rejected_gap_us
								      : least_gap_us);
}

void kith_udp_test_on_greeting(struct kith_node *n, const struct kith_peer *p)
{
	seek(n, p, false);
}

void kith_udp_test_on_sync(struct kith_node *n, const struct kith_peer *p)
{
	if (kith_mesh_is_hub(n, p))
		n->udp_test->synced_at = n->now;
	seek(n, p, true);
}

void kith_udp_test_on_connected(struct kith_node *n, const struct kith_addr *to)
{
	visit_hubs(n, to, open_connection);
}

void kith_udp_test_on_ended(struct kith_node *n, const struct kith_addr *to,
			    enum kith_fallback_end how)
{
	struct kith_join_state *j = n->join;

	for (struct kith_dial *d = j->dials; d < j->dials + j->seed_count; d++)
		if (kith_addr_eq(&d->seed.addr, to))
			d->rejects_frames = how == KITH_FALLBACK_REJECTED;
	if (how == KITH_FALLBACK_LOST)
		begin_anew(n);
}
