/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/query_targets.h"

#include "query/codec/pattern.h"
#include "query/front/rpc/filter.h"
#include "query/front/rpc/reply.h"
#include <stdio.h>

enum { NAMES_MAX = 1024 }; /* each is compared with every member */

/* Serf's filters: exact names, and tag patterns without anchors. */
struct serf_filter {
	struct kith_value names;
	struct kith_patterns patterns;
	struct kith_bytes keys[KITH_FILTER_TERMS_MAX];
	struct kith_pattern values[KITH_FILTER_TERMS_MAX];
	uint32_t tag_count;
};

static bool read_serf_filter(struct serf_filter *f, struct kith_value args, char *why, size_t size)
{
	const struct kith_value tags = kith_value_get(args, "FilterTags");
	struct kith_value_walk walk = kith_value_walk(tags);
	struct kith_bytes key, text = {0};
	struct kith_value value;
	const char *problem = "";

	f->names = kith_value_get(args, "FilterNodes");
	kith_patterns_init(&f->patterns);
	if (kith_value_count(tags) > KITH_FILTER_TERMS_MAX ||
	    kith_value_count(f->names) > NAMES_MAX) {
		snprintf(why, size, "a query takes at most %d tags and %d names",
			 KITH_FILTER_TERMS_MAX, NAMES_MAX);
		return false;
	}
	for (f->tag_count = 0; kith_value_pair(&walk, &key, &value); f->tag_count++) {
		(void)kith_value_text(value, &text);
		f->keys[f->tag_count] = key;
		if (kith_pattern_compile(&f->patterns, &f->values[f->tag_count], text, &problem) !=
		    0) {
			snprintf(why, size, "Failed to compile filter: %s", problem);
			return false;
		}
	}
	return true;
}

static bool is_live(const struct kith_member *m)
{
	return m->status != KITH_STATUS_FAILED && m->status != KITH_STATUS_LEFT;
}

static struct kith_bytes tag_of(const struct kith_member *m, struct kith_bytes wanted)
{
	struct kith_bytes key, value;

	for (size_t at = 0; kith_tag_next(m->tags, &at, &key, &value);)
		if (key.len == wanted.len && memcmp(key.p, wanted.p, key.len) == 0)
			return value;
	return (struct kith_bytes){0};
}

/* Serf's clients see a quarantined member as failed. */
static bool passes_serf(const void *ctx, const struct kith_member *m)
{
	const struct serf_filter *f = ctx;
	struct kith_value_walk walk = kith_value_walk(f->names);
	bool passes = kith_value_count(f->names) == 0;
	struct kith_value item;
	struct kith_bytes name;

	while (!passes && kith_value_next(&walk, &item))
		passes = kith_value_text(item, &name) && kith_bytes_are(name, m->name);
	for (uint32_t i = 0; passes && i < f->tag_count; i++)
		passes = kith_pattern_matches(&f->patterns, &f->values[i], tag_of(m, f->keys[i]));
	return passes && is_live(m) && !m->quarantined;
}

static bool passes_native(const void *expr, const struct kith_member *m)
{
	return is_live(m) && kith_expr_matches(expr, m);
}

bool kith_query_targets(struct kith_request *r, struct kith_member_list *list)
{
	const bool is_serf = r->call->kind == KITH_CALL_SERF;
	struct kith_bytes text = {(const uint8_t *)"", 0};
	char why[KITH_EXPR_WHY_MAX];
	union {
		struct serf_filter serf;
		struct kith_expr native;
	} filter;

	(void)kith_value_text(kith_value_get(r->args, "filter"), &text);
	if (is_serf ? !read_serf_filter(&filter.serf, r->args, why, sizeof(why))
		    : kith_expr_parse(&filter.native, &kith_filter_members, text, why) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see man kith-filter");
		return false;
	}
	if (kith_member_list_init(list, r->s, is_serf ? passes_serf : passes_native, &filter) != 0)
		kith_reply_refuse(r, KITH_CALL_NO_MEMORY, "out of memory", "");
	else if (!is_serf && list->count == 0)
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND,
				  "no live member matches the filter; nothing was sent",
				  "list them: kith members");
	else
		return true;
	kith_member_list_fini(list);
	return false;
}
