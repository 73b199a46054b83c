/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_srv.h"
#include "base/check.h"
#include "base/cur.h"
#include "base/text.h"
#include "directory/address.h"
#include "directory/targets.h"
#include "front/dns/dns_record.h"

#include <stdlib.h>
#include <string.h>

enum {
	SRV_PRIORITY = 1,
	SRV_LEAST = 25, /* bytes of an SRV record to "a.node", without the domain */
};

/* HEX.addr.DOMAIN */
static bool addr_name(struct kith_dns_name *n, const struct kith_addr *addr,
		      const struct kith_dns_name *domain)
{
	char hex[2 * sizeof(addr->ip) + 1];

	kith_hex_write(addr->ip, addr->family == 4 ? 4 : 16, hex);
	n->len = 0;
	return kith_dns_name_label(n, kith_bytes_of(hex)) &&
	       kith_dns_name_label(n, kith_bytes_of("addr")) && kith_dns_name_end(n, domain);
}

/* A proxy takes one of the additional addresses, so a demoted IPv4 address is left out there. */
static bool has_one_family(const struct kith_dns_answer *a, const struct kith_offer *o,
			   uint8_t first)
{
	return kith_address_lacks(o->service.addrs, first == 4 ? 6 : 4) ||
	       (!a->may_lack_ipv4 && first != o->member->addrs[0].family);
}

/* A peer's target is its identity in its program, so it must not follow the server's sockets. */
static bool targets_member(const struct kith_dns_answer *a, const struct kith_offer *o,
			   struct kith_bytes host)
{
	if (a->meaning.is_peers)
		return !o->route.is_external && kith_address_is_advertised(o->member, host);
	return kith_target_is_member(a->directory, o);
}

/* Returns false if the instance has no address that a name could stand for. */
static bool find_target(const struct kith_dns_answer *a, const struct kith_offer *o,
			struct kith_dns_name *name, struct kith_dns_target *t)
{
	const struct kith_dns_name *domain = &a->set.domains[a->meaning.domain];
	struct kith_bytes text;
	const bool has_own = kith_text_next(o->service.addrs, &(size_t){0}, &text) != 0;

	*t = (struct kith_dns_target){.member = NULL};
	if (has_own && !kith_address_scan(text, &t->addr))
		t->addr.family = 0;
	if ((!has_own || targets_member(a, o, text)) &&
	    !kith_directory_index(a->directory, o->member).is_hidden &&
	    kith_dns_node_name(name, o->member, domain)) {
		if (!has_own || !has_one_family(a, o, t->addr.family))
			t->member = o->member;
		else if (!a->may_lack_ipv4 && !a->is_explained && !a->meaning.is_peers)
			kith_target_note(a->directory, o, a->now + a->set.ttl_s * KITH_SECOND);
		return true;
	}
	if (has_own)
		return t->addr.family != 0 ? addr_name(name, &t->addr, domain)
					   : kith_dns_name_read(name, text);
	/* A name that another member has, too, or that the DNS cannot spell, like "a..b". */
	t->addr = *kith_directory_addr(o->member);
	return o->member->addr_count > 0 && addr_name(name, &t->addr, domain);
}

static uint16_t port_of(const struct kith_dns_answer *a, const struct kith_offer *o)
{
	return a->meaning.has_port ? kith_dns_named_port(&o->service, a->meaning.port)
				   : o->service.port;
}

static uint16_t weight_of(const struct kith_dns_choice *c, const struct kith_offer *o)
{
	if (c->srv_scale == 0)
		return o->service.weight;
	return (uint16_t)((kith_offer_share(o) * c->srv_scale + c->srv_divisor - 1) /
			  c->srv_divisor);
}

static bool put_srv(struct kith_dns_answer *a, const struct kith_offer *o,
		    const struct kith_dns_name *target)
{
	kith_dns_record(&a->w, KITH_DNS_ANSWER, KITH_DNS_QUESTION, KITH_DNS_TYPE_SRV, a->set.ttl_s);
	kith_dns_put_u16(&a->w, SRV_PRIORITY);
	kith_dns_put_u16(&a->w, weight_of(a->picked.choice, o));
	kith_dns_put_u16(&a->w, port_of(a, o));
	kith_dns_put_bytes(&a->w, target->b, target->len);
	return kith_dns_record_end(&a->w);
}

static int compare_position(const void *at, const void *target)
{
	return *(const uint16_t *)at - ((const struct kith_dns_target *)target)->at;
}

/* The instances of one member share its additional addresses, so one with a single family decides. */
static void narrow_target(struct kith_dns_answer *a, uint16_t at, const struct kith_dns_target *t)
{
	struct kith_dns_target *shared;

	if (t->member != NULL || t->addr.family == 0)
		return;
	shared = bsearch(&at, a->targets, a->target_count, sizeof(*shared), compare_position);
	KITH_ASSERT(shared != NULL);
	shared->member = NULL;
	shared->addr = t->addr;
}

/* One port of one host gets one record, even if it was registered twice. Returns false when the
 * message is full. */
static bool put_place(struct kith_dns_answer *a, uint32_t i)
{
	const struct kith_offer *o = kith_dns_picked_at(&a->picked, i);
	const uint16_t port = port_of(a, o);
	uint8_t place[2 + KITH_DNS_NAME_MAX] = {(uint8_t)(port >> 8), (uint8_t)port};
	struct kith_dns_target t;
	struct kith_dns_name name;
	uint16_t *written, *host;

	if (!find_target(a, o, &name, &t))
		return true;
	memcpy(place + 2, name.b, name.len);
	written = kith_dns_once(&a->places, place, 2u + name.len);
	if (*written == 0 && !put_srv(a, o, &name))
		return false;
	kith_dns_picked_name(&a->picked, i);
	if (*written != 0)
		return true;
	t.at = (uint16_t)(kith_dns_at(&a->w) - name.len);
	t.name = (const char *)kith_dns_written(&a->w, t.at);
	*written = t.at - 2;
	host = kith_dns_once(&a->hosts, name.b, name.len);
	if (*host != 0) {
		narrow_target(a, *host, &t);
		return true;
	}
	*host = t.at;
	KITH_ASSERT(a->target_count < KITH_DNS_TARGETS_MAX);
	a->targets[a->target_count++] = t;
	return true;
}

/* Starts the answer anew with the picked instances. Returns how many of them it had room for. */
static uint32_t put_places(struct kith_dns_answer *a)
{
	const uint32_t count = a->picked.count;
	uint32_t i = 0;

	kith_dns_restart(&a->w);
	kith_dns_once_init(&a->places, &a->w, &a->rng, count);
	kith_dns_once_init(&a->hosts, &a->w, &a->rng, count);
	a->target_count = a->picked.named = 0;
	while (i < count && put_place(a, i))
		i++;
	return i;
}

/* Is the same for each query of one client, also after a restart. */
static uint64_t subset_key(const struct kith_dns_answer *a)
{
	const struct kith_member *self = a->directory->self;
	uint64_t key = self != NULL ? kith_rng_mix(kith_get_u64(self->mid.b)) : 0;

	if (a->client == NULL || kith_addr_is_loopback(a->client))
		return key;
	for (size_t i = 0; i < (a->client->family == 4 ? 4u : 16u); i++)
		key = kith_rng_mix(key ^ a->client->ip[i]);
	return key;
}

/* A proxy drops the servers that an answer omits, so a client must get the same subset each time. */
static void put_subset(struct kith_dns_answer *a)
{
	struct kith_dns_picked *p = &a->picked;

	kith_dns_rank(p, subset_key(a));
	kith_dns_picked_omit(p, put_places(a), p->count, KITH_DNS_WHY_LIMIT);
	if (a->w.is_cut)
		return;
	kith_dns_shuffle(p); /* all fit, thanks to duplicates or short host names */
	(void)put_places(a);
}

static bool add_target_addrs(struct kith_dns_answer *a)
{
	bool has_room = true;

	for (uint32_t i = 0; i < a->target_count && has_room; i++) {
		const struct kith_dns_target *t = &a->targets[i];

		if (t->member != NULL)
			has_room = kith_dns_add_addrs(a, t->at, t->member);
		else if (t->addr.family != 0)
			has_room = kith_dns_put_addr(a, KITH_DNS_ADDITIONAL, t->at, &t->addr);
	}
	return has_room;
}

static int compare_targets(const void *x, const void *y)
{
	return strcmp(((const struct kith_dns_target *)x)->name,
		      ((const struct kith_dns_target *)y)->name);
}

void kith_dns_srv(struct kith_dns_answer *a)
{
	const uint32_t count = a->picked.count;
	/* This only saves a futile pass: put_subset() also writes an answer that fits. */
	const bool may_fit =
		count <= a->w.limit / (SRV_LEAST + a->set.domains[a->meaning.domain].len);
	size_t additional;

	if (!may_fit || put_places(a) < count)
		put_subset(a);
	additional = kith_dns_at(&a->w);
	if (a->w.is_cut || add_target_addrs(a))
		return;
	/* The targets with an address must be the same each time, too. HAProxy looks the others up
	 * itself, prefers IPv6 then, and would move their servers between the families. */
	kith_dns_cut_back(&a->w, additional, 0);
	qsort(a->targets, a->target_count, sizeof(*a->targets), compare_targets);
	(void)add_target_addrs(a);
}
