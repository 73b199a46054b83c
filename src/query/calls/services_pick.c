/* SPDX-License-Identifier: ISC */
/* The row kith.pick: which instances of a service a key belongs to (base/rendezvous.h). */
#include "query/calls/services.h"
#include "base/rendezvous.h"
#include "query/services/external.h"
#include "query/services/grade.h"

#include <string.h>

static void answer(struct kith_request *r, const struct kith_selection *selection,
		   const struct kith_rendezvous *best, uint32_t count)
{
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "picked");
	for (uint32_t i = 0; i < count; i++) {
		const struct kith_offer o =
			kith_selected(selection, kith_range_offer(&selection->range, best[i].place));

		kith_write_service(r, &o);
	}
	kith_write_end(&r->w);
	kith_reply_end(r);
}

/* The directory disregards letter case, and names do not. */
static bool has_name(const void *name, const struct kith_offer *o)
{
	return memcmp(o->service.name.p, ((const struct kith_bytes *)name)->p, o->service.name.len) == 0;
}

static void pick(struct kith_request *r, struct kith_bytes key, struct kith_bytes name, uint32_t most)
{
	const struct kith_offer_range range = kith_directory_offers(r->s->host.directory, name);
	struct kith_selection selection = {range, has_name, &name, .is_steady = true};
	struct kith_rendezvous best[KITH_PICKED_MAX];
	uint32_t count = 0;

	kith_select(r->s->host.directory, &selection);
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);
		const struct kith_service *s = &o->service;
		const struct kith_mid owner = kith_instance_owner(s);

		if (kith_selects(&selection, o))
			kith_rendezvous_add(best, &count, most,
					    kith_rendezvous_cost(key, &owner, s->id, s->weight), i);
	}
	answer(r, &selection, best, count);
}

void kith_services_pick(struct kith_request *r)
{
	struct kith_bytes key = {0}, name = {0};
	uint64_t most = 1;

	(void)kith_value_text(kith_value_get(r->args, "key"), &key);
	(void)kith_value_text(kith_value_get(r->args, "name"), &name);
	(void)kith_value_u64(kith_value_get(r->args, "count"), &most);
	if (most < 1 || most > KITH_PICKED_MAX)
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.pick: 'count' must be 1 to 16", "");
	else if (!kith_services_are_known(r))
		kith_reply_no_memory(r);
	else
		pick(r, key, name, (uint32_t)most);
}
