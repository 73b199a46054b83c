/* SPDX-License-Identifier: ISC */
#include "base/mem.h"
#include "query/services/families_in.h"

/* kith_listed_member.hosts has a list without each of these families, behind a byte for its length.
 */
static const uint8_t omissions[] = {0, 4, 6};

struct kith_bytes kith_families_write_hosts(const struct kith_member *m,
					    uint8_t out[KITH_HOSTS_BYTES])
{
	size_t len = 0;

	for (size_t i = 0; i < sizeof(omissions) && !m->self && kith_address_is_dual(m); i++) {
		out[len] = (uint8_t)kith_address_list(m, omissions[i], out + len + 1).len;
		len += 1u + out[len];
	}
	return (struct kith_bytes){out, len};
}

static struct kith_bytes hosts_without(const struct kith_listed_member *m, uint8_t omitted_family)
{
	const uint8_t *at = m->hosts;

	for (size_t i = 0; i + 1 < sizeof(omissions) && omissions[i] != omitted_family; i++)
		at += 1 + *at;
	return (struct kith_bytes){at + 1, *at};
}

/* --- the table --- */

static int order_by_port(const void *port, struct kith_ranked *item)
{
	return *(const uint16_t *)port -
	       KITH_CONTAINER(item, struct kith_tested_path, in_member)->port;
}

struct kith_tested_path *kith_path_find(const struct kith_listed_member *m, uint16_t port)
{
	struct kith_ranked *item = kith_ranked_find(m->paths, order_by_port, &port);

	return item != NULL ? KITH_CONTAINER(item, struct kith_tested_path, in_member) : NULL;
}

static struct kith_tested_path *path_at(const struct kith_listed_member *m, uint32_t rank)
{
	return KITH_CONTAINER(kith_ranked_at(m->paths, rank), struct kith_tested_path, in_member);
}

struct kith_tested_path *kith_path_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct kith_tested_path, in_all);
}

uint8_t kith_families_second(const struct kith_families *t)
{
	return t->first_family == 6 ? 4 : 6;
}

bool kith_path_is_broken(const struct kith_tested_path *p)
{
	return p->port == 0 && p->basis == KITH_PATH_PROVEN && p->omitted != 0;
}

/* An untested path goes first, because its answers lack a family meanwhile. */
void kith_path_hurry(struct kith_families *t, struct kith_tested_path *p)
{
	p->due_at = p->basis == KITH_PATH_UNTESTED ? 0 : 1;
	t->due_at = 0;
}

struct kith_tested_path *kith_path_add(struct kith_directory *d, struct kith_listed_member *m,
				       uint16_t port, enum kith_path_basis basis, uint8_t omitted)
{
	struct kith_tested_path *p =
		d->families.count < KITH_PATHS_MAX ? kith_mem_new(d->alloc, 1, sizeof(*p)) : NULL;

	if (p == NULL)
		return NULL;
	*p = (struct kith_tested_path){
		.member = m, .port = port, .basis = basis, .omitted = omitted};
	kith_ranked_add(&m->paths, order_by_port, &port, &p->in_member);
	kith_list_append(&d->families.all, &p->in_all);
	d->families.count++;
	d->families.broken += kith_path_is_broken(p);
	kith_path_hurry(&d->families, p);
	return p;
}

static void drop(struct kith_directory *d, struct kith_tested_path *p)
{
	d->families.count--;
	d->families.broken -= kith_path_is_broken(p);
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
	return is_dual(m) && (e->addrs_len == 0 ||
			      kith_bytes_equal(kith_listed_offer_addrs(e), hosts_without(m, 0)));
}

static struct kith_tested_path *want(struct kith_directory *d, struct kith_listed_member *m,
				     uint16_t port, bool is_asked, bool is_new)
{
	struct kith_tested_path *p = kith_path_find(m, port);

	if (p != NULL || !d->families.is_on ||
	    (!is_asked && d->families.count >= KITH_PATHS_SAMPLE))
		return p;
	if (!is_new)
		return kith_path_add(d, m, port, KITH_PATH_INHERITED, 0);
	p = kith_path_find(m, 0);
	return kith_path_add(d, m, port, KITH_PATH_UNTESTED,
			     p != NULL && kith_path_is_broken(p)
				     ? p->omitted
				     : kith_families_second(&d->families));
}

void kith_families_on_offer(struct kith_directory *d, struct kith_listed_member *m,
			    const struct kith_listed_offer *e, bool is_new)
{
	struct kith_tested_path *p =
		has_path(m, e) ? want(d, m, e->offer.service.port, e->name->asked_ages > 0, is_new)
			       : NULL;

	if (p != NULL && p->basis != KITH_PATH_PROVEN)
		kith_path_hurry(&d->families, p); /* its server may have started */
}

void kith_families_on_addresses(struct kith_directory *d, struct kith_listed_member *m)
{
	struct kith_families *t = &d->families;

	for (struct kith_link *l = t->all.next; m->member.self && l != &t->all; l = l->next)
		kith_path_hurry(t, kith_path_of(l));
	for (uint32_t i = 0; i < kith_ranked_count(m->paths); i++)
		kith_path_hurry(t, path_at(m, i));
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
		struct kith_tested_path *p =
			has_path(m, e) ? want(d, m, e->offer.service.port, is_asked, false) : NULL;

		if (p != NULL)
			p->is_used |= is_asked || !is_full;
	}
	for (uint32_t i = kith_ranked_count(m->paths); i-- > 0;) {
		struct kith_tested_path *p = path_at(m, i);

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
	const struct kith_tested_path *p = kith_path_find(m, port);

	if (p != NULL && p->basis != KITH_PATH_INHERITED)
		return p->omitted;
	if (port != 0)
		return omitted_at(t, m, 0);
	return p == NULL && t->is_doubted ? kith_families_second(t) : 0;
}

struct kith_bytes kith_families_addrs(const struct kith_directory *d,
				      const struct kith_listed_member *m,
				      const struct kith_listed_offer *e)
{
	const uint8_t omitted = d->families.is_on && has_path(m, e)
					? omitted_at(&d->families, m, e->offer.service.port)
					: 0;

	return omitted != 0 ? hosts_without(m, omitted) : kith_listed_offer_addrs(e);
}

/* A firewall may close only the gossip port, so any port that works in a family keeps it. */
uint8_t kith_families_omitted(const struct kith_directory *d, const struct kith_member *member)
{
	const struct kith_listed_member *m = (const struct kith_listed_member *)member;
	const struct kith_tested_path *gossip = d->families.is_on ? kith_path_find(m, 0) : NULL;
	const uint8_t omitted = gossip != NULL ? gossip->omitted : 0;

	for (uint32_t i = 0; omitted != 0 && i < kith_ranked_count(m->paths); i++)
		if (path_at(m, i)->basis == KITH_PATH_PROVEN && path_at(m, i)->omitted != omitted)
			return 0;
	return omitted;
}
