/* SPDX-License-Identifier: ISC */
#include "sim/world/key_order.h"

void key_order_check(uint32_t *last_sender, uint32_t host, const struct key_sample *s,
		     checker_fail_fn *fail, void *ctx)
{
	if ((s->accepted & s->forbidden) != 0)
		fail(ctx, host, CHECKER_KEY_SECRET,
		     "it has a key that was made after its revocation");
	if (s->sender < *last_sender || s->sender < s->stored_sender)
		fail(ctx, host, CHECKER_KEY_FORWARD, "it sends with an older key than before");
	if ((s->needed & ~s->accepted) != 0)
		fail(ctx, host, CHECKER_KEY_CONTACT,
		     "it refuses a key that other members may send with");
	if (s->confirmed_number > s->stored_number)
		fail(ctx, host, CHECKER_KEY_CONTACT, "it confirms a step that a crash would undo");
	*last_sender = s->sender;
}
