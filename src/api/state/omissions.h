/* SPDX-License-Identifier: ISC */
/*
 * api/state/omissions.h: explains why answers omit or demote an address, and what overrules
 * that.
 *
 * Each function adds entries of {"node", "message", "hint"} to an open array. They are no problems
 * of the status, because a server on 0.0.0.0 is enough to cause one.
 */
#ifndef KITH_QUERY_OMISSIONS_H
#define KITH_QUERY_OMISSIONS_H

#include "codec/out.h"
#include "directory/directory.h"

void kith_omissions_of_offer(struct kith_writer *w, const struct kith_directory *d,
			     const struct kith_offer *o);
/* Explains the member's name in the DNS. */
void kith_omissions_of_member(struct kith_writer *w, struct kith_directory *d,
			      const struct kith_member *m, kith_us now);
/* Explains the choice of directory/regions.h. `own_addrs` are those of an instance, or empty. */
void kith_omissions_of_region(struct kith_writer *w, const struct kith_directory *d,
			      const struct kith_member *m, struct kith_bytes own_addrs,
			      uint8_t family);
/* Explains this host's own decisions: the first of each kind, with a count of the others. */
void kith_omissions_of_host(struct kith_writer *w, struct kith_directory *d, kith_us now);

#endif
