/* SPDX-License-Identifier: ISC */
#include "core/ingest/roles.h"

#include "core/local/partner.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/members/rtt.h"
#include "core/mesh/mesh.h"
#include "core/runtime/state.h"
#include "core/services/changes.h"
#include "core/transport/packet.h"
#include "core/trust/self.h"
#include "wire/record_id.h"
#include "wire/roles.h"

enum {
	WITHHELD_PERIODS = 10,
	AGREEMENT_PERIODS =
		2 /* a sync or a ping of a failed member starts the round that revives it */
};

static bool has_role(const struct kith_service_entry *o)
{
	return kith_offer_listed(o) != NULL && kith_offer_listed(o)->has_role;
}

void kith_roles_on_return(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, p);

	for (uint32_t i = 0; os != NULL && i < os->count; i++) {
		struct kith_service_entry *o = &os->table[i];

		if (!has_role(o) || kith_ledger(n, p) == NULL ||
		    (n->now < p->ledger->roles.agreed_until && !o->is_former))
			continue;
		kith_catalogue_withhold_roles(n, p, o, true);
		p->ledger->roles.returned_at = n->now;
		kith_timer_set(n, &p->ledger->roles.timer, n->now);
	}
}

void kith_roles_on_restart(struct kith_node *n, struct kith_peer *p)
{
	if (p->is_self || p->ledger == NULL || kith_catalogue_of(n, p) == NULL)
		return;
	p->ledger->roles.returned_at = n->now;
	kith_timer_set(n, &p->ledger->roles.timer, n->now);
}

/* Neither a digest nor a sync covers the services of an earlier epoch. */
void kith_roles_on_agreement(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_service_entries *os;

	if (p->ledger == NULL)
		return;
	p->ledger->roles.agreed_until = n->now + AGREEMENT_PERIODS * n->timing.period;
	if (!kith_timer_is_set(&p->ledger->roles.timer))
		return;
	os = kith_catalogue_of(n, p);
	for (uint32_t i = 0; i < os->count; i++)
		if (!os->table[i].is_former)
			kith_catalogue_withhold_roles(n, p, &os->table[i], false);
}

/* A service in fragments is listed in its previous version until they have all come. */
void kith_roles_on_record(struct kith_node *n, struct kith_peer *p, const uint8_t *key,
			  const struct kith_record_head *head)
{
	const struct kith_service_entry *o = kith_catalogue_find(n, p, key);
	const struct kith_service_record *s = o != NULL ? kith_offer_listed(o) : NULL;

	if (s != NULL && s->epoch == head->epoch && s->seq == head->seq) {
		const struct kith_service_entries *os = kith_catalogue_of(n, p);

		kith_catalogue_withhold_roles(n, p, &os->table[o - os->table], false);
	}
}

static void fetch_withheld(struct kith_node *n, struct kith_peer *p,
			   const struct kith_service_entries *os)
{
	struct kith_id_list ids = {};
	struct kith_record_id id;
	struct kith_packet pk;

	if (!kith_mesh_is_neighbour(n, p) || !kith_packet_begin_for(n, &pk, p, KITH_TRAFFIC_REPAIR))
		return;
	for (uint32_t i = 0; i < os->count; i++)
		if (os->table[i].withholds_roles &&
		    kith_record_id_of(os->table[i].record->fact.raw, &id))
			(void)kith_id_list_add(&ids, &pk, &id);
	kith_packet_add_ids(&pk, KITH_MSG_FETCH, &ids);
	kith_packet_send(n, &pk);
}

static void end_roles_after_grace(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, p);
	kith_us next = KITH_NEVER;

	for (uint32_t i = 0; i < os->count; i++) {
		if (!has_role(&os->table[i]))
			continue;

		const struct kith_service_body body =
			kith_service_body_of(kith_offer_listed(&os->table[i]));
		const kith_us end = kith_us_add(p->since, kith_roles_grace_us(&body));

		if (end <= n->now)
			kith_catalogue_withhold_roles(n, p, &os->table[i], true);
		else
			next = kith_us_min(next, end);
	}
	if (next != KITH_NEVER)
		kith_timer_set(n, &p->ledger->roles.timer, next);
}

static void await_services(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, p);
	const kith_us waited_us = n->now - p->ledger->roles.returned_at;
	const kith_us left_us = WITHHELD_PERIODS * n->timing.period - waited_us;
	bool is_waiting = false, has_current = false;

	for (uint32_t i = 0; i < os->count; i++) {
		struct kith_service_entry *o = &os->table[i];

		if ((left_us <= 0 && !o->is_former) || !has_role(o))
			kith_catalogue_withhold_roles(n, p, o, false);
		is_waiting |= o->withholds_roles;
		has_current |= o->withholds_roles && !o->is_former;
	}
	if (!is_waiting)
		return;
	if (left_us <= 0) { /* until the former records are replaced or expire */
		kith_timer_set(n, &p->ledger->roles.timer, n->now + n->timing.period);
		return;
	}
	if (!n->own->is_over)
		fetch_withheld(n, p, os);
	if (has_current && waited_us >= kith_rtt_timeout(n, p)) /* perhaps only TCP passes */
		(void)kith_partner_try(n, p);
	kith_timer_set(
		n, &p->ledger->roles.timer,
		n->now + kith_us_min(left_us, kith_us_max(kith_rtt_timeout(n, p), waited_us / 2)));
}

void kith_roles_on_timer(struct kith_node *n, void *owner)
{
	struct kith_peer *p = owner;

	if (p->record->body.state == KITH_MEMBER_RESTARTING) /* also once it is overdue */
		end_roles_after_grace(n, p);
	else
		await_services(n, p);
}
