/* SPDX-License-Identifier: ISC */
#include "query/services/families.h"
#include "base/addr.h"
#include "base/cur.h"
#include "base/mem.h"
#include "base/time.h"
#include "query/services/directory_in.h"

enum {
	MISSES = 3,  /* tests in a row that take a working family out, so that loss does not */
	RETRIES = 6, /* for a server that has not started yet; the wait doubles each time */
	SPREAD = 4   /* paths that are tested after one has changed, since faults come in groups */
};

#define TEST_GAP_US (100 * KITH_MS) /* on average, after a burst of KITH_PATHS_SAMPLE */
#define REPEAT_US KITH_SECOND
#define ROUTINE_US (10 * KITH_SECOND)

enum basis {
	INHERITED, /* no evidence: the member's gossip port decides */
	UNTESTED,  /* new, so only the first family is given */
	REFUSED,   /* nothing listens, and only the first family reported that */
	PROVEN	   /* a connection was accepted */
};

struct path {
	struct kith_ranked in_member;
	struct kith_link in_all;
	struct kith_listed_member *member;
	kith_us due_at;
	uint16_t port;
	enum basis basis;
	uint8_t omitted; /* a family, or 0 */
	uint8_t misses, retries;
	bool is_in_test, is_used;
};

/* --- the table --- */

static int order_by_port(const void *port, struct kith_ranked *item)
{
	return *(const uint16_t *)port - KITH_CONTAINER(item, struct path, in_member)->port;
}

static struct path *find(const struct kith_listed_member *m, uint16_t port)
{
	struct kith_ranked *item = kith_ranked_find(m->paths, order_by_port, &port);

	return item != NULL ? KITH_CONTAINER(item, struct path, in_member) : NULL;
}

static struct path *path_at(const struct kith_listed_member *m, uint32_t rank)
{
	return KITH_CONTAINER(kith_ranked_at(m->paths, rank), struct path, in_member);
}

static struct path *path_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct path, in_all);
}

static uint8_t second_family(const struct kith_families *t)
{
	return t->first_family == 6 ? 4 : 6;
}

static bool is_broken(const struct path *p)
{
	return p->port == 0 && p->basis == PROVEN && p->omitted != 0;
}

/* An untested path goes first, because its answers lack a family meanwhile. */
static void hurry(struct kith_families *t, struct path *p)
{
	p->due_at = p->basis == UNTESTED ? 0 : 1;
	t->due_at = 0;
}

static struct path *add(struct kith_directory *d, struct kith_listed_member *m, uint16_t port,
			enum basis basis, uint8_t omitted)
{
	struct path *p =
		d->families.count < KITH_PATHS_MAX ? kith_mem_new(d->alloc, 1, sizeof(*p)) : NULL;

	if (p == NULL)
		return NULL;
	*p = (struct path){.member = m, .port = port, .basis = basis, .omitted = omitted};
	kith_ranked_add(&m->paths, order_by_port, &port, &p->in_member);
	kith_list_append(&d->families.all, &p->in_all);
	d->families.count++;
	d->families.broken += is_broken(p);
	hurry(&d->families, p);
	return p;
}

static void drop(struct kith_directory *d, struct path *p)
{
	d->families.count--;
	d->families.broken -= is_broken(p);
	kith_ranked_remove(&p->member->paths, order_by_port, &p->port);
	kith_list_remove(&p->in_all);
	kith_mem_free(d->alloc, p);
}

void kith_families_drop(struct kith_directory *d, struct kith_listed_member *m)
{
	while (m->paths != NULL)
		drop(d, path_at(m, 0));
}

static bool is_dual(const struct kith_listed_member *m)
{
	return m->hosts != NULL;
}

/* An instance at other addresses than all of its member's is given as it was published. */
static bool has_path(const struct kith_listed_member *m, const struct kith_listed_offer *e)
{
	return is_dual(m) && (e->addrs_len == 0 || kith_bytes_equal(kith_listed_offer_addrs(e),
								    kith_listed_hosts(m, 0)));
}

static struct path *want(struct kith_directory *d, struct kith_listed_member *m, uint16_t port,
			 bool is_asked, bool is_new)
{
	struct path *p = find(m, port);

	if (p != NULL || !d->families.is_on ||
	    (!is_asked && d->families.count >= KITH_PATHS_SAMPLE))
		return p;
	return is_new ? add(d, m, port, UNTESTED, second_family(&d->families))
		      : add(d, m, port, INHERITED, 0);
}

void kith_families_on_offer(struct kith_directory *d, struct kith_listed_member *m,
			    const struct kith_listed_offer *e, bool is_new)
{
	struct path *p =
		has_path(m, e) ? want(d, m, e->offer.service.port, e->name->asked_ages > 0, is_new)
			       : NULL;

	if (p != NULL && p->basis != PROVEN)
		hurry(&d->families, p); /* its server may have started */
}

void kith_families_on_addresses(struct kith_directory *d, struct kith_listed_member *m)
{
	struct kith_families *t = &d->families;

	for (struct kith_link *l = t->all.next; m->member.self && l != &t->all; l = l->next)
		hurry(t, path_of(l));
	for (uint32_t i = 0; i < kith_ranked_count(m->paths); i++)
		hurry(t, path_at(m, i));
	if (is_dual(m))
		(void)want(d, m, 0, false, true);
	else
		kith_families_drop(d, m);
}

void kith_families_review(struct kith_directory *d, struct kith_listed_member *m)
{
	const bool is_full = d->families.count == KITH_PATHS_MAX;

	if (!is_dual(m))
		return;
	(void)want(d, m, 0, false, false);
	for (uint32_t i = 0; i < kith_ranked_count(m->offers); i++) {
		const struct kith_listed_offer *e = KITH_CONTAINER(
			kith_ranked_at(m->offers, i), struct kith_listed_offer, in_owner);
		const bool is_asked = e->name->asked_ages > 0;
		struct path *p =
			has_path(m, e) ? want(d, m, e->offer.service.port, is_asked, false) : NULL;

		if (p != NULL)
			p->is_used |= is_asked || !is_full;
	}
	for (uint32_t i = kith_ranked_count(m->paths); i-- > 0;) {
		struct path *p = path_at(m, i);

		if (p->is_used || p->port == 0)
			p->is_used = false;
		else
			drop(d, p);
	}
}

/* --- answers --- */

/* A member outside the sample keeps both families only while all members in it do. */
static uint8_t omitted_at(const struct kith_families *t, const struct kith_listed_member *m,
			  uint16_t port)
{
	const struct path *p = find(m, port);

	if (p != NULL && p->basis != INHERITED)
		return p->omitted;
	if (port != 0)
		return omitted_at(t, m, 0);
	return p == NULL && t->is_doubted ? second_family(t) : 0;
}

struct kith_bytes kith_families_addrs(const struct kith_directory *d,
				      const struct kith_listed_member *m,
				      const struct kith_listed_offer *e)
{
	const uint8_t omitted = d->families.is_on && has_path(m, e)
					? omitted_at(&d->families, m, e->offer.service.port)
					: 0;

	return omitted != 0 ? kith_listed_hosts(m, omitted) : kith_listed_offer_addrs(e);
}

/* A firewall may close only the gossip port, so any port that works in a family keeps it. */
uint8_t kith_families_omitted(const struct kith_directory *d, const struct kith_member *member)
{
	const struct kith_listed_member *m = (const struct kith_listed_member *)member;
	const struct path *gossip = d->families.is_on ? find(m, 0) : NULL;
	const uint8_t omitted = gossip != NULL ? gossip->omitted : 0;

	for (uint32_t i = 0; omitted != 0 && i < kith_ranked_count(m->paths); i++)
		if (path_at(m, i)->basis == PROVEN && path_at(m, i)->omitted != omitted)
			return 0;
	return omitted;
}

static struct kith_listed_member *member_at(const struct kith_directory *d, uint32_t rank)
{
	return KITH_CONTAINER(kith_ranked_at(d->sets.by_id, rank), struct kith_listed_member,
			      by_id);
}

static void apply_to_all(struct kith_directory *d)
{
	d->families.is_doubted = d->families.broken > 0;
	for (uint32_t i = 0; i < kith_ranked_count(d->sets.by_id); i++)
		kith_listed_offers_readdress(d, member_at(d, i));
}

void kith_families_configure(struct kith_directory *d, bool is_on)
{
	if (d->families.is_on == is_on)
		return;
	d->families.is_on = is_on;
	for (uint32_t i = 0; i < kith_ranked_count(d->sets.by_id); i++)
		kith_families_review(d, member_at(d, i));
	apply_to_all(d);
}

/* --- tests --- */

static void hurry_oldest(struct kith_families *t, unsigned count)
{
	for (struct kith_link *l = t->all.next; l != &t->all && count > 0; l = l->next) {
		struct path *p = path_of(l);

		if (p->due_at == KITH_NEVER && !p->is_in_test &&
		    p->member->member.status == KITH_STATUS_ALIVE) {
			hurry(t, p);
			count--;
		}
	}
}

static struct path *first_due(struct kith_families *t)
{
	struct path *first = NULL;

	for (struct kith_link *l = t->all.next; l != &t->all; l = l->next)
		if (!path_of(l)->is_in_test &&
		    (first == NULL || path_of(l)->due_at < first->due_at))
			first = path_of(l);
	return first;
}

static void describe(const struct kith_families *t, const struct path *p,
		     struct kith_path_test *test)
{
	const struct kith_member *m = &p->member->member;

	*test = (struct kith_path_test){.mid = m->mid, .port = p->port};
	for (uint8_t i = m->addr_count; i-- > 0;) {
		struct kith_addr *to = &test->to[m->addrs[i].family == second_family(t)];

		*to = m->addrs[i];
		to->port = p->port != 0 ? p->port : to->port;
	}
}

bool kith_families_next(struct kith_directory *d, kith_us now, struct kith_path_test *test)
{
	struct kith_families *t = &d->families;
	struct path *p;

	if (t->is_on && now >= t->routine_at) {
		t->routine_at = now + ROUTINE_US;
		hurry_oldest(t, 1);
	}
	if (!t->is_on || now < t->due_at)
		return false;
	p = first_due(t);
	t->due_at = kith_us_max(p != NULL ? p->due_at : KITH_NEVER,
				t->paid_until - KITH_PATHS_SAMPLE * TEST_GAP_US);
	if (p == NULL || now < t->due_at)
		return false;
	t->paid_until = kith_us_max(t->paid_until, now) + TEST_GAP_US;
	p->due_at = KITH_NEVER;
	p->is_in_test = true;
	kith_list_remove(&p->in_all);
	kith_list_append(&t->all, &p->in_all);
	describe(t, p, test);
	return true;
}

kith_us kith_families_deadline(const struct kith_families *t)
{
	return t->is_on && t->count > 0 ? kith_us_min(t->due_at, t->routine_at) : KITH_NEVER;
}

/* A server or host that is down shows nothing about the families, so it changes no proven result.
 * A refusal never beats the first family: the service may use UDP, behind a firewall for TCP. */
static void judge(struct path *p, kith_us now, const struct kith_path_test *test)
{
	const enum kith_dial_result first = test->results[0], second = test->results[1];
	const bool is_accepted = first == KITH_DIAL_ACCEPTED || second == KITH_DIAL_ACCEPTED;
	const enum basis basis = is_accepted ? PROVEN : first > second ? REFUSED : INHERITED;
	const uint8_t omitted =
		basis == INHERITED || first == second ? 0 : test->to[first > second].family;

	if (!is_accepted && p->basis != PROVEN && p->retries < RETRIES)
		p->due_at = kith_us_min(p->due_at, now + (REPEAT_US << p->retries++));
	if (!is_accepted && (p->basis == PROVEN || p->port == 0))
		return;
	p->misses = omitted == 0 ? 0 : p->misses + 1;
	if (p->basis == basis && p->omitted == omitted) {
		p->misses = 0;
		return;
	}
	if (omitted != 0)
		p->due_at = now + REPEAT_US;
	if (omitted == 0 || p->misses == MISSES || p->basis == UNTESTED ||
	    (is_accepted && p->basis != PROVEN)) {
		p->basis = basis;
		p->omitted = omitted;
		p->misses = 0;
	}
}

/* A restart assumes that a path works if its member's gossip port does. */
static bool is_stored(const struct kith_families *t, const struct path *p)
{
	return p->basis >= REFUSED && (p->omitted != 0 || t->broken > 0);
}

int kith_families_conclude(struct kith_directory *d, kith_us now, const struct kith_path_test *test)
{
	struct kith_listed_member *m = kith_listed_member_find(d, &test->mid);
	struct path *p = m != NULL ? find(m, test->port) : NULL, was;
	struct kith_families *t = &d->families;

	if (p == NULL || !p->is_in_test)
		return -1;
	p->is_in_test = false;
	was = *p;
	judge(p, now, test);
	t->due_at = kith_us_min(t->due_at, p->due_at);
	t->broken = t->broken - is_broken(&was) + is_broken(p);
	if (t->is_doubted != (t->broken > 0))
		apply_to_all(d);
	if (p->basis == was.basis && p->omitted == was.omitted)
		return -1;
	kith_listed_offers_readdress(d, m);
	t->revision += is_stored(t, &was) || is_stored(t, p);
	if (was.basis == PROVEN)
		hurry_oldest(t, SPREAD);
	return p->omitted != (was.basis >= REFUSED ? was.omitted : 0) ? p->omitted : -1;
}

/* --- across a restart --- */

enum { PORT_AT = sizeof(struct kith_mid), OMITTED_AT = PORT_AT + 2, PROVEN_AT };

bool kith_families_entry(struct kith_directory *d, struct kith_link **cursor,
			 uint8_t entry[KITH_PATH_ENTRY_BYTES])
{
	const struct path *p;

	do {
		*cursor = *cursor != NULL ? (*cursor)->next : d->families.all.next;
		if (*cursor == &d->families.all)
			return false;
		p = path_of(*cursor);
	} while (!is_stored(&d->families, p));
	memcpy(entry, &p->member->member.mid, sizeof(struct kith_mid));
	kith_put_u16(entry + PORT_AT, p->port);
	entry[OMITTED_AT] = p->omitted;
	entry[PROVEN_AT] = p->basis == PROVEN;
	return true;
}

bool kith_families_restore(struct kith_directory *d, struct kith_bytes entry)
{
	struct kith_listed_member *m;
	struct kith_mid mid;
	uint16_t port;

	if (entry.len < KITH_PATH_ENTRY_BYTES || memchr("\0\4\6", entry.p[OMITTED_AT], 3) == NULL)
		return false;
	memcpy(&mid, entry.p, sizeof(mid));
	port = kith_get_u16(entry.p + PORT_AT);
	m = kith_listed_member_find(d, &mid);
	if (m != NULL && is_dual(m) && find(m, port) == NULL)
		(void)add(d, m, port, entry.p[PROVEN_AT] ? PROVEN : REFUSED, entry.p[OMITTED_AT]);
	return true;
}
