/* SPDX-License-Identifier: ISC */
/*
 * api/calls/watch.h: one client's position in a feed, and the batches that move it forward.
 *
 *	kith_feed_join(s, &query, &w.feed, why)
 *	kith_feeds_update(s); while (kith_watch_has_news(&w)) kith_watch_write(&w, r, n)
 *	kith_feed_leave(w.feed)
 *
 * Nothing is queued for a client. A slow one skips intermediate states, and gets the last.
 * kith-api(7), WATCHES, has the format of a batch.
 */
#ifndef KITH_QUERY_WATCH_H
#define KITH_QUERY_WATCH_H

#include "api/request/conn.h"
#include "api/state/feed.h"

/* Starts as zeros. */
struct kith_watch {
	struct kith_feed *feed;
	uint64_t version;	   /* the client has all rows up to this one */
	uint64_t snapshot;	   /* the feed's version when the last snapshot began */
	uint64_t moves;		   /* the client has the feed's round trips up to this one */
	struct kith_feed_key last; /* the row of `version`, while has_more is set */
	bool has_begun, has_more;
};

/* These three need a feed that is up to date and not broken, on a host that is ready. */
bool kith_watch_has_news(const struct kith_watch *w);
/* Returns whether the next batch begins a snapshot. */
bool kith_watch_needs_snapshot(const struct kith_watch *w);
/* Writes the keys of the next batch into the open map of r->w, and returns the number of its rows.
 * It uses only r->s, r->t and r->w. A snapshot has more to come until the feed is filled. */
uint32_t kith_watch_write(struct kith_watch *w, struct kith_request *r, uint32_t rows_max);

/* watcher.c: the call kith.watch, which keeps many watches on one connection. */
void kith_watcher_call(struct kith_request *r);
/* Sends each client that waits its news, ahead of the output of all other connections. */
void kith_watchers_push(struct kith_app *s, struct kith_conns *conns);
void kith_watcher_free(struct kith_conn *c);

#endif
