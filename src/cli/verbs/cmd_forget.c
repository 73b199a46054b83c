/* SPDX-License-Identifier: ISC */
/* kith forget: removes a failed or left member from this host's list, or from every host's. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

static const struct kith_flag kith_forget_flags[] = {
	{"everywhere", 'e', NULL, "make every host forget it"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit kith_cmd_forget(struct kith_cli *c, const struct kith_args *a)
{
	const bool is_everywhere = kith_args_has(a, "everywhere");
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", a->operands[0]);
	if (is_everywhere)
		kith_write_key_bool(&q.w, "everywhere", true);
	got = kith_change_ask(c, "kith.forget", &q, &r);
	if (got == KITH_EXIT_YES && !c->json) {
		kith_cli_say(c, "%s (%s) is removed from this host's list; %s",
			     kith_reply_text(&r, r.root, "forgotten.name", a->operands[0]),
			     kith_reply_text(&r, r.root, "forgotten.state", "?"),
			     is_everywhere ? "the other hosts remove it as the request reaches them"
					   : "other hosts still list it (see --everywhere)");
		kith_cli_say(c, "If it is still alive, it rejoins automatically.");
	}
	return got;
}

const struct kith_verb kith_verb_forget = {
	.group = "change",
	.name = "forget",
	.args = "NODE",
	.synopsis = "drop a failed or left member, here or everywhere",
	.help = "Removes the member from this host's list now, instead of after\n"
		"timing.forget-after. With --everywhere, all other hosts do the same. A member\n"
		"that is still alive rejoins automatically. If it is gone for good, revoke it\n"
		"instead, which also removes it from every list.\n"
		"--everywhere needs the right to send events. A host of a ticket or a pool may\n"
		"use it only for other such hosts, because it could otherwise hide a failure.\n"
		"NODE is a name, an id, or the first four or more digits of an id.",
	.example = "db-1 --everywhere",
	.flags = kith_forget_flags,
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_forget,
};
