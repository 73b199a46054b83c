/* SPDX-License-Identifier: ISC */
/*
 * registry/warm_up.h: raises the weight of an instance that has just entered the answers.
 *
 *	kith_offers_tell() -> kith_warm_up_follow() -> offer->warmth -> published.c lowers the weight
 *
 * The time is in the meta pair kith-warm-up, and has ten equal steps: 1 %, 10 %, 20 % and so on.
 *
 * A reboot begins the warm-up again, but a repeated registration or a restart of kithd does not. A
 * successor on the same port keeps the holder's share, unless the holder was stopping or drained.
 * An instance that dns.prefer or a failover list selects alone gets all calls, even if cold.
 * kith undrain --wait waits for the end, within --for. An embedded member has no warm-up.
 */
#ifndef KITH_QUERY_WARM_UP_H
#define KITH_QUERY_WARM_UP_H

#include "registry/published.h"

/* Updates offer->warmth from the record that is about to be published. Returns true if that record
 * must be composed again. */
bool kith_warm_up_follow(struct kith_offers *o, kith_us now, struct kith_definition *offer,
			 const struct kith_published *p);
/* Publishes the steps that are due. While other records wait, the services take turns and skip steps. */
void kith_warm_up_tick(struct kith_offers *o, kith_us now);
/* Adds the start of the warm-up to the open entry of a service, for a restart within this boot. */
void kith_warm_up_write(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w);
/* Continues the warm-up of that entry. Returns true if the service, which may be NULL, must be published
 * again. */
bool kith_warm_up_restore(const struct kith_offers *o, kith_us now, struct kith_definition *offer,
			  struct kith_value entry);

#endif
