/* SPDX-License-Identifier: ISC */
#include "core/mesh/added.h"

#include "base/addr.h"
#include "core/mesh/state.h"
#include "wire/service.h"

enum { CONNECTIONS_MAX = 64 }; /* at once; behind a firewall, each holds a stream for 5 s */

static const kith_us connection_gap_us = 30 * KITH_SECOND; /* to one member */
static const kith_us second_syn_us = KITH_SECOND;

bool kith_added_is_at(const struct kith_member_body *body, int index)
{
	return (body->profile & KITH_MEMBER_ADDS_ADDRESS) != 0 && index < body->addr_count &&
	       index > 0 && kith_mesh_earlier_addresses(body, index) != 0;
}

/* --- instances --- */

bool kith_added_is_public(const struct kith_addr *a)
{
	return a->family == 4 ? !kith_addr_is_private4(a)
			      : (a->ip[0] & 0xfe) != 0xfc; /* RFC 4193 */
}

/* Returns whether a family of p answers only at an added address. */
static bool is_outside(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_member_body *body = &p->record->body;

	for (int i = 0; i < body->addr_count; i++)
		if (kith_added_is_at(body, i) &&
		    (kith_mesh_earlier_addresses(body, i) & ~kith_mesh_unanswered(n, p)) == 0)
			return true;
	return false;
}

bool kith_added_confines(const struct kith_node *n, const struct kith_peer *p,
			 struct kith_bytes addrs)
{
	const struct kith_member_body *body = &p->record->body;
	struct kith_bytes host;
	struct kith_addr a;
	bool has_any = false;

	if (!is_outside(n, p))
		return false;
	for (size_t at = 0; kith_texts_next(addrs, &at, &host); has_any = true) {
		if (!kith_address_scan(host, &a))
			continue;
		if (kith_added_is_public(&a))
			return false;
		for (int i = 0; i < body->addr_count; i++)
			if (kith_added_is_at(body, i) && kith_addr_same_host(&a, &body->addrs[i]))
				return false;
	}
	return has_any;
}

/* --- the test by TCP --- */

/* A hub is open to all, and an address behind one that has answered does not lead. */
bool kith_added_needs_connection(const struct kith_node *n, const struct kith_peer *p,
				 uint8_t index)
{
	const struct kith_mesh_link *l = kith_mesh_link(n, p);

	return kith_added_is_at(&p->record->body, index) && !l->has_accepted && !l->is_hub &&
	       (kith_mesh_earlier_addresses(&p->record->body, index) & l->greeted) == 0;
}

bool kith_added_take_connection(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);

	if (n->now < l->connects_at || n->mesh->connections == CONNECTIONS_MAX)
		return false;
	l->connects_at = n->now + connection_gap_us;
	n->mesh->connections++;
	return true;
}

kith_us kith_added_awaited_until(const struct kith_node *n, const struct kith_peer *p,
				 kith_us rtt_us)
{
	return kith_mesh_link(n, p)->connects_at - connection_gap_us + second_syn_us + rtt_us;
}

void kith_added_on_connection(struct kith_node *n, const struct kith_peer *p, bool was_accepted)
{
	n->mesh->connections--;
	if (p == NULL || !was_accepted)
		return;
	kith_mesh_link(n, p)->has_accepted = true;
	kith_mesh_link(n, p)->connects_at = 0;
}
