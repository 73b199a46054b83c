/* SPDX-License-Identifier: ISC */
#include "front/serf/serf.h"
#include "base/mem.h"
#include "codec/pattern.h"
#include "front/serf/forced_list.h"
#include "front/serf/stream.h"

#include <string.h>

enum {
	/* What the stock agent tells of its own protocol; its clients compare these. */
	DELEGATE_MIN = 2,
	DELEGATE_MAX = 5
};

void kith_serf_fini(struct kith_serf *s)
{
	const struct kith_alloc *alloc = &s->app->host.alloc;

	for (uint32_t i = 0; i < s->line_count; i++)
		kith_mem_free(alloc, s->lines[(s->line_first + i) % KITH_RPC_LOG_LINES].text);
	kith_mem_free(alloc, s->changes);
	kith_mem_free(alloc, s->forced);
}

/* --- bodies ---------------------------------------------------------------------------------- */

static void write_key_real(struct kith_writer *w, const char *key, double v)
{
	kith_write_key(w, key);
	kith_write_real(w, v);
}

/* In seconds, floats all of them; eight dimensions, since Serf's have as many. NULL: not known. */
static void write_coordinate(struct kith_writer *w, const struct kith_coordinate *c)
{
	enum { SERF_DIMENSIONS = 8 };
	int i;

	kith_write_map(w);
	kith_write_key_map(w, "Coord");
	write_key_real(w, "Adjustment", 0);
	write_key_real(w, "Error", c != NULL ? c->error / (double)KITH_COORDINATE_ERROR_ONE : 0);
	write_key_real(w, "Height", c != NULL ? c->height_us / 1e6 : 0);
	if (c != NULL) {
		kith_write_key_array(w, "Vec");
		for (i = 0; i < SERF_DIMENSIONS; i++)
			kith_write_real(w, i < KITH_COORDINATE_DIMENSIONS ? c->at_us[i] / 1e6 : 0);
		kith_write_end(w);
	} else {
		kith_write_key_null(w, "Vec");
	}
	kith_write_end(w);
	kith_write_key_bool(w, "Ok", c != NULL);
	kith_write_end(w);
}

/* The body that follows an error: all zero. */
static void write_empty_body(struct kith_writer *w, enum kith_reply_shape shape)
{
	switch (shape) {
	case KITH_REPLY_NONE:
	case KITH_REPLY_ENVELOPE:
		return;
	case KITH_REPLY_JOIN:
		kith_write_map(w);
		kith_write_key_u64(w, "Num", 0);
		break;
	case KITH_REPLY_MEMBERS:
		kith_write_map(w);
		kith_write_key_array(w, "Members");
		kith_write_end(w);
		break;
	case KITH_REPLY_KEYS:
		kith_write_map(w);
		kith_write_key_null(w, "Keys");
		kith_write_key_map(w, "Messages");
		kith_write_end(w);
		kith_write_key_u64(w, "NumErr", 0);
		kith_write_key_u64(w, "NumNodes", 0);
		kith_write_key_u64(w, "NumResp", 0);
		break;
	case KITH_REPLY_STATS:
		kith_write_map(w);
		break;
	case KITH_REPLY_COORD:
		write_coordinate(w, NULL);
		return;
	}
	kith_write_end(w);
}

void kith_serf_refuse(struct kith_request *r, const char *message)
{
	kith_reply_head(r, message);
	write_empty_body(&r->w, r->call->shape);
	kith_reply_end(r);
}

void kith_serf_done(struct kith_request *r)
{
	kith_serf_refuse(r, "");
}

void kith_serf_coordinate(struct kith_request *r)
{
	struct kith_bytes name = {0};
	struct kith_member m;
	bool is_known;

	(void)kith_value_text(kith_value_get(r->args, "Node"), &name);
	is_known = kith_member_find(r->s, name, &m) == 0 && m.has_coordinate;
	kith_reply_head(r, "");
	write_coordinate(&r->w, is_known ? &m.coordinate : NULL);
	kith_reply_end(r);
}

/* Who is quarantined was told to have failed, and nothing since. */
const char *kith_serf_status(const struct kith_member *m)
{
	switch (m->status) {
	case KITH_STATUS_ALIVE:
	case KITH_STATUS_RESTARTING:
	case KITH_STATUS_SUSPECT:
		return m->quarantined ? "failed" : "alive";
	case KITH_STATUS_FAILED:
		return "failed";
	case KITH_STATUS_LEFT:
		return "left";
	case KITH_STATUS_COUNT:
		break;
	}
	return "none";
}

void kith_serf_write_member(struct kith_writer *w, const struct kith_directory *d,
			    const struct kith_member *m, const char *status)
{
	struct kith_member ordered = *m;
	const struct kith_addr *addr = m->addr_count > 0 ? &ordered.addrs[0] : NULL;

	kith_directory_order_addrs(d, &ordered);
	kith_write_map(w);
	kith_write_key(w, "Addr");
	if (addr != NULL)
		kith_write_bytes(w, addr->ip, addr->family == 4 ? 4 : 16);
	else
		kith_write_null(w);
	kith_write_key_u64(w, "DelegateCur", DELEGATE_MAX);
	kith_write_key_u64(w, "DelegateMax", DELEGATE_MAX);
	kith_write_key_u64(w, "DelegateMin", DELEGATE_MIN);
	kith_write_key_text(w, "Name", m->name);
	kith_write_key_u64(w, "Port", addr != NULL ? addr->port : 0);
	kith_write_key_u64(w, "ProtocolCur", m->proto_max);
	kith_write_key_u64(w, "ProtocolMax", m->proto_max);
	kith_write_key_u64(w, "ProtocolMin", m->proto_min);
	kith_write_key_text(w, "Status", status);
	kith_write_key(w, "Tags");
	kith_write_tags(w, m->tags);
	kith_write_end(w);
}

/* --- members --------------------------------------------------------------------------------- */

/* A regular expression that has to fit a whole text; without one everything does. */
struct serf_pattern {
	struct kith_pattern pattern;
	bool is_set;
};

struct tag_filter {
	struct kith_bytes key;
	struct serf_pattern pattern;
};

struct serf_filter {
	struct kith_patterns patterns;
	struct serf_pattern name, status;
	struct tag_filter tags[KITH_FILTER_TERMS_MAX];
	uint32_t tag_count;
};

/* ^value$, ungrouped as Serf does it: in "a|b" the anchors bind one end each. */
static int compile(struct serf_filter *f, struct serf_pattern *p, struct kith_value value, const char **why)
{
	struct kith_bytes text = {0};
	char whole[KITH_REGEX_MAX + 1];
	struct kith_text t;

	(void)kith_value_text(value, &text);
	p->is_set = text.len > 0;
	if (!p->is_set)
		return 0;
	kith_text_init(&t, whole, sizeof(whole));
	kith_text_str(&t, "^");
	kith_text_mem(&t, (const char *)text.p, text.len);
	kith_text_str(&t, "$");
	if (t.cut) {
		*why = "the pattern exceeds 254 bytes";
		return KITH_ETOOBIG;
	}
	return kith_pattern_compile(&f->patterns, &p->pattern,
				    (struct kith_bytes){(const uint8_t *)whole, t.len}, why);
}

static int filter_init(struct serf_filter *f, struct kith_value args, const char **why)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(args, "Tags"));
	struct kith_bytes key;
	struct kith_value value;
	int rc;

	f->tag_count = 0;
	kith_patterns_init(&f->patterns);
	rc = compile(f, &f->name, kith_value_get(args, "Name"), why);
	if (rc == 0)
		rc = compile(f, &f->status, kith_value_get(args, "Status"), why);
	while (rc == 0 && kith_value_pair(&walk, &key, &value)) {
		if (f->tag_count == KITH_FILTER_TERMS_MAX) {
			*why = "more than 32 tag filters";
			rc = KITH_EFULL;
			break;
		}
		f->tags[f->tag_count].key = key;
		rc = compile(f, &f->tags[f->tag_count].pattern, value, why);
		f->tag_count += rc == 0;
	}
	return rc;
}

static bool fits(const struct serf_filter *f, const struct serf_pattern *p, struct kith_bytes text)
{
	return !p->is_set || kith_pattern_matches(&f->patterns, &p->pattern, text);
}

struct kith_bytes kith_serf_tag(const struct kith_member *m, struct kith_bytes wanted)
{
	struct kith_bytes key, value;

	for (size_t at = 0; kith_tag_next(m->tags, &at, &key, &value);)
		if (kith_bytes_equal(key, wanted))
			return value;
	return (struct kith_bytes){0};
}

static bool filter_matches(const void *ctx, const struct kith_member *m)
{
	const struct serf_filter *f = ctx;

	if (!fits(f, &f->name, kith_bytes_of(m->name)) ||
	    !fits(f, &f->status, kith_bytes_of(kith_serf_status(m))))
		return false;
	for (uint32_t i = 0; i < f->tag_count; i++)
		if (!fits(f, &f->tags[i].pattern, kith_serf_tag(m, f->tags[i].key)))
			return false;
	return true;
}

static void write_members(struct kith_request *r, const struct kith_member_list *list,
			  const struct serf_filter *filter)
{
	const struct kith_member *forced;
	struct kith_member m;

	kith_reply_head(r, "");
	kith_write_map(&r->w);
	kith_write_key_array(&r->w, "Members");
	for (uint32_t i = 0; i < list->count; i++)
		if (kith_node_member(r->s->host.node, &list->refs[i].mid, &m) == 0)
			kith_serf_write_member(&r->w, r->s->host.directory, &m, kith_serf_status(&m));
	for (uint32_t i = 0; (forced = kith_forced_next(r->c->conns->serf, &i)) != NULL;)
		if (filter_matches(filter, forced))
			kith_serf_write_member(&r->w, r->s->host.directory, forced, "left");
	kith_write_end(&r->w);
	kith_write_end(&r->w);
	kith_reply_end(r);
}

void kith_serf_members(struct kith_request *r)
{
	struct kith_member_list list;
	struct serf_filter filter;
	const char *why = "";

	if (filter_init(&filter, r->args, &why) != 0) {
		char text[200];
		struct kith_text t;

		kith_text_init(&t, text, sizeof(text));
		kith_text_str(&t, "Failed to compile filter: ");
		kith_text_str(&t, why);
		kith_serf_refuse(r, text);
	} else if (kith_member_list_init(&list, r->s, NULL, filter_matches, &filter) != 0) {
		kith_serf_refuse(r, "out of memory");
		kith_member_list_fini(&list);
	} else {
		kith_stream_listed(r->c->conns->serf);
		write_members(r, &list, &filter);
		kith_member_list_fini(&list);
	}
}

/* --- stats: every leaf is a text ------------------------------------------------------------- */

static void leaf_u64(struct kith_writer *w, const char *key, uint64_t v)
{
	char text[24];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	kith_text_u64(&t, v);
	kith_write_key_text(w, key, text);
}

static void group_serf(struct kith_request *r)
{
	struct kith_stats stats;
	struct kith_view view;

	kith_node_view(r->s->host.node, &view);
	kith_node_stats(r->s->host.node, &stats);
	for (uint32_t i = 0; kith_forced_next(r->c->conns->serf, &i) != NULL;)
		view.left++;
	kith_write_key_map(&r->w, "serf");
	leaf_u64(&r->w, "coordinate_resets", 0); /* integer coordinates are never invalid */
	kith_write_key_text(&r->w, "encrypted", "true");
	leaf_u64(&r->w, "event_queue", kith_node_user_events_queued(r->s->host.node));
	leaf_u64(&r->w, "event_time", r->c->conns->broadcasts->event_ltime);
	leaf_u64(&r->w, "failed", view.failed);
	leaf_u64(&r->w, "health_score", view.health);
	leaf_u64(&r->w, "intent_queue", stats.gossip_queue);
	leaf_u64(&r->w, "left", view.left);
	leaf_u64(&r->w, "member_time", view.changes);
	leaf_u64(&r->w, "members",
		 (uint64_t)view.alive + view.restarting + view.suspect + view.failed + view.left);
	leaf_u64(&r->w, "query_queue", r->c->conns->broadcasts->query_count);
	leaf_u64(&r->w, "query_time", r->c->conns->broadcasts->query_ltime);
	kith_write_end(&r->w);
}

static void group_runtime(struct kith_request *r)
{
	kith_write_key_map(&r->w, "runtime");
#if defined(__x86_64__)
	kith_write_key_text(&r->w, "arch", "amd64");
#elif defined(__aarch64__)
	kith_write_key_text(&r->w, "arch", "arm64");
#endif
	leaf_u64(&r->w, "cpu_count", r->s->host.cpu_count);
	leaf_u64(&r->w, "goroutines", 0);
	leaf_u64(&r->w, "max_procs", 1); /* one event loop */
#if defined(__linux__)
	kith_write_key_text(&r->w, "os", "linux");
#elif defined(__FreeBSD__)
	kith_write_key_text(&r->w, "os", "freebsd");
#elif defined(__OpenBSD__)
	kith_write_key_text(&r->w, "os", "openbsd");
#elif defined(__APPLE__)
	kith_write_key_text(&r->w, "os", "darwin");
#endif
	kith_write_key_text(&r->w, "version", r->s->host.version);
	kith_write_end(&r->w);
}

void kith_serf_stats(struct kith_request *r)
{
	struct kith_member self;

	kith_node_self(r->s->host.node, &self);
	kith_reply_head(r, "");
	kith_write_map(&r->w);
	kith_write_key_map(&r->w, "agent");
	kith_write_key_text(&r->w, "name", self.name);
	kith_write_end(&r->w);
	kith_write_key_map(&r->w, "event_handlers");
	kith_follow_write_handlers(r);
	kith_write_end(&r->w);
	kith_write_key_map(&r->w, "kith");
	kith_write_key_text(&r->w, "cluster", r->s->host.cluster);
	kith_write_key_text(&r->w, "zone", self.zone);
	kith_write_end(&r->w);
	group_runtime(r);
	group_serf(r);
	kith_write_key(&r->w, "tags");
	kith_write_tags(&r->w, self.tags);
	kith_write_end(&r->w);
	kith_reply_end(r);
}
