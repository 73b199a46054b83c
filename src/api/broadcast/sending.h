/* SPDX-License-Identifier: ISC */
/* api/broadcast/sending.h: the steps that user events and queries share. */
#ifndef KITH_QUERY_SENDING_H
#define KITH_QUERY_SENDING_H

#include "api/broadcast/inquiry.h"
#include "api/request/conn.h"
#include "api/request/reply.h"
#include <kith/broadcast.h>

/* The user events and queries of all connections. */
struct kith_broadcaster {
	struct kith_app *app;
	struct kith_conns *conns;
	uint64_t event_index, query_index; /* the last ones taken from the node */
	uint64_t event_ltime, query_ltime;
	uint64_t replay_after; /* event index at the last join with Replay */
	kith_us replay_until;
	struct kith_running_query *queries; /* owned list (queries.c) */
	uint32_t query_count;
	struct kith_awaited *awaited; /* owned list (respond.c) */
	struct kith_inquiry inquiry;
};

/* Returns whether the name is reserved for messages between daemons. */
bool kith_name_is_internal(struct kith_bytes name);
/* Checks the name and the client's right. Otherwise refuses and returns false. */
bool kith_sending_admit(struct kith_request *r, bool is_query, struct kith_bytes name);
/* Refuses the request with an error of kith_node_user_event() or kith_node_query(). */
void kith_sending_refuse(struct kith_request *r, bool is_query, int error);
/* Logs "WHAT 'NAME' from ORIGIN". */
void kith_sending_log(const struct kith_app *s, enum kith_rpc_level level, const char *what,
		      const struct kith_broadcast *b);

#endif
