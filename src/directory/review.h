/* SPDX-License-Identifier: ISC */
/*
 * directory/review.h: follows up on the directory's changes, member by member.
 *
 * - It makes the node rely on the owners of the services that this host was asked for in the last
 *   one to two hours (kith_node_rely()).
 * - It finds the instances that entered or left the answers for a reason outside their records.
 * - It finds the instances that took a role over, lost it to a successor, or regained it.
 */
#ifndef KITH_DIRECTORY_REVIEW_H
#define KITH_DIRECTORY_REVIEW_H

#include "directory/directory.h"

enum { KITH_REVIEW_REVISITS = 256 }; /* unchanged members in one call */

/* `follows_status`: the cause is a failure, leave or return that has a member event. */
typedef void kith_review_f(void *ctx, const struct kith_offer *o, bool follows_status);

struct kith_review {
	struct kith_node *node; /* the directory's; NULL leaves kith_node_rely() to the caller */
	kith_us now;
	bool is_watched;	/* a client waits for changes, so it still uses its last answers */
	kith_review_f *changed; /* may be NULL; must not update the directory */
	void *ctx;
	void (*role_changed)(void *ctx, const struct kith_offer *o); /* likewise */
};

/* Reviews all members that changed since the last call, so that no later change hides one. Those
 * that were only asked for may take several calls. Update the directory first. */
void kith_review(struct kith_directory *d, const struct kith_review *r);
/* Returns whether kith_review() has work. */
bool kith_review_is_due(const struct kith_directory *d);
/* Queues the instances of a service, but not the other instances of their owners. */
void kith_review_instances(struct kith_directory *d, struct kith_name_group *g);
/* Records that an answer was made from these instances. */
void kith_review_asked(struct kith_directory *d, const struct kith_offer_range *range);
/* The same for each name that matches the glob. An empty glob matches all. It may pause. */
void kith_review_asked_all(struct kith_directory *d, struct kith_bytes glob);
/* For the directory: `o` holds a later record of the same instance. */
void kith_review_inherit(struct kith_offer *o, const struct kith_offer *replaced);
/* The caller has reported the present state of this instance, so the next review does not. */
void kith_review_skip(struct kith_directory *d, const struct kith_offer *o);

#endif
