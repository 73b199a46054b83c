/* SPDX-License-Identifier: ISC */
/* kith release: ends a member's quarantine on this host. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

static enum kith_exit kith_cmd_release(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	const enum kith_exit got = kith_change_call(c, "kith.release", a->operands[0], &r);

	if (got == KITH_EXIT_YES && !c->json)
		kith_cli_say(
			c,
			"%s is no longer quarantined on this host; it is %s. Other hosts decide "
			"independently.",
			kith_reply_text(&r, r.root, "released.name", a->operands[0]),
			kith_reply_text(&r, r.root, "released.state", "?"));
	return got;
}

const struct kith_verb kith_verb_release = {
	.group = "change",
	.name = "release",
	.args = "NODE",
	.synopsis = "end the quarantine of a flapping member",
	.help = "Ends a member's quarantine on this host; other hosts decide independently. A\n"
		"member is quarantined if it fails and returns more than three times within\n"
		"minutes. Its changes are then not reported until it is stable.",
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_release,
};
