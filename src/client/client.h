/* SPDX-License-Identifier: ISC */
/*
 * client/client.h: the insides of a client, shared by the files that make up libkith-client.
 * README.md lists them.
 */
#ifndef KITH_CLIENT_CLIENT_H
#define KITH_CLIENT_CLIENT_H

#include "client/diff.h"
#include "client/exchange.h"
#include "client/fork.h"
#include "client/outcome.h"
#include "client/session.h"
#include "client/wake.h"
#include "client/watch.h"

#include <sys/types.h>

struct kith_client {
	char *socket;       /* owned; NULL: the default */
	struct kith_default_socket default_socket;
	pid_t pid;          /* a child has the parent's descriptors, but not its services */
	char why[KITH_WHY_SIZE];
	enum kith_client_outcome outcome;
	bool is_unstored;       /* kithd could not store that change */
	bool is_reply_unstored; /* the same for the session's last reply, which may be of a repetition */

	struct kith_topics topics;
	struct kith_client_watch watch;
	struct kith_wake wake;
	int64_t refused_until_ms; /* refused lookups are due again then; INT64_MAX: there are none */
	struct kith_client_service picked[KITH_PICKED_MAX];
	struct kith_client_answer picked_answer;
	struct kith_member_diff diff;

	struct kith_client_session session;
	struct kith_client_session inherited; /* see client/fork.h */
};

/* To be called first by each public call: after a fork() the child begins anew. */
void kith_client_enter(struct kith_client *c);
/* Returns the path for a new connection. */
const char *kith_client_socket(struct kith_client *c);
/* Takes down why it failed; returns the error that the program gets. `reply` may be NULL. */
int kith_client_fail(struct kith_client *c, const struct kith_exchange *x, struct kith_reply *reply,
		     int rc);
/* The deadline of a call that may take this long. */
int64_t kith_client_until(int timeout_ms);

/* change.c: makes a change over a new connection and sets the outcome. `key` may be NULL. */
int kith_client_change(struct kith_client *c, const char *command, const struct kith_buf *body,
		       const char *key, int timeout_ms);

/* offer.c: sends a drain over the session, by which kithd knows the registration even without a pid. */
int kith_client_drain_own(struct kith_client *c, struct kith_registration *o, const struct kith_buf *body,
			  int64_t deadline_ms);

/* look.c: returns KITH_EINVAL, and stores the reason unless `c` is NULL. */
int kith_client_misuse(struct kith_client *c, const char *why);
/* Begins a call about a topic. The key's texts may be NULL. KITH_ENOMEM. */
int kith_client_topic(struct kith_client *c, struct kith_topic_key key, struct kith_topic **t);
/* Ends it: the descriptor no longer has to report `t`, which may be NULL. */
void kith_client_leave(struct kith_client *c, struct kith_topic *t);
/* Repeats what has failed and is due again. The second function returns when that is. */
void kith_client_retry(struct kith_client *c, int64_t deadline_ms);
int64_t kith_client_due_ms(const struct kith_client *c);
/* Makes t->copy current, or returns the error for the program. It ends the call. */
int kith_client_refresh(struct kith_client *c, struct kith_topic *t, int timeout_ms);
/* A whole lookup: sets the topic's `given` and `answer`, from the last copy if kithd fails. */
int kith_client_look(struct kith_client *c, struct kith_topic_key key, int timeout_ms,
		     struct kith_topic **topic);

/* download.c: replaces t->copy over a connection of its own, or returns the error for the program. */
int kith_client_download(struct kith_client *c, struct kith_topic *t, int64_t deadline_ms);

/* A NULL name selects the members. */
static inline struct kith_topic_key kith_view_key(const char *name, const char *filter)
{
	return (struct kith_topic_key){name != NULL ? KITH_TOPIC_SERVICES : KITH_TOPIC_MEMBERS, name,
				       filter, false};
}

/* view.c: returns false if the query is invalid. */
bool kith_query_key(const struct kith_client_query *query, struct kith_topic_key *key);
int kith_client_view_of(struct kith_client *c, struct kith_topic_key key, int timeout_ms,
			struct kith_client_view **view);

/* change.c: starts a changing call. Returns KITH_EINVAL if `c` is NULL or `problem` is not. */
int kith_client_begin_change(struct kith_client *c, const char *problem);

/* session.c: sends the registrations and deregistrations that kithd lacks. It makes at most one system
 * call if there are none, and waits only once for a kithd that does not answer. */
void kith_client_offer_all(struct kith_client *c, int64_t deadline_ms);
/* Returns the time on kith_now_ms() at which that function next has work, or INT64_MAX. The time does
 * not foresee a restart of kithd, so call that function after one, too. */
int64_t kith_client_offers_due_ms(const struct kith_client *c);
/* Closes the session, and deregisters its services unless they belong to a parent process. */
void kith_client_offers_free(struct kith_client *c);

/* The attempts of one change across a restart of kithd. */
struct kith_restart {
	int64_t deadline_ms;
	bool has_seen_stop, was_refused;
};
/* Calls kith_await_restart() after an attempt that ended with *rc. If a stopping kithd refused the
 * change and no other has answered in time, *rc becomes that refusal. */
bool kith_client_await_restart(struct kith_client *c, struct kith_restart *restart,
			       enum kith_temporary cause, int *rc);

#endif
