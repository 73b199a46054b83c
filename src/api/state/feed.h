/* SPDX-License-Identifier: ISC */
/*
 * api/state/feed.h: the result of one query, kept current and ordered by last change.
 *
 *	directory --touches--> dirty rows --kith_feeds_update()--> rows by version --> watches
 *
 * All clients with the same query share a feed, and each remembers only the last version that it
 * got. A change costs O(log n). If a floor makes the instances depend on each other (grade.h), the
 * feed judges those that are not preferred again, and any with another result gets a new version.
 */
#ifndef KITH_QUERY_FEED_H
#define KITH_QUERY_FEED_H

#include "api/state/state.h"
#include "codec/expr.h"
#include "directory/ranked.h"

enum {
	KITH_FEEDS_MAX = 4096,
	KITH_FEEDS_FILTERED_MAX = 256, /* a filter costs more memory and time than a name */
	KITH_FEED_USER_SHARE = 4,      /* an application's user may create a quarter of each */
	KITH_FEED_ROWS_MAX = 1 << 18,  /* of all feeds; about 31 MB */
	KITH_FEED_REMOVALS_KEPT = 256, /* a client that misses more gets a snapshot */
	KITH_FEED_FREED_ROWS = 8192,   /* of closed feeds, in one turn of the loop */
	KITH_FEED_SCAN_S = 10	       /* round trips change without notice */
};

struct kith_feed_query {
	uint32_t user; /* 1 + the uid of an application; 0 for a client with full access */
	bool is_members;
	bool lists_all;		  /* also left members, or unusable instances */
	bool ignores_case;	  /* then `name` is no glob */
	struct kith_bytes name;	  /* a glob of services; empty: all */
	struct kith_bytes filter; /* kith-filter(7); empty: none */
};

/* Where a row belongs. A row without any of these bits stands for a removal. */
enum {
	KITH_ROW_LISTED = 1, /* in the answer */
	KITH_ROW_STEADY = 2, /* a candidate of a pick */
	KITH_ROW_HELD = 4    /* listed, although it is not preferred */
};

struct kith_feed_key {
	struct kith_mid member;
	uint8_t service[8]; /* zeros for a member */
};

struct kith_feed_row {
	struct kith_ranked by_key;
	struct kith_link by_version;
	struct kith_link by_move;  /* it carries a new round trip for all rows of its member */
	struct kith_link in_queue; /* of the dirty rows, or of the removals */
	struct kith_feed_key key;
	uint64_t version; /* 0: no client has seen it */
	uint64_t move;	  /* its number in by_move */
	uint32_t rtt_us;
	uint8_t flags;
	bool is_dirty;
};

struct kith_feed {
	struct kith_link link;
	struct kith_app *app;
	struct kith_feed_query query; /* its texts follow this struct */
	struct kith_expr *filter;     /* owned, or NULL */
	uint32_t users, removal_count;
	struct kith_ranked *rows; /* owned */
	struct kith_link by_version, by_move, dirty, removals;
	uint64_t version, moves;
	uint64_t forgotten; /* the version of the last removal that was dropped */
	kith_us scan_at;
	uint32_t scan_rank;	/* in the directory, where the scan continues */
	uint64_t judged_index;	/* of the directory, at the last update */
	bool lists_all;		/* by the query, or by a filter on the state of members */
	bool has_floor;		/* a dirty row may affect the other rows of its service */
	bool is_new;		/* it has had no update yet */
	bool is_filled;		/* its first scan is done */
	uint8_t unsieved_scans; /* it judged rows while the directory lagged, so these skip none */
	bool is_broken;		/* it ran out of rows or memory, and stays empty */
};

/* Joins or creates the feed of a query. Call kith_feeds_update() before reading it. KITH_EINVAL:
 * the filter is invalid; `why` has the reason. KITH_EFULL: there are too many feeds. KITH_ENOMEM. */
[[nodiscard]] int kith_feed_join(struct kith_app *s, const struct kith_feed_query *query,
				 struct kith_feed **feed, char why[KITH_EXPR_WHY_MAX]);
/* Frees the feed with its last user. It may be NULL. */
void kith_feed_leave(struct kith_feed *f);
/* Brings the directory and all feeds up to date. It is cheap if nothing has changed. */
void kith_feeds_update(struct kith_app *s);
/* Begins a turn of the loop, in which kith_feeds_update() continues the scans. All feeds
 * together judge one slice (directory/pause.h) in a turn. */
void kith_feeds_tick(struct kith_app *s);
/* Frees up to so many rows of closed feeds. Each tick does that too. */
void kith_feeds_free_rows(struct kith_app *s, uint32_t count_max);
kith_us kith_feeds_deadline(const struct kith_app *s);
/* Returns the link of the first row above a version, or the head f->by_version. The hint, or
 * NULL, names the row that had this version, and saves the search unless that row has changed. */
struct kith_link *kith_feed_after(struct kith_feed *f, uint64_t version,
				  const struct kith_feed_key *hint);

#endif
