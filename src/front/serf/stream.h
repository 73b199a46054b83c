/* SPDX-License-Identifier: ISC */
/*
 * front/serf/stream.h: the node's events as Serf's `stream` records.
 *
 * A member's events are drawn together until nothing has happened for a second, or for three
 * seconds at most, and what is told is the net change: a member that failed and came back within
 * that time has not changed. Without a stream nothing is kept.
 */
#ifndef KITH_QUERY_STREAM_H
#define KITH_QUERY_STREAM_H

#include "front/serf/serf.h"

/* "member-join,user:deploy", "*" or "": bits of kinds. False: not of this form. */
bool kith_stream_read_mask(struct kith_bytes text, uint32_t *mask);
/* A member event, before the application has it. */
void kith_stream_event(struct kith_serf *s, const struct kith_event *e);
/* A client reads the member list, so later events must not cancel the changes that wait. */
void kith_stream_listed(struct kith_serf *s);
void kith_serf_stream(struct kith_request *r);
/* kith.follow: opens a handler's stream, which begins with a member-join of all live members. If the
 * handler follows departures, the reply has events for all left and failed members, as "departed". */
void kith_native_follow(struct kith_request *r);
/* Sends a record about one member that has left, at once. */
void kith_stream_send_member(struct kith_serf *s, enum kith_tell_kind kind, const struct kith_member *m);
/* Sends what is due. */
void kith_stream_tick(struct kith_serf *s);
kith_us kith_stream_deadline(const struct kith_serf *s);

#endif
