/* SPDX-License-Identifier: ISC */
/* Prints a configuration. The reader tries each line first, so the printer repeats none of its rules. */
#include "daemon/config/conf_in.h"
#include <stdlib.h>
#include <string.h>

enum { COMMENT_COLUMN = 40, LINE_SIZE = 2 * KITH_INI_LINE_MAX };
enum { EXIT_NO_MEMORY = 71, EXIT_BAD_CONFIG = 78 };

/* Returns true if the line is one setting with this value. A command keeps its quotes. */
static bool reads_as(const char *line, const struct kith_option *o, const char *text)
{
	const bool is_command = kith_option_is_command(o, text);
	struct kith_ini ini = {.at = line, .end = line + strlen(line)};
	char value[KITH_INI_LINE_MAX + 1];
	struct kith_ini_item item;

	if (!kith_ini_next(&ini, &item) || ini.at != ini.end)
		return false;
	snprintf(value, sizeof value, "%s", item.value);
	return strcmp(is_command ? value : kith_ini_unquote(value), text) == 0;
}

/* Appends the origin to a line of `len` bytes, which is at most KITH_INI_LINE_MAX. */
static void add_origin(char line[LINE_SIZE], int len, const struct kith_conf_value *v)
{
	char number[16] = "";

	if (v->file != NULL && v->line != 0)
		snprintf(number, sizeof number, ":%u", v->line);
	snprintf(line + len, (size_t)(LINE_SIZE - len), "%*s ; %s%s\n",
		 len < COMMENT_COLUMN ? COMMENT_COLUMN - len : 0, "",
		 v->file != NULL ? v->file : "default", number);
}

/* A value that fills its line leaves no room for the origin, or even for the blanks around '='. */
static bool compose(char line[LINE_SIZE], const struct kith_option *o, const char *key,
		    const char *text, const struct kith_conf_value *v)
{
	static const char *const quotes[] = {"", "\"", "'"};

	for (size_t i = 0; i < sizeof quotes / sizeof *quotes; i++) {
		const char *q = quotes[i];
		const int len = snprintf(line, LINE_SIZE, "%s = %s%s%s\n", key, q, text, q) - 1;

		if (len > KITH_INI_LINE_MAX) {
			snprintf(line, LINE_SIZE, "%s=%s%s%s\n", key, q, text, q);
		} else {
			add_origin(line, len, v);
			if (reads_as(line, o, text))
				return true;
			memcpy(line + len, "\n", sizeof "\n");
		}
		if (reads_as(line, o, text))
			return true;
	}
	return false;
}

void kith_setting_print(struct kith_conf_printer *p, const struct kith_option *o, const char *key,
			const char *text, const struct kith_conf_value *v)
{
	char line[LINE_SIZE], quote[KITH_OPTION_QUOTE_SIZE];

	if (compose(line, o, key, text, v))
		fputs(line, p->out);
	else
		kith_report_add(
			p->report, v->file, v->line, "%s: %s cannot be written in kith.conf; %s",
			key, kith_option_quote(o, text, quote),
			strstr(text, " ;") != NULL
				? "' ;' starts a comment there, so remove that blank"
				: "shorten it, or remove its quotes, outer blanks and line breaks");
}

static void print_options(const struct kith_conf *c, struct kith_conf_printer *p)
{
	const char *section = "";

	for (int i = 0; i < KITH_OPTION_COUNT; i++) {
		const struct kith_option *o = &kith_options[i];
		const struct kith_setting *s = &c->all[i];

		if (strcmp(section, o->section) != 0)
			fprintf(p->out, "%s[%s]\n", *section != '\0' ? "\n" : "", o->section);
		section = o->section;
		for (uint16_t j = 0; j < s->count; j++)
			kith_setting_print(p, o, o->key, s->values[j].text, &s->values[j]);
		/* Only an empty value keeps the default of a cleared list away. */
		if (s->count == 0 && *o->preset != '\0')
			kith_setting_print(p, o, o->key, "",
					   &(struct kith_conf_value){.file = "not set"});
		else if (s->count == 0)
			fprintf(p->out, ";%s =%*s ; not set\n", o->key, 37 - (int)strlen(o->key),
				"");
	}
}

static void print_service(const struct kith_conf_service *s, struct kith_conf_printer *p)
{
	fprintf(p->out, "\n[service.%s]\n", s->name);
	for (int k = 0; k < KITH_FIELD_COUNT; k++) {
		const struct kith_option *o = &kith_service_options[k];

		for (uint16_t v = 0; v < s->all[k].count; v++) {
			const struct kith_conf_value *value = &s->all[k].values[v];
			const char *text = value->text, *equals = strchr(text, '=');
			const bool has_rest = o->key[strlen(o->key) - 1] == '.';
			char key[KITH_INI_LINE_MAX];

			snprintf(key, sizeof key, "%s%.*s", o->key,
				 has_rest ? (int)(equals - text) : 0, text);
			kith_setting_print(p, o, key, has_rest ? equals + 1 : text, value);
		}
	}
}

int kith_conf_print(const struct kith_conf *c, FILE *out, struct kith_report *r)
{
	const unsigned errors = r->count;
	char *text = NULL;
	size_t len = 0;
	struct kith_conf_printer p = {open_memstream(&text, &len), r};
	bool is_whole = false;

	if (p.out != NULL) {
		print_options(c, &p);
		for (size_t i = 0; i < c->service_count; i++)
			print_service(c->services[i], &p);
		kith_conf_print_failovers(c, &p);
		is_whole = !ferror(p.out);
		is_whole &= fclose(p.out) == 0;
	}
	if (!is_whole)
		kith_report_add(r, NULL, 0, "out of memory");
	if (r->count == errors)
		fwrite(text, 1, len, out);
	free(text);
	if (r->count == errors)
		return 0;
	return is_whole ? EXIT_BAD_CONFIG : EXIT_NO_MEMORY;
}
