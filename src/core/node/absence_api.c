/* SPDX-License-Identifier: ISC */
/* Declares what this member's absence means. members/isolation.c, flap.c and sweep.c act on
 * node.absence. The core only carries a drain and a boot. */
#include "base/bytes.h"
#include "base/text.h"
#include "core/node/node.h"

#include <string.h>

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

int kith_node_set_boot(struct kith_node *n, kith_us now, enum kith_boot boot)
{
	uint8_t flags;

	if (n == NULL || (unsigned)boot > KITH_BOOT_SAME)
		return KITH_EINVAL;
	kith_core_enter(n, now);
	if (n->own->is_over)
		return KITH_ESTATE;
	flags = (uint8_t)((n->own->body.flags & ~(KITH_MEMBER_NEW_BOOT | KITH_MEMBER_SAME_BOOT)) |
			  (boot == KITH_BOOT_NEW ? KITH_MEMBER_NEW_BOOT : 0) |
			  (boot == KITH_BOOT_SAME ? KITH_MEMBER_SAME_BOOT : 0));
	if (flags == n->own->body.flags)
		return 0;
	n->own->body.flags = flags;
	kith_own_sign(n, KITH_OWN_TAGS);
	return 0;
}

static bool is_reason(struct kith_bytes text)
{
	return text.len == 0 || (text.p != NULL && text.len <= KITH_SERVICE_NOTE_MAX &&
				 kith_text_is_line(text.p, text.len));
}

int kith_node_set_drain(struct kith_node *n, kith_us now, const struct kith_drain *drain)
{
	const struct kith_drain wanted = drain != NULL ? *drain : (struct kith_drain){};
	struct kith_member_body *body;
	uint8_t profile;

	if (n == NULL || !is_reason(wanted.reason))
		return KITH_EINVAL;
	kith_core_enter(n, now);
	if (n->own->is_over)
		return KITH_ESTATE;
	body = &n->own->body;
	profile = drain != NULL ? body->profile | KITH_MEMBER_DRAINED
				: body->profile & ~KITH_MEMBER_DRAINED;
	if (profile == body->profile && wanted.until_s == body->drained_until_s &&
	    kith_bytes_equal(wanted.reason, body->drain_reason))
		return 0;
	if (wanted.reason.len > 0)
		memcpy(n->own->drain_reason, wanted.reason.p, wanted.reason.len);
	body->profile = profile;
	body->drained_until_s = wanted.until_s;
	body->drain_reason = (struct kith_bytes){n->own->drain_reason, wanted.reason.len};
	kith_own_note_certificate(n); /* the end and the reason follow its digest */
	kith_own_sign(n, KITH_OWN_TAGS);
	return 0;
}

int kith_node_set_drained(struct kith_node *n, kith_us now, bool drained)
{
	return kith_node_set_drain(n, now, drained ? &(struct kith_drain){} : NULL);
}
