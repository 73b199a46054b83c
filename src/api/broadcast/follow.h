/* SPDX-License-Identifier: ISC */
/*
 * api/broadcast/follow.h: user events and queries in a stream.
 *
 * A stream reads the node's stored events at its own pace, so a slow client loses none until the
 * node drops them. A handler's stream (kith.follow) starts at the oldest event, and also lists
 * those that it does not match, so that the handler can detect gaps.
 */
#ifndef KITH_QUERY_FOLLOW_H
#define KITH_QUERY_FOLLOW_H

#include "api/broadcast/sending.h"

/* Kinds of records. Columns: name, Serf's word. */
#define KITH_TELL_KINDS(X)                                                                         \
	X(JOIN, "member-join")                                                                     \
	X(LEAVE, "member-leave")                                                                   \
	X(FAILED, "member-failed")                                                                 \
	X(UPDATE, "member-update")                                                                 \
	X(REAP, "member-reap")                                                                     \
	X(USER, "user")                                                                            \
	X(QUERY, "query")
enum kith_tell_kind {
#define X(upper, word) KITH_TELL_##upper,
	KITH_TELL_KINDS(X)
#undef X
		KITH_TELL_KIND_COUNT
};

struct kith_follow {
	uint64_t index; /* of the last event that was passed */
	kith_us since;
	uint64_t prepared_index; /* the directory's, when the last walk through `from` began */
	const char *unprepared;	 /* the rest of that walk */
	bool awaits_inquiry;	 /* about the sender of its next event */
	/* Coalescing: the stream waits, then picks the newest of each name in this window. The
	 * window follows the times of sending, so events that arrive late stay apart. */
	kith_us hold_until;  /* 0: it does not wait */
	kith_us window_sent; /* of its first event */
	uint64_t window_first, window_last;
	const char *types, *from, *handler; /* point into texts; handler is "" for Serf's streams */
	char texts[];
};

/* Walks the streams of all connections. Zero it to start. */
struct kith_follower {
	struct kith_conn *c;
	struct kith_sub *sub;
	uint32_t next;
};
bool kith_follow_next(const struct kith_conns *conns, struct kith_follower *f);

/* Opens a stream for the request, or refuses it and returns NULL. */
struct kith_sub *kith_follow_subscribe(struct kith_request *r, uint32_t mask,
				       struct kith_bytes types, struct kith_bytes from,
				       struct kith_bytes handler);
/* Returns how many items of the stream's filter match. s and b are NULL for a member event. */
uint32_t kith_follow_matches(struct kith_broadcaster *s, const struct kith_follow *f,
			     const char *type, const struct kith_broadcast *b);
/* Returns true if that count depends on an inquiry about the sender's name, which it then starts. */
bool kith_follow_must_wait(struct kith_broadcaster *s, const struct kith_follow *f,
			   const char *type, const struct kith_broadcast *b);
/* Queues the record of a user event or a query. */
void kith_follow_write(const struct kith_follower *f, enum kith_tell_kind kind,
		       const struct kith_broadcast *b, uint32_t matches);
/* Writes "ORIGIN-EPOCH-SEQ" for an event, "ORIGIN-EPOCH-qSEQ" for a query. */
void kith_write_key_broadcast_id(struct kith_writer *w, const char *key, enum kith_tell_kind kind,
				 const struct kith_broadcast *b);
/* Writes the pairs of the group event_handlers in Serf's stats. */
void kith_follow_write_handlers(struct kith_request *r);
void kith_follow_tick(struct kith_broadcaster *s);
kith_us kith_follow_deadline(const struct kith_broadcaster *s);

#endif
