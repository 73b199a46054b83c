/* SPDX-License-Identifier: ISC */
/*
 * base/checked_tags.h: the tags of a service that its checks decide, such as "primary".
 *
 * A pair in the service's meta lists them with commas, whether the service has them now or not.
 * Every member can thus see that no instance has a role.
 */
#ifndef KITH_BASE_CHECKED_TAGS_H
#define KITH_BASE_CHECKED_TAGS_H

#include <kith/types.h>

#define KITH_CHECKED_TAGS_KEY "kith-checked-tags"
/* Its value is the time for which these tags outlast an announced stop of their host's kithd. */
#define KITH_ROLE_GRACE_KEY "kith-role-grace-ms"

/* Walks the value of that pair: *at = 0 to start. Returns false at the end. *tag borrows from the
 * list, and is never empty. */
static inline bool kith_checked_tag_next(struct kith_bytes list, size_t *at, struct kith_bytes *tag)
{
	size_t start;

	while (*at < list.len && list.p[*at] == ',')
		(*at)++;
	start = *at;
	while (*at < list.len && list.p[*at] != ',')
		(*at)++;
	if (*at == start)
		return false;
	*tag = (struct kith_bytes){list.p + start, *at - start};
	return true;
}

#endif
