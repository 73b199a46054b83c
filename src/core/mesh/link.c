/* SPDX-License-Identifier: ISC */
/* The state of the link to each member, and the address to which its datagrams go. */
#include "core/mesh/state.h"

#include "core/members/silence.h"
#include "core/members/trace.h"
#include <string.h>

/* Returns the state after an event. An event that is not listed for a state changes nothing. */
static enum kith_link_state next_state(enum kith_link_state state, enum kith_link_event event)
{
	static const struct {
		uint8_t from, on, to;
	} transitions[] = {
		{KITH_LINK_RELAYED, KITH_ON_GREET, KITH_LINK_GREETING},
		{KITH_LINK_RELAYED, KITH_ON_DATAGRAM, KITH_LINK_INBOUND},
		{KITH_LINK_RELAYED, KITH_ON_CONVERSION, KITH_LINK_DIRECT},
		{KITH_LINK_LAPSED, KITH_ON_GREET, KITH_LINK_GREETING},
		{KITH_LINK_LAPSED, KITH_ON_DATAGRAM, KITH_LINK_INBOUND},
		{KITH_LINK_GREETING, KITH_ON_DATAGRAM, KITH_LINK_HEARD},
		{KITH_LINK_GREETING, KITH_ON_NO_ANSWER, KITH_LINK_RELAYED},
		{KITH_LINK_GREETING, KITH_ON_RESTARTING, KITH_LINK_DIRECT},
		{KITH_LINK_HEARD, KITH_ON_RESTARTING, KITH_LINK_DIRECT},
		{KITH_LINK_HEARD, KITH_ON_ANSWER, KITH_LINK_DIRECT},
		{KITH_LINK_HEARD, KITH_ON_NO_ANSWER, KITH_LINK_INBOUND},
		{KITH_LINK_HEARD, KITH_ON_PATH_LOST, KITH_LINK_GREETING},
		{KITH_LINK_INBOUND, KITH_ON_GREET, KITH_LINK_HEARD},
		{KITH_LINK_INBOUND, KITH_ON_ANSWER, KITH_LINK_DIRECT},
		{KITH_LINK_INBOUND, KITH_ON_QUIET, KITH_LINK_LAPSED},
		{KITH_LINK_INBOUND, KITH_ON_PATH_LOST, KITH_LINK_RELAYED},
		{KITH_LINK_DIRECT, KITH_ON_ADDRESS_LOST, KITH_LINK_INBOUND},
		{KITH_LINK_DIRECT, KITH_ON_PATH_LOST, KITH_LINK_RELAYED},
		{KITH_LINK_DIRECT, KITH_ON_SELF_MOVED, KITH_LINK_UNPROVEN},
		{KITH_LINK_UNPROVEN, KITH_ON_ANSWER, KITH_LINK_DIRECT},
		{KITH_LINK_UNPROVEN, KITH_ON_ADDRESS_LOST, KITH_LINK_INBOUND},
		{KITH_LINK_UNPROVEN, KITH_ON_PATH_LOST, KITH_LINK_RELAYED},
	};

	for (size_t i = 0; i < sizeof(transitions) / sizeof(transitions[0]); i++)
		if (transitions[i].from == state && transitions[i].on == event)
			return transitions[i].to;
	return state;
}

void kith_mesh_init_link(struct kith_node *n, const struct kith_peer *p)
{
	*kith_mesh_link(n, p) = (struct kith_mesh_link){.pinged_at = KITH_NEVER,
							.ping_due_at = KITH_NEVER,
							.greet_at = KITH_NEVER,
							.unanswered_at = KITH_NEVER,
							.reported_turn = n->mesh->turn};
}

void kith_mesh_apply(struct kith_node *n, const struct kith_peer *p, enum kith_link_event event)
{
	static const char names[][9] = {
		[KITH_LINK_RELAYED] = "relayed",   [KITH_LINK_LAPSED] = "lapsed",
		[KITH_LINK_GREETING] = "greeting", [KITH_LINK_HEARD] = "heard",
		[KITH_LINK_INBOUND] = "inbound",   [KITH_LINK_DIRECT] = "direct",
		[KITH_LINK_UNPROVEN] = "unproven"};
	struct kith_mesh_link *l = kith_mesh_link(n, p);
	const enum kith_link_state to = next_state(l->state, event);
	const enum kith_kept_path was = kith_mesh_kept_path(n, p);

	if (to == l->state)
		return;
	l->state = to;
	l->was_direct |= to == KITH_LINK_DIRECT;
	if (!kith_mesh_is_pending(n, p))
		l->restored = KITH_KEPT_PATH_NONE;
	if (kith_mesh_kept_path(n, p) != was)
		kith_peer_at(n, p->slot)->is_kept = false;
	if (to < KITH_LINK_HEARD)
		l->source.family = 0;
	if (p->record == NULL)
		return;
	kith_trace(n, "mesh.link", p, names[to]);
	kith_peer_changed(n, p);
}

/* In a full mesh, and to the local node, every link is direct. */
static enum kith_link_state state_of(const struct kith_node *n, const struct kith_peer *p)
{
	return !n->mesh->is_partial || p->is_self ? KITH_LINK_DIRECT : kith_mesh_link(n, p)->state;
}

bool kith_mesh_is_neighbour(const struct kith_node *n, const struct kith_peer *p)
{
	return state_of(n, p) >= KITH_LINK_HEARD;
}

bool kith_mesh_is_reachable(const struct kith_node *n, const struct kith_peer *p)
{
	return state_of(n, p) >= KITH_LINK_DIRECT;
}

bool kith_mesh_has_reached(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_mesh_is_reachable(n, p) || kith_mesh_link(n, p)->was_direct;
}

bool kith_mesh_is_pending(const struct kith_node *n, const struct kith_peer *p)
{
	return state_of(n, p) == KITH_LINK_GREETING || state_of(n, p) == KITH_LINK_HEARD;
}

enum kith_reach kith_mesh_reach(const struct kith_node *n, const struct kith_peer *p)
{
	if (kith_mesh_is_reachable(n, p))
		return KITH_REACH_DIRECT;
	if (kith_mesh_is_pending(n, p) && kith_peer_is_present(p))
		return KITH_REACH_PENDING;
	return kith_mesh_is_neighbour(n, p) ? KITH_REACH_INBOUND : KITH_REACH_RELAYED;
}

/* In a full mesh only the answers depend on direct paths. Here the gossip does too. */
bool kith_mesh_tests_path(const struct kith_node *n, const struct kith_peer *p, bool has_services)
{
	return n->mesh->is_partial ? kith_mesh_is_neighbour(n, p) : has_services;
}

/* A missing path is no fault here, so the member does not stay silent or in doubt. */
void kith_mesh_part(struct kith_node *n, struct kith_peer *p)
{
	if (!n->mesh->is_partial)
		return;
	kith_mesh_apply(n, p, KITH_ON_PATH_LOST);
	kith_mesh_note_silence(n, p);
	kith_silence_direct(p);
	kith_silence_end(n, p);
}

/* --- the snapshot ---------------------------------------------------------------------------- */

enum { FIRST_ADDRESS = 1 << 0 }; /* in a set of addresses */

enum kith_kept_path kith_mesh_kept_path(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mesh_link *l = n->mesh->is_partial ? kith_mesh_link(n, p) : NULL;

	if (l == NULL || !l->was_direct)
		return KITH_KEPT_PATH_NONE;
	if (l->restored != KITH_KEPT_PATH_NONE)
		return l->restored;
	if (!kith_mesh_is_reachable(n, p) || l->unanswered > FIRST_ADDRESS)
		return KITH_KEPT_PATH_FORMER;
	return l->unanswered == 0 ? KITH_KEPT_PATH_FIRST : KITH_KEPT_PATH_LATER;
}

void kith_mesh_restore_path(struct kith_node *n, const struct kith_peer *p,
			    enum kith_kept_path path)
{
	if (!n->mesh->is_partial)
		return;
	kith_mesh_link(n, p)->was_direct = path != KITH_KEPT_PATH_NONE;
	kith_mesh_link(n, p)->restored = path;
}

/* A running node keeps its path to a restarting member, so one that has restarted too does the same.
 * The greetings at the member's return test that path. */
void kith_mesh_resume_path(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);

	if (l->restored < KITH_KEPT_PATH_FIRST)
		return;
	l->unanswered = l->restored == KITH_KEPT_PATH_LATER ? FIRST_ADDRESS : 0;
	kith_mesh_apply(n, p, KITH_ON_RESTARTING);
}

/* --- source addresses ------------------------------------------------------------------------ */

enum { MOVING_PERIODS = 10 }; /* several acks report a move, because some may be lost */

bool kith_mesh_is_translated(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->is_partial && kith_mesh_link(n, p)->source.family != 0 &&
	       kith_peer_lists(p, &kith_mesh_link(n, p)->source) < 0;
}

/* Somebody on the path can forge a source address, so it counts only for a while. */
static bool is_source_old(const struct kith_node *n, const struct kith_peer *p)
{
	return n->now - kith_mesh_link(n, p)->source_at > KITH_MESH_SOURCE_LIFE_US;
}

const struct kith_addr *kith_mesh_destination(const struct kith_node *n, const struct kith_peer *p,
					      const struct kith_addr *advertised)
{
	if (kith_mesh_is_translated(n, p) && !is_source_old(n, p))
		return &kith_mesh_link(n, p)->source;
	return advertised;
}

/* A source that no longer counts keeps its IP address. */
void kith_mesh_note_move(struct kith_node *n, const struct kith_peer *p,
			 const struct kith_addr *from)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);

	if (l->source.port != 0 && memcmp(l->source.ip, from->ip, sizeof(from->ip)) != 0)
		l->moving_until = n->now + MOVING_PERIODS * n->timing.period;
}

bool kith_mesh_has_moved(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->is_partial && n->now < kith_mesh_link(n, p)->moving_until;
}

bool kith_mesh_is_quiet(const struct kith_node *n, const struct kith_peer *p)
{
	return n->now - kith_mesh_link(n, p)->source_at >= KITH_MESH_KEEPALIVE_US;
}

/* A member does not know that it is behind NAT, so the hubs keep its flows open. Other members do
 * so only without a hub, or a laptop would have to answer every server that it has greeted. */
bool kith_mesh_keeps_flow(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->is_hub || n->mesh->proven_hubs == 0 || kith_mesh_is_hub(n, p);
}

void kith_mesh_expire_source(struct kith_node *n, struct kith_peer *p)
{
	if (!kith_mesh_is_translated(n, p) || kith_mesh_is_reachable(n, p))
		return;
	if (!kith_mesh_keeps_flow(n, p) && kith_mesh_is_quiet(n, p))
		kith_mesh_apply(n, p, KITH_ON_QUIET);
	if (is_source_old(n, p) || !kith_mesh_is_neighbour(n, p))
		kith_mesh_part(n, p);
}

/* The member keeps the address that it sends from. A new record would select its first address
 * again, which is often a private one. */
void kith_mesh_keep_address(const struct kith_node *n, struct kith_peer *p)
{
	const int index =
		n->mesh->is_partial ? kith_peer_lists(p, &kith_mesh_link(n, p)->source) : -1;

	if (index >= 0)
		p->addr_index = (unsigned)index & 3;
}
