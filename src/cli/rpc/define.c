/* SPDX-License-Identifier: ISC */
#include "cli/rpc/define.h"
#include "cli/common/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum kith_exit kith_define_read(struct kith_cli *c, const char *what, const char *text,
				char name[KITH_DEFINE_NAME_MAX], unsigned long *port)
{
	const char *colon = strrchr(text, ':');
	size_t len = strlen(text);

	*port = 0;
	if (colon != NULL && kith_number_parse(colon + 1, 1, 65535, port))
		len = (size_t)(colon - text);
	else if (colon != NULL && colon[1] >= '0' && colon[1] <= '9')
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "%s: '%s' is not a port from 1 to 65535",
				     what, colon + 1);
	if (len == 0 || len >= KITH_DEFINE_NAME_MAX)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "examples: web, web:8080",
				     "%s: '%s' is not NAME or NAME:PORT", what, text);
	memcpy(name, text, len);
	name[len] = '\0';
	return KITH_EXIT_YES;
}

static bool is_secret(const char *flag)
{
	for (int id = 0; id < KITH_FIELD_COUNT; id++)
		if (kith_fields[id].flag != NULL && strcmp(kith_fields[id].flag, flag) == 0)
			return kith_field_is_secret((enum kith_field_id)id);
	return false;
}

enum kith_exit kith_define_hide_secrets(struct kith_cli *c, struct kith_args *a, char **copies)
{
	size_t size = 1;
	char *next;

	for (unsigned i = 0; i < a->given_count; i++)
		size += is_secret(a->given[i].flag->name) ? strlen(a->given[i].value) + 1 : 0;
	next = *copies = malloc(size);
	if (next == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot copy the command line");
	for (unsigned i = 0; i < a->given_count; i++) {
		char *shown = a->given[i].value;

		if (!is_secret(a->given[i].flag->name))
			continue;
		size = strlen(shown) + 1;
		a->given[i].value = memcpy(next, shown, size);
		memset(shown, 'x', size - 1);
		next += size;
	}
	return KITH_EXIT_YES;
}

/* --- flags as fields ------------------------------------------------------------------------- */

struct given {
	const struct kith_args *args;
	const char *name;
	unsigned long port; /* the unnamed one; 0: none */
};

static bool is_repeatable(const struct kith_field *f)
{
	return f->type == KITH_VALUE_TEXTS || f->type == KITH_VALUE_HOSTS || f->type == KITH_VALUE_PAIRS ||
	       f->type == KITH_VALUE_PORTS;
}

/* Returns the i-th text of a field, or NULL. */
static const char *text_of(const struct kith_args *a, const struct kith_field *f, size_t i)
{
	unsigned at = 0;
	const char *text;

	if (f->flag == NULL)
		return NULL;
	if (!is_repeatable(f))
		return i == 0 ? kith_args_get(a, f->flag) : NULL;
	while ((text = kith_args_next(a, f->flag, &at)) != NULL)
		if ((f->type != KITH_VALUE_PORTS || strchr(text, '=') != NULL) && i-- == 0)
			break;
	return text;
}

static bool parse(const struct kith_field *f, const char *text, int64_t *number)
{
	unsigned long whole = 1;
	bool is_valid = true;

	if (f->type == KITH_VALUE_DURATION) {
		if (!kith_duration_parse(text, number))
			return false;
		*number *= KITH_MS;
		return true;
	}
	if (f->type == KITH_VALUE_PAIRS)
		is_valid = *text != '=' && strchr(text, '=') != NULL &&
			   (f->place != KITH_PLACE_KIND || strchr(text, '=')[1] != '\0');
	else if (f->type == KITH_VALUE_NUMBER || f->type == KITH_VALUE_PORTS)
		is_valid = kith_number_parse(f->type == KITH_VALUE_PORTS ? strrchr(text, '=') + 1 : text,
					     (unsigned long)f->least, (unsigned long)f->greatest, &whole);
	*number = (int64_t)whole;
	return is_valid;
}

static bool get_value(const void *ctx, enum kith_field_id id, size_t i, struct kith_field_value *out)
{
	const struct given *g = ctx;

	*out = (struct kith_field_value){.text = "", .number = (int64_t)g->port};
	if (id == KITH_FIELD_PORT)
		return i == 0;
	out->text = id == KITH_FIELD_ID && i == 0 ? kith_define_id(g->args, g->name)
						  : text_of(g->args, &kith_fields[id], i);
	return out->text != NULL && parse(&kith_fields[id], out->text, &out->number);
}

static enum kith_exit refuse_value(struct kith_cli *c, const struct kith_field *f, const char *text)
{
	if (f->type == KITH_VALUE_PAIRS)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "--%s: '%s' is not %s", f->flag, text,
				     f->place == KITH_PLACE_KIND ? "TAG=URL" : "KEY=VALUE");
	if (f->type == KITH_VALUE_DURATION)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--%s: '%s' is not a duration: use 5s, 1m or 2h", f->flag, text);
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "--%s: '%s' is not a number from %d to %d",
			     f->flag, text, (int)f->least, (int)f->greatest);
}

/* Whether two values of one flag compete: all do, or of pairs those with the same key. */
static bool is_rival(const char *first, const char *second, bool are_pairs)
{
	const size_t key_len = strcspn(first, "=");

	return strcmp(first, second) != 0 &&
	       (!are_pairs || (first[key_len] == '=' && strncmp(first, second, key_len + 1) == 0));
}

enum kith_exit kith_define_once(struct kith_cli *c, const struct kith_args *a, const char *flag,
				bool are_pairs, const char *hint)
{
	const char *first, *second;

	for (unsigned at = 0; (first = kith_args_next(a, flag, &at)) != NULL;) {
		for (unsigned next = at; (second = kith_args_next(a, flag, &next)) != NULL;) {
			if (!is_rival(first, second, are_pairs))
				continue;
			(void)kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint != NULL ? hint : "remove one of them",
					    "--%s has two values", flag);
			return is_secret(flag) ? KITH_EXIT_USAGE
					       : kith_cli_append(c, ", '%s' and '%s'", first, second);
		}
	}
	return KITH_EXIT_YES;
}

enum kith_exit kith_define_refuse_repeats(struct kith_cli *c, const struct kith_args *a)
{
	static const char checks[] = "for several checks of one kind, use kith.conf or kith register --file";
	enum kith_exit got = KITH_EXIT_YES;

	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT && got == KITH_EXIT_YES; id++) {
		const struct kith_field *f = &kith_fields[id];
		const bool are_pairs = f->type == KITH_VALUE_PAIRS || f->type == KITH_VALUE_PORTS;
		const char *hint = id == KITH_FIELD_CHECK_CODES ? "give one list, as in 200-299,401"
				   : f->place != KITH_PLACE_SERVICE ? checks : NULL;

		if (f->flag != NULL && id != KITH_FIELD_PORT && (are_pairs || !is_repeatable(f)))
			got = kith_define_once(c, a, f->flag, are_pairs, hint);
	}
	return got;
}

static enum kith_exit validate(struct kith_cli *c, const struct kith_args *a, enum kith_field_id id)
{
	const struct kith_field *f = &kith_fields[id];
	const char *text;
	int64_t number;

	/* kithd takes an empty text for none, so an unset shell variable would weaken the check. */
	if ((id == KITH_FIELD_CHECK_CODES || id == KITH_FIELD_CHECK_CONTAINS) &&
	    (text = text_of(a, f, 0)) != NULL && text[0] == '\0')
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "give a value, or remove the flag",
				     "--%s is empty", f->flag);
	for (size_t i = 0; id != KITH_FIELD_PORT && (text = text_of(a, f, i)) != NULL; i++)
		if (!parse(f, text, &number))
			return refuse_value(c, f, text);
	return KITH_EXIT_YES;
}

static enum kith_exit refuse_unused(struct kith_cli *c, const struct kith_args *a,
				    struct kith_field_source source)
{
	const struct kith_field *f = kith_fields_unused(source);

	if (f != NULL)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "add one, or remove the flag",
				     "--%s needs a check of the kind %s", f->flag, f->kinds);
	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT && !kith_fields_have_check(source); id++) {
		f = &kith_fields[id];
		if ((f->place == KITH_PLACE_CHECK || id == KITH_FIELD_DEREGISTER_AFTER) &&
		    kith_args_has(a, f->flag))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "add --check-tcp, --check-http, --check-grpc or --check-ttl",
					     "--%s needs a health check", f->flag);
	}
	return KITH_EXIT_YES;
}

enum kith_exit kith_define_write(struct kith_cli *c, const struct kith_args *a, const char *name,
				 unsigned long port, struct kith_writer *w)
{
	const struct given given = {a, name, port};
	const struct kith_field_source source = {get_value, &given};
	enum kith_exit got = KITH_EXIT_YES;

	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT && got == KITH_EXIT_YES; id++)
		got = validate(c, a, id);
	if (got == KITH_EXIT_YES)
		got = refuse_unused(c, a, source);
	if (got == KITH_EXIT_YES) {
		kith_write_key_text(w, "name", name);
		kith_fields_write(w, source);
	}
	return got;
}

const char *kith_define_id(const struct kith_args *a, const char *name)
{
	const char *id = kith_args_get(a, "id");

	return id != NULL ? id : name;
}

static const char *argument_of(const char *flag)
{
	for (const struct kith_field *f = kith_fields; f < kith_fields + KITH_FIELD_COUNT; f++)
		if (f->flag != NULL && f != &kith_fields[KITH_FIELD_PORT] && strcmp(f->flag, flag) == 0)
			return kith_field_argument(f);
	return flag;
}

void kith_define_name_flags(struct kith_cli *c, const struct kith_args *a, const struct kith_flag *flags)
{
	char message[sizeof c->failure.message];
	const char *problem = NULL;

	memcpy(message, c->failure.message, sizeof message);
	for (const struct kith_flag *f = flags; f != NULL && f->name != NULL; f++) {
		unsigned at = 0;
		const char *value = kith_args_next(a, f->name, &at);
		const char *found = kith_argument_problem(message, argument_of(f->name));

		if (!kith_args_has(a, f->name) || found == NULL)
			continue;
		if (problem == NULL)
			c->failure.message[0] = '\0';
		(void)kith_cli_append(c, "%s--%s ", problem != NULL ? "or " : "", f->name);
		if (value != NULL && kith_args_next(a, f->name, &at) == NULL)
			(void)kith_cli_append(c, "'%.60s%s' ", value, strlen(value) > 60 ? "..." : "");
		problem = found;
	}
	if (problem != NULL)
		(void)kith_cli_append(c, "%s", problem);
}
