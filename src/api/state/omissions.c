/* SPDX-License-Identifier: ISC */
#include "api/state/omissions.h"
#include "directory/families_in.h"
#include "directory/targets.h"

#include <stdio.h>

enum { MESSAGE_BYTES = KITH_SERVICE_ID_MAX + 256 };

static const char setting_hint[] = "to overrule this, set answers.families = all";

static void write_entry(struct kith_writer *w, const struct kith_member *m,
			char message[MESSAGE_BYTES], uint32_t others, const char *hint)
{
	const size_t len = strlen(message);

	if (others > 0)
		snprintf(message + len, MESSAGE_BYTES - len, "; and %u more", others);
	kith_write_map(w);
	kith_write_key_text(w, "node", m->name);
	kith_write_key_text(w, "message", message);
	kith_write_key_text(w, "hint", hint);
	kith_write_end(w);
}

static void write_path(struct kith_writer *w, const struct kith_families *t,
		       const struct kith_tested_path *p, uint32_t others)
{
	const bool is_demoted = kith_families_only_demote(t, p->member, p->omitted);
	char message[MESSAGE_BYTES], port[32] = "the gossip port";

	if (p->port != 0)
		snprintf(port, sizeof(port), "port %u", p->port);
	snprintf(message, sizeof(message), "IPv%u %s, because this host %s %s over IPv%u",
		 p->omitted, is_demoted ? "comes last" : "is omitted",
		 p->basis == KITH_PATH_UNTESTED ? "has not yet reached" : "could not reach", port,
		 p->omitted);
	write_entry(w, &p->member->member, message, others, setting_hint);
}

/* Returns the family that the owner has left out for want of a socket, or 0. */
static unsigned unbound_family(const struct kith_listed_offer *e)
{
	const struct kith_bytes published = kith_listed_offer_addrs(e);

	if (kith_meta_get(e->offer.service.meta, KITH_META_AT_HOST).len == 0)
		return 0;
	for (uint8_t i = 0; i < e->offer.member->addr_count; i++) {
		const uint8_t family = e->offer.member->addrs[i].family;

		if (published.len > 0 && (kith_address_lacks(published, family) ||
					  kith_address_first_family(published) == 0))
			return family;
	}
	return 0;
}

static void write_unbound(struct kith_writer *w, const struct kith_listed_offer *e, uint32_t others)
{
	const struct kith_service *s = &e->offer.service;
	const unsigned family = unbound_family(e);
	char message[MESSAGE_BYTES];

	snprintf(message, sizeof(message),
		 "IPv%u is omitted for %.*s, because no IPv%u socket listens on port %u", family,
		 (int)s->id.len, (const char *)s->id.p, family, s->port);
	write_entry(
		w, e->offer.member, message, others,
		"to overrule this, give the service each address: --addr, or address in kith.conf; "
		"its SRV target is then HEX.addr");
}

static void write_target(struct kith_writer *w, struct kith_directory *d,
			 const struct kith_member *m, kith_us now)
{
	const struct kith_offer *o = kith_target_without_ipv6(d, m, now);
	char message[MESSAGE_BYTES];

	if (o == NULL)
		return;
	snprintf(message, sizeof(message),
		 "the member's name omits IPv6 for local DNS queries, because it is the SRV "
		 "target of %.*s, which has only IPv4",
		 (int)o->service.id.len, (const char *)o->service.id.p);
	write_entry(w, m, message, 0, setting_hint);
}

void kith_omissions_of_offer(struct kith_writer *w, const struct kith_directory *d,
			     const struct kith_offer *o)
{
	const struct kith_listed_member *m = (const struct kith_listed_member *)o->member;
	const struct kith_listed_offer *e = kith_listed_offer_find(m, o->service.key);
	const struct kith_tested_path *p = kith_path_deciding(m, o->service.port);
	char message[MESSAGE_BYTES];

	if (unbound_family(e) != 0)
		write_unbound(w, e, 0);
	if (kith_bytes_equal(o->service.addrs, kith_listed_offer_addrs(e)))
		return;
	if (p != NULL) {
		write_path(w, &d->families, p, 0);
		return;
	}
	snprintf(message, sizeof(message),
		 "IPv%u is omitted, because no test has reached this member, and another member "
		 "lacks a family",
		 kith_families_second(&d->families));
	write_entry(w, o->member, message, 0, setting_hint);
}

void kith_omissions_of_member(struct kith_writer *w, struct kith_directory *d,
			      const struct kith_member *m, kith_us now)
{
	if (kith_families_omitted(d, m) != 0)
		write_path(w, &d->families, kith_path_find((const struct kith_listed_member *)m, 0),
			   0);
	else
		write_target(w, d, m, now);
}

/* Returns zeros if the list has no address of the family. */
static struct kith_addr first_of_family(struct kith_bytes addrs, uint8_t family)
{
	struct kith_bytes host;
	struct kith_addr a;

	for (size_t at = 0; kith_text_next(addrs, &at, &host);)
		if (kith_address_scan(host, &a) && a.family == family)
			return a;
	return (struct kith_addr){0};
}

static void write_choice(struct kith_writer *w, const struct kith_member *m, struct kith_addr given,
			 struct kith_addr other, const char *reason, const char *hint)
{
	char message[MESSAGE_BYTES], texts[2][KITH_ADDR_TEXT_MAX];

	given.port = other.port = 0;
	snprintf(message, sizeof(message), "%s is given instead of %s, because %s",
		 kith_addr_print(&given, texts[0], sizeof(texts[0])),
		 kith_addr_print(&other, texts[1], sizeof(texts[1])), reason);
	write_entry(w, m, message, 0, hint);
}

void kith_omissions_of_region(struct kith_writer *w, const struct kith_directory *d,
			      const struct kith_member *m, struct kith_bytes own_addrs,
			      uint8_t family)
{
	const bool has_zones = kith_regions_are_on(&d->regions);
	const bool is_outside = kith_regions_is_outside(&d->regions, m);
	const bool is_by_pings = !is_outside && kith_regions_reorders(&d->regions, m, family);
	char reason[KITH_ZONE_MAX + 64];
	struct kith_addr given;
	uint8_t chosen, other;

	if (!(has_zones || is_by_pings) || !kith_regions_find_pair(m, family, &chosen, &other) ||
	    kith_addr_same_host(&m->addrs[chosen], &m->addrs[other]))
		return;
	given = own_addrs.len > 0 ? first_of_family(own_addrs, family) : m->addrs[chosen];
	snprintf(reason, sizeof(reason), "%s%s is %s this host's private network",
		 m->zone[0] != '\0' ? "zone " : "a member without a zone", m->zone,
		 is_outside ? "not on" : "on");
	if (kith_addr_same_host(&given, &m->addrs[chosen]) && is_by_pings)
		write_choice(w, m, given, m->addrs[other],
			     "that address does not answer this host's pings",
			     "if that address should work, allow UDP to its gossip port");
	else if (kith_addr_same_host(&given, &m->addrs[chosen]))
		write_choice(w, m, given, m->addrs[other], reason, "see answers.private-zones");
	else if (kith_addr_same_host(&given, &m->addrs[other]) && !is_by_pings)
		write_choice(w, m, given, m->addrs[chosen],
			     "the instance is registered with that address",
			     "to follow answers.private-zones, register it without an address");
}

/* Each test reorders the list of paths, and the status should not change with it. */
static bool is_before(const struct kith_tested_path *x, const struct kith_tested_path *y)
{
	const int order = strcmp(x->member->member.name, y->member->member.name);

	return order != 0 ? order < 0 : x->port < y->port;
}

static void write_first_path(struct kith_writer *w, const struct kith_families *t, uint8_t family)
{
	const struct kith_tested_path *first = NULL;
	uint32_t count = 0;

	for (struct kith_link *l = t->all.next; t->is_on && l != &t->all; l = l->next) {
		const struct kith_tested_path *p = kith_path_of(l);

		if (p->omitted != family || p->member->member.status != KITH_STATUS_ALIVE)
			continue;
		if (count++ == 0 || is_before(p, first))
			first = p;
	}
	if (first != NULL)
		write_path(w, t, first, count - 1);
}

void kith_omissions_of_host(struct kith_writer *w, struct kith_directory *d, kith_us now)
{
	const struct kith_listed_member *self = (const struct kith_listed_member *)d->self;
	const struct kith_member *target = kith_directory_find_member(d, &d->families.targets.last);
	const struct kith_listed_offer *first = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; self != NULL && i < kith_ranked_count(self->offers); i++)
		if (unbound_family(kith_listed_offer_in(self, i)) != 0 && count++ == 0)
			first = kith_listed_offer_in(self, i);
	if (first != NULL)
		write_unbound(w, first, count - 1);
	write_first_path(w, &d->families, 4);
	write_first_path(w, &d->families, 6);
	if (target != NULL)
		write_target(w, d, target, now);
}
