/* SPDX-License-Identifier: ISC */
/*
 * core/ingest/renew.h: a member's newer certificate that its authority signed elsewhere (4-security.md
 * §5.3).
 *
 * A host hands it to any node -> that one believes it, and introduces the member to itself with it ->
 * the member goes on with it: a new session and record -> its own host is told, and writes it down.
 * Who holds one that ends soon asks the member with each new record whether it has a newer one; others
 * hear of it in time. A datagram may be lost: handing it over again sends it again.
 */
#ifndef KITH_CORE_RENEW_H
#define KITH_CORE_RENEW_H

#include "core/ingest/entry.h"

/* From the host. 0, also when it is known; KITH_ENOTFOUND: nobody here has that identity;
 * KITH_ESTATE: the member has a newer one, or we have not started; KITH_EFULL: it and the member's
 * record do not fit into one packet; and as kith_trust_judge(). */
KITH_MUST_USE int kith_renew(struct kith_node *n, struct kith_bytes certificate);
/* A new record of p came without a certificate. */
void kith_renew_ask(struct kith_node *n, struct kith_peer *p);
/* Our own record came with a certificate: taken if it is newer than ours and counts. */
void kith_renew_own(struct kith_node *n, struct kith_entry *e);

#endif
