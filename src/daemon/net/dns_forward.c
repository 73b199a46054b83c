/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_forward.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/list.h"
#include "daemon/config/forwards.h"
#include "daemon/net/descriptors.h"
#include "daemon/net/dns_race.h"
#include "front/dns/dns_forward.h"
#include "api/state/problems.h"

#include <resolv.h>
#include <stdlib.h>
#include <string.h>

enum {
	QUESTIONS_MAX = 1024,
	WAITERS_MAX = 4096,
	GROUPS = 3, /* of a question: its first client, and the last two and three labels */
	BUCKETS = 4093,
	REREAD_S = 2 /* the file may be a chain of links, which inotify would not follow */
};

/* One client's query. */
struct waiter {
	struct kith_link link;
	struct kith_dns_asker asker;
	uint8_t query[]; /* as long as the question's */
};

/* All identical queries. */
struct question {
	struct kith_link link;
	uint16_t name_bucket, groups[GROUPS];
	bool is_outdated; /* a reload has changed the servers, so no query may join */
	struct kith_link waiters;
	struct kith_dns_forwarder *forwarder;
	struct kith_dns_race race;
	uint8_t query[];
};

struct kith_dns_forwarder {
	struct kith_host *host;
	struct kith_dns_counters *counters;
	struct kith_forwards forwards;
	ev_timer reread; /* of resolv.conf */
	struct kith_dns_servers servers;
	struct kith_link questions; /* the oldest comes first */
	size_t question_count;
	int load[BUCKETS]; /* the questions and waiters of each group */
	uint8_t failure[KITH_DNS_UPSTREAM_MAX];
};

static struct question *question_at(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct question, link);
}

/* --- servers --------------------------------------------------------------------------------- */

bool kith_dns_forwarder_is_on(const struct kith_dns_forwarder *f)
{
	return f->servers.count > 0;
}

bool kith_dns_forwarder_replaces_system(const struct kith_dns_forwarder *f)
{
	return f->servers.count > 0 && !f->forwards.follows_system;
}

void kith_dns_forwarder_problems(const struct kith_dns_forwarder *f, struct kith_condition *s)
{
	const struct kith_dns_upstream *worst = NULL;
	bool has_usable = false;

	for (const struct kith_dns_upstream *u = f->servers.all;
	     u < f->servers.all + f->servers.count; u++) {
		has_usable |= u->health == KITH_DNS_HEALTHY || u->health == KITH_DNS_CUT_OFF;
		if (u->health != KITH_DNS_HEALTHY && (worst == NULL || u->health < worst->health))
			worst = u;
	}
	if (f->forwards.follows_system && f->servers.count == 0)
		kith_problem(
			s,
			KITH_PROBLEM(DNS_FORWARD_SILENT, .is_note = true,
				     .hint = "add a server there, or name one in dns.forward"),
			"%s names no server but kithd, so queries for other domains are refused",
			_PATH_RESCONF);
	if (worst == NULL)
		return;
	if (worst->health == KITH_DNS_LOOPING)
		kith_problem(s, KITH_PROBLEM(DNS_FORWARD_LOOP, .is_note = has_usable), "%s",
			     worst->problem);
	else if (worst->health == KITH_DNS_REFUSING)
		kith_problem(s, KITH_PROBLEM(DNS_FORWARD_REFUSED, .is_note = has_usable), "%s",
			     worst->problem);
	else
		kith_problem(s, KITH_PROBLEM(DNS_FORWARD_SILENT, .is_note = has_usable), "%s",
			     worst->problem);
}

static void choose_servers(struct kith_dns_forwarder *f)
{
	FILE *resolv_conf = f->forwards.follows_system ? fopen(_PATH_RESCONF, "re") : NULL;
	struct kith_addr chosen[KITH_DNS_FORWARD_MAX] = {};
	const size_t count = kith_forwards_list(&f->forwards, resolv_conf, chosen);

	if (resolv_conf != NULL)
		fclose(resolv_conf);
	for (size_t i = 0; i < KITH_DNS_FORWARD_MAX; i++) {
		const struct kith_addr addr = chosen[i];

		if (i < f->servers.count ? kith_addr_eq(&f->servers.all[i].addr, &addr)
					 : i >= count)
			continue;
		for (struct kith_link *l = f->questions.next; l != &f->questions; l = l->next)
			question_at(l)->is_outdated = true;
		if (i < f->servers.count)
			kith_dns_upstream_stop(&f->servers.all[i]);
		if (i < count)
			kith_dns_upstream_start(&f->servers.all[i], f->host, addr);
	}
	f->servers.count = count;
}

static void on_reread(struct ev_loop *, ev_timer *timer, int)
{
	choose_servers(timer->data);
}

void kith_dns_forwarder_configure(struct kith_dns_forwarder *f, const struct kith_conf *c)
{
	kith_forwards_read(&f->forwards, c);
	choose_servers(f);
	f->reread.repeat = f->forwards.follows_system ? REREAD_S : 0;
	ev_timer_again(f->host->loop, &f->reread);
}

/* --- queries --------------------------------------------------------------------------------- */

static uint16_t bucket_of(struct kith_bytes key)
{
	unsigned hash = 0;

	for (size_t i = 0; i < key.len; i++)
		hash = (hash * 257 + kith_ascii_lower(key.p[i])) % BUCKETS;
	return (uint16_t)hash;
}

static void add_load(const struct question *q, int amount)
{
	for (size_t i = 0; i < GROUPS; i++)
		q->forwarder->load[q->groups[i]] += amount;
}

/* Answers the waiters of one ctx, or all for NULL. Returns how many had no usable reply. */
static size_t answer_waiters(struct question *q, const void *ctx, uint8_t *answer, size_t len)
{
	size_t failed = 0;

	for (struct kith_link *l = q->waiters.next, *next; l != &q->waiters; l = next) {
		struct waiter *w = KITH_CONTAINER(l, struct waiter, link);
		const struct kith_bytes query = {w->query, q->race.query.len};
		uint8_t failure[KITH_DNS_UPSTREAM_MAX];
		struct kith_bytes own;

		next = l->next;
		if (ctx != NULL && w->asker.ctx != ctx)
			continue;
		own = kith_dns_upstream_answer(query, w->asker.is_tcp, answer, len);
		failed += own.len == 0;
		if (own.len == 0)
			own = kith_dns_upstream_error(failure, query,
						      (struct kith_bytes){answer, len});
		w->asker.on_answer(w->asker.ctx, own);
		kith_list_remove(l);
		add_load(q, -1);
		q->forwarder->counters->forward_pending--;
		free(w);
	}
	return failed;
}

/* Returns the number of waiters, which get SERVFAIL. */
static size_t destroy(struct question *q)
{
	const size_t failed = answer_waiters(q, NULL, NULL, 0);

	kith_dns_race_stop(&q->race);
	kith_list_remove(&q->link);
	add_load(q, -1);
	q->forwarder->question_count--;
	free(q);
	return failed;
}

static void on_result(struct kith_dns_race *race, uint8_t *answer, size_t len, bool is_over)
{
	struct question *q = KITH_CONTAINER(race, struct question, race);

	q->forwarder->counters->forward_failed += answer_waiters(q, NULL, answer, len);
	if (is_over)
		(void)destroy(q);
}

/* Fails the oldest question of the busiest client and domain, so that a flood harms only itself. */
static void evict(struct kith_dns_forwarder *f)
{
	struct question *victim = NULL;
	int most = 0;

	for (struct kith_link *l = f->questions.next; l != &f->questions; l = l->next) {
		int load = 0;

		for (size_t i = 0; i < GROUPS; i++)
			load += f->load[question_at(l)->groups[i]];
		if (load > most) {
			most = load;
			victim = question_at(l);
		}
	}
	if (victim != NULL)
		f->counters->forward_limited += destroy(victim);
}

static bool is_full(const struct kith_dns_forwarder *f)
{
	return f->question_count >= QUESTIONS_MAX ||
	       f->question_count * f->servers.count >=
		       kith_fds_of(KITH_FDS_DNS_FORWARD, UINT32_MAX);
}

/* A query has come back if it is a probe, or if a looping server has yet to answer the same one. */
static bool has_looped(struct kith_dns_forwarder *f, struct kith_bytes query)
{
	bool may_loop = false;

	for (size_t i = 0; i < f->servers.count; i++) {
		if (kith_dns_upstream_catch(&f->servers.all[i], query))
			return true;
		may_loop |= kith_dns_upstream_loops(&f->servers.all[i], query);
	}
	for (struct kith_link *l = f->questions.next; may_loop && l != &f->questions; l = l->next) {
		const struct kith_dns_race *race = &question_at(l)->race;

		if (kith_dns_upstream_is_same(race->query, query) && kith_dns_race_is_looping(race))
			return true;
	}
	return false;
}

/* Returns NULL without memory. */
static struct question *join_or_start(struct kith_dns_forwarder *f,
				      const struct kith_dns_asker *asker, struct kith_bytes query)
{
	const struct kith_dns_name name = kith_dns_upstream_name(query);
	const uint16_t name_bucket = bucket_of((struct kith_bytes){name.b, name.len});
	struct question *q;

	for (struct kith_link *l = f->questions.next; l != &f->questions; l = l->next) {
		q = question_at(l);
		if (q->name_bucket == name_bucket && !q->is_outdated &&
		    q->race.is_tcp == asker->is_tcp &&
		    kith_dns_upstream_is_identical(q->race.query, query)) {
			kith_dns_race_join(&q->race);
			return q;
		}
	}
	if (is_full(f))
		evict(f);
	q = malloc(sizeof(*q) + query.len);
	if (q == NULL)
		return NULL;
	*q = (struct question){
		.name_bucket = name_bucket,
		.groups = {bucket_of((struct kith_bytes){asker->addr.ip, sizeof(asker->addr.ip)}),
			   bucket_of(kith_dns_name_suffix(&name, 2)),
			   bucket_of(kith_dns_name_suffix(&name, 3))},
		.forwarder = f,
		.race = {.loop = f->host->loop,
			 .servers = &f->servers,
			 .query = {q->query, query.len},
			 .is_tcp = asker->is_tcp,
			 .on_result = on_result},
	};
	memcpy(q->query, query.p, query.len);
	kith_list_init(&q->waiters);
	kith_list_append(&f->questions, &q->link);
	f->question_count++;
	add_load(q, 1);
	kith_dns_race_start(&q->race);
	return q;
}

struct kith_bytes kith_dns_forward(struct kith_dns_forwarder *f, const struct kith_dns_asker *asker,
				   struct kith_bytes query)
{
	struct question *q;
	struct waiter *w;

	if (has_looped(f, query)) {
		f->counters->forward_looped++;
		return kith_dns_upstream_failure(f->failure, query);
	}
	while (f->counters->forward_pending >= WAITERS_MAX)
		evict(f);
	q = join_or_start(f, asker, query);
	w = q != NULL ? malloc(sizeof(*w) + query.len) : NULL;
	if (w == NULL) {
		f->counters->forward_failed++;
		return kith_dns_upstream_failure(f->failure, query);
	}
	w->asker = *asker;
	memcpy(w->query, query.p, query.len);
	kith_list_append(&q->waiters, &w->link);
	add_load(q, 1);
	f->counters->forward_pending++;
	return (struct kith_bytes){NULL, 0};
}

void kith_dns_forward_cancel(struct kith_dns_forwarder *f, const void *ctx)
{
	for (struct kith_link *l = f->questions.next; l != &f->questions; l = l->next)
		(void)answer_waiters(question_at(l), ctx, NULL, 0);
}

struct kith_dns_forwarder *kith_dns_forwarder_new(struct kith_host *host,
						  struct kith_dns_counters *counters)
{
	struct kith_dns_forwarder *f = malloc(sizeof(*f));

	if (f != NULL) {
		*f = (struct kith_dns_forwarder){.host = host, .counters = counters};
		kith_list_init(&f->questions);
		ev_init(&f->reread, on_reread);
		f->reread.data = f;
	}
	return f;
}

void kith_dns_forwarder_free(struct kith_dns_forwarder **forwarder)
{
	struct kith_dns_forwarder *f = *forwarder;

	if (f == NULL)
		return;
	for (struct kith_link *l = f->questions.next, *next; l != &f->questions; l = next) {
		next = l->next;
		(void)destroy(question_at(l));
	}
	for (size_t i = 0; i < f->servers.count; i++)
		kith_dns_upstream_stop(&f->servers.all[i]);
	ev_timer_stop(f->host->loop, &f->reread);
	free(f);
	*forwarder = NULL;
}
