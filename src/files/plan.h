/* SPDX-License-Identifier: ISC */
/*
 * files/plan.h: decides what an offered ticket or identity file does to a host. It does no I/O and
 * no cryptography. OUTDATED FILES in kith-delegation(7) states the main rules. In addition:
 * - A host that a pool renews keeps its certificate beside a ticket of that pool.
 * - A damaged or expired file replaces nothing, even if it is forced.
 * - Only `kith join` moves a member that is no copy to another cluster.
 */
#ifndef KITH_FILES_PLAN_H
#define KITH_FILES_PLAN_H

#include "files/credentials.h"

/* The membership that a file gives. Absent parts are zero. */
struct kith_membership {
	const struct kith_idfile *file;
	struct kith_certificate cert;
	struct kith_vouching signer, pool;
	uint64_t issued_ms, pool_issued_ms;
	int64_t until_s;
};

struct kith_plan_input {
	struct kith_membership installed, offered; /* installed.file is NULL on a new host */
	const struct kith_former_keys *former;
	int64_t now_s;
	const char *name; /* the requested one, or NULL */
	bool is_forced, is_running;
	bool is_unattended; /* every start offers the file, so no operator has just chosen it */
	/* An embedded member that opens may change its name to fit a later ticket. */
	bool may_rename;
	bool is_revoked, is_copy, is_damaged;
};

enum kith_plan_verdict {
	/* The host gets a certificate. */
	KITH_PLAN_INSTALL,
	KITH_PLAN_NEW_IDENTITY,
	/* The host keeps its certificate, but may get keys and seeds. */
	KITH_PLAN_SAME,
	KITH_PLAN_POOLED,
	KITH_PLAN_EARLIER,
	/* The file is refused, and changes nothing. */
	KITH_PLAN_SHORTER,
	KITH_PLAN_EXPIRED,
	KITH_PLAN_FOREIGN,
	KITH_PLAN_ADMITTED, /* the host is a member, and one of the two files is no ticket */
	KITH_PLAN_NEEDS_RESTART,
	/* host/enrol.c adds these refusals when it signs and verifies. */
	KITH_PLAN_BAD_NAME,
	KITH_PLAN_NO_IDENTITY,
	KITH_PLAN_REVOKED,
	KITH_PLAN_DAMAGED,
};

struct kith_plan {
	enum kith_plan_verdict verdict;
	const char *name; /* for a ticket's certificate; NULL: choose one */
	bool leaves_cluster, skips_key;
	struct kith_idfile
		file; /* the offered or the installed file, with the resulting keys and seeds */
};

void kith_plan_make(struct kith_plan *p, const struct kith_plan_input *in);
/* Returns whether the name is valid and matches a pattern of the ticket's delegation. */
bool kith_ticket_allows(const char *name, const struct kith_vouching *v);

static inline bool kith_plan_certifies(const struct kith_plan *p)
{
	return p->verdict <= KITH_PLAN_NEW_IDENTITY;
}

static inline bool kith_plan_refuses(const struct kith_plan *p)
{
	return p->verdict >= KITH_PLAN_SHORTER;
}

#endif
