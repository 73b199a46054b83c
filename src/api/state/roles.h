/* SPDX-License-Identifier: ISC */
/* api/state/roles.h: describes the claims to a role for the history, the log and the status. */
#ifndef KITH_QUERY_STATE_ROLES_H
#define KITH_QUERY_STATE_ROLES_H

#include "api/state/problems.h"

/* Records and logs that the instance has taken a role over, lost it to a successor, or regained it. */
void kith_roles_report(struct kith_app *s, const struct kith_offer *o);
/* Reports the stale holders that still run, and the declared roles that have two holders. */
void kith_problems_of_roles(struct kith_condition *s);

#endif
