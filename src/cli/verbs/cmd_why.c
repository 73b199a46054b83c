/* SPDX-License-Identifier: ISC */
/* `kith why NODE`: who suspected it, by which path, and when. */
#include "cli/verbs/verb.h"

#include "cli/rpc/ask.h"
#include "cli/rpc/why.h"

static enum kith_exit kith_cmd_why(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	enum kith_exit got = kith_ask_plain(c, "kith.why", "name", a->operands[0], &r);

	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, r.root);
	} else if (got == KITH_EXIT_YES) {
		kith_why_print(c, &r, "");
		kith_ask_warn(c, &r);
	}
	return got;
}

const struct kith_verb kith_verb_why = {
	.group = "look",
	.name = "why",
	.args = "NODE",
	.synopsis = "explain why a member is failed or suspect",
	.help = "Shows the failed probes and suspicions with their times, the verdict and the\n"
		"next step. NODE is a name, an id, or the first four or more digits of an id.",
	.example = "db-1",
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_why,
};
