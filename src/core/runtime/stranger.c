/* SPDX-License-Identifier: ISC */
#include "core/runtime/stranger.h"

#include "base/time.h"
#include "core/runtime/state.h"
#include <string.h>

void kith_stranger_report(struct kith_node *n, struct kith_event *e)
{
	e->kind = KITH_EVENT_DROPPED;
	if (n->now < n->strangers.next[e->dropped])
		return;
	n->strangers.next[e->dropped] = kith_us_add(n->now, KITH_STRANGER_GAP);
	e->addr.port = 0; /* of a TCP connection it is any */
	kith_out_event(n, e);
}

void kith_stranger_tell(struct kith_node *n, enum kith_dropped why, const struct kith_addr *from)
{
	struct kith_event e = {.dropped = why};

	if (from == NULL)
		return;
	e.addr = *from;
	kith_stranger_report(n, &e);
}

bool kith_stranger_is_overdue(struct kith_node *n, const uint8_t issuer[16])
{
	struct kith_strangers *s = &n->strangers;

	if (s->issuer_overdue != 0 && memcmp(s->issuer, issuer, sizeof(s->issuer)) == 0)
		return n->now >= s->issuer_overdue;
	if (s->issuer_overdue == 0 || n->now >= kith_us_add(s->issuer_overdue, KITH_STRANGER_GAP)) {
		memcpy(s->issuer, issuer, sizeof(s->issuer));
		s->issuer_overdue = kith_us_add(n->now, KITH_DELEGATION_WAIT);
	}
	return false;
}
