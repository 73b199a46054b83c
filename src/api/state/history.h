/* SPDX-License-Identifier: ISC */
/* Makes the entries of the history. The daemon has the files, and api/calls/history.c reads them.
 * A quarter of their space is closed to churn, so that deployments cannot displace a member's
 * failure. A crash can lose the last second, and a power failure whatever the kernel had not
 * written. The history omits heartbeats, reports to breakers, events, queries, and requests that
 * are malformed or lack access. The event `gap` counts the entries that a full disk lost. */
#ifndef KITH_QUERY_HISTORY_H
#define KITH_QUERY_HISTORY_H

#include "api/state/host.h"
#include "codec/history_line.h"

struct kith_app;
struct kith_offer;

/* Records an entry with the current time; never blocks. A NULL node means this host. */
void kith_history_add(struct kith_app *s, struct kith_history_entry e);
void kith_history_event(struct kith_app *s, const struct kith_event *e);
/* Records why the answers now hold or omit an instance of the directory. */
void kith_history_decision(struct kith_app *s, const struct kith_offer *o);
/* `line` is the last entry of an instance. Records the present state if it differs. */
void kith_history_compare(struct kith_app *s, struct kith_bytes line);

#endif
