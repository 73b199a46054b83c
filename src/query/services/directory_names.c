/* SPDX-License-Identifier: ISC */
/* Decides which of several members holds their name; see NAMES in kith-admit(1). */
#include "base/time.h"
#include "query/services/directory_in.h"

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

int kith_tenure_compare(const struct kith_listed_member *x, const struct kith_listed_member *y)
{
	const struct kith_tenure *a = &x->tenure, *b = &y->tenure;

	if (absence(&x->member) != absence(&y->member))
		return absence(&x->member) - absence(&y->member);
	if (a->is_of_ticket != b->is_of_ticket)
		return a->is_of_ticket ? 1 : -1;
	if (a->place != b->place)
		return a->place < b->place ? -1 : 1;
	if (a->serial != b->serial) /* its signer chooses it, so it only settles ties */
		return a->serial < b->serial ? -1 : 1;
	return memcmp(&x->member.mid, &y->member.mid, sizeof(x->member.mid));
}

/* Any delegation that is no ticket counts: a delegate could publish another's key as a ticket. */
static bool is_ticket(const struct kith_node *node, const uint8_t issuer[16])
{
	struct kith_authority a;

	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);)
		if (memcmp(a.id, issuer, sizeof(a.id)) == 0 &&
		    (a.scope.flags & KITH_VOUCH_TICKET) == 0)
			return false;
	return true;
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
	struct kith_tenure *t = &e->tenure;

	t->serial = kith_tenure_serial(&e->member);
	if (old == NULL ||
	    memcmp(old->member.issuer, e->member.issuer, sizeof(e->member.issuer)) != 0)
		t->is_of_ticket = is_ticket(d->node, e->member.issuer);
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

uint32_t kith_directory_place(const struct kith_member *m)
{
	return tenure_of(m)->place;
}

uint32_t kith_directory_displaced(const struct kith_directory *d, const struct kith_member **first)
{
	uint32_t count = 0;

	if (kith_ranked_count(d->sets.member_names) == d->member_count)
		return 0;
	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *m = kith_directory_by_name(d, i);

		if (absence(m) == 0 && kith_directory_index(d, m).is_hidden && count++ == 0 &&
		    first != NULL)
			*first = m;
	}
	return count;
}
