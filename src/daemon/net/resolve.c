/* SPDX-License-Identifier: ISC */
#include "daemon/net/resolve.h"
#include "base/list.h"
#include "daemon/net/descriptors.h"
#include "daemon/net/resolve_find.h"
#include <ev.h>
#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	LOOKUPS_MAX = 1024,
	STACK_BYTES = 512 * 1024,
	ANY_PORT = 1 /* an address with port 0 is unusable */
};

/* A module of nsswitch.conf may never return, and questions must not pile up behind it. */
static const double patience_s = 30;

const char kith_resolver_shortage[] = "kithd is short of threads, descriptors or memory";

struct kith_resolver {
	struct ev_loop *loop; /* borrowed */
	int fds[2];	      /* answers are read from the first */
	ev_io answers;
	struct lookup *lookups[LOOKUPS_MAX]; /* the index is the thread's ticket */
};

/* Lasts until its thread answers. */
struct lookup {
	struct kith_link questions;
	ev_timer patience;
	char host[];
};

struct question {
	struct kith_link link;
	kith_resolved_f on_resolved;
	void *ctx;
	uint64_t ticket;
	uint16_t port;
};

static bool is_srv(const char *host)
{
	return *host == '_';
}

static void reply(const struct lookup *l, const struct question *q, struct kith_lookup_answer *a)
{
	const char *why = a->is_shortage ? kith_resolver_shortage : a->why;

	for (size_t i = 0; i < a->count && !is_srv(l->host); i++)
		a->addrs[i].port = q->port;
	q->on_resolved(q->ctx, q->ticket, a->addrs, a->count, a->count > 0 ? "" : why);
}

/* Ends the present questions, silently if the answer is NULL. A callback may add new ones. */
static void end_questions(struct lookup *l, struct kith_lookup_answer *answer)
{
	struct kith_link *next = l->questions.next;

	kith_list_init(&l->questions);
	while (next != &l->questions) {
		struct question *q = KITH_CONTAINER(next, struct question, link);

		next = next->next;
		if (answer != NULL)
			reply(l, q, answer);
		free(q);
	}
}

static void end_lookup(struct kith_resolver *r, size_t at, struct kith_lookup_answer *answer)
{
	struct lookup *l = r->lookups[at];

	r->lookups[at] = NULL;
	ev_timer_stop(r->loop, &l->patience);
	end_questions(l, answer);
	free(l);
}

static void on_answers(struct ev_loop *loop, ev_io *io, int events)
{
	struct kith_lookup_answer answer;

	(void)loop;
	(void)events;
	while (recv(io->fd, &answer, sizeof answer, MSG_DONTWAIT) == (ssize_t)sizeof answer)
		end_lookup(io->data, (size_t)answer.ticket, &answer);
}

static void on_overdue(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_lookup_answer answer = {.why = "the system's resolver does not answer"};

	(void)loop;
	(void)events;
	end_questions(KITH_CONTAINER(timer, struct lookup, patience), &answer);
}

static struct lookup *start_lookup(struct kith_resolver *r, size_t at, const char *host)
{
	kith_find_f *find = is_srv(host) ? kith_find_srv : kith_find_host;
	const size_t size = strlen(host) + 1;
	struct lookup *l = malloc(sizeof *l + size);

	if (l == NULL || kith_lookup_start(r->fds[1], find, host, ANY_PORT, at) != 0) {
		free(l);
		return NULL;
	}
	memcpy(l->host, host, size);
	kith_list_init(&l->questions);
	ev_timer_init(&l->patience, on_overdue, patience_s, patience_s);
	ev_timer_start(r->loop, &l->patience);
	r->lookups[at] = l;
	return l;
}

/* Returns the name's running lookup or a new one; NULL in a shortage. */
static struct lookup *lookup_of(struct kith_resolver *r, const char *host)
{
	size_t unused = 0, running = 0;

	for (size_t i = 0; i < LOOKUPS_MAX; i++) {
		if (r->lookups[i] == NULL)
			unused = i;
		else if (strcmp(r->lookups[i]->host, host) == 0)
			return r->lookups[i];
		else
			running++;
	}
	if (running >= kith_fds_of(KITH_FDS_LOOKUPS, LOOKUPS_MAX))
		return NULL;
	return start_lookup(r, unused, host);
}

void kith_resolver_ask(struct kith_resolver *r, const char *host, uint16_t port,
		       kith_resolved_f on_resolved, void *ctx, uint64_t ticket)
{
	struct lookup *l = lookup_of(r, host);
	struct question *q = l != NULL ? malloc(sizeof *q) : NULL;

	if (q == NULL) {
		on_resolved(ctx, ticket, NULL, 0, kith_resolver_shortage);
		return;
	}
	*q = (struct question){
		.on_resolved = on_resolved, .ctx = ctx, .ticket = ticket, .port = port};
	kith_list_append(&l->questions, &q->link);
}

/* glibc would give each thread a stack of 8 MiB, and many of them a heap that it never frees. */
static void make_threads_small(void)
{
#ifdef __GLIBC__
	pthread_attr_t attr;

	(void)mallopt(M_ARENA_MAX, 1);
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	pthread_setattr_default_np(&attr);
	pthread_attr_destroy(&attr);
#endif
}

struct kith_resolver *kith_resolver_new(struct ev_loop *loop)
{
	struct kith_resolver *r = calloc(1, sizeof *r);

	if (r == NULL || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, r->fds) != 0) {
		free(r);
		return NULL;
	}
	make_threads_small();
	r->loop = loop;
	ev_io_init(&r->answers, on_answers, r->fds[0], EV_READ);
	r->answers.data = r;
	ev_io_start(loop, &r->answers);
	return r;
}

void kith_resolver_free(struct kith_resolver **resolver)
{
	struct kith_resolver *r = *resolver;

	if (r == NULL)
		return;
	for (size_t i = 0; i < LOOKUPS_MAX; i++)
		if (r->lookups[i] != NULL)
			end_lookup(r, i, NULL);
	ev_io_stop(r->loop, &r->answers);
	close(r->fds[0]);
	close(r->fds[1]);
	free(r);
	*resolver = NULL;
}
