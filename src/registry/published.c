/* SPDX-License-Identifier: ISC */
#include "registry/published.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/directory.h"
#include "directory/weights.h"
#include "registry/claim.h"
#include "registry/meta_write.h"
#include "registry/offers_in.h"
#include "registry/overrides.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The inputs of one record's tags and meta. */
struct sources {
	const struct kith_offers *offers;
	const struct kith_definition *offer;
	const struct kith_override *override; /* NULL: none */
	enum kith_extent extent;
	bool grants_all; /* as if each check passed */
};

/* Returns the override's i-th edit, or NULL after the last. */
static const struct kith_edit *edit_at(const struct sources *s, uint32_t i)
{
	return s->override != NULL && i < s->override->count ? &s->override->edits[i] : NULL;
}

/* --- tags --- */

struct tag_list {
	struct kith_bytes all[KITH_META_KEYS_MAX];
	uint32_t count;
	bool is_cut;
};

/* A tag that has a check follows the check, whoever else gives it. DNS ignores the case of a tag. */
static bool is_denied(const struct sources *s, struct kith_bytes tag)
{
	const struct kith_definition *d = s->offer;

	if (s->override != NULL && kith_override_removes_tag(s->override, tag))
		return true;
	if (!s->grants_all && kith_claim_withholds(d, tag))
		return true;
	for (const struct kith_check *c = d->checks; c < d->checks + d->check_count; c++)
		if (!s->grants_all && kith_check_sets_tag(c) &&
		    kith_fold_compare(tag, kith_bytes_of(c->tag)) == 0 &&
		    !kith_checks_grant_tag(s->offers->checks, d->id, c))
			return true;
	return false;
}

static void add_tag(struct tag_list *tags, const struct sources *s, struct kith_bytes tag)
{
	if (is_denied(s, tag))
		return;
	for (uint32_t i = 0; i < tags->count; i++)
		if (kith_bytes_equal(tags->all[i], tag))
			return;
	if (tags->count < KITH_META_KEYS_MAX)
		tags->all[tags->count++] = tag;
	else
		tags->is_cut = true;
}

static bool pack_tags(const struct tag_list *tags, struct kith_published *p)
{
	struct kith_writer w;
	struct kith_buf buf;
	bool fits;

	kith_buf_init(&buf, &kith_alloc_libc, sizeof(p->tags));
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_array(&w);
	for (uint32_t i = 0; i < tags->count; i++)
		kith_write_textn(&w, (const char *)tags->all[i].p, tags->all[i].len);
	kith_write_end(&w);
	fits = kith_write_done(&w) && !tags->is_cut;
	if (fits) {
		memcpy(p->tags, buf.p, buf.len);
		p->def.tags = (struct kith_bytes){p->tags, buf.len};
	}
	kith_buf_fini(&buf);
	return fits;
}

static bool set_tags(const struct sources *s, struct kith_published *p)
{
	const struct kith_definition *d = s->offer;
	struct tag_list tags = {.count = 0};
	const struct kith_edit *e;
	struct kith_bytes tag;

	for (size_t at = 0; kith_text_next(p->def.tags, &at, &tag);)
		add_tag(&tags, s, tag);
	for (uint32_t i = 0; s->extent != KITH_EXTENT_BARE && i < d->check_count; i++)
		if (kith_check_sets_tag(&d->checks[i]))
			add_tag(&tags, s, kith_bytes_of(d->checks[i].tag));
	for (uint32_t i = 0; s->extent == KITH_EXTENT_WHOLE && (e = edit_at(s, i)) != NULL; i++)
		if (e->kind == KITH_EDIT_TAG)
			add_tag(&tags, s, kith_bytes_of(e->key));
	return pack_tags(&tags, p);
}

/* --- meta --- */

static bool set_pair(struct kith_published *p, const char *key, const char *value)
{
	return kith_meta_set(&p->def.meta, p->meta, sizeof(p->meta), key, value);
}

static bool list_checked_tags(const struct kith_definition *d, struct kith_published *p)
{
	char list[KITH_CHECKS_MAX * (KITH_CHECK_TAG_MAX + 1)];
	struct kith_text t;

	kith_text_init(&t, list, sizeof(list));
	for (uint32_t i = 0; i < d->check_count; i++) {
		bool is_listed = !kith_check_sets_tag(&d->checks[i]);

		for (uint32_t k = 0; k < i; k++)
			is_listed |= strcmp(d->checks[k].tag, d->checks[i].tag) == 0;
		kith_text_str(&t, !is_listed && t.len > 0 ? "," : "");
		kith_text_str(&t, !is_listed ? d->checks[i].tag : "");
	}
	return t.len == 0 || set_pair(p, KITH_CHECKED_TAGS_KEY, list);
}

/* A warning must not raise the weight above the operator's. Without the pair, it changes no weight. */
static bool set_weight(const struct sources *s, struct kith_published *p)
{
	const uint16_t weight = s->override->weight;
	const uint16_t warning =
		kith_weights_of(p->def.meta, (struct kith_weights){0, weight}).warning;
	char text[KITH_WEIGHTS_TEXT_SIZE];

	p->def.weight = weight;
	if (kith_meta_get(p->def.meta, KITH_META_WEIGHTS).len == 0)
		return true;
	kith_weights_print((struct kith_weights){weight, warning < weight ? warning : weight},
			   text);
	return set_pair(p, kith_meta_fields[KITH_META_WEIGHTS].key,
			s->extent != KITH_EXTENT_BARE ? text : NULL);
}

static bool set_share_pair(const struct sources *s, struct kith_published *p)
{
	const uint8_t percent = s->extent != KITH_EXTENT_BARE ? s->override->share_percent : 0;
	char text[KITH_SHARE_TEXT_SIZE];

	snprintf(text, sizeof(text), "%u%%", percent);
	return (percent == 0 && kith_share_of(p->def.meta) == 0) ||
	       set_pair(p, kith_meta_fields[KITH_META_SHARE].key, percent != 0 ? text : NULL);
}

/* The removals go first, because they make room. */
static bool set_meta(const struct sources *s, struct kith_published *p)
{
	const struct kith_edit *e;
	bool fits = true;

	for (uint32_t i = 0; (e = edit_at(s, i)) != NULL; i++)
		if (e->kind == KITH_EDIT_UNMETA)
			fits &= set_pair(p, e->key, NULL);
	if (s->override != NULL && s->override->has_weight)
		fits &= set_weight(s, p);
	if (s->override != NULL && kith_override_sets_weight(s->override))
		fits &= set_share_pair(s, p);
	for (uint32_t i = 0; s->extent == KITH_EXTENT_WHOLE && (e = edit_at(s, i)) != NULL; i++)
		if (e->kind == KITH_EDIT_META)
			fits &= set_pair(p, e->key, e->value);
	return fits && (s->extent == KITH_EXTENT_BARE || list_checked_tags(s->offer, p));
}

/* --- tags and meta together --- */

static bool has_tag_check(const struct kith_definition *d)
{
	for (uint32_t i = 0; i < d->check_count; i++)
		if (kith_check_sets_tag(&d->checks[i]))
			return true;
	return false;
}

/* Returns KITH_ETOOBIG or KITH_EFULL if the node would refuse the result for its size. */
static int set_words(const struct sources *s, struct kith_published *p)
{
	uint32_t records = 0;
	int rc;

	if (!set_tags(s, p) || !set_meta(s, p))
		return KITH_ETOOBIG;
	rc = kith_node_service_check(s->offers->node, &p->def, &records);
	return rc == KITH_ETOOBIG || rc == KITH_EFULL ? rc : 0;
}

static void set_words_that_fit(struct sources s, struct kith_published *p)
{
	const struct kith_service_def given = p->def;

	while (set_words(&s, p) != 0 && s.extent != KITH_EXTENT_BARE) {
		p->def = given;
		p->extent = ++s.extent;
	}
}

/* --- marks --- */

/* Returns the unix time at which the last drain of the service ends, or 0 if one has no end. */
static uint32_t drain_end_s(const struct kith_offers *o, const struct kith_definition *offer)
{
	const uint32_t own_s = kith_timed_drain_until_s(o, offer->id);
	const uint32_t host_s = o->is_drained ? kith_timed_drain_until_s(o, "") : 0;

	if (offer->is_drained || (o->is_drained && host_s == 0))
		return 0;
	return own_s > host_s ? own_s : host_s;
}

/* The checks run once more at a stop, so the next run is due an interval later. Returns 0 without a
 * role. */
static uint32_t role_grace_ms(const struct kith_offers *o, const struct kith_definition *offer)
{
	uint32_t ms = 0;

	for (const struct kith_check *c = offer->checks; c < offer->checks + offer->check_count;
	     c++)
		if (kith_check_sets_tag(c) && kith_checks_grant_tag(o->checks, offer->id, c) &&
		    (ms == 0 || c->interval_ms < ms))
			ms = c->interval_ms;
	return ms != 0 ? ms + (uint32_t)(KITH_CHECKS_TAG_BELIEVED / KITH_MS) : 0;
}

static bool add_mark(struct kith_published *p, struct kith_bytes *meta, enum kith_meta_id id,
		     const char *value)
{
	return kith_meta_set(meta, p->stated_meta, sizeof(p->stated_meta), kith_meta_fields[id].key,
			     value);
}

/* Takes the marked meta if the record has room for it. */
static void adopt_marks(const struct kith_offers *o, struct kith_service_def marked,
			struct kith_published *p)
{
	const int rc = kith_node_service_check(o->node, &marked, &(uint32_t){0});

	if (rc != KITH_ETOOBIG && rc != KITH_EFULL)
		p->def.meta = marked.meta;
}

/* The claim protects data, so it takes its room before the other marks. */
static void set_claim(const struct sources *s, struct kith_published *p)
{
	struct kith_service_def marked = p->def;
	char text[KITH_CLAIM_TEXT_SIZE];

	if (kith_claim_text(s->offer, text) &&
	    kith_meta_set(&marked.meta, p->claimed_meta, sizeof(p->claimed_meta),
			  kith_meta_fields[KITH_META_CLAIM].key, text))
		adopt_marks(s->offers, marked, p);
}

/* Adds nothing if the record has no room. */
static void set_marks(const struct sources *s, struct kith_published *p)
{
	const uint32_t until_s = drain_end_s(s->offers, s->offer);
	const uint32_t grace_ms = role_grace_ms(s->offers, s->offer);
	struct kith_service_def marked = p->def;
	char text[sizeof("4294967295")];
	bool is_marked = false;

	if (until_s != 0) {
		snprintf(text, sizeof(text), "%" PRIu32, until_s);
		is_marked |= add_mark(p, &marked.meta, KITH_META_DRAINED_UNTIL, text);
	}
	if (grace_ms != 0) {
		snprintf(text, sizeof(text), "%" PRIu32, grace_ms);
		is_marked |= add_mark(p, &marked.meta, KITH_META_ROLE_GRACE, text);
	}
	if (s->override != NULL)
		is_marked |= add_mark(p, &marked.meta, KITH_META_OVERRIDDEN,
				      s->override->has_weight ? "weight" : "true");
	if (is_marked)
		adopt_marks(s->offers, marked, p);
}

/* --- health and drain --- */

/* The worst of the definition, the service's checks and the host's checks. */
static void set_checked_health(const struct kith_offers *o, const struct kith_definition *offer,
			       struct kith_published *p)
{
	struct kith_verdict of_host, *v = &p->verdict;

	if (!kith_checks_verdict(o->checks, offer->id, v))
		*v = (struct kith_verdict){.health = KITH_SERVICE_PASSING};
	if (kith_checks_verdict(o->checks, "", &of_host) && of_host.health > v->health)
		*v = of_host;
	if (v->health > p->def.health) {
		p->def.health = v->health;
		p->def.note = v->note[0] != '\0' ? v->note : NULL;
	}
	/* This note makes the checker abstain, also if its initial health is passing. */
	if (v->is_guess && v->health == p->def.health &&
	    kith_meta_has_mark(p->def.meta, KITH_META_EXTERNAL))
		p->def.note = KITH_CHECKS_UNCHECKED;
}

/* Returns false, and adds nothing, if the record has no room. */
static bool mark_sockets(const struct kith_offers *o, const struct kith_definition *offer,
			 struct kith_listening_verdict v, struct kith_published *p)
{
	struct kith_service_def marked = p->def;
	int rc;

	marked.note = offer->note; /* kith_offers_tell() drops any other note that does not fit */
	if (!kith_listening_mark(&marked.meta, p->marked_meta, sizeof(p->marked_meta), v.word,
				 v.fails_open &&
					 !kith_meta_has_mark(marked.meta, KITH_META_FAIL_OPEN)))
		return false;
	rc = kith_node_service_check(o->node, &marked, &(uint32_t){0});
	if (rc == KITH_ETOOBIG || rc == KITH_EFULL)
		return false;
	p->def.meta = marked.meta;
	return true;
}

/* Returns true if the service is critical only by a guess. */
static bool set_sockets(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_published *p)
{
	const struct kith_listening_verdict v =
		kith_offers_judge_sockets(o, offer, p->def.health == KITH_SERVICE_CRITICAL);

	/* Without its mark, the guess could empty an answer. */
	if (v.word != NULL && !mark_sockets(o, offer, v, p) && v.fails_open)
		return false;
	p->is_local = v.is_local;
	if (v.is_critical)
		p->def.health = KITH_SERVICE_CRITICAL;
	if (v.is_critical || (v.note != NULL && (p->def.note == NULL || p->def.note[0] == '\0')))
		p->def.note = v.note;
	return v.is_guess;
}

/* The note of a drained service is the reason for the drain, and never the output of a check. */
static void set_drain(const struct kith_offers *o, const struct kith_definition *offer,
		      struct kith_service_def *def)
{
	const char *reason = kith_offers_any_drain_reason(o, offer);

	def->maintenance = reason != NULL;
	if (reason != NULL && reason[0] != '\0')
		def->note = reason;
	else if (o->is_shutting_down)
		def->note = KITH_DRAIN_SHUTTING_DOWN;
	else if (reason != NULL)
		def->note = NULL;
}

/* --- warm-up and share --- */

static uint16_t lowered(uint16_t weight, uint8_t percent)
{
	return (uint16_t)(((uint32_t)weight * percent + 99) / 100);
}

static bool set_warming_pair(struct kith_published *p, struct kith_bytes *meta,
			     enum kith_meta_id id, const char *value)
{
	return kith_meta_set(meta, p->warming_meta, sizeof(p->warming_meta),
			     kith_meta_fields[id].key, value);
}

/* It only explains the weight, so it is the first mark to be left out. */
static void mark_full_weight(const struct kith_offers *o, uint16_t full, struct kith_published *p)
{
	struct kith_service_def marked = p->def;
	char text[sizeof("65535")];

	snprintf(text, sizeof(text), "%u", full);
	if (kith_meta_set(&marked.meta, p->explained_meta, sizeof(p->explained_meta),
			  kith_meta_fields[KITH_META_FULL_WEIGHT].key, text))
		adopt_marks(o, marked, p);
}

/* Lowers the weights themselves, for the readers that know nothing else. */
static void set_warm_up(const struct kith_offers *o, uint8_t percent, struct kith_published *p)
{
	const uint16_t own = p->def.weight;
	const struct kith_weights both =
		kith_weights_of(p->def.meta, (struct kith_weights){own, own});
	const uint16_t full = p->def.health == KITH_SERVICE_WARNING ? both.warning : own;
	struct kith_service_def marked = p->def;
	char text[KITH_WEIGHTS_TEXT_SIZE];

	if (full == 0)
		return;
	p->def.weight = lowered(own, percent);
	kith_weights_print((struct kith_weights){lowered(both.passing, percent),
						 lowered(both.warning, percent)},
			   text);
	if (kith_meta_get(marked.meta, KITH_META_WEIGHTS).len > 0 &&
	    !set_warming_pair(p, &marked.meta, KITH_META_WEIGHTS, text))
		return;
	snprintf(text, sizeof(text), "%u", (uint8_t)(full * percent / lowered(full, percent)));
	(void)set_warming_pair(p, &marked.meta, KITH_META_WEIGHT_PERCENT, text);
	adopt_marks(o, marked, p);
	if (lowered(full, percent) != full)
		mark_full_weight(o, full, p);
}

/* Replaces the weight by that of the share. A warning can only lower it. */
static void set_share(const struct kith_offers *o, uint32_t full_hundredths, uint8_t warmth_percent,
		      struct kith_published *p)
{
	const uint32_t hundredths =
		(uint32_t)(((uint64_t)full_hundredths *
				    (warmth_percent != 0 ? warmth_percent : 100) +
			    99) /
			   100);
	const uint16_t weight = (uint16_t)((hundredths + 99) / 100);
	const uint32_t percent = (hundredths + weight / 2U) / weight;
	const uint16_t warning =
		kith_weights_of(p->def.meta, (struct kith_weights){0, weight}).warning;
	struct kith_service_def marked = p->def;
	char text[KITH_WEIGHTS_TEXT_SIZE];

	p->def.weight = weight;
	kith_weights_print((struct kith_weights){weight, warning < weight ? warning : weight},
			   text);
	if (kith_meta_get(marked.meta, KITH_META_WEIGHTS).len > 0 &&
	    !set_warming_pair(p, &marked.meta, KITH_META_WEIGHTS, text))
		return;
	snprintf(text, sizeof(text), "%" PRIu32, percent);
	if (percent < 100)
		(void)set_warming_pair(p, &marked.meta, KITH_META_WEIGHT_PERCENT, text);
	adopt_marks(o, marked, p);
	if (warmth_percent != 0)
		mark_full_weight(o, (uint16_t)((full_hundredths + 99) / 100), p);
}

/* --- the whole --- */

static void set_definition(const struct kith_offers *o, const struct kith_definition *offer,
			   struct kith_published *p)
{
	p->extent = KITH_EXTENT_WHOLE;
	p->is_local = false;
	kith_definition_def(offer, &p->def);
	p->def.addrs = kith_offers_addrs(o, offer);
	kith_twin_lend_tags(o, offer, &p->def);
}

static void compose(const struct kith_offers *o, const struct kith_definition *offer,
		    bool derives_weight, struct kith_published *out)
{
	const struct sources s = {
		.offers = o, .offer = offer, .override = kith_override_of(o, offer->id)};
	struct kith_service_def *def = &out->def;
	bool has_warning, is_guess = false;

	set_definition(o, offer, out);
	if (s.override != NULL || has_tag_check(offer))
		set_words_that_fit(s, out);
	set_claim(&s, out);
	set_marks(&s, out);
	set_checked_health(o, offer, out);
	if (derives_weight && offer->share.percent != 0 && kith_share_of(def->meta) != 0)
		set_share(o, offer->share.weight_hundredths, offer->warmth.percent, out);
	else if (derives_weight && offer->warmth.percent != 0)
		set_warm_up(o, offer->warmth.percent, out);
	has_warning = def->health == KITH_SERVICE_WARNING;
	if (offer->obstacle != 0) {
		def->health = KITH_SERVICE_CRITICAL;
		def->note = "not published; see kith status";
	} else {
		is_guess = set_sockets(o, offer, out);
	}
	/* An asking host that overrules the guess uses the weight. */
	if (has_warning && (def->health == KITH_SERVICE_WARNING || is_guess))
		def->weight =
			kith_weights_of(def->meta, (struct kith_weights){0, def->weight}).warning;
	set_drain(o, offer, def);
}

void kith_published_compose(const struct kith_offers *o, const struct kith_definition *offer,
			    struct kith_published *out)
{
	compose(o, offer, true, out);
}

void kith_published_compose_warm(const struct kith_offers *o, const struct kith_definition *offer,
				 struct kith_published *out)
{
	compose(o, offer, false, out);
}

struct kith_service kith_published_service(const struct kith_published *p,
					   const struct kith_member *self)
{
	const struct kith_service_def *def = &p->def;

	return (struct kith_service){
		.owner = self->mid,
		.self = true,
		.status = self->status,
		.name = kith_bytes_of(def->name),
		.id = kith_bytes_of(def->id),
		.note = kith_bytes_of(def->note != NULL ? def->note : ""),
		.port = def->port,
		.weight = def->weight,
		.maintenance = def->maintenance,
		.health = def->health,
		.addrs = def->addrs,
		.ports = def->ports,
		.tags = def->tags,
		.meta = def->meta,
	};
}

int kith_published_verify(const struct kith_offers *o, const struct kith_definition *offer,
			  const struct kith_override *override)
{
	const struct sources s = {
		.offers = o, .offer = offer, .override = override, .grants_all = true};
	struct kith_published p;

	set_definition(o, offer, &p);
	return set_words(&s, &p);
}
