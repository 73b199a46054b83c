/* SPDX-License-Identifier: ISC */
#include "api/calls/forget_event.h"

#include "api/request/reply.h"

int kith_forget_event_send(struct kith_request *r, const struct kith_member *m, bool is_prune)
{
	uint8_t payload[KITH_FORGET_PAYLOAD_LEN];
	const struct kith_content content = {.name = kith_bytes_of(KITH_FORGET_EVENT_NAME),
					     .payload = {payload, sizeof(payload)}};
	struct kith_broadcast sent;
	struct kith_member self;

	kith_node_self(r->s->host.node, &self);
	if (!kith_forget_event_allowed(r->s->host.node, self.issuer, m))
		return KITH_ECERT;
	memcpy(payload, &m->mid, sizeof(m->mid));
	kith_put_u32(payload + KITH_FORGET_EPOCH_AT, m->epoch);
	kith_put_u32(payload + KITH_FORGET_SEQ_AT, m->seq);
	payload[KITH_FORGET_PRUNE_AT] = is_prune;
	return kith_node_user_event(r->s->host.node, r->t.now, &content, &sent);
}
