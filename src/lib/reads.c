/* SPDX-License-Identifier: ISC */
/* The calls that read a node; none changes anything, so what they lend stays valid. */
#include "core/ingest/renew.h"
#include "core/members/isolation.h"
#include "core/node/node.h"
#include "wire/record.h"
#include <string.h>

static void describe(const struct kith_node *n, const struct kith_peer *p, struct kith_member *m)
{
	const struct kith_member_fact *r = p->record;
	const struct kith_certificate *c = &p->certificate->c;
	const struct kith_talk *talk = kith_talk_of(n, p);
	const struct kith_coordinate *coord = kith_coord_of(n, p);

	memset(m, 0, sizeof(*m));
	m->mid = r->mid;
	m->name = c->name;
	m->zone = c->zone;
	m->status = p->status;
	m->self = p->is_self;
	memcpy(m->addrs, r->body.addrs, sizeof(m->addrs));
	m->addr_count = r->body.addr_count;
	m->proto_min = r->body.proto_min;
	m->proto_max = r->body.proto_max;
	memcpy(m->version, r->body.version, sizeof(m->version));
	m->rights = c->rights;
	m->epoch = r->epoch;
	m->seq = r->seq;
	m->certificate_not_after = c->not_after;
	memcpy(m->issuer, c->issuer, sizeof(m->issuer));
	m->certificate = p->certificate->fact.raw;
	m->tags = r->body.tags;
	m->since = p->since;
	m->heard = p->is_self ? n->now : talk != NULL ? talk->heard : KITH_NEVER;
	m->rtt = p->is_self ? 0 : talk != NULL ? talk->rtt_us : -1;
	kith_evidence_weigh(n, p, &m->evidence, &m->need);
	m->back_s = r->body.state == KITH_MEMBER_RESTARTING ? r->body.back_s : 0;
	m->shutdown = m->back_s > 0 && (r->body.flags & KITH_MEMBER_SHUTDOWN) != 0;
	m->absence_mode = (uint8_t)kith_member_body_absence(&r->body);
	m->drained = (r->body.profile & KITH_MEMBER_DRAINED) != 0;
	m->has_coordinate = coord != NULL;
	if (coord != NULL)
		m->coordinate = *coord;
	m->indirect = p->ledger != NULL && p->ledger->helper != 0;
	m->disputed = kith_is_disputed(n, p);
	m->silent = kith_peer_is_silent(p);
	m->quarantined = kith_flap_is_quarantined(p);
	m->released = kith_flap_released_at(p);
	m->unconfirmed = p->is_unconfirmed;
}

int kith_node_members(const struct kith_node *n, uint32_t *cursor, struct kith_member *m)
{
	if (*cursor >= n->peers->count)
		return 0;
	describe(n, kith_ring_at(n, (*cursor)++), m);
	return 1;
}

int kith_node_member(const struct kith_node *n, const struct kith_mid *mid, struct kith_member *m)
{
	const struct kith_peer *p = kith_peer_find(n, mid);

	if (p == NULL)
		return KITH_ENOTFOUND;
	describe(n, p, m);
	return 0;
}

void kith_node_self(const struct kith_node *n, struct kith_member *m)
{
	if (n->own->peer != NULL) {
		describe(n, n->own->peer, m);
		return;
	}
	/* Before the first record: what the certificate says. */
	memset(m, 0, sizeof(*m));
	m->mid = n->own->secrets->identity.mid;
	m->name = n->own->certificate->c.name;
	m->zone = n->own->certificate->c.zone;
	m->self = true;
	memcpy(m->addrs, n->own->body.addrs, sizeof(m->addrs));
	m->addr_count = n->own->body.addr_count;
	m->tags = n->own->body.tags;
	m->absence_mode = (uint8_t)kith_member_body_absence(&n->own->body);
	m->drained = (n->own->body.profile & KITH_MEMBER_DRAINED) != 0;
	m->proto_min = KITH_PROTOCOL_MIN;
	m->proto_max = KITH_PROTOCOL_MAX;
	m->rights = n->own->certificate->c.rights;
	m->epoch = n->own->epoch;
	m->certificate_not_after = n->own->certificate->c.not_after;
	memcpy(m->issuer, n->own->certificate->c.issuer, sizeof(m->issuer));
	m->certificate = n->own->certificate->fact.raw;
	m->heard = m->since = n->now;
	m->released = KITH_NEVER;
	m->need = 2;
}

bool kith_node_drain(const struct kith_node *n, const struct kith_mid *mid, struct kith_drain *drain)
{
	const struct kith_peer *p = kith_peer_find(n, mid);

	*drain = (struct kith_drain){};
	if (p == NULL || (p->record->body.profile & KITH_MEMBER_DRAINED) == 0)
		return false;
	*drain = (struct kith_drain){p->record->body.drained_until_s, p->record->body.drain_reason};
	return true;
}

enum kith_boot kith_node_boot(const struct kith_node *n, const struct kith_mid *mid)
{
	const struct kith_peer *p = kith_peer_find(n, mid);

	if (p == NULL || p->record->body.proto_max < KITH_MEMBER_BOOT_PROTOCOL)
		return KITH_BOOT_UNKNOWN;
	if ((p->record->body.flags & KITH_MEMBER_NEW_BOOT) != 0)
		return KITH_BOOT_NEW;
	return (p->record->body.flags & KITH_MEMBER_SAME_BOOT) != 0 ? KITH_BOOT_SAME : KITH_BOOT_UNKNOWN;
}

int kith_tag_next(struct kith_bytes tags, size_t *at, struct kith_bytes *key,
		  struct kith_bytes *value)
{
	return kith_tags_next(tags, at, key, value);
}

int kith_node_why(const struct kith_node *n, const struct kith_mid *mid, uint32_t *cursor,
		  struct kith_why *w)
{
	const struct kith_peer *p = kith_peer_find(n, mid);
	const struct kith_why_ring *ring = p != NULL && p->ledger != NULL ? &p->ledger->why : NULL;
	const struct kith_peer *by;
	uint32_t first;

	if (ring == NULL)
		return 0;
	/* The cursor counts entries ever written, so entries that were overwritten are skipped. */
	first = ring->total > KITH_WHY_KEPT ? ring->total - KITH_WHY_KEPT : 0;
	if (*cursor < first)
		*cursor = first;
	if (*cursor >= ring->total)
		return 0;
	*w = ring->entries[(*cursor)++ % KITH_WHY_KEPT];
	by = kith_peer_find(n, &w->by);
	w->by_name = by != NULL ? by->certificate->c.name : "";
	return 1;
}

int kith_node_seeds(const struct kith_node *n, uint32_t *cursor, struct kith_seed *s)
{
	while (*cursor < n->join->seed_count) {
		*s = n->join->dials[(*cursor)++].seed;
		if (s->addr.family != 0)
			return 1;
	}
	return 0;
}

void kith_node_feedback(const struct kith_node *n, struct kith_feedback *f)
{
	kith_feedback_read(n, f);
}

int kith_node_symptoms(const struct kith_node *n, uint32_t *cursor, struct kith_symptom *s)
{
	while (*cursor < KITH_SYMPTOMS_MAX) {
		*s = n->symptoms->table[(*cursor)++];
		if (kith_symptom_is_current(n, s))
			return 1;
	}
	while (*cursor - KITH_SYMPTOMS_MAX < n->clocks->count)
		if (kith_clocks_symptom(n, (*cursor)++ - KITH_SYMPTOMS_MAX, s))
			return 1;
	return 0;
}

void kith_node_stats(const struct kith_node *n, struct kith_stats *s)
{
	*s = n->stats;
	s->revocations = n->words->count - n->words->vouchings;
	s->authorities = n->trust->count;
	s->service_records = n->catalogue->count;
	s->gossip_queue = n->gossip->count;
}

void kith_node_probe_rtt(const struct kith_node *n, struct kith_histogram *h)
{
	*h = n->probe_rtt;
}

/* Returns false for a place of the zone table that is not in use. */
static bool read_tally(const struct kith_node *n, uint32_t at, struct kith_tally *t)
{
	static const char *const accounts[] = {
#define X(name, label, rate, doublings) label,
		KITH_ACCOUNTS(X)
#undef X
		"vital"};
	static const char *const limits[] = {
#define X(name, label) label,
		KITH_LIMITED(X)
#undef X
	};

	if (at < KITH_CAUSE_COUNT) {
		*t = (struct kith_tally){KITH_TALLY_ROUNDS, kith_round_rules[at].label,
					 n->round_queue->started[at]};
	} else if ((at -= KITH_CAUSE_COUNT) <= KITH_ACCOUNT_COUNT) {
		*t = (struct kith_tally){KITH_TALLY_BYTES, accounts[at], n->budgets->sent_bytes[at]};
	} else if ((at -= KITH_ACCOUNT_COUNT + 1) < KITH_ACCOUNT_COUNT) {
		*t = (struct kith_tally){KITH_TALLY_DEFERRED, accounts[at], n->budgets->deferred[at]};
	} else if ((at -= KITH_ACCOUNT_COUNT) < n->zones->count) {
		const struct kith_zone *z = &n->zones->list[at];

		*t = (struct kith_tally){KITH_TALLY_BUDGET, z->name, kith_budget_rate(&z->budget)};
		return z->members > 0;
	} else {
		at -= n->zones->count;
		*t = (struct kith_tally){KITH_TALLY_LIMITED, limits[at], n->limited[at]};
	}
	return true;
}

int kith_node_tallies(const struct kith_node *n, uint32_t *cursor, struct kith_tally *t)
{
	enum { FIXED_PLACES = KITH_CAUSE_COUNT + 2 * KITH_ACCOUNT_COUNT + 1 + KITH_LIMITED_COUNT };

	while (*cursor < FIXED_PLACES + n->zones->count)
		if (read_tally(n, (*cursor)++, t))
			return 1;
	return 0;
}

kith_us kith_node_answered_on_port(const struct kith_node *n)
{
	return n->probes->answered_on_port;
}

void kith_node_view(const struct kith_node *n, struct kith_view *v)
{
	const uint32_t *by = n->peers->by_status;

	memset(v, 0, sizeof(*v));
	v->alive = by[KITH_STATUS_ALIVE];
	v->restarting = by[KITH_STATUS_RESTARTING];
	v->suspect = by[KITH_STATUS_SUSPECT];
	v->failed = by[KITH_STATUS_FAILED];
	v->left = by[KITH_STATUS_LEFT];
	v->quarantined = n->ledgers->quarantined;
	v->isolated = n->peers->isolated;
	v->may_be_cut_off = kith_isolation_may_be_cut_off(n);
	v->started = kith_own_is_started(n);
	v->joined = n->partners->is_joined;
	v->informed = kith_readiness_is_informed(n);
	v->learning = !v->informed && kith_partner_is_learning(n);
	v->answered = n->probes->answered;
	v->synced = n->partners->synced;
	v->health = n->health->score;
	kith_peers_root(n, v->root);
	v->changes = n->peers->changes;
	v->services = n->catalogue->listed;
	v->service_changes = n->catalogue->changes;
	v->max_members = n->max_members;
	v->clock_ahead_s = n->clocks->ahead_s;
	v->clock_others = n->clocks->others;
	v->clock_differs = n->clocks->differs;
}

bool kith_node_renewal_pending(const struct kith_node *n, const struct kith_mid *mid)
{
	const struct kith_peer *p = n != NULL && mid != NULL ? kith_peer_find(n, mid) : NULL;

	return p != NULL && kith_renew_is_pending(p);
}

size_t kith_node_key_ids(const struct kith_node *n, uint8_t ids[KITH_CLUSTER_KEYS_MAX][KITH_KEY_ID_LEN])
{
	for (size_t i = 0; i < n->gate_count; i++)
		memcpy(ids[i], n->gates[i].id, KITH_KEY_ID_LEN);
	return n->gate_count;
}
