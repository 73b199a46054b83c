/* SPDX-License-Identifier: ISC */
#include "front/serf/stream.h"
#include "base/addr.h"
#include "base/mem.h"
#include "base/time.h"
#include "directory/moves.h"

#include <stdlib.h>
#include <string.h>

static const char *const words[] = {
#define X(upper, word) [KITH_TELL_##upper] = word,
	KITH_TELL_KINDS(X)
#undef X
};

enum {
	ALL_KINDS = (1 << KITH_TELL_KIND_COUNT) - 1,
	DEPARTURES = 1 << KITH_TELL_LEAVE | 1 << KITH_TELL_FAILED
};

/* What other members look like to Serf's clients. */
enum kith_look : uint8_t {
	KITH_LOOK_NONE, /* not there */
	KITH_LOOK_ALIVE,
	KITH_LOOK_FAILED,
	KITH_LOOK_LEFT,
	KITH_LOOK_GONE /* reaped */
};

/* The net change of one member since the last flush. */
struct kith_change {
	struct kith_mid mid;
	enum kith_look was, is; /* before the first and after the last event */
	bool is_updated;
	bool is_listed; /* a client may have read `is`, so it must be sent before it changes again */
	struct kith_departed reaped; /* its last name and address; zero until then */
};

static void flush(struct kith_serf *s);
static void watch_self(struct kith_serf *s);

/* --- subscribing ----------------------------------------------------------------------------- */

static uint32_t item_bits(struct kith_bytes item)
{
	uint32_t kind;

	if (kith_bytes_are(item, "*"))
		return ALL_KINDS;
	for (kind = 0; kind < KITH_TELL_KIND_COUNT; kind++)
		if (kith_bytes_are(item, words[kind]))
			return 1u << kind;
	/* "user:NAME", "query:NAME": follow.c compares the name. */
	for (kind = KITH_TELL_USER; kind <= KITH_TELL_QUERY; kind++) {
		size_t len = strlen(words[kind]);

		if (item.len > len && memcmp(item.p, words[kind], len) == 0 && item.p[len] == ':')
			return 1u << kind;
	}
	return 0;
}

bool kith_stream_read_mask(struct kith_bytes text, uint32_t *mask)
{
	const uint8_t *p = text.p, *end;
	uint32_t sum = 0;

	if (text.len == 0) {
		*mask = ALL_KINDS;
		return true;
	}
	end = p + text.len;
	for (;;) {
		const uint8_t *comma = memchr(p, ',', (size_t)(end - p));
		struct kith_bytes item = {.p = p, .len = (size_t)((comma ? comma : end) - p)};
		uint32_t bits = item_bits(item);

		if (bits == 0)
			return false;
		sum |= bits;
		if (comma == NULL)
			break;
		p = comma + 1;
	}
	*mask = sum;
	return true;
}

/* Returns the new stream, or refuses the request and returns NULL. */
static struct kith_sub *subscribe(struct kith_request *r, struct kith_bytes text, struct kith_bytes from,
				  struct kith_bytes handler)
{
	struct kith_directory *d = r->s->host.directory;
	uint32_t mask = 0;

	if (r->c->conns->stream_count == 0 && kith_directory_update(d) == 0)
		for (uint32_t i = 0; i < d->member_count; i++)
			(void)kith_moves_note(d, &kith_directory_by_id(d, i)->mid);
	watch_self(r->c->conns->serf);
	flush(r->c->conns->serf); /* what happened before is not for this one */
	if (kith_conn_sub(r->c, r->seq, false) != NULL)
		kith_reply_refuse(r, KITH_CALL_REFUSED, "Stream with given sequence exists", "");
	else if (!kith_stream_read_mask(text, &mask))
		kith_reply_refuse(r, KITH_CALL_USAGE, "Invalid event filter", "");
	else
		return kith_follow_subscribe(r, mask, text, from, handler);
	return NULL;
}

void kith_serf_stream(struct kith_request *r)
{
	if (subscribe(r, kith_arg_text(r, "Type"), kith_bytes_of(""), kith_bytes_of("")) != NULL)
		kith_serf_done(r);
}

/* --- drawing together ------------------------------------------------------------------------ */

static enum kith_look look(enum kith_status status)
{
	switch (status) {
	case KITH_STATUS_FAILED:
		return KITH_LOOK_FAILED;
	case KITH_STATUS_LEFT:
		return KITH_LOOK_LEFT;
	default:
		return KITH_LOOK_ALIVE;
	}
}

static struct kith_change *find_change(const struct kith_serf *s, const struct kith_mid *mid)
{
	for (uint32_t i = 0; i < s->change_count; i++)
		if (memcmp(&s->changes[i].mid, mid, sizeof(*mid)) == 0)
			return &s->changes[i];
	return NULL;
}

static struct kith_change *change_of(struct kith_serf *s, const struct kith_event *e)
{
	struct kith_change *c = find_change(s, &e->mid);
	void *all = s->changes;

	if (c != NULL)
		return c;
	if (!kith_mem_grow(&s->app->host.alloc, &all, &s->change_room, s->change_count + 1, sizeof(*c)))
		return NULL;
	s->changes = all;
	c = &s->changes[s->change_count++];
	*c = (struct kith_change){.mid = e->mid};
	if (e->kind == KITH_EVENT_JOINED)
		c->was = kith_departed_find(s->app, &e->mid) != NULL ? KITH_LOOK_LEFT : KITH_LOOK_NONE;
	else
		c->was = look(e->from);
	c->is = c->was;
	return c;
}

/* Handlers act on a failure or a leave, so a reap must not absorb it. */
static bool must_precede(const struct kith_change *c, const struct kith_event *e)
{
	if (e->kind == KITH_EVENT_REAPED && c->was == KITH_LOOK_ALIVE)
		return c->is != c->was;
	return c->is_listed && e->kind != KITH_EVENT_UPDATED;
}

static void draw_together(struct kith_serf *s, const struct kith_event *e)
{
	const struct kith_departed *d = kith_departed_find(s->app, &e->mid);
	struct kith_change *c = find_change(s, &e->mid);

	if (s->change_count == KITH_RPC_CHANGES_MAX || (c != NULL && must_precede(c, e)))
		flush(s);
	if (s->change_count == 0)
		s->changed_first = s->app->t.now;
	c = change_of(s, e);
	if (c == NULL)
		return;
	s->changed_last = s->app->t.now;
	if (e->kind == KITH_EVENT_REAPED && d != NULL)
		c->reaped = *d;
	if (e->kind == KITH_EVENT_REAPED)
		c->is = KITH_LOOK_GONE;
	else if (e->kind == KITH_EVENT_UPDATED)
		c->is_updated = true;
	else
		c->is = look(e->to);
	c->is_updated |= e->kind == KITH_EVENT_JOINED; /* it may have come back with other tags */
	if (e->kind == KITH_EVENT_REVOKED)
		flush(s); /* it is forgotten with the next tick, and who follows shall hear that it left */
}

/* To Serf's clients a suspect, and one that restarts, is alive all the while, and who is quarantined
 * has failed. */
static bool is_visible(const struct kith_event *e)
{
	bool is_same = look(e->from) == look(e->to);

	return e->kind != KITH_EVENT_QUARANTINED &&
	       !(is_same && (e->kind == KITH_EVENT_SUSPECT || e->kind == KITH_EVENT_ALIVE ||
			     e->kind == KITH_EVENT_RESTARTING || e->kind == KITH_EVENT_RELEASED));
}

void kith_stream_event(struct kith_serf *s, const struct kith_event *e)
{
	if (s->conns->stream_count > 0 && is_visible(e))
		draw_together(s, e);
}

void kith_stream_listed(struct kith_serf *s)
{
	for (uint32_t i = 0; i < s->change_count; i++)
		s->changes[i].is_listed = s->changes[i].is != s->changes[i].was;
}

/* --- telling --------------------------------------------------------------------------------- */

/* One member of a record. */
struct told {
	enum kith_tell_kind kind;
	const char *status;
	struct kith_member m;
};

/* The kind of a net change, or COUNT if there is none that Serf knows. */
static enum kith_tell_kind net_kind(const struct kith_change *c)
{
	if (c->is == c->was)
		return c->is_updated && c->is == KITH_LOOK_ALIVE ? KITH_TELL_UPDATE : KITH_TELL_KIND_COUNT;
	switch (c->is) {
	case KITH_LOOK_ALIVE:
		return KITH_TELL_JOIN;
	case KITH_LOOK_FAILED:
		return KITH_TELL_FAILED;
	case KITH_LOOK_LEFT:
		return KITH_TELL_LEAVE;
	case KITH_LOOK_GONE:
		return c->was == KITH_LOOK_NONE ? KITH_TELL_KIND_COUNT : KITH_TELL_REAP;
	default:
		return KITH_TELL_KIND_COUNT;
	}
}

static const char *status_of(const struct kith_change *c)
{
	uint8_t last = c->is == KITH_LOOK_GONE ? c->was : c->is;

	if (last == KITH_LOOK_FAILED)
		return "failed";
	return c->is == KITH_LOOK_ALIVE ? "alive" : "left";
}

/* False: nothing is known of it any more. */
static bool describe(struct kith_serf *s, const struct kith_change *c, struct told *told)
{
	const struct kith_departed *d = kith_departed_find(s->app, &c->mid);

	told->status = status_of(c);
	if (kith_node_member(s->app->host.node, &c->mid, &told->m) == 0)
		return true;
	if (d == NULL && c->reaped.name[0] == '\0')
		return false;
	if (d == NULL)
		d = &c->reaped;
	told->m = (struct kith_member){.mid = d->mid, .name = d->name, .zone = "",
				       .addrs = {d->addr}, .addr_count = d->addr.family != 0,
				       .proto_min = KITH_PROTOCOL_MIN,
				       .proto_max = KITH_PROTOCOL_MIN};
	return true;
}

/* Serf's clients know a member only by its name. Returns the live namesake that they must see in place
 * of m, whose Serf status is `status`, or NULL. It is valid until the directory's next update. */
static const struct kith_member *substitute(const struct kith_app *s, const struct kith_member *m,
					    const char *status)
{
	struct kith_directory *d = s->host.directory;
	const struct kith_member *best = NULL, *other;

	if (strcmp(status, "alive") == 0 && !m->unconfirmed)
		return NULL;
	(void)kith_directory_update(d); /* without memory, its former state serves */
	for (uint32_t rank = kith_directory_name_rank(d, m->name);
	     (other = kith_directory_named(d, rank, m->name)) != NULL; rank++) {
		if (other->unconfirmed || other->status == KITH_STATUS_FAILED ||
		    other->status == KITH_STATUS_LEFT)
			break;
		if (other->quarantined || memcmp(&other->mid, &m->mid, sizeof(m->mid)) == 0)
			continue;
		/* The last arrival wins, because a dead predecessor looks alive for a while. */
		if (best == NULL || other->status == KITH_STATUS_ALIVE)
			best = other;
	}
	return best;
}

/* Turns the end of a member into the join of its live namesake, because a client may have stored the
 * dead member's address under the name. Returns false if there is nothing to send. */
static bool resolve_name(struct kith_serf *s, const struct kith_change *c, struct told *told)
{
	const struct kith_member *live = substitute(s->app, &told->m, told->status);

	if (live == NULL)
		return true;
	if (c->was != KITH_LOOK_ALIVE)
		return false;
	told->kind = KITH_TELL_JOIN;
	told->status = "alive";
	return kith_node_member(s->app->host.node, &live->mid, &told->m) == 0;
}

static bool is_among(const struct told *one, const struct told *all, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (all[i].kind == one->kind && memcmp(&all[i].m.mid, &one->m.mid, sizeof(one->m.mid)) == 0)
			return true;
	return false;
}

/* Returns the new count. */
static uint32_t add_told(struct kith_serf *s, const struct kith_change *c, enum kith_tell_kind kind,
			 struct told *told, uint32_t count)
{
	told[count].kind = kind;
	return count + (kind != KITH_TELL_KIND_COUNT && describe(s, c, &told[count]) &&
			resolve_name(s, c, &told[count]) && !is_among(&told[count], told, count));
}

static int by_kind_and_name(const void *a, const void *b)
{
	const struct told *x = a, *y = b;

	if (x->kind != y->kind)
		return x->kind < y->kind ? -1 : 1;
	return strcmp(x->m.name, y->m.name);
}

/* A handler recognises by these whether it has already run for a departure. */
static void write_versions(struct kith_writer *w, const struct kith_app *s, const struct told *told,
			   uint32_t count)
{
	kith_write_key_array(w, "versions");
	for (const struct told *each = told; each < told + count; each++) {
		kith_write_map(w);
		kith_write_key_id(w, "id", &each->m.mid);
		kith_write_key_u64(w, "epoch", each->m.epoch);
		kith_write_key_u64(w, "seq", each->m.seq);
		kith_write_key(w, "since_unix_ms");
		kith_write_i64(w, s->t.unix_ms - (s->t.now - each->m.since) / KITH_MS);
		kith_write_end(w);
	}
	kith_write_end(w);
}

static void write_event(struct kith_writer *w, const struct kith_app *s, const struct kith_follow *f,
			const struct told *told, uint32_t count)
{
	kith_write_map(w);
	kith_write_key_text(w, "Event", words[told->kind]);
	if (*f->handler != '\0') {
		kith_write_key_u64(w, "matches", kith_follow_matches(NULL, f, words[told->kind], NULL));
		write_versions(w, s, told, count);
	}
	kith_write_key_array(w, "Members");
	for (uint32_t i = 0; i < count; i++)
		kith_serf_write_member(w, s->host.directory, &told[i].m, told[i].status);
	kith_write_end(w);
	kith_write_end(w);
}

static void write_record(struct kith_conn *c, struct kith_sub *sub, const struct told *told,
			 uint32_t count)
{
	struct kith_writer w;

	kith_conn_begin(c, &w, sub->seq, "");
	write_event(&w, c->request.s, sub->follow, told, count);
	(void)kith_write_done(&w);
	kith_conn_end(c, sub);
}

static void tell(struct kith_serf *s, const struct told *told, uint32_t count)
{
	for (struct kith_follower f = {0}; kith_follow_next(s->conns, &f);)
		if ((f.sub->mask >> told->kind & 1) && kith_conn_may_queue(f.c, f.sub))
			write_record(f.c, f.sub, told, count);
}

static void flush(struct kith_serf *s)
{
	struct told *told;
	uint32_t count = 0, next;

	if (s->change_count == 0)
		return;
	(void)kith_directory_update(s->app->host.directory);
	told = kith_mem_new(&s->app->host.alloc, 2 * s->change_count, sizeof(*told));
	s->app->counters.records_lost += told == NULL;
	for (uint32_t i = 0; told != NULL && i < s->change_count; i++) {
		const struct kith_change *c = &s->changes[i];
		const enum kith_tell_kind kind = net_kind(c);

		count = add_told(s, c, kind, told, count);
		/* Under Serf a member moves only by joining again, so join handlers store addresses. */
		if (kind != KITH_TELL_KIND_COUNT && kith_moves_note(s->app->host.directory, &c->mid) &&
		    kind == KITH_TELL_UPDATE)
			count = add_told(s, c, KITH_TELL_JOIN, told, count);
	}
	if (count > 1)
		qsort(told, count, sizeof(*told), by_kind_and_name);
	for (uint32_t i = 0; i < count; i = next) {
		for (next = i + 1; next < count && told[next].kind == told[i].kind &&
				   next - i < KITH_RPC_RECORD_MEMBERS;)
			next++;
		tell(s, &told[i], next - i);
	}
	s->change_count = 0;
	kith_mem_free(&s->app->host.alloc, told);
}

void kith_stream_send_member(struct kith_serf *s, enum kith_tell_kind kind, const struct kith_member *m)
{
	flush(s);
	if (substitute(s->app, m, "left") == NULL)
		tell(s, &(struct told){kind, "left", *m}, 1);
}

/* Handlers know a member only by its name, so a namesake that is present or went later hides it. */
static bool is_last_of_name(const struct kith_directory *d, const struct kith_member *m)
{
	const struct kith_member *other;

	for (uint32_t rank = kith_directory_name_rank(d, m->name);
	     (other = kith_directory_named(d, rank, m->name)) != NULL; rank++)
		if (memcmp(&other->mid, &m->mid, sizeof(m->mid)) != 0 &&
		    (look(other->status) == KITH_LOOK_ALIVE || other->since > m->since))
			return false;
	return true;
}

/* Writes the events that a handler may have missed, one for each batch of members with this status. */
static void write_departed(struct kith_request *r, const struct kith_follow *f, enum kith_status status,
			   enum kith_tell_kind kind)
{
	struct told batch[KITH_RPC_RECORD_MEMBERS];
	uint32_t cursor = 0, count = 0;
	struct kith_member m;

	while (kith_node_members(r->s->host.node, &cursor, &m)) {
		if (m.status == status && !m.self && !m.quarantined &&
		    is_last_of_name(r->s->host.directory, &m))
			batch[count++] = (struct told){kind, kith_status_name(status), m};
		if (count == KITH_RPC_RECORD_MEMBERS) {
			write_event(&r->w, r->s, f, batch, count);
			count = 0;
		}
	}
	if (count > 0)
		write_event(&r->w, r->s, f, batch, count);
}

void kith_native_follow(struct kith_request *r)
{
	struct kith_sub *sub =
		subscribe(r, kith_arg_text(r, "types"), kith_arg_text(r, "from"), kith_arg_text(r, "handler"));
	struct told batch[KITH_RPC_RECORD_MEMBERS];
	uint32_t cursor = 0, count = 0;
	struct kith_member m;

	if (sub == NULL)
		return;
	kith_reply_ok(r);
	if ((sub->mask & DEPARTURES) != 0) {
		sub->mask |= DEPARTURES; /* the handler notes both kinds, in case its filter is edited */
		(void)kith_directory_update(r->s->host.directory);
		kith_write_key_array(&r->w, "departed");
		write_departed(r, sub->follow, KITH_STATUS_LEFT, KITH_TELL_LEAVE);
		write_departed(r, sub->follow, KITH_STATUS_FAILED, KITH_TELL_FAILED);
		kith_write_end(&r->w);
	}
	kith_reply_end(r);
	if (r->c->is_closed || !(sub->mask >> KITH_TELL_JOIN & 1))
		return;
	kith_stream_listed(r->c->conns->serf);
	while (kith_node_members(r->s->host.node, &cursor, &m)) {
		if (strcmp(kith_serf_status(&m), "alive") == 0 && substitute(r->s, &m, "alive") == NULL)
			batch[count++] = (struct told){KITH_TELL_JOIN, "alive", m};
		if (count == KITH_RPC_RECORD_MEMBERS) {
			write_record(r->c, sub, batch, count);
			count = 0;
		}
	}
	if (count > 0)
		write_record(r->c, sub, batch, count);
}

kith_us kith_stream_deadline(const struct kith_serf *s)
{
	if (s->change_count == 0)
		return KITH_NEVER;
	return kith_us_min(kith_us_add(s->changed_first, KITH_RPC_COALESCE),
			   kith_us_add(s->changed_last, KITH_RPC_QUIET));
}

/* The node has no member events about itself. Serf reports its own join and tag changes. */
static void watch_self(struct kith_serf *s)
{
	struct kith_event e = {.from = KITH_STATUS_ALIVE, .to = KITH_STATUS_ALIVE};
	struct kith_member self;

	kith_node_self(s->app->host.node, &self);
	e.mid = self.mid;
	e.kind = s->self.is_listed ? KITH_EVENT_UPDATED : KITH_EVENT_JOINED;
	if (kith_node_member(s->app->host.node, &e.mid, &self) != 0)
		return;
	if (self.tags.len == 1) /* an empty map */
		self.tags.len = 0;
	if (s->self.is_listed && self.tags.len == s->self.tags_len &&
	    kith_addr_eq(&self.addrs[0], &s->self.addr) &&
	    (self.tags.len == 0 || memcmp(self.tags.p, s->self.tags, self.tags.len) == 0))
		return;
	s->self.is_listed = true;
	s->self.addr = self.addrs[0];
	s->self.tags_len = self.tags.len;
	if (self.tags.len > 0)
		memcpy(s->self.tags, self.tags.p, self.tags.len);
	kith_stream_event(s, &e);
}

void kith_stream_tick(struct kith_serf *s)
{
	watch_self(s);
	if (s->app->t.now >= kith_stream_deadline(s))
		flush(s);
}
