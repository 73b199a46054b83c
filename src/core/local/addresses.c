/* SPDX-License-Identifier: ISC */
#include "core/local/addresses.h"

#include "base/addr.h"
#include "base/cur.h"
#include "core/local/join.h"
#include "core/local/own.h"
#include "core/members/lost.h"
#include "core/members/ring.h"
#include "core/mesh/mesh.h"
#include <string.h>

uint32_t kith_addresses_digest(const struct kith_addr *a)
{
	uint32_t digest = a->port;

	for (size_t i = 0; i < sizeof(a->ip); i += 4)
		digest = (digest ^ kith_get_u32(a->ip + i)) * UINT32_C(0x9e3779b1);
	return digest | UINT32_C(1) << 31; /* see kept_format.h */
}

const struct kith_addr *kith_addresses_first_inner(const struct kith_nat *t, uint8_t family)
{
	for (const struct kith_addr *a = t->inner; a < t->inner + t->inner_count; a++)
		if (a->family == family && a->port != 0 && !kith_addr_is_loopback(a))
			return a;
	return NULL;
}

bool kith_addresses_have_result(const struct kith_nat *t)
{
	for (uint8_t i = 0; i < t->inner_count; i++)
		if (kith_addresses_digest(&t->inner[i]) == t->result.inner_digest)
			return true;
	return false;
}

struct kith_addr kith_addresses_outer(const struct kith_node *n)
{
	return kith_addresses_have_result(n->nat) ? n->nat->result.outer : (struct kith_addr){0};
}

void kith_addresses_renew_result(struct kith_nat *t, const struct kith_addr *inner)
{
	if (inner == NULL || kith_addresses_have_result(t))
		return;
	t->is_known &= t->result.inner_digest == 0; /* else members knew another address */
	t->result = (struct kith_nat_result){.inner_digest = kith_addresses_digest(inner)};
	t->is_restored = false;
}

/* After a restart, members know the address, so the first of them would settle the node anyway. */
struct kith_nat_result kith_addresses_kept_result(const struct kith_node *n)
{
	const struct kith_nat *t = n->nat;
	struct kith_nat_result r = t->result;

	r.is_settled |= t->reached_at != KITH_NEVER && !r.is_marked && !r.is_alone;
	return r;
}

bool kith_addresses_is_taken(const struct kith_node *n, const struct kith_addr *addr)
{
	for (uint32_t i = 0; i < n->peers->count; i++)
		if (!kith_ring_at(n, i)->is_self && kith_peer_lists(kith_ring_at(n, i), addr) >= 0)
			return true;
	return false;
}

bool kith_addresses_have_seed(const struct kith_node *n)
{
	for (uint8_t i = 0; i < n->nat->inner_count; i++)
		if (kith_join_is_seed_address(n, &n->nat->inner[i]))
			return true;
	return false;
}

/* Returns the new count. The services of a replaced address keep it, with port 0. */
static uint8_t add_outer(const struct kith_nat *t, struct kith_addr addrs[KITH_ADDRS_MAX])
{
	const struct kith_addr *outer = &t->result.outer;
	struct kith_addr all[KITH_ADDRS_MAX + 1];
	uint8_t count = 0;

	for (const struct kith_addr *a = t->inner; a < t->inner + t->inner_count; a++)
		if (a->port != 0 && !(t->result.is_alone && a->family == outer->family))
			all[count++] = *a;
		else if (a == kith_addresses_first_inner(t, outer->family))
			all[count++] = *outer;
	if (!t->result.is_alone)
		all[count++] = *outer;
	for (const struct kith_addr *a = t->inner; a < t->inner + t->inner_count; a++)
		if (a->port == 0 || (t->result.is_alone && a->family == outer->family)) {
			all[count] = *a;
			all[count++].port = 0;
		}
	if (count > KITH_ADDRS_MAX)
		return t->inner_count;
	memcpy(addrs, all, count * sizeof(*all));
	return count;
}

/* A host that chooses its addresses itself begins with one of each family. */
static bool has_added_address(const struct kith_nat *t, const struct kith_member_body *body)
{
	for (uint8_t i = 0; t->is_on && i < body->addr_count; i++)
		for (uint8_t k = 0; k < i; k++)
			if (body->addrs[k].family == body->addrs[i].family)
				return true;
	return false;
}

void kith_addresses_publish(struct kith_node *n)
{
	const struct kith_nat *t = n->nat;
	const bool holds = kith_addresses_have_result(t);
	uint8_t marks = holds && t->result.is_marked ? KITH_MEMBER_BEHIND_NAT : 0;
	struct kith_member_body *body = &n->own->body, next = *body;
	uint8_t count = t->inner_count;
	bool has_moved;

	memcpy(next.addrs, t->inner, sizeof(next.addrs));
	if (holds && t->result.outer.family != 0 &&
	    (t->result.is_alone || kith_mesh_is_partial(n)) &&
	    !kith_addr_is_among(&t->result.outer, t->inner, count))
		count = add_outer(t, next.addrs);
	kith_member_body_count_addrs(&next, count);
	if (kith_mesh_is_partial(n) && has_added_address(t, &next))
		marks |= KITH_MEMBER_ADDS_ADDRESS;
	next.profile =
		(uint8_t)((body->profile & ~(KITH_MEMBER_BEHIND_NAT | KITH_MEMBER_ADDS_ADDRESS)) |
			  marks);
	if (next.profile == body->profile &&
	    kith_addrs_eq(next.addrs, count, body->addrs, kith_member_body_all_addrs(body)))
		return;
	has_moved = !kith_addrs_eq(next.addrs, next.addr_count, body->addrs, body->addr_count);
	kith_mesh_on_move(n, next.addrs, count);
	*body = next;
	n->lost->is_changed |= t->is_on; /* the same entry of the snapshot has the result */
	kith_own_sign(n, KITH_OWN_ADDRESS);
	if (has_moved)
		kith_join_retry(n);
}
