/* SPDX-License-Identifier: ISC */
#include "sim/world/insider_act.h"

#include "base/cur.h"
#include "core/node/node.h"
#include "sim/world/authorities.h"
#include "sim/world/process.h"

#include <stdio.h>
#include <string.h>

enum { FLOOD_RECORDS = 32, FLOOD_PEERS = 3 };
enum { TOP = UINT32_MAX };

/* --- telling ----------------------------------------------------------------------------------- */

/* Straight, whatever rates its node keeps to. */
static void tell(struct cluster_node *n, struct kith_peer *to, const struct kith_msg *m)
{
	struct kith_packet pk = {.to = to, .room = KITH_DATA_PLAIN_MAX};
	const struct kith_member_body *body = &to->record->body;
	uint8_t sealed[KITH_DATAGRAM_MAX];
	size_t len;

	if (to->is_self || body->addr_count == 0 || !kith_packet_add(&pk, m))
		return;
	len = kith_packet_seal(n->node, &pk, sealed);
	if (len > 0)
		net_udp(&n->cluster->net, n->index, &body->addrs[to->addr_index % body->addr_count], sealed,
			len);
}

static void tell_all(struct cluster_node *n, const struct kith_msg *m)
{
	struct kith_peer *p;
	uint32_t slot;

	for (slot = 0; slot < kith_slab_end(&n->node->peers->table); slot++) {
		p = kith_peer_at(n->node, slot);
		if (p != NULL)
			tell(n, p, m);
	}
}

static struct kith_msg record_of(struct kith_bytes record)
{
	return (struct kith_msg){.kind = KITH_MSG_RECORD, .blob = record};
}

/* A record of any owner, signed by `by`, in `out` (KITH_RECORD_MAX). */
static struct kith_bytes sign(const struct cluster_node *n, const struct kith_identity *by,
			      struct kith_record_head h, struct kith_bytes body, uint8_t *out)
{
	struct kith_bytes what;

	if (kith_record_write(&h, body, out) != 0)
		return (struct kith_bytes){out, 0};
	what = kith_record_signed(out, &h);
	kith_sign(by, KITH_LABEL_RECORD, &n->node->cid, what.p, what.len, out + h.len - KITH_RECORD_SIG);
	return (struct kith_bytes){out, h.len};
}

/* --- whom -------------------------------------------------------------------------------------- */

/* The next honest member from there on, as it knows it; NULL: it knows none. */
static struct kith_peer *honest_from(struct cluster_node *n, uint64_t start)
{
	const struct cluster *c = n->cluster;
	struct kith_peer *p;
	uint32_t i;

	for (i = 0; i < c->count; i++) {
		const struct cluster_node *who = &c->nodes[(start + i) % c->count];

		p = who->insider_ways == 0 ? kith_peer_find(n->node, &who->mid) : NULL;
		if (p != NULL && p->status != KITH_STATUS_LEFT)
			return p;
	}
	return NULL;
}

static struct kith_peer *any_honest(struct cluster_node *n)
{
	return honest_from(n, world_below(&n->cluster->world, n->cluster->count));
}

/* --- suspicions -------------------------------------------------------------------------------- */

static void accuse(struct cluster_node *n, const struct kith_mid *by, const struct kith_peer *victim,
		   uint8_t kind)
{
	struct kith_own *own = n->node->own;
	const struct kith_suspicion s = {
		.target = victim->record->mid, .epoch = victim->record->epoch, .seq = victim->record->seq,
		.kind = kind,
		.path = kind == KITH_SUSPICION_REFUSAL ? KITH_PATH_DIRECT | KITH_PATH_TCP_REFUSED
						       : KITH_PATH_DIRECT | KITH_PATH_NACK_MASK};
	const struct kith_record_head h = {
		.kind = KITH_RECORD_SUSPICION, .owner = *by, .epoch = own->epoch, .seq = ++own->numbered,
		.expires = kith_now_unix_s(n->node) + KITH_SUSPICION_LIFE_S};
	uint8_t body[KITH_SUSPICION_BODY], out[KITH_RECORD_MAX];
	struct kith_msg m;

	kith_suspicion_write(&s, body);
	m = record_of(sign(n, &own->secrets->identity, h, (struct kith_bytes){body, sizeof(body)}, out));
	tell_all(n, &m);
}

/* The victim of all as soon as it has a new incarnation; else the next one. */
static void suspect(struct cluster_node *n, uint8_t kind)
{
	struct insider *self = n->insider;
	const struct kith_peer *p =
		honest_from(n, (uint64_t)(n->cluster->world.now / INSIDER_VICTIM) * 7919);

	if (p != NULL && memcmp(&self->said_of, &p->record->mid, sizeof(self->said_of)) == 0 &&
	    self->said_epoch == p->record->epoch && self->said_seq == p->record->seq) {
		p = honest_from(n, ++self->turn);
	} else if (p != NULL) {
		self->said_of = p->record->mid;
		self->said_epoch = p->record->epoch;
		self->said_seq = p->record->seq;
	}
	if (p != NULL)
		accuse(n, &n->mid, p, kind);
}

static void act_suspect(struct cluster_node *n)
{
	suspect(n, KITH_SUSPICION_SILENCE);
}

static void act_refuse(struct cluster_node *n)
{
	suspect(n, KITH_SUSPICION_REFUSAL);
}

static void act_invent(struct cluster_node *n)
{
	const struct kith_peer *by = any_honest(n), *victim = any_honest(n);

	if (by != NULL && victim != by)
		accuse(n, &by->record->mid, victim, KITH_SUSPICION_REFUSAL);
}

/* --- old words --------------------------------------------------------------------------------- */

static void remember(struct insider_old *o, struct kith_bytes certificate, struct kith_bytes record)
{
	if (certificate.len > 0)
		memcpy(o->certificate, certificate.p, certificate.len);
	memcpy(o->record, record.p, record.len);
	o->certificate_len = certificate.len;
	o->record_len = record.len;
}

static void act_replay(struct cluster_node *n)
{
	struct insider *self = n->insider;
	struct world *w = &n->cluster->world;
	const struct kith_peer *p = any_honest(n);
	const struct kith_case *c = p != NULL ? kith_peer_case(p) : NULL;
	const struct kith_service_entries *services = p != NULL ? kith_catalogue_of(n->node, p) : NULL;
	struct kith_msg m = {.kind = KITH_MSG_INTRO};
	uint32_t at = self->old_count;

	if (at < INSIDER_OLD)
		self->old_count++;
	else
		at = (uint32_t)world_below(w, INSIDER_OLD);
	if (c != NULL && c->held_count > 0)
		remember(&self->old[at], (struct kith_bytes){NULL, 0}, c->held[0].record->raw);
	else if (services != NULL && services->count > 0 && at % 2 == 0)
		remember(&self->old[at], (struct kith_bytes){NULL, 0},
			 services->table[at / 2 % services->count].record->fact.raw);
	else if (p != NULL)
		remember(&self->old[at], p->certificate->fact.raw, p->record->fact.raw);
	at = (uint32_t)world_below(w, self->old_count);
	m.blob = (struct kith_bytes){self->old[at].record, self->old[at].record_len};
	m.certificate = (struct kith_bytes){self->old[at].certificate, self->old[at].certificate_len};
	if (m.certificate.len == 0)
		m.kind = KITH_MSG_RECORD;
	if (m.blob.len > 0)
		tell_all(n, &m);
}

/* --- its own record ---------------------------------------------------------------------------- */

static struct kith_bytes own_record(struct cluster_node *n, uint32_t epoch, uint32_t seq, uint8_t tag,
				    uint8_t *out)
{
	const uint8_t tags[] = {0x81, 0xa1, 'a', 0xa1, tag};
	struct kith_member_body b = n->node->own->body;
	const struct kith_record_head h = {
		.kind = KITH_RECORD_MEMBER, .owner = n->mid, .epoch = epoch, .seq = seq,
		.expires = kith_now_unix_s(n->node) + KITH_RECORD_LIFE_S};
	uint8_t body[KITH_RECORD_MAX];
	size_t len = sizeof(body) - KITH_RECORD_HEAD - KITH_RECORD_SIG;

	b.tags = (struct kith_bytes){tags, sizeof(tags)};
	if (kith_member_body_write(&b, body, &len) != 0)
		len = 0;
	return sign(n, &n->node->own->secrets->identity, h, (struct kith_bytes){body, len}, out);
}

static void act_equivocate(struct cluster_node *n)
{
	const struct kith_own *own = n->node->own;
	uint8_t out[2][KITH_RECORD_MAX];
	struct kith_msg m[2];
	struct kith_peer *p;
	uint32_t slot;

	for (slot = 0; slot < 2; slot++)
		m[slot] = record_of(
			own_record(n, own->epoch, own->seq + 1, (uint8_t)('a' + slot), out[slot]));
	for (slot = 0; slot < kith_slab_end(&n->node->peers->table); slot++) {
		p = kith_peer_at(n->node, slot);
		if (p != NULL)
			tell(n, p, &m[slot % 2]);
	}
}

static void act_highest(struct cluster_node *n)
{
	const struct kith_peer *victim = any_honest(n);
	uint8_t out[KITH_RECORD_MAX], names[24];
	struct kith_msg m = record_of(own_record(n, TOP, TOP, 'z', out));
	const struct kith_msg claim = {.kind = KITH_MSG_NAMES, .blob = {names, sizeof(names)}};

	tell_all(n, &m);
	if (victim == NULL)
		return;
	memcpy(names, victim->record->mid.b, 16);
	memset(names + 16, 0xff, 8);
	tell_all(n, &claim);
}

/* --- too much, and as another ------------------------------------------------------------------- */

static struct kith_bytes service(struct cluster_node *n, const struct kith_peer *owner, uint32_t seq,
				 uint8_t *out)
{
	char id[24];
	const int id_len = snprintf(id, sizeof(id), "db-%u", seq);
	const struct kith_bytes name = {(const uint8_t *)id, (size_t)id_len};
	struct kith_service_body b = {.port = 5432, .weight = 1, .name = name, .id = name};
	const struct kith_record_head h = {.kind = KITH_RECORD_SERVICE, .owner = owner->record->mid,
					   .epoch = owner->record->epoch, .seq = seq};
	uint8_t body[KITH_RECORD_MAX];
	size_t len = sizeof(body) - KITH_RECORD_HEAD - KITH_RECORD_SIG;

	kith_service_key(b.key, name);
	if (kith_service_body_write(&b, body, &len) != 0)
		len = 0;
	return sign(n, &n->node->own->secrets->identity, h, (struct kith_bytes){body, len}, out);
}

static void act_flood(struct cluster_node *n)
{
	static const uint8_t root[8];
	const struct kith_msg ping = {.kind = KITH_MSG_PING, .n = 1, .root = root};
	struct kith_node *node = n->node;
	uint8_t out[KITH_RECORD_MAX];
	struct kith_peer *to;
	struct kith_msg m;
	uint32_t i, k;

	for (i = 0; i < FLOOD_RECORDS; i++) {
		m = record_of(service(n, node->own->peer, ++n->insider->turn, out));
		for (k = 0; k < FLOOD_PEERS; k++) {
			to = any_honest(n);
			if (to == NULL)
				return;
			tell(n, to, &m);
			tell(n, to, &ping);
		}
	}
	to = any_honest(n);
	accuse(n, &n->mid, to, KITH_SUSPICION_SILENCE);
	node->partners->gap = KITH_MS;
	kith_partner_behind(node, to);
	process_tick(n);
}

/* A newcomer of its own making, with the name of a member and a certificate that it signed itself; and a
 * service in the name of that member. */
static void act_squat(struct cluster_node *n)
{
	const struct kith_peer *victim = any_honest(n);
	const uint8_t *by = n->insider->authority != NULL ? n->insider->authority : n->identity_seed;
	struct kith_bytes known;
	struct kith_certificate c = n->node->own->certificate->c;
	uint8_t seed[KITH_KEY_LEN], certificate[KITH_CERTIFICATE_MAX], out[KITH_RECORD_MAX];
	struct kith_msg m = {.kind = KITH_MSG_INTRO};
	struct kith_record_head h;
	struct kith_identity id;
	struct kith_member_body body;
	uint8_t body_bytes[KITH_RECORD_MAX];
	size_t len = sizeof(certificate);

	if (victim == NULL)
		return;
	known = victim->record->fact.raw;
	body = victim->record->body;
	world_fill(&n->cluster->world, seed, sizeof(seed));
	if (kith_identity_init(&id, seed) != 0 || kith_record_read(known.p, known.len, &h) != 0)
		return;
	memcpy(c.identity, id.pk, sizeof(c.identity));
	snprintf(c.name, sizeof(c.name), "%s", victim->certificate->c.name);
	if (kith_certificate_sign(&c, by, n->cluster->cluster_name, certificate, &len) != 0)
		return;
	h.owner = id.mid;
	m.certificate = (struct kith_bytes){certificate, len};
	body.claim.has_issuer = false; /* as in a snapshot of 1.0.0 */
	len = sizeof(body_bytes);
	if (kith_member_body_write(&body, body_bytes, &len) != 0)
		return;
	m.blob = sign(n, &id, h, (struct kith_bytes){body_bytes, len}, out);
	tell_all(n, &m);
	m = record_of(service(n, victim, TOP, out));
	tell_all(n, &m);
}

/* --- unsigned reports, and the key of its issuer -------------------------------------------------- */

/* Its syncs report the victim as gone, because its own node considers it so. */
static void act_slander(struct cluster_node *n)
{
	struct kith_peer *victim = any_honest(n);
	uint8_t key[4];

	if (victim == NULL)
		return;
	kith_put_u32(key, kith_ring_key(&victim->record->mid));
	tell_all(n, &(struct kith_msg){.kind = KITH_MSG_DIFFER, .f = KITH_DIFFER_FAILED,
				       .blob = {key, sizeof(key)}});
	tell_all(n, &(struct kith_msg){.kind = KITH_MSG_STALLED, .mid = victim->record->mid.b,
				       .e = victim->record->epoch});
	victim->is_reached = false;
	if (kith_peer_is_present(victim))
		(void)kith_peer_unconfirm(n->node, victim, n->node->now);
}

/* Makes the victim's issuer look like a renewer, a full ticket or a delegate of the insider's. */
static void annex(struct cluster_node *n, const struct cluster_authority *by, uint32_t issuer)
{
	static const uint8_t flags[] = {0, KITH_VOUCH_TICKET, KITH_VOUCH_VOUCHES};
	struct cluster *c = n->cluster;
	uint8_t bytes[KITH_VOUCHING_MAX];
	size_t len = sizeof(bytes);
	struct kith_vouching v;

	if (kith_vouching_read(by->vouching, by->vouching_len, &v, NULL) != 0)
		return;
	memcpy(v.key, c->authorities[issuer].key, sizeof(v.key));
	v.flags = flags[world_below(&c->world, sizeof(flags))];
	v.live_max = 1;
	if (kith_vouching_sign(&v, process_wall_clock(n), by->seed, c->cluster_name, bytes, &len) == 0)
		(void)kith_node_vouch(n->node, n->node->now, (struct kith_bytes){bytes, len});
	process_tick(n);
}

/* Gives a member outside its issuer's reach the insider's name, no rights and a minute to live. */
static void act_usurp(struct cluster_node *n)
{
	struct cluster *c = n->cluster;
	const struct cluster_authority *by = &c->authorities[n->issuer];
	const struct kith_peer *victim = any_honest(n);
	struct kith_certificate cert = n->node->own->certificate->c;
	struct kith_msg m = {.kind = KITH_MSG_INTRO};
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	size_t len = sizeof(bytes);
	uint32_t who;

	if (victim == NULL)
		return;
	who = cluster_index(c, &victim->record->mid);
	if (n->issuer != CLUSTER_ROOT && cluster_may_replace(c, n->issuer, who))
		return;
	memcpy(cert.identity, victim->certificate->c.identity, sizeof(cert.identity));
	cert.serial = victim->certificate->c.serial + 1 + ++n->insider->turn;
	cert.not_after = kith_now_unix_s(n->node) + 60;
	cert.rights = 0;
	if (kith_certificate_sign(&cert, n->issuer != CLUSTER_ROOT ? by->seed : n->identity_seed,
				  c->cluster_name, bytes, &len) != 0)
		return;
	c->nodes[who].is_usurped = true;
	m.certificate = (struct kith_bytes){bytes, len};
	m.blob = victim->record->fact.raw;
	tell_all(n, &m);
	tell_all(n, &(struct kith_msg){.kind = KITH_MSG_SENDER, .blob = m.certificate});
	annex(n, by, c->nodes[who].issuer);
}

/* What it only says with the words of its node needs no act. */
static void (*const acts[INSIDER_WAY_COUNT])(struct cluster_node *n) = {
	[INSIDER_SUSPECT] = act_suspect, [INSIDER_REFUSE] = act_refuse, [INSIDER_INVENT] = act_invent,
	[INSIDER_REPLAY] = act_replay, [INSIDER_EQUIVOCATE] = act_equivocate,
	[INSIDER_HIGHEST] = act_highest, [INSIDER_FLOOD] = act_flood, [INSIDER_SQUAT] = act_squat,
	[INSIDER_SLANDER] = act_slander, [INSIDER_USURP] = act_usurp,
};

void insider_act(struct cluster_node *n)
{
	uint32_t w;

	kith_node_tick(n->node, cluster_clock(n->cluster, n->index)); /* what it says next is of now */
	for (w = 0; w < INSIDER_WAY_COUNT; w++)
		if ((n->insider_ways >> w & 1) != 0 && acts[w] != NULL)
			acts[w](n);
}
