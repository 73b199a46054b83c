/* SPDX-License-Identifier: ISC */
#include "base/mem.h"
#include "base/time.h"
#include "directory/address.h"
#include "directory/closed_in.h"
#include "directory/external.h"

#include <kith/mesh.h>

#define RETURN_REST_US (5 * KITH_SECOND) /* between the tests of a member that keeps returning */

/* --- the table --- */

static int order_by_number(const void *number, struct kith_ranked *item)
{
	return *(const uint16_t *)number - kith_closed_port_of_member(item)->number;
}

static int order_by_time(const void *key, struct kith_ranked *item)
{
	const struct kith_closed_port *x = key, *y = kith_closed_port_of_queue(item);
	int order = (x->due_at > y->due_at) - (x->due_at < y->due_at);

	if (order == 0)
		order = memcmp(&x->member->member.mid, &y->member->member.mid,
			       sizeof(struct kith_mid));
	return order != 0 ? order : x->number - y->number;
}

struct kith_closed_port *kith_closed_port_find(const struct kith_listed_member *m, uint16_t number)
{
	struct kith_ranked *item = kith_ranked_find(m->closed.ports, order_by_number, &number);

	return item != NULL ? kith_closed_port_of_member(item) : NULL;
}

void kith_closed_port_schedule(struct kith_closed *c, struct kith_closed_port *p, kith_us due_at)
{
	kith_ranked_remove(&c->queue, order_by_time, p);
	p->due_at = due_at;
	kith_ranked_add(&c->queue, order_by_time, p, &p->in_queue);
}

void kith_closed_port_add(struct kith_directory *d, struct kith_listed_member *m, uint16_t number,
			  bool is_witness)
{
	struct kith_closed_port *p = kith_closed_port_find(m, number) == NULL
					     ? kith_mem_new(d->alloc, 1, sizeof(*p))
					     : NULL;

	if (p == NULL)
		return;
	*p = (struct kith_closed_port){.member = m,
				       .due_at = d->closed.paced_until,
				       .number = number,
				       .misses_left = KITH_CLOSED_FIRST_MISSES,
				       .is_witness = is_witness};
	kith_ranked_add(&m->closed.ports, order_by_number, &number, &p->in_member);
	kith_ranked_add(&d->closed.queue, order_by_time, p, &p->in_queue);
}

void kith_closed_port_drop(struct kith_directory *d, struct kith_closed_port *p)
{
	kith_ranked_remove(&p->member->closed.ports, order_by_number, &p->number);
	kith_ranked_remove(&d->closed.queue, order_by_time, p);
	kith_mem_free(d->alloc, p);
}

void kith_closed_drop(struct kith_directory *d, struct kith_listed_member *m)
{
	while (m->closed.ports != NULL)
		kith_closed_port_drop(d, kith_closed_port_of_member(m->closed.ports));
}

/* --- instances --- */

bool kith_closed_is_present(const struct kith_listed_member *m)
{
	return m->member.status != KITH_STATUS_FAILED && m->member.status != KITH_STATUS_LEFT &&
	       m->reach == KITH_REACH_DIRECT;
}

const struct kith_addr *kith_closed_addr(const struct kith_member *m, uint8_t family)
{
	for (uint8_t i = 0; i < m->addr_count; i++)
		if (m->addrs[i].family == family)
			return &m->addrs[i];
	return NULL;
}

bool kith_closed_is_at_host(const struct kith_listed_offer *e)
{
	const struct kith_member *m = e->offer.member;
	bool has_family[2] = {false, false};
	struct kith_bytes host;
	struct kith_addr own;

	for (size_t at = 0; kith_text_next(kith_listed_offer_addrs(e), &at, &host);) {
		if (!kith_address_scan(host, &own) || !kith_address_is_advertised(m, host) ||
		    (!has_family[own.family == 6] &&
		     !kith_addr_same_host(kith_closed_addr(m, own.family), &own)))
			return false;
		has_family[own.family == 6] = true;
	}
	return !kith_is_external(&e->offer.service);
}

bool kith_closed_is_in_use(const struct kith_listed_offer *e)
{
	return e->name->closed.lookup_ages > 0 && kith_closed_is_at_host(e);
}

bool kith_closed_next_port(const struct kith_listed_offer *e, struct kith_port_walk *w)
{
	const bool is_main = !w->has_begun && e->offer.service.port != 0;
	struct kith_bytes name;

	w->has_begun = true;
	w->number = e->offer.service.port;
	return is_main || kith_port_next(e->offer.service.ports, &w->at, &name, &w->number);
}

bool kith_closed_has_port(const struct kith_listed_offer *e, uint16_t number)
{
	for (struct kith_port_walk w = {0}; kith_closed_next_port(e, &w);)
		if (w.number == number || number == KITH_CLOSED_GOSSIP)
			return true;
	return false;
}

bool kith_closed_is_silent(const struct kith_listed_member *m, uint16_t number)
{
	const struct kith_closed_port *p = kith_closed_port_find(m, number);

	return p != NULL && p->misses_left == 0;
}

/* Returns the instance's first port that is not known to be silent, or 0. */
static uint16_t hopeful_port(const struct kith_listed_member *m, const struct kith_listed_offer *e)
{
	for (struct kith_port_walk w = {0}; kith_closed_next_port(e, &w);)
		if (!kith_closed_is_silent(m, w.number))
			return w.number;
	return 0;
}

bool kith_closed_applies(const struct kith_listed_member *m, const struct kith_listed_offer *e)
{
	return kith_closed_is_silent(m, KITH_CLOSED_GOSSIP) && kith_closed_is_present(m) &&
	       kith_closed_has_port(e, KITH_CLOSED_GOSSIP) && kith_closed_is_at_host(e) &&
	       hopeful_port(m, e) == 0 && (e->name->closed.accepts_tcp || m->member.silent);
}

bool kith_closed_is_open(const struct kith_closed *c, const struct kith_listed_member *m)
{
	return m->member.self || m->closed.open_in == c->moves + 1;
}

/* If neither pings nor zones choose among a member's addresses, clients may get all and use another. */
static bool has_second_way(const struct kith_directory *d, const struct kith_member *m)
{
	if (kith_regions_are_on(&d->regions) || kith_node_mesh(d->node) == KITH_MESH_PARTIAL)
		return false;
	for (const struct kith_addr *a = m->addrs; a < m->addrs + m->addr_count; a++)
		if (!kith_addr_same_host(a, kith_closed_addr(m, a->family)))
			return true;
	return false;
}

void kith_closed_review(struct kith_directory *d, struct kith_listed_member *m)
{
	const struct kith_closed_port *gossip = kith_closed_port_find(m, KITH_CLOSED_GOSSIP);
	const bool has_missed = gossip != NULL && gossip->misses_left < KITH_CLOSED_FIRST_MISSES;

	if (!d->closed.is_on || kith_closed_is_open(&d->closed, m) || !kith_closed_is_present(m) ||
	    has_second_way(d, &m->member))
		return;
	for (uint32_t i = 0; i < kith_ranked_count(m->offers); i++) {
		const struct kith_listed_offer *e = kith_listed_offer_in(m, i);
		const uint16_t number = kith_closed_is_in_use(e) ? hopeful_port(m, e) : 0;

		if (number != 0 && !e->offer.service.maintenance &&
		    e->offer.service.health != KITH_SERVICE_CRITICAL)
			kith_closed_port_add(d, m, has_missed ? number : KITH_CLOSED_GOSSIP, false);
	}
}

static bool is_away(const struct kith_member *m)
{
	return m->silent || m->status != KITH_STATUS_ALIVE;
}

void kith_closed_follow(struct kith_directory *d, struct kith_listed_member *m,
			const struct kith_member *old)
{
	if (!is_away(old) || is_away(&m->member))
		return;
	for (uint32_t i = 0; i < kith_ranked_count(m->closed.ports); i++) {
		struct kith_closed_port *p =
			kith_closed_port_of_member(kith_ranked_at(m->closed.ports, i));

		if (p->misses_left == 0)
			kith_closed_port_schedule(&d->closed, p, p->tested_at + RETURN_REST_US);
	}
}

void kith_closed_on_move(struct kith_directory *d, struct kith_listed_member *m)
{
	kith_closed_drop(d, m);
	m->closed.open_in = 0;
	d->closed.moves += m->member.self;
}
