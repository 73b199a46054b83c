/* SPDX-License-Identifier: ISC */
/* Reads settings from the environment: KITHD_TIMING_RESTART_GRACE sets timing.restart-grace. */
#include "daemon/config/conf_in.h"
#include "files/suggest.h"
#include <ctype.h>
#include <string.h>

#define PREFIX "KITHD_"

enum { NAME_SIZE = 64 };

static bool starts_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

static void variable_name(const struct kith_option *o, char out[NAME_SIZE])
{
	snprintf(out, NAME_SIZE, PREFIX "%s_%s", o->section, o->key);
	for (char *p = out; *p != '\0'; p++)
		*p = (char)(isalnum((unsigned char)*p) ? toupper((unsigned char)*p) : '_');
}

/* Copies one value and returns the rest of the text. In a list, "\," is a literal comma. */
static const char *next_value(const char *text, bool is_list, char *out)
{
	while (*text != '\0' && !(is_list && (*text == ',' || *text == '\n'))) {
		if (is_list && starts_with(text, "\\,"))
			text++;
		*out++ = *text++;
	}
	*out = '\0';
	return *text != '\0' ? text + 1 : text;
}

static void take_variable(struct kith_conf_load *l, const struct kith_option *o, const char *name,
			  const char *text)
{
	struct kith_ini_item item = {.section = o->section, .key = o->key, .value = ""};
	char whole[KITH_INI_LINE_MAX + 1], value[sizeof whole];

	item.file = l->file = kith_conf_intern(l->c, name);
	if ((size_t)snprintf(whole, sizeof whole, "%s", text) >= sizeof whole) {
		kith_report_add(l->report, name, 0,
				"the value is longer than %d bytes; put the setting in kith.conf",
				KITH_INI_LINE_MAX);
		return;
	}
	if (o->most > 1)
		kith_conf_take(l, &item); /* the empty value clears the list */
	for (text = kith_ini_unquote(kith_ini_trim(whole)); *text != '\0';) {
		text = next_value(text, o->most > 1, value);
		item.value = kith_ini_trim(value);
		if (*item.value != '\0')
			kith_conf_take(l, &item);
	}
}

static void read_variable(struct kith_conf_load *l, const char *name, const char *text)
{
	char known[KITH_OPTION_COUNT][NAME_SIZE];
	const char *best = NULL;
	size_t distance = 0;

	for (int i = 0; i < KITH_OPTION_COUNT; i++) {
		variable_name(&kith_options[i], known[i]);
		if (strcmp(known[i], name) == 0) {
			take_variable(l, &kith_options[i], name, text);
			return;
		}
		best = kith_suggest(name, known[i], best, &distance);
	}
	if (best != NULL)
		kith_report_add(&l->c->warnings, name, 0,
				"warning: ignored: there is no such setting; did you mean %s?",
				best);
	else
		kith_report_add(&l->c->warnings, name, 0,
				"warning: ignored: there is no such setting; see kith.conf(5)");
}

/* Kubernetes sets these in every pod if a service is named kithd. */
static bool is_service_link(const char *entry)
{
	return starts_with(entry, PREFIX "PORT") || starts_with(entry, PREFIX "SERVICE_HOST") ||
	       starts_with(entry, PREFIX "SERVICE_PORT");
}

void kith_conf_read_environment(struct kith_conf_load *l, char *const *entries)
{
	for (; entries != NULL && *entries != NULL; entries++) {
		const char *entry = *entries, *equals = strchr(entry, '=');
		char name[NAME_SIZE];

		if (equals == NULL || !starts_with(entry, PREFIX) || is_service_link(entry))
			continue;
		snprintf(name, sizeof name, "%.*s", (int)(equals - entry), entry);
		read_variable(l, name, equals + 1);
	}
}
