/* SPDX-License-Identifier: ISC */
/* kith override: changes the weight, tags or meta of a service that runs. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"
#include "cli/rpc/define.h"
#include "cli/rpc/everywhere.h"

#include <errno.h>
#include <string.h>

static const struct kith_flag kith_override_flags[] = {
	{"weight", 0, "N", "publish this weight, from 0 to 65535"},
	{"share", 0, "N%", "derive the weight, so that they get this part together"},
	{"tag", 0, "TAG", "add this tag; repeatable"},
	{"untag", 0, "TAG", "remove this tag; repeatable"},
	{"meta", 0, "KEY=VALUE", "set this metadata; repeatable"},
	{"unmeta", 0, "KEY", "remove this metadata; repeatable"},
	{"reset", 0, NULL, "discard the earlier override first"},
	KITH_CHOICE_FLAGS,
	{NULL, 0, NULL, NULL},
};

/* --- the request --- */

static bool has_change(const struct kith_args *a)
{
	for (const struct kith_flag *f = kith_override_flags; f->name != NULL; f++)
		if (kith_args_has(a, f->name) && !kith_flag_is_among(f, "where everywhere dry-run"))
			return true;
	return false;
}

static enum kith_exit validate(struct kith_cli *c, const struct kith_args *a)
{
	const char *text = kith_args_get(a, "weight");

	if (a->operand_count == 0 && has_change(a))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "kith services --all -v lists the ids",
				     "override: the ID of the service is missing");
	if (a->operand_count > 0 && !has_change(a))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "without an ID, kith override lists the overrides",
				     "override: give a change, such as --weight 2 or --reset");
	if (text != NULL && !kith_number_parse(text, 0, UINT16_MAX, &(unsigned long){}))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--weight: '%s' is not a number from 0 to 65535", text);
	for (unsigned at = 0; (text = kith_args_next(a, "meta", &at)) != NULL;)
		if (strchr(text, '=') == NULL)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "to remove a key, use --unmeta",
					     "--meta: '%s' is not KEY=VALUE", text);
	return kith_define_refuse_repeats(c, a) == KITH_EXIT_YES ? kith_choice_validate(c, a)
								 : KITH_EXIT_USAGE;
}

static void write_texts(struct kith_writer *w, const struct kith_args *a, const char *flag)
{
	const char *text;

	kith_write_key_array(w, flag);
	for (unsigned at = 0; (text = kith_args_next(a, flag, &at)) != NULL;)
		kith_write_text(w, text);
	kith_write_end(w);
}

static void write_change(struct kith_writer *w, const struct kith_args *a)
{
	const char *text = kith_args_get(a, "weight");
	unsigned long weight;

	if (a->operand_count == 0)
		return;
	if (kith_args_has(a, "reset"))
		kith_write_key_bool(w, "reset", true);
	if (text != NULL && kith_number_parse(text, 0, UINT16_MAX, &weight))
		kith_write_key_u64(w, "weight", weight);
	if (kith_args_has(a, "share"))
		kith_write_key_text(w, "share", kith_args_get(a, "share"));
	write_texts(w, a, "tag");
	write_texts(w, a, "untag");
	write_texts(w, a, "unmeta");
	kith_write_key_map(w, "meta");
	for (unsigned at = 0; (text = kith_args_next(a, "meta", &at)) != NULL;) {
		kith_write_keyn(w, text, strcspn(text, "="));
		kith_write_text(w, strchr(text, '=') + 1);
	}
	kith_write_end(w);
}

static enum kith_exit override(struct kith_cli *c, const struct kith_choice *s,
			       struct kith_reply *r)
{
	return kith_choice_ask(c, s, "kith.override", write_change, r);
}

/* --- the answer --- */

static const char *note_of(struct kith_reply *r, struct kith_value v)
{
	const char *until = kith_reply_text(r, v, "drained_until", "");
	const bool is_absent = *kith_reply_text(r, v, "id", "") != '\0' &&
			       !kith_reply_bool(v, "registered", false);

	return kith_ask_printf(r, "%s%s%s%s", *until != '\0' ? "drained until " : "", until,
			       *until != '\0' && is_absent ? "; " : "",
			       is_absent ? "not registered now" : "");
}

static void add_row(struct kith_table *t, struct kith_reply *r, struct kith_value v)
{
	char weight[24] = "";
	const char *id = kith_reply_text(r, v, "id", "");
	const char *cells[] = {
		*id != '\0' ? id : "(host)",
		kith_reply_text(r, v, "share", weight),
		kith_ask_texts(r, v, "tag", " "),
		kith_ask_texts(r, v, "untag", " "),
		kith_ask_pairs(r, v, "meta"),
		kith_ask_texts(r, v, "unmeta", " "),
		note_of(r, v),
	};

	if (!kith_value_is(kith_reply_get(v, "weight"), KITH_TREE_NIL))
		snprintf(weight, sizeof(weight), "%u", (unsigned)kith_reply_uint(v, "weight", 0));
	kith_table_row(t, KITH_COLOR_WARN, cells);
}

static enum kith_exit print(struct kith_cli *c, struct kith_reply *r, const char *id)
{
	static const char *const heads[] = {"ID",   "WEIGHT", "TAG",  "UNTAG",
					    "META", "UNMETA", "NOTE", NULL};
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "overrides"));
	const char *warning = kith_reply_text(r, r->root, "warning", NULL);
	struct kith_table t;
	struct kith_value v;
	bool failed;

	kith_table_init(&t, heads);
	while (kith_value_next(&walk, &v))
		add_row(&t, r, v);
	failed = t.failed;
	if (t.rows == 0)
		kith_cli_say(c, "%s has no override", id != NULL ? id : "this host");
	else if (id == NULL || !c->quiet) /* after a change, the table only confirms it */
		kith_table_print(&t, c);
	kith_table_fini(&t);
	if (kith_change_is_none(r))
		kith_cli_say(c, "nothing changed");
	if (warning != NULL)
		fprintf(c->err, "kith: warning: %s\n", kith_ask_clean(r, warning));
	if (id != NULL)
		kith_change_warn(c, r);
	return failed ? kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the overrides")
		      : KITH_EXIT_YES;
}

static enum kith_exit kith_cmd_override(struct kith_cli *c, const struct kith_args *a)
{
	const char *id = a->operand_count > 0 ? a->operands[0] : NULL;
	enum kith_exit got = validate(c, a);
	KITH_SCOPED_REPLY(r);

	if (got != KITH_EXIT_YES)
		return got;
	if (kith_args_has(a, "everywhere"))
		return kith_everywhere(c, a, KITH_UNDONE_OVERRIDE, override);
	got = override(c, &(struct kith_choice){.args = a}, &r);
	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, r.root);
	} else if (got == KITH_EXIT_YES) {
		got = print(c, &r, id);
		kith_choice_warn(c, a, &r);
		kith_undo_say(c, KITH_UNDONE_OVERRIDE, a, &r);
	}
	return got;
}

const struct kith_verb kith_verb_override = {
	.group = "change",
	.name = "override",
	.args = "[ID|NAME]",
	.synopsis = "change a running service's weight, tags or meta",
	.help = "Changes what is published of a local service, and leaves its definition, checks\n"
		"and program alone. The override applies to each service with this ID, also after\n"
		"a restart, until --reset. Without ID, lists the overrides and timed drains.\n"
		"Each call adds to the override. --reset leaves a timed drain "
		"alone.\n" KITH_CHOICE_HELP,
	.example = "web --weight 768 --untag canary",
	.flags = kith_override_flags,
	.operands_max = 1,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.run = kith_cmd_override,
};
