/* SPDX-License-Identifier: ISC */
#include "containers/labels.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define SHORT_FORM "kith."
#define LONG_FORM "kith.service."
#define OPT_IN "kith.image-labels"

bool kith_fault(char fault[KITH_FAULT_SIZE], const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (fault[0] == '\0')
		vsnprintf(fault, KITH_FAULT_SIZE, format, args);
	va_end(args);
	return false;
}

int kith_label_switch(const char *value)
{
	static const char *const words[] = {"no", "yes", "off", "on", "false", "true", "0", "1"};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (strcasecmp(value, words[i]) == 0)
			return (int)(i % 2);
	return -1;
}

static json_t *trimmed(const char *text)
{
	static const char blanks[] = " \t\r\n";
	size_t len;

	text += strspn(text, blanks);
	for (len = strlen(text); len > 0 && strchr(blanks, text[len - 1]) != NULL;)
		len--;
	return json_stringn(text, len);
}

static bool is_of_image(const json_t *image_labels, const char *key, const json_t *value)
{
	return json_equal(json_object_get(image_labels, key), value);
}

static bool accepts_image(json_t *labels, const json_t *image_labels)
{
	bool accepts = false;
	const char *key;
	json_t *value;

	json_object_foreach(labels, key, value)
	{
		json_t *word = trimmed(kith_json_text(value));

		accepts |= strcasecmp(key, OPT_IN) == 0 && !is_of_image(image_labels, key, value) &&
			   kith_label_switch(kith_json_text(word)) == 1;
		json_decref(word);
	}
	return accepts;
}

/* Returns a new object with the labels that count, and names the others in the notice. */
static json_t *own_labels(json_t *labels, const json_t *image_labels, struct kith_text *notice)
{
	const bool takes_all = accepts_image(labels, image_labels);
	json_t *own = json_object(), *value;
	const char *key;
	char ignored[KITH_FAULT_SIZE];
	struct kith_text t;

	kith_text_init(&t, ignored, sizeof(ignored));
	json_object_foreach(labels, key, value)
	{
		if (!takes_all && is_of_image(image_labels, key, value)) {
			kith_text_str(&t, t.len > 0 ? ", " : "");
			kith_text_str(&t, key);
		} else if (strcasecmp(key, OPT_IN) != 0) {
			json_object_set_new(own, key, trimmed(kith_json_text(value)));
		}
	}
	if (t.len > 0) {
		kith_text_str(notice, "ignoring the image's labels ");
		kith_text_str(notice, ignored);
		kith_text_str(notice, "; to accept them, give the container " OPT_IN "=yes");
	}
	return own;
}

static void add_notice(struct kith_text *notice, const char *text)
{
	if (strstr(notice->buf, text) != NULL)
		return;
	kith_text_str(notice, notice->len > 0 ? "; " : "");
	kith_text_str(notice, text);
}

/* Finds or adds a section. Returns NULL, with a notice, if there can be no such section. */
static struct kith_section *open_section(struct kith_sections *s, const char *container,
					 struct kith_bytes name, bool is_long,
					 struct kith_text *notice)
{
	struct kith_section found = {.prefix = SHORT_FORM};

	if (name.len == 0 || name.len > KITH_SERVICE_NAME_MAX) {
		add_notice(notice, "a service's name must have 1 to 63 characters");
		return NULL;
	}
	memcpy(found.name, name.p, name.len);
	snprintf(found.id, sizeof(found.id), "%s%s%s", container, is_long ? ":" : "",
		 is_long ? found.name : "");
	if (is_long)
		snprintf(found.prefix, sizeof(found.prefix), LONG_FORM "%s.", found.name);
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->all[i].id, found.id) == 0)
			return &s->all[i];
	if (s->count == KITH_SECTIONS_MAX) {
		add_notice(notice, "only its first 16 services are registered");
		return NULL;
	}
	found.lines = json_array();
	s->all[s->count] = found;
	return &s->all[s->count++];
}

static void add_line(struct kith_section *section, const char *key, const char *value)
{
	json_array_append_new(section->lines, json_pack("[ss]", key, value));
}

static struct kith_section *read_short_form(struct kith_sections *s, const char *container,
					    json_t *own, struct kith_text *notice)
{
	struct kith_section *section = NULL;
	const char *key;
	json_t *value;

	json_object_foreach(own, key, value)
	{
		const char *text = kith_json_text(value);
		const struct kith_bytes name = {(const uint8_t *)text, strcspn(text, ":")};

		if (strcasecmp(key, "kith.service") != 0)
			continue;
		if (section != NULL)
			kith_fault(section->fault, "kith.service is given twice; remove one");
		else
			section = open_section(s, container, name, false, notice);
		if (section != NULL && text[name.len] == ':')
			add_line(section, "port", text + name.len + 1);
	}
	return section;
}

static void read_long_form(struct kith_sections *s, const char *container, const char *key,
			   const char *value, struct kith_text *notice)
{
	const char *rest = key + strlen(LONG_FORM);
	const struct kith_bytes name = {(const uint8_t *)rest, strcspn(rest, ".")};
	struct kith_section *section = open_section(s, container, name, true, notice);

	if (section != NULL && rest[name.len] == '.')
		add_line(section, rest + name.len + 1, value);
	else if (section != NULL)
		kith_fault(section->fault, "%s lacks a key; add .port to it", key);
}

void kith_sections_read(struct kith_sections *s, const struct kith_container *c,
			const json_t *image_labels)
{
	const char *key, *stray = NULL;
	struct kith_section *only;
	struct kith_text notice;
	json_t *own, *value;

	s->count = 0;
	kith_text_init(&notice, s->notice, sizeof(s->notice));
	if (c->is_one_off)
		return;
	own = own_labels(c->labels, image_labels, &notice);
	only = read_short_form(s, c->name, own, &notice);
	json_object_foreach(own, key, value)
	{
		if (strncasecmp(key, LONG_FORM, strlen(LONG_FORM)) == 0)
			read_long_form(s, c->name, key, kith_json_text(value), &notice);
		else if (strcasecmp(key, "kith.service") == 0)
			continue;
		else if (only != NULL)
			add_line(only, key + strlen(SHORT_FORM), kith_json_text(value));
		else
			stray = key;
	}
	for (size_t i = 0; stray != NULL && i < s->count; i++)
		kith_fault(s->all[i].fault, "%s needs kith.service; or write %s%s", stray,
			   s->all[i].prefix, stray + strlen(SHORT_FORM));
	if (stray != NULL && s->count == 0)
		add_notice(&notice, "its labels name no service; add kith.service=NAME");
	json_decref(own);
}

void kith_sections_clear(struct kith_sections *s)
{
	while (s->count > 0)
		json_decref(s->all[--s->count].lines);
}
