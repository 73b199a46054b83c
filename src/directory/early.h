/* SPDX-License-Identifier: ISC */
/*
 * directory/early.h: decides whether a host that is not ready may answer a lookup.
 *
 * In a quiet cluster, such an early answer equals the answer at readiness. The caller must still
 * withhold an empty one, because proxies and caches act on a denial.
 */
#ifndef KITH_DIRECTORY_EARLY_H
#define KITH_DIRECTORY_EARLY_H

#include "directory/directory.h"

/* Checks the records behind a name, and updates the directory. Only KITH_EXPEDITED_ALL allows an
 * answer. After KITH_EXPEDITED_SOME, a call in the next turn continues the checks. */
enum kith_expedited kith_early_prepare(struct kith_directory *d, enum kith_name_kind kind,
				       struct kith_bytes name, kith_us now);

#endif
