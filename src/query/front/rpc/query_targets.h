/* SPDX-License-Identifier: ISC */
/* query/front/rpc/query_targets.h: selects the members that a query asks. */
#ifndef KITH_QUERY_QUERY_TARGETS_H
#define KITH_QUERY_QUERY_TARGETS_H

#include "query/front/rpc/members.h"

/* Lists the live members that pass the request's filters; finish the list after use. Otherwise
 * refuses the request and returns false. */
bool kith_query_targets(struct kith_request *r, struct kith_member_list *list);

#endif
