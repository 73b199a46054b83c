/* SPDX-License-Identifier: ISC */
/*
 * core/members/zone.h: who is near. A member's certificate names its zone: a room, a site, a region. What
 * crosses zones is slower, is lost more often and is paid for, so most of what a member asks and
 * tells stays in its own (3-membership.md, Zones):
 *
 *	certificate -> kith_zone_enter(): the peer's zone, counted -> zones in groups
 *	-> kith_zone_is_near(), kith_zone_is_same() -> core/members/ring, core/detector/probe,
 *	core/detector/helper choose by it
 *
 * A group gets one copy of all news. It is a zone with enough members that are present, two unless there
 * are many zones, or all smaller zones together; where even those are too few, they count to the largest
 * zone. In a cluster of one zone everybody is near.
 *
 * A circle is the members that probe each other often. It forms like a group, but from four members on, so
 * that a host at a small site is watched as closely as any other.
 *
 * Smaller zones join the largest and not the nearest, on which nodes might disagree. A gateway is a
 * node that often relays probes to another zone. It acts as a backup of every origin, and as a
 * repairer.
 */
#ifndef KITH_CORE_ZONE_H
#define KITH_CORE_ZONE_H

#include "core/members/budget.h"
#include "core/members/rtt.h"
#include "core/runtime/limits.h"
#include <kith/types.h>

struct kith_node;
struct kith_peer;

enum { KITH_GROUPS = KITH_ZONE_GROUPS + 1, KITH_ZONE_CLIENTS = 4 };

struct kith_zone {
	char name[KITH_ZONE_MAX + 1];
	uint32_t members; /* of the table; 0: the place is free */
	uint32_t present; /* of those, neither failed nor left */
	struct kith_rtts rtts;
	struct kith_budget budget;
	kith_us heard_until; /* datagrams from there count as passing */
	kith_us heals_until; /* most of its members had failed, and are returning */
	bool is_introduced; /* a crossing has taken the local session there */
	bool is_group;    /* by itself */
	uint8_t group;    /* KITH_ZONE_GROUPS: that of the small zones */
	uint8_t circle;   /* the number of a group, likewise */
};

struct kith_zones {
	struct kith_zone *list; /* owned; kith_zone_enter() may move it */
	uint32_t count, room;   /* places, including the free ones */
	uint32_t least;         /* the members that a zone needs to be a group */
	uint32_t near, far; /* present, this node's own group and the others */
	kith_us relays_until; /* each probe that it relays to another zone moves this on */
	kith_us next_relay_at; /* one in a period at most */
	uint32_t clients[KITH_ZONE_CLIENTS], client_count; /* slots of the far ends of the last ones */
	uint16_t own;       /* our own zone's place */
	bool has_circles;   /* several */
	bool has_own;       /* we are in the table */
};

/* Where to look for members. */
enum kith_where { KITH_ANYWHERE, KITH_NEAR, KITH_FAR };

/* Makes room for one more zone. */
[[nodiscard]] bool kith_zones_reserve(struct kith_node *n);
void kith_zones_fini(struct kith_node *n);
/* Counts p into the zone that its certificate names, and out of the one it is in. Whatever changes
 * its certificate or its status does so between the two. If a new certificate names a zone for
 * which there is no memory, p counts to the local one until its next change. */
void kith_zone_enter(struct kith_node *n, struct kith_peer *p);
void kith_zone_leave(struct kith_node *n, const struct kith_peer *p);
/* Call it when a member has left its zone for good. */
void kith_zone_regroup(struct kith_node *n);

/* Whether the two belong to one group. */
bool kith_zone_is_same(const struct kith_node *n, const struct kith_peer *p, const struct kith_peer *q);
/* Whether p belongs to this node's group. */
bool kith_zone_is_near(const struct kith_node *n, const struct kith_peer *p);
/* Returns whether p belongs to this node's circle. */
bool kith_zone_is_in_circle(const struct kith_node *n, const struct kith_peer *p);
/* Whether p is to be found there. */
bool kith_zone_is_there(const struct kith_node *n, const struct kith_peer *p, enum kith_where where);
/* Counts bytes to or from p if they cross zones: those have other names, whatever the groups. */
void kith_zone_bytes(const struct kith_node *n, const struct kith_peer *p, uint64_t *total, size_t len);

/* Returns whether only repairers synchronise with p. That holds between two zones of a group's
 * size, even if p's has failed, as in a partition. Smaller sites may not reach each other, so each
 * of their members repairs for itself. */
bool kith_zone_is_remote(const struct kith_node *n, const struct kith_peer *p);
/* Call it before a failed member becomes alive. */
void kith_zone_note_return(struct kith_node *n, const struct kith_peer *p);
/* Call it for each direct datagram. */
void kith_zone_note_heard(struct kith_node *n, const struct kith_peer *p);
/* Returns whether datagrams from p's zone have arrived since the last regular far probe. */
bool kith_zone_is_heard(const struct kith_node *n, const struct kith_peer *p);
/* Counts a probe that this node has relayed from a to b, and back. */
void kith_zone_note_relay(struct kith_node *n, const struct kith_peer *a, const struct kith_peer *b);
/* Returns whether others keep needing this node to reach another zone, which it reaches well itself. */
bool kith_zone_is_gateway(const struct kith_node *n);
/* Picks up to `wanted` targets for gossip, and returns their number. They are near, except that a
 * gateway includes one of the far members that it has served. */
uint32_t kith_zone_pick(struct kith_node *n, struct kith_peer **out, uint32_t wanted,
			const struct kith_peer *except);
/* Marks the far groups, and returns their number. */
uint32_t kith_zone_far_groups(const struct kith_node *n, bool is_far[KITH_GROUPS]);
/* Returns a random member of a far group that is up, a doubted one only as a last resort; or NULL. */
struct kith_peer *kith_zone_pick_in(struct kith_node *n, int group);
/* Counts the unsuspected members of the own group, on the ring after `from` and before this node.
 * It stops at `most`. */
uint32_t kith_zone_rank(const struct kith_node *n, const struct kith_mid *from, uint32_t most);

/* Asserts that the counts are right. */
void kith_zone_check(const struct kith_node *n);

#endif
