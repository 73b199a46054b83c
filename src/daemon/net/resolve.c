/* SPDX-License-Identifier: ISC */
#include "daemon/net/resolve.h"
#include "base/list.h"
#include "daemon/net/descriptors.h"
#include "daemon/net/resolve_find.h"
#include "host/clock.h"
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

enum thread { QUICK, PATIENT, THREADS }; /* a set of threads has one bit for each */

/* A module of nsswitch.conf may never return, and questions must not pile up behind it. */
static const double question_max_s = 30;
/* An open question starts the idle threads. The repeats notice a change of resolv.conf. */
static const double retry_first_s = .25, retry_every_s = 5;

const char kith_resolver_shortage[] = "kithd is short of threads, descriptors or memory";

struct kith_resolver {
	struct ev_loop *loop; /* borrowed */
	int fds[2];	      /* answers are read from the first */
	ev_io answers;
	size_t lookup_count, thread_count;
	struct lookup *lookups[LOOKUPS_MAX];
};

/* Lasts until its last thread answers. */
struct lookup {
	struct kith_resolver *resolver;
	struct kith_link questions;
	size_t index;
	unsigned running; /* threads */
	bool is_seed, is_target;
	char host[];
};

struct question {
	struct kith_link link;
	struct lookup *lookup;
	struct kith_resolver_question asked; /* its host points to the lookup's copy */
	struct kith_lookup_answer answer;    /* the best so far */
	unsigned awaited, failed;	     /* threads */
	kith_us asked_us;
	ev_timer retry, deadline;
};

static bool is_srv(const char *host)
{
	return *host == '_';
}

/* --- threads --- */

static size_t lookups_max(void)
{
	return kith_fds_of(KITH_FDS_LOOKUPS, LOOKUPS_MAX);
}

static kith_find_f *finder_of(const struct lookup *l)
{
	if (is_srv(l->host))
		return kith_find_srv;
	return l->is_target ? kith_find_target : kith_find_host;
}

/* Returns the new thread as a set; 0 if both run, or in a shortage. */
static unsigned start_thread(struct lookup *l)
{
	struct kith_resolver *r = l->resolver;
	const enum thread thread = l->running & 1U << QUICK ? PATIENT : QUICK;
	const struct kith_lookup_query query = {
		.host = l->host,
		.port = ANY_PORT,
		.flags = (thread == PATIENT ? KITH_FIND_PATIENT : 0U) |
			 (l->is_seed ? KITH_FIND_SEED : 0U)};

	if (l->running & 1U << thread || (l->running != 0 && r->thread_count >= lookups_max()))
		return 0;
	if (kith_lookup_start(r->fds[1], finder_of(l), query, l->index * THREADS + thread) != 0)
		return 0;
	r->thread_count++;
	l->running |= 1U << thread;
	return 1U << thread;
}

/* --- questions --- */

static void free_question(struct ev_loop *loop, struct question *q)
{
	ev_timer_stop(loop, &q->retry);
	ev_timer_stop(loop, &q->deadline);
	kith_list_remove(&q->link);
	free(q);
}

static void reply(struct ev_loop *loop, struct question *q)
{
	struct kith_lookup_answer *a = &q->answer;
	const char *why = a->is_shortage ? kith_resolver_shortage : a->why;

	for (size_t i = 0; i < a->count && !is_srv(q->asked.host); i++)
		a->addrs[i].port = q->asked.port;
	q->asked.on_resolved(q->asked.ctx, q->asked.ticket, a->addrs, a->count,
			     a->count > 0 ? "" : why);
	free_question(loop, q);
}

static void on_deadline(struct ev_loop *loop, ev_timer *timer, int)
{
	reply(loop, KITH_CONTAINER(timer, struct question, deadline));
}

static void on_retry(struct ev_loop *, ev_timer *timer, int)
{
	struct question *q = KITH_CONTAINER(timer, struct question, retry);

	start_thread(q->lookup);
	q->awaited = q->lookup->running & ~q->failed;
}

/* Brings the deadline forward to this age of the question. */
static void limit_age(struct ev_loop *loop, struct question *q, double age_s)
{
	const double left_s = age_s - (double)(kith_clock_now() - q->asked_us) / KITH_SECOND;

	if (!ev_is_active(&q->deadline) || left_s >= ev_timer_remaining(loop, &q->deadline))
		return;
	ev_timer_stop(loop, &q->deadline);
	ev_timer_set(&q->deadline, left_s, 0.);
	ev_timer_start(loop, &q->deadline);
}

static void take_answer(struct ev_loop *loop, struct question *q, unsigned thread_bit,
			const struct kith_lookup_answer *answer)
{
	if (answer->count >= q->answer.count)
		q->answer = *answer;
	q->awaited &= ~thread_bit;
	if (q->awaited == 0 || (answer->count > 0 && !answer->is_incomplete)) {
		reply(loop, q);
		return;
	}
	q->failed |= thread_bit;
	limit_age(loop, q, q->asked.patience_s);
	if (answer->count > 0) /* a dead SRV target must not hold up the others for long */
		limit_age(loop, q, KITH_FIND_PATIENT_MIN_S);
}

/* --- lookups --- */

static void free_lookup(struct lookup *l)
{
	struct kith_resolver *r = l->resolver;

	for (struct kith_link *i = l->questions.next, *next; i != &l->questions; i = next) {
		next = i->next;
		free_question(r->loop, KITH_CONTAINER(i, struct question, link));
	}
	r->lookups[l->index] = NULL;
	r->lookup_count--;
	free(l);
}

static void end_thread(struct kith_resolver *r, const struct kith_lookup_answer *answer)
{
	struct lookup *l = r->lookups[answer->ticket / THREADS];
	const unsigned thread_bit = 1U << answer->ticket % THREADS;

	l->running &= ~thread_bit;
	r->thread_count--;
	/* The walk goes backwards, because a callback may append new questions. */
	for (struct kith_link *i = l->questions.prev, *prev; i != &l->questions; i = prev) {
		prev = i->prev;
		take_answer(r->loop, KITH_CONTAINER(i, struct question, link), thread_bit, answer);
	}
	if (l->running == 0)
		free_lookup(l);
}

static void on_answers(struct ev_loop *, ev_io *io, int)
{
	struct kith_lookup_answer answer;

	while (recv(io->fd, &answer, sizeof answer, MSG_DONTWAIT) == (ssize_t)sizeof answer)
		end_thread(io->data, &answer);
}

/* Returns the name's lookup or a new one; NULL in a shortage. */
static struct lookup *lookup_of(struct kith_resolver *r, const struct kith_resolver_question *q)
{
	const size_t size = strlen(q->host) + 1;
	struct lookup *l;
	size_t unused = 0;

	for (size_t i = 0; i < LOOKUPS_MAX; i++) {
		l = r->lookups[i];
		if (l == NULL)
			unused = i;
		else if (l->is_seed == q->is_seed && l->is_target == q->is_target &&
			 strcmp(l->host, q->host) == 0)
			return l;
	}
	l = r->lookup_count < lookups_max() ? malloc(sizeof *l + size) : NULL;
	if (l == NULL)
		return NULL;
	*l = (struct lookup){
		.resolver = r, .index = unused, .is_seed = q->is_seed, .is_target = q->is_target};
	memcpy(l->host, q->host, size);
	kith_list_init(&l->questions);
	r->lookups[unused] = l;
	r->lookup_count++;
	return l;
}

/* Returns false in a shortage. */
static bool add_question(struct lookup *l, const struct kith_resolver_question *asked)
{
	const unsigned started = start_thread(l);
	struct question *q = l->running != 0 ? malloc(sizeof *q) : NULL;

	if (q == NULL)
		return false;
	*q = (struct question){.lookup = l,
			       .asked = *asked,
			       .answer.why = "the system's resolver does not answer",
			       .awaited = started != 0 ? started : l->running,
			       .asked_us = kith_clock_now()};
	q->asked.host = l->host;
	kith_list_append(&l->questions, &q->link);
	ev_timer_init(&q->retry, on_retry, retry_first_s, retry_every_s);
	ev_timer_start(l->resolver->loop, &q->retry);
	ev_timer_init(&q->deadline, on_deadline, question_max_s, 0.);
	ev_timer_start(l->resolver->loop, &q->deadline);
	return true;
}

void kith_resolver_submit(struct kith_resolver *r, const struct kith_resolver_question *question)
{
	struct lookup *l = lookup_of(r, question);

	if (l != NULL && add_question(l, question))
		return;
	if (l != NULL && l->running == 0 && kith_list_is_empty(&l->questions))
		free_lookup(l);
	question->on_resolved(question->ctx, question->ticket, NULL, 0, kith_resolver_shortage);
}

void kith_resolver_ask(struct kith_resolver *r, const char *host, uint16_t port,
		       kith_resolved_f on_resolved, void *ctx, uint64_t ticket)
{
	const struct kith_resolver_question question = {.host = host,
							.port = port,
							.is_seed = true,
							.patience_s = question_max_s,
							.on_resolved = on_resolved,
							.ctx = ctx,
							.ticket = ticket};

	kith_resolver_submit(r, &question);
}

/* --- the resolver --- */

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
			free_lookup(r->lookups[i]);
	ev_io_stop(r->loop, &r->answers);
	close(r->fds[0]);
	close(r->fds[1]);
	free(r);
	*resolver = NULL;
}
