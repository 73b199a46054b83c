/* SPDX-License-Identifier: ISC */
#include "cli/rpc/choice.h"

#include <string.h>

enum kith_exit kith_choice_validate(struct kith_cli *c, const struct kith_args *a)
{
	const char *text;

	for (unsigned i = 0; i < a->given_count; i++) {
		const struct kith_flag *f = a->given[i].flag;

		if (kith_flag_is_among(f, "where everywhere") && a->operand_count == 0)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "kith services lists the names",
					     "--%s needs the name of a service", f->name);
		if (kith_flag_is_among(f, "dry-run force") && !kith_args_has(a, "everywhere"))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "add it, or omit the flag", "--%s needs --everywhere",
					     f->name);
	}
	/* An unset shell variable must not select all. */
	for (unsigned at = 0; (text = kith_args_next(a, "where", &at)) != NULL;)
		if (text[strspn(text, " \t\r\n")] == '\0')
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "give a filter, or omit the flag", "--where is empty");
	return KITH_EXIT_YES;
}

void kith_choice_write_filter(struct kith_writer *w, const struct kith_args *a)
{
	const char *text;

	if (!kith_args_has(a, "where"))
		return;
	kith_write_key_array(w, "filter");
	for (unsigned at = 0; (text = kith_args_next(a, "where", &at)) != NULL;)
		kith_write_text(w, text);
	kith_write_end(w);
}

static bool may_be_id(const struct kith_choice *s)
{
	return s->args->operand_count > 0 && s->ids == NULL && !kith_args_has(s->args, "where");
}

static void write_choice(struct kith_writer *w, const struct kith_choice *s, bool knows_names)
{
	if (may_be_id(s))
		kith_write_key_text(w, "id", s->args->operands[0]);
	if (s->args->operand_count > 0 && knows_names)
		kith_write_key_text(w, "name", s->args->operands[0]);
	if (s->ids == NULL) {
		kith_choice_write_filter(w, s->args);
		return;
	}
	kith_write_key_array(w, "ids");
	for (size_t i = 0; i < s->id_count; i++)
		kith_write_text(w, s->ids[i]);
	kith_write_end(w);
}

/* 2.1.0 knows only ids. It refuses the name before it uses an idempotency key. */
enum kith_exit kith_choice_ask(struct kith_cli *c, const struct kith_choice *s, const char *command,
			       void (*write)(struct kith_writer *w, const struct kith_args *a),
			       struct kith_reply *r)
{
	for (bool knows_names = true;; knows_names = false) {
		struct kith_ask q;
		enum kith_exit got;

		kith_reply_init(r);
		kith_ask_init(&q);
		write_choice(&q.w, s, knows_names);
		write(&q.w, s->args);
		got = kith_ask(&q, c, command, r);
		if (got != KITH_EXIT_USAGE || !knows_names ||
		    strstr(c->failure.message, "unknown argument 'name'") == NULL)
			return got;
		c->failure = (struct kith_failure){};
		if (!may_be_id(s))
			return kith_cli_fail(c, KITH_EXIT_REFUSED, "unsupported",
					     "upgrade it, or name each id with --via",
					     "this kithd cannot select instances by their name");
		kith_reply_fini(r);
	}
}

bool kith_choice_is_named(const struct kith_reply *r)
{
	return kith_value_is(kith_reply_get(r->root, "instances"), KITH_TREE_ARRAY);
}

void kith_choice_warn(struct kith_cli *c, const struct kith_args *a, const struct kith_reply *r)
{
	const uint64_t count = kith_reply_uint(r->root, "siblings",
					       kith_reply_uint(r->root, "maintenance.siblings", 0));
	char clean[4 * KITH_SERVICE_ID_MAX + 1];

	if (count > 0)
		fprintf(c->err,
			"kith: warning: %s is an id, so %llu other instance%s of that name %s not "
			"affected; "
			"for all, add --where 'id=*'\n",
			kith_clean(a->operands[0], clean, sizeof(clean)), (unsigned long long)count,
			count == 1 ? "" : "s", count == 1 ? "is" : "are");
}
