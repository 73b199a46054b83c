/* SPDX-License-Identifier: ISC */
#include "directory/tally.h"

#include "base/mem.h"
#include "directory/directory_in.h"

static struct kith_tally_row *row_of(struct kith_ranked *item)
{
	return KITH_CONTAINER(item, struct kith_tally_row, link);
}

static int order_of_tags(const void *text, struct kith_ranked *item)
{
	return kith_bytes_compare(*(const struct kith_bytes *)text, row_of(item)->text);
}

static int order_of_names(const void *text, struct kith_ranked *item)
{
	const int order = kith_fold_compare(*(const struct kith_bytes *)text, row_of(item)->text);

	return order != 0 ? order : order_of_tags(text, item);
}

/* Returns NULL without memory. */
static struct kith_tally_row *use(struct kith_ranked **set, kith_ranked_order *order,
				  const struct kith_alloc *alloc, struct kith_bytes text)
{
	struct kith_ranked *item = kith_ranked_find(*set, order, &text);
	struct kith_tally_row *row =
		item != NULL ? row_of(item) : kith_mem_new(alloc, 1, sizeof(*row) + text.len);

	if (row != NULL && row->uses++ == 0) {
		uint8_t *at = (uint8_t *)(row + 1);

		row->text = kith_listed_copy(&at, text);
		kith_ranked_add(set, order, &text, &row->link);
	}
	return row;
}

static void drop(struct kith_ranked **set, kith_ranked_order *order, const struct kith_alloc *alloc,
		 struct kith_tally_row *row)
{
	kith_ranked_remove(set, order, &row->text);
	kith_mem_free(alloc, row);
}

int kith_tally_add(struct kith_ranked **tally, const struct kith_alloc *alloc,
		   const struct kith_service *s)
{
	struct kith_tally_row *name = use(tally, order_of_names, alloc, s->name);
	struct kith_bytes text;
	uint32_t tags_before;

	if (name == NULL)
		return KITH_ENOMEM;
	tags_before = kith_ranked_count(name->tags);
	for (size_t at = 0; kith_text_next(s->tags, &at, &text);)
		if (use(&name->tags, order_of_tags, alloc, text) == NULL)
			return KITH_ENOMEM;
	return name->uses == 1 || kith_ranked_count(name->tags) != tags_before;
}

bool kith_tally_remove(struct kith_ranked **tally, const struct kith_alloc *alloc,
		       const struct kith_service *s)
{
	struct kith_tally_row *name = row_of(kith_ranked_find(*tally, order_of_names, &s->name));
	const uint32_t tags_before = kith_ranked_count(name->tags);
	struct kith_bytes text;

	for (size_t at = 0; kith_text_next(s->tags, &at, &text);) {
		struct kith_tally_row *tag =
			row_of(kith_ranked_find(name->tags, order_of_tags, &text));

		if (--tag->uses == 0)
			drop(&name->tags, order_of_tags, alloc, tag);
	}
	if (--name->uses > 0)
		return kith_ranked_count(name->tags) != tags_before;
	drop(tally, order_of_names, alloc, name);
	return true;
}

void kith_tally_free(struct kith_ranked **tally, const struct kith_alloc *alloc)
{
	while (*tally != NULL) {
		struct kith_tally_row *name = row_of(*tally);

		while (name->tags != NULL)
			drop(&name->tags, order_of_tags, alloc, row_of(name->tags));
		drop(tally, order_of_names, alloc, name);
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as two balanced trees */
size_t kith_tally_bytes(struct kith_ranked *tally)
{
	size_t bytes = 0;

	for (; tally != NULL; tally = tally->child[1])
		bytes += sizeof(struct kith_tally_row) + row_of(tally)->text.len +
			 kith_tally_bytes(row_of(tally)->tags) + kith_tally_bytes(tally->child[0]);
	return bytes;
}

const struct kith_tally_row *kith_tally_at(struct kith_ranked *set, uint32_t rank)
{
	return row_of(kith_ranked_at(set, rank));
}
