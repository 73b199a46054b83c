/* SPDX-License-Identifier: ISC */
#include "query/front/dns/dns_service.h"
#include "base/addr.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/text.h"
#include "query/front/dns/dns_record.h"
#include "query/services/failover.h"

#include <string.h>

enum {
	SRV_PRIORITY = 1,
	LOOKUP_ADDRS_MAX = 32, /* of one outside host name */
	HOPS_MAX = 4,    /* from one service to another */
	LOOKUPS_MAX = 16 /* outside host names in one answer */
};

/* --- where an instance is -------------------------------------------------------------------- */

static bool is_addr(struct kith_bytes text, struct kith_addr *addr)
{
	char copy[KITH_ADDR_TEXT_MAX];

	if (text.len >= sizeof(copy))
		return false;
	memcpy(copy, text.p, text.len);
	copy[text.len] = '\0';
	return kith_addr_scan(copy, 0, addr) == 0;
}

/* Its first own address, or its name: what an SRV record points to. false: it has none of its own. */
static bool own_place(const struct kith_offer *o, struct kith_addr *addr, struct kith_bytes *text)
{
	size_t at = 0;

	if (!kith_text_next(o->service.addrs, &at, text))
		return false;
	if (!is_addr(*text, addr))
		*addr = (struct kith_addr){.family = 0};
	return true;
}

static bool member_addr(const struct kith_member *m, enum kith_dns_type type, struct kith_addr *addr)
{
	for (uint8_t i = 0; i < m->addr_count; i++) {
		*addr = m->addrs[i];
		if (kith_dns_fits(addr, type))
			return true;
	}
	return false;
}

/* Resolves NODE.node and HEX.addr in a served domain. Returns false for any other host name. */
static bool resolve(const struct kith_dns_answer *a, struct kith_bytes host, enum kith_dns_type type,
		    struct kith_addr *addr)
{
	struct kith_dns_meaning meaning;
	const struct kith_member *m;
	struct kith_dns_name name;

	if (!kith_dns_name_read(&name, host))
		return false;
	kith_dns_name_mean(&meaning, &name, a->set.domains, a->set.domain_count);
	if (meaning.kind == KITH_DNS_ADDR) {
		*addr = meaning.addr;
		return kith_dns_fits(addr, type);
	}
	m = meaning.kind == KITH_DNS_NODE ? kith_dns_member(a, meaning.name, meaning.zone) : NULL;
	return m != NULL && member_addr(m, type, addr);
}

/* The first address of the type's family: one share of the work for one instance. */
static bool addr_of(const struct kith_dns_answer *a, const struct kith_offer *o, enum kith_dns_type type,
		    struct kith_addr *addr)
{
	struct kith_bytes text;
	bool has_own = false;
	size_t at = 0;

	while (kith_text_next(o->service.addrs, &at, &text)) {
		has_own = true;
		if (is_addr(text, addr) ? kith_dns_fits(addr, type) : resolve(a, text, type, addr))
			return true;
	}
	return !has_own && member_addr(o->member, type, addr);
}

/* --- addresses ------------------------------------------------------------------------------- */

/* Writes an address unless the answer has it. Returns false when the message is full. */
static bool put_addr_once(struct kith_dns_answer *a, const struct kith_addr *addr)
{
	const size_t len = addr->family == 4 ? 4 : 16;
	uint16_t *at = kith_dns_once(&a->hosts, addr->ip, len);

	if (*at != 0)
		return true;
	if (!kith_dns_put_service_addr(a, addr))
		return false;
	*at = (uint16_t)(kith_dns_at(&a->w) - len);
	return true;
}

/* Looks up the instance's host name, unless it lies in a served domain: that would loop. */
static struct kith_dns_lookup look_up(struct kith_dns_answer *a, const struct kith_offer *o)
{
	struct kith_dns_lookup found = {.count = 0};
	struct kith_dns_meaning meaning;
	struct kith_dns_name name;
	struct kith_bytes host;
	struct kith_addr addr;

	if (!own_place(o, &addr, &host) || host.len == 0 || !kith_dns_name_read(&name, host))
		return found;
	kith_dns_name_mean(&meaning, &name, a->set.domains, a->set.domain_count);
	if (meaning.kind != KITH_DNS_FOREIGN)
		return found;
	if (a->lookup != NULL)
		found = a->lookup(a->lookup_ctx, host);
	a->has_unknown_host |= found.count == 0;
	a->has_pending_host |= found.is_pending;
	return found;
}

static bool put_shuffled(struct kith_dns_answer *a, const struct kith_dns_lookup *found,
			 enum kith_dns_type type)
{
	uint32_t order[LOOKUP_ADDRS_MAX], count = 0;

	for (uint32_t i = 0; i < found->count && count < LOOKUP_ADDRS_MAX; i++)
		if (kith_dns_fits(&found->addrs[i], type))
			order[count++] = i;
	kith_rng_shuffle(&a->rng, order, count);
	for (uint32_t i = 0; i < count; i++)
		if (!put_addr_once(a, &found->addrs[order[i]]))
			return false;
	return true;
}

static bool put_outside_addrs(struct kith_dns_answer *a, enum kith_dns_type type)
{
	kith_dns_once_init(&a->hosts, &a->w, &a->rng, KITH_DNS_ONCE_ROOM / 2);
	for (uint32_t i = 0; i < a->picked.count && i < LOOKUPS_MAX; i++) {
		const struct kith_dns_lookup found = look_up(a, kith_dns_picked_at(&a->picked, i));

		if (!put_shuffled(a, &found, type))
			return false;
	}
	return true;
}

static bool has_addrs(const struct kith_dns_answer *a)
{
	struct kith_addr addr;

	for (uint32_t i = 0; i < a->picked.count; i++) {
		const struct kith_offer *o = kith_dns_picked_at(&a->picked, i);

		if (addr_of(a, o, KITH_DNS_TYPE_A, &addr) || addr_of(a, o, KITH_DNS_TYPE_AAAA, &addr))
			return true;
	}
	return false;
}

static bool put_addrs(struct kith_dns_answer *a, enum kith_dns_type type)
{
	struct kith_addr addr;

	if (!has_addrs(a))
		return put_outside_addrs(a, type);
	kith_dns_once_init(&a->hosts, &a->w, &a->rng, a->picked.count);
	for (uint32_t i = 0; i < a->picked.count; i++)
		if (addr_of(a, kith_dns_picked_at(&a->picked, i), type, &addr) && !put_addr_once(a, &addr))
			return false;
	return true;
}

static void answer_chain(struct kith_dns_answer *a);

/* Adds the addresses of the CNAME's target, the picked instance `i`: a stub resolver follows no CNAME. */
static void follow_alias(struct kith_dns_answer *a, uint32_t i, const struct kith_dns_name *host)
{
	const uint32_t count = a->picked.count;

	a->alias = kith_dns_at(&a->w) - host->len;
	a->picked.count = i + 1; /* the earlier ones have no valid name */
	answer_chain(a);
	a->picked.count = count;
}

/* Writes a CNAME to the host name of the first picked instance. */
static void put_alias(struct kith_dns_answer *a)
{
	for (uint32_t i = 0; i < a->picked.count; i++) {
		struct kith_dns_name host;
		struct kith_bytes text;
		struct kith_addr addr;

		if (!own_place(kith_dns_picked_at(&a->picked, i), &addr, &text) || addr.family != 0 ||
		    !kith_dns_name_read(&host, text))
			continue;
		if (kith_dns_put_name(a, KITH_DNS_TYPE_CNAME, &host) && a->q->type != KITH_DNS_TYPE_ANY)
			follow_alias(a, i, &host);
		return;
	}
}

/* A CNAME excludes every other record at its name (RFC 1034, 3.6.2). A service is therefore an alias only
 * if no instance has a port or a known address. All instances count, because the picked ones vary with the
 * query type. */
static bool is_alias(const struct kith_dns_answer *a)
{
	struct kith_addr addr;

	for (uint32_t i = 0; i < a->picked.range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&a->picked.range, i);

		if (o->service.port != 0 || addr_of(a, o, KITH_DNS_TYPE_A, &addr) ||
		    addr_of(a, o, KITH_DNS_TYPE_AAAA, &addr))
			return false;
	}
	return true;
}

static void answer_addrs(struct kith_dns_answer *a)
{
	if (kith_dns_asks(a, KITH_DNS_TYPE_A) && !put_addrs(a, KITH_DNS_TYPE_A))
		return;
	if (kith_dns_asks(a, KITH_DNS_TYPE_AAAA))
		(void)put_addrs(a, KITH_DNS_TYPE_AAAA);
}

/* --- SRV ------------------------------------------------------------------------------------- */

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

/* false: it is nowhere. */
static bool find_target(const struct kith_dns_answer *a, const struct kith_offer *o,
			struct kith_dns_name *name, struct kith_dns_target *t)
{
	const struct kith_dns_name *domain = &a->set.domains[a->meaning.domain];
	struct kith_bytes text;

	*t = (struct kith_dns_target){.member = NULL};
	if (own_place(o, &t->addr, &text))
		return t->addr.family != 0 ? addr_name(name, &t->addr, domain)
					   : kith_dns_name_read(name, text);
	if (!kith_directory_index(a->directory, o->member).is_hidden &&
	    kith_dns_node_name(name, o->member, domain)) {
		t->member = o->member;
		return true;
	}
	/* A name that another member has, too, or that the DNS cannot spell, like "a..b". */
	t->addr = o->member->addrs[0];
	return o->member->addr_count > 0 && addr_name(name, &t->addr, domain);
}

static bool put_srv(struct kith_dns_answer *a, const struct kith_offer *o,
		    const struct kith_dns_name *target)
{
	kith_dns_record(&a->w, KITH_DNS_ANSWER, KITH_DNS_QUESTION, KITH_DNS_TYPE_SRV, a->set.ttl_s);
	kith_dns_put_u16(&a->w, SRV_PRIORITY);
	kith_dns_put_u16(&a->w, o->service.weight);
	kith_dns_put_u16(&a->w, o->service.port);
	kith_dns_put_bytes(&a->w, target->b, target->len);
	return kith_dns_record_end(&a->w);
}

/* One port of one host is one instance to whoever asks, even if it was registered twice. false: there is no
 * room for it. */
static bool put_place(struct kith_dns_answer *a, const struct kith_offer *o)
{
	uint8_t place[2 + KITH_DNS_NAME_MAX] = {(uint8_t)(o->service.port >> 8), (uint8_t)o->service.port};
	struct kith_dns_target t;
	struct kith_dns_name name;
	uint16_t *said, *host;

	if (!find_target(a, o, &name, &t))
		return true;
	memcpy(place + 2, name.b, name.len);
	said = kith_dns_once(&a->places, place, 2u + name.len);
	if (*said != 0)
		return true;
	if (!put_srv(a, o, &name))
		return false;
	t.at = (uint16_t)(kith_dns_at(&a->w) - name.len);
	*said = t.at - 2;
	host = kith_dns_once(&a->hosts, name.b, name.len);
	if (*host != 0)
		return true;
	*host = t.at;
	KITH_ASSERT(a->target_count < KITH_DNS_TARGETS_MAX);
	a->targets[a->target_count++] = t;
	return true;
}

static void answer_srv(struct kith_dns_answer *a)
{
	bool has_room = true;

	kith_dns_once_init(&a->places, &a->w, &a->rng, a->picked.count);
	kith_dns_once_init(&a->hosts, &a->w, &a->rng, a->picked.count);
	a->target_count = 0;
	for (uint32_t i = 0; i < a->picked.count && has_room; i++)
		has_room = put_place(a, kith_dns_picked_at(&a->picked, i));
	for (uint32_t i = 0; i < a->target_count && has_room; i++) {
		const struct kith_dns_target *t = &a->targets[i];

		if (t->member != NULL)
			has_room = kith_dns_add_addrs(a, t->at, t->member);
		else if (t->addr.family != 0)
			has_room = kith_dns_put_addr(a, KITH_DNS_ADDITIONAL, t->at, &t->addr);
	}
}

/* --- all ------------------------------------------------------------------------------------- */

/* Replaces a failover list with the entry that answers, or else with a name that no service has. */
static void follow_list(const struct kith_dns_answer *a, struct kith_dns_meaning *m)
{
	const struct kith_failover_entry *e = NULL;
	const struct kith_failover *list;

	if (!m->is_failover)
		return;
	list = kith_failover_find(a->directory, m->name);
	if (list != NULL && !m->has_tag && m->zone.len == 0)
		e = kith_failover_choose(a->directory, list, a->set.only_passing);
	m->name = kith_bytes_of(e != NULL ? e->service : "");
	if (e == NULL)
		return;
	m->zone = kith_bytes_of(kith_failover_zone(a->directory, e));
	m->tag = kith_bytes_of(e->tag);
	m->has_tag = m->tag.len > 0;
}

/* An instance at a host name may have either family. */
static bool has_family(const void *ctx, const struct kith_offer *o)
{
	const struct kith_dns_answer *a = ctx;
	const bool is_v4 = a->q->type == KITH_DNS_TYPE_A;
	struct kith_addr addr;

	return addr_of(a, o, is_v4 ? KITH_DNS_TYPE_A : KITH_DNS_TYPE_AAAA, &addr) ||
	       !addr_of(a, o, is_v4 ? KITH_DNS_TYPE_AAAA : KITH_DNS_TYPE_A, &addr);
}

/* Selects the instances of a service into a->picked. Returns false without memory. */
static bool pick(struct kith_dns_answer *a, const struct kith_dns_meaning *meaning, bool wants_srv)
{
	const struct kith_member *self = a->directory->self;
	const bool wants_family = a->q->type == KITH_DNS_TYPE_A || a->q->type == KITH_DNS_TYPE_AAAA;
	const struct kith_dns_wanted wanted = {
		.name = meaning->name,
		.tag = meaning->tag,
		.zone = meaning->zone,
		.has_tag = meaning->has_tag,
		.only_passing = a->set.only_passing,
		.no_idle = !wants_srv,
		.prefer = meaning->zone.len == 0 && self != NULL ? a->set.prefer : KITH_DNS_PREFER_ANY,
		.zone_min = a->set.zone_min,
		.own_zone = self != NULL ? kith_bytes_of(self->zone) : (struct kith_bytes){0},
		.near = &a->near,
		.has_type = wants_family ? has_family : NULL,
		.ctx = a,
	};

	if ((wanted.prefer == KITH_DNS_PREFER_NEAREST &&
	     kith_near_update(&a->near, a->directory, a->unix_s) != 0) ||
	    kith_dns_pick(&a->picked, a->directory, &wanted, &a->rng, a->directory->alloc) != 0) {
		a->has_memory = false;
		return false;
	}
	return true;
}

/* Returns whether the picked instances have no address and the first one names another service. */
static bool names_service(const struct kith_dns_answer *a, struct kith_dns_name *name,
			  struct kith_dns_meaning *next)
{
	struct kith_bytes host;
	struct kith_addr addr;

	if (a->picked.count == 0 || has_addrs(a) ||
	    !own_place(kith_dns_picked_at(&a->picked, 0), &addr, &host) || !kith_dns_name_read(name, host))
		return false;
	kith_dns_name_mean(next, name, a->set.domains, a->set.domain_count);
	return next->kind == KITH_DNS_SERVICE && !next->is_srv && kith_dns_find_zone(a, &next->zone);
}

/* Answers with the addresses at the end of a chain of services. Preserves a->picked for kith dns. */
static void answer_chain(struct kith_dns_answer *a)
{
	const struct kith_dns_picked first = a->picked;
	struct kith_dns_meaning next;
	struct kith_dns_name name;
	int hops = 0;

	while (hops < HOPS_MAX && names_service(a, &name, &next)) {
		if (hops++ == 0)
			a->picked = (struct kith_dns_picked){.places = NULL};
		follow_list(a, &next);
		if (!pick(a, &next, false))
			break;
	}
	answer_addrs(a);
	if (hops > 0)
		kith_dns_picked_fini(&a->picked, a->directory->alloc);
	a->picked = first;
}

bool kith_dns_service(struct kith_dns_answer *a)
{
	const bool wants_srv = a->meaning.is_srv || a->q->type == KITH_DNS_TYPE_SRV;

	follow_list(a, &a->meaning);
	if (!pick(a, &a->meaning, wants_srv))
		return false;
	if (a->picked.count == 0)
		return a->picked.is_above;
	if (!a->meaning.is_srv && is_alias(a))
		put_alias(a);
	else if (!wants_srv)
		answer_chain(a);
	else if (kith_dns_asks(a, KITH_DNS_TYPE_SRV))
		answer_srv(a);
	return true;
}
