/* SPDX-License-Identifier: ISC */
#include "query/state/tags.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "query/services/offers.h"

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

/* `until_reboot` stores the result, unless it is NULL. */
static int change(struct kith_app *s, struct kith_value set, struct kith_value unset,
		  struct kith_offers *until_reboot, bool *is_same)
{
	struct kith_member self;
	struct pairs p;
	int rc;

	kith_node_self(s->host.node, &self);
	rc = gather(self.tags, set, unset, &p);
	*is_same = rc == 0 && are_same(&p, self.tags);
	if (rc != 0 || *is_same)
		return rc;
	return advertise(&p, &s->host.alloc, s->host.node, s->t.now, until_reboot);
}

int kith_tags_change(struct kith_app *s, struct kith_value set, struct kith_value unset, bool *is_same)
{
	return change(s, set, unset, s->host.offers, is_same);
}

int kith_tags_persist(struct kith_app *s, struct kith_value set, struct kith_value unset, bool *is_same)
{
	struct kith_offers *offers = s->host.offers;
	struct kith_buf buf;
	struct pairs p;
	int rc = offers != NULL ? gather(kith_offers_tags(offers), set, unset, &p) : KITH_ESTATE;

	if (rc != 0)
		return rc;
	rc = pack(&p, &s->host.alloc, &buf);
	/* Without other changes, the next start takes a tag that lost its override from node.tag. */
	if (rc == 0)
		rc = change(s, set, unset,
			    kith_offers_boot_tags(offers, &(struct kith_bytes){0}) ? offers : NULL,
			    is_same);
	*is_same = *is_same && are_same(&p, kith_offers_tags(offers));
	if (rc == 0)
		kith_offers_set_tags(offers, (struct kith_bytes){buf.p, p.count > 0 ? buf.len : 0});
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
