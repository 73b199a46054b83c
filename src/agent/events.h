/* SPDX-License-Identifier: ISC */
/* agent/events.h: queues events until the program reads them, so that they delay no packet. */
#ifndef KITH_AGENT_EVENTS_H
#define KITH_AGENT_EVENTS_H

#include <kith/agent.h>

enum { KITH_AGENT_QUEUE_MAX = 65536 }; /* about 30 MB; further events are reported as lost */

/* Starts as zeros. */
struct kith_agent_events {
	struct kith_agent_queued *first, *last; /* owned */
	uint32_t count;
	bool has_lost;
	bool is_informed;      /* at the last report */
	uint64_t messages;     /* kith_node_messages() at the last report */
	uint64_t delta_cursor; /* of kith_node_deltas() */
	/* One for each member, by id: the node has no name for a member that it just forgot. */
	struct kith_agent_name *names; /* owned */
	uint32_t name_count, name_room;
	/* The event that the program holds. */
	struct kith_agent_queued *current; /* owned */
	struct kith_agent_event event;
	struct kith_member member;
};

void kith_agent_events_add(struct kith_agent_events *q, const struct kith_node *node,
			   const struct kith_event *e);
/* Reports the live members of a snapshot as joined, and their services as added. */
void kith_agent_events_restore(struct kith_agent_events *q, const struct kith_node *node);
/* Reports each instance as changed that has become usable or unusable without an event of the node:
 * a path has opened or closed, or its owner has been confirmed. */
void kith_agent_events_paths(struct kith_agent_events *q, const struct kith_node *node);
/* Reports that the view has become informed, or has ceased to be. See kith_node_readiness(). */
void kith_agent_events_readiness(struct kith_agent_events *q, const char *cause);
/* Reports the news of kith_pick_cache_follow(), unless that is NULL. */
void kith_agent_events_picks(struct kith_agent_events *q, const char *news);
/* Queues one event for all user events, queries and results since the last such event. */
void kith_agent_events_messages(struct kith_agent_events *q, const struct kith_node *node);
/* Queues the first line of a message. */
__attribute__((format(printf, 2, 3))) void kith_agent_warn(struct kith_agent_events *q,
							   const char *format, ...);
/* Returns the oldest event, valid until the next call, or NULL. */
const struct kith_agent_event *kith_agent_events_take(struct kith_agent_events *q,
						      const struct kith_node *node);
void kith_agent_events_free(struct kith_agent_events *q);

#endif
