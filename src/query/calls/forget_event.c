/* SPDX-License-Identifier: ISC */
#include "query/calls/forget_event.h"

#include "base/cur.h"
#include "query/request/reply.h"
#include "query/services/signers.h"

/* The payload: mid[16], epoch u32, seq u32, prune u8. */
enum { EPOCH_AT = 16, SEQ_AT = 20, PRUNE_AT = 24, PAYLOAD_LEN = 25 };

#define EVENT_NAME "_serf_force-leave"

bool kith_can_forget(const struct kith_member *m)
{
	return !m->self && (m->status == KITH_STATUS_FAILED || m->status == KITH_STATUS_LEFT);
}

bool kith_forget_event_allowed(const struct kith_node *node, const uint8_t issuer[16],
			       const struct kith_member *m)
{
	return !kith_signer_is_ticket(node, issuer) || kith_signer_is_ticket(node, m->issuer);
}

int kith_forget_event_send(struct kith_request *r, const struct kith_member *m, bool is_prune)
{
	uint8_t payload[PAYLOAD_LEN];
	const struct kith_content content = {.name = kith_bytes_of(EVENT_NAME),
					     .payload = {payload, sizeof(payload)}};
	struct kith_broadcast sent;
	struct kith_member self;

	kith_node_self(r->s->host.node, &self);
	if (!kith_forget_event_allowed(r->s->host.node, self.issuer, m))
		return KITH_ECERT;
	memcpy(payload, &m->mid, sizeof(m->mid));
	kith_put_u32(payload + EPOCH_AT, m->epoch);
	kith_put_u32(payload + SEQ_AT, m->seq);
	payload[PRUNE_AT] = is_prune;
	return kith_node_user_event(r->s->host.node, r->t.now, &content, &sent);
}

bool kith_forget_event_read(const struct kith_broadcast *e, struct kith_forget_event *out)
{
	const uint8_t *payload = e->content.payload.p;

	if (!kith_bytes_are(e->content.name, EVENT_NAME) || e->content.payload.len < PAYLOAD_LEN)
		return false;
	memcpy(&out->mid, payload, sizeof(out->mid));
	out->epoch = kith_get_u32(payload + EPOCH_AT);
	out->seq = kith_get_u32(payload + SEQ_AT);
	out->is_prune = payload[PRUNE_AT] != 0;
	return true;
}
