/* SPDX-License-Identifier: ISC */
/*
 * api/state/drift.h: notices changes in the result of a filter that no event announces.
 *
 * A round-trip time, a version or a shown state can change without an event. Whoever waits for a
 * filter that reads such a field has to look again every KITH_DRIFT_RECHECK_MS:
 *
 * - A feed scans that often (feed.h).
 * - A long poll asks kith_drift_index().
 * - The command gets the period in the list, as "recheck_ms".
 */
#ifndef KITH_QUERY_DRIFT_H
#define KITH_QUERY_DRIFT_H

#include "api/state/state.h"
#include "codec/expr.h"

enum { KITH_DRIFT_RECHECK_MS = 500 };

/* The filter may be NULL. */
bool kith_drifts(const struct kith_expr *filter);
/* Returns the next time to look. All waiters share it, and so share one turn of the loop. */
kith_us kith_drift_recheck_at(kith_us now);
/* Returns the index at which the matches of a filter were last seen to change, or 0. The filter is one
 * of members or of services; `name` is a glob of services, or empty. */
uint64_t kith_drift_index(struct kith_app *s, struct kith_bytes name,
			  const struct kith_expr *filter, struct kith_bytes filter_text);
/* Adds "recheck_ms" to a list, if its filter drifts. */
void kith_drift_write(struct kith_writer *w, const struct kith_expr *filter);

#endif
