/* SPDX-License-Identifier: ISC */
/*
 * core/local/own.h: this node's own identity, session, epoch and member record. Nothing is signed under
 * an epoch that has not come back as persisted; each change of what we say of ourselves (start,
 * refutation, tags, leave, restart, daily refresh) is one newer record, at most one a second. The
 * session that it tells of has a room of its own (core/local/rotate.h).
 */
#ifndef KITH_CORE_OWN_H
#define KITH_CORE_OWN_H

#include "core/trust/fact.h"
#include "core/trust/self.h"
#include "wire/record.h"
#include <kith/kith.h>

/* Above this, the 32 bits could run out within a lifetime of restarts. */
#define KITH_EPOCH_MAX UINT32_C(0xffff0000)

struct kith_peer;

enum kith_own_cause {
	KITH_OWN_START,
	KITH_OWN_REFRESH,
	KITH_OWN_TAGS,
	KITH_OWN_ADDRESS,
	KITH_OWN_REFUTE,
	KITH_OWN_FORGOTTEN,
	KITH_OWN_LEAVE,
	KITH_OWN_RESTART
};

[[nodiscard]] int kith_own_init_identity(struct kith_node *n, const struct kith_config *c);
/* Prepares the first record and requests its epoch. The identity and the certificate are set. */
[[nodiscard]] int kith_own_init(struct kith_node *n, const struct kith_config *c);
/* Updates what the next member record states about the local certificate. */
void kith_own_note_certificate(struct kith_node *n);
void kith_own_fini(struct kith_node *n);
/* Asks the host to persist `epoch`; the rest follows in kith_own_persisted(). */
void kith_own_epoch(struct kith_node *n, uint32_t epoch);
/* Enters the stored epoch; the caller signs its first record. Returns false for a stale token. */
[[nodiscard]] bool kith_own_persisted(struct kith_node *n, uint64_t token);
/* Signs and spreads a newer own record. Does nothing before the start or after the leave.
 * While a new epoch is being stored, it signs only a leave or a restart. */
void kith_own_sign(struct kith_node *n, enum kith_own_cause cause);
/* Somebody suspects our present incarnation: answer with a newer one, now or when allowed. */
void kith_own_refute(struct kith_node *n);
/* The same later, unless a newer record answers before. */
void kith_own_refute_at(struct kith_node *n, kith_us at);
/* A joined peer lacks the local record. Signs a newer one if tombstones may cover the present one. */
void kith_own_missed(struct kith_node *n);
/* Drops our suspicion of p, if there is one; if it stays silent it is signed again. */
void kith_own_withdraw(struct kith_node *n, const struct kith_peer *p);
/* Signs a record of a numbered kind (suspicion): a new reference; NULL before the start, while a new
 * epoch is being stored, or without memory. */
struct kith_fact *kith_own_numbered(struct kith_node *n, uint8_t kind, uint32_t life_s,
				    struct kith_bytes body);
/* Signs a record of a service: a new reference; NULL without memory. We have started, and it is not
 * over. */
struct kith_fact *kith_own_service(struct kith_node *n, uint32_t seq, struct kith_bytes body);

#endif
