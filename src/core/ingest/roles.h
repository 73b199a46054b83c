/* SPDX-License-Identifier: ISC */
/*
 * core/ingest/roles.h: withholds the roles of a member that may have lost them meanwhile.
 *
 * The answer that ends a failure can come before the records that changed meanwhile, and a demoted
 * primary would get writes again. Only the owner knows its present record, so the node fetches it
 * from there. A sync with the owner, or an equal view digest, confirms all its services at once.
 * After ten periods the usual repair has run, and the roles count in any case.
 *
 * A stopped member checks nothing, so each role ends after the grace in its record. Once the member
 * is back, those roles wait for its services in the same way, but a record of the stopped process
 * never gets its role again.
 */
#ifndef KITH_CORE_ROLES_H
#define KITH_CORE_ROLES_H

#include "wire/record.h"

struct kith_node;
struct kith_peer;

/* p is about to be neither failed nor unconfirmed any more. */
void kith_roles_on_return(struct kith_node *n, struct kith_peer *p);
/* p has announced a restart, or is about to end one. Call it again for each new service of p. */
void kith_roles_on_restart(struct kith_node *n, struct kith_peer *p);
/* p has completed a sync with this node, or has shown the same view digest. */
void kith_roles_on_agreement(struct kith_node *n, struct kith_peer *p);
/* p has itself sent this record of its service `key`, and the store has seen it. */
void kith_roles_on_record(struct kith_node *n, struct kith_peer *p, const uint8_t *key,
			  const struct kith_record_head *head);

#endif
