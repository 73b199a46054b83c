/* SPDX-License-Identifier: ISC */
/* What the listening sockets mean for a service that is published at this host's addresses: its
 * families, and whether it can work at all. A service with an address of its own is trusted. */
#include "base/addr.h"
#include "query/services/offers_in.h"

enum { VOTERS_MAX = 16 };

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
static uint8_t missing_family(enum kith_listening listening, uint8_t former)
{
	switch (listening) {
	case KITH_LISTENING_IPV4:
		return 6;
	case KITH_LISTENING_IPV6:
		return 4;
	case KITH_LISTENING_BOTH:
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

bool kith_offers_find_sockets(const struct kith_offers *o, struct kith_definition *offer)
{
	const struct kith_definition_sockets former = offer->sockets;
	struct kith_definition_sockets found = {.listening = KITH_LISTENING_UNKNOWN};
	struct kith_member self;

	kith_node_self(o->node, &self);
	if (o->network.listening != NULL && offer->port != 0 &&
	    kith_offers_has_host_addrs(o, offer)) {
		const bool may_lack = may_lack_family(o, &self, former.missing_family);

		found.has_command_warning = has_command_warning(o, offer);
		if (may_lack || found.has_command_warning || !kith_addr_is_loopback(&self.addrs[0]))
			found.listening = o->network.listening(o->network.ctx, &self, offer->port,
							       former.listening);
		if (may_lack)
			found.missing_family =
				missing_family(found.listening, former.missing_family);
	}
	/* pgrep, nc -z, test and grep all exit with 1 for a dead server. */
	if (found.listening == KITH_LISTENING_NONE && found.has_command_warning)
		found.fault = "its check warns, and nothing listens on its port";
	else if (found.listening == KITH_LISTENING_LOOPBACK)
		found.fault = KITH_LISTENING_LOOPBACK_NOTE;
	offer->sockets = found;
	return found.missing_family != former.missing_family || found.fault != former.fault;
}
