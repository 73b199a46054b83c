/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_session.h: a registration that lasts as long as its response.
 *
 * kith.register decides as it does over RPC, and its reply becomes the first server-sent event. A
 * further event follows each change of the session's state, and each heartbeat. The session ends when
 * the call is closed.
 */
#ifndef KITH_QUERY_HTTP_SESSION_H
#define KITH_QUERY_HTTP_SESSION_H

#include "front/http/http.h"

/* Checks a registration's arguments about sessions, and passes any other call. Returns false after a
 * refusal. */
bool kith_http_session_admit(struct kith_http_call *c);
/* These frame the JSON object of an event. The second adds the session's state to it. */
void kith_http_session_begin_event(struct kith_http_call *c);
void kith_http_session_end_event(struct kith_http_call *c);
/* Returns whether the state differs from that of the last event. */
bool kith_http_session_is_due(const struct kith_http_call *c);
/* The handler after the first event. */
void kith_http_session_step(struct kith_http_call *c);

#endif
