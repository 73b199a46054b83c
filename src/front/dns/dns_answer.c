/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_answer.h"
#include "base/addr.h"
#include "directory/early.h"
#include "directory/peers.h"
#include "directory/targets.h"
#include "front/dns/dns_record.h"
#include "front/dns/dns_service.h"

#include <string.h>

/* --- nodes ----------------------------------------------------------------------------------- */

static bool is_in_zone(const struct kith_dns_answer *a, const struct kith_member *m)
{
	return a->meaning.zone.len == 0 ||
	       kith_fold_compare(kith_bytes_of(m->zone), a->meaning.zone) == 0;
}

/* One that left has no name any more; one that failed keeps it, for whoever wants to see to it. */
static bool is_listed(const struct kith_dns_answer *a, const struct kith_member *m)
{
	return m->status != KITH_STATUS_LEFT && is_in_zone(a, m);
}

static bool is_above_nodes(const struct kith_dns_answer *a)
{
	const struct kith_directory *d = a->directory;

	if (!kith_directory_has_suffix(d, a->meaning.name))
		return false;
	for (uint32_t i = 0; i < d->member_count; i++)
		if (is_listed(a, kith_directory_by_id(d, i)) &&
		    kith_dns_is_above(a->meaning.name, kith_bytes_of(kith_directory_by_id(d, i)->name)))
			return true;
	return false;
}

/* The addresses and tags of a member that are asked for. */
static void put_member(struct kith_dns_answer *a, const struct kith_member *m, bool has_tags)
{
	struct kith_bytes key = {0}, value = {0};
	size_t at = 0;

	if (kith_dns_asks(a, KITH_DNS_TYPE_A) &&
	    !kith_dns_put_addrs(a, KITH_DNS_ANSWER, KITH_DNS_QUESTION, m, KITH_DNS_TYPE_A))
		return;
	if (kith_dns_asks(a, KITH_DNS_TYPE_AAAA) &&
	    (a->may_lack_ipv4 || kith_target_without_ipv6(a->directory, m, a->now) == NULL) &&
	    !kith_dns_put_addrs(a, KITH_DNS_ANSWER, KITH_DNS_QUESTION, m, KITH_DNS_TYPE_AAAA))
		return;
	if (!has_tags || !kith_dns_asks(a, KITH_DNS_TYPE_TXT))
		return;
	while (kith_tag_next(m->tags, &at, &key, &value))
		if (!kith_dns_put_txt(a, key, value))
			return;
}

static bool answer_node(struct kith_dns_answer *a)
{
	const struct kith_member *m = kith_directory_member(a->directory, a->meaning.name);

	if (m == NULL || !is_listed(a, m))
		return is_above_nodes(a);
	a->has_pending_test = kith_families_look_up_member(a->directory, m, kith_dns_family(a), a->now);
	put_member(a, m, true);
	return true;
}

/* --- the others ------------------------------------------------------------------------------ */

static bool answer_addr(struct kith_dns_answer *a)
{
	const struct kith_addr *addr = &a->meaning.addr;

	if (kith_dns_asks(a, addr->family == 4 ? KITH_DNS_TYPE_A : KITH_DNS_TYPE_AAAA))
		(void)kith_dns_put_addr(a, KITH_DNS_ANSWER, KITH_DNS_QUESTION, addr);
	return true;
}

static bool answer_reverse(struct kith_dns_answer *a)
{
	const struct kith_member *m = kith_directory_member_at(a->directory, a->meaning.addr);
	struct kith_dns_name name;

	if (m == NULL || m->status == KITH_STATUS_LEFT || kith_directory_index(a->directory, m).is_hidden ||
	    !kith_dns_node_name(&name, m, &a->set.domains[0]))
		return false;
	if (!kith_dns_asks(a, KITH_DNS_TYPE_PTR))
		return a->meaning.is_in_network; /* an empty answer needs a zone for its SOA */
	(void)kith_dns_put_name(a, KITH_DNS_TYPE_PTR, &name);
	return true;
}

static bool answer_apex(struct kith_dns_answer *a)
{
	size_t target;

	if (kith_dns_asks(a, KITH_DNS_TYPE_SOA))
		kith_dns_put_soa(a, KITH_DNS_ANSWER);
	if (!kith_dns_asks(a, KITH_DNS_TYPE_NS))
		return true;
	kith_dns_record(&a->w, KITH_DNS_ANSWER, KITH_DNS_QUESTION, KITH_DNS_TYPE_NS, a->set.ttl_s);
	target = kith_dns_at(&a->w);
	(void)kith_dns_put_server(a);
	if (kith_dns_record_end(&a->w) && a->directory->self != NULL)
		(void)kith_dns_add_addrs(a, target, a->directory->self);
	return true;
}

/* The name of the domain's server, which each member is. */
static bool answer_server(struct kith_dns_answer *a)
{
	if (a->directory->self != NULL)
		put_member(a, a->directory->self, false);
	return true;
}

/* --- zones ----------------------------------------------------------------------------------- */

static bool is_above_zones(const struct kith_dns_answer *a)
{
	const struct kith_directory *d = a->directory;

	for (uint32_t i = 0; i < d->zone_count; i++)
		if (kith_dns_is_above(a->meaning.zone, kith_bytes_of(kith_directory_zone(d, i))))
			return true;
	return kith_dns_is_above(a->meaning.zone, kith_bytes_of(a->set.cluster));
}

/* The cluster's own name, which is the data centre over HTTP, stands for all zones. */
static bool is_zone(const struct kith_dns_answer *a, struct kith_bytes *zone)
{
	if (kith_directory_has_zone(a->directory, *zone))
		return true;
	if (kith_fold_compare(*zone, kith_bytes_of(a->set.cluster)) != 0)
		return false;
	zone->len = 0;
	return true;
}

/* The zone that is named, which may be written "ZONE.dc", too; and whether there is such a one. */
static bool find_zone(const struct kith_dns_answer *a, struct kith_bytes *zone)
{
	const struct kith_bytes suffix = kith_bytes_of("dc");

	if (zone->len == 0 || is_zone(a, zone))
		return true;
	if (!kith_dns_is_above(suffix, *zone))
		return false;
	zone->len -= suffix.len + 1;
	return is_zone(a, zone);
}

bool kith_dns_asks_for_peers(const struct kith_dns_answer *a, const struct kith_dns_meaning *m)
{
	const struct kith_bytes label = kith_bytes_of(KITH_PEERS_LABEL);

	return m->zone.len == label.len && kith_fold_compare(m->zone, label) == 0 && !m->is_failover &&
	       m->kind != KITH_DNS_NODE && m->kind != KITH_DNS_ADDR &&
	       kith_peers_meaning(a->directory, a->set.cluster) == KITH_MEANS_PEERS;
}

bool kith_dns_find_scope(const struct kith_dns_answer *a, struct kith_dns_meaning *m)
{
	if (!kith_dns_asks_for_peers(a, m))
		return find_zone(a, &m->zone);
	m->is_peers = true;
	m->zone.len = 0;
	return true;
}

const struct kith_member *kith_dns_member(const struct kith_dns_answer *a, struct kith_bytes name,
					  struct kith_bytes zone)
{
	const struct kith_member *m = kith_directory_member(a->directory, name);

	if (m == NULL || m->status == KITH_STATUS_LEFT || !find_zone(a, &zone))
		return NULL;
	return zone.len == 0 || kith_fold_compare(kith_bytes_of(m->zone), zone) == 0 ? m : NULL;
}

/* Nothing is at a name that is only a part of others; but it is there (RFC 8020). */
static bool answer_missing_zone(const struct kith_dns_answer *a)
{
	return a->meaning.kind == KITH_DNS_ZONE &&
	       (is_above_zones(a) || kith_fold_compare(a->meaning.zone, kith_bytes_of("dc")) == 0);
}

/* --- all ------------------------------------------------------------------------------------- */

/* Writes the records; whether there is such a name. */
static bool answer(struct kith_dns_answer *a)
{
	if (a->meaning.is_failover && a->directory->routing.list_count == 0)
		return false;
	if (a->meaning.zone.len > 0 && !kith_dns_find_scope(a, &a->meaning))
		return answer_missing_zone(a);
	switch (a->meaning.kind) {
	case KITH_DNS_FOREIGN:
	case KITH_DNS_NOTHING:
		return false;
	case KITH_DNS_APEX:
		return answer_apex(a);
	case KITH_DNS_SERVER:
		return answer_server(a);
	case KITH_DNS_KEYWORD:
	case KITH_DNS_ZONE:
	case KITH_DNS_TAG: /* like _tcp, whether or not an instance has the tag */
		return true;
	case KITH_DNS_NODE:
		return answer_node(a);
	case KITH_DNS_SERVICE:
		return kith_dns_service(a);
	case KITH_DNS_ADDR:
		return answer_addr(a);
	case KITH_DNS_REVERSE:
		return answer_reverse(a);
	}
	return false;
}

/* Greetings can only add instances, and a lone host answers only for its own. Resolvers wait for both
 * families, so a name that has an instance may lack a type. */
static bool is_premature(const struct kith_dns_answer *a, bool exists)
{
	if (kith_early_is_greeting(a->directory) || kith_early_is_alone(a->directory))
		return !exists && a->meaning.kind != KITH_DNS_REVERSE;
	return a->w.counts[KITH_DNS_ANSWER] == 0 || a->follows_name;
}

unsigned kith_dns_answer_write(struct kith_dns_answer *a)
{
	bool exists;

	a->has_memory = true;
	a->has_known_host = a->has_unknown_host = a->has_slow_host = a->follows_name = false;
	a->alias = 0;
	a->picked.range.count = 0; /* those of the last question may be gone */
	a->picked.count = a->picked.named = 0;
	exists = answer(a);
	/* One host name that does not resolve must neither delay nor fail the service's other instances. */
	a->has_pending_host |= a->has_slow_host && !a->has_known_host;
	if (!a->has_memory ||
	    (a->has_unknown_host && !a->has_known_host && a->w.counts[KITH_DNS_ANSWER] == 0))
		return KITH_DNS_SERVFAIL;
	if (!kith_is_ready(a->directory) && is_premature(a, exists))
		return KITH_DNS_SERVFAIL;
	/* Of an address that is nobody's we know nothing, not even that it has no name. */
	if (a->meaning.kind == KITH_DNS_REVERSE && !a->meaning.is_in_network)
		return exists ? KITH_DNS_NOERROR : KITH_DNS_REFUSED;
	if (a->w.counts[KITH_DNS_ANSWER] == 0 && !a->w.is_cut)
		kith_dns_put_soa(a, KITH_DNS_AUTHORITY);
	return exists ? KITH_DNS_NOERROR : KITH_DNS_NXDOMAIN;
}
