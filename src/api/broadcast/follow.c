/* SPDX-License-Identifier: ISC */
#include "api/broadcast/follow.h"
#include "base/glob.h"
#include "base/mem.h"
#include "base/time.h"
#include "directory/signers.h"
#include "api/state/members.h"

#include <stdio.h>

enum {
	TEXTS_MAX = 16384,
	EVENTS_QUEUED = 64, /* leaves the rest of the queue to member events and queries */
	EVENTS_PER_TURN = 128,
	COALESCE_REACH = 128 /* events compared in each direction */
};

bool kith_follow_next(const struct kith_conns *conns, struct kith_follower *f)
{
	if (f->c == NULL && conns->stream_count > 0)
		f->c = kith_conn_next(conns, NULL);
	for (; f->c != NULL; f->c = kith_conn_next(conns, f->c), f->next = 0) {
		while (f->next < f->c->sub_count) {
			f->sub = &f->c->subs[f->next++];
			if (f->sub->follow != NULL)
				return true;
		}
	}
	return false;
}

/* Removes the prefix from *text, if it is there. */
static bool cut_prefix(struct kith_bytes *text, const char *prefix)
{
	const size_t len = strlen(prefix);

	if (text->len < len || memcmp(text->p, prefix, len) != 0)
		return false;
	*text = (struct kith_bytes){text->p + len, text->len - len};
	return true;
}

static bool next_item(const char **list, const char *separators, struct kith_bytes *item)
{
	*list += strspn(*list, separators);
	*item = (struct kith_bytes){(const uint8_t *)*list, strcspn(*list, separators)};
	*list += item->len;
	return item->len > 0;
}

static const char *store_text(char **at, struct kith_bytes text)
{
	char *start = *at;

	if (text.len > 0)
		memcpy(start, text.p, text.len);
	*at += text.len + 1;
	return start;
}

struct kith_sub *kith_follow_subscribe(struct kith_request *r, uint32_t mask,
				       struct kith_bytes types, struct kith_bytes from,
				       struct kith_bytes handler)
{
	struct kith_follow *f;
	struct kith_sub *sub;
	size_t len;
	char *at;

	len = types.len + from.len + handler.len + 3;
	if (len > TEXTS_MAX) {
		kith_reply_refuse(r, KITH_CALL_TOO_BIG, "the event filter exceeds 16 KiB", "");
		return NULL;
	}
	f = kith_mem_new(&r->s->host.alloc, 1, sizeof(*f) + len);
	sub = f != NULL ? kith_conn_subscribe(r->c, r->seq, false, mask) : NULL;
	if (sub == NULL) {
		kith_reply_refuse(
			r, KITH_CALL_REFUSED,
			f == NULL ? "out of memory" : "too many streams on this connection", "");
		kith_mem_free(&r->s->host.alloc, f);
		return NULL;
	}
	at = f->texts;
	f->types = types.len > 0 ? store_text(&at, types) : "*";
	f->from = store_text(&at, from);
	f->handler = store_text(&at, handler);
	f->unprepared = "";
	f->since = r->t.now;
	f->index = handler.len > 0 ? 0 : r->c->conns->broadcasts->event_index;
	sub->follow = f;
	return sub;
}

static bool read_id(struct kith_bytes text, uint8_t id[16])
{
	char hex[33] = "";

	if (text.len != sizeof(hex) - 1)
		return false;
	memcpy(hex, text.p, text.len);
	return kith_hex_read(hex, id, 16) == 0;
}

/* The strongest reason for which a `from` line accepts a sender. */
enum acceptance { BY_NOTHING, BY_NAME, BY_PATTERN, BY_IDENTITY };

static enum acceptance match_sender(const struct kith_node *node, const char *from,
				    const struct kith_broadcast *b)
{
	bool found = *from == '\0', is_named = false, fits_pattern = false;
	struct kith_bytes word;
	uint8_t id[16];

	while (!found && next_item(&from, " \t", &word)) {
		if (cut_prefix(&word, "id="))
			found = read_id(word, id) && memcmp(id, b->origin.b, sizeof(id)) == 0;
		else if (cut_prefix(&word, "issuer="))
			found = read_id(word, id) &&
				kith_signer_acts_for(node, b->certificate->issuer, id);
		else if (kith_bytes_are(word, "*"))
			found = true;
		else if (kith_bytes_are(word, b->certificate->name))
			is_named = true;
		else
			fits_pattern |=
				kith_glob_matches(word, kith_bytes_of(b->certificate->name));
	}
	if (found)
		return BY_IDENTITY;
	return fits_pattern ? BY_PATTERN : is_named ? BY_NAME : BY_NOTHING;
}

/* A pattern also accepts names that nobody has had, so it is not worth an inquiry. */
static enum kith_name_verdict judge_name(struct kith_broadcaster *s, enum acceptance by,
					 const struct kith_broadcast *b)
{
	struct kith_directory *d = s->app->host.directory;

	if (kith_directory_update(d) != 0 ||
	    !kith_directory_speaks_as(d, &b->origin, b->certificate))
		return KITH_NAME_FOREIGN;
	return kith_inquiry_judge(&s->inquiry, s->app, b, by == BY_NAME);
}

static void report_ignored(const struct kith_app *s, const struct kith_broadcast *b,
			   const char *why)
{
	char line[KITH_RPC_LOG_LINE_MAX], id[2 * sizeof(b->origin) + 1];

	kith_hex_write(b->origin.b, sizeof(b->origin), id);
	snprintf(line, sizeof(line),
		 "a handler ignores %s, because its name %s %s; "
		 "to accept it, add id= or issuer= to the from line",
		 id, b->certificate->name, why);
	kith_app_log(s, KITH_RPC_WARN, line);
}

static bool listens_to(struct kith_broadcaster *s, const char *from, const struct kith_broadcast *b)
{
	const enum acceptance by = match_sender(s->app->host.node, from, b);
	enum kith_name_verdict verdict;

	if (by == BY_NOTHING || by == BY_IDENTITY)
		return by == BY_IDENTITY;
	verdict = judge_name(s, by, b);
	if (verdict == KITH_NAME_FOREIGN)
		report_ignored(s->app, b, "belongs or belonged to another member");
	if (verdict == KITH_NAME_UNKNOWN)
		report_ignored(s->app, b,
			       "could not be confirmed; see Former names in kith-events(7)");
	return verdict == KITH_NAME_OWN;
}

static uint32_t count_types(const char *types, const char *type, const struct kith_broadcast *b)
{
	struct kith_bytes item;
	uint32_t count = 0;

	if (b != NULL && kith_name_is_internal(b->content.name))
		return 0;
	while (next_item(&types, ",", &item)) {
		if (!cut_prefix(&item, "*") && !cut_prefix(&item, type))
			continue;
		cut_prefix(&item, ":");
		count += item.len == 0 || (b != NULL && kith_bytes_equal(item, b->content.name));
	}
	return count;
}

uint32_t kith_follow_matches(struct kith_broadcaster *s, const struct kith_follow *f,
			     const char *type, const struct kith_broadcast *b)
{
	const uint32_t count = count_types(f->types, type, b);

	return count > 0 && (b == NULL || listens_to(s, f->from, b)) ? count : 0;
}

bool kith_follow_must_wait(struct kith_broadcaster *s, const struct kith_follow *f,
			   const char *type, const struct kith_broadcast *b)
{
	return count_types(f->types, type, b) > 0 &&
	       match_sender(s->app->host.node, f->from, b) == BY_NAME &&
	       judge_name(s, BY_NAME, b) == KITH_NAME_PENDING;
}

void kith_follow_write_handlers(struct kith_request *r)
{
	for (struct kith_follower f = {0}; kith_follow_next(r->c->conns, &f);) {
		const char *types = f.sub->follow->types, *handler = f.sub->follow->handler;
		char key[KITH_BROADCAST_NAME_MAX + sizeof("query:")];
		struct kith_bytes item;
		struct kith_text t;

		while (*handler != '\0' && next_item(&types, ",", &item)) {
			kith_text_init(&t, key, sizeof(key));
			kith_text_mem(&t, (const char *)item.p, item.len);
			kith_text_str(&t, strchr(key, ':') == NULL ? ":" : "");
			kith_write_key_text(&r->w, key, handler);
		}
	}
}

void kith_write_key_broadcast_id(struct kith_writer *w, const char *key, enum kith_tell_kind kind,
				 const struct kith_broadcast *b)
{
	struct kith_text t;
	char id[64];

	kith_text_init(&t, id, sizeof(id));
	kith_text_hex(&t, &b->origin, sizeof(b->origin));
	kith_text_str(&t, "-");
	kith_text_u64(&t, b->epoch);
	kith_text_str(&t, kind == KITH_TELL_QUERY ? "-q" : "-");
	kith_text_u64(&t, b->seq);
	kith_write_key_text(w, key, id);
}

/* Returns whether a recent join with Replay asked for this event. */
static bool is_replayed(const struct kith_broadcaster *s, const struct kith_broadcast *b)
{
	return s->app->t.now < s->replay_until && b->index > s->replay_after;
}

static void write_handler_keys(struct kith_writer *w, const struct kith_broadcaster *s,
			       enum kith_tell_kind kind, const struct kith_broadcast *b)
{
	const bool is_query = kind == KITH_TELL_QUERY;

	kith_write_key_broadcast_id(w, "id", kind, b);
	kith_write_key(w, "from");
	kith_write_name_and_id(w, b->certificate->name, &b->origin);
	kith_write_key(w, is_query ? "deadline_unix_ms" : "sent_unix_ms");
	kith_write_i64(w, s->app->t.unix_ms +
				  ((is_query ? b->deadline : b->sent) - s->app->t.now) / KITH_MS);
	if (is_query)
		return;
	kith_write_key_u64(w, "epoch", b->epoch);
	kith_write_key_u64(w, "seq", b->seq);
	kith_write_key_bool(w, "expired", b->expired);
	kith_write_key_bool(w, "replay", is_replayed(s, b));
}

void kith_follow_write(const struct kith_follower *f, enum kith_tell_kind kind,
		       const struct kith_broadcast *b, uint32_t matches)
{
	struct kith_writer w;

	kith_conn_begin(f->c, &w, f->sub->seq, "");
	kith_write_map(&w);
	kith_write_key_text(&w, "Event", kind == KITH_TELL_QUERY ? "query" : "user");
	if (kind == KITH_TELL_QUERY)
		kith_write_key_u64(&w, "ID", b->index);
	else
		kith_write_key_bool(&w, "Coalesce", b->content.coalesce);
	kith_write_key_u64(&w, "LTime", b->ltime);
	kith_write_key(&w, "Name");
	kith_write_textn(&w, (const char *)b->content.name.p, b->content.name.len);
	kith_write_key(&w, "Payload");
	if (matches > 0 && b->content.payload.len > 0)
		kith_write_bytes(&w, b->content.payload.p, b->content.payload.len);
	else
		kith_write_null(&w);
	if (*f->sub->follow->handler != '\0') {
		kith_write_key_u64(&w, "matches", matches);
		write_handler_keys(&w, f->c->conns->broadcasts, kind, b);
	}
	kith_write_end(&w);
	(void)kith_write_done(&w);
	kith_conn_end(f->c, f->sub);
}

/* A filter that this version cannot parse selects nothing. */
static bool selects_self(const struct kith_broadcaster *s, struct kith_bytes filter)
{
	char why[KITH_EXPR_WHY_MAX];
	struct kith_member self;
	struct kith_expr expr;

	if (filter.len == 0)
		return true;
	kith_node_self(s->app->host.node, &self);
	return kith_expr_parse(&expr, &kith_filter_members, filter, why) == 0 &&
	       kith_filter_selects(&expr, s->app, &self);
}

static uint32_t event_matches(struct kith_broadcaster *s, const struct kith_follow *f,
			      const struct kith_broadcast *e)
{
	const uint32_t matches = kith_follow_matches(s, f, "user", e);
	const bool is_history = *f->handler == '\0' && e->sent < f->since && !is_replayed(s, e);

	return matches > 0 && !e->expired && !is_history && selects_self(s, e->content.filter)
		       ? matches
		       : 0;
}

static bool is_newer(const struct kith_broadcast *a, const struct kith_broadcast *b)
{
	return a->ltime != b->ltime ? a->ltime > b->ltime
				    : memcmp(&a->origin, &b->origin, sizeof(a->origin)) > 0;
}

static bool is_in_window(const struct kith_follow *f, const struct kith_broadcast *e)
{
	return e->index <= f->window_last && e->sent >= f->window_sent - KITH_RPC_QUIET &&
	       e->sent <= f->window_sent + KITH_RPC_QUIET;
}

static bool is_superseded(struct kith_broadcaster *s, const struct kith_follow *f,
			  const struct kith_broadcast *e)
{
	struct kith_broadcast other = {.index = f->window_first - 1};

	if (other.index + COALESCE_REACH < e->index)
		other.index = e->index - COALESCE_REACH;
	while (kith_node_user_event_next(s->app->host.node, other.index, &other) &&
	       other.index <= f->window_last && other.index <= e->index + COALESCE_REACH)
		if (other.content.coalesce &&
		    kith_bytes_equal(other.content.name, e->content.name) && is_newer(&other, e) &&
		    is_in_window(f, &other) && event_matches(s, f, &other) > 0)
			return true;
	return false;
}

/* Returns when the stream can take its next event. */
static kith_us due(const struct kith_broadcaster *s, const struct kith_follower *f)
{
	if (!(f->sub->mask >> KITH_TELL_USER & 1) || f->sub->queued >= EVENTS_QUEUED ||
	    f->sub->follow->index >= s->event_index ||
	    (f->sub->follow->awaits_inquiry && kith_inquiry_is_running(&s->inquiry)))
		return KITH_NEVER;
	return kith_us_max(s->app->t.now, f->sub->follow->hold_until);
}

static void report_overrun(struct kith_broadcaster *s, struct kith_sub *sub, uint64_t count)
{
	s->app->counters.records_lost += count;
	if (sub->lost++ == 0)
		kith_app_log(s->app, KITH_RPC_WARN,
			     "rpc: a client reads its stream too slowly; user events are dropped");
}

static void pass_event(struct kith_broadcaster *s, const struct kith_follower *follower)
{
	struct kith_follow *f = follower->sub->follow;
	const bool is_handler = *f->handler != '\0';
	struct kith_broadcast e;
	uint32_t matches;

	if (f->hold_until != 0)
		f->window_last = s->event_index;
	f->hold_until = 0;
	if (!kith_node_user_event_next(s->app->host.node, f->index, &e)) {
		f->index = s->event_index;
		return;
	}
	f->awaits_inquiry = !e.expired && selects_self(s, e.content.filter) &&
			    kith_follow_must_wait(s, f, "user", &e);
	if (f->awaits_inquiry)
		return;
	matches = event_matches(s, f, &e);
	if (matches > 0 && e.content.coalesce) {
		if (!is_in_window(f, &e)) {
			f->window_first = e.index;
			f->window_sent = e.sent;
			f->hold_until = kith_us_max(s->app->t.now, e.sent + KITH_RPC_QUIET);
			return;
		}
		if (is_superseded(s, f, &e))
			matches = 0;
	}
	if (!is_handler && e.index > f->index + 1)
		report_overrun(s, follower->sub, e.index - f->index - 1);
	f->index = e.index;
	if (matches > 0 || is_handler)
		kith_follow_write(follower, KITH_TELL_USER, &e, matches);
}

/* Asks about the named senders before they send, because the witnesses may be down by then. */
static void prepare_senders(struct kith_broadcaster *s, struct kith_follow *f)
{
	const struct kith_directory *d = s->app->host.directory;
	struct kith_bytes word;

	if (*f->unprepared == '\0' && f->prepared_index != d->last.members && kith_is_ready(d)) {
		f->prepared_index = d->last.members;
		f->unprepared = f->from;
	}
	while (!kith_inquiry_is_running(&s->inquiry) && next_item(&f->unprepared, " \t", &word)) {
		const struct kith_member *m = kith_directory_member(d, word);

		if (m != NULL && m->status == KITH_STATUS_ALIVE)
			kith_inquiry_prepare(&s->inquiry, s->app, m);
	}
}

void kith_follow_tick(struct kith_broadcaster *s)
{
	kith_inquiry_tick(&s->inquiry, s->app);
	for (struct kith_follower f = {0}; kith_follow_next(s->conns, &f);)
		for (int i = 0; i < EVENTS_PER_TURN && due(s, &f) <= s->app->t.now; i++)
			pass_event(s, &f);
	for (struct kith_follower f = {0}; kith_follow_next(s->conns, &f);)
		prepare_senders(s, f.sub->follow);
}

kith_us kith_follow_deadline(const struct kith_broadcaster *s)
{
	kith_us deadline = kith_inquiry_deadline(&s->inquiry);

	for (struct kith_follower f = {0}; kith_follow_next(s->conns, &f);)
		deadline = kith_us_min(deadline, due(s, &f));
	return deadline;
}
