/* SPDX-License-Identifier: ISC */
/* The row kith.maintenance: drains the instances of a name, and passes other requests on. */
#include "api/calls/targets.h"
#include "registry/timed_drain.h"

#include <string.h>

int kith_drain_plainly(struct kith_request *r, const char *id, bool is_on, const char *reason)
{
	struct kith_offers *offers = r->s->host.offers;
	int rc = 0;

	if (id == NULL || kith_offers_find(offers, id) != NULL)
		rc = kith_offers_drain(offers, r->t.now, id, is_on, reason);
	if (rc != 0 || r->access != KITH_ACCESS_FULL)
		return rc;
	return id == NULL && !is_on ? kith_timed_drain_cancel_all(offers, r->t.now)
				    : kith_timed_drain_cancel(offers, r->t.now, id);
}

static int drain(struct kith_request *r, const char *id)
{
	const struct kith_targets *t = r->wait.data;
	const uint64_t duration_ms = kith_arg_u64(r, "duration_ms", 0);

	if (duration_ms == 0)
		return kith_drain_plainly(r, id, t->is_on, t->reason);
	return kith_timed_drain_start(r->s->host.offers, r->t.now, id, t->reason,
				      r->t.now + (kith_us)duration_ms * KITH_MS,
				      (uint32_t)((r->t.unix_ms + (int64_t)duration_ms) / 1000));
}

static void answer(struct kith_request *r)
{
	struct kith_targets *t = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_map(&r->w, "maintenance");
	kith_write_key_null(&r->w, "id");
	kith_write_key_text(&r->w, "name", t->name);
	kith_write_key_bool(&r->w, "on", t->is_on);
	kith_write_key_text(&r->w, "reason", t->reason);
	kith_write_end(&r->w);
	kith_targets_write(r, t);
	kith_reply_end(r);
}

static void drain_by_name(struct kith_request *r)
{
	struct kith_targets *t = kith_targets_select(r);
	uint64_t duration_ms;

	if (t == NULL || !kith_drain_read_reason(r, t->reason))
		return;
	t->is_on = kith_arg_flag(r, "on");
	if (!t->is_on)
		t->reason[0] = '\0';
	if (kith_value_u64(kith_value_get(r->args, "duration_ms"), &duration_ms) &&
	    (!kith_drain_may_time(r, duration_ms) || !kith_targets_have_room(r, t)))
		return;
	for (uint32_t i = 0; !t->is_on && i < t->count; i++)
		if (!kith_drain_may_undrain(r, kith_target_at(t, i)->id, NULL))
			return;
	kith_targets_change(r, t, drain, answer);
}

void kith_services_maintenance(struct kith_request *r)
{
	if (r->s->host.offers != NULL && kith_targets_are_named(r, kith_drain_knows_id(r)))
		drain_by_name(r);
	else
		kith_services_drain(r);
}
