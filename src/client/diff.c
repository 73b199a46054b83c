/* SPDX-License-Identifier: ISC */
#include "client/diff.h"
#include <stdlib.h>
#include <string.h>

const char *kith_client_change_name(enum kith_client_change change)
{
#define X(upper, lower) #lower,
	static const char *const names[] = {KITH_CLIENT_CHANGES(X)};
#undef X

	return (unsigned)change < KITH_CLIENT_CHANGE_COUNT ? names[change] : "?";
}

static int compare_ids(const void *one, const void *other)
{
	const struct kith_client_member *a = one, *b = other;

	return strcmp(a->id, b->id);
}

static void free_set(struct kith_member_set *set)
{
	kith_copy_unref(set->copy);
	free(set->by_id);
}

bool kith_member_diff_advance(struct kith_member_diff *d, struct kith_copy *members)
{
	const size_t count = members->answer.count;
	struct kith_client_member *by_id = calloc(count + 1, sizeof(*by_id));

	if (by_id == NULL)
		return false;
	for (size_t i = 0; i < count; i++)
		by_id[i] = members->answer.members[i];
	qsort(by_id, count, sizeof(*by_id), compare_ids);
	free_set(&d->before);
	d->before = d->after;
	d->after = (struct kith_member_set){kith_copy_ref(members), by_id, count};
	d->before_at = d->after_at = 0;
	return true;
}

static bool same_texts(const char *const *a, const char *const *b)
{
	for (; *a != NULL && *b != NULL; a++, b++)
		if (strcmp(*a, *b) != 0)
			return false;
	return *a == *b;
}

static bool same_pairs(const struct kith_client_pair *a, const struct kith_client_pair *b)
{
	for (; a->key != NULL && b->key != NULL; a++, b++)
		if (strcmp(a->key, b->key) != 0 || strcmp(a->value, b->value) != 0)
			return false;
	return a->key == b->key;
}

static bool is_present(const struct kith_client_member *m)
{
	return m != NULL && m->status != KITH_STATUS_LEFT;
}

static bool is_live(const struct kith_client_member *m)
{
	return is_present(m) && m->status != KITH_STATUS_FAILED && !m->is_quarantined;
}

/* Returns the most important change, or KITH_CLIENT_CHANGE_COUNT if there is none. */
static enum kith_client_change classify(const struct kith_client_member *was,
					const struct kith_client_member *is)
{
	if (!is_present(was))
		return is_present(is) ? KITH_CLIENT_ADDED : KITH_CLIENT_CHANGE_COUNT;
	if (!is_present(is))
		return KITH_CLIENT_REMOVED;
	if (was->is_quarantined != is->is_quarantined)
		return is->is_quarantined ? KITH_CLIENT_QUARANTINED : KITH_CLIENT_RELEASED;
	if (was->status != is->status && !is->is_quarantined)
		return KITH_CLIENT_STATUS;
	if (strcmp(was->name, is->name) != 0 || strcmp(was->zone, is->zone) != 0 ||
	    !same_texts(was->addrs, is->addrs) || !same_pairs(was->tags, is->tags))
		return KITH_CLIENT_UPDATED;
	return KITH_CLIENT_CHANGE_COUNT;
}

static const struct kith_client_member *member_at(const struct kith_member_set *list, size_t at)
{
	return at < list->count ? &list->by_id[at] : NULL;
}

const struct kith_client_event *kith_member_diff_next(struct kith_member_diff *d)
{
	do {
		const struct kith_client_member *was = member_at(&d->before, d->before_at);
		const struct kith_client_member *is = member_at(&d->after, d->after_at);
		const int order = was != NULL && is != NULL ? compare_ids(was, is) : 0;

		if (was == NULL && is == NULL)
			return NULL;
		if (order < 0)
			is = NULL;
		else if (order > 0)
			was = NULL;
		d->before_at += was != NULL;
		d->after_at += is != NULL;
		d->event = (struct kith_client_event){
			.change = classify(was, is),
			.member = is != NULL ? is : was,
			.before = is_present(was) ? was : NULL,
			.is_live = is_live(is),
			.was_live = is_live(was),
		};
	} while (d->event.change == KITH_CLIENT_CHANGE_COUNT);
	return &d->event;
}

void kith_member_diff_free(struct kith_member_diff *d)
{
	free_set(&d->before);
	free_set(&d->after);
}
