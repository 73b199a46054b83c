/* SPDX-License-Identifier: ISC */
/* kith forget: removes a failed or left member from this host's list. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

static enum kith_exit kith_cmd_forget(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_reply r;
	const enum kith_exit got = kith_change_call(c, "kith.forget", a->operands[0], &r);

	if (got == KITH_EXIT_YES && !c->json) {
		kith_cli_say(
			c,
			"%s (%s) is removed from this host's list; other hosts list it until they "
			"forget it",
			kith_reply_text(&r, r.root, "forgotten.name", a->operands[0]),
			kith_reply_text(&r, r.root, "forgotten.state", "?"));
		kith_cli_say(c, "If it is still alive, it rejoins automatically.");
	}
	kith_reply_fini(&r);
	return got;
}

const struct kith_verb kith_verb_forget = {
	.group = "change",
	.name = "forget",
	.args = "NODE",
	.synopsis = "drop a failed or left member from this host's list",
	.help = "Removes the member from this host's list now, instead of after\n"
		"timing.forget-after. Other hosts are not affected. A member that is still alive\n"
		"rejoins automatically; to prevent that, revoke it.\n"
		"NODE is a name, an id, or the first four or more digits of an id.",
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_forget,
};
