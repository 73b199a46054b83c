/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_record.h"
#include "base/addr.h"
#include "front/dns/dns_nat.h"

#include <string.h>

enum {
	/* For nobody, since there are no secondaries: what Consul says. */
	SOA_REFRESH_S = 3600,
	SOA_RETRY_S = 600,
	SOA_EXPIRE_S = 86400,
	STRING_MAX = 255 /* of the strings that a TXT record is made of */
};

bool kith_dns_fits(const struct kith_addr *addr, enum kith_dns_type type)
{
	return addr->family == (type == KITH_DNS_TYPE_A ? 4 : 6);
}

bool kith_dns_put_addr(struct kith_dns_answer *a, enum kith_dns_section section, size_t owner,
		       const struct kith_addr *addr)
{
	const bool is_v4 = addr->family == 4;

	kith_dns_record(&a->w, section, owner, is_v4 ? KITH_DNS_TYPE_A : KITH_DNS_TYPE_AAAA, a->set.ttl_s);
	kith_dns_put_bytes(&a->w, addr->ip, is_v4 ? 4 : 16);
	return kith_dns_record_end(&a->w);
}

bool kith_dns_put_service_addr(struct kith_dns_answer *a, const struct kith_addr *addr)
{
	const unsigned written = a->w.counts[KITH_DNS_ANSWER] - (a->alias != 0 ? 1u : 0u);

	if (a->set.max_addrs > 0 && written >= a->set.max_addrs && a->q->type != KITH_DNS_TYPE_ANY &&
	    !a->meaning.is_peers)
		return false;
	return kith_dns_put_addr(a, KITH_DNS_ANSWER, a->alias != 0 ? a->alias : KITH_DNS_QUESTION, addr);
}

/* A member may list one host with two ports. With regions, and if an address does not answer, only the
 * first address of a family is given, because resolvers reorder records. An added address serves other
 * networks, and may be dead or billed in this one. */
static bool is_given(const struct kith_directory *d, const struct kith_member *m, uint8_t i)
{
	for (uint8_t j = 0; j < i; j++)
		if (m->addrs[j].family == m->addrs[i].family &&
		    (kith_regions_are_on(&d->regions) ||
		     kith_regions_reorders(&d->regions, m, m->addrs[i].family) ||
		     kith_node_is_added_address(d->node, &m->mid, &m->addrs[i]) ||
		     kith_addr_same_host(&m->addrs[j], &m->addrs[i])))
			return false;
	return true;
}

bool kith_dns_put_addrs(struct kith_dns_answer *a, enum kith_dns_section section, size_t owner,
			const struct kith_member *m, enum kith_dns_type type)
{
	const uint8_t omitted = kith_families_omitted(a->directory, m);

	if (type == KITH_DNS_TYPE_A && kith_dns_has_only_foreign_ipv4(a->directory, m))
		return true;
	for (uint8_t i = 0; i < m->addr_count; i++)
		if (m->addrs[i].family != omitted && kith_dns_fits(&m->addrs[i], type) &&
		    is_given(a->directory, m, i) && !kith_dns_put_addr(a, section, owner, &m->addrs[i]))
			return false;
	return true;
}

bool kith_dns_add_addrs(struct kith_dns_answer *a, size_t owner, const struct kith_member *m)
{
	const size_t at = kith_dns_at(&a->w);
	const uint16_t count = a->w.counts[KITH_DNS_ADDITIONAL];

	if (kith_dns_put_addrs(a, KITH_DNS_ADDITIONAL, owner, m, KITH_DNS_TYPE_A) &&
	    kith_dns_put_addrs(a, KITH_DNS_ADDITIONAL, owner, m, KITH_DNS_TYPE_AAAA))
		return true;
	kith_dns_cut_back(&a->w, at, count);
	return false;
}

size_t kith_dns_put_server(struct kith_dns_answer *a)
{
	static const uint8_t label[] = {2, 'n', 's'};
	size_t domain = KITH_DNS_QUESTION + a->meaning.apex;

	if (!a->meaning.is_in_network) {
		kith_dns_put_below(&a->w, "ns", domain);
		return domain;
	}
	kith_dns_put_bytes(&a->w, label, sizeof(label));
	domain = kith_dns_at(&a->w);
	kith_dns_put_bytes(&a->w, a->set.domains[0].b, a->set.domains[0].len);
	return domain;
}

void kith_dns_put_soa(struct kith_dns_answer *a, enum kith_dns_section section)
{
	const size_t apex = KITH_DNS_QUESTION + a->meaning.apex;
	size_t domain;

	kith_dns_record(&a->w, section, apex, KITH_DNS_TYPE_SOA, a->set.negative_ttl_s);
	domain = kith_dns_put_server(a);
	kith_dns_put_below(&a->w, "hostmaster", domain);
	kith_dns_put_u32(&a->w, a->unix_s);
	kith_dns_put_u32(&a->w, SOA_REFRESH_S);
	kith_dns_put_u32(&a->w, SOA_RETRY_S);
	kith_dns_put_u32(&a->w, SOA_EXPIRE_S);
	kith_dns_put_u32(&a->w, a->set.negative_ttl_s);
	(void)kith_dns_record_end(&a->w); /* an answer of one SOA always fits */
}

bool kith_dns_put_txt(struct kith_dns_answer *a, struct kith_bytes key, struct kith_bytes value)
{
	static const char bare[] = "rfc1035-";
	uint8_t text[2 * KITH_TAGS_MAX + 1];
	size_t len = 0, at = 0;

	if (2 * key.len + 1 + value.len > sizeof(text))
		return true; /* no member has such a one */
	if (key.len < sizeof(bare) - 1 || memcmp(key.p, bare, sizeof(bare) - 1) != 0) {
		for (size_t i = 0; i < key.len; i++) {
			if (key.p[i] == '=' || key.p[i] == '`') /* RFC 1464, 2 */
				text[len++] = '`';
			text[len++] = key.p[i];
		}
		text[len++] = '=';
	}
	memcpy(text + len, value.p, value.len);
	len += value.len;
	kith_dns_record(&a->w, KITH_DNS_ANSWER, KITH_DNS_QUESTION, KITH_DNS_TYPE_TXT, a->set.ttl_s);
	do {
		const uint8_t n = len - at < STRING_MAX ? (uint8_t)(len - at) : STRING_MAX;

		kith_dns_put_bytes(&a->w, &n, 1);
		kith_dns_put_bytes(&a->w, text + at, n);
		at += n;
	} while (at < len);
	return kith_dns_record_end(&a->w);
}

bool kith_dns_put_name(struct kith_dns_answer *a, enum kith_dns_type type,
		       const struct kith_dns_name *name)
{
	kith_dns_record(&a->w, KITH_DNS_ANSWER, KITH_DNS_QUESTION, (uint16_t)type, a->set.ttl_s);
	kith_dns_put_bytes(&a->w, name->b, name->len);
	return kith_dns_record_end(&a->w);
}

bool kith_dns_node_name(struct kith_dns_name *n, const struct kith_member *m,
			const struct kith_dns_name *domain)
{
	n->len = 0;
	return kith_dns_name_labels(n, kith_bytes_of(m->name)) &&
	       kith_dns_name_label(n, kith_bytes_of("node")) && kith_dns_name_end(n, domain);
}
