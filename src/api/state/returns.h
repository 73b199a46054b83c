/* SPDX-License-Identifier: ISC */
/* api/state/returns.h: what a member did while it was away, for kith why and the history. */
#ifndef KITH_QUERY_STATE_RETURNS_H
#define KITH_QUERY_STATE_RETURNS_H

#include <kith/kith.h>

struct kith_return {
	const char *cause, *message;
};

/* `starts` counts the member's starts since it went away, and `boot` describes the last of them. */
const struct kith_return *kith_return_of(uint32_t starts, enum kith_boot boot);
/* Returns NULL unless the member is alive, and the evidence shows that it was away. */
const struct kith_return *kith_member_return(const struct kith_node *node,
					     const struct kith_member *m);

#endif
