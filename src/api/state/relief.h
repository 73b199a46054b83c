/* SPDX-License-Identifier: ISC */
/*
 * api/state/relief.h: forgets a ticket's failed host once younger hosts offer its services.
 *
 * The core forgets a ticket's host ten minutes after its failure, but only in the host's first day.
 * An older host stays listed as a fault, because it may be a server that nothing replaces. If an
 * autoscaler does replace it, kithd forgets it about as early as a young one. To forget it, and not
 * merely excuse it, keeps the fault from returning when the replacement goes too.
 */
#ifndef KITH_QUERY_STATE_RELIEF_H
#define KITH_QUERY_STATE_RELIEF_H

#include "api/state/state.h"

/* Reads the directory, which the caller keeps current. It needs no deadline: the node has a timer
 * for every minute while it lists another member. */
void kith_relief_tick(struct kith_app *s);

#endif
