/* SPDX-License-Identifier: ISC */
/* Decides which of several members holds their name; see NAMES in kith-admission(7). */
#include "base/time.h"
#include "directory/directory_in.h"
#include "directory/signers.h"

/* Hosts may learn of two newcomers in either order, so arrivals closer than this count as equal. */
#define SETTLED (5 * KITH_SECOND)

static const struct kith_tenure *tenure_of(const struct kith_member *m)
{
	return &((const struct kith_listed_member *)m)->tenure;
}

static int absence(const struct kith_member *m)
{
	if (m->status == KITH_STATUS_LEFT)
		return 3;
	return m->status == KITH_STATUS_FAILED ? 2 : m->unconfirmed;
}

static bool is_shutting_down(const struct kith_member *m)
{
	return m->status == KITH_STATUS_RESTARTING && m->shutdown;
}

/* Orders two members by their claim to a name, whether or not they are running. */
static int compare_claims(const struct kith_listed_member *x, const struct kith_listed_member *y)
{
	const struct kith_tenure *a = &x->tenure, *b = &y->tenure;

	if (a->is_of_ticket != b->is_of_ticket)
		return a->is_of_ticket ? 1 : -1;
	if (a->place != b->place)
		return a->place < b->place ? -1 : 1;
	if (a->serial != b->serial) /* its signer chooses it, so it only settles ties */
		return a->serial < b->serial ? -1 : 1;
	return memcmp(&x->member.mid, &y->member.mid, sizeof(x->member.mid));
}

int kith_tenure_compare(const struct kith_listed_member *x, const struct kith_listed_member *y)
{
	if (absence(&x->member) != absence(&y->member))
		return absence(&x->member) - absence(&y->member);
	if (is_shutting_down(&x->member) != is_shutting_down(&y->member))
		return is_shutting_down(&x->member) ? 1 : -1;
	return compare_claims(x, y);
}

uint64_t kith_tenure_serial(const struct kith_member *m)
{
	struct kith_certificate c;

	return kith_certificate_read(m->certificate.p, m->certificate.len, &c) == 0 ? c.serial : 0;
}

/* A host that is joining receives the members in no particular order. */
static bool is_settled(const struct kith_directory *d, const struct kith_tenure *t)
{
	const kith_us from = t->named > d->names.joined ? t->named : d->names.joined;

	return t->is_restored || (from != KITH_NEVER && d->names.now - from >= SETTLED);
}

/* Returns the place behind the other members of its name. The entry is not in the order yet. */
static uint32_t last_place(const struct kith_directory *d, const struct kith_listed_member *e)
{
	const uint32_t others = e->name->users - 1;
	const uint32_t first = others > 0 ? kith_listed_name_rank(d, e->member.name) : 0;
	uint32_t last = 0;

	for (uint32_t i = first; i < first + others; i++) {
		const struct kith_tenure *t = tenure_of(kith_directory_by_name(d, i));
		const uint32_t place = t->place + (is_settled(d, t) && t->place < UINT32_MAX);

		last = place > last ? place : last;
	}
	return last;
}

void kith_tenure_update(struct kith_directory *d, struct kith_listed_member *e,
			const struct kith_listed_member *old)
{
	const bool has_new_issuer = old == NULL || memcmp(old->member.issuer, e->member.issuer,
							  sizeof(e->member.issuer)) != 0;
	struct kith_tenure *t = &e->tenure;

	t->serial = kith_tenure_serial(&e->member);
	if (has_new_issuer)
		t->is_of_ticket = kith_signer_is_ticket(d->node, e->member.issuer);
	if (has_new_issuer || old->zone != e->zone)
		t->has_assigned_zone =
			!t->is_of_ticket ||
			kith_signer_is_for_zone(d->node, e->member.issuer, e->member.zone);
	if (!t->is_of_ticket && (has_new_issuer || old->name != e->name))
		kith_admitted_add(&d->admitted, d->alloc, kith_bytes_of(e->member.name),
				  &e->member.mid);
	if (old != NULL && old->name == e->name)
		return;
	t->named = d->names.now;
	if (old == NULL && e->member.self) { /* it is listed only once it has signed its record */
		t->is_restored = d->names.is_restored;
		t->place = d->names.own_place;
		return;
	}
	t->is_restored = false;
	t->place = last_place(d, e);
	d->names.changes += t->place > 0 || (old != NULL && old->tenure.place > 0);
}

/* --- a host that was admitted again --- */

/* Two members of one name cannot both listen at the same addresses. A newcomer can claim any
 * address, though, so it needs a signer that is trusted as far as the other's, and a ticket never
 * prevails over a member that is alive. */
static bool replaces(const struct kith_listed_member *next, const struct kith_listed_member *old)
{
	const struct kith_member *x = &next->member, *y = &old->member;
	const bool has_same_issuer = memcmp(x->issuer, y->issuer, sizeof(x->issuer)) == 0;

	if (next == old || y->self || absence(x) != 0 || !kith_members_share_addresses(x, y))
		return false;
	if (x->self)
		return true;
	if (next->tenure.serial <= old->tenure.serial) /* a dead member looks alive for a while */
		return false;
	if (x->status == KITH_STATUS_ALIVE && y->status != KITH_STATUS_ALIVE)
		return has_same_issuer || !next->tenure.is_of_ticket;
	return x->status == y->status && has_same_issuer && !next->tenure.is_of_ticket;
}

/* Returns the member at this rank if it has the name, else NULL. */
static struct kith_listed_member *namesake(const struct kith_directory *d, uint32_t rank,
					   const struct kith_name_group *name)
{
	struct kith_ranked *item = rank < kith_ranked_count(d->sets.by_name)
					   ? kith_ranked_at(d->sets.by_name, rank)
					   : NULL;
	struct kith_listed_member *e =
		item != NULL ? KITH_CONTAINER(item, struct kith_listed_member, by_name) : NULL;

	return e != NULL && e->name == name ? e : NULL;
}

void kith_tenure_follow(struct kith_directory *d, const struct kith_listed_member *changed)
{
	struct kith_listed_member *e, *next;
	uint32_t first;

	if (changed->name->users == 1 && !changed->tenure.is_replaced)
		return;
	first = kith_listed_name_rank(d, changed->member.name);
	for (uint32_t i = first; (e = namesake(d, i, changed->name)) != NULL; i++) {
		bool is_replaced = false;

		if (!e->tenure.is_replaced &&
		    !kith_members_share_addresses(&e->member, &changed->member))
			continue;
		for (uint32_t k = first; !is_replaced && absence(&e->member) == 0 &&
					 (next = namesake(d, k, e->name)) != NULL;
		     k++)
			is_replaced = replaces(next, e);
		if (is_replaced == e->tenure.is_replaced)
			continue;
		e->tenure.is_replaced = is_replaced;
		e->modified = kith_directory_pending(d);
		kith_listed_offers_follow(d, e);
	}
}

static bool succeeds(const struct kith_member *next, const struct kith_listed_member *old)
{
	return tenure_of(next)->serial > old->tenure.serial &&
	       (old->tenure.is_of_ticket || !tenure_of(next)->is_of_ticket);
}

/* The holder is the first member of its name, and those that have left are the last. */
bool kith_directory_has_successor(const struct kith_directory *d, const struct kith_mid *mid)
{
	const struct kith_listed_member *old = kith_listed_member_find(d, mid);
	const struct kith_member *m;
	uint32_t rank;

	if (old == NULL || old->member.status != KITH_STATUS_FAILED || old->name->users == 1)
		return false;
	rank = kith_listed_name_rank(d, old->member.name);
	m = kith_directory_by_name(d, rank);
	if (absence(m) == 0 && succeeds(m, old))
		return true;
	rank += old->name->users;
	while ((m = kith_directory_by_name(d, --rank))->status == KITH_STATUS_LEFT)
		if (succeeds(m, old))
			return true;
	return false;
}

bool kith_directory_speaks_as(const struct kith_directory *d, const struct kith_mid *mid,
			      const struct kith_certificate *cert)
{
	const struct kith_bytes text = {(const uint8_t *)cert->name, strlen(cert->name)};
	const struct kith_member *holder = kith_directory_member(d, text);
	const struct kith_listed_member *sender = kith_listed_member_find(d, mid), *e;
	struct kith_listed_member unlisted = {.member.mid = *mid, .tenure.place = UINT32_MAX};
	const struct kith_name_group *name;

	if (holder == NULL)
		return true;
	name = ((const struct kith_listed_member *)holder)->name;
	if (sender == NULL || sender->name != name) {
		unlisted.tenure.is_of_ticket = kith_signer_is_ticket(d->node, cert->issuer);
		sender = &unlisted;
	}
	for (uint32_t i = kith_listed_name_rank(d, cert->name); (e = namesake(d, i, name)) != NULL;
	     i++) {
		const bool has_yielded = absence(&e->member) != 0 || is_shutting_down(&e->member) ||
					 e->tenure.is_replaced;

		if (compare_claims(e, sender) < 0 &&
		    !(has_yielded && kith_signer_covers(d->node, cert->issuer, e->member.issuer)))
			return false;
	}
	return true;
}

uint32_t kith_directory_place(const struct kith_member *m)
{
	return tenure_of(m)->place;
}

uint32_t kith_directory_name_rank(const struct kith_directory *d, const char *name)
{
	return kith_listed_name_rank(d, name);
}

const struct kith_member *kith_directory_named(const struct kith_directory *d, uint32_t rank,
					       const char *name)
{
	const struct kith_member *m =
		rank < d->member_count ? kith_directory_by_name(d, rank) : NULL;

	return m != NULL && strcmp(m->name, name) == 0 ? m : NULL;
}

uint32_t kith_directory_displaced(const struct kith_directory *d, const struct kith_member **first)
{
	uint32_t count = 0;

	if (kith_ranked_count(d->sets.member_names) == d->member_count)
		return 0;
	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *m = kith_directory_by_name(d, i);

		if (absence(m) == 0 && !is_shutting_down(m) &&
		    kith_directory_index(d, m).is_hidden && count++ == 0 && first != NULL)
			*first = m;
	}
	return count;
}
