/* SPDX-License-Identifier: ISC */
/*
 * query/services/routing.h: decides which of the directory's instances this host's answers include.
 *
 * - Of an external service, it lists the record of one checker that voted with the majority.
 * - It ejects instances with an open breaker: earliest first, and at most half of the usable ones.
 *
 * Both depend on all instances of a name, so a change under such a name costs O(k log k) for its k
 * instances. Other names cost nothing. The records themselves stay as their owners signed them.
 */
#ifndef KITH_QUERY_ROUTING_H
#define KITH_QUERY_ROUTING_H

#include "base/list.h"
#include "query/services/breaker.h"

struct kith_directory;
struct kith_failover;
struct kith_name_group;
struct kith_offer;

/* The decision about one record; zeros for an ordinary instance. */
struct kith_decision {
	uint32_t checkers, healthy; /* external: its live checkers, and those not critical */
	enum kith_breaker_state breaker;
	bool is_duplicate; /* another checker's record stands for this external service */
};

struct kith_routing {
	struct kith_breakers breakers;
	struct kith_link queue;		   /* names to decide again */
	const struct kith_failover *lists; /* borrowed from the configuration */
	uint32_t list_count;
	uint64_t lists_index; /* of their last reload */
	bool has_hold_change; /* a breaker may differ from its is_shown_held */
};

/* Returns true if answers include the instance. */
bool kith_offer_is_usable(const struct kith_offer *o);
/* For a record that is external or has a tripped breaker, updates the directory and returns the
 * offer that stands for its instance. Returns NULL for any other record, and without memory. */
const struct kith_offer *kith_routing_listed(struct kith_directory *d,
					     const struct kith_service *s);
/* Likewise by name and id, for an external instance with a live checker. */
const struct kith_offer *kith_routing_external(struct kith_directory *d, struct kith_bytes name,
					       struct kith_bytes id);
/* Makes the next update decide again about a service, after one of its breakers changed. */
void kith_directory_reroute(struct kith_directory *d, struct kith_bytes name);

/* For the directory: it calls the first for each changed record, and the second to end an update.
 * KITH_ENOMEM leaves the remaining names queued. */
void kith_routing_note(struct kith_directory *d, struct kith_name_group *g,
		       const struct kith_service *s);
KITH_MUST_USE int kith_routing_update(struct kith_directory *d);

#endif
