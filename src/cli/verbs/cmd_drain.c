/* SPDX-License-Identifier: ISC */
/* kith drain: omits local services from answers. */
#include "cli/verbs/verb.h"

#include "base/shell.h"
#include "cli/rpc/change.h"
#include "cli/rpc/everywhere.h"

enum { TEXT_MAX_LEN = 512 };

static const struct kith_flag kith_drain_flags[] = {
	{"reason", 'r', "TEXT", "reason, shown to all members; at most 80 bytes"},
	{"duration", 0, "DUR", "end it after 1s to 30d, even if the service exits sooner"},
	KITH_CHOICE_FLAGS,
	{"force", 0, NULL, "with --everywhere: also drain the last usable instances"},
	{NULL, 0, NULL, NULL},
};

static void write_drain(struct kith_writer *w, const struct kith_args *a)
{
	int64_t duration_ms;

	kith_write_key_bool(w, "on", true);
	if (kith_args_has(a, "reason"))
		kith_write_key_text(w, "reason", kith_args_get(a, "reason"));
	if (kith_args_has(a, "duration") &&
	    kith_duration_parse(kith_args_get(a, "duration"), &duration_ms))
		kith_write_key_u64(w, "duration_ms", (uint64_t)duration_ms);
}

static enum kith_exit drain(struct kith_cli *c, const struct kith_choice *s, struct kith_reply *r)
{
	return kith_choice_ask(c, s, "kith.maintenance", write_drain, r);
}

static void say_external(struct kith_cli *c, const char *ids)
{
	kith_cli_say(c,
		     "%s: external; this host no longer votes, and other checkers decide. "
		     "To omit it from answers, drain it on each of: kith services --checkers",
		     ids);
}

static void say_end(struct kith_cli *c, const struct kith_args *a)
{
	if (kith_args_has(a, "duration"))
		kith_cli_say(c, "The drain ends in %s, also if programs restart meanwhile.",
			     kith_args_get(a, "duration"));
}

static void print_named(struct kith_cli *c, const struct kith_args *a, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "instances"));
	struct kith_value instance;

	while (kith_value_next(&walk, &instance)) {
		const char *id = kith_reply_text(r, instance, "id", "?");

		if (!kith_reply_bool(instance, "changed", false))
			kith_cli_say(c, "%s is already drained; nothing changed", id);
		else if (kith_reply_bool(instance, "checked_elsewhere", false))
			say_external(c, id);
		else if (kith_args_has(a, "duration") &&
			 kith_reply_uint(instance, "prior_left_ms", 0) == 0 &&
			 kith_reply_text(r, instance, "prior_reason", NULL) != NULL)
			kith_cli_say(c, "%s keeps its earlier drain without an end", id);
		else
			kith_cli_say(c, "%s is drained (omitted from answers) but stays listed",
				     id);
	}
	say_end(c, a);
	kith_undo_say(c, KITH_UNDONE_DRAIN, a, r);
}

static void print_one(struct kith_cli *c, const struct kith_args *a, struct kith_reply *r)
{
	const char *id = a->operand_count > 0 ? a->operands[0] : NULL;
	const char *lasting = kith_reply_text(r, r->root, "maintenance.prior_reason", NULL);
	char clean[TEXT_MAX_LEN], word[KITH_SHELL_WORD_MAX];

	kith_clean(id != NULL ? id : "", clean, sizeof(clean));
	if (kith_change_is_none(r)) {
		kith_cli_say(c, "%s is already drained; nothing changed",
			     id != NULL ? clean : "this host");
	} else {
		const char *others =
			kith_ask_texts(r, r->root, "maintenance.checked_elsewhere", ", ");

		if (id == NULL || others[0] == '\0')
			kith_cli_say(c, "%s %s drained (omitted from answers) but stay%s listed%s",
				     id != NULL ? clean : "all services of this host",
				     id != NULL ? "is" : "are", id != NULL ? "s" : "",
				     id != NULL ? "" : "; this includes services registered later");
		if (others[0] != '\0')
			say_external(c, others);
		if (lasting == NULL) { /* an undrain would end both drains */
			say_end(c, a);
			kith_cli_say(c, "To undo: kith undrain%s",
				     kith_shell_operand(id != NULL ? clean : NULL, word));
		}
	}
	if (lasting != NULL)
		kith_cli_say(c, "An earlier drain without an end stays%s%s",
			     lasting[0] != '\0' ? ": " : ".", lasting);
}

static enum kith_exit kith_cmd_drain(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	enum kith_exit got = kith_args_duration(c, a, "duration", &(int64_t){});

	if (got == KITH_EXIT_YES)
		got = kith_choice_validate(c, a);
	if (got != KITH_EXIT_YES)
		return got;
	if (kith_args_has(a, "everywhere"))
		return kith_everywhere(c, a, KITH_UNDONE_DRAIN, drain);
	got = drain(c, &(struct kith_choice){.args = a}, &r);
	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, r.root);
	} else if (got == KITH_EXIT_YES) {
		kith_ask_warn(c, &r);
		(kith_choice_is_named(&r) ? print_named : print_one)(c, a, &r);
		kith_choice_warn(c, a, &r);
		kith_change_warn(c, &r);
	}
	return got;
}

const struct kith_verb kith_verb_drain = {
	.group = "change",
	.name = "drain",
	.args = "[ID|NAME]",
	.synopsis = "stop new traffic to one or all local services",
	.help = "Omits a service from answers. It stays listed, and open connections are not\n"
		"affected. Without ID, drains the whole host, including services registered\n"
		"later. The drain survives restarts of kithd, until kith undrain or the end of\n"
		"its --duration. A duration does not end an earlier drain that has "
		"none.\n" KITH_CHOICE_HELP,
	.example = "web --reason 'deploying v3'",
	.flags = kith_drain_flags,
	.operands_max = 1,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.run = kith_cmd_drain,
};
