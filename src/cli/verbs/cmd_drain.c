/* SPDX-License-Identifier: ISC */
/* kith drain: omits local services from answers. */
#include "cli/verbs/verb.h"

#include "base/shell.h"
#include "cli/rpc/change.h"

enum { TEXT_MAX_LEN = 512 };

static const struct kith_flag kith_drain_flags[] = {
	{"reason", 'r', "TEXT", "reason, shown to all members; at most 80 bytes"},
	{"duration", 0, "DUR", "end it after 1s to 30d, even if the service exits sooner"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit kith_cmd_drain(struct kith_cli *c, const struct kith_args *a)
{
	const char *id = a->operand_count > 0 ? a->operands[0] : NULL;
	const char *reason = kith_args_get(a, "reason");
	char clean[TEXT_MAX_LEN];
	struct kith_reply r;
	struct kith_ask q;
	int64_t duration_ms = -1;
	enum kith_exit got = kith_args_duration(c, a, "duration", &duration_ms);

	if (got != KITH_EXIT_YES)
		return got;
	kith_reply_init(&r);
	kith_ask_init(&q);
	if (id != NULL)
		kith_write_key_text(&q.w, "id", id);
	kith_write_key_bool(&q.w, "on", true);
	if (reason != NULL)
		kith_write_key_text(&q.w, "reason", reason);
	if (duration_ms >= 0)
		kith_write_key_u64(&q.w, "duration_ms", (uint64_t)duration_ms);
	got = kith_change_ask(c, "kith.maintenance", &q, &r);
	const char *lasting = kith_reply_text(&r, r.root, "maintenance.prior_reason", NULL);

	if (got == KITH_EXIT_YES && !c->json)
		kith_ask_warn(c, &r);
	kith_clean(id != NULL ? id : "", clean, sizeof(clean));
	if (got == KITH_EXIT_YES && !c->json && kith_change_is_none(&r)) {
		kith_cli_say(c, "%s is already drained; nothing changed",
			     id != NULL ? clean : "this host");
	} else if (got == KITH_EXIT_YES && !c->json) {
		char word[KITH_SHELL_WORD_MAX], others[TEXT_MAX_LEN], shown[TEXT_MAX_LEN];

		kith_ask_texts(&r, r.root, "maintenance.checked_elsewhere", ", ", others,
			       sizeof(others));
		if (id == NULL || others[0] == '\0')
			kith_cli_say(c, "%s %s drained (omitted from answers) but stay%s listed%s",
				     id != NULL ? clean : "all services of this host",
				     id != NULL ? "is" : "are", id != NULL ? "s" : "",
				     id != NULL ? "" : "; this includes services registered later");
		if (others[0] != '\0')
			kith_cli_say(c,
				     "%s: external; this host no longer votes, and other checkers "
				     "decide. "
				     "To omit it from answers, drain it on each of: kith services "
				     "--checkers",
				     kith_clean(others, shown, sizeof(shown)));
		if (duration_ms >= 0 && lasting == NULL)
			kith_cli_say(c, "The drain ends in %s, also if programs restart meanwhile.",
				     kith_args_get(a, "duration"));
		if (lasting == NULL) /* an undrain would end both drains */
			kith_cli_say(c, "To undo: kith undrain%s",
				     kith_shell_operand(id != NULL ? clean : NULL, word));
	}
	if (got == KITH_EXIT_YES && !c->json && lasting != NULL)
		kith_cli_say(c, "An earlier drain without an end stays%s%s",
			     lasting[0] != '\0' ? ": " : ".", lasting);
	if (got == KITH_EXIT_YES && !c->json)
		kith_change_warn(c, &r);
	kith_reply_fini(&r);
	return got;
}

const struct kith_verb kith_verb_drain = {
	.group = "change",
	.name = "drain",
	.args = "[ID]",
	.synopsis = "stop new traffic to one or all local services",
	.help = "Omits a service from answers. It stays listed, and open connections are not\n"
		"affected. Without ID, drains the whole host, including services registered\n"
		"later. The drain survives restarts of kithd, until kith undrain or the end of\n"
		"its --duration. A duration does not end an earlier drain that has none.",
	.example = "web --reason 'deploying v3'",
	.flags = kith_drain_flags,
	.operands_max = 1,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.run = kith_cmd_drain,
};
