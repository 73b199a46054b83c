/* SPDX-License-Identifier: ISC */
/* Records a client's change in the history. Omits every argument that could hold a secret. */
#ifndef KITH_QUERY_AUDIT_H
#define KITH_QUERY_AUDIT_H

#include "api/request/request.h"

enum { KITH_AUDIT_TEXT_BYTES = KITH_HISTORY_FIELD_BYTES + 1 };

struct kith_audit {
	const char *event, *interface; /* static */
	char service[KITH_AUDIT_TEXT_BYTES], id[KITH_AUDIT_TEXT_BYTES],
		arguments[KITH_AUDIT_TEXT_BYTES];
};

/* Begins an entry for the caller to fill. Returns NULL if none will be recorded. */
struct kith_audit *kith_audit_begin(struct kith_request *r, const char *event);
/* Begins an entry that summarises r->call and its arguments. */
void kith_audit_call(struct kith_request *r);
/* Records the entry, if there is one. `status` is HTTP's, or 0 if the request got no answer. */
void kith_audit_end(struct kith_request *r, unsigned status);

#endif
