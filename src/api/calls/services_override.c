/* SPDX-License-Identifier: ISC */
/* The row kith.override: changes the operator's override of an id or a name, or lists the overrides. */
#include "api/calls/targets.h"
#include "api/request/change.h"
#include "base/check.h"
#include "codec/when.h"
#include "directory/directory.h"
#include "directory/meta.h"
#include "directory/weights.h"
#include "registry/published.h"
#include "registry/share.h"

#include <stdio.h>
#include <string.h>

static void write_overridden(struct kith_request *r, const struct kith_overridden *e)
{
	char until[KITH_WHEN_TEXT];

	kith_write_map(&r->w);
	kith_write_key_text(&r->w, "id", e->id);
	kith_write_key_bool(&r->w, "registered",
			    kith_offers_find(r->s->host.offers, e->id) != NULL);
	kith_override_write(&r->w, &e->override);
	if (e->drained_until != 0) {
		const int64_t unix_ms = r->t.unix_ms + (e->drained_until - r->t.now) / KITH_MS;

		kith_write_key_text(&r->w, "drained_until", kith_when_rfc3339(unix_ms, until));
		kith_write_key_text(&r->w, "reason", e->reason);
	}
	kith_write_end(&r->w);
}

/* Lists the entry of one id, or with "" all entries. */
static void write_list(struct kith_request *r, const char *id)
{
	const struct kith_overridden *e;

	kith_write_key_array(&r->w, "overrides");
	for (uint32_t i = 0; (e = kith_overrides_at(r->s->host.offers, i)) != NULL; i++)
		if (id[0] == '\0' || strcmp(id, e->id) == 0)
			write_overridden(r, e);
	kith_write_end(&r->w);
}

/* Returns a tag that the override adds in vain, because a check decides it; or NULL. */
static const char *checked_tag(const struct kith_override *v, const struct kith_definition *d)
{
	for (const struct kith_edit *e = v->edits; e < v->edits + v->count; e++)
		for (uint32_t i = 0; e->kind == KITH_EDIT_TAG && i < d->check_count; i++)
			if (kith_fold_compare(kith_bytes_of(e->key),
					      kith_bytes_of(d->checks[i].tag)) == 0)
				return e->key;
	return NULL;
}

/* Returns false if there is nothing to warn of. */
static bool write_warning(struct kith_request *r, const char *id)
{
	const struct kith_definition *d = kith_offers_find(r->s->host.offers, id);
	const struct kith_override *v = kith_override_of(r->s->host.offers, id);
	const char *tag = d != NULL && v != NULL ? checked_tag(v, d) : NULL;
	char text[KITH_OVERRIDE_WHY_BYTES + KITH_SHARE_DOUBT_BYTES];

	if (tag != NULL)
		snprintf(text, sizeof(text),
			 "the tag %s follows its check; an override can remove it, but cannot "
			 "grant it",
			 tag);
	else if (d == NULL || !kith_share_describe_doubt(r->s->host.offers, d, text))
		return false;
	kith_write_key_text(&r->w, "warning", text);
	return true;
}

struct changed {
	char id[KITH_SERVICE_ID_MAX + 1];
	bool may_be_name;
};

static void answer_change(struct kith_request *r)
{
	const struct changed *done = r->wait.data;

	kith_reply_ok(r);
	write_list(r, done->id);
	(void)write_warning(r, done->id);
	if (done->may_be_name)
		kith_targets_write_siblings(r, done->id);
	kith_services_write_backlog(r, done->id);
	kith_reply_end(r);
}

static void answer_named(struct kith_request *r)
{
	struct kith_targets *t = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_array(&r->w, "overrides");
	for (uint32_t i = 0; i < t->count; i++) {
		const struct kith_overridden *e =
			kith_overrides_find(r->s->host.offers, kith_target_at(t, i)->id);

		if (e != NULL)
			write_overridden(r, e);
	}
	kith_write_end(&r->w);
	for (uint32_t i = 0; i < t->count && !write_warning(r, kith_target_at(t, i)->id); i++)
		continue;
	kith_targets_write(r, t);
	kith_reply_end(r);
}

/* A twin is not published, and an override of it would have no effect. */
static bool is_known(const struct kith_offers *offers, const char *id)
{
	const struct kith_definition *d = kith_offers_find(offers, id);

	return id[0] != '\0' &&
	       (kith_overrides_find(offers, id) != NULL || (d != NULL && !d->catalog.is_twin));
}

static void refuse_unknown(struct kith_request *r, const char *id)
{
	char message[KITH_SERVICE_ID_MAX + 64];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "this host has no service or override with the id ");
	kith_text_str(&t, id[0] != '\0' ? id : "that was given");
	kith_reply_refuse(
		r, KITH_CALL_NOT_FOUND, message,
		"kith services --all -v lists the ids, and --where 'id=*' selects all of a name; "
		"for another host, add --via HOST");
}

void kith_services_refuse_overrides_full(struct kith_request *r)
{
	kith_reply_refuse(r, KITH_CALL_REFUSED,
			  "this host has reached its limit of 512 overrides and timed drains",
			  "kith override lists them; its --reset ends one");
}

void kith_services_refuse_override(struct kith_request *r, const char *id, int rc)
{
	const struct kith_offers *offers = r->s->host.offers;

	if (rc == KITH_EFULL && kith_overrides_find(offers, id) == NULL &&
	    kith_overrides_at(offers, KITH_OVERRIDES_MAX - 1) != NULL)
		kith_services_refuse_overrides_full(r);
	else
		kith_services_refuse(r, kith_offers_find(offers, id), rc);
}

/* Stores the override that the request gives the id. Returns false after a refusal. */
static bool read_wanted(struct kith_request *r, const char *id, struct kith_override *v)
{
	const struct kith_definition *d = kith_offers_find(r->s->host.offers, id);
	char why[KITH_OVERRIDE_WHY_BYTES] = "'share' " KITH_SHARE_EXTERNAL;
	struct kith_service_def def = {};

	if (d != NULL)
		kith_definition_def(d, &def);
	*v = kith_arg_flag(r, "reset") ? (struct kith_override){}
				       : kith_overrides_copy(r->s->host.offers, id).override;
	if ((kith_arg_text(r, "share").p == NULL ||
	     !kith_meta_has_mark(def.meta, KITH_META_EXTERNAL)) &&
	    kith_override_read(r->args, v, why) == 0)
		return true;
	kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
	return false;
}

static void change(struct kith_request *r, const char *id)
{
	struct kith_override v;
	int rc;

	if (!read_wanted(r, id, &v))
		return;
	rc = kith_overrides_set(r->s->host.offers, r->t.now, id, &v);
	if (rc != 0) {
		kith_services_refuse_override(r, id, rc);
		return;
	}
	kith_change_compare(r);
	kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer_change);
}

static int change_target(struct kith_request *r, const char *id)
{
	struct kith_override v;
	const bool is_valid = read_wanted(r, id, &v);

	KITH_ASSERT(is_valid); /* change_by_name() has read the same */
	return kith_overrides_set(r->s->host.offers, r->t.now, id, &v);
}

/* All that can be foreseen is refused before the first change. */
static void change_by_name(struct kith_request *r)
{
	struct kith_targets *t = kith_targets_select(r);
	bool needs_room = false;
	struct kith_override v;

	for (uint32_t i = 0; t != NULL && i < t->count; i++) {
		const struct kith_target *target = kith_target_at(t, i);
		const struct kith_definition *d = kith_offers_find(r->s->host.offers, target->id);
		int rc;

		if (!read_wanted(r, target->id, &v))
			return;
		rc = kith_override_adds_to(&v, &target->override)
			     ? kith_published_verify(r->s->host.offers, d, &v)
			     : 0;
		if (rc != 0) {
			kith_services_refuse(r, d, rc);
			return;
		}
		needs_room |= !kith_override_is_empty(&v);
	}
	if (t != NULL && (!needs_room || kith_targets_have_room(r, t)))
		kith_targets_change(r, t, change_target, answer_named);
}

void kith_services_override(struct kith_request *r)
{
	char id[KITH_SERVICE_ID_MAX + 1];
	struct changed *done;

	if (r->s->host.offers == NULL) {
		kith_reply_refuse(r, KITH_CALL_NOT_OFFERED,
				  "this kithd does not support local services", "");
		return;
	}
	if (kith_change_only_lists(r)) {
		kith_reply_ok(r);
		write_list(r, "");
		kith_reply_end(r);
		return;
	}
	if (kith_targets_are_named(r, is_known(r->s->host.offers, kith_services_read_id(r, id)))) {
		change_by_name(r);
		return;
	}
	if (!kith_value_is(kith_value_get(r->args, "id"), KITH_TREE_TEXT)) {
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "a change needs the 'id' or the 'name' of a service", "");
		return;
	}
	done = kith_wait_data(r, sizeof(*done));
	if (done == NULL)
		return;
	memcpy(done->id, id, sizeof(id));
	done->may_be_name = kith_arg_text(r, "name").p != NULL;
	if (is_known(r->s->host.offers, id))
		change(r, id);
	else if (!kith_arg_flag(r, "reset") ||
		 !kith_change_repeat_removal(r, KITH_RPC_KEEP_SERVICES))
		refuse_unknown(r, id);
}
