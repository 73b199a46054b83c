/* SPDX-License-Identifier: ISC */
/* Declares what this member's absence means. members/isolation.c, flap.c and sweep.c act on
 * node.absence. The core only carries a drain. */
#include "core/node/node.h"

int kith_node_set_absence(struct kith_node *n, kith_us now, enum kith_absence_mode mode)
{
	if (n == NULL || (unsigned)mode >= KITH_ABSENCE_MODE_COUNT)
		return KITH_EINVAL;
	kith_core_enter(n, now);
	if (n->own->is_over)
		return KITH_ESTATE;
	if (mode == kith_member_body_absence(&n->own->body))
		return 0;
	kith_member_body_set_absence(&n->own->body, mode);
	kith_own_sign(n, KITH_OWN_TAGS);
	return 0;
}

int kith_node_set_drained(struct kith_node *n, kith_us now, bool drained)
{
	if (n == NULL)
		return KITH_EINVAL;
	kith_core_enter(n, now);
	if (n->own->is_over)
		return KITH_ESTATE;
	if (drained == ((n->own->body.profile & KITH_MEMBER_DRAINED) != 0))
		return 0;
	n->own->body.profile ^= KITH_MEMBER_DRAINED;
	kith_own_sign(n, KITH_OWN_TAGS);
	return 0;
}
