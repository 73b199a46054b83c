/* SPDX-License-Identifier: ISC */
/* query/front/rpc/queries.h: starts the queries of clients and collects their results. */
#ifndef KITH_QUERY_QUERIES_H
#define KITH_QUERY_QUERIES_H

#include "query/front/rpc/table.h"

void kith_queries_start(struct kith_request *r); /* query and kith.query */
void kith_serf_list_keys(struct kith_request *r);
/* Call before the connection is freed. */
void kith_queries_detach(const struct kith_rpc_conn *c);
void kith_queries_tick(struct kith_rpc *s);
kith_us kith_queries_deadline(const struct kith_rpc *s);
void kith_queries_fini(struct kith_rpc *s);

#endif
