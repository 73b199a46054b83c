/* SPDX-License-Identifier: ISC */
/* kith undrain: puts drained services back in use. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

enum { TEXT_MAX_LEN = 512 };

static enum kith_exit kith_cmd_undrain(struct kith_cli *c, const struct kith_args *a)
{
	const char *id = a->operand_count > 0 ? a->operands[0] : NULL;
	char clean[TEXT_MAX_LEN];
	struct kith_reply r;
	struct kith_ask q;
	enum kith_exit got;

	kith_reply_init(&r);
	kith_ask_init(&q);
	if (id != NULL)
		kith_write_key_text(&q.w, "id", id);
	kith_write_key_bool(&q.w, "on", false);
	got = kith_change_ask(c, "kith.maintenance", &q, &r);
	kith_clean(id != NULL ? id : "", clean, sizeof(clean));
	if (got == KITH_EXIT_YES && !c->json) {
		if (kith_change_is_none(&r))
			kith_cli_say(c, "%s is not drained; nothing changed",
				     id != NULL ? clean : "this host");
		else
			kith_cli_say(c, "%s %s no longer drained",
				     id != NULL ? clean : "all services of this host",
				     id != NULL ? "is" : "are");
		kith_change_warn(c, &r);
	}
	kith_reply_fini(&r);
	return got;
}

const struct kith_verb kith_verb_undrain = {
	.group = "change",
	.name = "undrain",
	.args = "[ID]",
	.synopsis = "put drained services back in use",
	.help = "Ends a drain. Without ID, restores all local services, including those that\n"
		"were drained individually.",
	.operands_max = 1,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.run = kith_cmd_undrain,
};
