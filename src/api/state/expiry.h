/* SPDX-License-Identifier: ISC */
/*
 * api/state/expiry.h: the next expiries in the cluster, overdue renewals, and expired members.
 *
 * The node drops a member an hour after its certificate expires. Members are noted here during that
 * hour, so that their names outlive the node's entry.
 */
#ifndef KITH_QUERY_STATE_EXPIRY_H
#define KITH_QUERY_STATE_EXPIRY_H

#include "api/state/state.h"
#include "base/lifetime.h"

/* Peers accept a certificate for an hour after its expiry, less a minute for their clocks. */
enum { KITH_EXPIRY_REFUSED_S = 3600 - 60, KITH_EXPIRED_KEPT = 1024 };

enum kith_expiry_kind {
	KITH_EXPIRY_CERTIFICATE,
	KITH_EXPIRY_TICKET,
	KITH_EXPIRY_DELEGATION,
	KITH_EXPIRY_KINDS
};

struct kith_expiry {
	uint32_t unix_s;	      /* 0: nothing of this kind */
	char name[KITH_NAME_MAX + 1]; /* a member's name, or an authority's id */
};

struct kith_expiries {
	struct kith_expiry next[KITH_EXPIRY_KINDS];
	/* The next of those with less than two weeks and a quarter of their lifetime left. */
	struct kith_expiry near[KITH_EXPIRY_KINDS];
	uint32_t overdue; /* live members */
	struct kith_expiry first_overdue;
	bool is_renewal_late; /* one of them is in its last quarter, and not merely unconfirmed */
	uint32_t uncovered;   /* members that no renewer will renew */
	struct kith_expiry first_uncovered;
	uint32_t dropped; /* running members that expired in the last hour */
};

struct kith_expired_member {
	struct kith_mid mid;
	char name[KITH_NAME_MAX + 1];
	uint32_t not_after;
	bool was_running; /* while peers still accepted it */
	kith_us dropped;  /* KITH_NEVER: still listed */
};

const char *kith_expiry_kind_name(enum kith_expiry_kind kind);
/* Also passes each member to `visit`, because a second walk would cost as much again. */
void kith_expiries_read(const struct kith_app *s, struct kith_expiries *x,
			void (*visit)(void *ctx, const struct kith_member *m), void *ctx);
/* Returns whether the certificate has less than these days and a quarter of its lifetime left.
 * If it ends with its signer, as with a ticket, the signer's lifetime counts. */
bool kith_expiry_is_within(const struct kith_node *node, const struct kith_member *m, int64_t now_s,
			   int64_t days);
/* Returns kith_lifetime_is_long() of the member's certificate. */
bool kith_member_is_long_lived(const struct kith_member *m, int64_t now_s);
/* Returns whether peers refuse a certificate with this expiry. */
bool kith_expiry_is_refused(const struct kith_app *s, uint32_t not_after);
void kith_expiry_tick(struct kith_app *s);
/* Takes each member event, before the history does. */
void kith_expiry_event(struct kith_app *s, const struct kith_event *e);
/* Return a member that was dropped in the last day, or NULL. */
const struct kith_expired_member *kith_expired_by_id(const struct kith_app *s,
						     const struct kith_mid *mid);
const struct kith_expired_member *kith_expired_by_name(const struct kith_app *s,
						       struct kith_bytes text);

#endif
