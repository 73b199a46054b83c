/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_tell.h"
#include "base/text.h"
#include "front/dns/dns_answer.h"
#include "front/dns/dns_record.h"
#include "api/state/omissions.h"

#include <ldns/ldns.h>
#include <stdlib.h>
#include <string.h>

enum { CLASS_IN = 1, RECURSION_DESIRED = 1, TYPE_TEXT_MAX = 16 };

/* --- the question ---------------------------------------------------------------------------- */

/* Reads the labels without the root. A dot after a backslash belongs to its label. */
static bool read_labels(struct kith_bytes text, struct kith_dns_name *name)
{
	uint8_t label[KITH_DNS_LABEL_MAX] = {0};
	size_t len = 0;

	name->len = 0;
	for (size_t i = 0; i <= text.len; i++) {
		if (i == text.len || text.p[i] == '.') {
			if (!kith_dns_name_label(name, (struct kith_bytes){label, len}))
				return false;
			len = 0;
			continue;
		}
		if (len == sizeof(label))
			return false;
		i += text.p[i] == '\\' && i + 1 < text.len && text.p[i + 1] == '.';
		label[len++] = text.p[i];
	}
	return true;
}

/* "web.service" is short for "web.service.kith.internal", unless it ends in a dot. */
static bool read_name(const struct kith_dns_settings *set, struct kith_bytes text,
		      struct kith_dns_name *name)
{
	const bool is_absolute = text.len > 0 && text.p[text.len - 1] == '.';
	struct kith_dns_meaning m;

	text.len -= is_absolute;
	if (!read_labels(text, name) || !kith_dns_name_end(name, NULL))
		return false;
	kith_dns_name_mean(&m, name, set->domains, set->domain_count);
	kith_dns_name_claim(&m, name, set->networks, set->network_count);
	if (m.kind != KITH_DNS_FOREIGN || is_absolute)
		return true;
	return read_labels(text, name) && kith_dns_name_end(name, &set->domains[0]);
}

static bool read_type(struct kith_bytes text, uint16_t *type)
{
	char word[TYPE_TEXT_MAX];
	unsigned number;

	*type = KITH_DNS_TYPE_ANY;
	if (text.len == 0)
		return true;
	if (text.len >= sizeof(word))
		return false;
	memcpy(word, text.p, text.len);
	word[text.len] = '\0';
	number = (unsigned)ldns_get_rr_type_by_name(word);
	*type = (uint16_t)number;
	return number > 0 && number <= UINT16_MAX; /* "TYPE65537" is no A */
}

/* RFC 1035, 4.1: a header and one question. */
static struct kith_bytes write_query(uint8_t out[KITH_DNS_QUERY_MAX], const struct kith_dns_name *name,
				     uint16_t type)
{
	const uint8_t header[KITH_DNS_HEADER] = {[2] = RECURSION_DESIRED, [5] = 1};
	const uint8_t tail[] = {(uint8_t)(type >> 8), (uint8_t)type, 0, CLASS_IN};

	memcpy(out, header, sizeof(header));
	memcpy(out + sizeof(header), name->b, name->len);
	memcpy(out + sizeof(header) + name->len, tail, sizeof(tail));
	return (struct kith_bytes){out, sizeof(header) + name->len + sizeof(tail)};
}

/* --- records --------------------------------------------------------------------------------- */

/* What ldns writes into memory of its own; "" without it. */
static void write_owned(struct kith_writer *w, const char *key, char *text)
{
	kith_write_key_text(w, key, text != NULL ? text : "");
	free(text);
}

/* The fields of its data, with a space between two. */
static void write_data(struct kith_writer *w, const ldns_rr *rr)
{
	char *text = ldns_rr2str(rr), *data = text;

	/* Owner, TTL, class and type come first, each with a tab behind it. */
	for (int i = 0; i < 4 && data != NULL; i++)
		data = strchr(data, '\t') != NULL ? strchr(data, '\t') + 1 : NULL;
	if (data != NULL)
		data[strcspn(data, "\n")] = '\0';
	kith_write_key_text(w, "data", data != NULL ? data : "");
	free(text);
}

static void write_records(struct kith_writer *w, const char *key, const ldns_rr_list *records)
{
	kith_write_key_array(w, key);
	for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
		const ldns_rr *rr = ldns_rr_list_rr(records, i);

		kith_write_map(w);
		write_owned(w, "name", ldns_rdf2str(ldns_rr_owner(rr)));
		kith_write_key_u64(w, "ttl_s", ldns_rr_ttl(rr));
		write_owned(w, "type", ldns_rr_type2str(ldns_rr_get_type(rr)));
		write_data(w, rr);
		kith_write_end(w);
	}
	kith_write_end(w);
}

/* --- instances ------------------------------------------------------------------------------- */

/* Of an external service: the record that matches the query, or else the usual one. */
static bool is_shown(const struct kith_dns_picked *p, const struct kith_offer *o)
{
	if (o->route.is_duplicate)
		return kith_selection_lists(&p->selection, o);
	for (uint32_t i = 0; o->route.is_external && i < p->range.count; i++) {
		const struct kith_offer *other = kith_range_offer(&p->range, i);

		if (other != o && kith_selection_lists(&p->selection, other) &&
		    kith_routing_instance(p->range.directory, other) == o)
			return false;
	}
	return true;
}

static void write_instances(struct kith_writer *w, const struct kith_dns_answer *a, bool has_reasons)
{
	kith_write_key_array(w, "instances");
	for (uint32_t i = 0; has_reasons && i < a->whys.count; i++) {
		const struct kith_offer *o = kith_range_offer(&a->picked.range, i);

		if (!is_shown(&a->picked, o))
			continue;
		kith_write_map(w);
		kith_write_key_text(w, "node", o->member->name);
		kith_write_key(w, "id");
		kith_write_textn(w, (const char *)o->service.id.p, o->service.id.len);
		kith_write_key_text(w, "why", kith_dns_whys_word(&a->whys, o));
		kith_write_end(w);
	}
	kith_write_end(w);
}

static void write_regions(struct kith_writer *w, const struct kith_dns_answer *a,
			  const struct kith_member *m, uint8_t family)
{
	if (m != NULL && kith_families_omitted(a->directory, m) != family)
		kith_omissions_of_region(w, a->directory, m, (struct kith_bytes){0}, family);
	for (uint32_t i = 0; a->meaning.kind == KITH_DNS_SERVICE && i < a->picked.named; i++) {
		const struct kith_offer *o = a->picked.offers[i];

		kith_omissions_of_region(w, a->directory, o->member, o->service.addrs, family);
	}
}

static void write_omissions(struct kith_writer *w, const struct kith_dns_answer *a, uint16_t type,
			    bool is_answered)
{
	const struct kith_member *m = is_answered && a->meaning.kind == KITH_DNS_NODE
					      ? kith_dns_member(a, a->meaning.name, a->meaning.zone)
					      : NULL;
	const bool has_both = type == KITH_DNS_TYPE_ANY || (type == KITH_DNS_TYPE_SRV && m == NULL);

	kith_write_key_array(w, "omitted_addrs");
	if (is_answered && (has_both || type == KITH_DNS_TYPE_A))
		write_regions(w, a, m, 4);
	if (is_answered && (has_both || type == KITH_DNS_TYPE_AAAA))
		write_regions(w, a, m, 6);
	if (m != NULL)
		kith_omissions_of_member(w, a->directory, m, a->now);
	for (uint32_t i = 0; is_answered && i < a->picked.range.count; i++)
		kith_omissions_of_offer(w, a->directory, kith_range_offer(&a->picked.range, i));
	kith_write_end(w);
}

/* --- all ------------------------------------------------------------------------------------- */

static int refuse(const char *text, char *why, size_t size)
{
	struct kith_text t;

	kith_text_init(&t, why, size);
	kith_text_str(&t, text);
	return KITH_EINVAL;
}

int kith_dns_tell(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes name,
		  struct kith_bytes type, struct kith_writer *w, char *why, size_t size)
{
	const struct kith_dns_answer *a = kith_dns_last(dns);
	uint8_t query[KITH_DNS_QUERY_MAX];
	struct kith_dns_name wanted;
	struct kith_bytes answer;
	ldns_pkt *pkt = NULL;
	uint16_t number;
	ldns_pkt_rcode rcode;

	if (!read_name(&a->set, name, &wanted))
		return refuse("not a DNS name: use labels of 1 to 63 bytes, separated by dots", why, size);
	if (!read_type(type, &number))
		return refuse("unknown record type: use a type such as A, AAAA, SRV or TXT", why, size);
	if (w == NULL)
		return kith_dns_awaits_tests(dns, t, write_query(query, &wanted, number)) ? KITH_ESTATE : 0;
	kith_directory_expire(a->directory); /* the caller may wait for changes after the reply's index */
	answer = kith_dns_explain(dns, t, write_query(query, &wanted, number));
	/* Without memory to read it, it is as if there had been none to write it. */
	if (ldns_wire2pkt(&pkt, answer.p, answer.len) != LDNS_STATUS_OK)
		pkt = NULL;
	rcode = pkt != NULL ? ldns_pkt_get_rcode(pkt) : LDNS_RCODE_SERVFAIL;
	kith_write_key(w, "name");
	kith_write_textn(w, (const char *)name.p, name.len);
	write_owned(w, "type", ldns_rr_type2str((ldns_rr_type)number));
	write_owned(w, "status", ldns_pkt_rcode2str(rcode));
	kith_write_key_bool(w, "peers", a->meaning.is_peers);
	write_records(w, "answers", pkt != NULL ? ldns_pkt_answer(pkt) : NULL);
	write_records(w, "more", pkt != NULL ? ldns_pkt_additional(pkt) : NULL);
	/* The reasons explain a failure only if its cause is that no host name resolves. */
	write_instances(w, a, rcode == LDNS_RCODE_NOERROR || rcode == LDNS_RCODE_NXDOMAIN ||
				      (a->has_memory && a->has_unknown_host && a->picked.named == 0));
	write_omissions(w, a, number, rcode == LDNS_RCODE_NOERROR || rcode == LDNS_RCODE_NXDOMAIN);
	ldns_pkt_free(pkt);
	return 0;
}
