/* SPDX-License-Identifier: ISC */
/* kith deregister: removes a local service. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

enum { TEXT_MAX_LEN = 512 };

static enum kith_exit kith_cmd_deregister(struct kith_cli *c, const struct kith_args *a)
{
	char name[TEXT_MAX_LEN];
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "id", a->operands[0]);
	got = kith_change_ask(c, "kith.deregister", &q, &r);
	if (got == KITH_EXIT_YES && !c->json) {
		kith_cli_say(
			c, "%s is deregistered from this host",
			kith_clean(kith_reply_text(&r, r.root, "deregistered.name", a->operands[0]),
				   name, sizeof(name)));
		kith_change_warn(c, &r);
	}
	return got;
}

const struct kith_verb kith_verb_deregister = {
	.group = "change",
	.name = "deregister",
	.args = "ID",
	.synopsis = "remove a service from this host",
	.help = "Removes a registered service. ID is the service's name, unless you registered\n"
		"it with --id. To list the ids, use kith services --all -v.\n"
		"To remove a service defined in kith.conf, edit that file.",
	.example = "web",
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.run = kith_cmd_deregister,
};
