/* SPDX-License-Identifier: ISC */
/* api/request/request.h: one call in progress, whichever front end received it. */
#ifndef KITH_QUERY_REQUEST_REQUEST_H
#define KITH_QUERY_REQUEST_REQUEST_H

#include "api/request/call.h"
#include "api/state/state.h"
#include "base/refusals.h"

/* How a front end frames a reply. */
struct kith_front {
	const char *interface; /* its name in the history */
	/* Opens r->w. `error` is "" for a success. */
	void (*begin)(struct kith_request *r, const char *error);
	void (*end)(struct kith_request *r);
	/* Sends a whole refusal. NULL: it has the envelope of codec/calls.h. */
	void (*refuse)(struct kith_request *r, const char *message);
};

struct kith_wait {
	const struct kith_wait_kind *kind; /* NULL: the request does not wait */
	struct kith_link link;
	kith_us until;
	void *data;				 /* owned; see kith_wait_data() */
	void (*answer)(struct kith_request *r);	 /* for a call with several forms of answer */
	uint64_t ticket;			 /* of the daemon's work that it waits for */
	bool needs_disk, is_on_disk;		 /* kith_wait_for_disk() was called; its result */
	char service[KITH_SERVICE_NAME_MAX + 1]; /* an early answer about it ends the wait */
};

/* A front end embeds it, zeroed, and sets the first group of fields. */
struct kith_request {
	struct kith_app *s;
	const struct kith_front *front;
	struct kith_conn *c; /* NULL over HTTP */
	struct kith_rpc_caller caller;
	enum kith_access access;
	const char *denial, *denial_hint; /* why the client may change nothing, or NULL */
	bool may_broadcast;		  /* it may start programs on other hosts */
	bool has_credential; /* the token, the RPC key, or the right to its unix socket */
	struct kith_rpc_time t;
	const struct kith_call *call;
	const char *route; /* static; over HTTP, the name of the route's call, or else its path */
	uint64_t seq;	   /* of the connection */
	uint64_t index;	   /* of what is asked for; 0: the daemon's last one */
	struct kith_value args; /* a map, or nil; borrowed until the handler returns */
	const char *place;	/* borrowed; "FILE: line N: ", which begins a refusal, or NULL */

	struct kith_writer w; /* open between the begin and the end of the reply */
	bool has_envelope;
	bool was_empty;	  /* its early answer was, so it needs readiness */
	bool was_held;	  /* it has waited for readiness, tests or a turn, and runs again */
	uint16_t status;  /* of the reply, as HTTP has it */
	uint32_t charged; /* changes counted against the rates of applications */
	enum kith_temporary temporary; /* set it before a refusal that will pass */
	struct kith_retry retry;
	struct kith_audit *audit; /* owned; the change in progress, or NULL */
	uint64_t edits;		  /* kith_offers_edits() when the change was admitted */
	bool is_unchanged;	  /* it succeeded, but all was as it asked for already */
	bool is_unstored;	  /* it took effect, but did not reach the disk */
	struct kith_wait wait;
	void *progress; /* owned, or NULL; of a count over several turns, whose first one set `index` */
	bool has_session; /* services last until kith_change_end_session(); `r` is their session */
};

/* Returns whether a request that ended with this status changed nothing. The outcome of a lost
 * request (0) or of a timeout (504) is unknown. */
static inline bool kith_status_is_refusal(unsigned status)
{
	return status != 200 && status != 0 && status != 504;
}

/* Returns a text or binary argument. Its pointer is NULL if it is absent. */
static inline struct kith_bytes kith_arg_text(const struct kith_request *r, const char *name)
{
	struct kith_bytes text = {0};

	(void)kith_value_bytes(kith_value_get(r->args, name), &text);
	return text;
}

static inline uint64_t kith_arg_u64(const struct kith_request *r, const char *name, uint64_t absent)
{
	(void)kith_value_u64(kith_value_get(r->args, name), &absent);
	return absent;
}

static inline bool kith_arg_flag(const struct kith_request *r, const char *name)
{
	bool is_set = false;

	return kith_value_bool(kith_value_get(r->args, name), &is_set) && is_set;
}

#endif
