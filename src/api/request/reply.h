/* SPDX-License-Identifier: ISC */
/*
 * api/request/reply.h: heads, envelopes and errors, the same for every row.
 *
 *	kith_reply_ok(r); keys and values into &r->w; kith_reply_end(r);
 *	kith_reply_error(r, code, message, hint); more keys; kith_reply_end(r);
 *	kith_reply_head(r, ""); a body without an envelope into &r->w; kith_reply_end(r);
 *	kith_reply_refuse(r, code, message, hint), complete, and in the form of any front end
 *
 * Between the begin and the end of a reply, call nothing that may log: the line could land in its middle.
 */
#ifndef KITH_QUERY_REPLY_H
#define KITH_QUERY_REPLY_H

#include "api/request/wait.h"
#include "codec/calls.h"

void kith_reply_head(struct kith_request *r, const char *error);
void kith_reply_ok(struct kith_request *r);
void kith_reply_error(struct kith_request *r, enum kith_call_error code, const char *message,
		      const char *hint);
/* Ends the envelope of a native reply, and the reply. */
void kith_reply_end(struct kith_request *r);
void kith_reply_refuse(struct kith_request *r, enum kith_call_error code, const char *message,
		       const char *hint);
/* Adds r->temporary to an open error, if it is set. */
void kith_write_temporary(struct kith_writer *w, const struct kith_request *r);
void kith_reply_no_memory(struct kith_request *r);
/* Refuses a native call with not_ready and returns true, unless the host is ready. */
bool kith_reply_if_unready(struct kith_request *r);

/* "2026-11-23T05:12:44.120Z" under `key`; `then` is on the node's clock. KITH_NEVER: null. */
void kith_write_key_when(struct kith_request *r, const char *key, kith_us then);
/* Milliseconds since `then`; KITH_NEVER: null. */
void kith_write_key_age_ms(struct kith_request *r, const char *key, kith_us then);
/* Opens the map of a native reply and writes its common keys. */
void kith_write_envelope(struct kith_request *r, bool is_ok);

#endif
