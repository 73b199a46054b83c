/* SPDX-License-Identifier: ISC */
#include "api/state/tags.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/text.h"
#include "registry/offers.h"

#include <stdlib.h>
#include <string.h>

struct pair {
	struct kith_bytes key, value;
};

struct pairs {
	struct pair pairs[KITH_RPC_TAGS_MAX];
	uint32_t count;
};

static int by_key(const void *a, const void *b)
{
	return kith_bytes_compare(((const struct pair *)a)->key, ((const struct pair *)b)->key);
}

static void unset_one(struct pairs *p, struct kith_bytes key)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < p->count; i++)
		if (kith_bytes_compare(p->pairs[i].key, key) != 0)
			p->pairs[kept++] = p->pairs[i];
	p->count = kept;
}

static int set_one(struct pairs *p, struct kith_bytes key, struct kith_bytes value)
{
	unset_one(p, key);
	if (p->count == KITH_RPC_TAGS_MAX)
		return KITH_EFULL;
	p->pairs[p->count++] = (struct pair){key, value};
	return 0;
}

static int set_all(struct pairs *p, struct kith_bytes tags)
{
	struct kith_bytes key = {0}, text = {0};
	size_t at = 0;
	int rc = 0;

	while (rc == 0 && kith_tag_next(tags, &at, &key, &text))
		rc = set_one(p, key, text);
	return rc;
}

static int gather(struct kith_bytes tags, struct kith_value set, struct kith_value unset, struct pairs *p)
{
	struct kith_value_walk walk = kith_value_walk(unset);
	struct kith_bytes key = {0}, text = {0};
	struct kith_value value;
	int rc;

	p->count = 0;
	rc = set_all(p, tags);
	while (kith_value_next(&walk, &value))
		if (kith_value_text(value, &key))
			unset_one(p, key);
	walk = kith_value_walk(set);
	while (rc == 0 && kith_value_pair(&walk, &key, &value)) {
		(void)kith_value_text(value, &text);
		rc = set_one(p, key, text);
	}
	return rc;
}

/* Initialises buf and writes the pairs to it as a sorted map. The caller finishes buf in any case. */
static int pack(struct pairs *p, const struct kith_alloc *alloc, struct kith_buf *buf)
{
	struct kith_writer w;

	if (p->count > 1)
		qsort(p->pairs, p->count, sizeof(p->pairs[0]), by_key);
	kith_buf_init(buf, alloc, KITH_RPC_BODY_MAX);
	kith_write_init(&w, &kith_form_msgpack, buf);
	kith_write_map(&w);
	for (uint32_t i = 0; i < p->count; i++) {
		kith_write_keyn(&w, (const char *)p->pairs[i].key.p, p->pairs[i].key.len);
		kith_write_textn(&w, (const char *)p->pairs[i].value.p, p->pairs[i].value.len);
	}
	kith_write_end(&w);
	if (!kith_write_done(&w))
		return KITH_ENOMEM;
	return buf->len > KITH_TAGS_MAX ? KITH_ETOOBIG : 0;
}

/* Also stores the tags for this boot, unless `offers` is NULL. */
static int advertise(struct pairs *p, const struct kith_alloc *alloc, struct kith_node *node, kith_us now,
		     struct kith_offers *offers)
{
	struct kith_buf buf;
	int rc = pack(p, alloc, &buf);

	if (rc == 0)
		rc = kith_node_tags(node, now, (struct kith_bytes){buf.p, buf.len});
	if (rc == 0 && offers != NULL)
		kith_offers_set_boot_tags(offers, (struct kith_bytes){buf.p, buf.len});
	kith_buf_fini(&buf);
	return rc;
}

/* The order of the keys does not count. */
static bool are_same(const struct pairs *p, struct kith_bytes tags)
{
	struct kith_bytes key = {0}, text = {0};
	uint32_t count = 0, found = 0;

	for (size_t at = 0; kith_tag_next(tags, &at, &key, &text); count++)
		for (uint32_t i = 0; i < p->count; i++)
			found += kith_bytes_equal(p->pairs[i].key, key) &&
				 kith_bytes_equal(p->pairs[i].value, text);
	return count == p->count && found == count;
}

static const struct pair *find(const struct pairs *p, struct kith_bytes key)
{
	for (uint32_t i = 0; i < p->count; i++)
		if (kith_bytes_equal(p->pairs[i].key, key))
			return &p->pairs[i];
	return NULL;
}

static bool look_up(struct kith_bytes tags, struct kith_bytes key, struct kith_bytes *value)
{
	struct kith_bytes each = {0};

	for (size_t at = 0; kith_tag_next(tags, &at, &each, value);)
		if (kith_bytes_equal(each, key))
			return true;
	return false;
}

static int refuse(struct kith_tags_result *result, struct kith_bytes key, const char *problem,
		  const char *hint)
{
	struct kith_text t;

	kith_text_init(&t, result->refusal, sizeof(result->refusal));
	kith_text_str(&t, "the tag ");
	kith_text_mem(&t, (const char *)key.p, key.len);
	kith_text_str(&t, problem);
	result->hint = hint;
	return KITH_ERIGHT;
}

static bool changes_tag(const struct pairs *p, struct kith_bytes tags, struct kith_bytes key)
{
	const struct pair *wanted = find(p, key);
	struct kith_bytes value = {0};

	if (!look_up(tags, key, &value))
		return wanted != NULL;
	return wanted == NULL || !kith_bytes_equal(wanted->value, value);
}

static struct kith_bytes own_tags(const struct kith_app *s)
{
	struct kith_member self;

	kith_node_self(s->host.node, &self);
	return self.tags;
}

/* `until_reboot` stores the result, unless it is NULL. */
static int change(struct kith_app *s, struct pairs *p, struct kith_offers *until_reboot,
		  struct kith_tags_result *result)
{
	const struct kith_bytes crashed = kith_bytes_of(KITH_TAG_CRASHED);

	if (changes_tag(p, own_tags(s), crashed))
		return refuse(result, crashed, " is set by kithd after a program's crash",
			      "it ends when the service is registered again, or after a day");
	result->is_same = are_same(p, own_tags(s));
	return result->is_same ? 0 : advertise(p, &s->host.alloc, s->host.node, s->t.now, until_reboot);
}

int kith_tags_change(struct kith_app *s, struct kith_value set, struct kith_value unset,
		     struct kith_tags_result *result)
{
	struct pairs p;
	const int rc = gather(own_tags(s), set, unset, &p);

	return rc != 0 ? rc : change(s, &p, s->host.offers, result);
}

/* Returns the error that the next boot would get from node.tag and these persistent tags. */
static int try_boot(const struct kith_app *s, struct kith_bytes persistent)
{
	struct pairs p = {.count = 0};
	struct kith_buf buf;
	int rc = set_all(&p, kith_offers_configured_tags(s->host.offers));

	if (rc == 0)
		rc = set_all(&p, persistent);
	if (rc != 0)
		return rc;
	rc = pack(&p, &s->host.alloc, &buf);
	kith_buf_fini(&buf);
	return rc;
}

/* Gives each removed tag its value from node.tag, as the next boot would. */
static int restore_configured(const struct kith_offers *offers, struct kith_value unset, struct pairs *p,
			      struct kith_tags_result *result)
{
	struct kith_value_walk walk = kith_value_walk(unset);
	struct kith_bytes key = {0}, configured = {0}, override = {0};
	struct kith_value item;
	int rc = 0;

	while (rc == 0 && kith_value_next(&walk, &item)) {
		if (!kith_value_text(item, &key) || find(p, key) != NULL ||
		    !look_up(kith_offers_configured_tags(offers), key, &configured))
			continue;
		if (!look_up(kith_offers_tags(offers), key, &override))
			return refuse(result, key, " is set in node.tag, so a restart would bring it back",
				      "remove it there, then: kith reload");
		rc = set_one(p, key, configured);
	}
	return rc;
}

/* Advertises the tags that result from a change of the persistent ones to `persistent`. */
static int follow_persistent(struct kith_app *s, struct kith_value set, struct kith_value unset,
			     struct kith_bytes persistent, struct kith_tags_result *result)
{
	struct kith_offers *offers = s->host.offers;
	struct pairs p;
	int rc = try_boot(s, persistent);

	/* After an edit of node.tag has left no room, the operator may remove one tag after another. */
	if (rc != 0 && kith_value_count(set) == 0 && try_boot(s, kith_offers_tags(offers)) != 0)
		rc = 0;
	if (rc == 0)
		rc = gather(own_tags(s), set, unset, &p);
	if (rc == 0)
		rc = restore_configured(offers, unset, &p, result);
	if (rc != 0)
		return rc;
	return change(s, &p, kith_offers_boot_tags(offers, &(struct kith_bytes){0}) ? offers : NULL,
		      result);
}

int kith_tags_persist(struct kith_app *s, struct kith_value set, struct kith_value unset,
		      struct kith_tags_result *result)
{
	struct kith_offers *offers = s->host.offers;
	struct kith_bytes persistent;
	struct kith_buf buf;
	struct pairs p;
	int rc = offers != NULL ? gather(kith_offers_tags(offers), set, unset, &p) : KITH_ESTATE;

	if (rc != 0)
		return rc;
	rc = pack(&p, &s->host.alloc, &buf);
	persistent = (struct kith_bytes){buf.p, p.count > 0 ? buf.len : 0};
	if (rc == 0)
		rc = follow_persistent(s, set, unset, persistent, result);
	result->is_same = result->is_same && are_same(&p, kith_offers_tags(offers));
	if (rc == 0)
		kith_offers_set_tags(offers, persistent);
	kith_buf_fini(&buf);
	return rc;
}

int kith_tags_set_transient(struct kith_app *s, const char *key, const char *value)
{
	struct pairs p = {.count = 0};
	struct kith_member self;
	int rc;

	kith_node_self(s->host.node, &self);
	rc = set_all(&p, self.tags);
	unset_one(&p, kith_bytes_of(key));
	if (rc == 0 && value != NULL)
		rc = set_one(&p, kith_bytes_of(key), kith_bytes_of(value));
	return rc != 0 ? rc : advertise(&p, &s->host.alloc, s->host.node, s->t.now, NULL);
}

int kith_tags_merge(struct kith_node *node, kith_us now, struct kith_bytes base,
		    struct kith_bytes overrides)
{
	struct pairs p = {.count = 0};
	int rc = set_all(&p, base);

	if (rc == 0)
		rc = set_all(&p, overrides);
	return rc != 0 ? rc : advertise(&p, &kith_alloc_libc, node, now, NULL);
}
