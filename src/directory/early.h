/* SPDX-License-Identifier: ISC */
/*
 * directory/early.h: decides whether a host that is not ready may answer a lookup.
 *
 * In a quiet cluster, such an early answer equals the answer at readiness. The caller must still
 * withhold an empty one, because proxies and caches act on a denial.
 *
 * A host of a partial mesh is also not ready while it greets the members, which takes over a second
 * if any is unreachable. That is too long for libnss_kith. So after a short grace, an answer names
 * the instances whose hosts have replied by then.
 *
 * A host that finds no ready member may wait without end, but it knows its own name and instances.
 */
#ifndef KITH_DIRECTORY_EARLY_H
#define KITH_DIRECTORY_EARLY_H

#include "directory/directory.h"

/* Checks the records behind a name, and updates the directory. Only KITH_EXPEDITED_ALL allows an
 * answer. After KITH_EXPEDITED_SOME, a call in the next turn continues the checks. */
enum kith_expedited kith_early_prepare(struct kith_directory *d, enum kith_name_kind kind,
				       struct kith_bytes name, kith_us now);
/* Call this when the cause of unreadiness has changed. */
void kith_early_on_unready(struct kith_directory *d, kith_us now);
/* Returns whether the view is complete, and only the greetings keep the host from being ready. */
bool kith_early_is_greeting(const struct kith_directory *d);
/* Returns whether the host has waited in vain for a ready member; see kith_node_may_name_own(). */
bool kith_early_is_alone(const struct kith_directory *d);
/* Returns whether it has, and the name is the host's own or that of one of its usable instances. */
bool kith_early_is_own(struct kith_directory *d, enum kith_name_kind kind, struct kith_bytes name);
/* Returns whether a lookup without an answer should wait for greetings, instead of failing. */
bool kith_early_holds(const struct kith_directory *d, kith_us now);
/* Returns whether even an answer with instances should wait. An empty name means any service. */
bool kith_early_is_in_grace(const struct kith_directory *d, struct kith_bytes service, kith_us now);

/* A waiting lookup runs again after this time. */
#define KITH_EARLY_RETRY_US (20 * KITH_MS)

#endif
