/* SPDX-License-Identifier: ISC */
/*
 * core/services/manifest.h: lets a newcomer check one signature for all services of an owner.
 *
 * The last record that an owner signs in a row ends with a manifest: a hash of its other live
 * records. A newcomer that gets exactly those records lists them on that one signature. An owner
 * could hide a bad signature under a good hash, and members would blame whoever forwards it. So
 * such a record is unchecked until a timer or kith_manifest_vet() finds its signature good.
 *
 * A snapshot omits unchecked records, and then cannot make the next start ready. A node therefore
 * checks them all once it has announced a stop.
 */
#ifndef KITH_CORE_MANIFEST_H
#define KITH_CORE_MANIFEST_H

#include "core/services/catalogue.h"

/* Returns the body for this node to sign: a copy with a manifest in `out`, or else `body`. */
struct kith_bytes kith_manifest_append(const struct kith_node *n, struct kith_bytes body,
				       uint8_t out[KITH_PARTS_BODY]);
/* Returns whether the newest manifest in an owner's entries covers these records together with its
 * live entries. They must be that owner's, in the order of their keys. `os` may be NULL. */
bool kith_manifest_covers(const struct kith_service_entries *os, const struct kith_bytes *records,
			  uint32_t count);
/* Returns whether the record may be forwarded, and checks its signature if that is still due. */
bool kith_manifest_vet(struct kith_node *n, const struct kith_peer *owner,
		       const struct kith_service_entry *o);
/* Checks up to that many unchecked records, and removes the bad ones. */
void kith_manifest_check(struct kith_node *n, uint32_t most);

#endif
