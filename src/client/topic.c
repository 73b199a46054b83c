/* SPDX-License-Identifier: ISC */
#include "client/topic.h"

#include "base/mem.h"
#include "base/search.h"

#include <stdlib.h>
#include <string.h>

#define TOPIC_POINTER_SIZE sizeof(struct kith_topic *)

static int compare(const struct kith_topic_key *a, const struct kith_topic_key *b)
{
	int order = 2 * ((int)a->kind - (int)b->kind) + a->ignores_case - b->ignores_case;

	if (order == 0)
		order = strcmp(a->name, b->name);
	return order != 0 ? order : strcmp(a->filter, b->filter);
}

/* Returns the number of topics below the key. */
static uint32_t place_of(const struct kith_topics *topics, const struct kith_topic_key *key)
{
	return KITH_LOWER_BOUND(i, topics->count, compare(&topics->all[i]->key, key) < 0);
}

static void drop(struct kith_topics *topics, uint32_t at)
{
	struct kith_topic *t = topics->all[at];

	kith_topic_reported(topics, t);
	kith_copy_unref(t->copy);
	kith_copy_unref(t->given);
	kith_rows_free(&t->changes);
	free(t);
	topics->count--;
	memmove(topics->all + at, topics->all + at + 1, (topics->count - at) * TOPIC_POINTER_SIZE);
}

/* Returns the id of a watch that is no longer needed, or 0. */
static uint64_t make_room(struct kith_topics *topics)
{
	uint32_t oldest = 0, cached = 0;
	const struct kith_topic *t;
	uint64_t id;

	for (uint32_t i = 0; i < topics->count; i++)
		if (!topics->all[i]->is_awaited &&
		    (cached++ == 0 || topics->all[i]->used < topics->all[oldest]->used))
			oldest = i;
	if (cached < KITH_TOPICS_CACHED)
		return 0;
	t = topics->all[oldest];
	id = t->source == KITH_SOURCE_WATCH ? t->id : t->replaced_id;
	drop(topics, oldest);
	return id;
}

static struct kith_topic *add(struct kith_topics *topics, struct kith_topic_key key)
{
	const size_t name_size = strlen(key.name) + 1, filter_size = strlen(key.filter) + 1;
	struct kith_topic *t = calloc(1, sizeof(*t) + name_size + filter_size);
	void *all = topics->all;
	uint32_t at;

	if (t == NULL || !kith_mem_grow(&kith_alloc_libc, &all, &topics->room, topics->count + 1,
					TOPIC_POINTER_SIZE)) {
		free(t);
		return NULL;
	}
	topics->all = all;
	t->key = key;
	t->key.name = memcpy(t + 1, key.name, name_size);
	t->key.filter = memcpy((char *)(t + 1) + name_size, key.filter, filter_size);
	t->id = t->used = ++topics->uses;
	t->is_due = topics->has_new = true;
	t->replaced_id = make_room(topics);
	at = place_of(topics, &t->key);
	memmove(topics->all + at + 1, topics->all + at, (topics->count - at) * TOPIC_POINTER_SIZE);
	topics->count++;
	topics->all[at] = t;
	return t;
}

struct kith_topic *kith_topic_get(struct kith_topics *topics, struct kith_topic_key key)
{
	const uint32_t at = place_of(topics, &key);

	if (at == topics->count || compare(&topics->all[at]->key, &key) != 0)
		return add(topics, key);
	topics->all[at]->used = ++topics->uses;
	return topics->all[at];
}

void kith_topic_changed(struct kith_topics *topics, struct kith_topic *t)
{
	topics->has_news |= !t->is_unreported;
	topics->unreported += !t->is_unreported;
	t->is_due = t->is_unreported = true;
	t->was_kept = t->was_refused = false;
}

void kith_topic_reported(struct kith_topics *topics, struct kith_topic *t)
{
	topics->unreported -= t->is_unreported;
	t->is_unreported = false;
}

void kith_topic_expire(struct kith_topics *topics, struct kith_topic *t)
{
	t->source = KITH_SOURCE_DOWNLOAD;
	t->download_ms = 0;
	t->index = UINT64_MAX;
	kith_rows_free(&t->changes);
	kith_topic_changed(topics, t);
}

static int apply(struct kith_topics *topics, struct kith_topic *t, struct kith_value batch)
{
	struct kith_copy *next;

	if (kith_reply_bool(batch, "closed", false)) {
		kith_topic_expire(topics, t);
		return 0;
	}
	if (kith_reply_bool(batch, "snapshot", false)) {
		kith_rows_free(&t->changes);
		t->is_snapshot = true;
	}
	if (!kith_rows_add_batch(&t->changes, batch, kith_topic_is_members(t)))
		return KITH_ENOMEM;
	if (kith_reply_bool(batch, "more", false))
		return 0;
	next = kith_copy_next(t->is_snapshot ? NULL : t->copy, &t->changes,
			      kith_topic_is_members(t));
	if (next == NULL)
		return KITH_ENOMEM;
	kith_copy_unref(t->copy);
	t->copy = next;
	t->is_snapshot = false;
	if (!kith_reply_bool(batch, "minor", false))
		kith_topic_changed(topics, t);
	return 0;
}

int kith_topics_apply(struct kith_topics *topics, struct kith_value batch)
{
	const uint64_t id = kith_reply_uint(batch, "id", 0);

	for (uint32_t i = 0; i < topics->count; i++)
		if (topics->all[i]->id == id && topics->all[i]->source == KITH_SOURCE_WATCH)
			return apply(topics, topics->all[i], batch);
	return 0;
}

void kith_topics_disconnect(struct kith_topics *topics)
{
	for (uint32_t i = 0; i < topics->count; i++) {
		topics->all[i]->source = KITH_SOURCE_NONE;
		topics->all[i]->replaced_id = 0;
		kith_rows_free(&topics->all[i]->changes);
	}
	topics->has_new = topics->count > 0;
}

void kith_topics_free(struct kith_topics *topics)
{
	while (topics->count > 0)
		drop(topics, topics->count - 1);
	free(topics->all);
}

struct kith_stamp kith_stamp_of(struct kith_value reply, int64_t asked_ms)
{
	return (struct kith_stamp){
		.heard_ms = asked_ms -
			    (int64_t)(kith_reply_uint(reply, "age_ms", 0) & (INT64_MAX >> 1)),
		.is_isolated = kith_reply_bool(reply, "isolated", false),
	};
}
