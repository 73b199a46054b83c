/* SPDX-License-Identifier: ISC */
#include "core/trust/trust.h"

#include "base/addr.h"
#include "base/check.h"
#include "base/glob.h"
#include "base/mem.h"
#include "core/runtime/state.h"
#include "core/trust/fact.h"
#include "core/trust/self.h"
#include "core/trust/words.h"
#include "seal/certificate.h"
#include "seal/scope.h"
#include "wire/vouching.h"
#include <string.h>

/* --- the authorities ------------------------------------------------------------------------- */

static bool is_same(const uint8_t a[16], const uint8_t b[16])
{
	return memcmp(a, b, 16) == 0;
}

bool kith_trust_init(struct kith_node *n, const struct kith_config *c)
{
	struct kith_trust *ts = n->trust;
	uint16_t i;

	ts->table = kith_mem_new(&n->alloc, c->authority_count, sizeof(*ts->table));
	if (ts->table == NULL)
		return false;
	ts->count = ts->room = ts->anchors = c->authority_count;
	for (i = 0; i < ts->anchors; i++) {
		struct kith_trusted *t = &ts->table[i];

		memcpy(t->is.scope.key, c->authorities[i], KITH_KEY_LEN);
		kith_authority_id(t->is.id, c->authorities[i]);
		t->is.is_configured = t->is_free = true;
		t->is.scope.flags = KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES;
		t->voucher = t->branch = i;
	}
	return true;
}

void kith_trust_fini(struct kith_node *n)
{
	kith_mem_free(&n->alloc, n->trust->table);
	memset(n->trust, 0, sizeof(*n->trust));
}

bool kith_trust_reserve(struct kith_node *n)
{
	struct kith_trust *ts = n->trust;
	void *table = ts->table;

	if (!kith_mem_grow(&n->alloc, &table, &ts->room, KITH_TRUSTED_PATHS, sizeof(*ts->table)))
		return false;
	ts->table = table;
	return true;
}

const struct kith_trusted *kith_trust_parent(const struct kith_node *n, const struct kith_trusted *t)
{
	return t->is.is_configured ? NULL : &n->trust->table[t->voucher];
}

static uint16_t anchor_of(const struct kith_node *n, const struct kith_trusted *t)
{
	while (!t->is.is_configured)
		t = &n->trust->table[t->voucher];
	return t->voucher; /* its own place */
}

static bool may_vouch(const struct kith_trusted *t)
{
	return t->depth < KITH_TRUSTED_DEPTH && (t->is.scope.flags & KITH_VOUCH_VOUCHES) != 0;
}

/* Whose revocations count against what lies below it. */
static bool may_revoke(const struct kith_trusted *t)
{
	return !t->is.is_retired && (t->is.scope.flags & KITH_VOUCH_REVOKES) != 0;
}

/* Whether a revocation by this authority counts against `t`: it is one of its vouchers, or itself. */
static bool is_retired_by(const struct kith_node *n, const struct kith_trusted *t,
			  const struct kith_mid *by)
{
	if (is_same(t->is.id, by->b))
		return (t->is.scope.flags & KITH_VOUCH_REVOKES) != 0;
	for (t = kith_trust_parent(n, t); t != NULL; t = kith_trust_parent(n, t))
		if (is_same(t->is.id, by->b))
			return may_revoke(t);
	return false;
}

/* Of two who retire it and name another heir each, or one of them none, there is none: who got hold of a
 * retired key can take away with it what it vouched for, and give nothing. */
static void judge_retirement(struct kith_node *n, struct kith_trusted *t)
{
	static const uint8_t nobody[16];
	kith_us retired = n->now;
	struct kith_mid id;
	const struct kith_authority_record *w;
	uint32_t count, i;

	memcpy(id.b, t->is.id, sizeof(id.b));
	w = kith_words_against(n, &id, &count);
	for (i = 0; i < count; i++) {
		if (!is_retired_by(n, t, &w[i].key.by))
			continue;
		if (!t->is.is_retired)
			memcpy(t->is.heir, w[i].key.heir.b, sizeof(t->is.heir));
		else if (!is_same(t->is.heir, w[i].key.heir.b))
			memset(t->is.heir, 0, sizeof(t->is.heir));
		t->is.is_retired = true;
		retired = kith_us_min(retired, w[i].heard);
		t->cause = (struct kith_cause){.by = w[i].key.by, .retired = retired};
	}
	t->cause.has_heir = !is_same(t->is.heir, nobody);
}

static uint32_t count_branch(const struct kith_node *n, uint16_t branch)
{
	uint32_t i, count = 0;

	for (i = n->trust->anchors; i < n->trust->count; i++)
		count += n->trust->table[i].branch == branch ? 1 : 0;
	return count;
}

/* As who is to follow a configured one, and has to vouch for all of its before. */
static bool is_unbounded(const struct kith_vouching *scope)
{
	const uint8_t all = KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES;

	return (scope->flags & all) == all && strcmp(scope->name, "*") == 0 && scope->zone[0] == '\0' &&
	       strcmp(scope->services, "*") == 0;
}

/* The entry of whom this word vouches for, below `at`, whose word it is. */
static void add_vouched(struct kith_node *n, uint16_t at, const struct kith_authority_record *w)
{
	struct kith_trust *ts = n->trust;
	const struct kith_trusted *by = &ts->table[at];
	struct kith_trusted *t = &ts->table[ts->count];
	struct kith_record_head h;
	int r;

	if (ts->count >= KITH_TRUSTED_PATHS ||
	    (!by->is_free && count_branch(n, by->branch) >= KITH_TRUSTED_BRANCH))
		return;
	KITH_ASSERT(ts->count < ts->room);
	memset(t, 0, sizeof(*t));
	t->is.scope.until = w->until;
	r = kith_record_read(w->record->raw.p, w->record->raw.len, &h);
	if (r == 0)
		r = kith_vouching_body_read(kith_record_body(w->record->raw.p, &h), &t->is.scope);
	KITH_ASSERT(r == 0);
	if (by->is.scope.flags == KITH_VOUCH_POOL && t->is.scope.flags != KITH_VOUCH_TICKET)
		return; /* the hosts of any other key would escape the pool's limits */
	memcpy(t->is.id, w->key.target.b, sizeof(t->is.id));
	memcpy(t->is.voucher, by->is.id, sizeof(t->is.voucher));
	t->voucher = at;
	t->branch = by->is_free ? (uint16_t)ts->count : by->branch;
	t->is_free = by->is_free && is_unbounded(&t->is.scope);
	t->depth = (uint8_t)(by->depth + 1);
	t->is.vouching = w->record->raw;
	if (by->is.is_retired && !is_same(by->is.heir, t->is.id)) {
		t->is.is_retired = true;
		t->cause = by->cause;
	}
	ts->count++;
}

bool kith_trust_is_on(const struct kith_node *n, const struct kith_trusted *t, const uint8_t id[16])
{
	for (; t != NULL; t = kith_trust_parent(n, t))
		if (is_same(t->is.id, id))
			return true;
	return false;
}

/* Adds whom this one vouches for: those who count by that, or those who do not. */
static void add_all_vouched(struct kith_node *n, uint16_t at, bool that_count)
{
	uint32_t i;

	for (i = 0; may_vouch(&n->trust->table[at]) && i < n->words->vouchings; i++) {
		const struct kith_trusted *t = &n->trust->table[at];
		const struct kith_authority_record *w = &n->words->table[i];

		if (is_same(w->key.by.b, t->is.id) && !kith_trust_is_on(n, t, w->key.target.b) &&
		    that_count == (!t->is.is_retired || is_same(t->is.heir, w->key.target.b)))
			add_vouched(n, at, w);
	}
}

/* Any delegate can sign a delegation for another's key. Such a path must not outweigh the one that
 * its own superior chose. Parents come first in the table. */
static void mark_detours(struct kith_node *n)
{
	struct kith_trust *ts = n->trust;

	for (uint32_t at = ts->anchors; at < ts->count; at++) {
		struct kith_trusted *t = &ts->table[at];
		const struct kith_trusted *parent = kith_trust_parent(n, t);

		t->is_detour = parent->is_detour;
		for (uint32_t i = 0; i < ts->count && !t->is_detour; i++) {
			const struct kith_trusted *u = &ts->table[i];

			t->is_detour = is_same(u->is.id, t->is.id) && !u->is.is_retired &&
				       (u->is.is_configured ||
					kith_trust_is_on(n, kith_trust_parent(n, parent), u->is.voucher));
		}
	}
}

/* Whoever is retired, or below one that is, comes last: it is listed if there is room. */
void kith_trust_renew(struct kith_node *n)
{
	struct kith_trust *ts = n->trust;
	uint32_t at;

	ts->count = ts->anchors;
	ts->has_member_counts = false;
	for (at = 0; at < ts->count; at++) {
		struct kith_trusted *t = &ts->table[at];

		if (t->is.is_configured) {
			t->is.is_retired = false;
			memset(t->is.heir, 0, sizeof(t->is.heir));
		}
		judge_retirement(n, t);
		add_all_vouched(n, (uint16_t)at, true);
	}
	for (at = 0; at < ts->count; at++)
		add_all_vouched(n, (uint16_t)at, false);
	mark_detours(n);
}

static const struct kith_trusted *find(const struct kith_node *n, const struct kith_mid *id)
{
	uint32_t i;

	for (i = 0; i < n->trust->count; i++)
		if (is_same(n->trust->table[i].is.id, id->b))
			return &n->trust->table[i];
	return NULL;
}

bool kith_trust_heard(struct kith_node *n, const struct kith_authority_record *w, bool replaces)
{
	const bool vouches = w->key.kind == KITH_RECORD_VOUCH;

	if (vouches || find(n, &w->key.target) != NULL)
		kith_trust_renew(n);
	return !vouches || replaces;
}

const uint8_t *kith_trust_speaker(const struct kith_node *n, const struct kith_mid *id, uint8_t kind)
{
	uint32_t i;

	for (i = 0; i < n->trust->count; i++) {
		const struct kith_trusted *t = &n->trust->table[i];
		const bool revokes = (t->is.scope.flags & KITH_VOUCH_REVOKES) != 0;

		/* Also if it is retired: what it said counts no more, but all hold the same. */
		if (is_same(t->is.id, id->b) && (kind == KITH_RECORD_VOUCH ? may_vouch(t) : revokes))
			return t->is.scope.key;
	}
	return NULL;
}

bool kith_trust_is_anchor(const struct kith_node *n, const struct kith_mid *id)
{
	const struct kith_trusted *t = find(n, id);

	return t != NULL && t->is.is_configured;
}

/* Whether this entry is the first of a key that counts. */
static bool is_key(const struct kith_node *n, uint32_t at)
{
	const struct kith_trusted *t = &n->trust->table[at];
	uint32_t i;

	for (i = 0; i < at && !t->is.is_retired; i++)
		if (is_same(n->trust->table[i].is.id, t->is.id) && !n->trust->table[i].is.is_retired)
			return false;
	return !t->is.is_retired;
}

/* So many keys, or paths, with what is kept free for configured authorities above which t is not: each has
 * some places, whoever got hold of the key of another one. */
static uint32_t count_taken(const struct kith_node *n, const struct kith_trusted *t, bool keys)
{
	uint32_t used[KITH_AUTHORITIES_MAX] = {0}, taken = 0, i;

	for (i = 0; i < n->trust->count; i++)
		used[anchor_of(n, &n->trust->table[i])] += !keys || is_key(n, i) ? 1 : 0;
	for (i = 0; i < n->trust->anchors; i++)
		taken += i != anchor_of(n, t) && used[i] < KITH_TRUSTED_BRANCH ? KITH_TRUSTED_BRANCH
									       : used[i];
	return taken;
}

bool kith_trust_has_room(const struct kith_node *n, const struct kith_mid *by, const struct kith_mid *whom)
{
	const struct kith_trusted *t = find(n, by), *known = find(n, whom);
	/* A key may bring all below it along, which must not take the place of others. */
	const uint32_t more = t != NULL && t->is.is_configured ? 1 : KITH_TRUSTED_BRANCH;

	if (t == NULL || count_taken(n, t, false) + more > KITH_TRUSTED_PATHS ||
	    ((known == NULL || known->is.is_retired) && count_taken(n, t, true) + more > KITH_TRUSTED_MAX))
		return false;
	return t->is.is_configured || t->is_free || count_branch(n, t->branch) < KITH_TRUSTED_BRANCH;
}

bool kith_trust_is_on_path(const struct kith_node *n, const uint8_t id[16], const uint8_t key[16])
{
	uint32_t i;

	for (i = 0; i < n->trust->count; i++)
		if (is_same(n->trust->table[i].is.id, id) &&
		    kith_trust_is_on(n, &n->trust->table[i], key))
			return true;
	return false;
}

bool kith_trust_is_outside(const struct kith_node *n, const struct kith_authority_record *w,
			   const struct kith_certificate *target)
{
	if (w->key.kind != KITH_RECORD_REVOKE)
		return false;
	if (target != NULL)
		return !kith_trust_is_on_path(n, target->issuer, w->key.by.b);
	return find(n, &w->key.target) != NULL && !kith_trust_is_on_path(n, w->key.target.b, w->key.by.b);
}

/* --- certificates ---------------------------------------------------------------------------- */

bool kith_trust_is_over(const struct kith_node *n, const struct kith_certificate *c)
{
	return (int64_t)c->not_after + KITH_RECORD_SLACK_S < (int64_t)kith_now_unix_s(n);
}

const uint8_t *kith_trust_issuer(const struct kith_node *n, const struct kith_certificate *c)
{
	struct kith_mid id;
	const struct kith_trusted *t;

	memcpy(id.b, c->issuer, sizeof(id.b));
	t = find(n, &id);
	KITH_ASSERT(t != NULL);
	return t->is.scope.key;
}

/* What was said against who holds a certificate. */
struct against {
	const struct kith_authority_record *words;
	uint32_t count;
};

/* The verdict of one path, from the issuer up. A revocation outranks a narrow scope. */
static int judge_path(const struct kith_node *n, const struct kith_trusted *issuer,
		      const struct kith_certificate *c, const struct against *a, struct kith_cause *cause)
{
	const struct kith_trusted *t;
	int verdict = 0;
	uint32_t i;

	if (issuer->is.is_retired) {
		*cause = issuer->cause;
		return KITH_EREVOKED;
	}
	for (t = issuer; t != NULL; t = kith_trust_parent(n, t)) {
		for (i = 0; i < a->count; i++) {
			if (!may_revoke(t) || !is_same(a->words[i].key.by.b, t->is.id))
				continue;
			*cause = (struct kith_cause){.by = a->words[i].key.by};
			return KITH_EREVOKED;
		}
		if (!t->is.is_configured && kith_scope_judge(&t->is.scope, c) != KITH_SCOPE_NONE)
			verdict = KITH_ESCOPE;
	}
	return verdict;
}

static struct against revocations_of(const struct kith_node *n, const struct kith_certificate *c)
{
	struct against a = {.count = 0};
	struct kith_mid mid;

	if (n->words->count > n->words->vouchings) {
		kith_mid_make(&mid, c->identity);
		a.words = kith_words_against(n, &mid, &a.count);
	}
	return a;
}

int kith_trust_stands(const struct kith_node *n, const struct kith_certificate *c, struct kith_cause *cause)
{
	const struct against a = revocations_of(n, c);
	struct kith_cause last = {.retired = 0}, each;
	int verdict = KITH_ECERT, r;
	uint32_t i;

	for (i = 0; i < n->trust->count && verdict != 0; i++) {
		if (!is_same(n->trust->table[i].is.id, c->issuer))
			continue;
		r = judge_path(n, &n->trust->table[i], c, &a, &each);
		if (r == KITH_EREVOKED && each.retired >= last.retired)
			last = each;
		if (r != KITH_EREVOKED || verdict != KITH_ESCOPE) /* a wider scope would open that path */
			verdict = r;
	}
	if (cause != NULL)
		*cause = last;
	return verdict;
}

int kith_trust_judge(struct kith_node *n, struct kith_bytes certificate,
		     struct kith_cert_fact *known, struct kith_cert_fact **out)
{
	const bool is_known = known != NULL && known->fact.raw.len == certificate.len &&
			      memcmp(known->fact.raw.p, certificate.p, certificate.len) == 0;
	struct kith_certificate c;
	int verdict;

	if (!is_known && kith_cert_read(certificate.p, certificate.len, &c) != 0)
		return KITH_EMALFORMED;
	if (kith_trust_is_over(n, is_known ? &known->c : &c))
		return KITH_EEXPIRED;
	verdict = kith_trust_stands(n, is_known ? &known->c : &c, NULL);
	if (verdict != 0)
		return verdict;
	if (is_known) {
		kith_fact_ref(&known->fact);
		*out = known;
		return 0;
	}
	return kith_fact_certificate(n, certificate, &c, kith_trust_issuer(n, &c), KITH_BELIEF_CHECK, out);
}

void kith_trust_drop(struct kith_node *n, int error, const struct kith_addr *from)
{
	if (error == KITH_EREVOKED)
		KITH_DROP(n, record_revoked);
	else if (error == KITH_ESCOPE)
		KITH_DROP_FROM(n, SCOPE, record_scope, from);
	else if (error != KITH_ENOMEM)
		KITH_DROP_FROM(n, CERTIFICATE, record_certificate, from);
}

/* --- tickets --------------------------------------------------------------------------------- */

/* A direct path comes before a detour, and then the one that restricts its members least. */
static uint32_t rank_of(const struct kith_trusted *t)
{
	const uint32_t limit = t->is.scope.live_max > 0 ? t->is.scope.live_max : UINT16_MAX + 1;

	return (t->is_detour ? 0 : 1u << 20) + 2 * limit + ((t->is.scope.flags & KITH_VOUCH_TICKET) == 0);
}

/* Returns the best path that carries the certificate, or else any. */
static const struct kith_trusted *issuer_of(const struct kith_node *n, const struct kith_certificate *c)
{
	const struct kith_trusted *first = NULL, *best = NULL;
	const struct against nothing = {.count = 0};
	struct kith_cause unused;

	for (uint32_t i = 0; i < n->trust->count; i++) {
		const struct kith_trusted *t = &n->trust->table[i];

		if (!is_same(t->is.id, c->issuer))
			continue;
		first = first != NULL ? first : t;
		if ((best == NULL || rank_of(t) > rank_of(best)) &&
		    judge_path(n, t, c, &nothing, &unused) == 0)
			best = t;
	}
	return best != NULL ? best : first;
}

bool kith_trust_is_by_ticket(const struct kith_node *n, const struct kith_certificate *c)
{
	const struct kith_trusted *t = issuer_of(n, c);

	return t != NULL && (t->is.scope.flags & KITH_VOUCH_TICKET) != 0;
}

const struct kith_trusted *kith_trust_group(const struct kith_node *n, const struct kith_certificate *c)
{
	const struct kith_trusted *t = issuer_of(n, c);
	const struct kith_trusted *parent = t != NULL ? kith_trust_parent(n, t) : NULL;

	return parent != NULL && parent->is.scope.flags == KITH_VOUCH_POOL ? parent : t;
}

bool kith_trust_is_in_group(const struct kith_node *n, const struct kith_trusted *group,
			    const struct kith_certificate *c)
{
	return is_same(c->issuer, group->is.id) ||
	       (group->is.scope.flags == KITH_VOUCH_POOL && kith_trust_group(n, c) == group);
}

/* --- what a handshake shows ------------------------------------------------------------------ */

size_t kith_trust_delegations(const struct kith_node *n, struct kith_bytes out[KITH_VOUCHINGS_MAX])
{
	const struct kith_trusted *t = issuer_of(n, &n->own->certificate->c);
	const size_t count = t != NULL ? t->depth : 0;

	for (; t != NULL && !t->is.is_configured; t = kith_trust_parent(n, t))
		out[t->depth - 1] = t->is.vouching;
	return count;
}

size_t kith_trust_credential(const struct kith_node *n, uint8_t out[KITH_CREDENTIAL_MAX])
{
	struct kith_bytes parts[1 + KITH_VOUCHINGS_MAX] = {n->own->certificate->fact.raw};
	const size_t count = 1 + kith_trust_delegations(n, parts + 1);
	size_t len = 0;

	for (size_t i = 0; i < count; i++) {
		memcpy(out + len, parts[i].p, parts[i].len);
		len += parts[i].len;
	}
	return len;
}

/* --- services -------------------------------------------------------------------------------- */

static bool is_among(struct kith_bytes text, const struct kith_addr *addrs, uint8_t addr_count)
{
	char literal[KITH_ADDR_TEXT_MAX];
	struct kith_addr a;
	uint8_t i;

	if (text.len >= sizeof(literal))
		return false;
	memcpy(literal, text.p, text.len);
	literal[text.len] = '\0';
	if (kith_addr_scan(literal, 0, &a) != 0)
		return false; /* a name: whose it is may change */
	for (i = 0; i < addr_count; i++)
		if (kith_addr_same_host(&a, &addrs[i]))
			return true;
	return false;
}

bool kith_trust_allows_service(const struct kith_certificate *c, const struct kith_service_body *s,
			       const struct kith_addr *addrs, uint8_t addr_count)
{
	struct kith_bytes addr;
	size_t at = 0;

	if ((c->rights & KITH_RIGHT_SERVICE) == 0 || !kith_globs_match(c->roles, s->name))
		return false;
	while ((c->rights & KITH_RIGHT_EXTERNAL) == 0 && kith_texts_next(s->addrs, &at, &addr))
		if (!is_among(addr, addrs, addr_count))
			return false;
	return true;
}
