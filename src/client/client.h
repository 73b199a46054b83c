/* SPDX-License-Identifier: ISC */
/*
 * client/client.h: the insides of a client, shared by the files that make up libkith-client.
 *
 *	client.c  its life, one question to kithd, and the words of what fails
 *	look.c    services and members: asked for anew each time, and kept for when kithd is not there
 *	wait.c    a connection of its own that waits for changes, and marks what they make old
 *	offer.c   what this program offers: a connection whose end withdraws it
 *	report.c  outcomes for the circuit breakers
 *
 * A question has a connection for itself: it costs some microseconds on a unix socket, and an answer that
 * is late can then be mixed up with nothing, nor withdraw what is offered.
 */
#ifndef KITH_CLIENT_CLIENT_H
#define KITH_CLIENT_CLIENT_H

#include "base/rendezvous.h"
#include "client/answer.h"
#include "client/diff.h"
#include "client/exchange.h"
#include "client/outcome.h"
#include "client/session.h"

#include <sys/types.h>

enum {
	KITH_KEPT_MAX = 64 /* answers kept; a program asks for a handful of services by name */
};

/* The name of the query for all members, including those that left. */
#define KITH_CLIENT_ALL_MEMBERS "all"

/* The last good answer to one question. */
struct kith_client_kept {
	char *name;         /* owned: a glob of services; of members "" */
	struct kith_client_told told;
	int64_t told_ms;    /* when it came */
	int64_t age_ms;     /* how old it was then */
	uint64_t index;     /* of kithd's changes */
	bool is_old;        /* something changed since */
	bool has_failed;    /* a later lookup failed */
	uint64_t used;      /* the one used longest ago makes room */
};

struct kith_client {
	char *socket;       /* owned */
	pid_t pid;          /* a child has the parent's descriptors, but not its services */
	char why[512];
	enum kith_client_outcome outcome;

	struct kith_client_kept kept[KITH_KEPT_MAX];
	uint32_t kept_count;
	uint64_t uses;
	struct kith_client_service picked[KITH_PICKED_MAX]; /* of a kept answer */
	struct kith_client_answer picked_answer;

	struct kith_exchange watch;
	struct kith_reply news; /* on its way */
	uint64_t seen;      /* index of the last change that was told; 0: none yet */
	bool is_lost;       /* the last question had no answer, and kithd was not heard since */
	int64_t retry_ms;   /* a refused lookup is not due again until then */
	bool is_unready;    /* kithd was not ready; the watch reports when it is */
	struct kith_member_diff diff;

	struct kith_client_session session;
};

/* To be called first by each public call: after a fork() the child begins anew. */
void kith_client_enter(struct kith_client *c);
/* Takes down why it failed; returns the error that the program gets. `reply` may be NULL. */
int kith_client_fail(struct kith_client *c, const struct kith_exchange *x, struct kith_reply *reply,
		     int rc);
/* The deadline of a call that may take this long. */
int64_t kith_client_until(int timeout_ms);

/* change.c: makes a change over a new connection and sets the outcome. `key` may be NULL. */
int kith_client_change(struct kith_client *c, const char *command, const struct kith_buf *body,
		       const char *key, int timeout_ms);

/* look.c: what changed makes answers old: the service `name`, or with NULL all of them. */
void kith_client_age(struct kith_client *c, const char *name, uint64_t index);
/* NULL: it was never answered, or longest ago. */
struct kith_client_kept *kith_client_find(struct kith_client *c, enum kith_answer_kind kind,
					  const char *name);
void kith_client_kept_free(struct kith_client *c);
/* Reads all members into c->diff. The cache keeps only the index of that answer. */
int kith_client_read_diff(struct kith_client *c, int timeout_ms);

/* report.c: returns true if the instance has the mark of base/external.h. */
bool kith_client_is_external(const struct kith_client_service *s);

/* wait.c: a lookup failed with this error, so a wait must not end before another try is worthwhile. */
void kith_client_lose(struct kith_client *c, int error);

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

#endif
