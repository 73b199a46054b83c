/* SPDX-License-Identifier: ISC */
/*
 * containers/tracked.h: the containers with kith labels, and their inspections.
 *
 * An inspection reads the container, then the container that lends it a network, and then its image.
 * An event only makes one due. A stop needs none, because the engine holds the container's lock then.
 */
#ifndef KITH_CONTAINERS_TRACKED_H
#define KITH_CONTAINERS_TRACKED_H

#include "containers/engine.h"
#include "containers/instances.h"

struct kith_tracker {
	struct kith_link all;
	struct kith_engine *engine;	  /* borrowed */
	struct kith_instances *instances; /* borrowed */
	json_t *images; /* owned: the labels of each image that was read since the last list */
	int exits;	/* owned: an epoll descriptor with the pidfds */
	uint64_t lists;
	size_t inspecting;
};

void kith_tracker_take_event(struct kith_tracker *t, const struct kith_engine_event *e,
			     int64_t now_ms);
/* Takes the reply to /containers/json. Returns false unless it is a whole list. */
[[nodiscard]] bool kith_tracker_take_list(struct kith_tracker *t, struct kith_bytes reply);
/* Call it when t->exits is readable. */
void kith_tracker_read_exits(struct kith_tracker *t);
/* The engine is gone. Ends the inspections, and makes all of them due. */
void kith_tracker_interrupt(struct kith_tracker *t);
/* Starts the inspections that are due. Returns when to call it again. */
int64_t kith_tracker_inspect(struct kith_tracker *t, int64_t now_ms);
/* Returns true if every container has been inspected once. */
bool kith_tracker_knows_all(const struct kith_tracker *t);
/* Derives all definitions again. */
void kith_tracker_redefine(struct kith_tracker *t);

#endif
