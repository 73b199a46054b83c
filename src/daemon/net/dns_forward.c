/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_forward.h"
#include "base/addr.h"
#include "base/list.h"
#include "daemon/config/networks.h"
#include "daemon/net/dns_upstream.h"
#include "query/front/dns/dns_forward.h"
#include "query/state/problems.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

enum {
	PENDING_MAX = 256,
	LIMIT_SHARE = 8 /* each query has a socket: at most an eighth of the descriptor limit */
};

/* glibc and musl give up after five seconds. */
static const double next_server_after_s = 1., last_server_timeout_s = 4.;

struct pending {
	struct kith_link link;
	struct kith_dns_forwarder *forwarder;
	struct kith_dns_asker asker;
	struct kith_dns_exchange *exchange; /* owned */
	struct kith_addr server;	    /* of the exchange; a reload may have removed it */
	unsigned tried;			    /* one bit for each server */
	struct kith_bytes query;	    /* in `bytes` */
	uint8_t bytes[KITH_DNS_UPSTREAM_MAX];
};

struct kith_dns_forwarder {
	struct kith_host *host;
	struct kith_dns_counters *counters;
	struct kith_dns_upstream servers[KITH_DNS_FORWARD_MAX];
	size_t server_count;
	struct kith_link pending;
	uint8_t failure[KITH_DNS_UPSTREAM_MAX];
};

/* --- servers --------------------------------------------------------------------------------- */

static struct kith_dns_upstream *find_server(struct kith_dns_forwarder *f,
					     const struct kith_addr *a)
{
	for (size_t i = 0; i < f->server_count; i++)
		if (kith_addr_eq(&f->servers[i].addr, a))
			return &f->servers[i];
	return NULL;
}

/* Returns the first of the healthiest servers that are not in `tried`, or NULL. */
static struct kith_dns_upstream *best_server(struct kith_dns_forwarder *f, unsigned tried)
{
	struct kith_dns_upstream *best = NULL;

	for (size_t i = 0; i < f->server_count; i++)
		if ((tried & 1U << i) == 0 && (best == NULL || f->servers[i].health < best->health))
			best = &f->servers[i];
	return best;
}

bool kith_dns_forwarder_serves(const struct kith_dns_forwarder *f, const struct kith_addr *client)
{
	return f->server_count > 0 && kith_networks_is_local(f->host->local_networks, client);
}

void kith_dns_forwarder_problems(const struct kith_dns_forwarder *f, struct kith_condition *s)
{
	const struct kith_dns_upstream *worst = NULL;
	bool has_usable = false;

	for (const struct kith_dns_upstream *u = f->servers; u < f->servers + f->server_count;
	     u++) {
		if (u->health < KITH_DNS_LOOPING)
			has_usable = true;
		else if (worst == NULL || u->health < worst->health)
			worst = u;
	}
	if (worst == NULL)
		return;
	if (worst->health == KITH_DNS_LOOPING)
		kith_problem(s, KITH_PROBLEM(DNS_FORWARD_LOOP, .is_note = has_usable), "%s",
			     worst->problem);
	else
		kith_problem(s, KITH_PROBLEM(DNS_FORWARD_SILENT, .is_note = has_usable), "%s",
			     worst->problem);
}

void kith_dns_forwarder_configure(struct kith_dns_forwarder *f, const struct kith_conf *c)
{
	const enum kith_option_id id = KITH_OPTION_DNS_FORWARD;
	const size_t count = kith_conf_count(c, id);

	for (size_t i = 0; i < KITH_DNS_FORWARD_MAX; i++) {
		struct kith_addr addr = {0};

		if (i < count)
			addr = kith_option_addr(&kith_options[id], kith_conf_item(c, id, i));
		if (i < f->server_count && kith_addr_eq(&f->servers[i].addr, &addr))
			continue;
		if (i < f->server_count)
			kith_dns_upstream_stop(&f->servers[i]);
		if (i < count)
			kith_dns_upstream_start(&f->servers[i], f->host, addr);
	}
	f->server_count = count;
}

/* --- queries --------------------------------------------------------------------------------- */

static void destroy(struct pending *p)
{
	kith_dns_exchange_free(&p->exchange);
	kith_list_remove(&p->link);
	p->forwarder->counters->forward_pending--;
	free(p);
}

/* on_answer may cancel the asker's other queries, but no longer finds this one. */
static void finish(struct pending *p, struct kith_bytes answer)
{
	const struct kith_dns_asker asker = p->asker;

	p->asker.ctx = NULL;
	asker.on_answer(asker.ctx, answer);
	destroy(p);
}

static void on_done(void *ctx, uint8_t *answer, size_t len, bool is_silent);

/* Returns false if no server is left. */
static bool try_next(struct pending *p)
{
	struct kith_dns_forwarder *f = p->forwarder;
	const struct kith_dns_upstream *u = best_server(f, p->tried), *next;
	struct kith_dns_request request = {
		.query = p->query, .is_tcp = p->asker.is_tcp, .on_done = on_done, .ctx = p};

	kith_dns_exchange_free(&p->exchange);
	if (u == NULL)
		return false;
	p->tried |= 1U << (u - f->servers);
	next = best_server(f, p->tried);
	request.server = p->server = u->addr;
	/* A slow answer is worth more than an early turn to a server that is known to fail. */
	request.timeout_s =
		next != NULL && (next->health < KITH_DNS_LOOPING || next->health == u->health)
			? next_server_after_s
			: last_server_timeout_s;
	p->exchange = kith_dns_exchange_start(f->host->loop, &request);
	return p->exchange != NULL;
}

static void on_done(void *ctx, uint8_t *answer, size_t len, bool is_silent)
{
	struct pending *p = ctx;
	struct kith_dns_forwarder *f = p->forwarder;
	struct kith_dns_upstream *u = find_server(f, &p->server);
	const struct kith_bytes relayed =
		kith_dns_upstream_answer(p->query, p->asker.is_tcp, answer, len);

	if (u != NULL && (answer != NULL || is_silent))
		kith_dns_upstream_report(u, answer != NULL);
	if (u != NULL && is_silent)
		kith_dns_upstream_suspect(u, p->query);
	if (relayed.len > 0) {
		finish(p, relayed);
	} else if (!try_next(p)) {
		f->counters->forward_failed++;
		finish(p, kith_dns_upstream_failure(f->failure, p->query));
	}
}

/* A query has come back if it is a probe, or if a looping server has yet to answer the same one. */
static bool has_looped(struct kith_dns_forwarder *f, struct kith_bytes query)
{
	for (size_t i = 0; i < f->server_count; i++)
		if (kith_dns_upstream_catch(&f->servers[i], query))
			return true;
	for (struct kith_link *l = f->pending.next; l != &f->pending; l = l->next) {
		const struct pending *p = KITH_CONTAINER(l, struct pending, link);
		const struct kith_dns_upstream *u = find_server(f, &p->server);

		if (u != NULL && u->health == KITH_DNS_LOOPING &&
		    kith_dns_upstream_is_same(p->query, query))
			return true;
	}
	return false;
}

/* A client may hold as many places as it leaves free, so one client gets at most half of them. */
static bool has_room(const struct kith_dns_forwarder *f, const struct kith_addr *client)
{
	uint64_t max = PENDING_MAX, own = 0;
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur / LIMIT_SHARE < max)
		max = files.rlim_cur / LIMIT_SHARE;
	for (struct kith_link *l = f->pending.next; l != &f->pending; l = l->next)
		own += kith_addr_same_host(&KITH_CONTAINER(l, struct pending, link)->asker.addr,
					   client);
	return f->counters->forward_pending + own < max;
}

static bool start(struct kith_dns_forwarder *f, const struct kith_dns_asker *asker,
		  struct kith_bytes query)
{
	struct pending *p = malloc(sizeof(*p));

	if (p == NULL)
		return false;
	*p = (struct pending){.forwarder = f, .asker = *asker, .query = {p->bytes, query.len}};
	memcpy(p->bytes, query.p, query.len);
	kith_list_append(&f->pending, &p->link);
	f->counters->forward_pending++;
	if (try_next(p))
		return true;
	destroy(p);
	return false;
}

struct kith_bytes kith_dns_forward(struct kith_dns_forwarder *f, const struct kith_dns_asker *asker,
				   struct kith_bytes query)
{
	if (has_looped(f, query)) {
		f->counters->forward_looped++;
	} else if (!has_room(f, &asker->addr)) {
		f->counters->forward_limited++;
		kith_dns_upstream_suspect(best_server(f, 0),
					  query); /* a loop fills the table at once */
	} else if (start(f, asker, query)) {
		return (struct kith_bytes){NULL, 0};
	} else {
		f->counters->forward_failed++;
	}
	return kith_dns_upstream_failure(f->failure, query);
}

void kith_dns_forward_cancel(struct kith_dns_forwarder *f, const void *ctx)
{
	for (struct kith_link *l = f->pending.next, *next; l != &f->pending; l = next) {
		struct pending *p = KITH_CONTAINER(l, struct pending, link);

		next = l->next;
		if (p->asker.ctx == ctx)
			destroy(p);
	}
}

struct kith_dns_forwarder *kith_dns_forwarder_new(struct kith_host *host,
						  struct kith_dns_counters *counters)
{
	struct kith_dns_forwarder *f = malloc(sizeof(*f));

	if (f != NULL) {
		*f = (struct kith_dns_forwarder){.host = host, .counters = counters};
		kith_list_init(&f->pending);
	}
	return f;
}

void kith_dns_forwarder_free(struct kith_dns_forwarder **forwarder)
{
	struct kith_dns_forwarder *f = *forwarder;

	if (f == NULL)
		return;
	while (!kith_list_is_empty(&f->pending)) {
		struct pending *p = KITH_CONTAINER(f->pending.next, struct pending, link);

		finish(p, kith_dns_upstream_failure(f->failure, p->query));
	}
	for (size_t i = 0; i < f->server_count; i++)
		kith_dns_upstream_stop(&f->servers[i]);
	free(f);
	*forwarder = NULL;
}
