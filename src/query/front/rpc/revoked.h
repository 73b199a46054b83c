/* SPDX-License-Identifier: ISC */
/*
 * query/front/rpc/revoked.h: answers kith.why for revoked members.
 *
 * The node drops a revoked member at once, so the server remembers its name and the cause. After a
 * restart only the node's revocations remain, which hold ids and no names.
 */
#ifndef KITH_QUERY_REVOKED_H
#define KITH_QUERY_REVOKED_H

#include "query/front/rpc/table.h"

/* The oldest entry is dropped beyond this number: 120 KiB in all. */
enum { KITH_REVOKED_KEPT = 1024 };

/* Remembers a member that was revoked, and forgets one that has been admitted again. */
void kith_revoked_event(struct kith_rpc *s, const struct kith_event *e);
void kith_revoked_fini(struct kith_rpc *s);
/* Answers kith.why unless a listed member or no revocation matches; returns false then. */
KITH_MUST_USE bool kith_revoked_why(struct kith_request *r);

#endif
