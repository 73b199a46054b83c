/* SPDX-License-Identifier: ISC */
/* Parses a connection's requests, checks their arguments, and frames the replies. */
#ifndef KITH_QUERY_RPC_DISPATCH_H
#define KITH_QUERY_RPC_DISPATCH_H

#include "api/request/conn.h"
#include "front/rpc/rpc.h"

struct kith_rpc_conn {
	struct kith_conn conn;
	void *user; /* the host's */
	struct kith_buf in;
	size_t in_head;		/* the present value begins here */
	struct kith_tree *tree; /* owned */
	bool is_in_body;	/* the present value is the body of conn.request */
	bool has_handshake, has_key, has_eof;
	bool is_anonymous; /* any local user may be the client, so only Serf's calls may change
			      things */
};

/* Looks in all tables. Returns NULL for an unknown name. */
const struct kith_call *kith_rpc_call(struct kith_bytes name);
/* Expects the next header or body. */
void kith_rpc_expect(struct kith_rpc_conn *c, bool is_body);
/* Runs the requests of a stalled connection, if it can take them now. */
void kith_rpc_resume(struct kith_rpc_conn *c, struct kith_rpc_time t);

#endif
