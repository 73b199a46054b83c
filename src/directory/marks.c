/* SPDX-License-Identifier: ISC */
#include "directory/marks.h"

#include "base/mem.h"
#include "directory/pause.h"

enum { BLOCK_ITEMS = 64 };

/* The times are versions of the numbering. */
struct kith_number {
	union {
		uint64_t given_at;
		uint32_t next_free;
	};
	uint64_t subtree_changed_at;
};

struct kith_mark_block {
	uint64_t skipped, kept, subtree_skipped;
};

static struct kith_mark_block *block_of(const struct kith_marks *m, const struct kith_ranked *item)
{
	return &m->blocks[item->number / BLOCK_ITEMS];
}

static uint64_t bit_of(const struct kith_ranked *item)
{
	return UINT64_C(1) << item->number % BLOCK_ITEMS;
}

/* --- numbers --- */

static uint32_t take_number(struct kith_numbering *n)
{
	const uint32_t number = n->first_free != 0 ? n->first_free : ++n->highest;

	if (n->first_free != 0)
		n->first_free = n->all[number].next_free;
	n->all[number].given_at = n->version;
	return number;
}

void kith_numbering_forget(struct kith_numbering *n, struct kith_ranked *item)
{
	if (item->number == 0)
		return;
	n->all[item->number].next_free = n->first_free;
	n->first_free = item->number;
	item->number = 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the balanced tree */
static void number_changed(struct kith_directory *d, struct kith_numbering *n,
			   struct kith_ranked *t)
{
	for (; t != NULL && t->has_changed; t = t->child[1]) {
		if (t->number == 0) {
			t->number = take_number(n) & KITH_RANKED_NUMBER_MAX;
			kith_pause_step(d);
		}
		t->has_changed = false;
		n->all[t->number].subtree_changed_at = n->version;
		number_changed(d, n, t->child[0]);
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the balanced tree */
static void remove_numbers(struct kith_ranked *t)
{
	for (; t != NULL; t = t->child[1]) {
		t->number = 0;
		t->has_changed = true;
		remove_numbers(t->child[0]);
	}
}

void kith_numbering_clear(struct kith_directory *d, struct kith_numbering *n,
			  struct kith_ranked *set)
{
	if (n->all != NULL)
		remove_numbers(set);
	kith_mem_free(d->alloc, n->all);
	*n = (struct kith_numbering){.all = NULL};
}

/* --- marks --- */

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the balanced tree */
static void unmark_changed(struct kith_directory *d, struct kith_marks *m,
			   const struct kith_numbering *n, const struct kith_ranked *t)
{
	for (; t != NULL && n->all[t->number].subtree_changed_at > m->version; t = t->child[1]) {
		struct kith_mark_block *b = block_of(m, t);

		b->subtree_skipped &= ~bit_of(t);
		if (n->all[t->number].given_at > m->version) {
			b->skipped &= ~bit_of(t);
			b->kept &= ~bit_of(t);
			kith_pause_step(d);
		}
		unmark_changed(d, m, n, t->child[0]);
	}
}

bool kith_marks_update(struct kith_directory *d, struct kith_marks *m, struct kith_numbering *n,
		       struct kith_ranked *set)
{
	const bool is_new = m->blocks == NULL;

	if (set != NULL && set->has_changed) {
		if (!kith_mem_grow(d->alloc, (void **)&n->all, &n->room, set->count + 1,
				   sizeof(*n->all)))
			return false;
		n->version++;
		number_changed(d, n, set);
	}
	if (m->version == n->version)
		return true;
	if (!kith_mem_grow(d->alloc, (void **)&m->blocks, &m->room, n->highest / BLOCK_ITEMS + 1,
			   sizeof(*m->blocks)))
		return false;
	if (!is_new)
		unmark_changed(d, m, n, set);
	m->version = n->version;
	return true;
}

bool kith_marks_keep(const struct kith_marks *m, const struct kith_numbering *n,
		     const struct kith_ranked *item)
{
	return item->number != 0 && n->all[item->number].given_at <= m->version &&
	       (block_of(m, item)->kept & bit_of(item)) != 0;
}

size_t kith_marks_bytes(const struct kith_marks *m)
{
	return m->room * sizeof(*m->blocks);
}

/* --- searches --- */

struct search {
	struct kith_marks *marks;
	uint32_t from, end;
	kith_marks_judge *judge;
	const void *ctx;
};

static bool skips_subtree(const struct kith_marks *m, const struct kith_ranked *t)
{
	return t == NULL || (block_of(m, t)->subtree_skipped & bit_of(t)) != 0;
}

static bool skips(const struct search *s, struct kith_ranked *t)
{
	struct kith_mark_block *b = block_of(s->marks, t);

	if (((b->skipped | b->kept) & bit_of(t)) == 0) {
		const unsigned marks = s->judge(s->ctx, t);

		b->skipped |= (marks & KITH_MARK_SKIPPED) != 0 ? bit_of(t) : 0;
		b->kept |= (marks & KITH_MARK_KEPT) != 0 ? bit_of(t) : 0;
	}
	return (b->skipped & bit_of(t)) != 0;
}

/* `first` is the rank of the subtree's first item. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the balanced tree */
static uint32_t search(const struct search *s, struct kith_ranked *t, uint32_t first)
{
	struct kith_mark_block *b;
	uint32_t rank, found = s->end;

	if (first >= s->end || skips_subtree(s->marks, t))
		return s->end;
	rank = first + (t->child[0] != NULL ? t->child[0]->count : 0);
	if (s->from < rank)
		found = search(s, t->child[0], first);
	if (found < s->end || rank >= s->end)
		return found;
	if (s->from <= rank && !skips(s, t))
		return rank;
	found = search(s, t->child[1], rank + 1);
	b = block_of(s->marks, t);
	if (found == s->end && (b->skipped & bit_of(t)) != 0 &&
	    skips_subtree(s->marks, t->child[0]) && skips_subtree(s->marks, t->child[1]))
		b->subtree_skipped |= bit_of(t);
	return found;
}

uint32_t kith_marks_next(struct kith_marks *m, struct kith_ranked *set, uint32_t rank, uint32_t end,
			 kith_marks_judge *judge, const void *ctx)
{
	return rank < end ? search(&(struct search){m, rank, end, judge, ctx}, set, 0) : end;
}
