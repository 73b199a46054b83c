/* SPDX-License-Identifier: ISC */
#include "api/calls/targets.h"

#include "api/request/change.h"
#include "api/state/filter.h"
#include "base/bytes.h"
#include "registry/published.h"

#include <stdio.h>
#include <string.h>

/* --- selecting --- */

static bool has_name(const struct kith_definition *d, struct kith_bytes name)
{
	return !d->catalog.is_twin && kith_fold_compare(kith_bytes_of(d->name), name) == 0;
}

static bool is_given(const struct kith_request *r, const char *argument)
{
	return !kith_value_is(kith_value_get(r->args, argument), KITH_TREE_NIL);
}

/* An unknown word gets the refusal of an id, which may repeat an earlier removal. So does the id of an
 * instance that has ended: a script that means it must not drain its siblings. */
bool kith_targets_are_named(const struct kith_request *r, bool knows_id)
{
	const struct kith_bytes name = kith_arg_text(r, "name");
	const struct kith_definition *d;
	bool is_name = false;

	if (is_given(r, "filter") || is_given(r, "ids") || (name.p != NULL && !is_given(r, "id")))
		return true;
	for (uint32_t i = 0;
	     name.p != NULL && !knows_id && (d = kith_offers_at(r->s->host.offers, i)) != NULL;
	     i++) {
		if (has_name(d, name) && d->had_namesake)
			return false;
		is_name |= has_name(d, name);
	}
	return is_name;
}

static bool is_among_ids(const struct kith_request *r, const char *id)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(r->args, "ids"));
	struct kith_value item;
	struct kith_bytes text;

	while (kith_value_next(&walk, &item))
		if (kith_value_text(item, &text) && kith_bytes_are(text, id))
			return true;
	return !is_given(r, "ids");
}

/* The directory may lack the latest change, which can wait for the rate limit. */
static bool passes(const struct kith_request *r, const struct kith_expr *filter,
		   const struct kith_definition *d)
{
	struct kith_member self;
	struct kith_offer offer = {.member = &self};
	struct kith_published p;

	kith_node_self(r->s->host.node, &self);
	kith_published_compose(r->s->host.offers, d, &p);
	offer.service = kith_published_service(&p, &self);
	return kith_expr_matches(filter, &(struct kith_filter_offer){r->s->host.node, &offer});
}

static size_t target_bytes(uint32_t edit_count)
{
	const size_t bytes = offsetof(struct kith_target, override.edits) +
			     edit_count * sizeof(struct kith_edit);

	return (bytes + sizeof(uint64_t) - 1) / sizeof(uint64_t) * sizeof(uint64_t);
}

struct kith_target *kith_target_at(struct kith_targets *t, uint32_t i)
{
	return (struct kith_target *)(void *)&t->all[i * t->stride_bytes / sizeof(uint64_t)];
}

static void add(const struct kith_request *r, struct kith_targets *t,
		const struct kith_definition *d)
{
	const struct kith_overridden e = kith_overrides_copy(r->s->host.offers, d->id);
	struct kith_target target = {.was_drained = d->is_drained || e.drained_until != 0,
				     .override = e.override};

	memcpy(target.id, d->id, sizeof(target.id));
	memcpy(target.reason, d->is_drained ? d->reason : e.reason, sizeof(target.reason));
	if (!d->is_drained && e.drained_until != 0)
		target.left_ms = e.drained_until > r->t.now
					 ? (uint64_t)(e.drained_until - r->t.now) / KITH_MS + 1
					 : 1;
	memcpy(t->name, d->name, sizeof(t->name));
	memcpy(kith_target_at(t, t->count++), &target, t->stride_bytes);
}

static void refuse_none(struct kith_request *r, struct kith_bytes name, bool has_any)
{
	const bool is_shown = name.len > 0 && name.len <= KITH_SERVICE_ID_MAX &&
			      kith_text_is_line(name.p, name.len);
	char message[KITH_SERVICE_ID_MAX + 64];

	if (!is_shown)
		name = kith_bytes_of("that was given");
	snprintf(message, sizeof(message), "%s %.*s",
		 has_any ? "the filter matches none of this host's instances of"
			 : "this host has no service with the name",
		 (int)name.len, (const char *)name.p);
	kith_reply_refuse(
		r, KITH_CALL_NOT_FOUND, message,
		"kith services --all -v lists the instances; for other hosts, add --everywhere");
}

static struct kith_targets *allocate(struct kith_request *r, struct kith_bytes name)
{
	const struct kith_definition *d;
	uint32_t count = 0, edit_count = 0;
	struct kith_targets *t;

	for (uint32_t i = 0; (d = kith_offers_at(r->s->host.offers, i)) != NULL; i++) {
		const struct kith_override *v = kith_override_of(r->s->host.offers, d->id);

		count += has_name(d, name);
		if (has_name(d, name) && v != NULL && v->count > edit_count)
			edit_count = v->count;
	}
	if (count == 0) {
		refuse_none(r, name, false);
		return NULL;
	}
	t = kith_wait_data(r, sizeof(*t) + count * target_bytes(edit_count));
	if (t != NULL)
		t->stride_bytes = target_bytes(edit_count);
	return t;
}

struct kith_targets *kith_targets_select(struct kith_request *r)
{
	const struct kith_bytes name = kith_arg_text(r, "name");
	const struct kith_definition *d;
	char why[KITH_EXPR_WHY_MAX];
	struct kith_expr filter;
	struct kith_targets *t;

	if ((is_given(r, "filter") || is_given(r, "ids")) &&
	    (name.p == NULL || is_given(r, "id"))) {
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "'filter' and 'ids' need a 'name', and no 'id'", "");
		return NULL;
	}
	if (kith_filter_read(&filter, &kith_filter_services, kith_value_get(r->args, "filter"),
			     why) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
		return NULL;
	}
	t = allocate(r, name);
	if (t == NULL)
		return NULL;
	for (uint32_t i = 0; (d = kith_offers_at(r->s->host.offers, i)) != NULL; i++) {
		if (!has_name(d, name) || !is_among_ids(r, d->id) || !passes(r, &filter, d))
			continue;
		if (!kith_services_may_change(r, d))
			return NULL;
		add(r, t, d);
	}
	if (t->count > 0)
		return t;
	refuse_none(r, name, true);
	return NULL;
}

/* --- changing --- */

bool kith_targets_have_room(struct kith_request *r, struct kith_targets *t)
{
	uint32_t added = 0;

	for (uint32_t i = 0; i < t->count; i++)
		added += kith_overrides_find(r->s->host.offers, kith_target_at(t, i)->id) == NULL;
	if (added == 0 || kith_overrides_at(r->s->host.offers, KITH_OVERRIDES_MAX - added) == NULL)
		return true;
	kith_services_refuse_overrides_full(r);
	return false;
}

static void refuse_rest(struct kith_request *r, const char *id, int rc)
{
	char message[KITH_SERVICE_ID_MAX + 160];

	snprintf(message, sizeof(message),
		 "the instances before %s have changed, but not that one: %s", id,
		 kith_strerror(rc));
	kith_reply_refuse(r, KITH_CALL_OUTCOME_UNKNOWN, message,
			  "see kith status, then repeat the request");
}

void kith_targets_change(struct kith_request *r, struct kith_targets *t,
			 int (*change)(struct kith_request *r, const char *id),
			 void (*answer)(struct kith_request *r))
{
	for (uint32_t i = 0; i < t->count; i++) {
		struct kith_target *target = kith_target_at(t, i);
		const uint64_t edits = kith_offers_edits(r->s->host.offers);
		const int rc = change(r, target->id);

		if (rc != 0) {
			if (edits == r->edits)
				kith_services_refuse_override(r, target->id, rc);
			else
				refuse_rest(r, target->id, rc);
			return;
		}
		target->is_changed = kith_offers_edits(r->s->host.offers) != edits;
	}
	kith_change_compare(r);
	kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer);
}

/* --- answering --- */

static void write_target(struct kith_request *r, const struct kith_target *target)
{
	const struct kith_definition *d = kith_offers_find(r->s->host.offers, target->id);

	kith_write_map(&r->w);
	kith_write_key_text(&r->w, "id", target->id);
	kith_write_key_bool(&r->w, "changed", target->is_changed);
	if (target->was_drained)
		kith_write_key_text(&r->w, "prior_reason", target->reason);
	if (target->left_ms != 0)
		kith_write_key_u64(&r->w, "prior_left_ms", target->left_ms);
	if (!kith_override_is_empty(&target->override)) {
		kith_write_key_map(&r->w, "prior_override");
		kith_override_write(&r->w, &target->override);
		kith_write_end(&r->w);
	}
	if (d != NULL && d->is_stopping)
		kith_write_key_bool(&r->w, "stopping", true);
	if (d != NULL && kith_is_checked_elsewhere(r->s, d))
		kith_write_key_bool(&r->w, "checked_elsewhere", true);
	kith_write_end(&r->w);
}

void kith_targets_write(struct kith_request *r, struct kith_targets *t)
{
	uint32_t queued = 0;

	kith_write_key_array(&r->w, "instances");
	for (uint32_t i = 0; i < t->count; i++) {
		write_target(r, kith_target_at(t, i));
		if (kith_node_services_queued(r->s->host.node, kith_target_at(t, i)->id) > 0)
			queued = i;
	}
	kith_write_end(&r->w);
	kith_services_write_backlog(r, kith_target_at(t, queued)->id);
}

void kith_targets_write_siblings(struct kith_request *r, const char *id)
{
	const struct kith_definition *d;
	uint32_t count = 0;

	for (uint32_t i = 0; (d = kith_offers_at(r->s->host.offers, i)) != NULL; i++)
		count += has_name(d, kith_bytes_of(id)) && strcmp(d->id, id) != 0;
	if (count > 0)
		kith_write_key_u64(&r->w, "siblings", count);
}
