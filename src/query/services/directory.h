/* SPDX-License-Identifier: ISC */
/*
 * query/services/directory.h: who is there and what they offer, as this node sees it, in an order that
 * can be looked up and paged through. A daemon has one: DNS, the RPC and HTTP answer from it.
 *
 *	node --kith_directory_update()--> a snapshot, sorted --> offers by name, members by name or
 *	address, zones
 *
 * The snapshot is made anew when the node's members or services have visibly changed since, and else an
 * update costs a look at two numbers. All of it lies in one block of its own, so that nothing is borrowed
 * from the node; what it hands out is good until the next update. What changes without a visible change
 * (when a member was heard, its round trip, where it lies) is as old as the snapshot: ask the node.
 * Its size follows what the node holds, which core bounds, and never what a client asks.
 *
 * Indexes tell whoever waits for a change whether there was one. A new snapshot is compared with the
 * former one (directory_index.c), and what differs gets the next index: an offer, all offers of its name,
 * a member. A name that is gone keeps nothing; who asks for it is told of the last removal of any.
 */
#ifndef KITH_QUERY_DIRECTORY_H
#define KITH_QUERY_DIRECTORY_H

#include <kith/kith.h>

/* A snapshot takes up to a microsecond for each member and each offer, during which nothing else is done;
 * one that is followed stays for ten. */
#define KITH_DIRECTORY_FOLLOWED ((kith_us)10)

/* One instance of a service. */
struct kith_offer {
	struct kith_service service;
	const struct kith_member *member; /* its owner */
	uint64_t index;                   /* of its last change, or of its owner's */
};

/* All offers of one name, in whatever letter case it is written; those of one spelling are together. */
struct kith_offer_range {
	const struct kith_offer *first;
	uint32_t count;
	uint64_t index; /* of the last change of any of them, removals included */
};

/* Indexes of a member. */
struct kith_member_index {
	uint64_t self;   /* what it says of itself, and what is held of it; or of another one of its name */
	uint64_t offers; /* any of its offers, removals included */
	bool is_hidden;  /* its name leads to another member, which is better off */
};

/* One address, without its port, and who lists it. */
struct kith_dwelling {
	struct kith_addr addr;
	const struct kith_member *member;
};

struct kith_offers;

struct kith_directory {
	const struct kith_offers *local; /* borrowed; see kith_directory_list_unsigned() */
	const struct kith_node *node;   /* borrowed */
	const struct kith_alloc *alloc; /* borrowed */
	void *block;                    /* owned: all that is below lies in it */
	struct kith_offer *offers;      /* by name without regard to letter case, name, node, owner, id */
	struct kith_offer_range *names; /* their names, in the same order */
	struct kith_member *members;    /* in the order of their ids; without certificates */
	struct kith_member_index *indexes;     /* of each of them */
	const struct kith_member **by_name;    /* of one name first the one that is best off */
	struct kith_dwelling *dwellings;       /* by address, then as by_name */
	const char **zones;             /* sorted, each once */
	const struct kith_member *self;
	uint32_t offer_count, name_count, member_count, dwelling_count, zone_count;
	uint64_t changes, service_changes; /* the node's, when the snapshot was made */
	kith_us followed_until;
	bool is_made;

	uint64_t index; /* the last one that was given, to whatever it was */
	struct {        /* of the last change of */
		uint64_t members, services;                 /* any */
		uint64_t names;                             /* which services there are, and their tags */
		uint64_t members_removed, services_removed; /* any that is gone */
	} last;
};

/* Takes no memory yet: the first update does. Indexes begin at unix_ms, so that they go on rising over a
 * restart and mean about the same on all hosts. */
void kith_directory_init(struct kith_directory *d, const struct kith_node *node,
			 const struct kith_alloc *alloc, int64_t unix_ms);
void kith_directory_fini(struct kith_directory *d);
/* To be called before each use. KITH_ENOMEM: the snapshot is the former one, or there is none; the next
 * call tries again. */
KITH_MUST_USE int kith_directory_update(struct kith_directory *d);
/* The same for who asks all the time: while others change it again and again, a large snapshot is followed
 * for a while, so that making them takes a tenth of the time at most. */
KITH_MUST_USE int kith_directory_follow(struct kith_directory *d, kith_us now);
/* This host changed something itself: nobody follows a snapshot without it. */
void kith_directory_expire(struct kith_directory *d);
/* Lists the local node and its services although the node cannot start and sign them. Each call
 * refreshes them; it has no effect once the node has started. */
void kith_directory_list_unsigned(struct kith_directory *d, const struct kith_offers *local);
/* Whether an update would do nothing. */
bool kith_directory_is_current(const struct kith_directory *d);
/* The next index, for something that happened now and is told elsewhere (query/front/rpc/changes.h). */
uint64_t kith_directory_next(struct kith_directory *d, int64_t unix_ms);

/* Without offers where there are none of this name. */
struct kith_offer_range kith_directory_offers(const struct kith_directory *d, struct kith_bytes name);
/* Of a member of the snapshot; NULL: of one that is not there. */
struct kith_member_index kith_directory_index(const struct kith_directory *d, const struct kith_member *m);
/* The member of a name, in any letter case; of several the one that is best off. NULL: there is none. */
const struct kith_member *kith_directory_member(const struct kith_directory *d, struct kith_bytes name);
/* The member that lists this address, whatever its port; of several the one that is best off. NULL. */
const struct kith_member *kith_directory_member_at(const struct kith_directory *d, struct kith_addr addr);
/* Whether a member is in this zone, written in any letter case. */
bool kith_directory_has_zone(const struct kith_directory *d, struct kith_bytes zone);

/* The order of offers; of a service its name, node, owner and id are looked at. */
int kith_directory_order(const struct kith_service *x, const struct kith_service *y);
/* Gives the objects of a new snapshot their indexes; `former` is the one before. */
void kith_directory_compare(struct kith_directory *d, const struct kith_directory *former);
/* The order of texts: byte by byte, ASCII's capitals counting as small letters. */
int kith_fold_compare(struct kith_bytes a, struct kith_bytes b);

#endif
