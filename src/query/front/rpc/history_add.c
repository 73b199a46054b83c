/* SPDX-License-Identifier: ISC */
/* Passes an entry to the daemon. It calls no other file of this layer, so that all of them can use
 * it. */
#include "query/front/rpc/server.h"

void kith_history_add(struct kith_rpc *s, struct kith_history_entry e)
{
	struct kith_member self;

	if (s->host.record == NULL)
		return;
	if (e.node == NULL) {
		kith_node_self(s->host.node, &self);
		e.node = self.name;
	}
	s->host.record(s->host.ctx, &e);
}
