/* SPDX-License-Identifier: ISC */
/* Records a client's change in the history. Omits every argument that could hold a secret. */
#ifndef KITH_QUERY_AUDIT_H
#define KITH_QUERY_AUDIT_H

#include "query/codec/history_line.h"
#include "query/front/rpc/table.h"

/* Summarises the request before its handler runs. */
void kith_audit_begin(struct kith_request *r);
/* Records that summary, if there is one. `status` is HTTP's, or 0 if the request got no answer. */
void kith_audit_end(struct kith_rpc_conn *c, unsigned status);
/* Adds the kind, the caller and the outcome to `e`, and records it. */
void kith_audit_record(struct kith_rpc *s, struct kith_history_entry e,
		       const struct kith_rpc_caller *caller, unsigned status);

#endif
