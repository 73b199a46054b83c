/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_service.h"
#include "base/addr.h"
#include "base/mem.h"
#include "directory/failover.h"
#include "directory/pause.h"
#include "front/dns/dns_record.h"
#include "front/dns/dns_srv.h"

#include <string.h>

enum {
	LOOKUP_ADDRS_MAX = 32, /* of one outside host name */
	HOPS_MAX = 4,    /* from one service to another */
	NAMES_MAX = 16   /* host names and service names that one answer follows */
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
static bool resolve(struct kith_dns_answer *a, struct kith_bytes host, enum kith_dns_type type,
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
	a->follows_name |= meaning.kind == KITH_DNS_NODE || meaning.kind == KITH_DNS_SERVICE;
	a->picked.is_fleeting |= meaning.kind == KITH_DNS_NODE;
	m = meaning.kind == KITH_DNS_NODE ? kith_dns_member(a, meaning.name, meaning.zone) : NULL;
	return m != NULL && member_addr(m, type, addr) &&
	       addr->family != kith_families_omitted(a->directory, m);
}

/* The first address of the type's family: one share of the work for one instance. */
static bool addr_of(struct kith_dns_answer *a, const struct kith_offer *o, enum kith_dns_type type,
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

/* --- selection ------------------------------------------------------------------------------- */

/* Replaces a failover list with the entry that answers, or else with a name that no service has. */
static void follow_list(struct kith_dns_answer *a, struct kith_dns_meaning *m)
{
	const struct kith_failover_entry *e = NULL;
	const struct kith_failover *list;

	if (!m->is_failover)
		return;
	list = kith_failover_find(a->directory, m->name);
	if (list != NULL && !m->has_tag && m->zone.len == 0) {
		e = kith_failover_choose(a->directory, list, a->set.only_passing, a->purpose);
		a->has_pending_test |= a->purpose != KITH_FOR_REMOTE &&
				       kith_failover_look_up(a->directory, list, e, a->now);
	}
	m->name = kith_bytes_of(e != NULL ? e->service : "");
	if (e == NULL)
		return;
	m->zone = kith_bytes_of(kith_failover_zone(a->directory, e));
	m->list_tags = e->tags;
}

/* An instance at a host name may have either family. */
static bool has_family(void *ctx, const struct kith_offer *o)
{
	struct kith_dns_answer *a = ctx;
	const bool is_v4 = a->q->type == KITH_DNS_TYPE_A;
	struct kith_addr addr;

	return addr_of(a, o, is_v4 ? KITH_DNS_TYPE_A : KITH_DNS_TYPE_AAAA, &addr) ||
	       !addr_of(a, o, is_v4 ? KITH_DNS_TYPE_AAAA : KITH_DNS_TYPE_A, &addr);
}

/* Selects the instances of a service into a->picked. Returns false without memory. */
static bool pick(struct kith_dns_answer *a, const struct kith_dns_meaning *meaning, bool wants_srv)
{
	const struct kith_member *self = a->directory->self;
	const uint8_t family = kith_dns_family(a);
	struct kith_dns_wanted wanted = {
		.name = meaning->name,
		.tag = meaning->tag,
		.zone = meaning->zone,
		.port = meaning->port,
		.list_tags = meaning->list_tags,
		.has_port = meaning->has_port,
		.has_tag = meaning->has_tag,
		.only_passing = a->set.only_passing,
		.purpose = a->purpose,
		.no_idle = !wants_srv,
		.prefer = KITH_DNS_PREFER_ANY,
		.zone_min = a->set.zone_min,
		.near = &a->near,
		.has_type = family != 0 ? has_family : NULL,
		.ctx = a,
		.family = family,
		.is_fresh = a->is_explained,
	};

	if (meaning->is_peers) {
		wanted.is_peers = true;
		wanted.no_idle = false;
	} else if (a->set.prefer != KITH_DNS_PREFER_ANY && meaning->zone.len == 0 && self != NULL) {
		wanted.prefer = a->set.prefer;
		wanted.own_zone = kith_bytes_of(self->zone);
	}
	if ((wanted.prefer == KITH_DNS_PREFER_NEAREST &&
	     kith_near_update(&a->near, a->directory, a->unix_s) != 0) ||
	    kith_dns_pick(&a->picked, a->directory, &wanted, &a->rng) != 0) {
		a->has_memory = false;
		return false;
	}
	if (a->purpose != KITH_FOR_REMOTE && !meaning->is_peers) {
		a->has_pending_test |= kith_closed_look_up(a->directory, meaning->name, a->now);
		if (a->picked.count > 0 && a->now >= a->picked.choice->noted_until) {
			a->picked.choice->noted_until = a->now + KITH_SECOND;
			for (uint32_t i = 0; i < a->picked.count; i++)
				kith_closed_note_answer(a->directory, a->picked.choice->offers[i], a->now);
		}
	}
	/* No test of families changes an A record while IPv4 is the main family. */
	if (a->picked.count > 0 && kith_families_look_up(a->directory, meaning->name, a->now))
		a->has_pending_test |= family != 4 || a->directory->families.first_family != 4 ||
				       a->directory->families.is_doubted;
	a->w.is_stale |= a->picked.count > 0 && a->picked.choice->is_stale;
	return true;
}

/* --- addresses ------------------------------------------------------------------------------- */

/* Writes an address unless the answer has it. Returns false when the message is full. */
static bool put_addr_once(struct kith_dns_answer *a, const struct kith_addr *addr)
{
	const size_t len = addr->family == 4 ? 4 : 16;
	uint16_t *at = kith_dns_once(&a->hosts, addr->ip, len);

	if (*at == 0) {
		if (!kith_dns_put_service_addr(a, addr))
			return false;
		*at = (uint16_t)(kith_dns_at(&a->w) - len);
	}
	a->addrs_put++;
	return true;
}

static struct kith_dns_lookup look_up(struct kith_dns_answer *a, struct kith_bytes host,
				      enum kith_dns_type type)
{
	const bool may_look = a->lookup != NULL && !kith_pause_forbids(a->directory);
	struct kith_dns_lookup found =
		may_look ? a->lookup(a->lookup_ctx, host) : (struct kith_dns_lookup){.count = 0};

	if (found.early_count > 0 && kith_dns_fits(found.early, type))
		found = (struct kith_dns_lookup){.addrs = found.early, .count = found.early_count};
	a->has_known_host |= found.count > 0;
	a->has_unknown_host |= found.count == 0;
	a->has_pending_host |= found.is_pending;
	a->has_slow_host |= found.is_slow;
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

/* Returns the address of picked instance i. The memo of an A or AAAA query keeps it, because reading it
 * from the instance and its owner would miss the processor's cache. */
static bool picked_addr(struct kith_dns_answer *a, uint32_t i, enum kith_dns_type type,
			struct kith_addr *addr)
{
	const struct kith_offer *o = kith_dns_picked_at(&a->picked, i);
	const struct kith_dns_choice *c = a->picked.choice;
	struct kith_addr *known = type == a->q->type ? &c->addrs[c->order[i]] : NULL;

	if (known != NULL && known->family != 0)
		*addr = *known;
	else if (!addr_of(a, o, type, addr))
		return false;
	else if (known != NULL && !a->picked.is_fleeting)
		*known = *addr;
	return true;
}

static bool has_addrs(struct kith_dns_answer *a)
{
	struct kith_addr addr;

	for (uint32_t i = 0; i < a->picked.count; i++)
		if (picked_addr(a, i, KITH_DNS_TYPE_A, &addr) ||
		    picked_addr(a, i, KITH_DNS_TYPE_AAAA, &addr))
			return true;
	return false;
}

static bool put_addrs(struct kith_dns_answer *a, enum kith_dns_type type, int hops);

/* Writes the addresses of another service. Preserves a->picked. */
static bool put_service(struct kith_dns_answer *a, struct kith_dns_meaning *service,
			enum kith_dns_type type, int hops)
{
	struct kith_dns_picked outer = a->picked;
	bool has_room;

	kith_dns_draw(&outer, outer.count); /* the other service may reorder or drop the memo */
	outer.choice = NULL;
	a->picked = (struct kith_dns_picked){.offers = NULL};
	follow_list(a, service);
	has_room = pick(a, service, false) && put_addrs(a, type, hops);
	kith_mem_free(a->directory->alloc, a->picked.offers);
	a->picked = outer;
	return has_room;
}

/* Writes the addresses behind an instance's host name. A name in a served domain is never looked up,
 * because that would loop. */
static bool put_host(struct kith_dns_answer *a, const struct kith_offer *o, enum kith_dns_type type,
		     int hops)
{
	struct kith_dns_meaning meaning;
	struct kith_dns_name name;
	struct kith_bytes host;
	struct kith_addr addr;

	a->names_left--;
	if (!own_place(o, &addr, &host) || host.len == 0 || !kith_dns_name_read(&name, host))
		return true;
	kith_dns_name_mean(&meaning, &name, a->set.domains, a->set.domain_count);
	if (meaning.kind == KITH_DNS_FOREIGN) {
		const struct kith_dns_lookup found = look_up(a, host, type);

		return put_shuffled(a, &found, type);
	}
	if (hops == HOPS_MAX || meaning.kind != KITH_DNS_SERVICE || meaning.is_srv ||
	    !kith_dns_find_scope(a, &meaning))
		return true;
	return put_service(a, &meaning, type, hops + 1);
}

/* Like put_host() for picked instance i, and records a host name that leads nowhere. */
static bool put_picked_host(struct kith_dns_answer *a, uint32_t i, enum kith_dns_type type, int hops)
{
	const bool had_known_host = a->has_known_host;
	bool has_room;

	a->has_known_host = false;
	has_room = put_host(a, kith_dns_picked_at(&a->picked, i), type, hops);
	if (!a->has_known_host)
		kith_dns_picked_omit(&a->picked, i, i + 1, KITH_DNS_WHY_UNRESOLVED);
	a->has_known_host |= had_known_host;
	return has_room;
}

/* Records the instances that an answer of direct addresses passes over. */
static void omit_host_names(struct kith_dns_answer *a)
{
	struct kith_addr addr;

	for (uint32_t i = 0; i < a->picked.count; i++)
		if (!picked_addr(a, i, KITH_DNS_TYPE_A, &addr) &&
		    !picked_addr(a, i, KITH_DNS_TYPE_AAAA, &addr))
			kith_dns_picked_omit(&a->picked, i, i + 1, KITH_DNS_WHY_HOSTNAME);
}

static void begin_addrs(struct kith_dns_answer *a, uint32_t most)
{
	kith_dns_once_init(&a->hosts, &a->w, &a->rng, most);
	a->names_left = NAMES_MAX;
}

/* Host names count only if no picked instance has an address. Returns false when the answer is full. */
static bool put_addrs(struct kith_dns_answer *a, enum kith_dns_type type, int hops)
{
	const bool is_direct = has_addrs(a);
	/* With this count, an answer can skip the instances that only repeat an address or have none. */
	uint32_t *distinct = is_direct ? &a->picked.choice->addr_counts[type == KITH_DNS_TYPE_AAAA] : NULL;
	const uint32_t first = a->w.counts[KITH_DNS_ANSWER];
	bool has_room = true;
	uint32_t i = 0;

	if (hops == 0)
		begin_addrs(a, is_direct ? a->picked.count : KITH_DNS_ONCE_ROOM / 2);
	a->has_known_host |= is_direct;
	if (is_direct && a->picked.whys != NULL)
		omit_host_names(a);
	while (i < a->picked.count && has_room &&
	       (is_direct ? a->w.counts[KITH_DNS_ANSWER] - first < *distinct : a->names_left > 0)) {
		const uint32_t before = a->addrs_put;
		struct kith_addr addr;

		has_room = is_direct ? !picked_addr(a, i, type, &addr) || put_addr_once(a, &addr)
				     : put_picked_host(a, i, type, hops);
		if (a->addrs_put != before)
			kith_dns_picked_name(&a->picked, i);
		i += has_room || a->addrs_put != before;
	}
	if (is_direct && has_room && hops == 0 && !a->picked.is_fleeting)
		*distinct = a->w.counts[KITH_DNS_ANSWER] - first;
	kith_dns_picked_omit(&a->picked, i, a->picked.count, KITH_DNS_WHY_LIMIT);
	return has_room;
}

/* --- aliases --------------------------------------------------------------------------------- */

/* How well a host name serves as the target of a CNAME, from worst to best. */
enum target { TARGET_INVALID, TARGET_UNKNOWN, TARGET_OTHER_FAMILY, TARGET_GOOD };

/* Starts the answer anew with a CNAME to the instance's host name. An address query also gets the
 * addresses, because a stub resolver follows no CNAME. */
static enum target try_alias(struct kith_dns_answer *a, const struct kith_offer *o)
{
	const enum kith_dns_type type = (enum kith_dns_type)a->q->type;
	const uint32_t before = a->addrs_put;
	struct kith_dns_name host;
	struct kith_bytes text;
	struct kith_addr addr;

	if (!own_place(o, &addr, &text) || addr.family != 0 || !kith_dns_name_read(&host, text))
		return TARGET_INVALID;
	kith_dns_restart(&a->w);
	if (!kith_dns_put_name(a, KITH_DNS_TYPE_CNAME, &host) ||
	    (type != KITH_DNS_TYPE_A && type != KITH_DNS_TYPE_AAAA))
		return TARGET_GOOD;
	a->alias = kith_dns_at(&a->w) - host.len;
	a->has_known_host = false;
	if (!put_host(a, o, type, 0) || a->addrs_put != before)
		return TARGET_GOOD;
	return a->has_known_host ? TARGET_OTHER_FAMILY : TARGET_UNKNOWN;
}

/* Writes a CNAME to the first picked instance whose host name serves best. */
static void put_alias(struct kith_dns_answer *a)
{
	enum target best = TARGET_INVALID;
	uint32_t chosen = 0, i = 0;

	begin_addrs(a, KITH_DNS_ONCE_ROOM / 2);
	for (; i < a->picked.count && a->names_left > 0 && best != TARGET_GOOD; i++) {
		const enum target target = try_alias(a, kith_dns_picked_at(&a->picked, i));

		if (target <= TARGET_UNKNOWN)
			kith_dns_picked_omit(&a->picked, i, i + 1, KITH_DNS_WHY_UNRESOLVED);
		if (target > best) {
			best = target;
			chosen = i;
		}
	}
	if (best == TARGET_INVALID)
		return;
	a->names_left = NAMES_MAX;
	if (chosen + 1 < i)
		(void)try_alias(a, kith_dns_picked_at(&a->picked, chosen));
	kith_dns_picked_omit(&a->picked, i, a->picked.count, KITH_DNS_WHY_ALIAS);
	kith_dns_picked_name(&a->picked, chosen);
}

/* A CNAME excludes every other record at its name (RFC 1034, 3.6.2). A service is therefore an alias only
 * if no instance has a port or a known address. All instances count, because the picked ones vary with the
 * query type. */
static bool is_alias(struct kith_dns_answer *a)
{
	struct kith_offer_range range;
	struct kith_addr addr;

	if (a->picked.choice->has_port)
		return false;
	range = kith_directory_offers(a->directory, a->meaning.name);
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);

		if (o->service.port != 0 || addr_of(a, o, KITH_DNS_TYPE_A, &addr) ||
		    addr_of(a, o, KITH_DNS_TYPE_AAAA, &addr))
			return false;
	}
	return true;
}

static void answer_addrs(struct kith_dns_answer *a)
{
	const bool has_room = !kith_dns_asks(a, KITH_DNS_TYPE_A) || put_addrs(a, KITH_DNS_TYPE_A, 0);

	if (!kith_dns_asks(a, KITH_DNS_TYPE_AAAA))
		return;
	if (has_room)
		(void)put_addrs(a, KITH_DNS_TYPE_AAAA, 0);
	else
		kith_dns_picked_omit(&a->picked, 0, a->picked.count, KITH_DNS_WHY_LIMIT);
}

/* Peers are a list, not a choice. libnss_kith omits IPv6 addresses of a choice, so each instance must
 * remain reachable by IPv4. */
static bool is_choice(struct kith_dns_answer *a)
{
	struct kith_dns_choice *memo = a->picked.choice;
	struct kith_addr addr;

	if (!a->is_nss || a->meaning.is_peers)
		return false;
	if (a->q->type != KITH_DNS_TYPE_AAAA || (memo != NULL && memo->all_have_ipv4))
		return true;
	for (uint32_t i = 0; i < a->picked.count; i++)
		if (!addr_of(a, kith_dns_picked_at(&a->picked, i), KITH_DNS_TYPE_A, &addr))
			return false;
	if (memo != NULL)
		memo->all_have_ipv4 = !a->picked.is_fleeting;
	return true;
}

/* --- all ------------------------------------------------------------------------------------- */

/* Labels such as _admin._tcp are tags while an instance answers to them, and otherwise name a port. */
static bool answer_named_port(struct kith_dns_answer *a, struct kith_bytes name)
{
	const bool is_above = a->picked.is_above;

	a->meaning.name = name;
	if (!kith_dns_name_take_port(&a->meaning))
		return is_above;
	follow_list(a, &a->meaning);
	if (!pick(a, &a->meaning, true))
		return false;
	if (a->picked.count > 0 && a->meaning.port.len > 0 && kith_dns_asks(a, KITH_DNS_TYPE_SRV))
		kith_dns_srv(a);
	return is_above || a->picked.count > 0;
}

bool kith_dns_service(struct kith_dns_answer *a)
{
	const bool wants_srv = a->meaning.is_srv || a->q->type == KITH_DNS_TYPE_SRV;
	const struct kith_bytes name = a->meaning.name;

	follow_list(a, &a->meaning);
	if (!pick(a, &a->meaning, wants_srv))
		return false;
	if (a->picked.count == 0)
		return answer_named_port(a, name);
	if (!a->meaning.is_srv && is_alias(a))
		put_alias(a);
	else if (!wants_srv)
		answer_addrs(a);
	else if (kith_dns_asks(a, KITH_DNS_TYPE_SRV))
		kith_dns_srv(a);
	a->w.is_choice = is_choice(a);
	return true;
}
