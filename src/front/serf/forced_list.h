/* SPDX-License-Identifier: ISC */
/* front/serf/forced_list.h: forgotten members that Serf's clients see as left, oldest first. */
#ifndef KITH_QUERY_FORCED_LIST_H
#define KITH_QUERY_FORCED_LIST_H

#include "front/serf/serf.h"

/* Appends a copy; without memory it does nothing. */
void kith_forced_add(struct kith_serf *s, const struct kith_member *m);
bool kith_forced_find(const struct kith_serf *s, const struct kith_mid *mid, uint32_t *i);
const struct kith_member *kith_forced_at(const struct kith_serf *s, uint32_t i);
void kith_forced_remove(struct kith_serf *s, uint32_t i);
/* Walks those of the last 24 hours. Start with *cursor = 0; NULL at the end. */
const struct kith_member *kith_forced_next(const struct kith_serf *s, uint32_t *cursor);

#endif
