/* SPDX-License-Identifier: ISC */
/* Runs the calls that the table marks as changes: applies the idempotency key and records the
 * caller. */
#ifndef KITH_QUERY_CHANGE_H
#define KITH_QUERY_CHANGE_H

#include "query/front/rpc/table.h"

/* The handler of kith.idempotency. */
void kith_change_set_key(struct kith_request *r);
/* If the request has to wait for its key, pass it again at kith_retry_deadline(). */
void kith_change_run(struct kith_request *r);

#endif
