/* SPDX-License-Identifier: ISC */
/* The functions of <kith/path.h>. */
#include "core/node/node.h"

static_assert(KITH_GREETING_NUMBER + KITH_GREETING_NUMBERS <= KITH_GOSSIP_PORT_NUMBER,
	      "an ack answers a greeting or a port ping, never both");

int kith_node_port_ping(struct kith_node *n, kith_us now, const struct kith_mid *mid,
			enum kith_port port, struct kith_port_ping *ping)
{
	const uint32_t number =
		port == KITH_PORT_GOSSIP ? KITH_GOSSIP_PORT_NUMBER : KITH_SPARE_PORT_NUMBER;
	struct kith_packet pk;
	struct kith_peer *p;
	struct kith_msg m;
	uint8_t root[8];

	if (n == NULL || mid == NULL || ping == NULL ||
	    (port != KITH_PORT_GOSSIP && port != KITH_PORT_SPARE))
		return KITH_EINVAL;
	kith_core_enter(n, now);
	p = kith_peer_find(n, mid);
	if (p == NULL)
		return KITH_ENOTFOUND;
	if (p->is_self || !kith_own_is_started(n) || n->own->is_over)
		return KITH_ESTATE;
	kith_packet_ping(n, KITH_MSG_PING, number, root, &m);
	if (!kith_budget_allows(n, p, KITH_TRAFFIC_REPAIR) ||
	    !kith_packet_begin_as(n, &pk, p, KITH_PACKET_DATA, KITH_TRAFFIC_REPAIR) ||
	    !kith_packet_add(&pk, &m))
		return KITH_EFULL;
	ping->to = p->record->body.addrs[p->addr_index];
	ping->len = kith_packet_seal(n, &pk, ping->data);
	KITH_COUNT(n, datagrams_sent);
	n->stats.bytes_sent += ping->len;
	kith_zone_bytes(n, p, &n->stats.zone_bytes_sent, ping->len);
	kith_budget_spend(n, p, KITH_TRAFFIC_REPAIR, ping->len + KITH_UDP_HEADER_BYTES);
	return 0;
}

bool kith_node_receipt(const struct kith_node *n, struct kith_receipt *receipt)
{
	if (n->packets->has_receipt)
		*receipt = n->packets->receipt;
	return n->packets->has_receipt;
}
