/* SPDX-License-Identifier: ISC */
/*
 * directory/forget.h: the content of the event that makes every host forget a member, and the
 * rules for applying it. It has no source file, because host/forget.c applies the event.
 */
#ifndef KITH_DIRECTORY_FORGET_H
#define KITH_DIRECTORY_FORGET_H

#include "base/bytes.h"
#include "base/cur.h"
#include "directory/signers.h"
#include <kith/broadcast.h>

#define KITH_FORGET_EVENT_NAME "_serf_force-leave"

/* The payload: mid[16], epoch u32, seq u32, prune u8. */
enum {
	KITH_FORGET_EPOCH_AT = 16,
	KITH_FORGET_SEQ_AT = 20,
	KITH_FORGET_PRUNE_AT = 24,
	KITH_FORGET_PAYLOAD_LEN = 25
};

struct kith_forget_event {
	struct kith_mid mid;
	uint32_t epoch, seq; /* the sender's record of the member; a newer one is not affected */
	bool is_prune;	     /* false: Serf's clients go on seeing the member, as left */
};

/* Returns false for any other event. */
static inline bool kith_forget_event_read(const struct kith_broadcast *e,
					  struct kith_forget_event *out)
{
	const uint8_t *payload = e->content.payload.p;

	if (!kith_bytes_equal(e->content.name, kith_bytes_of(KITH_FORGET_EVENT_NAME)) ||
	    e->content.payload.len < KITH_FORGET_PAYLOAD_LEN)
		return false;
	memcpy(&out->mid, payload, sizeof(out->mid));
	out->epoch = kith_get_u32(payload + KITH_FORGET_EPOCH_AT);
	out->seq = kith_get_u32(payload + KITH_FORGET_SEQ_AT);
	out->is_prune = payload[KITH_FORGET_PRUNE_AT] != 0;
	return true;
}

/* Finds the event's member. Returns false if it is unknown, or has a record of another time. */
static inline bool kith_forget_event_member(const struct kith_node *node,
					    const struct kith_forget_event *f,
					    struct kith_member *m)
{
	return kith_node_member(node, &f->mid, m) == 0 && m->epoch == f->epoch && m->seq <= f->seq;
}

/* Returns whether a sender with this issuer may make other hosts forget the member. A ticket's host
 * may not do so to an admitted member, because that would hide a failure and free a name. */
static inline bool kith_forget_event_allowed(const struct kith_node *node, const uint8_t issuer[16],
					     const struct kith_member *m)
{
	return !kith_signer_is_ticket(node, issuer) || kith_signer_is_ticket(node, m->issuer);
}

/* Returns whether the member has failed or left. */
static inline bool kith_can_forget(const struct kith_member *m)
{
	return !m->self && (m->status == KITH_STATUS_FAILED || m->status == KITH_STATUS_LEFT);
}

#endif
