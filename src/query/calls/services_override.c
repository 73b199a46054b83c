/* SPDX-License-Identifier: ISC */
/* The row kith.override: changes the operator's override of an id, or lists the overrides. */
#include "directory/directory.h"
#include "query/calls/services.h"
#include "query/codec/when.h"
#include "query/request/change.h"
#include "query/services/overrides.h"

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

static void write_warning(struct kith_request *r, const char *id)
{
	const struct kith_definition *d = kith_offers_find(r->s->host.offers, id);
	const struct kith_override *v = kith_override_of(r->s->host.offers, id);
	const char *tag = d != NULL && v != NULL ? checked_tag(v, d) : NULL;
	char text[KITH_OVERRIDE_WHY_BYTES];
	struct kith_text t;

	if (tag == NULL)
		return;
	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, "the tag ");
	kith_text_str(&t, tag);
	kith_text_str(&t, " follows its check; an override can remove it, but cannot grant it");
	kith_write_key_text(&r->w, "warning", text);
}

static void answer_change(struct kith_request *r)
{
	const char *id = r->wait.data;

	kith_reply_ok(r);
	write_list(r, id);
	write_warning(r, id);
	kith_services_write_backlog(r, id);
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
	kith_reply_refuse(r, KITH_CALL_NOT_FOUND, message,
			  "kith services --all -v lists the ids; for another host, add --via HOST");
}

void kith_services_refuse_override(struct kith_request *r, const char *id, int rc)
{
	const struct kith_offers *offers = r->s->host.offers;

	if (rc == KITH_EFULL && kith_overrides_find(offers, id) == NULL &&
	    kith_overrides_at(offers, KITH_OVERRIDES_MAX - 1) != NULL)
		kith_reply_refuse(
			r, KITH_CALL_REFUSED,
			"this host has reached its limit of 512 overrides and timed drains",
			"kith override lists them; its --reset ends one");
	else
		kith_services_refuse(r, kith_offers_find(offers, id), rc);
}

static void change(struct kith_request *r, const char *id)
{
	struct kith_offers *offers = r->s->host.offers;
	struct kith_override v = {.count = 0};
	char why[KITH_OVERRIDE_WHY_BYTES];
	int rc;

	if (!kith_arg_flag(r, "reset"))
		v = kith_overrides_copy(offers, id).override;
	if (kith_override_read(r->args, &v, why) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
		return;
	}
	rc = kith_overrides_set(offers, r->t.now, id, &v);
	if (rc != 0) {
		kith_services_refuse_override(r, id, rc);
		return;
	}
	kith_change_compare(r);
	kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer_change);
}

void kith_services_override(struct kith_request *r)
{
	char *id;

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
	if (!kith_value_is(kith_value_get(r->args, "id"), KITH_TREE_TEXT)) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "a change needs the 'id' of a service", "");
		return;
	}
	id = kith_wait_data(r, KITH_SERVICE_ID_MAX + 1);
	if (id == NULL)
		return;
	if (is_known(r->s->host.offers, kith_services_read_id(r, id)))
		change(r, id);
	else if (!kith_arg_flag(r, "reset") ||
		 !kith_change_repeat_removal(r, KITH_RPC_KEEP_SERVICES))
		refuse_unknown(r, id);
}
