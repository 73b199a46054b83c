/* SPDX-License-Identifier: ISC */
/*
 * core/ingest/renew.h: delivers a newer certificate to its owner, and from there to all members.
 *
 * Any node takes one from its host and sends it to the owner. The owner adopts it with a new session
 * and record. Once its host has stored it, the owner's records carry its serial, and each ack from
 * the owner repairs a difference in either direction. See Renewal in kith-protocol(7).
 *
 * A newer certificate refutes no suspicion. The tree and fetches carry a new or renewed certificate
 * with the record, but flooding does not. A node therefore asks the sender of a record for a newer
 * certificate if the stored one has expired, or does not permit that record.
 */
#ifndef KITH_CORE_RENEW_H
#define KITH_CORE_RENEW_H

#include "core/ingest/entry.h"

/* From the host. 0, also when it is known; KITH_ENOTFOUND: nobody here has that identity;
 * KITH_ESTATE: the member has a newer one, or we have not started; KITH_EFULL: it and the member's
 * record do not fit into one packet; KITH_ESCOPE: its issuer may not replace the member's certificate
 * (core/trust/replace.h); and as kith_trust_judge(). */
[[nodiscard]] int kith_renew(struct kith_node *n, struct kith_bytes certificate);
/* The host has stored the node's current certificate. */
void kith_renew_stored(struct kith_node *n);
/* Returns whether p has yet to confirm the certificate that this node holds for it. */
bool kith_renew_is_pending(const struct kith_peer *p);
/* A new record of p came without a certificate. */
void kith_renew_ask(struct kith_node *n, struct kith_peer *p);
/* p has answered a ping: sends it a pending certificate, or requests its newer one. */
void kith_renew_repair(struct kith_node *n, struct kith_peer *p);
/* A member record was processed. Notes which certificate came with it, if its owner sent it. */
void kith_renew_note_shown(const struct kith_entry *e);
/* Our own record came with a certificate: taken if it is newer than ours and counts. */
void kith_renew_own(struct kith_node *n, struct kith_entry *e);

#endif
