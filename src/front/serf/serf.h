/* SPDX-License-Identifier: ISC */
/*
 * front/serf/serf.h: what Serf's clients send and read, byte for byte in kind (str8, bin for
 * addresses, the keys of a structure in order of their bytes). Where kith has more states than
 * Serf, the nearest of Serf's is told; where it has less, an honest error with the whole body.
 */
#ifndef KITH_QUERY_SERF_H
#define KITH_QUERY_SERF_H

#include "api/broadcast/follow.h"
#include "api/state/members.h"

struct kith_log_line {
	enum kith_rpc_level level;
	int64_t unix_ms;
	char *text; /* owned */
};

/* What the dialect remembers. */
struct kith_serf {
	struct kith_app *app;
	struct kith_conns *conns;

	struct kith_change *changes; /* owned; in no order (stream.c) */
	uint32_t change_count, change_room;
	kith_us changed_first, changed_last;
	struct { /* this host, as streams last saw it */
		bool is_listed;
		struct kith_addr addr;
		size_t tags_len;
		uint8_t tags[KITH_TAGS_MAX];
	} self;

	struct kith_forced *forced; /* owned array, oldest first (forced_list.c) */
	uint32_t forced_count, forced_room;

	struct kith_log_line lines[KITH_RPC_LOG_LINES]; /* a ring (monitor.c) */
	uint32_t line_first, line_count;
};

extern const struct kith_call kith_serf_calls[]; /* table.c */

void kith_serf_fini(struct kith_serf *s);
/* The bare head of a row that has nothing to tell. */
void kith_serf_done(struct kith_request *r);
/* The message in the head, and the empty body of the row's shape: clients read one after an error too. */
void kith_serf_refuse(struct kith_request *r, const char *message);

void kith_serf_members(struct kith_request *r); /* both members and members-filtered */
void kith_serf_stats(struct kith_request *r);
void kith_serf_coordinate(struct kith_request *r);
void kith_serf_join(struct kith_request *r);  /* serf_join.c */
void kith_serf_query(struct kith_request *r); /* serf_query.c */
void kith_serf_list_keys(struct kith_request *r);

/* monitor.c: the last 512 lines of the log are kept, and told to a new subscriber first. */
void kith_serf_monitor(struct kith_request *r);
void kith_monitor_log(struct kith_serf *s, enum kith_rpc_level level, int64_t unix_ms, const char *text);

void kith_serf_force_leave(struct kith_request *r); /* forced.c */
/* See kith_rpc_forgetting(). */
void kith_forced_event_in(struct kith_serf *s, const struct kith_broadcast *e,
			  const struct kith_member *gone);
/* Returns whether a member event is the result of a force-leave, which streams already have. */
bool kith_forced_hides(struct kith_serf *s, const struct kith_event *e);

/* Suspect and restarting are "alive", since to Serf a member is alive until it failed. */
const char *kith_serf_status(const struct kith_member *m);
/* A missing tag has no bytes. */
struct kith_bytes kith_serf_tag(const struct kith_member *m, struct kith_bytes key);
void kith_serf_write_member(struct kith_writer *w, const struct kith_directory *d,
			    const struct kith_member *m, const char *status);

#endif
