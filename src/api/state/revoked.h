/* SPDX-License-Identifier: ISC */
/*
 * api/state/revoked.h: revoked members, for kith.why.
 *
 * The node drops a revoked member at once, so this remembers its name and the cause. After a
 * restart only the node's revocations remain, which hold ids and no names.
 */
#ifndef KITH_QUERY_REVOKED_H
#define KITH_QUERY_REVOKED_H

#include "api/state/state.h"

/* The oldest entry is dropped beyond this number: 120 KiB in all. */
enum { KITH_REVOKED_KEPT = 1024 };

enum kith_revoked_cause {
	KITH_REVOKED_MEMBER,
	KITH_REVOKED_TICKET,
	KITH_REVOKED_AUTHORITY,
	KITH_REVOKED_SCOPE
};

struct kith_revoked_member {
	struct kith_mid mid;
	struct kith_mid authority; /* KITH_REVOKED_MEMBER: the revoker; otherwise the issuer */
	kith_us since;		   /* KITH_NEVER: unknown */
	enum kith_revoked_cause cause;
	char name[KITH_NAME_MAX + 1]; /* "": unknown */
};

/* Remembers a member that was revoked, and forgets one that has been admitted again. */
void kith_revoked_event(struct kith_app *s, const struct kith_event *e);
/* Returns how many revoked members have this name or id, and one of them. */
uint32_t kith_revoked_find(const struct kith_app *s, struct kith_bytes text,
			   struct kith_revoked_member *found);

#endif
