/* SPDX-License-Identifier: ISC */
/* client/answer.h: one service or member of kithd's answers, as a struct of <kith/client.h>. */
#ifndef KITH_CLIENT_ANSWER_H
#define KITH_CLIENT_ANSWER_H

#include "base/breaker.h"
#include "client/reply.h"

#include <kith/client.h>
#include <stdatomic.h>

enum kith_row_kind {
	KITH_ROW_MEMBER,
	KITH_ROW_SERVICE,
	KITH_ROW_SILENT, /* an instance that is out of the answer, but keeps its keys */
	KITH_ROW_RTT,    /* only the rtt_us of the host whose id is the key */
	KITH_ROW_REMOVAL /* only a key */
};

/* It never changes once it is in a copy (client/copy.h). */
struct kith_row {
	atomic_uint refs;
	enum kith_row_kind kind;
	const char *key;
	union {
		struct kith_client_service service;
		struct kith_client_member member;
	};
	struct kith_mid owner; /* of a service; see kith_client_owner() */
	struct kith_breaker_run run;
	uint64_t hash;    /* of a service, for picks */
	uint64_t digest;  /* of all that a program can see, but the round-trip time */
	uint32_t arrival; /* its place among the changes */
	uint8_t weight_percent; /* of a service with a warm-up or a share; else 0 */
	uint8_t rank;           /* see struct kith_client_detail */
	char reason[16];
	uint32_t reason_digest;
	bool is_candidate, is_stale, has_no_memory;
	bool is_doubted; /* it is out of the answer for more than the lack of a path */
	struct kith_answer_block *blocks; /* owned: texts and lists */
	struct kith_row *original;        /* NULL, or a reference to the row that owns those */
};

/* Returns a row with one reference, or NULL without memory. It borrows nothing. */
struct kith_row *kith_row_new(enum kith_row_kind kind, struct kith_bytes key, struct kith_value from);
/* The same for a service's row with another round-trip time. */
struct kith_row *kith_row_with_rtt(struct kith_row *t, int32_t rtt_us);
/* The row may be NULL. */
void kith_row_unref(struct kith_row *t);
/* Returns true if the instance has the mark of base/external.h. */
bool kith_client_is_external(const struct kith_client_service *s);
/* Returns the instance's host, or the stand-in for an external service; zeros for an invalid node_id. */
struct kith_mid kith_client_owner(const struct kith_client_service *s);

#endif
