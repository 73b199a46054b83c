/* SPDX-License-Identifier: ISC */
/*
 * api/calls/targets.h: the local instances that a drain or an override selects by their name.
 *
 *	"name", "filter", "ids" -> kith_targets_select() -> kith_targets_change() -> "instances"
 *
 * A request with both "id" and "name" means the id if that exists. "id" alone never means a name,
 * because a program that has lost its registration would then drain its siblings.
 */
#ifndef KITH_QUERY_TARGETS_H
#define KITH_QUERY_TARGETS_H

#include "api/calls/services.h"
#include "registry/overrides.h"

/* One instance, and its state before the request. */
struct kith_target {
	char id[KITH_SERVICE_ID_MAX + 1];
	bool is_changed, was_drained;
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	uint64_t left_ms;	       /* of a drain that was only timed; else 0 */
	struct kith_override override; /* last, because it ends with its last edit */
};

struct kith_targets {
	char name[KITH_SERVICE_NAME_MAX + 1];
	char reason[KITH_SERVICE_NOTE_MAX + 1]; /* this and the next are for the caller's answer */
	bool is_on;
	uint32_t count;
	size_t stride_bytes;
	uint64_t all[];
};

/* Returns whether the request selects by name. `knows_id` says whether its "id" exists. */
bool kith_targets_are_named(const struct kith_request *r, bool knows_id);
/* Returns at least one instance, in r->wait.data; or NULL after a refusal. */
struct kith_targets *kith_targets_select(struct kith_request *r);
struct kith_target *kith_target_at(struct kith_targets *t, uint32_t i);
/* Refuses, and returns false, unless the table of overrides has room for all. */
bool kith_targets_have_room(struct kith_request *r, struct kith_targets *t);
/* Changes each instance, and calls `answer` once that is stored. `change` returns an error of
 * kith_overrides_set(). */
void kith_targets_change(struct kith_request *r, struct kith_targets *t,
			 int (*change)(struct kith_request *r, const char *id),
			 void (*answer)(struct kith_request *r));
/* Adds "instances" and "backlog" to the reply. */
void kith_targets_write(struct kith_request *r, struct kith_targets *t);
/* Adds "siblings" to an open map if other local instances have this id as their name. */
void kith_targets_write_siblings(struct kith_request *r, const char *id);

#endif
