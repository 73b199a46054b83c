/* SPDX-License-Identifier: ISC */
/* Parses a connection's requests, checks rights and arguments, and runs the handlers. */
#ifndef KITH_QUERY_DISPATCH_H
#define KITH_QUERY_DISPATCH_H

#include "query/front/rpc/conn.h"

/* Runs the complete requests in the input, until one has to wait. */
void kith_conn_work(struct kith_rpc_conn *c, struct kith_rpc_time t);
/* Continues a change at its kith_retry_deadline(). */
void kith_conn_resume(struct kith_rpc_conn *c, struct kith_rpc_time t);
/* Runs the single call of a KITH_RPC_ONCE connection. Borrows `args` (msgpack) until it returns. */
void kith_conn_call(struct kith_rpc_conn *c, struct kith_rpc_time t, const struct kith_call *call,
		    struct kith_bytes args);

#endif
