/* SPDX-License-Identifier: ISC */
#include "core/services/changes.h"

#include "base/bytes.h"
#include "base/listening.h"
#include "core/members/flap.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"

#include <string.h>

static bool is_same_but_meta(const struct kith_service_body *a, const struct kith_service_body *b)
{
	return a->flags == b->flags && a->health == b->health && a->port == b->port &&
	       a->weight == b->weight && kith_bytes_equal(a->name, b->name) &&
	       kith_bytes_equal(a->id, b->id) && kith_bytes_equal(a->note, b->note) &&
	       kith_bytes_equal(a->addrs, b->addrs) && kith_bytes_equal(a->ports, b->ports) &&
	       kith_bytes_equal(a->tags, b->tags);
}

/* Skips the pair with the protocol of a socket. The value none counts, because it decides answers. */
static bool next_pair(struct kith_bytes meta, size_t *at, struct kith_bytes *key,
		      struct kith_bytes *value)
{
	while (kith_tags_next(meta, at, key, value) == 1)
		if (!kith_bytes_are(*key, KITH_SOCKET_KEY) || kith_bytes_are(*value, "none"))
			return true;
	return false;
}

static bool is_same_but_socket(struct kith_bytes a, struct kith_bytes b)
{
	struct kith_bytes a_key, a_value, b_key, b_value;
	size_t a_at = 0, b_at = 0;

	while (next_pair(a, &a_at, &a_key, &a_value))
		if (!next_pair(b, &b_at, &b_key, &b_value) || !kith_bytes_equal(a_key, b_key) ||
		    !kith_bytes_equal(a_value, b_value))
			return false;
	return !next_pair(b, &b_at, &b_key, &b_value);
}

enum cause { OF_SERVICE, OF_SOCKET, OF_LEAVE };

static void emit(struct kith_node *n, const struct kith_peer *owner,
		 const struct kith_service_record *s, enum kith_service_change change,
		 enum cause cause)
{
	const bool has_left = cause == OF_LEAVE;
	const struct kith_service_body body = kith_service_body_of(s);
	struct kith_event e = {.kind = KITH_EVENT_SERVICE,
			       .mid = s->mid,
			       .from = owner->status,
			       .to = has_left ? KITH_STATUS_LEFT : owner->status,
			       .change = change,
			       .health = body.health,
			       .maintenance = (s->flags & KITH_SERVICE_MAINTENANCE) != 0,
			       .only_socket_changed = cause == OF_SOCKET};

	/* A node that leaves still has its registrations at the next start. */
	if (has_left && owner->is_self)
		return;
	memcpy(e.service, body.name.p, body.name.len);
	memcpy(e.service_id, body.id.p, body.id.len);
	kith_out_event(n, &e);
}

static bool is_absent(const struct kith_peer *owner)
{
	return owner->status == KITH_STATUS_FAILED || kith_flap_is_quarantined(owner);
}

static void report(struct kith_node *n, const struct kith_peer *owner, struct kith_service_entry *o,
		   enum kith_service_change change, enum cause cause)
{
	/* A program reads the restored services itself. */
	const bool is_restored = change == KITH_SERVICE_ADDED && !kith_own_is_started(n);

	n->catalogue->changes++;
	if (is_absent(owner)) {
		o->awaits_added |= change == KITH_SERVICE_ADDED;
		o->awaits_event = true;
	} else if (owner->status != KITH_STATUS_LEFT && !is_restored) {
		emit(n, owner, kith_offer_listed(o), change, cause);
	}
}

static void report_update(struct kith_node *n, const struct kith_peer *owner,
			  struct kith_service_entry *o, const struct kith_service_record *was)
{
	const struct kith_service_body old = kith_service_body_of(was),
				       now = kith_service_body_of(kith_offer_listed(o));

	if (!is_same_but_meta(&old, &now))
		report(n, owner, o, KITH_SERVICE_CHANGED, OF_SERVICE);
	else if (!kith_bytes_equal(old.meta, now.meta))
		report(n, owner, o, KITH_SERVICE_CHANGED,
		       is_same_but_socket(old.meta, now.meta) ? OF_SOCKET : OF_SERVICE);
	else if (old.since != now.since)
		n->catalogue->changes++; /* no event, but cached views show it */
}

void kith_catalogue_report(struct kith_node *n, const struct kith_peer *owner,
			   struct kith_service_entry *o, const struct kith_service_record *was,
			   const struct kith_service_record *is)
{
	n->catalogue->listed += (is != NULL ? 1 : 0) - (was != NULL ? 1 : 0);
	if (is != NULL && was == NULL) {
		report(n, owner, o, KITH_SERVICE_ADDED, OF_SERVICE);
	} else if (is != NULL) {
		report_update(n, owner, o, was);
	} else if (was != NULL) {
		n->catalogue->changes++;
		emit(n, owner, was, KITH_SERVICE_REMOVED,
		     owner->record->body.state == KITH_MEMBER_LEFT ? OF_LEAVE : OF_SERVICE);
	}
}

void kith_catalogue_withhold_roles(struct kith_node *n, const struct kith_peer *owner,
				   struct kith_service_entry *o, bool withholds)
{
	const struct kith_service_record *s = kith_offer_listed(o);

	if (o->withholds_roles == withholds)
		return;
	o->withholds_roles = withholds;
	if (s == NULL || !s->has_role)
		return;
	kith_deltas_add(&n->peers->deltas, &n->alloc, n->peers->count + n->catalogue->count,
			&s->mid, s->key);
	report(n, owner, o, KITH_SERVICE_CHANGED, OF_SERVICE);
}

void kith_catalogue_report_waiting(struct kith_node *n, const struct kith_peer *owner)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, owner);

	for (uint32_t i = 0; os != NULL && i < os->count && !is_absent(owner); i++) {
		struct kith_service_entry *o = &os->table[i];

		if (o->awaits_event && kith_offer_listed(o) != NULL)
			report(n, owner, o,
			       o->awaits_added ? KITH_SERVICE_ADDED : KITH_SERVICE_CHANGED,
			       OF_SERVICE);
		o->awaits_event = o->awaits_added = false;
	}
}

void kith_catalogue_report_forgotten(struct kith_node *n, const struct kith_peer *owner)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, owner);

	for (uint32_t i = 0; os != NULL && i < os->count; i++)
		if (kith_offer_listed(&os->table[i]) != NULL)
			emit(n, owner, kith_offer_listed(&os->table[i]), KITH_SERVICE_REMOVED,
			     OF_LEAVE);
}
