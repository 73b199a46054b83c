/* SPDX-License-Identifier: ISC */
/*
 * core/members/trace.h: trace lines and dropped-packet reports that name a member.
 */
#ifndef KITH_CORE_TRACE_H
#define KITH_CORE_TRACE_H

#include <kith/kith.h>

struct kith_peer;

/* Emits the line "what who: detail" if tracing is on. `who` and `detail` may be NULL. */
void kith_trace(struct kith_node *n, const char *what, const struct kith_peer *who,
		const char *detail);
/* Reports a dropped packet of member p. Does nothing if p is NULL. */
void kith_trace_dropped(struct kith_node *n, enum kith_dropped why, const struct kith_peer *p);

#endif
