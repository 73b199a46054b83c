/* SPDX-License-Identifier: ISC */
#include "core/ingest/fetch.h"

#include "core/detector/obituary.h"
#include "core/ingest/entry.h"
#include "core/ingest/store.h"
#include "core/members/evidence.h"
#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/services/manifest.h"
#include "core/transport/gossip.h"
#include "core/transport/packet.h"
#include "core/transport/tree.h"
#include "wire/record_id.h"
#include <string.h>

/* The local state that an id refers to. Any pointer may be NULL. */
struct stored {
	struct kith_peer *owner, *target;
	const struct kith_fact *record; /* in any version */
	uint32_t rumor;
};

static struct kith_peer *peer_by_prefix(const struct kith_node *n, const uint8_t *prefix)
{
	struct kith_mid first = {{0}};
	struct kith_peer *p;
	uint32_t at;

	memcpy(first.b, prefix, KITH_RECORD_ID_PREFIX);
	at = kith_ring_seek(n, &first);
	p = at < n->peers->count ? kith_ring_at(n, at) : NULL;
	return p != NULL && memcmp(p->record->mid.b, prefix, KITH_RECORD_ID_PREFIX) == 0 ? p : NULL;
}

static struct stored look_up(const struct kith_node *n, const struct kith_record_id *id)
{
	struct kith_peer *owner = peer_by_prefix(n, id->owner), *target = NULL;
	const struct kith_service_entry *service = NULL;
	const struct kith_held *held = NULL;

	if (owner == NULL)
		return (struct stored){.owner = NULL};
	if (id->kind == KITH_RECORD_MEMBER)
		return (struct stored){owner, NULL, &owner->record->fact, owner->rumor};
	if (id->kind == KITH_RECORD_SERVICE)
		service = kith_catalogue_find(n, owner, id->subject);
	else
		target = peer_by_prefix(n, id->subject);
	if (service != NULL && !service->is_former)
		return (struct stored){owner, NULL, &service->record->fact, service->rumor};
	if (target != NULL && kith_peer_case(target) != NULL)
		held = kith_evidence_held_by(kith_peer_case(target), &owner->record->mid);
	if (held != NULL)
		return (struct stored){owner, target, held->record, held->rumor};
	return (struct stored){.owner = owner, .target = target};
}

/* Returns a positive number if the id is newer than the stored record, and 0 if it names it. */
static int compare(const struct kith_record_id *id, const struct stored *s)
{
	struct kith_record_id known;

	if (s->record == NULL || !kith_record_id_of(s->record->raw, &known))
		return 1;
	return kith_incarnation_cmp(id->epoch, id->seq, known.epoch, known.seq);
}

/* Returns whether the store could use a record that it lacks. */
static bool is_useful(const struct kith_node *n, const struct kith_record_id *id,
		      const struct stored *s)
{
	if (s->owner == NULL)
		return !kith_load_is_mass_join(n);
	if (id->kind == KITH_RECORD_MEMBER)
		return kith_may_charge(n, s->owner, KITH_CHARGE_RECORD);
	if (id->kind == KITH_RECORD_SERVICE)
		return id->epoch >= s->owner->record->epoch &&
		       kith_may_charge(n, s->owner, KITH_CHARGE_SERVICE);
	return s->target != NULL && kith_store_lacks_suspicion(n, s->owner, s->target, id);
}

static bool is_well_formed(struct kith_node *n, struct kith_peer *from, struct kith_bytes ids)
{
	struct kith_record_id id;
	size_t at = 0;
	int r;

	do
		r = kith_record_id_next(ids, &at, &id);
	while (r == 1);
	if (r != 0) {
		KITH_DROP(n, malformed);
		kith_trace_dropped(n, KITH_DROPPED_MALFORMED, from);
	}
	return r == 0;
}

void kith_fetch_on_have(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	struct kith_id_list wanted = {.len = 0};
	struct kith_record_id id;
	struct kith_packet pk;
	size_t at = 0;

	if (!is_well_formed(n, from, m->blob) || kith_entry_is_from_convict(n, from) ||
	    !kith_packet_begin_for(n, &pk, from, KITH_TRAFFIC_REPAIR))
		return;
	while (kith_record_id_next(m->blob, &at, &id) == 1) {
		const struct stored s = look_up(n, &id);
		const int order = compare(&id, &s);

		if (m->d != 0) { /* the record came just before its id */
			if (order == 0 && m->d <= KITH_TREE_LEAF)
				kith_gossip_route(n, s.rumor, s.record, (uint8_t)m->d);
		} else if (order > 0 && is_useful(n, &id, &s)) {
			if (s.owner == NULL)
				id.epoch = 0; /* asks for the certificate too */
			(void)kith_id_list_add(&wanted, &pk, &id);
		} else if (order <= 0 && id.kind == KITH_RECORD_MEMBER &&
			   from->status != KITH_STATUS_FAILED) {
			kith_obituary_tell(n, from, s.owner);
		}
	}
	if (wanted.len == 0 || !kith_charge(n, from, KITH_CHARGE_WANT))
		return;
	kith_packet_add_ids(&pk, KITH_MSG_FETCH, &wanted);
	kith_packet_send(n, &pk);
}

/* Adds the message, and sends the packet first if it is full. */
static void reply(struct kith_node *n, struct kith_packet *pk, const struct kith_msg *m)
{
	if (kith_packet_add(pk, m))
		return;
	kith_packet_send(n, pk);
	pk->len = 0;
	(void)kith_packet_add(pk, m);
}

void kith_fetch_on_request(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	const struct kith_peer *introduced = NULL;
	struct kith_msg answer = {.kind = KITH_MSG_RECORD};
	struct kith_record_id id;
	struct kith_packet pk;
	size_t at = 0;

	if (!is_well_formed(n, from, m->blob) ||
	    !kith_packet_begin_for(n, &pk, from, KITH_TRAFFIC_REPAIR))
		return;
	while (kith_record_id_next(m->blob, &at, &id) == 1) {
		const struct stored s = look_up(n, &id);

		if (s.record == NULL || !kith_charge(n, from, KITH_CHARGE_RETURNED) ||
		    (id.kind == KITH_RECORD_SERVICE &&
		     !kith_manifest_vet(n, s.owner, kith_catalogue_find(n, s.owner, id.subject))))
			continue;
		if ((id.epoch == 0 || (id.kind == KITH_RECORD_MEMBER && s.owner->is_renewed)) &&
		    s.owner != introduced) {
			answer.kind = KITH_MSG_INTRO;
			answer.certificate = s.owner->certificate->fact.raw;
			answer.blob = s.owner->record->fact.raw;
			reply(n, &pk, &answer);
			introduced = s.owner;
		}
		if (id.kind != KITH_RECORD_MEMBER || s.owner != introduced) {
			answer.kind = KITH_MSG_RECORD;
			answer.blob = s.record->raw;
			reply(n, &pk, &answer);
		}
	}
	if (pk.len > 0)
		kith_packet_send(n, &pk);
}
