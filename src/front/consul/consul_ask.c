/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_ask.h"
#include "base/ascii.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/pause.h"
#include "directory/weights.h"
#include "front/consul/consul_route.h"
#include "front/consul/consul_word.h"
#include "front/http/http_slices.h"
#include "api/request/wait.h"

#include <stdlib.h>
#include <string.h>

static bool refuse(struct kith_consul_ask *a, unsigned status, const char *text)
{
	kith_http_say(a->c, status, text);
	return false;
}

void kith_consul_refuse_id(struct kith_http_call *c, unsigned status, const char *before,
			   struct kith_bytes id, const char *behind)
{
	char message[KITH_SERVICE_ID_MAX + 192];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, before);
	kith_text_mem(&t, (const char *)id.p, id.len < KITH_SERVICE_ID_MAX ? id.len : KITH_SERVICE_ID_MAX);
	kith_text_str(&t, behind);
	kith_http_say(c, status, message);
}

/* --- the question ---------------------------------------------------------------------------- */

static struct kith_bytes arg(const struct kith_http_call *c, const char *name)
{
	const struct kith_http_arg *found = kith_http_arg(c, name);

	return found != NULL ? found->value : kith_bytes_of("");
}

static bool read_index(struct kith_consul_ask *a)
{
	const struct kith_bytes text = arg(a->c, "index");

	return text.len == 0 || kith_decimal_parse(text, UINT64_MAX, &a->index) ||
	       refuse(a, 400, "Invalid index");
}

static bool read_wait(struct kith_consul_ask *a)
{
	const struct kith_bytes text = arg(a->c, "wait");

	if (text.len > 0 && !kith_consul_duration(text, &a->wait))
		return refuse(a, 400, "Invalid wait time");
	if (text.len == 0 || a->wait == 0)
		a->wait = KITH_CONSUL_WAIT;
	a->wait = kith_us_min(a->wait, KITH_CONSUL_WAIT_MAX);
	return true;
}

/* One that nobody knows is no mistake: then there is no order. */
static void read_near(struct kith_consul_ask *a)
{
	const struct kith_bytes near = arg(a->c, "near");

	if (kith_bytes_are(near, "_agent"))
		a->near = a->d->self;
	else if (near.len > 0 && a->c->slices.all == NULL) /* earlier slices are in no such order */
		a->near = kith_directory_member(a->d, near);
}

bool kith_consul_ask_read(struct kith_consul_ask *a, struct kith_http_call *c,
			  const struct kith_consul_row *row)
{
	*a = (struct kith_consul_ask){.c = c, .d = c->host->directory, .row = row, .has_memory = true};
	a->zone = kith_consul_zone(c);
	a->only_passing = kith_consul_flag(c, "passing");
	read_near(a);
	return read_index(a) && read_wait(a);
}

/* The wait is as long as the client said, and up to a sixteenth longer, so that many who began together do
 * not come back together; the clock's microseconds are as good as dice. */
static kith_us until(const struct kith_consul_ask *a)
{
	const kith_us now = a->c->t.now;

	if (a->c->until != KITH_NEVER) /* it has waited before */
		return a->c->until;
	return kith_us_add(now, a->wait + now % (a->wait / 16 + 1));
}

/* The answer is this host's view, so it is stale in Consul's terms, whatever the client asked for. */
static void begin(struct kith_consul_ask *a, uint64_t index)
{
	a->answer_index = index;
	kith_http_answer(a->c, 200, KITH_HTTP_JSON);
	kith_http_header_u64(a->c, "X-Consul-Index", kith_http_slice_index(a->c, index));
	kith_http_header(a->c, "X-Consul-Knownleader", "true");
	kith_http_header(a->c, "X-Consul-Lastcontact", "0");
	kith_http_header(a->c, "X-Consul-Effective-Consistency", "stale");
	if (kith_http_arg(a->c, "cached") != NULL)
		kith_http_header(a->c, "X-Cache", "MISS");
}

/* Whether the filter is right: who waits is told of a mistake at once. */
static bool has_filter(struct kith_consul_ask *a)
{
	struct kith_consul_filter f;

	if (a->row == NULL || arg(a->c, "filter").len == 0)
		return true;
	if (!kith_consul_ask_filter(a->c, a->row->fields, &f))
		return false;
	kith_consul_filter_fini(&f);
	return true;
}

/* An index that is not ours is another host's, or from before a restart: who has it is told at once, and
 * begins anew. */
bool kith_consul_ask_is_due(struct kith_consul_ask *a, uint64_t index)
{
	const bool has_checks = a->row != NULL && (a->row->fields == &kith_consul_check_fields ||
						   a->row->fields == &kith_consul_health_fields);

	/* An answer without rows is about this host alone. */
	if (a->row != NULL && !a->is_known && !kith_http_require_ready(a->c, 500, "No cluster leader: "))
		return false;
	if (has_checks && index < kith_http_drain_index(a->c))
		index = kith_http_drain_index(a->c);
	if (index == a->index && !a->c->is_over && a->c->slices.all == NULL) {
		if (a->c->until != KITH_NEVER || has_filter(a))
			kith_http_wait(a->c, until(a));
		return false;
	}
	begin(a, index);
	return true;
}

/* --- who is meant ---------------------------------------------------------------------------- */

static bool has_tag(const struct kith_offer *o, struct kith_bytes wanted)
{
	struct kith_bytes tag;
	size_t at = 0;

	while (kith_text_next(o->service.tags, &at, &tag))
		if (kith_fold_compare(tag, wanted) == 0)
			return true;
	return false;
}

/* "key:value", or "key" for an empty value. */
static bool has_meta(const struct kith_member *m, struct kith_bytes wanted)
{
	const uint8_t *colon = wanted.len > 0 ? memchr(wanted.p, ':', wanted.len) : NULL;
	const size_t key_len = colon != NULL ? (size_t)(colon - wanted.p) : wanted.len;
	const struct kith_bytes key = {wanted.p, key_len};
	const size_t skipped = key_len + (colon != NULL);
	struct kith_bytes value;

	return kith_consul_meta(m, key, &value) &&
	       kith_bytes_equal(value, (struct kith_bytes){wanted.p + skipped, wanted.len - skipped});
}

static bool is_meant(const struct kith_consul_ask *a, const struct kith_member *m,
		     const struct kith_offer *o)
{
	const struct kith_http_request *r = &a->c->request;

	if (m->status == KITH_STATUS_LEFT || !kith_consul_is_in_zone(m, a->zone))
		return false;
	for (uint32_t i = 0; i < r->arg_count; i++) {
		const struct kith_http_arg *each = &r->args[i];

		if (each->value.len == 0)
			continue;
		if ((kith_bytes_are(each->name, "node-meta") && !has_meta(m, each->value)) ||
		    (o != NULL && kith_bytes_are(each->name, "tag") && !has_tag(o, each->value)))
			return false;
	}
	return true;
}

bool kith_consul_ask_means(const struct kith_consul_ask *a, const struct kith_member *m)
{
	return is_meant(a, m, NULL);
}

static bool is_selector(struct kith_bytes name)
{
	return kith_bytes_are(name, "filter") || kith_bytes_are(name, "node-meta") ||
	       kith_bytes_are(name, "tag");
}

bool kith_consul_ask_is_narrow(const struct kith_consul_ask *a)
{
	for (uint32_t i = 0; i < a->c->request.arg_count; i++)
		if (is_selector(a->c->request.args[i].name))
			return true;
	return a->zone.len > 0;
}

static void add_to_key(struct kith_buf *key, struct kith_bytes text)
{
	kith_buf_add(key, &text.len, sizeof(text.len));
	kith_buf_add(key, text.p, text.len);
}

void kith_consul_ask_sieve(const struct kith_consul_ask *a, struct kith_sieve *sieve,
			   struct kith_bytes topic, uint32_t span)
{
	const struct kith_http_request *r = &a->c->request;
	struct kith_buf key;

	kith_buf_init(&key, a->d->alloc, KITH_HTTP_BODY_MAX);
	kith_buf_add(&key, a->c->route->path, strlen(a->c->route->path) + 1);
	kith_buf_add(&key, &a->only_passing, sizeof(a->only_passing));
	add_to_key(&key, topic);
	add_to_key(&key, a->zone);
	for (uint32_t i = 0; i < r->arg_count; i++) {
		if (!is_selector(r->args[i].name))
			continue;
		add_to_key(&key, r->args[i].name);
		add_to_key(&key, r->args[i].value);
	}
	if (!key.bad)
		kith_sieve_open(sieve, (struct kith_bytes){key.p, key.len}, span, a->c->t.now);
	kith_buf_fini(&key);
}

bool kith_consul_ask_yields(struct kith_consul_ask *a, bool is_primed)
{
	if (is_primed)
		return false;
	kith_http_answer(a->c, 0, NULL);
	return kith_wait_for_turn(&a->c->r, true);
}

bool kith_consul_ask_passes(const struct kith_consul_ask *a, struct kith_consul_filter *f,
			    const struct kith_consul_item *item)
{
	if (f->expr.count == 0)
		return true;
	a->row->write(kith_consul_filter_begin(f), a, item);
	return kith_consul_filter_matches(f);
}

/* --- lists ----------------------------------------------------------------------------------- */

/* The node knows better than the directory where they lie by now. */
static kith_us rtt_of(const struct kith_consul_ask *a, const struct kith_member *m)
{
	struct kith_member from, to;

	if (a->near == NULL)
		return KITH_NEVER;
	if (m == a->near)
		return 0;
	if (kith_node_member(a->d->node, &a->near->mid, &from) != 0 || !from.has_coordinate ||
	    kith_node_member(a->d->node, &m->mid, &to) != 0 || !to.has_coordinate)
		return KITH_NEVER;
	return kith_coordinate_rtt(&from.coordinate, &to.coordinate);
}

static void append(struct kith_consul_ask *a, struct kith_consul_item item)
{
	void *items = a->items;

	if (a->has_memory && a->count == a->room)
		a->has_memory = kith_mem_grow(a->d->alloc, &items, &a->room, a->count + 1, sizeof(item));
	a->items = items;
	item.rtt = rtt_of(a, item.member);
	item.place = a->count;
	if (a->has_memory)
		a->items[a->count++] = item;
}

void kith_consul_ask_add_decided(struct kith_consul_ask *a, const struct kith_offer *o,
				 const struct kith_offer *decided, uint32_t check)
{
	const bool passes = kith_offer_passes(decided) && o->service.health != KITH_SERVICE_WARNING;
	const bool lists_checks = a->row != NULL && a->row->fields == &kith_consul_check_fields;

	/* Many clients disregard the checks of an instance. A list of checks names no address. */
	if (kith_offer_is_unreachable(o) && !(lists_checks && kith_offer_has_remote_fault(o)))
		return;
	a->has_idle |= o->service.weight == 0;
	if (!decided->route.is_duplicate && (passes || !a->only_passing) && is_meant(a, o->member, o))
		append(a, (struct kith_consul_item){o->member, o, decided->route, .check = check});
}

void kith_consul_ask_add(struct kith_consul_ask *a, const struct kith_member *m, const struct kith_offer *o,
			 uint32_t check)
{
	if (o != NULL)
		kith_consul_ask_add_decided(a, o, o, check);
	else if (is_meant(a, m, NULL))
		append(a, (struct kith_consul_item){.member = m, .check = check});
}

struct kith_offer kith_consul_item_offer(const struct kith_consul_item *item)
{
	struct kith_offer o = *item->offer;

	o.route = item->route;
	return o;
}

struct question {
	const struct kith_consul_ask *ask;
	const struct kith_selection *within;
	struct kith_consul_filter *filter; /* NULL: none */
	const struct kith_sieve *sieve;
};

/* The filter's result lasts only for a row that depends neither on the floor nor on this host's drain. */
static bool has_lasting_row(const struct kith_offer *o)
{
	return !o->member->self && kith_offer_grade(o) == KITH_GRADE_PREFERRED;
}

/* Returns whether the sieve has applied the filter already, which costs as much as writing the row. */
static bool has_passed(const struct question *q, const struct kith_offer *o)
{
	return q->filter != NULL && !q->filter->lacked_memory && !o->route.is_external &&
	       has_lasting_row(o) && kith_sieve_has_kept(q->sieve, o);
}

/* The filter sees a doubtful or remembered instance as if the answer held it. */
static bool is_asked_for(const void *ctx, const struct kith_offer *o)
{
	const struct question *q = ctx;
	struct kith_consul_item item = {.member = o->member, .offer = o, .route = o->route};

	if (!is_meant(q->ask, o->member, o) ||
	    (q->within != NULL && !q->within->matches(q->within->ctx, o)))
		return false;
	if (q->filter == NULL || has_passed(q, o))
		return true;
	item.route.is_held = item.route.is_held || kith_offer_grade(o) == KITH_GRADE_DOUBTFUL ||
			     (kith_offer_is_remembered(o) && o->service.health != KITH_SERVICE_CRITICAL);
	return kith_consul_ask_passes(q->ask, q->filter, &item);
}

static bool may_be_asked_for(void *ctx, const struct kith_member *m, const struct kith_offer *o)
{
	const struct question *q = ctx;
	const struct kith_consul_item item = {.member = m, .offer = o, .route = o->route};

	return is_meant(q->ask, m, o) &&
	       (q->filter == NULL || !has_lasting_row(o) ||
		kith_consul_ask_passes(q->ask, q->filter, &item) || q->filter->lacked_memory);
}

static void add_selected(struct kith_consul_ask *a, struct kith_selection *s, kith_consul_add_f *add)
{
	const struct question *q = s->ctx;

	kith_select(a->d, s);
	for (uint32_t i = 0; (i = kith_selection_next(s, i)) < s->range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&s->range, i);
		/* Most records have this decision already, and a copy of each is costly. */
		const bool is_decided =
			!o->route.is_duplicate && o->route.is_held == kith_selection_holds(s, o);
		const uint32_t place = a->count;
		struct kith_offer decided;

		if (!is_decided)
			decided = kith_selected(s, o);
		/* The filter is applied again later, and may then ask for what is omitted. */
		if ((!o->route.is_external && q->within == NULL) || kith_selection_lists(s, o))
			add(a, o, is_decided ? o : &decided);
		if (place < a->count && has_passed(q, o))
			a->items[place].has_passed = true;
	}
}

bool kith_consul_ask_decide(struct kith_consul_ask *a, struct kith_offer_range range,
			    const struct kith_selection *within, kith_consul_add_f *add)
{
	struct kith_consul_filter filter;
	struct kith_sieve sieve = {.directory = a->d, .keeps = may_be_asked_for};
	struct question q = {a, within, NULL, &sieve};
	struct kith_selection s = {range, is_asked_for, &q, .only_passing = a->only_passing,
				   .sieve = &sieve};
	const bool is_long = range.count > a->d->pause.slice_steps;
	const struct kith_bytes topic =
		is_long ? kith_range_offer(&range, 0)->service.name : kith_bytes_of("");
	bool is_primed;

	sieve.ctx = &q;
	if (kith_consul_ask_is_narrow(a)) /* the services that need no priming share the sieve */
		kith_consul_ask_sieve(a, &sieve, topic, range.count);
	if ((range.is_routed || sieve.slot != NULL) && arg(a->c, "filter").len > 0 &&
	    a->row->fields != &kith_consul_check_fields) {
		if (!kith_consul_ask_filter(a->c, a->row->fields, &filter))
			return false;
		q.filter = &filter;
	}
	is_primed = kith_sieve_prime(&sieve, 0, range.rank, range.rank + range.count);
	if (is_primed)
		add_selected(a, &s, add);
	if (q.filter != NULL && filter.lacked_memory)
		kith_sieve_discard(&sieve);
	if (q.filter != NULL)
		kith_consul_filter_fini(&filter);
	return !kith_consul_ask_yields(a, is_primed);
}

static int nearest_first(const void *a, const void *b)
{
	const struct kith_consul_item *x = a, *y = b;

	if (x->rtt != y->rtt)
		return x->rtt < y->rtt ? -1 : 1;
	return x->place < y->place ? -1 : 1;
}

void kith_consul_ask_free(struct kith_consul_ask *a)
{
	kith_mem_free(a->d->alloc, a->items);
	a->items = NULL;
	a->count = a->room = 0;
}

bool kith_consul_ask_filter(struct kith_http_call *c, const struct kith_expr_fields *fields,
			    struct kith_consul_filter *f)
{
	char why[KITH_EXPR_WHY_MAX], message[KITH_EXPR_WHY_MAX + 64];
	const int rc = kith_consul_filter_init(f, fields, arg(c, "filter"), c->host->directory->alloc, why);
	struct kith_text t;

	if (rc == 0)
		return true;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "Failed to create boolean expression evaluator: ");
	kith_text_str(&t, rc == KITH_ENOMEM ? kith_strerror(rc) : why);
	kith_http_say(c, 500, message);
	kith_consul_filter_fini(f);
	return false;
}

/* Each is written as in the answer, and asked. */
static bool apply_filter(struct kith_consul_ask *a)
{
	struct kith_consul_filter f;
	uint32_t kept = 0;

	if (!kith_consul_ask_filter(a->c, a->row->fields, &f))
		return false;
	for (uint32_t i = 0; i < a->count; i++) {
		kith_pause_step(a->d);
		if (a->items[i].has_passed || kith_consul_ask_passes(a, &f, &a->items[i]))
			a->items[kept++] = a->items[i];
	}
	a->count = kept;
	kith_consul_filter_fini(&f);
	return true;
}

static bool is_usable(const struct kith_consul_item *item)
{
	const struct kith_offer o = kith_consul_item_offer(item);

	return kith_offer_passes(&o);
}

/* Consul has a warning weight of 0, but no such passing weight. */
static bool is_idle(const struct kith_consul_item *item)
{
	const struct kith_service *s = &item->offer->service;

	return s->weight == 0 && kith_weights_of(s->meta, (struct kith_weights){0, 1}).passing == 0 &&
	       is_usable(item);
}

/* Many of Consul's clients read no weights, and would give an idle instance a full share. */
static void omit_idle(struct kith_consul_ask *a)
{
	bool has_weight = false;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < a->count && !has_weight; i++)
		has_weight = a->items[i].offer->service.weight > 0 && is_usable(&a->items[i]);
	if (!has_weight)
		return;
	for (uint32_t i = 0; i < a->count; i++)
		if (!is_idle(&a->items[i]))
			a->items[kept++] = a->items[i];
	a->count = kept;
}

bool kith_consul_ask_select(struct kith_consul_ask *a)
{
	const bool is_good = a->has_memory ? arg(a->c, "filter").len == 0 || apply_filter(a)
					   : refuse(a, 500, kith_strerror(KITH_ENOMEM));

	if (is_good && a->has_idle &&
	    (a->row->fields == &kith_consul_health_fields || a->row->fields == &kith_consul_catalog_fields))
		omit_idle(a);
	for (uint32_t i = 0; is_good && a->is_lookup && i < a->count; i++)
		kith_closed_note_answer(a->d, a->items[i].offer, a->c->t.now);
	if (!is_good)
		kith_consul_ask_free(a);
	else if (a->near != NULL && a->count > 1)
		qsort(a->items, a->count, sizeof(*a->items), nearest_first);
	return is_good;
}
