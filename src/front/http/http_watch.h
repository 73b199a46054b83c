/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_watch.h: sends a watch (api/calls/watch.h) as server-sent events.
 *
 * Each run of the handler answers with the next events. The daemon asks for more only after it has
 * sent those (kith_http_continue()), so a slow client holds little more than 512 KiB.
 */
#ifndef KITH_QUERY_HTTP_WATCH_H
#define KITH_QUERY_HTTP_WATCH_H

#include "front/http/http.h"

#define KITH_HTTP_EVENTS "text/event-stream"

extern const struct kith_http_route kith_http_watch_routes[];

/* The handler of those routes. */
void kith_http_watch(struct kith_http_call *c);
/* Returns whether a stream has an event to send, or must end. */
bool kith_http_watch_is_due(const struct kith_http_call *c);
/* Ends the call's watch, if it has one. */
void kith_http_watch_close(struct kith_http_call *c);

/* For any stream: begins an answer of events. */
void kith_http_answer_events(struct kith_http_call *c, unsigned status);
/* Sets c->heartbeat_us from the call's arguments. Returns false after a refusal. */
bool kith_http_read_heartbeat(struct kith_http_call *c);

#endif
