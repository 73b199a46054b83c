/* SPDX-License-Identifier: ISC */
#include "agent/forget.h"
#include "query/services/forget.h"

static bool apply(struct kith_agent_forget *f, struct kith_node *node, kith_us now,
		  const struct kith_broadcast *e)
{
	struct kith_forget_event request;
	struct kith_member m;

	if (e->expired || !kith_forget_event_read(e, &request) ||
	    !kith_forget_event_member(node, &request, &m) ||
	    !kith_forget_event_allowed(node, e->certificate->issuer, &m))
		return false;
	if (kith_can_forget(&m))
		return kith_node_forget(node, now, &request.mid) == 0;
	if (f->early_index == 0)
		f->early_index = e->index;
	return false;
}

/* Each host declares a failure at its own time, so an event that came before is read again. */
bool kith_agent_forget_tick(struct kith_agent_forget *f, struct kith_node *node, kith_us now)
{
	bool has_forgotten = false;
	struct kith_broadcast e;

	if (f->has_new_failure && f->early_index != 0) {
		f->seen_index = f->early_index - 1;
		f->early_index = 0;
	}
	f->has_new_failure = false;
	while (kith_node_user_event_next(node, f->seen_index, &e)) {
		f->seen_index = e.index;
		has_forgotten |= apply(f, node, now, &e);
	}
	return has_forgotten;
}
