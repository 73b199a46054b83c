/* SPDX-License-Identifier: ISC */
/* kith promote: gives a role back to a superseded instance. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

static enum kith_exit kith_cmd_promote(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_reply r;
	struct kith_ask q;
	enum kith_exit got;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "id", a->operands[0]);
	got = kith_change_ask(c, "kith.promote", &q, &r);
	if (got == KITH_EXIT_YES && !c->json) {
		kith_cli_say(c, "%s has the role %s, and %s",
			     kith_reply_text(&r, r.root, "promoted.id", "?"),
			     kith_reply_text(&r, r.root, "promoted.tag", "?"),
			     kith_reply_bool(r.root, "promoted.supersedes", false)
				     ? "supersedes every earlier holder"
				     : "shares it with the other holders, which may be shards; if "
				       "they are not, declare the role with sole-tag");
		kith_change_warn(c, &r);
	}
	kith_reply_fini(&r);
	return got;
}

const struct kith_verb kith_verb_promote = {
	.group = "change",
	.name = "promote",
	.args = "ID",
	.synopsis = "give a superseded instance its role back",
	.help = "A former primary stays without its tag after another instance was promoted, even\n"
		"while that successor is down. If the successor is gone for good, this command\n"
		"makes the local instance ID the newest holder. Writes that only the successor\n"
		"has are then lost. The role check must pass, because no server is changed.",
	.example = "redis",
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.run = kith_cmd_promote,
};
