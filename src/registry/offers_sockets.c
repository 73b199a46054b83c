/* SPDX-License-Identifier: ISC */
/* What the listening sockets mean for a service that is published at this host's addresses: its
 * families, and whether it can work at all. A service on another machine is trusted, unless its
 * command check warns and that machine is silent. */
#include "base/addr.h"
#include "registry/offers_in.h"

enum { VOTERS_MAX = 16 };
#define LIFE_TEST_GAP (60 * KITH_SECOND) /* far below the limits of firewalls */

static bool is_cluster_on_ipv4(const struct kith_node *node)
{
	uint32_t cursor = 0;
	struct kith_member m;
	int majority = 0;

	for (int i = 0; i < VOTERS_MAX && kith_node_members(node, &cursor, &m); i++)
		if (!m.self && m.addr_count > 0)
			majority += m.addrs[0].family == 4 ? 1 : -1;
	return majority > 0;
}

/* In an IPv4 cluster, a host with IPv6 alone often waits for its lease. Behind NAT, the sockets
 * prove nothing, and podman reserves a published IPv6 port with an IPv4 socket. */
static bool may_lack_family(const struct kith_offers *o, const struct kith_member *self,
			    uint8_t former)
{
	struct kith_addr host = self->addrs[0];
	char text[KITH_ADDR_TEXT_MAX];

	host.port = 0;
	return former != 0 || kith_address_is_dual(self) ||
	       (host.family == 6 && !kith_addr_is_loopback(&host) && o->is_own != NULL &&
		is_cluster_on_ipv4(o->node) &&
		o->is_own(o->own_ctx, kith_addr_print(&host, text, sizeof(text))));
}

/* A server that restarts has no socket for a moment, so the last result stays. */
static uint8_t missing_family(uint8_t families, uint8_t former)
{
	switch (families) {
	case KITH_ON_IPV4:
		return 6;
	case KITH_ON_IPV6:
		return 4;
	case KITH_ON_IPV4 | KITH_ON_IPV6:
		return 0;
	default:
		return former;
	}
}

static bool has_command_warning(const struct kith_offers *o, const struct kith_definition *offer)
{
	const struct kith_checked *c;

	for (uint32_t i = 0; (c = kith_checks_of(o->checks, offer->id, i)) != NULL; i++)
		if (c->check.kind == KITH_CHECK_EXEC && c->health == KITH_SERVICE_WARNING)
			return true;
	return false;
}

/* Stores the service's first address if it is an IP address. Returns true if it is another machine's. */
static bool find_machine(const struct kith_offers *o, const struct kith_definition *offer,
			 struct kith_addr *a)
{
	const struct kith_bytes addrs = {offer->values, offer->addrs_len};
	struct kith_bytes host;

	if (!kith_text_next(addrs, &(size_t){0}, &host) || !kith_address_scan(host, a))
		return false;
	a->port = offer->port;
	return !kith_offers_is_own(o, host);
}

void kith_offers_report_life(struct kith_offers *o, kith_us now, const struct kith_addr *a,
			     bool is_silent)
{
	struct kith_addr at;

	for (uint32_t i = 0; i < o->count; i++)
		if (o->all[i]->sockets.has_command_warning && find_machine(o, o->all[i], &at) &&
		    kith_addr_eq(&at, a))
			o->all[i]->sockets.is_silent = is_silent;
	o->sockets_at = now;
}

bool kith_offers_find_sockets(const struct kith_offers *o, kith_us now,
			      struct kith_definition *offer)
{
	struct kith_definition_sockets *s = &offer->sockets;
	const struct kith_definition_sockets former = *s;
	struct kith_listening found = {};
	struct kith_addr machine = {};
	const bool is_at_host = kith_offers_has_host_addrs(o, offer);
	const bool is_remote = !is_at_host && find_machine(o, offer, &machine);
	struct kith_member self;

	kith_node_self(o->node, &self);
	s->missing_family = 0;
	s->has_command_warning = false;
	if (o->network.listening != NULL && offer->port != 0 &&
	    (is_at_host || (machine.family != 0 && !is_remote))) {
		s->has_command_warning =
			(is_at_host || s->history.has_served) && has_command_warning(o, offer);
		found = o->network.listening(o->network.ctx, &self, offer->port,
					     kith_listening_former(&s->history, now));
		/* A written address may lead there, so the tests of the asking hosts decide. */
		if (!is_at_host &&
		    (found.place == KITH_SOCKET_LOOPBACK || found.place == KITH_SOCKET_ELSEWHERE))
			found.place = KITH_SOCKET_UNKNOWN;
		if (is_at_host && may_lack_family(o, &self, former.missing_family))
			s->missing_family = missing_family(found.families, former.missing_family);
	} else {
		s->history.protocols = 0;
		s->has_command_warning = o->network.test_life != NULL && offer->port != 0 &&
					 is_remote && has_command_warning(o, offer);
		if (s->has_command_warning && now >= s->life_test_at &&
		    o->network.test_life(o->network.ctx, &machine))
			s->life_test_at = now + LIFE_TEST_GAP;
		s->is_silent &= s->has_command_warning;
		found.place = s->is_silent ? KITH_SOCKET_SILENT : KITH_SOCKET_UNKNOWN;
	}
	return kith_listening_follow(&s->history, found, now) ||
	       s->missing_family != former.missing_family ||
	       s->has_command_warning != former.has_command_warning;
}

/* A new registration forgets that the port had a socket, so that a server can move behind a firewall
 * rule. A reload that leaves the service alone is no such request. Nor is a resumed session, or an
 * added or removed check, for which `offer` is a copy of `old`. A new id is stored in any case. */
void kith_offers_inherit_sockets(struct kith_offers *o, kith_us now, struct kith_definition *offer,
				 const struct kith_definition *old, bool is_resumed)
{
	const bool is_copy = offer->sockets.history.has_served;

	offer->sockets = (struct kith_definition_sockets){};
	if (old != NULL && old->port == offer->port)
		offer->sockets = old->sockets;
	(void)kith_offers_find_sockets(o, now, offer);
	if (!is_copy && (old == NULL || (offer->origin != KITH_OFFER_CONFIGURED && !is_resumed) ||
			 !kith_definition_is_same(old, offer)))
		kith_listening_forget(&offer->sockets.history);
	offer->sockets.is_stored = offer->sockets.history.has_served;
	o->revision += old != NULL && old->sockets.is_stored != offer->sockets.is_stored;
}

static bool is_checked(const struct kith_definition *offer)
{
	for (uint32_t i = 0; i < offer->check_count; i++)
		if (!kith_check_sets_tag(&offer->checks[i]))
			return true;
	return false;
}

/* A host name is often a library's default, and states no intent. */
static bool is_addr_written(const struct kith_definition *offer)
{
	const struct kith_bytes addrs = {offer->values, offer->addrs_len};
	struct kith_bytes host;

	for (size_t at = 0; kith_text_next(addrs, &at, &host);)
		if (kith_address_is_loopback(host) ||
		    kith_address_scan(host, &(struct kith_addr){}))
			return true;
	return false;
}

/* See kith_offers_put_at_host(). */
static bool lacks_address(const struct kith_offers *o, const struct kith_definition *offer)
{
	uint8_t room[KITH_ADDRESS_LIST_BYTES];
	struct kith_member self;

	if (offer->sockets.missing_family == 0)
		return false;
	kith_node_self(o->node, &self);
	return !kith_text_next(kith_address_list(&self, offer->sockets.missing_family, room),
			       &(size_t){0}, &(struct kith_bytes){});
}

struct kith_listening_verdict kith_offers_judge_sockets(const struct kith_offers *o,
							const struct kith_definition *offer,
							bool is_critical)
{
	return kith_listening_judge(
		&offer->sockets.history,
		(struct kith_listening_facts){.is_checked = is_checked(offer),
					      .has_command_warning =
						      offer->sockets.has_command_warning,
					      .is_critical = is_critical || lacks_address(o, offer),
					      .is_addr_written = is_addr_written(offer)});
}
