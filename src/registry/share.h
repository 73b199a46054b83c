/* SPDX-License-Identifier: ISC */
/*
 * registry/share.h: keeps the weight of a local instance that has a share, such as 5%.
 *
 *	the directory -> share_rules.h -> offer->share -> published.c replaces the weight
 *
 * The owner publishes an ordinary weight, so readers of any release obey the share. An embedded
 * member has no share.
 */
#ifndef KITH_QUERY_SHARE_H
#define KITH_QUERY_SHARE_H

#include "base/text.h"
#include "registry/offers.h"

struct kith_directory;

enum { KITH_SHARE_DOUBT_BYTES = KITH_SERVICE_NAME_MAX + 192 };

/* Puts the argument "share", which may be nil, into the meta. Returns NULL, or what is wrong with
 * the share that the definition then has. */
const char *kith_share_define(struct kith_definition *d, struct kith_value argument);
/* Returns the share in effect, or 0. An override of the weight or the share replaces the definition's. */
uint8_t kith_share_percent(const struct kith_offers *o, const struct kith_definition *offer);
/* Updates offer->share before its record is composed. */
void kith_share_follow(const struct kith_offers *o, struct kith_definition *offer);
/* Sets the directory, which is borrowed, and publishes the weights that it has moved. */
void kith_shares_tick(struct kith_offers *o, kith_us now, const struct kith_directory *d);
/* Explains why the instance does not get its share from all clients. Returns false if it does. */
bool kith_share_describe_doubt(const struct kith_offers *o, const struct kith_definition *offer,
			       char out[KITH_SHARE_DOUBT_BYTES]);

#endif
