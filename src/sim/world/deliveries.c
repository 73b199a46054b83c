/* SPDX-License-Identifier: ISC */
#include "sim/world/deliveries.h"

#include "sim/common/hash.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum { EVENT_HEAP_BYTES = 1400, LOGS_PER_ORIGIN = 8 };

/* Half the lifetime of an event, which allows for any drift of a monotonic clock. */
#define FRESH_US (KITH_USER_EVENTS_KEPT_S * KITH_SECOND / 2)

struct sent {
	uint32_t seq;
	uint64_t digest;
	kith_us fresh_until; /* time of the run; 0 if the origin's wall clock was wrong */
};

/* The events of one origin and epoch. */
struct log {
	struct log *next;
	uint32_t epoch, count;
	struct sent *sent;    /* owned; an origin that lost its epoch can repeat a seq */
	uint32_t delivered[]; /* by host: the last seq in its current process */
};

struct host {
	struct log *logs; /* owned; newest first */
	kith_us began_us; /* as a member, on its own clock */
	bool is_clock_off;
};

struct deliveries {
	checker_fail_fn *fail;
	void *ctx;
	size_t sent_count;
	uint32_t host_count;
	struct host hosts[] __attribute__((counted_by(host_count)));
};

struct deliveries *deliveries_new(uint32_t hosts, checker_fail_fn *fail, void *ctx)
{
	struct deliveries *d = calloc(1, sizeof(*d) + hosts * sizeof(struct host));

	assert(d != NULL);
	d->fail = fail;
	d->ctx = ctx;
	d->host_count = hosts;
	return d;
}

void deliveries_free(struct deliveries *d)
{
	for (uint32_t i = 0; i < d->host_count; i++)
		for (struct log *log = d->hosts[i].logs, *next; log != NULL; log = next) {
			next = log->next;
			free(log->sent);
			free(log);
		}
	free(d);
}

void deliveries_begin(struct deliveries *d, uint32_t host)
{
	d->hosts[host].began_us = KITH_NEVER;
	d->hosts[host].is_clock_off = false;
	for (uint32_t i = 0; i < d->host_count; i++)
		for (struct log *log = d->hosts[i].logs; log != NULL; log = log->next)
			log->delivered[host] = 0;
}

void deliveries_durable(struct deliveries *d, uint32_t host, kith_us clock_us)
{
	if (d->hosts[host].began_us == KITH_NEVER)
		d->hosts[host].began_us = clock_us;
}

void deliveries_clock_off(struct deliveries *d, uint32_t host)
{
	d->hosts[host].is_clock_off = true;
}

static uint64_t digest_of(const struct kith_broadcast *e)
{
	const struct kith_bytes parts[] = {e->content.name, e->content.payload, e->content.filter};
	uint64_t digest = sim_hash_word(e->ltime, e->content.coalesce);

	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		digest = sim_hash_word(digest, sim_hash(parts[i].p, parts[i].len));
	return digest;
}

static struct log *find_log(const struct host *origin, uint32_t epoch)
{
	struct log *log = origin->logs;

	while (log != NULL && log->epoch != epoch)
		log = log->next;
	return log;
}

void deliveries_sent(struct deliveries *d, uint32_t origin, const struct kith_broadcast *e,
		     kith_us now)
{
	struct host *h = &d->hosts[origin];
	struct log *log = find_log(h, e->epoch);
	struct sent *sent;

	if (log == NULL) {
		log = calloc(1, sizeof(*log) + d->host_count * sizeof(uint32_t));
		assert(log != NULL);
		log->epoch = e->epoch;
		log->next = h->logs;
		h->logs = log;
	}
	sent = realloc(log->sent, (log->count + 1) * sizeof(*sent));
	assert(sent != NULL);
	sent[log->count++] =
		(struct sent){e->seq, digest_of(e), h->is_clock_off ? 0 : now + FRESH_US};
	log->sent = sent;
	d->sent_count++;
}

static const struct sent *find_sent(const struct log *log, const struct kith_broadcast *e)
{
	const uint64_t digest = digest_of(e);

	for (uint32_t i = e->seq - 1; log != NULL && i < log->count; i++)
		if (log->sent[i].seq == e->seq && log->sent[i].digest == digest)
			return &log->sent[i];
	return NULL;
}

/* Returns the rule that a delivery breaks, or NULL. */
static const char *problem_of(const struct host *h, uint32_t last_seq, const struct sent *sent,
			      const struct kith_broadcast *e, kith_us now)
{
	const bool is_history = last_seq == 0 && e->sent < h->began_us;

	if (sent == NULL)
		return "differs from the event that was sent";
	if (e->seq <= last_seq)
		return "is repeated or out of order";
	if (e->lost != e->seq - last_seq - 1 && !(is_history && e->lost == 0))
		return "misreports the gap before it";
	if (e->expired && now < sent->fresh_until && !h->is_clock_off)
		return "expired early";
	return NULL;
}

void deliveries_delivered(struct deliveries *d, uint32_t host, uint32_t origin,
			  const struct kith_broadcast *e, kith_us now)
{
	struct log *log = find_log(&d->hosts[origin], e->epoch);
	const uint32_t last_seq = log != NULL ? log->delivered[host] : 0;
	const char *problem = problem_of(&d->hosts[host], last_seq, find_sent(log, e), e, now);
	char text[160];

	if (log != NULL)
		log->delivered[host] = e->seq;
	if (problem == NULL)
		return;
	snprintf(text, sizeof(text), "event %u/%u of member %u %s (previous seq %u, lost %u)",
		 e->epoch, e->seq, origin, problem, last_seq, e->lost);
	d->fail(d->ctx, host, CHECKER_DELIVERY, text);
}

bool deliveries_caught_up(const struct deliveries *d, uint32_t host, uint32_t peer, uint32_t origin,
			  kith_us calm_us)
{
	const struct log *log = d->hosts[origin].logs;
	char text[160];

	for (int i = 0; log != NULL && i < LOGS_PER_ORIGIN; log = log->next, i++) {
		if (log->delivered[host] >= log->delivered[peer])
			continue;
		snprintf(text, sizeof(text), "it is at event %u/%u of member %u, host %u at %u/%u",
			 log->epoch, log->delivered[host], origin, peer, log->epoch,
			 log->delivered[peer]);
		if (calm_us >= DELIVERIES_REPAIR_US)
			d->fail(d->ctx, host, CHECKER_CAUGHT_UP, text);
		return false;
	}
	return true;
}

size_t deliveries_heap_bytes(const struct deliveries *d)
{
	return d->sent_count * EVENT_HEAP_BYTES;
}
