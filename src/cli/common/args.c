/* SPDX-License-Identifier: ISC */
#include "cli/common/args.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/glob.h"
#include "base/option.h"
#include "files/suggest.h"

#include <ctype.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

const struct kith_flag kith_global_flags[] = {
	{"socket", 's', "PATH", "kithd's control socket (overrides KITH_SOCKET)"},
	{"via", 0, "LOGIN", "use the kithd of another host, over ssh (overrides KITH_VIA)"},
	{"json", 'j', NULL, "print one JSON document, even on error"},
	{"plain", 'p', NULL, "print tab-separated columns, no header or colour"},
	{"color", 0, "WHEN", "auto, always or never"},
	{"timeout", 't', "DUR", "time limit for each answer from kithd (default 10s)"},
	{"idempotency-key", 0, "KEY", "make a change safe to repeat with the same KEY"},
	{"passphrase", 0, "FILE", "read the authority's passphrase from FILE (default: prompt)"},
	{"quiet", 'q', NULL, "omit messages, except errors and important warnings"},
	{"verbose", 'v', NULL, "print more columns, more detail and a legend"},
	{"help", 'h', NULL, "show help for the command or for one verb"},
	{"version", 0, NULL, "show the version"},
	{NULL, 0, NULL, NULL},
};

enum { TABLE_MAX = 64, FIRST_VALUE = 256, HINT_MAX = 128 };

/* One table for getopt_long; option number FIRST_VALUE + i is flags[i]. */
struct table {
	const struct kith_flag *flags[TABLE_MAX];
	struct option longs[TABLE_MAX + 1];
	char letters[2 * TABLE_MAX + 3];
	unsigned count;
	const char *verb; /* NULL: it has not come yet */
};

static void table_add(struct table *t, const struct kith_flag *flags)
{
	size_t len = strlen(t->letters);

	for (const struct kith_flag *f = flags; f != NULL && f->name != NULL; f++) {
		KITH_ASSERT(t->count < TABLE_MAX);
		t->flags[t->count] = f;
		t->longs[t->count] = (struct option){
			f->name, f->value != NULL ? required_argument : no_argument, NULL,
			FIRST_VALUE + (int)t->count};
		t->count++;
		if (f->letter == 0)
			continue;
		t->letters[len++] = f->letter;
		if (f->value != NULL)
			t->letters[len++] = ':';
	}
	t->longs[t->count] = (struct option){NULL, 0, NULL, 0};
	t->letters[len] = '\0';
}

static const struct kith_flag *table_find(const struct table *t, int got)
{
	if (got >= FIRST_VALUE)
		return t->flags[got - FIRST_VALUE];
	for (unsigned i = 0; i < t->count; i++)
		if (t->flags[i]->letter == got)
			return t->flags[i];
	return NULL;
}

static const char *nearest(const struct table *t, const char *word)
{
	const char *best = NULL;
	size_t distance = 0;

	for (unsigned i = 0; i < t->count; i++)
		best = kith_suggest(word, t->flags[i]->name, best, &distance);
	return best;
}

static const char *where_to_look(const struct table *t, char out[HINT_MAX])
{
	snprintf(out, HINT_MAX, "kith help %s lists the flags", t->verb != NULL ? t->verb : "--all");
	return out;
}

static enum kith_exit unknown_flag(struct kith_cli *c, const struct table *t, const char *text)
{
	char hint[HINT_MAX], word[64];
	const char *guess;

	snprintf(word, sizeof(word), "%.*s", (int)strcspn(text + 2, "="), text + 2);
	guess = nearest(t, strcmp(word, "address") == 0 ? "addr" : word);
	if (strcmp(word, "check-exec") == 0 || strcmp(word, "check-script") == 0)
		snprintf(hint, sizeof(hint), "only kith.conf can define a check that runs a command; "
					     "see check.exec in kith.conf(5)");
	else if (strcmp(word, "tag") == 0 && t->verb != NULL && strcmp(t->verb, "services") == 0)
		snprintf(hint, sizeof(hint), "select a tag with a filter, such as tag=v2");
	else if (guess != NULL)
		snprintf(hint, sizeof(hint), "did you mean --%s?", guess);
	else
		where_to_look(t, hint);
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint, "unknown flag --%s", word);
}

/* Neither a path nor a time is written like that right behind its flag. */
static bool is_word(const char *value)
{
	return isalpha((unsigned char)value[0]) && isalpha((unsigned char)value[1]);
}

/* "-status=alive", as programs in Go have it, and not "-s" with the value "tatus=alive". */
static enum kith_exit one_dash(struct kith_cli *c, const char *word)
{
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
			     "long flags take two dashes; filters take none: state=alive, tag=v2",
			     "unknown flag %.*s", (int)strcspn(word, "="), word);
}

/* The word that getopt_long is in the middle of, if its first letter is no flag. */
static const char *unknown_word(int argc, char **argv)
{
	const char *word = optind < argc ? argv[optind] : "";

	return word[0] == '-' && word[1] == optopt && word[1] != '\0' && word[2] != '\0' ? word : NULL;
}

/* getopt_long came back with '?' or ':': which flag, and why? */
static enum kith_exit refuse(struct kith_cli *c, const struct table *t, int got, int argc, char **argv)
{
	const char *text = argv[optind - 1];
	char hint[HINT_MAX];

	if (got == ':' && optopt < FIRST_VALUE) /* musl has then moved optind past the end */
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", where_to_look(t, hint),
				     "flag -%c needs a value", optopt);
	if (got == ':')
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", where_to_look(t, hint),
				     "flag %s needs a value", text);
	if (optopt >= FIRST_VALUE)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "flag --%s takes no value",
				     t->flags[optopt - FIRST_VALUE]->name);
	if (optopt != 0 && unknown_word(argc, argv) != NULL)
		return one_dash(c, unknown_word(argc, argv));
	if (optopt != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", where_to_look(t, hint),
				     "unknown flag -%c", optopt);
	return unknown_flag(c, t, text);
}

/* getopt_long takes the beginning of a long name for the whole. We do not: a script that uses one
 * would break with the next flag that begins so. Returns what was written, or NULL if it is whole. */
static const char *abbreviated(const struct kith_flag *flag, char **argv)
{
	const char *text = argv[optind - 1];

	if (flag->value != NULL && optarg == text)
		text = argv[optind - 2];
	if (strncmp(text, "--", 2) != 0 || strcspn(text + 2, "=") == strlen(flag->name))
		return NULL;
	return text;
}

static bool is_flag(const struct table *t, const char *word)
{
	for (unsigned i = 0; i < t->count; i++)
		if (kith_option_is_long(word, t->flags[i]->name, false))
			return true;
	return kith_option_is_short(word, t->letters) &&
	       !((word[1] == 's' || word[1] == 't') && is_word(word + 2)); /* see one_dash() */
}

/* The value of the following flag may be a secret. */
static enum kith_exit lacks_value(struct kith_cli *c, const struct kith_flag *flag, const char *next)
{
	char hint[HINT_MAX];

	snprintf(hint, sizeof(hint), "add the value; if it looks like a flag, write --%s=%s", flag->name,
		 flag->value);
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
			     "flag --%s needs a value, but is followed by %.*s", flag->name,
			     next[1] == '-' ? (int)strcspn(next, "=") : 2, next);
}

static enum kith_exit walk(struct kith_cli *c, struct kith_args *a, const struct table *t,
			   const char *order, int argc, char **argv)
{
	char letters[sizeof(t->letters) + 2];
	int got;

	snprintf(letters, sizeof(letters), "%s%s", order, t->letters);
	optind = 0; /* glibc and musl forget their former walk only so */
	opterr = 0;
	while ((got = getopt_long(argc, argv, letters, t->longs, NULL)) != -1) {
		const struct kith_flag *flag = table_find(t, got);

		if (got == '?' || got == ':' || flag == NULL)
			return refuse(c, t, got, argc, argv);
		if (got >= FIRST_VALUE && abbreviated(flag, argv) != NULL)
			return unknown_flag(c, t, abbreviated(flag, argv));
		if ((got == 's' || got == 't') && optarg == argv[optind - 1] + 2 && is_word(optarg))
			return one_dash(c, argv[optind - 1]);
		if (flag->value != NULL && optarg == argv[optind - 1] && is_flag(t, optarg))
			return lacks_value(c, flag, optarg);
		if (a->given_count == KITH_ARGS_FLAGS_MAX)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "too many flags");
		a->given[a->given_count].flag = flag;
		a->given[a->given_count++].value = flag->value != NULL ? optarg : NULL;
	}
	return KITH_EXIT_YES;
}

enum kith_exit kith_args_before(struct kith_cli *c, struct kith_args *a, int argc, char **argv,
				int *at)
{
	struct table t = {.count = 0};
	enum kith_exit got;

	table_add(&t, kith_global_flags);
	got = walk(c, a, &t, "+:", argc, argv);
	*at = optind;
	return got;
}

enum kith_exit kith_args_after(struct kith_cli *c, struct kith_args *a, int argc, char **argv,
			       int at, const struct kith_flag *own, bool ends_with_operand)
{
	struct table t = {.verb = argv[at]};
	enum kith_exit got;

	table_add(&t, kith_global_flags);
	table_add(&t, own);
	got = walk(c, a, &t, ends_with_operand ? "+:" : ":", argc - at, argv + at);
	a->operands = argv + at + optind;
	a->operand_count = argc - at - optind;
	return got;
}

const char *kith_args_get(const struct kith_args *a, const char *name)
{
	for (unsigned i = a->given_count; i-- > 0;)
		if (strcmp(a->given[i].flag->name, name) == 0)
			return a->given[i].value != NULL ? a->given[i].value : "";
	return NULL;
}

bool kith_args_has(const struct kith_args *a, const char *name)
{
	return kith_args_get(a, name) != NULL;
}

bool kith_flag_is_among(const struct kith_flag *flag, const char *names)
{
	return kith_globs_match(names, kith_bytes_of(flag->name));
}

void kith_args_ignore(struct kith_cli *c, const struct kith_args *a, const char *names, const char *form)
{
	for (unsigned i = 0; i < a->given_count; i++)
		if (kith_flag_is_among(a->given[i].flag, names))
			fprintf(c->err, "kith: warning: --%s has no effect on %s; omit the flag\n",
				a->given[i].flag->name, form);
}

const char *kith_args_next(const struct kith_args *a, const char *name, unsigned *at)
{
	while (*at < a->given_count) {
		unsigned i = (*at)++;

		if (strcmp(a->given[i].flag->name, name) == 0)
			return a->given[i].value;
	}
	return NULL;
}

bool kith_number_parse_u64(const char *text, uint64_t min, uint64_t max, uint64_t *out)
{
	uint64_t n;

	if (!kith_decimal_parse(kith_bytes_of(text), max, &n) || n < min)
		return false;
	*out = n;
	return true;
}

bool kith_number_parse(const char *text, unsigned long min, unsigned long max, unsigned long *out)
{
	uint64_t n;

	if (!kith_number_parse_u64(text, min, max, &n))
		return false;
	*out = (unsigned long)n;
	return true;
}

enum kith_exit kith_args_duration(struct kith_cli *c, const struct kith_args *a, const char *name,
				  int64_t *ms)
{
	const char *text = kith_args_get(a, name);

	if (text == NULL || kith_duration_parse(text, ms))
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
			     "--%s: '%s' is not a duration: use 5s, 1m or 2h", name, text);
}
