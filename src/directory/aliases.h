/* SPDX-License-Identifier: ISC */
/*
 * directory/aliases.h: finds the instances of a service by their id, host or address.
 *
 * A service is indexed by its first search, so only the services that get reports take memory.
 * From then on, the index follows each change.
 */
#ifndef KITH_DIRECTORY_ALIASES_H
#define KITH_DIRECTORY_ALIASES_H

#include "directory/directory.h"

typedef void kith_alias_visit_f(void *ctx, const struct kith_offer *o);

/* Visits each instance whose id, member name, member id or address is `text`, with or without a
 * port. It may visit other instances of the range too, and any of them twice. */
void kith_aliases_search(struct kith_directory *d, struct kith_offer_range range,
			 struct kith_bytes text, kith_alias_visit_f *visit, void *ctx);
/* Returns family 0 if the text is no IP address, and port 0 if it has no port. */
struct kith_addr kith_alias_addr(struct kith_bytes text);
/* For the directory: a listed offer has changed or is about to go. */
void kith_aliases_forget(struct kith_directory *d, struct kith_listed_offer *e);
/* For the directory: adds the forgotten offer again if its service is indexed. */
void kith_aliases_follow(struct kith_directory *d, struct kith_listed_offer *e);

#endif
