/* SPDX-License-Identifier: ISC */
/* query/front/rpc/query_report.h: a client's running query, and the three forms of its results. */
#ifndef KITH_QUERY_QUERY_REPORT_H
#define KITH_QUERY_QUERY_REPORT_H

#include "query/front/rpc/table.h"
#include <kith/broadcast.h>

struct kith_query_target {
	struct kith_mid mid;
	char name[KITH_NAME_MAX + 1];
	bool has_acked, has_answered;
	uint8_t key_count; /* list-keys */
	uint8_t keys[KITH_CLUSTER_KEYS_MAX][KITH_KEY_ID_LEN];
};

struct kith_running_query {
	struct kith_running_query *next;
	const struct kith_query_report *report;
	struct kith_rpc_conn *c; /* NULL after the client has gone; the query goes on */
	uint64_t seq;
	uint32_t token, timeout_ms;
	bool wants_acks, is_over;
	kith_us began, resume_at; /* resume_at 0: not paused */
	uint32_t count;
	struct kith_query_target asked[]; /* by name */
};

struct kith_query_report {
	void (*begin)(struct kith_request *r, const struct kith_running_query *q);
	void (*result)(struct kith_running_query *q, const struct kith_query_result *result);
	void (*end)(struct kith_running_query *q);
	kith_us end_delay;
};

extern const struct kith_query_report kith_report_serf, kith_report_native, kith_report_keys;

#endif
