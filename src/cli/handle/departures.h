/* SPDX-License-Identifier: ISC */
/*
 * cli/handle/departures.h: the leaves and failures that a handler has finished.
 *
 * kithd stores no member events. Instead it lists all departed members to a handler that connects,
 * and the handler runs for those that it has not seen. After a crash, kithd may also repeat a leave,
 * or list that member as alive for a moment; the handler skips both.
 *
 * The file has the format of cursors.h. A slot holds the member, its epoch, and in place of a seq
 * three times the seq of its record, plus 0 for a join, 1 for a failure or 2 for a leave.
 */
#ifndef KITH_CLI_HANDLE_DEPARTURES_H
#define KITH_CLI_HANDLE_DEPARTURES_H

#include "cli/handle/cursors.h"
#include "client/reply.h"

/* Sets skipped[i] for each member of the event that is no news, and returns whether any is left.
 * The array has an item for each of the event's "versions". `is_recap` marks an event of "departed". */
bool kith_departures_sift(const struct kith_cursors *c, struct kith_reply *event, bool is_recap,
			  bool *skipped);
/* Notes that the handler has finished the event. Returns 0, or errno if that is only in memory. */
int kith_departures_store(struct kith_cursors *c, struct kith_reply *event, bool is_recap);

#endif
