/* SPDX-License-Identifier: ISC */
/* `kith tag`: this host's tags, set and unset while kithd runs. */
#include "cli/verbs/verb.h"

#include "base/shell.h"
#include "base/text.h"
#include "cli/rpc/ask.h"

#include <string.h>

enum { LINE_MAX_LEN = 2048, TAG_MAX_LEN = 600 /* all tags together take 512 bytes */ };

static const struct kith_flag kith_tag_flags[] = {
	{"persist", 0, NULL, "keep the change after a reboot"},
	{NULL, 0, NULL, NULL},
};

/* The tag that an operand speaks of: its key, and for set its value. */
struct tag {
	char key[TAG_MAX_LEN];
	const char *value;
};

static enum kith_exit read_tag(struct kith_cli *c, const char *operand, bool is_set, struct tag *tag)
{
	const char *end = is_set ? strchr(operand, '=') : operand + strlen(operand);

	if (end == NULL || end == operand)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith help tag",
				     is_set ? "tag set: '%s' is not KEY=VALUE"
					    : "tag unset: the key is empty", operand);
	if ((size_t)(end - operand) >= sizeof(tag->key))
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "too_big", NULL,
				     "the tags exceed 512 bytes in total; shorten or remove some");
	memcpy(tag->key, operand, (size_t)(end - operand));
	tag->key[end - operand] = '\0';
	tag->value = is_set ? end + 1 : NULL;
	return KITH_EXIT_YES;
}

/* The value of a tag in a reply, or NULL. Its key may have dots, so it is no path. */
static const char *value_of(struct kith_reply *r, const char *key)
{
	struct kith_value value = kith_value_get(kith_reply_get(r->root, "tags"), key);

	return kith_value_is(value, KITH_TREE_TEXT) ? kith_reply_word(r, value, NULL) : NULL;
}

static enum kith_exit write_change(struct kith_ask *q, struct kith_cli *c, const struct kith_args *a,
				   bool is_set)
{
	enum kith_exit got = KITH_EXIT_YES;
	struct tag tag;

	if (is_set)
		kith_write_key_map(&q->w, "set");
	else
		kith_write_key_array(&q->w, "unset");
	for (int i = 1; got == KITH_EXIT_YES && i < a->operand_count; i++) {
		got = read_tag(c, a->operands[i], is_set, &tag);
		if (got == KITH_EXIT_YES && is_set)
			kith_write_key_text(&q->w, tag.key, tag.value);
		else if (got == KITH_EXIT_YES)
			kith_write_text(&q->w, tag.key);
	}
	kith_write_end(&q->w);
	if (kith_args_has(a, "persist"))
		kith_write_key_bool(&q->w, "persist", true);
	return got;
}

static void say_tag(struct kith_cli *c, const char *key, const char *was, const char *is)
{
	char clean_key[TAG_MAX_LEN], clean_was[TAG_MAX_LEN], clean_is[TAG_MAX_LEN];

	kith_clean(key, clean_key, sizeof(clean_key));
	kith_clean(was != NULL ? was : "", clean_was, sizeof(clean_was));
	kith_clean(is != NULL ? is : "", clean_is, sizeof(clean_is));
	if (was == NULL && is == NULL)
		kith_cli_say(c, "%s was not set", clean_key);
	else if (was == NULL)
		kith_cli_say(c, "%s=%s is new", clean_key, clean_is);
	else if (is == NULL)
		kith_cli_say(c, "%s is unset, was %s", clean_key, clean_was);
	else if (strcmp(was, is) == 0)
		kith_cli_say(c, "%s=%s, unchanged", clean_key, clean_is);
	else
		kith_cli_say(c, "%s=%s, was %s", clean_key, clean_is, clean_was);
}

/* A repeated request has changed nothing, and the tag may have changed since the first one. */
static void say_replayed(struct kith_cli *c, const struct tag *tag, const char *is)
{
	char clean_key[TAG_MAX_LEN], clean_asked[TAG_MAX_LEN], clean_is[TAG_MAX_LEN];

	kith_cli_say(
		c, "the first request %s %s%s%s; the tag is %s now",
		tag->value != NULL ? "set" : "unset",
		kith_clean(tag->key, clean_key, sizeof(clean_key)), tag->value != NULL ? "=" : "",
		kith_clean(tag->value != NULL ? tag->value : "", clean_asked, sizeof(clean_asked)),
		is != NULL ? kith_clean(is, clean_is, sizeof(clean_is)) : "unset");
}

static const char *end_of_flags(const char *operands)
{
	return strstr(operands, " -") != NULL || strstr(operands, " '-") != NULL ? " --" : "";
}

/* What changed, and the commands that change it back. */
static void say(struct kith_cli *c, const struct kith_args *a, bool is_set,
		struct kith_reply *before, struct kith_reply *after)
{
	char set[LINE_MAX_LEN], unset[LINE_MAX_LEN], pair[2 * TAG_MAX_LEN], clean[LINE_MAX_LEN];
	const char *flag = kith_args_has(a, "persist") ? " --persist" : "";
	struct kith_text set_again, unset_again;

	kith_text_init(&set_again, set, sizeof(set));
	kith_text_init(&unset_again, unset, sizeof(unset));
	for (int i = 1; i < a->operand_count; i++) {
		const char *was, *is;
		struct tag tag;

		if (read_tag(c, a->operands[i], is_set, &tag) != KITH_EXIT_YES)
			return;
		was = value_of(before, tag.key);
		is = value_of(after, tag.key);
		if (kith_reply_bool(after->root, "replayed", false)) {
			say_replayed(c, &tag, was);
			continue;
		}
		say_tag(c, tag.key, was, is);
		if (!is_set && is != NULL)
			kith_cli_say(c, "Only the override is gone: node.tag sets this tag too.");
		if (was == NULL && is != NULL) {
			kith_text_str(&unset_again, " ");
			kith_text_shell(&unset_again, tag.key);
		} else if (was != NULL && (is == NULL || strcmp(was, is) != 0)) {
			snprintf(pair, sizeof(pair), "%s=%s", tag.key, was);
			kith_text_str(&set_again, " ");
			kith_text_shell(&set_again, pair);
		}
	}
	if (*unset != '\0')
		kith_cli_say(c, "To undo: kith tag unset%s%s%s", flag, end_of_flags(unset),
			     kith_clean(unset, clean, sizeof(clean)));
	if (*set != '\0')
		kith_cli_say(c, "To undo: kith tag set%s%s%s", flag, end_of_flags(set),
			     kith_clean(set, clean, sizeof(clean)));
	if (*flag == '\0' && (*set != '\0' || *unset != '\0'))
		kith_cli_say(c, "The change lasts until a reboot or an edit of node.tag; --persist keeps it.");
	if (!kith_reply_bool(after->root, "kept", false))
		kith_cli_say(c, "kithd has not yet confirmed that the tags are on disk; a crash may lose them.");
}

static enum kith_exit kith_cmd_tag(struct kith_cli *c, const struct kith_args *a)
{
	bool is_set = strcmp(a->operands[0], "set") == 0;
	struct kith_reply before, after;
	struct kith_ask look, change;
	enum kith_exit got;

	if (!is_set && strcmp(a->operands[0], "unset") != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "use kith tag set KEY=VALUE or kith tag unset KEY",
				     "tag: unknown subcommand '%s'", a->operands[0]);
	kith_reply_init(&before);
	kith_reply_init(&after);
	kith_ask_init(&look);
	kith_write_end(&look.w);
	kith_ask_init(&change);
	got = write_change(&change, c, a, is_set);
	kith_write_end(&change.w);
	if (got == KITH_EXIT_YES)
		got = kith_caller_ask(c, "kith.tags", &look.buf, &before);
	if (got == KITH_EXIT_YES)
		got = kith_caller_ask(c, "kith.tags", &change.buf, &after);
	if (got == KITH_EXIT_YES && c->json)
		got = kith_answer_value(c, after.root);
	else if (got == KITH_EXIT_YES)
		say(c, a, is_set, &before, &after);
	kith_buf_fini(&look.buf);
	kith_buf_fini(&change.buf);
	kith_reply_fini(&before);
	kith_reply_fini(&after);
	return got;
}

const struct kith_verb kith_verb_tag = {
	.group = "change",
	.name = "tag",
	.args = "set KEY=VALUE...|unset KEY...",
	.synopsis = "change this host's tags",
	.help = "Changes this host's tags; other members see them within a second. The change\n"
		"lasts until the host reboots or node.tag is edited; with --persist it\n"
		"survives both. Prints the change and the command that undoes it.\n"
		"If node.tag defines the tag, unset --persist only restores the configured value,\n"
		"and is refused if you have not overridden that value.",
	.example = "set role=db --persist",
	.flags = kith_tag_flags,
	.operands_min = 2,
	.operands_max = -1,
	.operands = KITH_OPERANDS_WORDS,
	.words = "set unset",
	.run = kith_cmd_tag,
};
