/* SPDX-License-Identifier: ISC */
#include "core/broadcast/journal.h"

#include "base/check.h"
#include "base/cur.h"
#include "base/mem.h"
#include "base/search.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include <string.h>

/* A member that was away for up to this long learns how many events it missed. */
#define ADVERTISED_FOR (24 * 3600 * KITH_SECOND)

static bool reserve(struct kith_node *n, struct kith_pointers *v, uint32_t more)
{
	void *at = v->at;
	const bool ok = kith_mem_grow(&n->alloc, &at, &v->room, v->count + more, sizeof(void *));

	v->at = at;
	return ok;
}

static void insert(struct kith_pointers *v, uint32_t i, void *item)
{
	memmove(v->at + i + 1, v->at + i, (v->count++ - i) * sizeof(void *));
	v->at[i] = item;
}

static void erase(struct kith_pointers *v, uint32_t i)
{
	memmove(v->at + i, v->at + i + 1, (--v->count - i) * sizeof(void *));
}

/* Returns the position of the first item that is not below the key. */
static uint32_t seek(const struct kith_pointers *v, bool (*is_below)(const void *, const void *),
		     const void *key)
{
	return KITH_LOWER_BOUND(i, v->count, is_below(v->at[i], key));
}

static bool is_below_origin(const void *log, const void *mid)
{
	return memcmp(&((const struct kith_event_log *)log)->origin, mid, sizeof(struct kith_mid)) <
	       0;
}

static bool is_below_seq(const void *event, const void *seq)
{
	return ((const struct kith_stored_event *)event)->envelope.seq < *(const uint32_t *)seq;
}

static bool is_up_to_index(const void *event, const void *index)
{
	return ((const struct kith_stored_event *)event)->index <= *(const uint64_t *)index;
}

struct kith_stored_event *kith_journal_from(const struct kith_event_log *log, uint32_t seq)
{
	const uint32_t i = seek(&log->events, is_below_seq, &seq);

	return i < log->events.count ? log->events.at[i] : NULL;
}

struct kith_stored_event *kith_journal_after(const struct kith_node *n, uint64_t index)
{
	const struct kith_pointers *journal = &n->broadcasts->journal;
	const uint32_t i = seek(journal, is_up_to_index, &index);

	return i < journal->count ? journal->at[i] : NULL;
}

static void drop_event(struct kith_node *n, struct kith_stored_event *e)
{
	struct kith_broadcasts *b = n->broadcasts;

	if (e->index != 0) {
		erase(&b->journal, seek(&b->journal, is_up_to_index, &e->index) - 1);
	} else {
		e->log->waiting--;
		b->waiting--;
	}
	erase(&e->log->events, seek(&e->log->events, is_below_seq, &e->envelope.seq));
	kith_mem_free(&n->alloc, e);
}

static void drop_log(struct kith_node *n, uint32_t position)
{
	struct kith_broadcasts *b = n->broadcasts;
	struct kith_event_log *log = b->logs.at[position];

	for (uint32_t i = log->events.count; i-- > 0;)
		drop_event(n, log->events.at[i]);
	b->digests[kith_event_range(&log->origin)] -= log->digest;
	kith_list_remove(&log->fetch.link);
	kith_fact_unref(n, &log->certificate->fact);
	kith_mem_free(&n->alloc, log->events.at);
	kith_mem_free(&n->alloc, log);
	erase(&b->logs, position);
}

/* The logs of one origin, and the place of an epoch among them. */
struct span {
	uint32_t first, count, older;
	struct kith_event_log *match;
};

static struct span find_span(const struct kith_node *n, const struct kith_mid *origin,
			     uint32_t epoch)
{
	const struct kith_pointers *logs = &n->broadcasts->logs;
	struct span s = {.first = seek(logs, is_below_origin, origin)};

	for (; s.first + s.count < logs->count; s.count++) {
		struct kith_event_log *log = logs->at[s.first + s.count];

		if (memcmp(&log->origin, origin, sizeof(*origin)) != 0)
			break;
		s.older += log->epoch < epoch;
		if (log->epoch == epoch)
			s.match = log;
	}
	return s;
}

struct kith_event_log *kith_journal_find(const struct kith_node *n, const struct kith_mid *origin,
					 uint32_t epoch)
{
	return find_span(n, origin, epoch).match;
}

struct kith_cert_fact *kith_journal_certificate(const struct kith_node *n,
						const struct kith_mid *origin)
{
	const struct kith_peer *member = kith_peer_find(n, origin);
	struct kith_cert_fact *latest;
	struct span s;

	if (member != NULL || n->broadcasts == NULL)
		return member != NULL ? member->certificate : NULL;
	latest = n->broadcasts->sender;
	if (latest != NULL && memcmp(&latest->mid, origin, sizeof(*origin)) != 0)
		latest = NULL;
	s = find_span(n, origin, 0);
	for (uint32_t i = s.first; i < s.first + s.count; i++) {
		const struct kith_event_log *log = n->broadcasts->logs.at[i];

		if (latest == NULL || log->certificate->c.serial > latest->c.serial)
			latest = log->certificate;
	}
	return latest;
}

bool kith_journal_is_shared(const struct kith_node *n, const struct kith_cert_fact *origin)
{
	return kith_peer_find(n, &origin->mid) != NULL ||
	       (kith_trust_stands(n, &origin->c, NULL) == 0 && !kith_trust_is_over(n, &origin->c));
}

static bool has_spare_logs(const struct kith_node *n)
{
	return n->broadcasts->logs.count < KITH_EVENT_LOGS_MAX - KITH_EVENT_LOGS_RESERVED;
}

bool kith_journal_admits(const struct kith_node *n, const struct kith_mid *origin, uint32_t epoch)
{
	const struct kith_peer *member = kith_peer_find(n, origin);
	const struct span s = find_span(n, origin, epoch);

	if (member != NULL ? epoch > member->record->epoch : !has_spare_logs(n))
		return false;
	if (s.count == KITH_EVENT_LOGS_PER_ORIGIN)
		return s.older > 0;
	return n->broadcasts->logs.count < KITH_EVENT_LOGS_MAX;
}

struct kith_event_log *kith_journal_open(struct kith_node *n, struct kith_cert_fact *origin,
					 uint32_t epoch)
{
	const struct span s = find_span(n, &origin->mid, epoch);
	struct kith_event_log *log = s.match;

	if (log != NULL) {
		kith_fact_ref(&origin->fact); /* it may have been renewed */
		kith_fact_unref(n, &log->certificate->fact);
		log->certificate = origin;
		return log;
	}
	if (!kith_journal_admits(n, &origin->mid, epoch) || !reserve(n, &n->broadcasts->logs, 1))
		return NULL;
	log = kith_mem_new(&n->alloc, 1, sizeof(*log));
	if (log == NULL)
		return NULL;
	log->origin = origin->mid;
	log->epoch = epoch;
	log->certificate = origin;
	kith_fact_ref(&origin->fact);
	insert(&n->broadcasts->logs, s.first + s.older, log);
	if (s.count == KITH_EVENT_LOGS_PER_ORIGIN)
		drop_log(n, s.first);
	return log;
}

static bool is_crowded(const struct kith_node *n, const struct kith_event_log *log)
{
	return log->waiting >= KITH_WAITING_PER_LOG ||
	       (log->waiting > 0 && n->broadcasts->waiting >= KITH_WAITING_MAX);
}

bool kith_journal_wants(const struct kith_node *n, const struct kith_event_log *log, uint32_t seq)
{
	const struct kith_stored_event *next = kith_journal_from(log, seq);

	return seq > log->delivered &&
	       (next != NULL ? next->envelope.seq != seq : !is_crowded(n, log));
}

struct kith_stored_event *kith_journal_add(struct kith_node *n, struct kith_event_log *log,
					   struct kith_bytes raw, kith_us age)
{
	struct kith_broadcasts *b = n->broadcasts;
	struct kith_stored_event *e;
	bool is_valid;

	/* The journal has room for every waiting event, so that delivery cannot fail. */
	if (!reserve(n, &log->events, 1) || !reserve(n, &b->journal, b->waiting + 1))
		return NULL;
	e = kith_mem_new(&n->alloc, 1, sizeof(*e) + raw.len);
	if (e == NULL)
		return NULL;
	if (is_crowded(n, log))
		drop_event(n, log->events.at[log->events.count - 1]);
	e->log = log;
	e->sent = e->sent_checked = n->now - age;
	e->len = raw.len;
	memcpy(e->raw, raw.p, raw.len);
	is_valid = kith_envelope_read((struct kith_bytes){e->raw, e->len}, &e->envelope);
	KITH_ASSERT(is_valid);
	insert(&log->events, seek(&log->events, is_below_seq, &e->envelope.seq), e);
	log->waiting++;
	b->waiting++;
	return e;
}

static bool is_expired(const struct kith_node *n, kith_us sent)
{
	return n->now - sent >= KITH_USER_EVENTS_KEPT_S * KITH_SECOND;
}

static bool is_last(const struct kith_stored_event *e)
{
	return e->envelope.seq == e->log->delivered;
}

/* Returns the age of the last delivered event, or KITH_NEVER. */
static kith_us idle_time(const struct kith_node *n, const struct kith_event_log *log)
{
	const struct kith_stored_event *e = kith_journal_from(log, log->delivered);

	return e != NULL && is_last(e) ? n->now - e->sent : KITH_NEVER;
}

static void update_digest(struct kith_node *n, struct kith_event_log *log)
{
	uint32_t *sum = &n->broadcasts->digests[kith_event_range(&log->origin)];
	const uint64_t head = (uint64_t)log->epoch << 32 | log->delivered;

	*sum -= log->digest;
	log->digest = 0;
	if (idle_time(n, log) < ADVERTISED_FOR && kith_journal_is_shared(n, log->certificate))
		log->digest = (uint32_t)kith_rng_mix(kith_get_u64(log->origin.b) ^ head) | 1;
	*sum += log->digest;
}

static void enforce_bounds(struct kith_node *n, struct kith_event_log *log)
{
	struct kith_broadcasts *b = n->broadcasts;
	uint32_t i = 0;

	if (log->events.count - log->waiting > KITH_JOURNAL_PER_LOG) {
		drop_event(n, log->events.at[0]);
	} else if (b->journal.count > KITH_JOURNAL_MAX + b->logs.count) {
		while (is_last(b->journal.at[i]))
			i++;
		drop_event(n, b->journal.at[i]);
	}
}

void kith_journal_deliver(struct kith_node *n, struct kith_event_log *log, bool skip)
{
	struct kith_broadcasts *b = n->broadcasts;

	for (; log->waiting > 0; skip = false) {
		struct kith_stored_event *e = log->events.at[log->events.count - log->waiting];
		const uint32_t gap = e->envelope.seq - log->delivered - 1;

		if (gap > 0 && !skip)
			break;
		/* A new process has not missed the events from before its start. */
		e->lost = log->delivered > 0 || e->sent >= n->own->started_at ? gap : 0;
		e->index = ++b->last_index;
		insert(&b->journal, b->journal.count, e);
		log->delivered = e->envelope.seq;
		log->waiting--;
		b->waiting--;
		enforce_bounds(n, log);
	}
	update_digest(n, log);
	if (b->pushed_index < b->last_index)
		kith_timer_set_earlier(n, &b->push, kith_us_max(n->now, b->next_push));
}

void kith_journal_describe(const struct kith_node *n, const struct kith_stored_event *e,
			   struct kith_broadcast *out)
{
	const struct kith_peer *origin = kith_peer_find(n, &e->log->origin);

	*out = (struct kith_broadcast){
		.index = e->index,
		.origin = e->log->origin,
		.epoch = e->log->epoch,
		.seq = e->envelope.seq,
		.certificate = origin != NULL ? &origin->certificate->c : &e->log->certificate->c,
		.ltime = e->envelope.ltime,
		.content = e->envelope.content,
		.sent = e->sent_checked,
		.lost = e->lost,
		.expired = is_expired(n, e->sent_checked),
	};
}

void kith_journal_message(const struct kith_node *n, const struct kith_stored_event *e,
			  uint32_t asked_seq, struct kith_msg *m)
{
	*m = (struct kith_msg){
		.kind = KITH_MSG_ENVELOPE,
		.t = (uint32_t)kith_us_min((n->now - e->sent) / KITH_MS, UINT32_MAX),
		.q = asked_seq,
		.blob = {e->raw, e->len},
	};
}

static bool is_obsolete(const struct kith_node *n, const struct kith_event_log *log)
{
	const struct kith_peer *origin = kith_peer_find(n, &log->origin);

	if (log->waiting > 0)
		return false;
	if (origin == NULL)
		return (log->digest == 0 || !has_spare_logs(n)) &&
		       idle_time(n, log) >= KITH_USER_EVENTS_KEPT_S * KITH_SECOND;
	return origin->record->epoch != log->epoch && log->digest == 0;
}

void kith_journal_sweep(struct kith_node *n)
{
	struct kith_broadcasts *b = n->broadcasts;

	for (uint32_t i = b->journal.count; i-- > 0;) {
		struct kith_stored_event *e = b->journal.at[i];

		if (is_expired(n, e->sent) && !is_last(e))
			drop_event(n, e);
	}
	for (uint32_t i = b->logs.count; i-- > 0;) {
		struct kith_event_log *log = b->logs.at[i];

		/* The fetch ends every wait: it fills the gap or gives it up. */
		KITH_ASSERT(log->waiting == 0 || kith_list_has(&log->fetch.link));
		update_digest(n, log);
		if (is_obsolete(n, log))
			drop_log(n, i);
	}
}

void kith_journal_fini(struct kith_node *n)
{
	struct kith_broadcasts *b = n->broadcasts;

	for (uint32_t i = b->logs.count; i-- > 0;)
		drop_log(n, i);
	if (b->sender != NULL)
		kith_fact_unref(n, &b->sender->fact);
	kith_mem_free(&n->alloc, b->logs.at);
	kith_mem_free(&n->alloc, b->journal.at);
}
