/* SPDX-License-Identifier: ISC */
/*
 * api/request/wait.h: calls that answer later. A handler stores what it needs in
 * kith_wait_data(), and calls kith_wait(). The wait ends, and its data is freed, with the reply or
 * when the client has gone.
 */
#ifndef KITH_QUERY_REQUEST_WAIT_H
#define KITH_QUERY_REQUEST_WAIT_H

#include "api/request/request.h"
#include "directory/failover.h"

/* Both functions are optional, and either may answer. */
struct kith_wait_kind {
	/* Runs at each tick. It must answer once kith_wait_is_over(). */
	void (*step)(struct kith_request *r);
	void (*hear)(struct kith_request *r, const struct kith_event *e);
	bool is_poll;	 /* it ends early when the client stops sending */
	bool holds_exit; /* the daemon does not stop before the answer */
};

/* Allocates r->wait.data, zeroed. Without memory it refuses the request and returns NULL. */
void *kith_wait_data(struct kith_request *r, size_t size);
void kith_wait(struct kith_request *r, const struct kith_wait_kind *kind, kith_us timeout_us);
void kith_wait_end(struct kith_request *r);
/* Returns the oldest request that waits after `r`, or NULL. Start with NULL; a NULL kind means any. */
struct kith_request *kith_wait_next(const struct kith_app *s, const struct kith_request *r,
				    const struct kith_wait_kind *kind);

/* Calls `answer` when the daemon has written its changes, or has failed to: at once, or within
 * KITH_RPC_KEPT_WAIT. A crash right after an answer must not undo what it says.
 * kith_reply_end() adds the result to a native reply, as "kept". */
void kith_wait_for_disk(struct kith_request *r, enum kith_rpc_keep what,
			void (*answer)(struct kith_request *r));
/* The same for a change that a slow disk must not delay. It waits for at most a second, and the reply
 * reports only a write that has failed by then. */
void kith_wait_for_disk_briefly(struct kith_request *r, enum kith_rpc_keep what,
				void (*answer)(struct kith_request *r));
/* For the daemon: everything of this kind up to this ticket of host.keep is on disk, or has failed. */
void kith_wait_kept(struct kith_app *s, struct kith_rpc_time t, enum kith_rpc_keep what,
		    uint64_t ticket, bool is_on_disk);

/* Holds a request once, until the host is ready or KITH_RPC_READY_WAIT has passed, because a sync
 * may be about to end. A command also waits until the directory's early_until, and so does any
 * request in a partial mesh. Returns true if it holds the request; the front end then runs the
 * request again. */
bool kith_wait_for_ready(struct kith_request *r);
/* Returns whether the host is ready, or may answer an HTTP lookup of this service early
 * (directory/early.h). Otherwise the next kith_wait_for_ready() also ends once it may. */
bool kith_wait_knows_service(struct kith_request *r, struct kith_bytes name);
/* Call it for an empty answer. Returns true if it is early: the request then waits for readiness. */
bool kith_wait_withholds_empty(struct kith_request *r);

/* Holds a lookup in the same way if `is_pending`, the result of kith_directory_look_up(), and
 * returns that. */
bool kith_wait_for_tests(struct kith_request *r, bool is_pending);
/* Reports the lookup of a service, and does the same. */
bool kith_wait_for_service(struct kith_request *r, struct kith_bytes name);
/* Likewise for a failover list. `chosen` may be NULL. */
bool kith_wait_for_failover(struct kith_request *r, const struct kith_failover *list,
			    const struct kith_failover_entry *chosen);
/* Lets those lookups run again. */
void kith_wait_resume_lookups(struct kith_app *s);

/* Holds a request until the next turn of the loop if `has_more` is set, and returns that. The front
 * end then runs the request again, which does the next slice of its work. */
bool kith_wait_for_turn(struct kith_request *r, bool has_more);
bool kith_wait_is_for_turn(const struct kith_request *r);

/* Passes a tick, or an event unless `e` is NULL, to all requests that wait. */
void kith_waits_run(struct kith_app *s, const struct kith_event *e);
kith_us kith_waits_deadline(const struct kith_app *s);

static inline bool kith_wait_is_over(const struct kith_request *r)
{
	return r->t.now >= r->wait.until;
}

#endif
