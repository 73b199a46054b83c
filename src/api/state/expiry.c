/* SPDX-License-Identifier: ISC */
#include "api/state/expiry.h"

#include "api/state/members.h"
#include "base/bytes.h"
#include "base/cur.h"
#include "base/glob.h"
#include "base/lifetime.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/signers.h"

#include <string.h>

enum { HOUR_S = 3600, DAY_S = 86400, RENEWERS_MAX = 128, NEAR_DAYS = 14 };

/* --- when to warn ---------------------------------------------------------------------------- */

static bool is_ending(uint64_t signed_ms, uint32_t until, int64_t now_s)
{
	return until - now_s < kith_lifetime_s(signed_ms, until, now_s) / KITH_LIFETIME_LAST_PART;
}

static bool is_authority_ending(const struct kith_authority *a, int64_t now_s)
{
	return a->vouching.len < KITH_DELEGATION_DATE_AT + sizeof(uint32_t) ||
	       is_ending(kith_get_u32(a->vouching.p + KITH_DELEGATION_DATE_AT) * UINT64_C(1000),
			 a->scope.until, now_s);
}

bool kith_expiry_is_within(const struct kith_node *node, const struct kith_member *m, int64_t now_s,
			   int64_t days)
{
	const uint32_t until = m->certificate_not_after;
	struct kith_certificate c;
	struct kith_authority a;

	if (until - now_s >= days * DAY_S)
		return false;
	if (kith_certificate_read(m->certificate.p, m->certificate.len, &c) != 0 ||
	    is_ending(c.serial, until, now_s))
		return true;
	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);)
		if (memcmp(a.id, m->issuer, sizeof(a.id)) == 0 && a.scope.until == until)
			return is_authority_ending(&a, now_s) && !kith_member_is_of_pool(node, m);
	return false;
}

bool kith_member_is_long_lived(const struct kith_member *m, int64_t now_s)
{
	struct kith_certificate c;

	if (kith_certificate_read(m->certificate.p, m->certificate.len, &c) != 0)
		return false;
	return kith_lifetime_is_long(c.serial, c.not_after, now_s);
}

/* --- the next expiries ----------------------------------------------------------------------- */

struct renewers {
	struct kith_authority all[RENEWERS_MAX];
	uint32_t count;
	bool is_in_use; /* the cluster has a renewer, or a retired one */
};

const char *kith_expiry_kind_name(enum kith_expiry_kind kind)
{
	static const char *const names[KITH_EXPIRY_KINDS] = {"certificate", "ticket", "delegation"};

	return names[kind];
}

static void lower(struct kith_expiry *next, uint32_t unix_s, const char *name)
{
	struct kith_text t;

	if (next->unix_s != 0 && next->unix_s <= unix_s)
		return;
	next->unix_s = unix_s;
	kith_text_init(&t, next->name, sizeof(next->name));
	kith_text_str(&t, name);
}

static void note_authority(struct kith_expiries *x, const struct kith_authority *a, int64_t now_s)
{
	const enum kith_expiry_kind kind =
		a->scope.flags == KITH_VOUCH_TICKET ? KITH_EXPIRY_TICKET : KITH_EXPIRY_DELEGATION;
	char id[2 * sizeof(a->id) + 1];

	kith_hex_write(a->id, sizeof(a->id), id);
	lower(&x->next[kind], a->scope.until, id);
	if (a->scope.until - now_s < NEAR_DAYS * DAY_S && is_authority_ending(a, now_s))
		lower(&x->near[kind], a->scope.until, id);
}

static bool is_outlasted(const struct renewers *r, const struct kith_authority *a)
{
	for (uint32_t i = 0; i < r->count; i++)
		if (memcmp(r->all[i].voucher, a->voucher, sizeof(a->voucher)) == 0 &&
		    r->all[i].scope.until > a->scope.until)
			return true;
	return false;
}

/* The last ticket for some names matters even without hosts, because the next host needs it. */
static bool is_last_ticket(const struct kith_node *node, const struct kith_authority *a)
{
	struct kith_authority b;

	if (a->scope.flags != KITH_VOUCH_TICKET)
		return false;
	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &b);)
		if (b.scope.flags == KITH_VOUCH_TICKET && !b.is_retired &&
		    b.scope.until > a->scope.until && strcmp(b.scope.name, a->scope.name) == 0 &&
		    strcmp(b.scope.zone, a->scope.zone) == 0)
			return false;
	return true;
}

static void read_authorities(const struct kith_node *node, int64_t now_s, struct kith_expiries *x,
			     struct renewers *r)
{
	struct kith_authority a;

	r->count = 0;
	r->is_in_use = false;
	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);) {
		r->is_in_use |= a.scope.flags == 0;
		if (a.is_configured || a.is_retired)
			continue;
		if (a.scope.flags == 0 && r->count < RENEWERS_MAX)
			r->all[r->count++] = a;
		if (a.members > 0 || (a.scope.until > now_s && is_last_ticket(node, &a)))
			note_authority(x, &a, now_s);
	}
	for (uint32_t i = 0; i < r->count; i++)
		if (!is_outlasted(r, &r->all[i]))
			note_authority(x, &r->all[i], now_s);
}

static bool may_extend(const struct kith_vouching *scope, const struct kith_certificate *c)
{
	return kith_globs_match(scope->name,
				(struct kith_bytes){(const uint8_t *)c->name, strlen(c->name)}) &&
	       (scope->zone[0] == '\0' || strcmp(scope->zone, c->zone) == 0) &&
	       (c->rights & ~scope->rights) == 0 && kith_globs_cover(scope->services, c->roles) &&
	       scope->until > c->not_after;
}

/* Returns whether a renewer of this authority may extend the certificate. */
static bool renews(const struct renewers *r, const uint8_t parent[16],
		   const struct kith_certificate *c)
{
	for (uint32_t i = 0; i < r->count; i++)
		if (memcmp(r->all[i].voucher, parent, sizeof(r->all[i].voucher)) == 0 &&
		    may_extend(&r->all[i].scope, c))
			return true;
	return false;
}

static bool has_renewer(const struct renewers *r, const struct kith_certificate *c)
{
	for (uint32_t i = 0; i < r->count; i++)
		if (memcmp(r->all[i].id, c->issuer, sizeof(c->issuer)) == 0 &&
		    renews(r, r->all[i].voucher, c))
			return true;
	return renews(r, c->issuer, c);
}

/* A renewer acts when a third of the lifetime is left, so it is late at a quarter. A cluster that
 * never had a renewer is renewed by hand, and nothing is late there. The same holds for a long
 * certificate that no renewer covers. */
static void note_renewal(const struct kith_node *node, const struct renewers *r,
			 const struct kith_member *m, int64_t now_s, struct kith_expiries *x)
{
	const int64_t left_s = m->certificate_not_after - now_s;
	const bool is_of_pool = kith_member_is_of_pool(node, m);
	const bool is_of_ticket = !is_of_pool && kith_signer_is_known_ticket(node, m->issuer);
	struct kith_certificate c;
	bool is_late = false;

	/* A ticket's hosts expire with it, and are reported as that ticket. A pool's hosts
	 * begin with a short certificate, and are reported only when their renewal is late. */
	if (!is_of_ticket && !is_of_pool) {
		lower(&x->next[KITH_EXPIRY_CERTIFICATE], m->certificate_not_after, m->name);
		if (kith_expiry_is_within(node, m, now_s, NEAR_DAYS))
			lower(&x->near[KITH_EXPIRY_CERTIFICATE], m->certificate_not_after, m->name);
	}
	if (!is_of_ticket && kith_certificate_read(m->certificate.p, m->certificate.len, &c) == 0 &&
	    (is_of_pool || !kith_lifetime_is_long(c.serial, c.not_after, now_s) ||
	     has_renewer(r, &c))) {
		const int64_t life_s = kith_lifetime_s(c.serial, c.not_after, now_s);

		is_late = (r->is_in_use || is_of_pool) && left_s < life_s / 4;
		if (!is_of_pool && (r->is_in_use || left_s < life_s / 3) && !has_renewer(r, &c)) {
			x->uncovered++;
			lower(&x->first_uncovered, c.not_after, m->name);
		}
	}
	if (m->status != KITH_STATUS_ALIVE ||
	    (!is_late && !kith_node_renewal_pending(node, &m->mid)))
		return;
	x->overdue++;
	x->is_renewal_late |= is_late;
	lower(&x->first_overdue, m->certificate_not_after, m->name);
}

void kith_expiries_read(const struct kith_app *s, struct kith_expiries *x,
			void (*visit)(void *ctx, const struct kith_member *m), void *ctx)
{
	const struct kith_rpc_time t = s->t;
	const struct kith_node *node = s->host.node;
	struct renewers renewers;
	struct kith_member m;

	memset(x, 0, sizeof(*x));
	read_authorities(node, t.unix_ms / 1000, x, &renewers);
	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);) {
		if (m.status != KITH_STATUS_LEFT)
			note_renewal(node, &renewers, &m, t.unix_ms / 1000, x);
		visit(ctx, &m);
	}
	for (uint32_t i = 0; i < s->expired_count; i++)
		x->dropped += s->expired[i].was_running && s->expired[i].dropped != KITH_NEVER &&
			      t.now - s->expired[i].dropped < HOUR_S * KITH_SECOND;
}

/* --- expired members ------------------------------------------------------------------------- */

bool kith_expiry_is_refused(const struct kith_app *s, uint32_t not_after)
{
	return not_after != 0 && s->t.unix_ms / 1000 >= (int64_t)not_after + KITH_EXPIRY_REFUSED_S;
}

static struct kith_expired_member *entry_of(const struct kith_app *s, const struct kith_mid *mid)
{
	for (uint32_t i = 0; i < s->expired_count; i++)
		if (memcmp(&s->expired[i].mid, mid, sizeof(*mid)) == 0)
			return &s->expired[i];
	return NULL;
}

static void drop(struct kith_app *s, struct kith_expired_member *entry)
{
	if (entry == NULL)
		return;
	s->expired_count--;
	memmove(entry, entry + 1, (size_t)(s->expired + s->expired_count - entry) * sizeof(*entry));
}

static void note_member(struct kith_app *s, const struct kith_member *m)
{
	struct kith_expired_member *entry = entry_of(s, &m->mid);
	const bool is_running = m->status != KITH_STATUS_FAILED && m->status != KITH_STATUS_LEFT;
	void *all = s->expired;

	if (m->self || m->certificate_not_after > s->t.unix_ms / 1000) {
		drop(s, entry);
		if (!m->self && m->certificate_not_after < s->expiry_scan_s)
			s->expiry_scan_s = m->certificate_not_after;
		return;
	}
	if (entry == NULL) {
		if (s->expired_count == KITH_EXPIRED_KEPT)
			drop(s, s->expired);
		if (!kith_mem_grow(&s->host.alloc, &all, &s->expired_room, s->expired_count + 1,
				   sizeof(*entry)))
			return;
		s->expired = all;
		entry = &s->expired[s->expired_count++];
		*entry = (struct kith_expired_member){.mid = m->mid, .was_running = is_running};
		memcpy(entry->name, m->name, strnlen(m->name, KITH_NAME_MAX));
	}
	entry->not_after = m->certificate_not_after;
	entry->dropped = KITH_NEVER;
	if (!kith_expiry_is_refused(s, m->certificate_not_after))
		entry->was_running = is_running;
}

void kith_expiry_tick(struct kith_app *s)
{
	struct kith_member m;

	if (s->t.unix_ms / 1000 < s->expiry_scan_s)
		return;
	s->expiry_scan_s = UINT32_MAX;
	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);)
		note_member(s, &m);
}

void kith_expiry_event(struct kith_app *s, const struct kith_event *e)
{
	struct kith_expired_member *entry = entry_of(s, &e->mid);
	struct kith_member m;

	if (e->kind != KITH_EVENT_REVOKED && kith_node_member(s->host.node, &e->mid, &m) == 0)
		note_member(s, &m);
	else if (e->kind != KITH_EVENT_REVOKED && entry != NULL &&
		 kith_expiry_is_refused(s, entry->not_after))
		entry->dropped = s->t.now;
	else
		drop(s, entry);
}

static bool is_recent(const struct kith_app *s, const struct kith_expired_member *entry)
{
	return entry->dropped != KITH_NEVER && s->t.now - entry->dropped < DAY_S * KITH_SECOND;
}

const struct kith_expired_member *kith_expired_by_id(const struct kith_app *s,
						     const struct kith_mid *mid)
{
	const struct kith_expired_member *entry = entry_of(s, mid);

	return entry != NULL && is_recent(s, entry) ? entry : NULL;
}

const struct kith_expired_member *kith_expired_by_name(const struct kith_app *s,
						       struct kith_bytes text)
{
	for (uint32_t i = s->expired_count; i-- > 0;)
		if (is_recent(s, &s->expired[i]) &&
		    (kith_member_name_matches(s->expired[i].name, text) ||
		     kith_member_id_matches(&s->expired[i].mid, text)))
			return &s->expired[i];
	return NULL;
}
