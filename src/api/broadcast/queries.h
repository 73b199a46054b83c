/* SPDX-License-Identifier: ISC */
/* api/broadcast/queries.h: starts the queries of clients and collects their results. */
#ifndef KITH_QUERY_QUERIES_H
#define KITH_QUERY_QUERIES_H

#include "api/broadcast/sending.h"
#include "api/state/members.h"

enum { KITH_QUERY_LABEL_MAX = KITH_NAME_MAX + 10 };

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
	struct kith_conn *c; /* NULL after the client has gone; the query goes on */
	uint64_t seq;
	uint32_t token, timeout_ms;
	bool wants_acks, is_over;
	kith_us began, resume_at; /* resume_at 0: not paused */
	uint32_t count;
	struct kith_query_target asked[] __attribute__((counted_by(count))); /* by name */
};

/* One form of the results. */
struct kith_query_report {
	void (*begin)(struct kith_request *r, struct kith_running_query *q);
	void (*result)(struct kith_running_query *q, const struct kith_query_result *result);
	void (*end)(struct kith_running_query *q);
	kith_us end_delay;
};

/* Sets the timeout and the relays. Otherwise refuses and returns false. */
bool kith_query_limit(struct kith_request *r, struct kith_query *query, int64_t timeout_ms,
		      uint64_t relays);
/* Asks the listed members. */
void kith_query_start(struct kith_request *r, const struct kith_query *query,
		      const struct kith_member_list *list, const struct kith_query_report *report);
/* Returns the member's name, or NAME/ID if the query asks several of that name. */
const char *kith_query_label(const struct kith_running_query *q, uint32_t i,
			     char out[KITH_QUERY_LABEL_MAX]);
void kith_native_query(struct kith_request *r); /* query_report.c */
/* Call before the connection is freed. */
void kith_queries_detach(const struct kith_conn *c);
void kith_queries_tick(struct kith_broadcaster *s);
kith_us kith_queries_deadline(const struct kith_broadcaster *s);
void kith_queries_fini(struct kith_broadcaster *s);

#endif
