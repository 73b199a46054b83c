/* SPDX-License-Identifier: ISC */
#include "host/forget.h"
#include "directory/forget.h"

/* Each host declares a failure at its own time, so an event that came before is read again. The
 * node stores events for an hour, and applying one again changes nothing. */
bool kith_forget_apply(struct kith_forget_cursor *c, struct kith_node *node, kith_us now,
		       kith_forgetting_f *on_forgetting, void *ctx)
{
	struct kith_forget_event request;
	bool has_forgotten = false;
	struct kith_broadcast e;
	struct kith_member m;

	if (c->has_new_failure && c->early_index != 0) {
		c->seen_index = c->early_index - 1;
		c->early_index = 0;
	}
	c->has_new_failure = false;
	while (kith_node_user_event_next(node, c->seen_index, &e)) {
		bool applies, is_due;

		c->seen_index = e.index;
		if (e.expired || !kith_forget_event_read(&e, &request))
			continue;
		applies = kith_forget_event_member(node, &request, &m) &&
			  kith_forget_event_allowed(node, e.certificate->issuer, &m);
		is_due = applies && kith_can_forget(&m);
		if (on_forgetting != NULL)
			on_forgetting(ctx, &e, is_due ? &m : NULL);
		if (is_due)
			has_forgotten |= kith_node_forget(node, now, &request.mid) == 0;
		else if (applies && c->early_index == 0)
			c->early_index = e.index;
	}
	return has_forgotten;
}
