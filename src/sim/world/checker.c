/* SPDX-License-Identifier: ISC */
#include "sim/world/checker.h"

#include "base/time.h"
#include "sim/world/ledger.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The bounds that the product states, told once more: a checker that read them from the core would
 * agree with whatever stands there. */
enum {
	GOSSIP_MAX = 16384,
	SUSPICIONS_PER_TARGET = 4,
	STREAMS_MAX = 1024,
	/* Three times what 60 seeds of the swarm came to: 95 KB empty, 320 KB at most, with what a
	 * burst puts out, up to 22 members and 65 streams. A leak grows past it, a burst does not. */
	HEAP_NODE = 1024 * 1024,
	HEAP_MEMBER = 16 * 1024,
	HEAP_SERVICE = 3 * 1024, HEAP_STREAM = 256 * 1024
};

static const kith_us under_way = 5 * KITH_SECOND; /* what a process wrote before its end */
static const kith_us suspicion_life_us = 300 * KITH_SECOND;

enum { UNKNOWN = KITH_STATUS_COUNT };

/* What a change of status asks of the record in the next walk. */
enum { WANTS_NEWER = 1, WANTS_EPOCH = 2, WANTS_ANSWER = 4 };

/* What a host last showed of a member, in this life of its process. */
struct pair {
	uint32_t epoch, seq; /* kept when the member is forgotten */
	uint64_t digest;
	kith_us heard, since;
	uint64_t walk; /* the last one that met it */
	uint8_t status, told, wants; /* in the last walk; by the events; from the next walk */
	bool is_quarantined;  /* by the events */
	bool is_listed, is_expelled;
	struct checker_truth wrong_since; /* with the highest bound since then */
};

struct host {
	/* Over all its lives. */
	uint32_t lives;
	uint32_t top_epoch, top_seq; /* the highest record that it held */
	uint32_t disk_top;           /* the highest epoch that its disk ever held */
	bool has_forgotten;          /* its disk lost an epoch: numbers may come twice */
	bool is_insider;
	/* This life, or the last. */
	kith_us ended; /* KITH_NEVER: it runs */
	uint32_t epoch, seq, durable;
	uint64_t digest;
	bool has_walked, is_full, is_clock_off;
	uint64_t walk, forgives; /* until that one suspects may be alive again */
	kith_us now; /* of the walk, on its clock */
	uint32_t by_status[KITH_STATUS_COUNT], count_max;
	uint64_t answers_by_stream, streams_before;
	uint64_t taken, credit; /* records taken or signed; sends that they allow */
	struct pair *pairs;
};

struct checker {
	uint32_t count;
	kith_us run_now; /* of the last walk */
	checker_fail_fn *fail;
	void *ctx;
	struct host *hosts;
	struct ledger_entry *ledger;
};

static const char *const names[CHECKER_COUNT] = {
#define X(upper, name, help) [CHECKER_##upper] = name,
	CHECKER_INVARIANTS(X)
#undef X
};

const char *checker_name(enum checker_invariant i)
{
	return (unsigned)i < CHECKER_COUNT ? names[i] : "?";
}

struct checker *checker_new(uint32_t hosts, checker_fail_fn *fail, void *ctx)
{
	struct checker *k = calloc(1, sizeof(*k));
	uint32_t i;

	assert(k != NULL && hosts <= CHECKER_HOSTS_MAX);
	k->count = hosts;
	k->fail = fail;
	k->ctx = ctx;
	k->hosts = calloc(hosts, sizeof(*k->hosts));
	assert(k->hosts != NULL);
	for (i = 0; i < hosts; i++) {
		k->hosts[i].pairs = calloc(hosts, sizeof(struct pair));
		assert(k->hosts[i].pairs != NULL);
	}
	return k;
}

void checker_free(struct checker **kp)
{
	struct checker *k = *kp;
	uint32_t i;

	if (k == NULL)
		return;
	ledger_free(&k->ledger);
	for (i = 0; i < k->count; i++)
		free(k->hosts[i].pairs);
	free(k->hosts);
	free(k);
	*kp = NULL;
}

static void broken(struct checker *k, uint32_t host, enum checker_invariant i, const char *format,
		   ...) __attribute__((format(printf, 4, 5)));

static void broken(struct checker *k, uint32_t host, enum checker_invariant i, const char *format,
		   ...)
{
	char text[200];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	k->fail(k->ctx, host, i, text);
}

static int compare(uint32_t epoch_a, uint32_t seq_a, uint32_t epoch_b, uint32_t seq_b)
{
	if (epoch_a != epoch_b)
		return epoch_a < epoch_b ? -1 : 1;
	return seq_a < seq_b ? -1 : seq_a > seq_b;
}

/* --- owners ----------------------------------------------------------------------------------- */

void checker_begin(struct checker *k, uint32_t host, uint32_t disk_epoch)
{
	struct host *h = &k->hosts[host];
	uint32_t i;

	if (disk_epoch < h->disk_top)
		h->has_forgotten = true;
	h->lives++;
	h->ended = KITH_NEVER;
	h->epoch = h->seq = h->durable = 0;
	h->digest = 0;
	h->has_walked = h->is_clock_off = false;
	h->walk = 0;
	h->count_max = 0;
	h->answers_by_stream = h->taken = h->credit = 0;
	memset(h->pairs, 0, k->count * sizeof(*h->pairs));
	for (i = 0; i < k->count; i++)
		h->pairs[i].status = h->pairs[i].told = UNKNOWN;
}

void checker_end(struct checker *k, uint32_t host, kith_us run_now)
{
	k->hosts[host].ended = run_now;
}

void checker_clock_off(struct checker *k, uint32_t host)
{
	k->hosts[host].is_clock_off = true;
}

void checker_insider(struct checker *k, uint32_t host)
{
	k->hosts[host].is_insider = true;
}

void checker_durable(struct checker *k, uint32_t host, uint32_t epoch)
{
	struct host *h = &k->hosts[host];

	h->durable = epoch;
	if (epoch > h->disk_top)
		h->disk_top = epoch;
}

static void check_number(struct checker *k, uint32_t host, const struct kith_member *m)
{
	const struct host *h = &k->hosts[host];

	if (m->epoch > h->durable)
		broken(k, host, CHECKER_DURABLE, "it signed %u/%u, its disk holds epoch %u", m->epoch,
		       m->seq, h->durable);
	if (m->epoch == h->epoch ? m->seq != h->seq + 1 : m->epoch < h->epoch || m->seq != 1)
		broken(k, host, CHECKER_BY_ONE, "it signed %u/%u after %u/%u", m->epoch, m->seq,
		       h->epoch, h->seq);
	if (!h->has_forgotten && compare(m->epoch, m->seq, h->top_epoch, h->top_seq) <= 0)
		broken(k, host, CHECKER_ONE_CONTENT,
		       "it signed %u/%u, but had signed %u/%u before a restart",
		       m->epoch, m->seq, h->top_epoch, h->top_seq);
}

void checker_refuted(struct checker *k, uint32_t host)
{
	struct host *h = &k->hosts[host];
	struct kith_member m = {.status = KITH_STATUS_ALIVE, .epoch = h->epoch, .seq = ++h->seq};

	ledger_enter(&k->ledger, host, h->lives, &m, h->digest);
}

void checker_own(struct checker *k, uint32_t host, const struct kith_member *self)
{
	struct host *h = &k->hosts[host];
	uint64_t digest;

	/* The walks check that a number keeps its content, which spares a hash at each input. */
	if (self->seq == 0 || (self->epoch == h->epoch && self->seq == h->seq))
		return;
	digest = ledger_digest(self);
	check_number(k, host, self);
	if (self->status != KITH_STATUS_ALIVE && self->status != KITH_STATUS_LEFT &&
	    self->status != KITH_STATUS_RESTARTING)
		broken(k, host, CHECKER_OWN_STATUS, "it considers itself %s",
		       kith_status_name(self->status));
	ledger_enter(&k->ledger, host, h->lives, self, digest);
	h->epoch = self->epoch;
	h->seq = self->seq;
	h->digest = digest;
	if (compare(h->epoch, h->seq, h->top_epoch, h->top_seq) > 0) {
		h->top_epoch = h->epoch;
		h->top_seq = h->seq;
	}
}

/* --- events ----------------------------------------------------------------------------------- */

static bool is_of_status(enum kith_event_kind kind)
{
	return kind == KITH_EVENT_JOINED || kind == KITH_EVENT_ALIVE ||
	       kind == KITH_EVENT_SUSPECT || kind == KITH_EVENT_FAILED ||
	       kind == KITH_EVENT_RESTARTING || kind == KITH_EVENT_LEFT;
}

/* Which conclusions may follow which, and what the record must show for it; 0: nothing. */
static const struct {
	bool may;
	uint8_t wants;
} next_of[KITH_STATUS_COUNT][KITH_STATUS_COUNT] = {
	[KITH_STATUS_ALIVE] = {[KITH_STATUS_RESTARTING] = {true, WANTS_NEWER},
			       [KITH_STATUS_SUSPECT] = {true, 0},
			       [KITH_STATUS_FAILED] = {true, 0},
			       [KITH_STATUS_LEFT] = {true, WANTS_NEWER}},
	[KITH_STATUS_RESTARTING] = {[KITH_STATUS_ALIVE] = {true, WANTS_NEWER},
				    [KITH_STATUS_FAILED] = {true, 0},
				    [KITH_STATUS_LEFT] = {true, WANTS_NEWER}},
	[KITH_STATUS_SUSPECT] = {[KITH_STATUS_ALIVE] = {true, WANTS_ANSWER},
				 [KITH_STATUS_RESTARTING] = {true, WANTS_NEWER},
				 [KITH_STATUS_FAILED] = {true, 0},
				 [KITH_STATUS_LEFT] = {true, WANTS_NEWER}},
	[KITH_STATUS_FAILED] = {[KITH_STATUS_ALIVE] = {true, WANTS_ANSWER},
				[KITH_STATUS_RESTARTING] = {true, WANTS_NEWER},
				[KITH_STATUS_LEFT] = {true, WANTS_NEWER}},
	[KITH_STATUS_LEFT] = {[KITH_STATUS_ALIVE] = {true, WANTS_EPOCH},
			      [KITH_STATUS_RESTARTING] = {true, WANTS_EPOCH}},
};

static void check_step(struct checker *k, uint32_t host, uint32_t who, const struct kith_event *e)
{
	struct pair *p = &k->hosts[host].pairs[who];

	if (e->from >= KITH_STATUS_COUNT || e->to >= KITH_STATUS_COUNT ||
	    (p->told == UNKNOWN ? e->kind != KITH_EVENT_JOINED && e->to != KITH_STATUS_LEFT
				: e->from != p->told)) {
		broken(k, host, CHECKER_EVENTS, "event %s of member %u from %s, which was %s before",
		       kith_event_name(e->kind), who, kith_status_name(e->from),
		       p->told == UNKNOWN ? "unknown" : kith_status_name((enum kith_status)p->told));
		return;
	}
	if (p->told == UNKNOWN)
		return;
	if (!next_of[e->from][e->to].may)
		broken(k, host, e->from == KITH_STATUS_LEFT ? CHECKER_LEAVE : CHECKER_STATUS_BACK,
		       "member %u went from %s to %s", who, kith_status_name(e->from),
		       kith_status_name(e->to));
	else
		p->wants |= next_of[e->from][e->to].wants;
}

/* It begins with a return from failed, which no other event tells; at its end the status is told. */
static void check_quarantine(struct checker *k, uint32_t host, uint32_t who, const struct kith_event *e)
{
	struct pair *p = &k->hosts[host].pairs[who];
	const bool begins = e->kind == KITH_EVENT_QUARANTINED;

	if (begins == p->is_quarantined || e->from != KITH_STATUS_FAILED ||
	    (begins && (p->told != KITH_STATUS_FAILED || e->to != KITH_STATUS_ALIVE)))
		broken(k, host, CHECKER_QUARANTINE, "event %s of member %u, %s and %s before",
		       kith_event_name(e->kind), who,
		       p->told == UNKNOWN ? "unknown" : kith_status_name((enum kith_status)p->told),
		       p->is_quarantined ? "quarantined" : "not quarantined");
	p->is_quarantined = begins;
	p->told = (uint8_t)e->to;
	if (begins)
		p->wants |= WANTS_ANSWER;
}

void checker_event(struct checker *k, uint32_t host, uint32_t who, const struct kith_event *e)
{
	struct host *h = &k->hosts[host];
	struct pair *p = &h->pairs[who];
	uint32_t i;

	if (p->is_quarantined && (is_of_status(e->kind) || e->kind == KITH_EVENT_UPDATED))
		broken(k, host, CHECKER_QUARANTINE, "event %s of member %u, which is quarantined",
		       kith_event_name(e->kind), who);
	if (e->kind == KITH_EVENT_QUARANTINED || e->kind == KITH_EVENT_RELEASED)
		check_quarantine(k, host, who, e);
	if (e->kind == KITH_EVENT_REAPED) {
		p->is_quarantined = false;
		p->told = UNKNOWN;
		p->is_listed = false;
		p->wrong_since.reach = CHECKER_UNSURE;
		p->wants = 0;
		/* Records expired: what was buried may be gone as well. */
		if (h->is_clock_off || (e->from != KITH_STATUS_FAILED && e->from != KITH_STATUS_LEFT))
			for (i = 0; i < k->count; i++)
				if (!h->pairs[i].is_listed)
					h->pairs[i].epoch = h->pairs[i].seq = 0;
	}
	if (e->kind == KITH_EVENT_JOINED && p->is_expelled)
		broken(k, host, CHECKER_REVOKED, "it lists member %u again", who);
	if (e->kind == KITH_EVENT_REVOKED) { /* from any status, whatever the record says */
		p->told = (uint8_t)e->to;
		p->is_expelled = true;
		h->forgives = h->walk + 3; /* what that one said of others goes as well */
	}
	if (!is_of_status(e->kind))
		return;
	check_step(k, host, who, e);
	if (e->kind == KITH_EVENT_FAILED && e->from != KITH_STATUS_RESTARTING && e->evidence < 2)
		broken(k, host, CHECKER_EVIDENCE, "member %u failed by %u of %u pieces of evidence", who,
		       e->evidence, e->need);
	p->told = (uint8_t)e->to;
}

/* --- members ---------------------------------------------------------------------------------- */

void checker_walk(struct checker *k, uint32_t host, kith_us now, kith_us run_now,
		  const struct kith_stats *s, bool full)
{
	struct host *h = &k->hosts[host];

	k->run_now = run_now;
	h->now = now;
	h->walk++;
	h->is_full = full;
	memset(h->by_status, 0, sizeof(h->by_status));
	h->streams_before = h->answers_by_stream;
	h->answers_by_stream = s->rounds_stream;
}

static void check_record(struct checker *k, uint32_t host, uint32_t who,
			 const struct kith_member *m, uint64_t digest)
{
	const struct host *owner = &k->hosts[who];
	const struct ledger_entry *e = ledger_find(k->ledger, who, m, digest);

	if (compare(m->epoch, m->seq, owner->top_epoch, owner->top_seq) > 0) {
		broken(k, host, CHECKER_ONLY_OWNER, "it shows %u/%u of member %u, which has reached %u/%u",
		       m->epoch, m->seq, who, owner->top_epoch, owner->top_seq);
		return;
	}
	if (e == NULL) {
		broken(k, host, CHECKER_FOREIGN, "it shows a record %u/%u that member %u never had",
		       m->epoch, m->seq, who);
		return;
	}
	if (m->status == KITH_STATUS_LEFT && k->hosts[host].pairs[who].is_expelled)
		return;
	if ((m->status == KITH_STATUS_LEFT || m->status == KITH_STATUS_RESTARTING)
		    ? (e->statuses & 1u << m->status) == 0
		    : e->statuses == 1u << KITH_STATUS_LEFT ||
			      (e->statuses == 1u << KITH_STATUS_RESTARTING &&
			       m->status != KITH_STATUS_FAILED))
		broken(k, host, CHECKER_OF_RECORD, "it shows member %u as %s, contrary to its record %u/%u",
		       who, kith_status_name(m->status), m->epoch, m->seq);
}

/* Who lives can prove it with whatever it signed in this life; who does not was raised by a replay. */
static bool lives_with(struct checker *k, uint32_t who, const struct kith_member *m, uint64_t digest)
{
	const struct host *owner = &k->hosts[who];
	const struct ledger_entry *e = ledger_find(k->ledger, who, m, digest);

	return e != NULL && e->life == owner->lives &&
	       (owner->ended == KITH_NEVER || k->run_now - owner->ended < under_way);
}

static void check_wishes(struct checker *k, uint32_t host, uint32_t who,
			 const struct kith_member *m, bool is_newer)
{
	const struct host *h = &k->hosts[host];
	const struct pair *p = &h->pairs[who];
	const struct kith_member before = {.epoch = p->epoch, .seq = p->seq};
	const struct ledger_entry *old = ledger_find(k->ledger, who, &before, p->digest);
	const struct ledger_entry *new = ledger_find(k->ledger, who, m, ledger_digest(m));
	/* A host that has lost its stored epoch uses an old one again. */
	const bool is_later_life = old != NULL && new != NULL && (new->life > old->life || new->is_twice);
	const bool has_outlasted_evidence =
		p->status == KITH_STATUS_SUSPECT && h->now - p->since >= suspicion_life_us;

	if ((p->wants & WANTS_NEWER) && !is_newer)
		broken(k, host, CHECKER_STATUS_BACK, "member %u is %s with its previous record, %u/%u",
		       who, kith_status_name(m->status), m->epoch, m->seq);
	if ((p->wants & WANTS_EPOCH) && m->epoch <= p->epoch && !is_later_life)
		broken(k, host, CHECKER_LEAVE, "member %u left epoch %u and is %s in epoch %u", who,
		       p->epoch, kith_status_name(m->status), m->epoch);
	/* Two packets may come at one instant, and the answer be the second of them. */
	if ((p->wants & WANTS_ANSWER) && !is_newer && m->heard == p->heard && m->heard != h->now &&
	    h->answers_by_stream == h->streams_before && h->walk > h->forgives && !has_outlasted_evidence)
		broken(k, host, CHECKER_STATUS_BACK,
		       "member %u is %s again without a packet from it",
		       who, kith_status_name(m->status));
}

static void check_listing(struct checker *k, uint32_t host, uint32_t who,
			  const struct kith_member *m)
{
	const struct host *h = &k->hosts[host];
	const struct pair *p = &h->pairs[who];
	/* Who is there at the first look was kept over the restart: there is no event. */
	const bool is_told = p->is_quarantined || p->told == m->status ||
			     (p->told == UNKNOWN && (!h->has_walked || m->status == KITH_STATUS_LEFT));

	if (m->quarantined != p->is_quarantined)
		broken(k, host, CHECKER_QUARANTINE, "it shows member %u %s", who,
		       p->is_quarantined ? "as not quarantined, without an event" : "as quarantined, without an event");
	if (!is_told)
		broken(k, host, CHECKER_EVENTS, "it shows member %u as %s, but the events reported %s", who,
		       kith_status_name(m->status),
		       p->told == UNKNOWN ? "nothing" : kith_status_name((enum kith_status)p->told));
}

void checker_member(struct checker *k, uint32_t host, uint32_t who, const struct kith_member *m)
{
	struct host *h = &k->hosts[host];
	struct pair *p;
	bool was_listed;
	uint64_t digest;
	int c;

	h->by_status[m->status]++;
	if (who >= k->count)
		return;
	p = &h->pairs[who];
	c = compare(m->epoch, m->seq, p->epoch, p->seq);
	was_listed = p->is_listed;
	digest = p->digest;
	p->walk = h->walk;
	p->is_listed = true;
	if (who == host) {
		if (m->status == KITH_STATUS_SUSPECT || m->status == KITH_STATUS_FAILED)
			broken(k, host, CHECKER_OWN_STATUS, "it considers itself %s",
			       kith_status_name(m->status));
		if (h->is_full && m->seq != 0 && m->epoch == h->epoch && m->seq == h->seq &&
		    ledger_digest(m) != h->digest)
			broken(k, host, CHECKER_ONE_CONTENT, "it shows two contents for its record %u/%u",
			       m->epoch, m->seq);
		p->told = p->status = (uint8_t)m->status;
		return;
	}
	if (c != 0 || h->is_full || p->status != m->status || p->wants != 0 || !was_listed) {
		digest = ledger_digest(m);
		if (!k->hosts[who].is_insider)
			check_record(k, host, who, m, digest);
	}
	if (!k->hosts[who].is_insider &&
	    (was_listed ? c < 0
			: (c < 0 || (c == 0 && digest == p->digest)) && !lives_with(k, who, m, digest)))
		broken(k, host, CHECKER_RECORD_BACK, "it shows %u/%u of member %u, and had %u/%u before",
		       m->epoch, m->seq, who, p->epoch, p->seq);
	check_listing(k, host, who, m);
	if (p->wants != 0 && !k->hosts[who].is_insider)
		check_wishes(k, host, who, m,
			     c > 0 || digest != p->digest || ledger_is_twice(k->ledger, who, m, digest));
	p->wants = 0;
	p->epoch = m->epoch;
	p->seq = m->seq;
	p->digest = digest;
	p->status = p->told = (uint8_t)m->status;
	p->heard = m->heard;
	p->since = m->since;
}

void checker_walked(struct checker *k, uint32_t host, const struct kith_view *v)
{
	struct host *h = &k->hosts[host];
	const uint32_t *by = h->by_status;
	uint32_t i;

	h->has_walked = true;
	h->is_full = false;
	if (by[KITH_STATUS_ALIVE] != v->alive || by[KITH_STATUS_RESTARTING] != v->restarting ||
	    by[KITH_STATUS_SUSPECT] != v->suspect || by[KITH_STATUS_FAILED] != v->failed ||
	    by[KITH_STATUS_LEFT] != v->left)
		broken(k, host, CHECKER_COUNTS,
		       "its counts are %u %u %u %u %u, but its list has %u %u %u %u %u", v->alive,
		       v->restarting, v->suspect, v->failed, v->left, by[KITH_STATUS_ALIVE],
		       by[KITH_STATUS_RESTARTING], by[KITH_STATUS_SUSPECT], by[KITH_STATUS_FAILED],
		       by[KITH_STATUS_LEFT]);
	for (i = 0; i < k->count; i++)
		if (h->pairs[i].is_listed && h->pairs[i].walk != h->walk)
			broken(k, host, CHECKER_EVENTS, "member %u disappeared without an event", i);
}

/* A failed member counts: members keep probing it, so the two are not separate clusters. */
static bool knows(const struct checker *k, uint32_t host, uint32_t who)
{
	const struct pair *p = &k->hosts[host].pairs[who];

	return p->is_listed && p->status != KITH_STATUS_LEFT;
}

void checker_seed(struct checker *k, uint32_t host, uint32_t seed, kith_us calm_us)
{
	if (calm_us >= CHECKER_MERGE && host != seed && !(knows(k, host, seed) && knows(k, seed, host)))
		broken(k, host, CHECKER_ONE_CLUSTER,
		       "it is still separated from its seed, host %u, after %.0f s", seed,
		       (double)calm_us / 1e6);
}

void checker_verdict(struct checker *k, uint32_t host, uint32_t who, const struct kith_member *m,
		     const struct checker_truth *truth)
{
	struct checker_truth *first = &k->hosts[host].pairs[who].wrong_since;
	const bool is_up = m->status == KITH_STATUS_ALIVE || m->status == KITH_STATUS_SUSPECT;
	const bool is_shunned = m->status == KITH_STATUS_FAILED || m->silent || m->unconfirmed;
	const bool is_wrong = (truth->reach == CHECKER_DOWN && is_up) ||
			      (truth->reach == CHECKER_REACHABLE && is_shunned);

	if (!is_wrong || truth->reach != first->reach)
		*first = *truth;
	first->bound_us = kith_us_max(first->bound_us, truth->bound_us);
	if (!is_wrong || truth->now - first->now < first->bound_us)
		return;
	if (truth->reach == CHECKER_DOWN)
		broken(k, host, CHECKER_DETECTED, "member %u is %s after %.1f s down", who,
		       kith_status_name(m->status), (double)first->bound_us / 1e6);
	else
		broken(k, host, CHECKER_REVIVED, "member %u is %s after %.1f s within reach", who,
		       m->unconfirmed ? "unconfirmed" : m->silent ? "silent" : "failed",
		       (double)first->bound_us / 1e6);
}

/* --- bounds ----------------------------------------------------------------------------------- */

/* 4 ln(n + 1), by the other way round: how often e^(1/4) is taken until n + 1 is reached; or that of
 * 1.5 ln(n + 1) + 9. */
static uint64_t sends_of(uint32_t n)
{
	double reach = 1;
	uint64_t sends = 0;

	for (; reach < (double)n + 1; reach *= 1.2840254166877414)
		sends++;
	return sends < 15 ? sends : 9 + (sends * 3 + 7) / 8;
}

void checker_bounds(struct checker *k, uint32_t host, const struct kith_stats *s,
		    const struct kith_view *v, size_t heap_bytes)
{
	struct host *h = &k->hosts[host];
	const uint32_t members = v->alive + v->restarting + v->suspect + v->failed + v->left;
	const uint64_t taken = s->records_accepted + s->signatures_made;
	const uint64_t most = (1 + SUSPICIONS_PER_TARGET) * members + s->revocations + s->authorities +
			      s->service_records;
	const size_t heap = HEAP_NODE + (members + (size_t)s->revocations) * HEAP_MEMBER +
			    (size_t)s->service_records * HEAP_SERVICE + (size_t)s->streams * HEAP_STREAM;

	/* A record is told as often as the count of members at each telling says: the highest serves. */
	if (members > h->count_max || taken != h->taken) {
		h->count_max = members > h->count_max ? members : h->count_max;
		h->taken = taken;
		h->credit = taken * sends_of(h->count_max);
	}
	if (s->gossip_sent > h->credit)
		broken(k, host, CHECKER_REBROADCASTS,
		       "%llu records gossiped, %llu accepted or signed, among %u members",
		       (unsigned long long)s->gossip_sent, (unsigned long long)taken, h->count_max);
	if (s->gossip_queue > GOSSIP_MAX || s->gossip_queue > most)
		broken(k, host, CHECKER_QUEUES, "%llu records are queued for gossip among %u members",
		       (unsigned long long)s->gossip_queue, members);
	if (s->streams > STREAMS_MAX)
		broken(k, host, CHECKER_QUEUES, "%llu streams", (unsigned long long)s->streams);
	if (members > v->max_members)
		broken(k, host, CHECKER_QUEUES, "%u members, but the limit is %u", members, v->max_members);
	if (heap_bytes > heap)
		broken(k, host, CHECKER_MEMORY, "%zu bytes for %u members and %llu streams", heap_bytes,
		       members, (unsigned long long)s->streams);
}
