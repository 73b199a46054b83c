/* SPDX-License-Identifier: ISC */
#include "api/state/filter.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "base/text.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "api/state/absence.h"
#include "api/state/changes.h"
#include "api/state/state.h"

#include <string.h>

enum { NAME, ID, HOST, HOST_ID, STATE, ZONE, ADDR, TAGS, META, HEALTH, DRAINED, NOTE, PORT, WEIGHT, RTT,
       VERSION, EPOCH, KIND, CHANGE, SHOWN_STATE };

static const char states[] = "alive restarting suspect failed left quarantined " KITH_SHOWN_STATES;
/* Those of the host, and the other words of KITH_REASONS. */
static const char service_states[] = "alive restarting suspect failed left quarantined "
				     "unconfirmed unreachable drained critical closed silent ejected "
				     "warning passing";

/* --- members --------------------------------------------------------------------------------- */

/* Who is quarantined is nothing else: it may be alive, and nobody should count on it. */
static const char *state_of(const struct kith_member *m)
{
	return m->quarantined ? "quarantined" : kith_status_name(m->status);
}

/* Each with its port, then without. */
static bool next_addr(const struct kith_member *m, size_t *at, struct kith_expr_value *v)
{
	const size_t i = *at / 2;
	struct kith_addr addr;

	if (i >= m->addr_count)
		return false;
	addr = m->addrs[i];
	addr.port = *at % 2 == 0 ? addr.port : 0;
	v->text = kith_bytes_of(kith_addr_print(&addr, v->room, sizeof(v->room)));
	++*at;
	return true;
}

static struct kith_bytes version_of(const struct kith_member *m, char *room, size_t size)
{
	struct kith_text t;

	kith_text_init(&t, room, size);
	for (int i = 0; i < 3; i++) {
		kith_text_str(&t, i > 0 ? "." : "");
		kith_text_u64(&t, m->version[i]);
	}
	return kith_bytes_of(room);
}

static bool member_value(const struct kith_expr_field *row, const struct kith_member *m, size_t *at,
			 struct kith_expr_value *v)
{
	switch (row->id) {
	case ID:
	case HOST_ID:
		kith_hex_write(m->mid.b, sizeof(m->mid.b), v->room);
		v->text = kith_bytes_of(v->room);
		return true;
	case STATE:
		v->text = kith_bytes_of(state_of(m));
		return true;
	case ZONE:
		v->text = kith_bytes_of(m->zone);
		return true;
	case ADDR:
		return next_addr(m, at, v);
	case TAGS:
		return kith_tag_next(m->tags, at, &v->key, &v->text) != 0;
	case RTT:
		v->number = m->self ? 0 : m->rtt;
		return m->self || m->rtt >= 0;
	case VERSION:
		v->text = version_of(m, v->room, sizeof(v->room));
		return true;
	case EPOCH:
		v->number = m->epoch;
		return true;
	default:
		v->text = kith_bytes_of(m->name);
		return true;
	}
}

static bool member_next(const struct kith_expr_field *row, const void *object, size_t *at,
			struct kith_expr_value *v)
{
	const struct kith_filter_member *o = object;

	if (row->id != SHOWN_STATE)
		return member_value(row, o->member, at, v);
	v->text = kith_bytes_of(kith_shown_state(o->app, o->member));
	return true;
}

/* It is not cacheable, because it also depends on the hubs and on other members of the same name. */
static const struct kith_expr_field shown_state = {"state", KITH_EXPR_TEXT, .id = SHOWN_STATE,
						   .words = KITH_SHOWN_STATES};

static const struct kith_expr_field member_rows[] = {
	{"name", KITH_EXPR_TEXT, .id = NAME, .is_cacheable = true},
	{"node", KITH_EXPR_TEXT, .id = NAME, .is_cacheable = true},
	{"id", KITH_EXPR_TEXT, .id = ID, .is_cacheable = true},
	{"state", KITH_EXPR_TEXT, .id = STATE, .words = states, .is_cacheable = true,
	 .finer = &shown_state},
	{"zone", KITH_EXPR_TEXT, .id = ZONE, .is_cacheable = true},
	{"addr", KITH_EXPR_LIST, .id = ADDR, .is_cacheable = true},
	{"tag", KITH_EXPR_MAP, .id = TAGS, .is_cacheable = true},
	{"tags", KITH_EXPR_MAP, .id = TAGS, .is_cacheable = true},
	{"rtt", KITH_EXPR_TIME, .id = RTT},
	{"version", KITH_EXPR_TEXT, .id = VERSION},
	{"epoch", KITH_EXPR_NUMBER, .id = EPOCH},
};

const struct kith_expr_fields kith_filter_members = {
	.rows = member_rows,
	.count = sizeof(member_rows) / sizeof(member_rows[0]),
	.word = &member_rows[0],
	.guess = "tag",
	.next = member_next,
};

bool kith_filter_selects(const struct kith_expr *e, const struct kith_app *app,
			 const struct kith_member *m)
{
	return kith_expr_matches(e, &(struct kith_filter_member){app, m});
}

/* --- services -------------------------------------------------------------------------------- */

/* Its own addresses, else those of its host. */
static bool next_offer_addr(const struct kith_offer *offer, size_t *at, struct kith_expr_value *v)
{
	if (offer->service.addrs.len > 0)
		return kith_text_next(offer->service.addrs, at, &v->text) != 0;
	return offer->member != NULL && next_addr(offer->member, at, v);
}

/* What is not said of the object itself is that of its host, as it is now. */
static bool host_next(const struct kith_expr_field *row, const struct kith_node *node,
		      const struct kith_mid *mid, size_t *at, struct kith_expr_value *v)
{
	struct kith_member host;

	return kith_node_member(node, mid, &host) == 0 && member_value(row, &host, at, v);
}

/* An instance has two states: the one that listings print, and that of its host. */
static bool next_state(const struct kith_expr_field *row, const struct kith_node *node,
		       const struct kith_mid *host, const char *printed, size_t *at,
		       struct kith_expr_value *v)
{
	if (++*at > 1)
		return *at == 2 && host_next(row, node, host, at, v);
	v->text = kith_bytes_of(printed);
	return true;
}

static const char *offer_state(const struct kith_offer *o)
{
	return o->route.is_held ? kith_service_health_name(o->service.health)
				: kith_reason_word(kith_offer_reason(o));
}

static bool offer_next(const struct kith_expr_field *row, const void *object, size_t *at,
		       struct kith_expr_value *v)
{
	const struct kith_filter_offer *o = object;
	const struct kith_service *s = &o->offer->service;

	switch (row->id) {
	case NAME:
		v->text = s->name;
		return true;
	case ID:
		v->text = s->id;
		return true;
	case ADDR:
		return next_offer_addr(o->offer, at, v);
	case TAGS:
		return kith_text_next(s->tags, at, &v->text) != 0;
	case META:
		return kith_meta_next_shown(s->meta, at, &v->key, &v->text);
	case STATE:
		return next_state(row, o->node, &s->owner, offer_state(o->offer), at, v);
	case HEALTH:
		v->text = kith_bytes_of(kith_service_health_name(s->health));
		return true;
	case DRAINED:
		v->number = s->maintenance;
		return true;
	case NOTE:
		v->text = s->note;
		return true;
	case PORT:
		v->number = s->port;
		return s->port != 0;
	case WEIGHT:
		v->number = s->weight;
		return true;
	default:
		return host_next(row, o->node, &s->owner, at, v);
	}
}

static const struct kith_expr_field offer_rows[] = {
	{"name", KITH_EXPR_TEXT, .id = NAME, .is_cacheable = true},
	{"id", KITH_EXPR_TEXT, .id = ID, .is_cacheable = true},
	{"node", KITH_EXPR_TEXT, .id = HOST, .is_cacheable = true},
	{"node_id", KITH_EXPR_TEXT, .id = HOST_ID, .is_cacheable = true},
	{"zone", KITH_EXPR_TEXT, .id = ZONE, .is_cacheable = true},
	{"state", KITH_EXPR_TEXT, .id = STATE, .words = service_states, .has_several = true,
	 .is_cacheable = true},
	{"health", KITH_EXPR_TEXT, .id = HEALTH, .words = "passing warning critical",
	 .is_cacheable = true},
	{"drained", KITH_EXPR_BOOL, .id = DRAINED, .is_cacheable = true},
	{"note", KITH_EXPR_TEXT, .id = NOTE, .is_cacheable = true},
	{"tag", KITH_EXPR_LIST, .id = TAGS, .is_cacheable = true},
	{"tags", KITH_EXPR_LIST, .id = TAGS, .is_cacheable = true},
	{"meta", KITH_EXPR_MAP, .id = META, .is_cacheable = true},
	{"addr", KITH_EXPR_LIST, .id = ADDR, .is_cacheable = true},
	{"port", KITH_EXPR_NUMBER, .id = PORT, .is_cacheable = true},
	{"weight", KITH_EXPR_NUMBER, .id = WEIGHT, .is_cacheable = true},
	{"rtt", KITH_EXPR_TIME, .id = RTT},
	{"version", KITH_EXPR_TEXT, .id = VERSION},
	{"epoch", KITH_EXPR_NUMBER, .id = EPOCH},
};

const struct kith_expr_fields kith_filter_services = {
	.rows = offer_rows,
	.count = sizeof(offer_rows) / sizeof(offer_rows[0]),
	.word = &offer_rows[0],
	.next = offer_next,
};

/* --- changes --------------------------------------------------------------------------------- */

/* As kith watch prints it. */
static const char *change_state(const struct kith_changed *c)
{
	if (c->reason != NULL && !c->is_usable)
		return c->reason;
	if (c->breaker != NULL && strcmp(c->breaker, kith_breaker_word(KITH_BREAKER_OPEN)) == 0)
		return kith_reason_word(KITH_REASON_EJECTED);
	return c->event.maintenance ? kith_reason_word(KITH_REASON_DRAINED)
				    : kith_service_health_name(c->event.health);
}

static bool change_next(const struct kith_expr_field *row, const void *object, size_t *at,
			struct kith_expr_value *v)
{
	const struct kith_filter_change *o = object;
	const struct kith_event *e = &o->change->event;
	const bool is_service = o->change->kind == KITH_CHANGED_SERVICE;

	switch (row->id) {
	case NAME:
		v->text = kith_bytes_of(is_service ? e->service : o->change->name);
		return true;
	case HOST:
		v->text = kith_bytes_of(o->change->name);
		return true;
	case KIND:
		v->text = kith_bytes_of(is_service ? "service" : "member");
		return true;
	case CHANGE:
		v->text = kith_bytes_of(is_service ? kith_changed_word(e->change)
						   : kith_event_name(e->kind));
		return true;
	case STATE:
		if (is_service && e->change == KITH_SERVICE_REMOVED)
			return (*at)++ == 0 && host_next(row, o->node, &e->mid, at, v);
		if (is_service)
			return next_state(row, o->node, &e->mid, change_state(o->change), at, v);
		v->text = kith_bytes_of(*at == 0 ? kith_status_name(e->to) : "quarantined");
		return e->kind != KITH_EVENT_REAPED &&
		       (*at)++ < (e->kind == KITH_EVENT_QUARANTINED ? 2 : 1);
	default:
		return host_next(row, o->node, &e->mid, at, v);
	}
}

static const struct kith_expr_field change_rows[] = {
	{"name", KITH_EXPR_TEXT, .id = NAME},
	{"node", KITH_EXPR_TEXT, .id = HOST},
	{"node_id", KITH_EXPR_TEXT, .id = HOST_ID},
	{"kind", KITH_EXPR_TEXT, .id = KIND, .words = "member service"},
	{"change", KITH_EXPR_TEXT, .id = CHANGE},
	{"state", KITH_EXPR_TEXT, .id = STATE, .words = service_states, .has_several = true},
	{"zone", KITH_EXPR_TEXT, .id = ZONE},
	{"addr", KITH_EXPR_LIST, .id = ADDR},
	{"tag", KITH_EXPR_MAP, .id = TAGS},
	{"tags", KITH_EXPR_MAP, .id = TAGS},
	{"rtt", KITH_EXPR_TIME, .id = RTT},
	{"version", KITH_EXPR_TEXT, .id = VERSION},
	{"epoch", KITH_EXPR_NUMBER, .id = EPOCH},
};

const struct kith_expr_fields kith_filter_changes = {
	.rows = change_rows,
	.count = sizeof(change_rows) / sizeof(change_rows[0]),
	.word = &change_rows[0],
	.next = change_next,
};

/* --- from a call ----------------------------------------------------------------------------- */

struct kith_bytes kith_filter_join(struct kith_value texts, char whole[KITH_EXPR_TEXT_MAX + 2])
{
	struct kith_value_walk walk = kith_value_walk(texts);
	struct kith_bytes text = {0};
	struct kith_value item;
	struct kith_text t;

	kith_text_init(&t, whole, KITH_EXPR_TEXT_MAX + 2);
	while (kith_value_next(&walk, &item)) {
		(void)kith_value_text(item, &text);
		kith_text_str(&t, t.len > 0 ? "\n" : "");
		kith_text_mem(&t, (const char *)text.p, text.len);
	}
	return (struct kith_bytes){(const uint8_t *)whole, t.len};
}

int kith_filter_read(struct kith_expr *e, const struct kith_expr_fields *fields, struct kith_value texts,
		     char why[KITH_EXPR_WHY_MAX])
{
	char whole[KITH_EXPR_TEXT_MAX + 2];

	return kith_expr_parse(e, fields, kith_filter_join(texts, whole), why);
}

bool kith_filter_is_glob(struct kith_bytes name)
{
	return name.len == 0 || memchr(name.p, '*', name.len) || memchr(name.p, '?', name.len);
}

static bool is_of_members(const struct kith_expr *filter)
{
	return filter != NULL && filter->count > 0 && filter->fields == &kith_filter_members;
}

struct kith_bytes kith_filter_key(const struct kith_directory *d, struct kith_bytes name,
				  const struct kith_expr *filter, struct kith_bytes filter_text,
				  char out[KITH_FILTER_KEY_SIZE])
{
	struct kith_text t;

	/* The filter reads an instance's host from the node, which must not be ahead of the directory. */
	if ((filter != NULL && !kith_expr_is_cacheable(filter)) || !kith_directory_is_current(d))
		return (struct kith_bytes){0};
	kith_text_init(&t, out, KITH_FILTER_KEY_SIZE);
	kith_text_hex(&t, name.p, name.len);
	kith_text_str(&t, is_of_members(filter) ? "members:" : ":");
	kith_text_hex(&t, filter_text.p, filter_text.len);
	return (struct kith_bytes){(const uint8_t *)out, t.cut ? 0 : t.len};
}

void kith_filter_sieve(struct kith_sieve *sieve, struct kith_bytes name, const struct kith_expr *filter,
		       struct kith_bytes filter_text, kith_us now)
{
	const struct kith_directory *d = sieve->directory;
	const bool is_glob = kith_filter_is_glob(name), has_filter = filter != NULL && filter->count > 0;
	const uint32_t all = is_of_members(filter) ? d->member_count : d->offer_count;
	char text[KITH_FILTER_KEY_SIZE];
	struct kith_bytes key;

	if (!has_filter && (name.len == 0 || !is_glob))
		return;
	key = kith_filter_key(d, name, filter, filter_text, text);
	if (key.len > 0)
		kith_sieve_open(sieve, key, is_glob ? all : kith_directory_offers(d, name).count, now);
}
