/* SPDX-License-Identifier: ISC */
#include "files/ini.h"
#include "base/encoding.h"
#include <string.h>

static bool is_blank(char c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

char *kith_ini_trim(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && is_blank(text[len - 1]))
		text[--len] = '\0';
	while (is_blank(*text))
		text++;
	return text;
}

bool kith_ini_is_quoted(const char *text)
{
	const char *close = *text == '"' || *text == '\'' ? strchr(text + 1, *text) : NULL;

	return close != NULL && close[1] == '\0';
}

char *kith_ini_unquote(char *text)
{
	if (!kith_ini_is_quoted(text))
		return text;
	text[strlen(text) - 1] = '\0';
	return text + 1;
}

static bool fail(const struct kith_ini *ini, const char *message)
{
	if (ini->report != NULL)
		kith_report_add(ini->report, ini->file, ini->line, "%s", message);
	return false;
}

static void detect_format(struct kith_ini *ini)
{
	const size_t len = (size_t)(ini->end - ini->at);

	ini->newline = memchr(ini->at, '\n', len) != NULL ? '\n' : '\r';
	if (kith_is_utf16(ini->at, len)) {
		fail(ini, KITH_UTF16_MESSAGE);
		ini->at = ini->end;
	}
}

/* Copies the next line to ini->text. In concatenated files any line may have a byte order mark. */
static bool copy_line(struct kith_ini *ini)
{
	const char *start = ini->at + kith_bom_length(ini->at, (size_t)(ini->end - ini->at));
	const char *newline = memchr(start, ini->newline, (size_t)(ini->end - start));
	size_t len = (size_t)((newline != NULL ? newline : ini->end) - start);

	ini->at = newline != NULL ? newline + 1 : ini->end;
	ini->line++;
	if (len > 0 && start[len - 1] == '\r')
		len--;
	if (len > KITH_INI_LINE_MAX)
		return fail(ini, "the line is longer than 4096 bytes; shorten it");
	if (memchr(start, '\0', len) != NULL)
		return fail(ini, "the line contains a NUL byte; this is not a text file");
	memcpy(ini->text, start, len);
	ini->text[len] = '\0';
	return true;
}

/* Ends the text before " ;" and returns the comment, or NULL. */
static const char *cut_comment(char *text)
{
	for (char *p = text; *p != '\0'; p++) {
		if (is_blank(p[0]) && p[1] == ';') {
			*p = '\0';
			return kith_ini_trim(p + 2);
		}
	}
	return NULL;
}

static bool read_header(struct kith_ini *ini, char *name)
{
	const size_t len = strcspn(name, "];");
	const char *rest;

	ini->key[0] = '\0';
	ini->section_line = ini->line;
	if (name[len] != ']')
		return fail(ini, "the section's ']' is missing; its settings were not read");
	if (len > KITH_INI_SECTION_MAX)
		return fail(ini, "the section's name is longer than 48 characters; its settings "
				 "were not read");
	memcpy(ini->section, name, len);
	ini->section[len] = '\0';
	rest = kith_ini_trim(name + len + 1);
	if (*rest != '\0' && *rest != ';' && *rest != '#')
		fail(ini, "only a comment (; ...) may follow ']'");
	return true;
}

static bool read_setting(struct kith_ini *ini, char *text, struct kith_ini_item *item)
{
	char *separator = strpbrk(text, "=:");

	if (separator == NULL)
		return fail(ini, "syntax error: expected a comment, a [section] or KEY = VALUE");
	*separator = '\0';
	text = kith_ini_trim(text);
	memcpy(ini->key, text, strlen(text) + 1);
	ini->key_indent = (size_t)(text - ini->text);
	item->value = kith_ini_trim(separator + 1);
	return *text != '\0' || fail(ini, "syntax error: missing key before '='");
}

static bool is_continuation(const struct kith_ini *ini, const char *text)
{
	const size_t indent = (size_t)(text - ini->text);
	const struct kith_ini_indented line = {
		.section = ini->section,
		.previous_key = ini->key,
		.text = text,
		.is_deeper = indent > ini->key_indent,
	};

	if (indent == 0 || ini->key[0] == '\0')
		return false;
	return ini->stands_alone == NULL || !ini->stands_alone(&line);
}

/* Returns true if the line in ini->text is an item. */
static bool read_line(struct kith_ini *ini, struct kith_ini_item *item)
{
	const char *comment = cut_comment(ini->text);
	char *text = kith_ini_trim(ini->text);

	if (*text == '\0' || *text == ';' || *text == '#')
		return false;
	*item = (struct kith_ini_item){
		.file = ini->file,
		.line = ini->line,
		.section_line = ini->section_line,
		.section = ini->section,
		.key = ini->key,
		.value = text,
		.comment = comment,
		.continued = is_continuation(ini, text),
	};
	if (item->continued)
		return true;
	if (*text != '[')
		return !ini->skips && read_setting(ini, text, item);
	ini->skips = !read_header(ini, text + 1);
	return false;
}

bool kith_ini_next(struct kith_ini *ini, struct kith_ini_item *item)
{
	if (ini->line == 0 && ini->at != ini->end)
		detect_format(ini);
	while (ini->at != ini->end)
		if (copy_line(ini) && read_line(ini, item))
			return true;
	explicit_bzero(ini->text, sizeof ini->text);
	explicit_bzero(ini->key, sizeof ini->key);
	return false;
}
