/* SPDX-License-Identifier: ISC */
#include "core/transport/carrier.h"

#include "base/check.h"
#include "core/members/evidence.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/transport/crossing.h"
#include "core/transport/packet.h"
#include "core/trust/self.h"
#include "wire/record_id.h"
#include <string.h>

enum { LIFE_PERIODS = 10, BACKUP_BURST = 32, REMINDER_PERIODS = 4, REMINDING_MEMBERS = 64 };

/* A copy waits until the tree has shown whether other members have news too. An announcement waits
 * until the copy can have spread in the far zone. */
static const kith_us gather_us = 3 * KITH_MS, backup_gap_us = 12 * KITH_MS;
static const kith_us lone_us = 30 * KITH_MS; /* the load of one datagram */

static struct kith_parcel_terms copy_terms(const struct kith_node *n,
					   enum kith_parcel_priority priority)
{
	return (struct kith_parcel_terms){.priority = priority,
					  .is_copy = true,
					  .delay_us =
						  priority == KITH_PARCEL_CONTROL ? 0 : gather_us,
					  .life_us = LIFE_PERIODS * n->timing.period};
}

/* A suspicion that arrived after an outage would only cost a refutation. */
static struct kith_parcel_terms record_terms(const struct kith_node *n, uint8_t kind,
					     enum kith_lane lane)
{
	struct kith_parcel_terms terms =
		copy_terms(n, kind != KITH_RECORD_SERVICE ? KITH_PARCEL_CONTROL
			      : lane == KITH_LANE_RECORD  ? KITH_PARCEL_BAD_NEWS
							  : KITH_PARCEL_BULK);

	if (kind == KITH_RECORD_SUSPICION)
		terms.life_us = n->timing.period;
	return terms;
}

/* An authority is no member, and counts as near in every zone. */
static bool is_near(const struct kith_node *n, const struct kith_mid *origin)
{
	const struct kith_peer *p = kith_peer_find(n, origin);

	return p == NULL || kith_zone_is_near(n, p);
}

/* Turns the terms into those of an announcement. Returns false if this node is no backup of the
 * origin. Third groups have backups too, because two zones may have lost only their own link. One
 * will do, unless a lost announcement could keep a suspect from refuting. */
static bool becomes_backup(struct kith_node *n, const struct kith_mid *origin, bool is_lossy,
			   struct kith_parcel_terms *terms)
{
	const uint32_t backups =
		is_near(n, origin) || is_lossy || terms->priority == KITH_PARCEL_CONTROL
			? KITH_ZONE_BACKUPS
			: 1;
	const uint32_t rank = kith_zone_rank(n, origin, backups - kith_zone_is_gateway(n));
	bool is_far[KITH_GROUPS];
	uint32_t others;

	if (rank == backups)
		return false;
	terms->is_copy = false;
	terms->is_spare =
		rank > 0 && !(terms->priority == KITH_PARCEL_CONTROL && kith_zone_is_gateway(n));
	terms->delay_us = (rank + 1) * backup_gap_us;
	if (is_near(n, origin))
		return true;
	others = kith_zone_far_groups(n, is_far) - 1;
	for (int group = 0; group < KITH_GROUPS && others > KITH_ZONE_DETOURS; group++)
		terms->omits[group] = kith_rng_below(&n->rng, others) >= KITH_ZONE_DETOURS;
	terms->omits[n->zones->list[kith_peer_find(n, origin)->zone].group] = true;
	return others > 0;
}

/* Several members suspect one target, and each suspicion crosses. In a mass failure their number
 * could fill a link, so those beyond the evidence for a verdict stay in their zone. Spare backups
 * only see to it that the target can refute. Returns false if nothing is left to send. */
static bool thin_out(const struct kith_node *n, const struct kith_fact *record,
		     const struct kith_record_head *head, struct kith_parcel_terms *terms)
{
	const struct kith_peer *target;
	const struct kith_case *c;
	struct kith_suspicion s;
	int as_strong = 0;

	if (head->kind != KITH_RECORD_SUSPICION ||
	    kith_suspicion_read(kith_record_body(record->raw.p, head), &s) != 0)
		return true;
	target = kith_peer_find(n, &s.target);
	c = target != NULL ? kith_peer_case(target) : NULL;
	for (int i = 0; c != NULL && i < c->held_count; i++)
		as_strong += !c->held[i].is_cleared && c->held[i].kind >= s.kind &&
			     n->now - c->held[i].came < LIFE_PERIODS * n->timing.period;
	for (int group = 0; terms->is_spare && c != NULL && group < KITH_GROUPS; group++)
		terms->omits[group] |= group != n->zones->list[target->zone].group;
	return as_strong < KITH_SUSPICIONS_PER_TARGET;
}

/* The id after a copy starts the tree of the far group. An authority record has no id, so its
 * backups send copies. */
static void add_record(struct kith_node *n, struct kith_parcel_terms *terms,
		       const struct kith_fact *record)
{
	uint8_t encoded[KITH_RECORD_ID_MAX];
	struct kith_msg m[] = {{.kind = KITH_MSG_RECORD, .blob = record->raw},
			       {.kind = KITH_MSG_HAVE, .d = terms->is_copy, .blob = {encoded, 0}}};
	struct kith_record_id id;

	if (!kith_record_id_of(record->raw, &id)) {
		terms->is_copy = true;
		kith_crossing_add(n, terms, m, 1);
		return;
	}
	m[1].blob.len = kith_record_id_write(&id, encoded);
	kith_crossing_add(n, terms, terms->is_copy ? m : &m[1], terms->is_copy ? 2 : 1);
}

void kith_carrier_send(struct kith_node *n, const struct kith_fact *record, enum kith_lane lane)
{
	struct kith_record_head head;
	struct kith_parcel_terms terms;

	if (n->zones->far == 0 || kith_record_read(record->raw.p, record->raw.len, &head) != 0)
		return;
	n->crossing->is_introduced |= head.kind == KITH_RECORD_MEMBER;
	terms = record_terms(n, head.kind, lane);
	if (thin_out(n, record, &head, &terms))
		add_record(n, &terms, record);
}

void kith_carrier_introduce(struct kith_node *n)
{
	const struct kith_service_entries *services = kith_catalogue_of(n, n->own->peer);

	if (n->crossing->is_introduced)
		return;
	kith_carrier_send(n, &n->own->peer->record->fact, KITH_LANE_RECORD);
	for (uint32_t i = 0; services != NULL && i < services->count; i++)
		kith_carrier_send(n, &services->table[i].record->fact, KITH_LANE_SERVICE);
}

/* The repair of a burst belongs to the repairers. In a large zone only a sample of the members
 * remind, so that the cost on the link does not grow with the zone. */
static bool should_remind(const struct kith_node *n)
{
	return n->crossing->drained_at[KITH_PARCEL_BULK] <= n->now + lone_us &&
	       n->own->peer->record->mid.b[3] * n->zones->near / 256 < REMINDING_MEMBERS;
}

static void note_service(struct kith_node *n, const struct kith_fact *record)
{
	struct kith_reminder *last = &n->crossing->last_service;
	struct kith_record_id id;

	last->noted_at = n->now;
	last->len = should_remind(n) && kith_record_id_of(record->raw, &id)
			    ? kith_record_id_write(&id, last->blob)
			    : 0;
}

static void note_event(struct kith_node *n, struct kith_bytes head)
{
	struct kith_reminder *last = &n->crossing->last_event;

	KITH_ASSERT(head.len <= sizeof(last->blob));
	last->noted_at = n->now;
	last->len = should_remind(n) ? head.len : 0;
	memcpy(last->blob, head.p, head.len);
}

void kith_carrier_remind(struct kith_node *n, struct kith_peer *to, enum kith_msg_kind kind)
{
	struct kith_reminder *last =
		kind == KITH_MSG_HAVE ? &n->crossing->last_service : &n->crossing->last_event;
	const kith_us age_us = n->now - last->noted_at;
	struct kith_packet pk;

	if (last->len == 0 || age_us < kith_rtt_timeout(n, to) ||
	    age_us > REMINDER_PERIODS * n->timing.period || kith_crossing_backlog_us(n) > 0 ||
	    !kith_packet_begin_for(n, &pk, to, KITH_TRAFFIC_DATA))
		return;
	if (kith_packet_add(&pk, &(struct kith_msg){.kind = kind, .blob = {last->blob, last->len}}))
		kith_packet_send(n, &pk);
	last->len = 0;
}

void kith_carrier_back_up(struct kith_node *n, const struct kith_fact *record, enum kith_lane lane,
			  bool is_lossy)
{
	struct kith_record_head head;
	struct kith_parcel_terms terms;

	if (n->zones->far == 0 || kith_record_read(record->raw.p, record->raw.len, &head) != 0)
		return;
	if (lane == KITH_LANE_LAZY)
		return;
	terms = record_terms(n, head.kind, lane);
	kith_crossing_note_load(n, terms.priority, record->raw.len);
	if (head.kind == KITH_RECORD_SERVICE && is_near(n, &head.owner))
		note_service(n, record);
	if (!becomes_backup(n, &head.owner, is_lossy, &terms) ||
	    !thin_out(n, record, &head, &terms))
		return;
	/* Hundreds of records trickle through their own zone too slowly to count as a backlog. */
	if (terms.priority == KITH_PARCEL_BULK &&
	    !kith_bucket_take(&n->crossing->backups, n->now, KITH_SERVICE_RATE, BACKUP_BURST))
		return;
	terms.is_copy = is_lossy && kith_crossing_backlog_us(n) == 0;
	add_record(n, &terms, record);
}

void kith_carrier_event(struct kith_node *n, const struct kith_mid *origin,
			const struct kith_msg *envelope, const struct kith_msg *head)
{
	struct kith_parcel_terms terms = copy_terms(n, KITH_PARCEL_BULK);

	if (n->zones->far == 0)
		return;
	if (memcmp(origin, &n->own->peer->record->mid, sizeof(*origin)) == 0) {
		kith_crossing_add(n, &terms, envelope, 1);
		return;
	}
	kith_crossing_note_load(n, KITH_PARCEL_BULK, envelope->blob.len);
	if (is_near(n, origin))
		note_event(n, head->blob);
	if (becomes_backup(n, origin, false, &terms))
		kith_crossing_add(n, &terms, head, 1);
}
