/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_cache.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "base/list.h"
#include "daemon/net/resolve.h"
#include "host/clock.h"
#include "host/lookup.h"
#include "front/dns/dns_forward.h"

#include <ev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum {
	ENTRIES_MAX = 256,
	FAMILIES = 2,
	NAME_SIZE = KITH_DNS_NAME_MAX + 2,
	ANY_PORT = 1 /* the resolver drops addresses with port 0 */
};

static const kith_us refresh_after = 10 * KITH_SECOND;
static const kith_us retry_after = KITH_SECOND;
static const kith_us stale_after = 60 * KITH_SECOND;
static const double wait_short_s = .3; /* below the time-out of libnss_kith */
static const double wait_long_s = 2.;  /* for a query without any address */

/* The query for one address family. */
struct query {
	struct entry *entry;
	int family;
	bool is_tcp, lacks_edns, is_due;
};

/* A lookup through dns.forward. */
struct forwarded {
	struct kith_dns_name name;
	struct query queries[FAMILIES];
	unsigned pending; /* queries */
	struct kith_lookup_answer result;
};

struct entry {
	struct kith_dns_cache *cache;
	size_t index;
	struct forwarded forwarded;
	char name[NAME_SIZE];
	struct kith_addr addrs[KITH_RESOLVED_MAX];
	size_t count;
	kith_us used_at, resolved_at;
	bool is_resolving, has_failed;
	bool is_slow;  /* the lookup has outlasted wait_short_s */
	ev_timer wait; /* active while queries wait for the lookup */
	ev_timer step; /* continues a lookup outside the forwarder's callback */
};

struct kith_dns_cache {
	struct ev_loop *loop;
	struct kith_limit_counters *limits;
	struct kith_dns_forwarder *forwarder;
	bool is_ending;
	struct kith_resolver *resolver; /* owned; created for the first lookup */
	void (*on_settled)(void *ctx);
	void *ctx;
	struct entry *entries[ENTRIES_MAX];
	size_t count;
};

static void on_wait_over(struct ev_loop *loop, ev_timer *timer, int)
{
	const struct kith_dns_cache *cache = timer->data;
	struct entry *e = KITH_CONTAINER(timer, struct entry, wait);

	if (e->is_slow || e->count > 0)
		ev_timer_stop(loop, timer);
	e->is_slow = true;
	cache->on_settled(cache->ctx);
}

static void on_resolved(void *ctx, uint64_t index, const struct kith_addr *addrs, size_t count,
			const char *)
{
	struct kith_dns_cache *cache = ctx;
	struct entry *e = cache->entries[index];

	e->is_resolving = false;
	e->has_failed = count == 0;
	e->resolved_at = kith_clock_now();
	if (count > 0) {
		memcpy(e->addrs, addrs, count * sizeof(*addrs));
		e->count = count;
	}
	/* The resolver may call back in the middle of an answer, so the loop resumes the queries. */
	ev_timer_stop(cache->loop, &e->wait);
	ev_feed_event(cache->loop, &e->wait, EV_TIMER);
}

static void ask_system(const struct entry *e)
{
	struct kith_dns_cache *cache = e->cache;
	const struct kith_resolver_question question = {.host = e->name,
							.port = ANY_PORT,
							.is_target = true,
							.patience_s =
								(double)refresh_after / KITH_SECOND,
							.on_resolved = on_resolved,
							.ctx = cache,
							.ticket = e->index};

	if (cache->resolver == NULL)
		cache->resolver = kith_resolver_new(cache->loop);
	if (cache->resolver != NULL)
		kith_resolver_submit(cache->resolver, &question);
	else
		on_resolved(cache, e->index, NULL, 0, "");
}

static void on_addr(void *ctx, struct kith_addr addr)
{
	struct forwarded *f = ctx;

	addr.port = ANY_PORT;
	kith_lookup_add(&f->result, addr);
}

/* Returns true if the query is to be repeated. Each fallback is tried once. */
static bool fall_back(struct query *q, struct kith_bytes answer)
{
	const enum kith_dns_fallback fallback = kith_dns_upstream_fallback(answer);

	if (fallback == KITH_DNS_OVER_TCP && !q->is_tcp)
		q->is_tcp = true;
	else if (fallback == KITH_DNS_WITHOUT_EDNS && !q->lacks_edns)
		q->lacks_edns = true;
	else
		return false;
	return true;
}

static void on_forwarded(void *ctx, struct kith_bytes answer)
{
	struct query *q = ctx;
	struct entry *e = q->entry;
	struct forwarded *f = &e->forwarded;
	const size_t found_before = f->result.found;

	if (e->cache->is_ending)
		return;
	kith_dns_upstream_addrs(answer, on_addr, f);
	q->is_due = f->result.found == found_before && fall_back(q, answer);
	if (q->is_due || --f->pending > 0) {
		ev_feed_event(e->cache->loop, &e->step, EV_TIMER);
		return;
	}
	(void)ev_clear_pending(e->cache->loop, &e->step);
	if (f->result.found > 0)
		on_resolved(e->cache, e->index, f->result.addrs, f->result.count, "");
	else
		ask_system(e);
}

static void ask_forwarder(struct query *q)
{
	const struct kith_dns_asker asker = {
		.is_tcp = q->is_tcp, .on_answer = on_forwarded, .ctx = q};
	struct kith_dns_forwarder *forwarder = q->entry->cache->forwarder;
	uint8_t out[KITH_DNS_UPSTREAM_MAX];
	const struct kith_bytes query =
		kith_dns_upstream_lookup(out, &q->entry->forwarded.name, q->family, !q->lacks_edns);
	struct kith_bytes failure;

	q->is_due = false;
	/* A reload may have removed the servers since the first attempt. */
	if (!kith_dns_forwarder_is_on(forwarder)) {
		on_forwarded(q, (struct kith_bytes){NULL, 0});
		return;
	}
	failure = kith_dns_forward(forwarder, &asker, query);
	if (failure.len > 0)
		on_forwarded(q, failure);
}

/* Sends the repeats, and resumes the clients of a family that already has its addresses. */
static void on_step(struct ev_loop *, ev_timer *timer, int)
{
	struct entry *e = KITH_CONTAINER(timer, struct entry, step);

	for (size_t i = 0; i < FAMILIES; i++)
		if (e->forwarded.queries[i].is_due)
			ask_forwarder(&e->forwarded.queries[i]);
	if (e->forwarded.result.found > 0 && ev_is_active(&e->wait))
		e->cache->on_settled(e->cache->ctx);
}

static void refresh(struct kith_dns_cache *cache, size_t index, kith_us now)
{
	struct entry *e = cache->entries[index];
	const kith_us age = now - e->resolved_at;
	struct kith_dns_name name;

	if (e->is_resolving || age < (e->has_failed ? retry_after : refresh_after))
		return;
	if (age >= stale_after) {
		e->is_slow = false;
		ev_timer_set(&e->wait, wait_short_s, wait_long_s - wait_short_s);
		ev_timer_start(cache->loop, &e->wait);
	}
	e->is_resolving = true;
	if (kith_dns_forwarder_replaces_system(cache->forwarder) &&
	    kith_dns_name_read(&name, kith_bytes_of(e->name))) {
		e->forwarded = (struct forwarded){
			.name = name,
			.queries = {{.entry = e, .family = 4}, {.entry = e, .family = 6}},
			.pending = FAMILIES};
		for (size_t i = 0; i < FAMILIES; i++)
			ask_forwarder(&e->forwarded.queries[i]);
	} else {
		ask_system(e);
	}
}

/* Returns a new slot, the least recently used one, or ENTRIES_MAX. Names in use are not evicted,
 * because waiting queries would evict each other's names for ever. */
static size_t free_slot(struct kith_dns_cache *cache, kith_us now)
{
	kith_us oldest = now - refresh_after;
	size_t index = ENTRIES_MAX;

	if (cache->count < ENTRIES_MAX) {
		cache->entries[cache->count] = malloc(sizeof(struct entry));
		return cache->entries[cache->count] != NULL ? cache->count++ : ENTRIES_MAX;
	}
	for (size_t i = 0; i < cache->count; i++) {
		struct entry *e = cache->entries[i];

		if (!e->is_resolving && !ev_is_pending(&e->wait) && e->used_at < oldest) {
			oldest = e->used_at;
			index = i;
		}
	}
	return index;
}

/* Returns the index of the name's entry, or ENTRIES_MAX when the cache is full. */
static size_t find_or_add(struct kith_dns_cache *cache, const char name[NAME_SIZE], kith_us now)
{
	struct entry *e;
	size_t index;

	for (index = 0; index < cache->count; index++)
		if (strcasecmp(cache->entries[index]->name, name) == 0)
			return index;
	index = free_slot(cache, now);
	if (index == ENTRIES_MAX)
		return index;
	e = cache->entries[index];
	*e = (struct entry){.cache = cache, .index = index, .resolved_at = now - stale_after};
	memcpy(e->name, name, sizeof(e->name));
	ev_init(&e->wait, on_wait_over);
	ev_init(&e->step, on_step);
	e->wait.data = cache;
	return index;
}

struct kith_dns_lookup kith_dns_cache_lookup(void *ctx, struct kith_bytes host)
{
	struct kith_dns_cache *cache = ctx;
	const kith_us now = kith_clock_now();
	char name[NAME_SIZE] = "";
	struct entry *e;
	size_t index;

	/* The name is absolute, as in the SRV record. A search domain could lead back to kithd. */
	(void)snprintf(name, sizeof(name), "%.*s%s", (int)host.len, (const char *)host.p,
		       host.p[host.len - 1] == '.' ? "" : ".");
	index = find_or_add(cache, name, now);
	if (index == ENTRIES_MAX) {
		cache->limits->dns_host_names++;
		return (struct kith_dns_lookup){.count = 0};
	}
	e = cache->entries[index];
	e->used_at = now;
	refresh(cache, index, now);
	return (struct kith_dns_lookup){
		.addrs = e->addrs,
		.count = e->count,
		.is_pending = ev_is_active(&e->wait) && !e->is_slow,
		.is_slow = ev_is_active(&e->wait) && e->is_slow,
		.early = e->forwarded.result.addrs,
		.early_count = e->forwarded.pending > 0 ? e->forwarded.result.count : 0,
	};
}

void kith_dns_cache_expire(struct kith_dns_cache *cache)
{
	for (size_t i = 0; i < cache->count; i++)
		cache->entries[i]->resolved_at = kith_clock_now() - stale_after;
}

struct kith_dns_cache *kith_dns_cache_new(struct kith_host *host,
					  struct kith_dns_forwarder *forwarder,
					  void (*on_settled)(void *ctx), void *ctx)
{
	struct kith_dns_cache *cache = malloc(sizeof(*cache));

	if (cache != NULL)
		*cache = (struct kith_dns_cache){.loop = host->loop,
						 .forwarder = forwarder,
						 .limits = &host->limits,
						 .on_settled = on_settled,
						 .ctx = ctx};
	return cache;
}

void kith_dns_cache_free(struct kith_dns_cache **cache)
{
	struct kith_dns_cache *c = *cache;

	if (c == NULL)
		return;
	c->is_ending = true;
	kith_resolver_free(&c->resolver);
	for (size_t i = 0; i < c->count; i++) {
		for (size_t k = 0; k < FAMILIES; k++)
			kith_dns_forward_cancel(c->forwarder, &c->entries[i]->forwarded.queries[k]);
		ev_timer_stop(c->loop, &c->entries[i]->step);
		ev_timer_stop(c->loop, &c->entries[i]->wait);
		free(c->entries[i]);
	}
	free(c);
	*cache = NULL;
}
