/* SPDX-License-Identifier: ISC */
#include "directory/aliases.h"

#include "base/addr.h"
#include "base/ascii.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/directory_in.h"

enum { FIXED_ALIASES = 3 };

struct kith_alias {
	struct kith_ranked link;
	uint64_t digest; /* a collision only costs a visit */
	const struct kith_offer *offer;
};

static const struct kith_alias *alias_of(struct kith_ranked *item)
{
	return KITH_CONTAINER(item, struct kith_alias, link);
}

static int match_digest(const void *digest, struct kith_ranked *item)
{
	const uint64_t x = *(const uint64_t *)digest, y = alias_of(item)->digest;

	return (x > y) - (x < y);
}

static int order_of_aliases(const void *alias, struct kith_ranked *item)
{
	const int order = match_digest(&((const struct kith_alias *)alias)->digest, item);
	const uintptr_t x = (uintptr_t)alias, y = (uintptr_t)alias_of(item);

	return order != 0 ? order : (x > y) - (x < y);
}

struct kith_addr kith_alias_addr(struct kith_bytes text)
{
	char copy[KITH_ADDR_TEXT_MAX] = "";
	struct kith_addr addr;

	if (text.len > 0 && text.len < sizeof(copy))
		memcpy(copy, text.p, text.len);
	return kith_addr_scan(copy, 0, &addr) == 0 ? addr : (struct kith_addr){.family = 0};
}

static uint64_t digest_of_addr(struct kith_addr addr)
{
	return kith_digest_bytes(
		0, (struct kith_bytes){addr.ip, addr.family == 4 ? 4 : sizeof(addr.ip)});
}

/* All spellings of a name or an address have one digest. */
static uint64_t digest_of_text(struct kith_bytes text)
{
	const struct kith_addr addr = kith_alias_addr(text);
	uint8_t lower[KITH_SERVICE_ID_MAX];
	size_t len = 0;

	if (addr.family != 0)
		return digest_of_addr(addr);
	for (; len < text.len && len < sizeof(lower); len++)
		lower[len] = kith_ascii_lower(text.p[len]);
	return kith_digest_bytes(0, (struct kith_bytes){lower, len});
}

static void add(struct kith_listed_offer *e, uint64_t digest)
{
	struct kith_alias *alias = &e->aliases[e->alias_count++];

	*alias = (struct kith_alias){.digest = digest, .offer = &e->offer};
	kith_ranked_add(&e->name->aliases, order_of_aliases, alias, &alias->link);
}

/* Returns false without memory. */
static bool index_offer(struct kith_directory *d, struct kith_listed_offer *e)
{
	const struct kith_service *s = &e->offer.service;
	const uint8_t host_addrs = s->addrs.len == 0 ? e->offer.member->addr_count : 0;
	size_t count = (size_t)FIXED_ALIASES + host_addrs;
	char member_id[2 * sizeof(s->owner.b) + 1];
	struct kith_bytes host;

	for (size_t at = 0; kith_text_next(s->addrs, &at, &host);)
		count++;
	e->aliases = kith_mem_new(d->alloc, count, sizeof(*e->aliases));
	if (e->aliases == NULL)
		return false;
	kith_hex_write(s->owner.b, sizeof(s->owner.b), member_id);
	add(e, digest_of_text(s->id));
	add(e, digest_of_text(kith_bytes_of(s->node)));
	add(e, digest_of_text(kith_bytes_of(member_id)));
	for (size_t at = 0; kith_text_next(s->addrs, &at, &host);)
		add(e, digest_of_text(host));
	for (uint8_t i = 0; i < host_addrs; i++)
		add(e, digest_of_addr(e->offer.member->addrs[i]));
	return true;
}

void kith_aliases_forget(struct kith_directory *d, struct kith_listed_offer *e)
{
	while (e->alias_count > 0)
		kith_ranked_remove(&e->name->aliases, order_of_aliases,
				   &e->aliases[--e->alias_count]);
	kith_mem_free(d->alloc, e->aliases);
	e->aliases = NULL;
}

void kith_aliases_follow(struct kith_directory *d, struct kith_listed_offer *e)
{
	e->name->has_aliases = e->name->has_aliases && index_offer(d, e);
}

static bool index_range(struct kith_directory *d, struct kith_offer_range range)
{
	for (uint32_t i = 0; !range.group->has_aliases && i < range.count; i++) {
		struct kith_listed_offer *e = kith_listed_offer_by_rank(d, range.rank + i);

		if (e->aliases == NULL && !index_offer(d, e))
			return false;
	}
	range.group->has_aliases = true;
	return true;
}

static void visit_equal(struct kith_ranked *set, uint64_t digest, kith_alias_visit_f *visit,
			void *ctx)
{
	for (uint32_t i = kith_ranked_below(set, match_digest, &digest); i < kith_ranked_count(set);
	     i++) {
		const struct kith_alias *alias = alias_of(kith_ranked_at(set, i));

		if (alias->digest != digest)
			return;
		visit(ctx, alias->offer);
	}
}

void kith_aliases_search(struct kith_directory *d, struct kith_offer_range range,
			 struct kith_bytes text, kith_alias_visit_f *visit, void *ctx)
{
	if (range.count < d->sieves.span_min || !index_range(d, range)) {
		for (uint32_t i = 0; i < range.count; i++)
			visit(ctx, &kith_listed_offer_by_rank(d, range.rank + i)->offer);
		return;
	}
	visit_equal(range.group->aliases, digest_of_text(text), visit, ctx);
	while (text.len > 0 && text.p[--text.len] != ':')
		continue;
	if (text.len > 0)
		visit_equal(range.group->aliases, digest_of_text(text), visit, ctx);
}
