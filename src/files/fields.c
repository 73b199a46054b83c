/* SPDX-License-Identifier: ISC */
#include "files/fields.h"
#include "base/check.h"
#include "base/crc.h"
#include "base/encoding.h"
#include "files/base64.h"
#include "files/ini.h"
#include "files/suggest.h"
#include <string.h>

enum { FIELDS_MAX = 16 };

struct parse {
	const struct kith_field *fields;
	size_t count;
	uint16_t seen[FIELDS_MAX];
	uint8_t *out;
	bool has_version, is_newer;
	struct kith_report *report;
};

static const struct kith_field *find(const struct parse *p, const char *key)
{
	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->fields[i].key, key) == 0)
			return &p->fields[i];
	return NULL;
}

static void unknown(const struct parse *p, const struct kith_ini_item *item)
{
	const char *best = NULL;
	size_t distance = 0;

	for (size_t i = 0; i < p->count; i++)
		best = kith_suggest(item->key, p->fields[i].key, best, &distance);
	if (best != NULL)
		kith_report_add(p->report, item->file, item->line,
				"unknown key '%s'; did you mean '%s'?", item->key, best);
	else
		kith_report_add(p->report, item->file, item->line, "unknown key '%s'", item->key);
}

static void take_version(struct parse *p, const struct kith_ini_item *item)
{
	if (p->has_version)
		kith_report_add(p->report, item->file, item->line, "version is given twice");
	p->has_version = true;
	if (strcmp(item->value, "1") == 0)
		return;
	p->is_newer = true;
	kith_report_add(p->report, item->file, item->line,
			"version: this program reads version 1 only; use the kith that wrote the file");
}

static void take(struct parse *p, const struct kith_field *f, size_t line, const struct kith_ini_item *item)
{
	const char *wrong = f->take(p->out + f->at + line * f->size, item->value, item->continued);

	if (wrong != NULL)
		kith_report_add(p->report, item->file, item->line, "%s: %s", f->key, wrong);
	else if (f->count_at != 0)
		p->out[f->count_at] = (uint8_t)(line + 1);
}

static void on_item(struct parse *p, const struct kith_ini_item *item)
{
	const struct kith_field *f;
	size_t i;

	if (p->is_newer)
		return; /* whatever follows may mean something else there */
	if (*item->section != '\0') {
		kith_report_add(p->report, item->file, item->line, "sections are not allowed in this file");
		return;
	}
	if (strcmp(item->key, "version") == 0) {
		take_version(p, item);
		return;
	}
	f = find(p, item->key);
	if (f == NULL) {
		unknown(p, item);
		return;
	}
	i = (size_t)(f - p->fields);
	if (item->continued && !f->continues) {
		kith_report_add(p->report, item->file, item->line,
				"an indented line continues the previous key, but %s takes only one line; "
				"remove the indentation", f->key);
		return;
	}
	if (!item->continued && p->seen[i] >= f->max) {
		if (f->max == 1)
			kith_report_add(p->report, item->file, item->line, "%s is given twice", f->key);
		else
			kith_report_add(p->report, item->file, item->line,
					"%s is given more than %u times", f->key, f->max);
		return;
	}
	p->seen[i] += !item->continued;
	take(p, f, p->seen[i] - 1u, item);
}

/* Further lines of a value are base64, where '=' only pads the end. */
static bool stands_alone(const struct kith_ini_indented *line)
{
	const char *equals = strchr(line->text, '=');

	return equals != NULL && equals[strspn(equals, "=")] != '\0';
}

enum kith_file_result kith_fields_parse(const char *file, const char *text, size_t len,
					const struct kith_field *fields, size_t count, void *out,
					struct kith_report *r)
{
	struct parse p = {.fields = fields, .count = count, .out = out, .report = r};
	struct kith_ini ini = {
		.file = file, .at = text, .end = text + len, .report = r, .stands_alone = stands_alone};
	struct kith_ini_item item;
	unsigned before = r->count;

	KITH_ASSERT(count <= FIELDS_MAX);
	while (kith_ini_next(&ini, &item))
		on_item(&p, &item);
	if (p.is_newer || kith_is_utf16(text, len))
		return KITH_FILE_BAD;
	if (!p.has_version)
		kith_report_add(r, file, 0, "missing line 'version = 1'; is it the right file?");
	for (size_t i = 0; i < count; i++)
		if (p.seen[i] < fields[i].min)
			kith_report_add(r, file, 0, "missing line '%s = ...'", fields[i].key);
	return r->count == before ? KITH_FILE_OK : KITH_FILE_BAD;
}

const char *kith_field_key(void *place, const char *value, bool)
{
	return kith_key_read(value, place) == 0
		       ? NULL
		       : "not a key of 48 characters with a valid checksum; check for typing errors";
}

const char *kith_field_name(void *place, const char *value, bool)
{
	static_assert(KITH_CLUSTER_NAME_MAX == KITH_NAME_MAX, "one taker for both");
	if (!kith_name_is_valid(value, KITH_NAME_MAX))
		return "invalid name: use 1 to 63 of a-z, 0-9, '.' and '-', starting with a letter or "
		       "digit";
	memcpy(place, value, strlen(value) + 1);
	return NULL;
}

const char *kith_field_seed(void *place, const char *value, bool)
{
	struct kith_seed_text scanned;

	if (strlen(value) > KITH_SEED_TEXT_MAX || kith_seed_scan(value, &scanned) != 0)
		return "invalid seed: use a reachable address or host name, with :port if it is not 5484";
	memcpy(place, value, strlen(value) + 1);
	return NULL;
}

static size_t skip_blanks(const char *text, size_t len, size_t at)
{
	while (at < len && (text[at] == ' ' || text[at] == '\t'))
		at++;
	return at;
}

bool kith_field_find_comment(const char *text, size_t len, const char *key, char *word, size_t cap)
{
	const size_t key_len = strlen(key);

	memset(word, 0, cap);
	for (size_t end = 0; end < len; end++) {
		size_t at;

		if (text[end] != '\n' && text[end] != '\r')
			continue;
		at = skip_blanks(text, len, end + 1);
		if (len - at < key_len || memcmp(text + at, key, key_len) != 0)
			continue;
		at = skip_blanks(text, len, at + key_len);
		if (at == len || text[at] != '=')
			continue;
		at = skip_blanks(text, len, at + 1);
		for (size_t i = 0; i + 1 < cap && at + i < len && text[at + i] > ' '; i++)
			word[i] = text[at + i];
		return true;
	}
	return false;
}

void kith_field_print(struct kith_text *t, const char *key, const char *value)
{
	kith_text_str(t, key);
	kith_text_str(t, " = ");
	kith_text_str(t, value);
	kith_text_str(t, "\n");
}

void kith_field_print_key(struct kith_text *t, const char *key, const uint8_t value[KITH_KEY_LEN])
{
	char text[KITH_KEY_TEXT_LEN + 1];

	kith_key_write(value, text);
	kith_field_print(t, key, text);
	explicit_bzero(text, sizeof text);
}
