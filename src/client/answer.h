/* SPDX-License-Identifier: ISC */
/* client/answer.h: one service or member of kithd's answers, as a struct of <kith/client.h>. */
#ifndef KITH_CLIENT_ANSWER_H
#define KITH_CLIENT_ANSWER_H

#include "client/reply.h"

#include <kith/client.h>
#include <stdatomic.h>

enum kith_row_kind {
	KITH_ROW_MEMBER,
	KITH_ROW_SERVICE,
	KITH_ROW_SILENT, /* an instance that is out of the answer, but keeps its keys */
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
	uint64_t hash;    /* of a candidate */
	uint32_t arrival; /* its place among the changes */
	bool is_candidate, has_no_memory;
	struct kith_answer_block *blocks; /* owned: texts and lists */
};

/* Returns a row with one reference, or NULL without memory. It borrows nothing. */
struct kith_row *kith_row_new(enum kith_row_kind kind, struct kith_bytes key, struct kith_value from);
/* The row may be NULL. */
void kith_row_unref(struct kith_row *t);
/* Returns true if the instance has the mark of base/external.h. */
bool kith_client_is_external(const struct kith_client_service *s);

#endif
