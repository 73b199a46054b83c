/* SPDX-License-Identifier: ISC */
#include "directory/difference.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/directory_in.h"
#include "directory/meta.h"
#include "directory/weights.h"

#include <string.h>

static void add_item(struct kith_text *t, const char *noun, struct kith_bytes name,
		     const char *verb)
{
	kith_text_str(t, t->len > 0 ? ", " : "");
	kith_text_str(t, noun);
	kith_text_mem(t, (const char *)name.p, name.len);
	kith_text_str(t, verb);
}

static void add_phrase(struct kith_text *t, bool applies, const char *phrase)
{
	if (applies)
		add_item(t, phrase, kith_bytes_of(""), "");
}

static void add_numbers(struct kith_text *t, const char *noun, uint16_t before, uint16_t after)
{
	if (before == after)
		return;
	add_item(t, noun, kith_bytes_of(""), " from ");
	kith_text_u64(t, before);
	kith_text_str(t, " to ");
	kith_text_u64(t, after);
}

/* Names the tags that `others` lacks. A value after = may be a secret, as in Traefik's tags. */
static void add_tags(struct kith_text *t, struct kith_bytes tags, struct kith_bytes others,
		     const char *verb)
{
	struct kith_bytes tag, other;

	for (size_t at = 0; !t->cut && kith_text_next(tags, &at, &tag);) {
		const uint8_t *equals = memchr(tag.p, '=', tag.len);
		bool is_in_both = false;

		for (size_t each = 0; !is_in_both && kith_text_next(others, &each, &other);)
			is_in_both = kith_bytes_equal(tag, other);
		if (is_in_both)
			continue;
		add_item(t, "tag ",
			 (struct kith_bytes){tag.p,
					     equals != NULL ? (size_t)(equals - tag.p) : tag.len},
			 equals != NULL ? "=..." : "");
		kith_text_str(t, verb);
	}
}

/* Names the keys that `others` lacks with `verb`, and those with another value with `changed`,
 * unless that is NULL. */
static void add_meta(struct kith_text *t, struct kith_bytes meta, struct kith_bytes others,
		     const char *verb, const char *changed)
{
	const bool is_derived = kith_weight_percent_of(meta) + kith_weight_percent_of(others) > 0 ||
				kith_share_of(meta) + kith_share_of(others) > 0;
	struct kith_bytes key, value, other_key, other_value;

	for (size_t at = 0; !t->cut && kith_meta_next_shown(meta, &at, &key, &value);) {
		bool is_in_both = false;

		if (is_derived && kith_bytes_are(key, kith_meta_fields[KITH_META_WEIGHTS].key))
			continue;
		for (size_t each = 0;
		     !is_in_both && kith_meta_next_shown(others, &each, &other_key, &other_value);)
			is_in_both = kith_bytes_equal(key, other_key);
		if (!is_in_both)
			add_item(t, "meta ", key, verb);
		else if (changed != NULL && !kith_bytes_equal(value, other_value))
			add_item(t, "meta ", key, changed);
	}
}

void kith_difference_add(struct kith_difference *sum, const struct kith_service *before,
			 const struct kith_service *after)
{
	const bool was_warming = kith_full_weight_of(before->meta, before->weight) != 0;
	const bool is_warming = kith_full_weight_of(after->meta, after->weight) != 0;
	const uint32_t ended_s = kith_meta_drained_until_s(before);
	struct kith_text t = {
		.buf = sum->text, .size = sizeof(sum->text), .len = strlen(sum->text)};

	add_tags(&t, after->tags, before->tags, " added");
	add_tags(&t, before->tags, after->tags, " removed");
	add_phrase(&t, is_warming && !was_warming, "warm-up begun");
	add_phrase(&t, was_warming && !is_warming, "warm-up ended");
	if (!was_warming && !is_warming && kith_share_of(after->meta) == 0)
		add_numbers(&t, "weight", before->weight, after->weight);
	add_numbers(&t, "port", before->port, after->port);
	add_phrase(&t, !kith_bytes_equal(before->ports, after->ports), "named ports changed");
	add_phrase(&t, !kith_bytes_equal(before->addrs, after->addrs), "addresses changed");
	add_phrase(&t,
		   before->maintenance && after->maintenance &&
			   ended_s != kith_meta_drained_until_s(after),
		   "end of the drain changed");
	add_meta(&t, after->meta, before->meta, " added", " changed");
	add_meta(&t, before->meta, after->meta, " removed", NULL);
	while (!kith_text_is_valid(sum->text, t.len))
		sum->text[--t.len] = '\0';
	sum->is_minor &= t.len == 0 && before->health == after->health &&
			 before->maintenance == after->maintenance &&
			 kith_bytes_equal(before->note, after->note);
}

static struct kith_listed_offer *find(struct kith_directory *d, const struct kith_event *e)
{
	const struct kith_listed_member *owner;
	struct kith_service s;

	if (e->kind != KITH_EVENT_SERVICE || e->change != KITH_SERVICE_CHANGED ||
	    kith_node_service(d->node, &e->mid, kith_bytes_of(e->service_id), &s) != 0 ||
	    kith_directory_update(d) != 0)
		return NULL;
	owner = kith_listed_member_find(d, &e->mid);
	return owner != NULL ? kith_listed_offer_find(owner, s.key) : NULL;
}

static struct kith_difference kept_in(const struct kith_listed_offer *e)
{
	struct kith_difference sum = {.is_minor = e->difference.is_minor};

	if (e->difference.text != NULL)
		memcpy(sum.text, e->difference.text, strlen(e->difference.text));
	return sum;
}

/* Without memory, the entry only lacks the text. */
void kith_difference_keep(struct kith_directory *d, struct kith_listed_offer *e,
			  const struct kith_listed_offer *old, const struct kith_service *before,
			  const struct kith_service *after)
{
	struct kith_difference sum = kept_in(old);

	sum.is_minor |= !old->difference.is_kept;
	kith_difference_add(&sum, before, after);
	e->difference.is_kept = true;
	e->difference.is_minor = sum.is_minor;
	if (sum.text[0] != '\0')
		e->difference.text = kith_mem_new(d->alloc, strlen(sum.text) + 1, 1);
	if (e->difference.text != NULL)
		memcpy(e->difference.text, sum.text, strlen(sum.text) + 1);
}

struct kith_difference kith_difference_of(struct kith_directory *d, const struct kith_event *e)
{
	const struct kith_listed_offer *listed = find(d, e);

	/* The directory may already hold a later state than the event. */
	return listed != NULL && listed->offer.service.maintenance == e->maintenance &&
			       (listed->offer.service.health == e->health ||
				listed->offer.is_vacant)
		       ? kept_in(listed)
		       : (struct kith_difference){};
}

void kith_difference_forget(struct kith_directory *d, const struct kith_event *e)
{
	struct kith_listed_offer *listed = find(d, e);

	if (listed == NULL)
		return;
	kith_mem_free(d->alloc, listed->difference.text);
	listed->difference = (typeof(listed->difference)){};
}
